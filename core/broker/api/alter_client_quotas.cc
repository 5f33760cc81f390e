// Handles AlterClientQuotas.
// Source: KafkaApis.handleAlterClientQuotasRequest, ZkAdminManager.alterClientQuotas @ 3.4.0; KIP-546.
#include "core/kafka/message/alter_client_quotas.h"

#include <atomic>
#include <cmath>
#include <set>

#include "core/broker/admin/admin_manager.h"
#include "core/broker/api/handlers.h"
#include "core/kafka/znode/paths.h"
#include "core/text/java_number.h"

namespace kz::broker {

using kafka::AlterClientQuotasRequest;
using kafka::AlterClientQuotasResponse;
using kafka::ErrorCode;

namespace {

using QuotaOps = std::vector<AlterClientQuotasRequest::OpData>;

std::unexpected<ApiError> invalid_quota(std::string why) {
  return std::unexpected(ApiError{ErrorCode::kInvalidRequest, std::move(why)});
}

struct QuotaTarget {
  std::string path;  // as in ClientConfigs
  std::string host;  // the name of an "ip" entity, which must resolve; otherwise empty
};

std::expected<QuotaTarget, ApiError> quota_target(const AlterClientQuotasRequest::EntryData& entry) {
  if (entry.entity.empty()) return invalid_quota("Invalid empty client quota entity");

  std::map<std::string, std::string> znodes;  // by type
  std::string host;
  for (const auto& part : entry.entity) {
    const std::string& type = part.entity_type;
    if (type != "user" && type != "client-id" && type != "ip") {
      return invalid_quota("Unhandled client quota entity type: " + type);
    }
    if (part.entity_name && part.entity_name->empty()) return invalid_quota("Empty " + type + " not supported");
    znodes[type] = part.entity_name ? zkpath::sanitize(*part.entity_name) : zkpath::kDefaultEntity;
    if (type == "ip") host = part.entity_name.value_or("");
  }

  if (znodes.contains("ip")) {
    if (znodes.size() > 1) {
      return invalid_quota(
          "Invalid quota entity combination, IP entity should not be used with user/client ID entity.");
    }
    return QuotaTarget{"ips/" + znodes["ip"], std::move(host)};
  }

  if (!znodes.contains("user")) return QuotaTarget{"clients/" + znodes["client-id"], {}};
  std::string path = "users/" + znodes["user"];
  if (znodes.contains("client-id")) path += "/clients/" + znodes["client-id"];
  return QuotaTarget{std::move(path), {}};
}

// Formats a quota value as it is stored in ZooKeeper.
std::expected<std::string, ApiError> quota_text(const QuotaKey& key, double value) {
  if (key.type == config::ConfigType::kDouble) return java_double(value);
  constexpr double kSlack = 1e-6;
  const bool whole = std::abs(value) < 9e18 && std::abs(std::floor(value + kSlack) - value) <= kSlack;
  if (!whole || (key.type == config::ConfigType::kInt && value > INT32_MAX)) {
    return invalid_quota("Configuration " + std::string(key.name) + " must be a " +
                         std::string(config::config_type_name(key.type)) + " value");
  }
  const auto number = static_cast<int64_t>(std::floor(value + kSlack));
  if (key.of_address && number < 0) {
    return invalid_quota("Invalid value " + std::to_string(number) + " for configuration " + std::string(key.name) +
                         ": Value must be at least 0");
  }
  return std::to_string(number);
}

std::expected<ConfigMap, ApiError> change_quotas(const QuotaOps& ops, bool of_address, ConfigMap config) {
  for (const auto& op : ops) {
    if (op.remove) {
      config.erase(op.key);
      continue;
    }
    const QuotaKey* key = find_quota_key(op.key);
    if (!key || key->of_address != of_address) return invalid_quota("Invalid configuration key " + op.key);
    KZ_TRY(auto text, quota_text(*key, op.value));
    config[op.key] = std::move(text);
  }
  return config;
}

// A default rate of 0 would reject every connection, unless some address has a rate of its own.
bool locks_everyone_out(const QuotaTarget& target, const QuotaOps& ops, const ClientQuotas& quotas) {
  const auto is_zero = [](const auto& op) { return !op.remove && op.value >= 0 && op.value < 0.5; };
  const bool of_all_addresses = target.path.starts_with("ips/") && target.host.empty();
  return of_all_addresses && std::ranges::any_of(ops, is_zero) && !quotas.admits_an_address();
}

// The state of resolving a request's host names, one at a time.
struct HostCheck {
  std::vector<std::string> hosts;
  std::set<std::string> unknown;
  size_t next = 0;
  std::atomic<bool> rendezvous{false};  // set by the lookup's callback and by its caller; the second one continues
  std::move_only_function<void(const std::set<std::string>& unknown)> done;
};
// Loops instead of recursing: numeric addresses resolve synchronously, and a request may contain any number of them.
void check_next_host(const Services& services, const std::shared_ptr<HostCheck>& check) {
  while (services.find_host && check->next < check->hosts.size()) {
    const std::string host = check->hosts[check->next++];
    check->rendezvous = false;
    services.find_host(host, [&services, check, host](bool found) {
      if (!found) check->unknown.insert(host);
      if (check->rendezvous.exchange(true)) check_next_host(services, check);
    });
    if (!check->rendezvous.exchange(true)) return;
  }
  check->done(check->unknown);
}

// The state of one request in progress.
struct QuotaAlteration {
  RequestContext context;
  AlterClientQuotasRequest request;
  AlterClientQuotasResponse response;
  std::vector<std::expected<QuotaTarget, ApiError>> targets;  // one per request entry
};

// Stores the quotas of the valid entries in ZooKeeper, and then responds. `unknown` holds the host names that did not
// resolve. Each alteration is a function that turns the entity's stored configuration into the new one.
void alter_quotas(AdminManager& admin, const std::shared_ptr<QuotaAlteration>& all,
                  const std::set<std::string>& unknown) {
  std::vector<ConfigAdminManager::ClientAlteration> alterations;
  std::vector<size_t> result_indexes;  // each alteration's index in the response
  const auto set_result = [all](size_t i, const ApiError& error) {
    auto& result = all->response.entries[i];
    result.error_code = error.code;
    result.error_message = error.text();
  };

  for (size_t i = 0; i < all->targets.size(); ++i) {
    const auto& target = all->targets[i];
    if (!target) {
      set_result(i, target.error());
    } else if (unknown.contains(target->host)) {
      set_result(i, {ErrorCode::kInvalidRequest, target->host + " is not a valid IP or resolvable host."});
    } else {
      result_indexes.push_back(i);
      alterations.push_back(
          {target->path, [all, i, of_address = target->path.starts_with("ips/")](const ConfigMap& stored) {
             return change_quotas(all->request.entries[i].ops, of_address, stored);
           }});
    }
  }

  const AlterMode mode = all->request.validate_only ? AlterMode::kValidateOnly : AlterMode::kApply;
  admin.configs().alter_client_configs(
      std::move(alterations), mode,
      [all, set_result, result_indexes = std::move(result_indexes)](const std::vector<ApiError>& outcomes) {
        for (size_t i = 0; i < result_indexes.size(); ++i) set_result(result_indexes[i], outcomes[i]);
        all->context.respond(all->response);
      });
}

}  // namespace

void handle(const Services& services, RequestContext& context, AlterClientQuotasRequest&& request) {
  AdminManager& admin = *services.admin;
  auto all = std::make_shared<QuotaAlteration>(QuotaAlteration{context.respond_later(), std::move(request), {}, {}});
  auto check = std::make_shared<HostCheck>();
  for (const auto& entry : all->request.entries) {
    auto& result = all->response.entries.emplace_back();
    for (const auto& part : entry.entity) result.entity.push_back({part.entity_type, part.entity_name});
    auto& target = all->targets.emplace_back(quota_target(entry));
    if (target && locks_everyone_out(*target, entry.ops, services.broker.quotas())) {
      target = invalid_quota(
          "A default connection_creation_rate of 0 would reject every connection. Delete the quota for no limit, or "
          "first give an IP address a rate of its own");
    }
    if (target && !target->host.empty()) check->hosts.push_back(target->host);
  }

  // The quotas are changed after all host names of "ip" entities have been looked up.
  check->done = [&admin, all](const std::set<std::string>& unknown) { alter_quotas(admin, all, unknown); };
  check_next_host(services, check);
}

}  // namespace kz::broker
