// Handles DescribeUserScramCredentials and AlterUserScramCredentials.
// Source: ZkAdminManager.describeUserScramCredentials, alterUserScramCredentials @ 3.4.0; KIP-554.
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "core/broker/admin/admin_manager.h"
#include "core/broker/api/handlers.h"
#include "core/kafka/message/alter_user_scram_credentials.h"
#include "core/kafka/message/describe_user_scram_credentials.h"
#include "core/sasl/scram.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

using ScramResponse = kafka::DescribeUserScramCredentialsResponse;
using ScramUsers = std::map<std::string, std::vector<ScramCredential>>;

ScramResponse::DescribeUserScramCredentialsResult describe_scram_user(const ScramUsers& stored, const std::string& name,
                                                                      bool duplicate) {
  ScramResponse::DescribeUserScramCredentialsResult out;
  out.user = name;
  const auto reject = [&](ErrorCode code, std::string why) {
    out.error_code = code;
    out.error_message = std::move(why);
    return out;
  };

  if (name.empty()) return reject(ErrorCode::kResourceNotFound, "Username must not be empty");
  if (duplicate) {
    return reject(ErrorCode::kDuplicateResource,
                  "Cannot describe SCRAM credentials for the same user twice in a single request: " + name);
  }
  const auto user = stored.find(name);
  if (user == stored.end()) {
    return reject(ErrorCode::kResourceNotFound, "Attempt to describe a user credential that does not exist: " + name);
  }
  for (const ScramCredential& c : user->second) out.credential_infos.push_back({c.mechanism, c.iterations});
  return out;
}

}  // namespace

void handle(const Services& services, RequestContext& context, kafka::DescribeUserScramCredentialsRequest&& request) {
  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.admin->configs().read_client_configs([later, users = std::move(request.users)](const auto& configs) {
    ScramResponse response;
    if (!configs) {
      response.error_code = kafka::ErrorCode::kUnknownServerError;
      response.error_message = configs.error().text();
      later->respond(response);
      return;
    }

    const ScramUsers stored = scram_credentials(*configs);
    if (!users || users->empty()) {
      for (const auto& [name, credentials] : stored)
        response.results.push_back(describe_scram_user(stored, name, false));
    } else {
      // A user who is listed more than once gets a single result, which is an error.
      std::map<std::string_view, int> occurrences;
      for (const auto& user : *users) ++occurrences[user.name];
      for (const auto& user : *users) {
        const int times = std::exchange(occurrences.at(user.name), 0);
        if (times > 0) response.results.push_back(describe_scram_user(stored, user.name, times > 1));
      }
    }
    later->respond(response);
  });
}

namespace {

using AlterScramRequest = kafka::AlterUserScramCredentialsRequest;

// The requested changes for one user.
struct ScramChanges {
  std::vector<int8_t> deleted;
  std::vector<const AlterScramRequest::ScramCredentialUpsertion*> set;
};

ApiError check_scram(const std::string& user, const ScramChanges& changes) {
  if (user.empty()) return {ErrorCode::kUnacceptableCredential, "Username must not be empty"};

  std::set<int8_t> mechanisms;
  bool duplicate = false;
  const auto note = [&](int8_t mechanism) {
    duplicate = duplicate || !mechanisms.insert(mechanism).second;
    return sasl::scram_mechanism(mechanism).has_value();
  };
  for (const auto* upsertion : changes.set) {
    if (!note(upsertion->mechanism)) return {ErrorCode::kUnsupportedSaslMechanism, "Unknown SCRAM mechanism"};
    if (upsertion->iterations < sasl::kScramIterationsMin) {
      return {ErrorCode::kUnacceptableCredential, "Too few iterations"};
    }
    if (upsertion->iterations > sasl::kScramIterationsMax) {
      return {ErrorCode::kUnacceptableCredential, "Too many iterations"};
    }
  }
  for (const int8_t mechanism : changes.deleted) {
    if (!note(mechanism)) return {ErrorCode::kUnsupportedSaslMechanism, "Unknown SCRAM mechanism"};
  }

  if (duplicate) {
    return {ErrorCode::kDuplicateResource, "A user credential cannot be altered twice in the same request"};
  }
  return {};
}

std::expected<ConfigMap, ApiError> change_scram(const ScramChanges& changes, ConfigMap config) {
  for (const int8_t mechanism : changes.deleted) {
    if (config.erase(std::string(sasl::scram_name(*sasl::scram_mechanism(mechanism)))) > 0) continue;
    return std::unexpected(
        ApiError{ErrorCode::kResourceNotFound, "Attempt to delete a user credential that does not exist"});
  }
  for (const auto* upsertion : changes.set) {
    const sasl::ScramMechanism mechanism = *sasl::scram_mechanism(upsertion->mechanism);
    config[std::string(sasl::scram_name(mechanism))] = sasl::encode_scram_credential(sasl::make_scram_credential(
        mechanism, upsertion->salted_password.text(), std::string(upsertion->salt.text()), upsertion->iterations));
  }
  return config;
}

}  // namespace

void handle(const Services& services, RequestContext& context, AlterScramRequest&& request) {
  // Group the changes by user. They point into the request, so each alteration keeps it alive.
  auto shared_request = std::make_shared<const AlterScramRequest>(std::move(request));
  std::map<std::string, ScramChanges> users;
  for (const auto& deletion : shared_request->deletions) users[deletion.name].deleted.push_back(deletion.mechanism);
  for (const auto& upsertion : shared_request->upsertions) users[upsertion.name].set.push_back(&upsertion);

  kafka::AlterUserScramCredentialsResponse response;
  std::vector<ConfigAdminManager::ClientAlteration> alterations;
  std::vector<size_t> result_indexes;  // each alteration's index in the response
  const auto result_of = [](const std::string& user, const ApiError& error) {
    return kafka::AlterUserScramCredentialsResponse::AlterUserScramCredentialsResult{user, error.code, error.text()};
  };
  for (const auto& [user, changes] : users) {
    // As in Kafka, only the controller accepts this request.
    ApiError problem =
        services.admin->active()
            ? check_scram(user, changes)
            : ApiError{ErrorCode::kNotController, std::string(kafka::error_message(ErrorCode::kNotController))};
    if (problem.ok()) {
      result_indexes.push_back(response.results.size());
      alterations.push_back({"users/" + zkpath::sanitize(user), [shared_request, changes](const ConfigMap& stored) {
                               return change_scram(changes, stored);
                             }});
    }
    response.results.push_back(result_of(user, problem));
  }

  auto later = std::make_shared<RequestContext>(context.respond_later());
  // A user's credentials are keys of the znode /config/users/NAME.
  services.admin->configs().alter_client_configs(
      std::move(alterations), AlterMode::kApply,
      [later, result_of, result_indexes = std::move(result_indexes),
       response = std::move(response)](std::vector<ApiError> outcomes) mutable {
        for (size_t i = 0; i < result_indexes.size(); ++i) {
          auto& result = response.results[result_indexes[i]];
          result = result_of(result.user, outcomes[i]);
        }
        later->respond(response);
      });
}

}  // namespace kz::broker
