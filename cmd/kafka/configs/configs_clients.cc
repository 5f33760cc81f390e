// kz configs for the quotas of users, client ids and IP addresses, and for SCRAM credentials.
// Source: ConfigCommand.scala @ 3.4.0.
#include <algorithm>

#include "cmd/kafka/configs/configs.h"
#include "cmd/kafka/configs/stored_secrets.h"
#include "cmd/kafka_client/error_hints.h"
#include "cmd/kafka_client/scram_salt.h"
#include "cmd/tool/java_text.h"
#include "core/admin/credentials.h"
#include "core/admin/quotas.h"
#include "core/base/failure.h"
#include "core/sasl/scram.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/utf8.h"
#include "core/zk/monitoring/metrics.h"

namespace kz::cmd {
namespace {

// The names of an entity type in --entity-type, on the wire and in the output. The table is in output order.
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

// The parts of the entity that the command line names.
admin::QuotaEntity quota_entity(const ConfigRequest& r) {
  admin::QuotaEntity entity;
  for (size_t i = 0; i < r.names.size(); ++i) {
    entity.push_back({wire_type(r.types[i]), r.names[i].empty() ? std::nullopt : std::optional(r.names[i])});
  }
  return entity;
}

// An entity type without a name matches all names.
std::expected<std::vector<admin::ClientQuotas>, ToolError> client_quotas(Tool& tool, const ConfigRequest& r) {
  if (r.names.size() > r.types.size()) {
    return std::unexpected(illegal_argument("More entity names specified than entity types"));
  }
  admin::DescribeQuotasOptions options{.entity = quota_entity(r)};
  for (size_t i = r.names.size(); i < r.types.size(); ++i) options.wildcard_types.push_back(wire_type(r.types[i]));
  return or_execution_exception(tool.session.run(admin::describe_client_quotas, std::move(options)));
}

// Returns the bucket of a key in a Java HashMap with `keys` entries, because Apache's tool prints quotas in that order.
// The table starts with capacity for all keys and doubles when it is more than three quarters full.
size_t hash_map_bucket(std::string_view key, size_t keys) {
  size_t table = 1;
  while (table < keys || keys > table * 3 / 4) table *= 2;
  const uint32_t hash = java_hash(key);
  return (hash ^ hash >> 16) & (table - 1);
}

void print_quotas(Output& out, const admin::ClientQuotas& entry) {
  std::string entity;
  for (const auto& type : kQuotaTypes) {
    for (const auto& part : entry.entity) {
      if (part.type != type.wire) continue;
      const std::string kind(type.text);
      append_separated(entity, ", ", part.name ? kind + " '" + *part.name + "'" : "the default " + kind);
    }
  }
  auto values = entry.values;
  std::ranges::stable_sort(values, {}, [&](const auto& value) { return hash_map_bucket(value.key, values.size()); });
  const std::string quotas =
      join(values, ", ", [](const auto& value) { return value.key + "=" + zk::java_double_text(value.value); });
  out.line("Quota configs for " + entity + " are " + quotas);
}

void print_scram_user(Output& out, const admin::ScramUser& user) {
  if (user.error) {
    out.line("Error retrieving SCRAM credential configs for user-principal '" + user.name +
             "': ExecutionException: " + ToolError(*user.error).to_string());
    return;
  }
  std::vector<std::string> credentials;
  for (const auto& c : user.credentials)
    credentials.push_back(c.mechanism + "=iterations=" + std::to_string(c.iterations));
  out.line("SCRAM credential configs for user-principal '" + user.name + "' are " + join(credentials, ", "));
}

std::expected<std::map<std::string, double>, ToolError> parse_quota_values(const ConfigRequest& r) {
  std::map<std::string, double> values;
  for (const auto& [key, text] : r.add) {
    const auto value = parse_java_double(text);
    if (!value)
      return std::unexpected(illegal_argument("Cannot parse quota configuration value for " + key + ": " + text));
    values[key] = *value;
  }
  return values;
}

Done alter_quotas(Tool& tool, const ConfigRequest& r) {
  if (r.types.size() != r.names.size()) {
    return std::unexpected(illegal_argument("Exactly one entity name must be specified for every entity type"));
  }
  const auto values = parse_quota_values(r);
  const auto plan = tool.session.run(admin::plan_quota_change,
                                     {quota_entity(r), values.value_or(std::map<std::string, double>()), r.remove});
  if (!plan && plan.error().code == admin::AdminErrc::kInvalidArgument) {
    return std::unexpected(invalid_configuration(plan.error().message, error_hint(plan.error())));
  }
  if (!plan) return std::unexpected(execution_exception(plan.error()));
  // Apache's tool reports an invalid value only after it has checked the keys to delete.
  if (!values) return std::unexpected(values.error());
  if (!tool.options.has("dry-run")) return or_execution_exception(tool.session.run(admin::apply_quota_change, *plan));
  KZ_RETURN_IF_ERROR(or_execution_exception(tool.session.run(admin::validate_quota_change, *plan)));
  std::map<std::string, std::string> current;
  for (const auto& [key, value] : plan->current)
    current[key] = values->contains(key) && values->at(key) == value ? r.add.at(key) : zk::java_double_text(value);
  tool.confirm(planned_changes(r, current));
  return {};
}

Done alter_scram(Tool& tool, const ConfigRequest& r) {
  admin::AlterScramOptions options{.user = r.name()};
  for (const auto& mechanism : r.remove) options.remove.push_back(*sasl::scram_mechanism(mechanism));
  for (const auto& [mechanism, text] : r.add) {
    KZ_TRY(const auto password, read_scram_password(mechanism, text));
    options.set.push_back({*sasl::scram_mechanism(mechanism), password.iterations, password.password, scram_salt()});
  }
  if (tool.options.has("dry-run")) {  // the request has no validate-only mode
    tool.confirm(planned_changes(r, {}));
    return {};
  }
  KZ_RETURN_IF_ERROR(or_execution_exception(tool.session.run(admin::alter_scram_credentials, std::move(options))));
  if (!tool.invocation.by_own_name()) return {};
  for (const auto& user :
       tool.session.run(admin::describe_scram_users, r.names).value_or(std::vector<admin::ScramUser>())) {
    for (const auto& [mechanism, iterations] : user.credentials) {
      if (!r.add.contains(mechanism) && std::ranges::count(r.remove, mechanism) == 0)
        hint("user " + user.name + " can still log in with the " + mechanism + " password, which is unchanged");
    }
  }
  return {};
}

// Fails with Apache's message if the keys are not valid for the entity type.
Fallible<void> check_client_config(const ConfigRequest& r) {
  std::vector<std::string> added, removed;  // the invalid keys
  bool scram = false, quota = false;
  const bool user = r.type() == "users" && r.types.size() == 1;
  const auto classify = [&](const std::string& key, std::vector<std::string>& invalid) {
    const bool is_quota = r.type() == "ips" ? key == "connection_creation_rate" : is_client_quota(key);
    const bool is_scram = user && is_scram_mechanism(key);
    scram = scram || is_scram;
    quota = quota || is_quota;
    if (!is_quota && !is_scram) invalid.push_back(key);
  };
  for (const auto& [key, value] : r.add) classify(key, added);
  for (const auto& key : r.remove) classify(key, removed);
  if (r.type() == "ips") {
    added.insert(added.end(), removed.begin(), removed.end());
    if (added.empty()) return {};
    return failure(
        "Only connection quota configs can be added for 'ips' using --bootstrap-server. Unexpected "
        "config names: " +
        join(added, ","));
  }
  const std::string prefix = user ? "Only quota and SCRAM credential configs can be " : "Only quota configs can be ";
  const std::string suffix =
      std::string(" for '") + (user ? "users" : "clients") + "' using --bootstrap-server. Unexpected config names: ";
  if (!added.empty()) return failure(prefix + "added" + suffix + "Set(" + join(added, ", ") + ")");
  if (!removed.empty()) return failure(prefix + "deleted" + suffix + "ArrayBuffer(" + join(removed, ", ") + ")");
  if (scram && r.name().empty()) {
    return failure(
        "The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials using "
        "--bootstrap-server.");
  }
  if (scram && quota) {
    return failure(
        "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.");
  }
  return {};
}

}  // namespace

std::expected<int, ToolError> describe_client_configs(Tool& tool, const ConfigRequest& r) {
  static constexpr Column kColumns[] = {{"user"}, {"client_id"}, {"ip"}, {"key"}, {"value"}};
  Rows rows(tool.format, kColumns);
  KZ_TRY(const auto quotas, client_quotas(tool, r));
  for (const admin::ClientQuotas& entry : quotas) {
    if (tool.format == Format::kClassic) {
      print_quotas(tool.out, entry);
      continue;
    }
    for (const admin::QuotaValue& quota : entry.values) rows.add_object(admin::QuotaRow{entry.entity, quota});
  }
  const bool defaults = std::find(r.names.begin(), r.names.end(), "") != r.names.end();
  if (r.type() == "users" && r.types.size() == 1 && !defaults) {
    KZ_TRY(const auto users, or_execution_exception(tool.session.run(admin::describe_scram_users, r.names)));
    for (const admin::ScramUser& user : users) {
      if (tool.format == Format::kClassic) {
        print_scram_user(tool.out, user);
        continue;
      }
      for (const auto& credential : user.credentials) rows.add_object(admin::ScramRow{user.name, credential});
    }
  }
  if (tool.format != Format::kClassic) rows.print(tool.out);
  return 0;
}

std::expected<int, ToolError> alter_client_configs(Tool& tool, const ConfigRequest& r) {
  if (const auto valid = check_client_config(r); !valid) return std::unexpected(illegal_argument(valid.error().text()));
  const bool scram =
      std::any_of(r.add.begin(), r.add.end(), [](const auto& c) { return is_scram_mechanism(c.first); }) ||
      std::any_of(r.remove.begin(), r.remove.end(), is_scram_mechanism);
  return status_of(scram ? alter_scram(tool, r) : alter_quotas(tool, r));
}

}  // namespace kz::cmd
