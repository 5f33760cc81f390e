// Quotas of users, clients and addresses, and SCRAM credentials of users. Source: ConfigCommand.scala @ 3.4.0; KIP-546,
// KIP-554, KIP-612.
#include <algorithm>
#include <cstdlib>

#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/configs/configs.h"
#include "cmd/kafka/configs/stored_secrets.h"
#include "core/kafka/message/alter_client_quotas.h"
#include "core/kafka/message/alter_user_scram_credentials.h"
#include "core/kafka/message/describe_client_quotas.h"
#include "core/kafka/message/describe_user_scram_credentials.h"
#include "core/sasl/scram.h"
#include "core/text/utf8.h"
#include "core/zk/monitoring/metrics.h"

namespace kz::cmd {
namespace {

using admin::AdminError;
using admin::Route;
using kafka::ErrorCode;
using QuotaEntry = kafka::DescribeClientQuotasResponse::EntryData;

// The protocol's word for a type and the tool's, in the order in which entities are printed.
struct QuotaType {
  const char* entity_type;
  const char* wire;
  const char* text;
};
constexpr QuotaType kQuotaTypes[] = {
    {"users", "user", "user-principal"}, {"clients", "client-id", "client-id"}, {"ips", "ip", "ip"}};

std::string wire_type(const std::string& entity_type) {
  return std::find_if(std::begin(kQuotaTypes), std::end(kQuotaTypes),
                      [&](const auto& t) { return entity_type == t.entity_type; })
      ->wire;
}

int8_t scram_number(const std::string& name) { return static_cast<int8_t>(*sasl::scram_mechanism(name)); }
std::string scram_type_name(int8_t number) {
  const auto mechanism = sasl::scram_mechanism(number);
  return mechanism ? std::string(sasl::scram_name(*mechanism)) : "UNKNOWN";
}

// The quotas of exactly these types; of all names where none is given.
std::expected<std::vector<QuotaEntry>, ToolError> client_quotas(Tool& tool, const ConfigRequest& r) {
  if (r.names.size() > r.types.size()) {
    return std::unexpected(illegal_argument("More entity names specified than entity types"));
  }
  const auto answer = tool.session.ask<kafka::DescribeClientQuotasRequest, kafka::DescribeClientQuotasResponse>(
      "describeClientQuotas", Route::any(), 0, [&](int16_t) {
        kafka::DescribeClientQuotasRequest request;
        request.strict = true;
        for (size_t i = 0; i < r.types.size(); ++i) {
          auto& c = request.components.emplace_back();
          c.entity_type = wire_type(r.types[i]);
          c.match_type = i >= r.names.size() ? 2 : r.names[i].empty() ? 1 : 0;
          c.match = c.match_type == 0 ? std::optional(r.names[i]) : std::nullopt;
        }
        return request;
      });
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  if (answer->body.error_code != ErrorCode::kNone) {
    return std::unexpected(execution_exception(AdminError::of(answer->body.error_code, answer->body.error_message)));
  }
  return answer->body.entries.value_or(std::vector<QuotaEntry>{});
}

// Where Java's HashMap has a key, beside so many others: its table begins with room for them and grows when it is more
// than three quarters full.
size_t java_place(std::string_view key, size_t keys) {
  size_t table = 1;
  while (table < keys || keys > table * 3 / 4) table *= 2;
  const uint32_t hash = java_hash(key);
  return (hash ^ hash >> 16) & (table - 1);
}

void print_quotas(Output& out, const QuotaEntry& entry) {
  std::string entity;
  for (const auto& type : kQuotaTypes) {
    for (const auto& part : entry.entity) {
      if (part.entity_type != type.wire) continue;
      entity += entity.empty() ? "" : ", ";
      entity += part.entity_name ? std::string(type.text) + " '" + *part.entity_name + "'"
                                 : "the default " + std::string(type.text);
    }
  }
  auto values = entry.values;
  const auto place = [&](const auto& value) { return java_place(value.key, values.size()); };
  std::ranges::stable_sort(values, {}, place);
  std::string quotas;
  for (const auto& value : values) {
    quotas += (quotas.empty() ? "" : ", ") + value.key + "=" + zk::java_double_text(value.value);
  }
  out.line("Quota configs for " + entity + " are " + quotas);
}

using ScramUser = kafka::DescribeUserScramCredentialsResponse::DescribeUserScramCredentialsResult;

std::expected<std::vector<ScramUser>, ToolError> scram_users(Tool& tool, const std::vector<std::string>& names) {
  const auto answer =
      tool.session.ask<kafka::DescribeUserScramCredentialsRequest, kafka::DescribeUserScramCredentialsResponse>(
          "describeUserScramCredentials", Route::any(), 0, [&](int16_t) {
            kafka::DescribeUserScramCredentialsRequest request;
            for (const auto& name : names) request.users->push_back({name});
            return request;
          });
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  if (answer->body.error_code != ErrorCode::kNone) {
    return std::unexpected(execution_exception(AdminError::of(answer->body.error_code, answer->body.error_message)));
  }
  std::vector<ScramUser> out = answer->body.results;
  std::erase_if(out, [](const ScramUser& user) { return user.error_code == ErrorCode::kResourceNotFound; });
  return out;
}

std::string scram_text(const ScramUser& user) {
  std::string out;
  for (const auto& info : user.credential_infos) {
    out +=
        (out.empty() ? "" : ", ") + scram_type_name(info.mechanism) + "=iterations=" + std::to_string(info.iterations);
  }
  return out;
}

Done alter_quotas(Tool& tool, const ConfigRequest& r) {
  if (r.types.size() != r.names.size()) {
    return std::unexpected(illegal_argument("Exactly one entity name must be specified for every entity type"));
  }
  const auto current = client_quotas(tool, r);
  if (!current) return std::unexpected(current.error());
  std::vector<std::string> unknown;
  for (const auto& key : r.remove) {
    const auto set = [&](const auto& value) { return value.key == key; };
    if (current->empty() || std::none_of((*current)[0].values.begin(), (*current)[0].values.end(), set)) {
      unknown.push_back(key);
    }
  }
  if (!unknown.empty()) return std::unexpected(invalid_configuration("Invalid config(s): " + joined(unknown, ",")));
  kafka::AlterClientQuotasRequest request;
  request.validate_only = tool.options.has("dry-run");
  auto& entry = request.entries.emplace_back();
  for (size_t i = 0; i < r.types.size(); ++i) {
    entry.entity.push_back({wire_type(r.types[i]), r.names[i].empty() ? std::nullopt : std::optional(r.names[i])});
  }
  for (const auto& [key, text] : r.add) {
    char* end = nullptr;
    const double value = std::strtod(text.c_str(), &end);
    // Java wants an exponent with hexadecimal digits, and "0x10" for a rate is more likely a mistake than sixteen.
    const bool half_hexadecimal = text.find_first_of("xX") != text.npos && text.find_first_of("pP") == text.npos;
    if (text.empty() || *end != '\0' || half_hexadecimal) {
      return std::unexpected(illegal_argument("Cannot parse quota configuration value for " + key + ": " + text));
    }
    entry.ops.push_back({key, value, false});
  }
  for (const auto& key : r.remove) entry.ops.push_back({key, 0, true});
  const auto answer = tool.session.ask<kafka::AlterClientQuotasRequest, kafka::AlterClientQuotasResponse>(
      "alterClientQuotas", Route::any(), 0, [&](int16_t) { return request; });
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  for (const auto& result : answer->body.entries) {
    if (result.error_code != ErrorCode::kNone) {
      return std::unexpected(execution_exception(AdminError::of(result.error_code, result.error_message)));
    }
  }
  if (!request.validate_only) return {};
  std::map<std::string, std::string> now;
  if (!current->empty()) {
    for (const auto& value : (*current)[0].values) now[value.key] = zk::java_double_text(value.value);
  }
  tool.confirm(planned_changes(r, now));
  return {};
}

Done alter_scram(Tool& tool, const ConfigRequest& r) {
  kafka::AlterUserScramCredentialsRequest request;
  for (const auto& mechanism : r.remove) request.deletions.push_back({r.name(), scram_number(mechanism)});
  for (const auto& [mechanism, text] : r.add) {
    const auto password = read_scram_password(mechanism, text);
    if (!password) return std::unexpected(password.error());
    const std::string salt = scram_salt();
    auto& upsertion = request.upsertions.emplace_back();
    upsertion.name = r.name();
    upsertion.mechanism = scram_number(mechanism);
    upsertion.iterations = password->iterations;
    upsertion.salt = Slice::copy_of(salt);
    upsertion.salted_password = Slice::copy_of(
        sasl::salted_password(*sasl::scram_mechanism(mechanism), password->password, salt, password->iterations));
  }
  if (tool.options.has("dry-run")) {  // the brokers cannot be asked whether they would take it
    tool.confirm(planned_changes(r, {}));
    return {};
  }
  const auto answer =
      tool.session.ask<kafka::AlterUserScramCredentialsRequest, kafka::AlterUserScramCredentialsResponse>(
          "alterUserScramCredentials", Route::controller(), 0, [&](int16_t) { return request; });
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  for (const auto& result : answer->body.results) {
    if (result.error_code != ErrorCode::kNone) {
      return std::unexpected(execution_exception(AdminError::of(result.error_code, result.error_message)));
    }
  }
  return {};
}

// What may be set or taken back for the entity; "" = all of it.
std::string refused_client_configs(const ConfigRequest& r) {
  std::vector<std::string> added, removed;
  bool scram = false, quota = false;
  const bool user = r.type() == "users" && r.types.size() == 1;
  const auto sort_out = [&](const std::string& key, std::vector<std::string>& refused) {
    const bool is_quota = r.type() == "ips" ? key == "connection_creation_rate" : is_client_quota(key);
    const bool is_scram = user && is_scram_mechanism(key);
    scram = scram || is_scram;
    quota = quota || is_quota;
    if (!is_quota && !is_scram) refused.push_back(key);
  };
  for (const auto& [key, value] : r.add) sort_out(key, added);
  for (const auto& key : r.remove) sort_out(key, removed);
  if (r.type() == "ips") {
    added.insert(added.end(), removed.begin(), removed.end());
    return added.empty() ? ""
                         : "Only connection quota configs can be added for 'ips' using --bootstrap-server. Unexpected "
                           "config names: " +
                               joined(added, ",");
  }
  const std::string kinds = user ? "Only quota and SCRAM credential configs can be " : "Only quota configs can be ";
  const std::string whose =
      std::string(" for '") + (user ? "users" : "clients") + "' using --bootstrap-server. Unexpected config names: ";
  if (!added.empty()) return kinds + "added" + whose + "Set(" + joined(added, ", ") + ")";
  if (!removed.empty()) return kinds + "deleted" + whose + "ArrayBuffer(" + joined(removed, ", ") + ")";
  if (scram && r.name().empty()) {
    return "The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials using "
           "--bootstrap-server.";
  }
  if (scram && quota) {
    return "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.";
  }
  return {};
}

}  // namespace

std::expected<int, ToolError> describe_client_configs(Tool& tool, const ConfigRequest& r) {
  static constexpr Column kColumns[] = {{"user"}, {"client_id"}, {"ip"}, {"key"}, {"value"}};
  Rows rows(tool.format, kColumns);
  const auto quotas = client_quotas(tool, r);
  if (!quotas) return std::unexpected(quotas.error());
  for (const QuotaEntry& entry : *quotas) {
    if (tool.format == Format::kClassic) {
      print_quotas(tool.out, entry);
      continue;
    }
    std::map<std::string, std::optional<std::string>> names;
    for (const auto& part : entry.entity) names[part.entity_type] = part.entity_name.value_or("<default>");
    for (const auto& value : entry.values) {
      rows.add(names["user"], names["client-id"], names["ip"], value.key, value.value);
    }
  }
  const bool defaults = std::find(r.names.begin(), r.names.end(), "") != r.names.end();
  if (r.type() == "users" && r.types.size() == 1 && !defaults) {
    const auto users = scram_users(tool, r.names);
    if (!users) return std::unexpected(users.error());
    for (const ScramUser& user : *users) {
      if (tool.format != Format::kClassic) {
        for (const auto& info : user.credential_infos) {
          rows.add(user.user, nullptr, nullptr, scram_type_name(info.mechanism),
                   "iterations=" + std::to_string(info.iterations));
        }
      } else if (user.error_code == ErrorCode::kNone) {
        tool.out.line("SCRAM credential configs for user-principal '" + user.user + "' are " + scram_text(user));
      } else {
        tool.out.line(
            "Error retrieving SCRAM credential configs for user-principal '" + user.user +
            "': ExecutionException: " + ToolError(AdminError::of(user.error_code, user.error_message)).to_string());
      }
    }
  }
  if (tool.format != Format::kClassic) rows.print(tool.out);
  return 0;
}

std::expected<int, ToolError> alter_client_configs(Tool& tool, const ConfigRequest& r) {
  if (std::string refused = refused_client_configs(r); !refused.empty()) {
    return std::unexpected(illegal_argument(std::move(refused)));
  }
  const bool scram =
      std::any_of(r.add.begin(), r.add.end(), [](const auto& c) { return is_scram_mechanism(c.first); }) ||
      std::any_of(r.remove.begin(), r.remove.end(), is_scram_mechanism);
  const Done done = scram ? alter_scram(tool, r) : alter_quotas(tool, r);
  if (!done) return std::unexpected(done.error());
  return 0;
}

}  // namespace kz::cmd
