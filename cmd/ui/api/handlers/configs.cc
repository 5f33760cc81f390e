#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "cmd/cli/own_syntax.h"
#include "cmd/ui/api/handlers/handlers.h"
#include "core/admin/config_preview.h"
#include "core/admin/configs.h"
#include "core/admin/records.h"
#include "core/base/saturating_add.h"
#include "core/config/config_table.h"
#include "core/text/copy_mistakes.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "core/text/utf8.h"

namespace kz::cmd::ui {
namespace {

constexpr const char* kHiddenValue = "(hidden)";

// The topic or the broker that a route names.
struct ConfigResource {
  explicit ConfigResource(const Call& call)
      : is_topic(!call.topic.empty()),
        type(is_topic ? kafka::config_resource::kTopic : kafka::config_resource::kBroker),
        name(is_topic                   ? call.topic
             : call.broker == "default" ? ""
                                        : call.broker) {}

  const config::ConfigKey* definition(const std::string& key) const {
    return is_topic ? config::find_topic_key(key) : config::find_broker_or_listener_key(key);
  }
  // Brokers treat the keys that they do not know as sensitive, too.
  bool is_secret(const std::string& key) const {
    return !is_topic && (config::password_key(key) || definition(key) == nullptr);
  }
  void state_need(Call& call, kafka::AclOperation operation) const {
    call.needs(operation, is_topic ? kafka::ResourceType::kTopic : kafka::ResourceType::kCluster, name);
  }

  bool is_topic;
  int8_t type;
  std::string name;
};

// A request to a broker that is down would wait for it until the timeout.
ApiResult<void> check_broker_is_up(Call& call, const ConfigResource& resource) {
  const auto is_named = [&](const auto& node) { return std::to_string(node.first) == resource.name; };
  if (resource.is_topic || resource.name.empty() || std::ranges::any_of(call.client().brokers(), is_named)) return {};
  return api_failure(ApiErrc::kNotFound, "Broker " + resource.name + " is not running");
}

json::object config_row(const ConfigResource& resource, admin::ConfigEntry entry) {
  // Does not rely on the broker to withhold the value.
  entry.sensitive = entry.sensitive || config::password_key(entry.name);
  if (entry.sensitive) {
    entry.value.reset();
    for (admin::ConfigSynonym& synonym : entry.synonyms) synonym.value.reset();
  }
  json::object row = json::value_from(admin::ConfigRow{resource.type, resource.name, entry}).as_object();
  const config::ConfigKey* key = resource.definition(entry.name);
  row["overridden"] = admin::is_dynamic_config(resource.type, resource.name, entry);
  row["documentation"] = key != nullptr ? json::value(key->documentation) : json::value();
  row["allowed"] = key != nullptr ? json::value(config::config_allowed(*key)) : json::value();
  return row;
}

std::string property_text(std::string_view text) {
  std::string out;
  each_utf16(text, [&out](char16_t c) {
    const bool plain = c > ' ' && c < 0x7f && !std::string_view("\\=:#!").contains(static_cast<char>(c));
    out += plain ? std::string(1, static_cast<char>(c)) : fmt::format("\\u{:04x}", static_cast<unsigned>(c));
  });
  return out;
}

ShellCommand config_command(const Cluster& cluster, const ConfigResource& resource,
                            const admin::ConfigChangeOptions& options) {
  ShellCommand command = cluster.command("configs").word("--alter");
  if (resource.name.empty()) {
    command.word("--broker-defaults");
  } else {
    command.option(resource.is_topic ? "--topic" : "--broker", resource.name);
  }
  if (!options.remove.empty()) command.option("--delete-config", join(options.remove, ","));
  // --add-config drops brackets from values, so such values go through a file.
  std::string list, file;
  for (const auto& [key, value] : options.set) {
    if (!resource.is_secret(key) && value.find_first_of("[]") != std::string::npos) {
      file += property_text(key) + "=" + property_text(value) + "\n";
      continue;
    }
    if (resource.is_secret(key)) {
      append_separated(list, ",", shell_quote_for_display(key + "=[") + secret_variable(key) + "']'");
    } else {
      const bool needs_brackets = value.empty() || value.find_first_of(",=") != std::string::npos;
      append_separated(list, ",", shell_quote_for_display(key + "=" + (needs_brackets ? "[" + value + "]" : value)));
    }
  }
  if (file.empty()) return list.empty() ? command : command.quoted_option("--add-config", list);
  // The two options exclude each other.
  admin::ConfigChangeOptions none;
  const ShellCommand second = config_command(cluster, resource, none).quoted_option("--add-config", list);
  command.file_option("--add-config-file", file);
  return list.empty() ? command : ShellCommand(command.text() + " &&\n" + second.text());
}

// A broker stores any key, because it might belong to a plugin.
ApiResult<void> check_config_key(const ConfigResource& resource, const std::string& key, Change& change) {
  if (resource.definition(key) != nullptr) return {};
  std::vector<std::string> names;
  for (const auto& known : resource.is_topic ? config::topic_config_keys() : config::broker_config_keys())
    names.emplace_back(known.name);
  const std::string_view base = config::listener_config_base(key);
  if (const std::string meant = similar_key(base.empty() ? key : base, names); !meant.empty())
    return api_failure(ApiErrc::kInvalidRequest, "There is no key " + key, "did you mean " + meant + "?");
  if (!resource.is_topic)
    change.warnings.push_back("kz does not know " + key + ". Only a plugin can use it, and its value stays hidden.");
  return {};
}

ApiResult<void> describe_config_change(const ConfigResource& resource, const admin::ConfigChangePlan& plan,
                                       const std::string& key, const std::optional<std::string>& value, Call& call) {
  const auto lookup = [&key](const auto& values) {
    return values.contains(key) ? std::optional(values.at(key)) : std::nullopt;
  };
  const std::optional<std::string> own = lookup(plan.current), inherited = lookup(plan.inherited);
  const auto shown = [&](const std::optional<std::string>& dynamic) -> std::optional<std::string> {
    if (resource.is_secret(key)) return dynamic ? std::optional(kHiddenValue) : std::nullopt;
    if (dynamic) return admin::readable_config_value(key, *dynamic);
    return inherited ? std::optional(admin::readable_config_value(key, *inherited) + ", the default") : std::nullopt;
  };
  call.change.add(key, shown(own), shown(value));
  const std::string unset = "not set";
  return call.based_on(key, own || value ? shown(own).value_or(unset) : unset, value ? *shown(value) : unset);
}

// Says nothing if the offsets cannot be fetched quickly.
Task<void> warn_of_expiring_records(Call& call, int64_t retention_ms) {
  const auto metadata = co_await call.cluster->metadata.get();
  if (retention_ms < 0 || !metadata || !(*metadata)->topics.contains(call.topic)) co_return;
  admin::ListOffsetsOptions lookup;
  for (const auto& entry : (*metadata)->topics.at(call.topic).partitions)
    lookup.partitions.push_back({call.topic, entry.first});
  admin::Client& client = call.cluster->quick();
  const auto ends = co_await admin::list_offsets(client, lookup);
  lookup.timestamp = admin::offset_spec::kEarliest;
  const auto starts = co_await admin::list_offsets(client, lookup);
  lookup.timestamp = std::max<int64_t>(client.now().wall_ms - retention_ms, 0);
  const auto kept = co_await admin::list_offsets(client, lookup);
  int64_t expiring = 0, total = 0;
  for (const TopicPartition& tp : lookup.partitions) {
    const auto known = [&tp](const auto& offsets) {
      return offsets.contains(tp) && offsets.at(tp) && *offsets.at(tp) >= -1;
    };
    if (!known(starts) || !known(ends) || !known(kept)) co_return;
    const auto count_until = [&](int64_t end) {
      return std::max<int64_t>(end - std::max<int64_t>(*starts.at(tp), 0), 0);
    };
    total = saturating_add(total, count_until(*ends.at(tp)));
    expiring = saturating_add(expiring, count_until(*kept.at(tp) < 0 ? *ends.at(tp) : *kept.at(tp)));
  }
  call.change.warnings.push_back(fmt::format("About {} of the topic's {} records are that old now.", expiring, total));
}

}  // namespace

Response get_config(Call& call) {
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  const ConfigResource resource(call);
  KZ_CO_RETURN_IF_ERROR(check_broker_is_up(call, resource));
  resource.state_need(call, kafka::AclOperation::kDescribeConfigs);
  admin::DescribeConfigsOptions options{resource.type, {resource.name}, std::nullopt, true};
  admin::DescribedConfigs described = co_await admin::describe_configs(call.client(), std::move(options));
  auto& entries = described[resource.name];
  if (!entries) co_return std::unexpected(entries.error());
  std::ranges::sort(*entries, {}, &admin::ConfigEntry::name);
  json::array rows;
  for (admin::ConfigEntry& entry : *entries) rows.push_back(config_row(resource, std::move(entry)));
  co_return std::move(rows);
}

Response change_config(Call& call) {
  const ConfigResource resource(call);
  admin::ConfigChangeOptions options{resource.type, resource.name, call.body.text_map("set"), call.body.texts("delete"),
                                     !call.basis.empty()};
  for (auto& entry : options.set) entry.second = plain_config_value(entry.first, entry.second);
  call.body.require(!options.set.empty() || !options.remove.empty(), "set or delete", "is required");
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  KZ_CO_RETURN_IF_ERROR(check_broker_is_up(call, resource));
  call.change.summary =
      "Change the configuration of " +
      (resource.name.empty() ? "all brokers" : (resource.is_topic ? "topic " : "broker ") + resource.name);
  resource.state_need(call, kafka::AclOperation::kDescribeConfigs);
  KZ_CO_TRY(auto plan, co_await admin::plan_config_change(call.client(), options));
  for (const auto& entry : plan.changes)
    KZ_CO_RETURN_IF_ERROR(describe_config_change(resource, plan, entry.first, entry.second, call));
  call.change.warnings = admin::data_loss_warnings(plan);
  for (const auto& entry : options.set) KZ_CO_RETURN_IF_ERROR(check_config_key(resource, entry.first, call.change));
  const auto retention = options.set.find("retention.ms");
  if (call.dry_run && resource.is_topic && retention != options.set.end() && !call.change.warnings.empty()) {
    co_await warn_of_expiring_records(call, parse_integer<int64_t>(retention->second).value_or(-1));
  }
  call.change.add_command(config_command(*call.cluster, resource, options));
  resource.state_need(call, kafka::AclOperation::kAlterConfigs);
  const auto send = call.dry_run ? admin::validate_config_change : admin::apply_config_change;
  KZ_CO_RETURN_IF_ERROR(co_await send(call.client(), std::move(plan)));
  co_return call.change_result();
}

}  // namespace kz::cmd::ui
