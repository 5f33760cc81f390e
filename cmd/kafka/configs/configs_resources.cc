// kz configs for topics, brokers, broker loggers, client metrics and groups. Source: ConfigCommand.scala @ 3.9.1.
#include <algorithm>

#include "cmd/kafka/configs/configs.h"
#include "cmd/kafka_client/error_hints.h"
#include "cmd/tool/java_text.h"
#include "core/admin/config_preview.h"
#include "core/admin/configs.h"
#include "core/admin/propagation.h"
#include "core/kafka/config_resource.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

struct ResourceKind {
  const char* entity_type;
  int8_t type;
};
constexpr ResourceKind kResourceKinds[] = {
    {"topics", kafka::config_resource::kTopic},
    {"brokers", kafka::config_resource::kBroker},
    {"broker-loggers", kafka::config_resource::kBrokerLogger},
    {"client-metrics", kafka::config_resource::kClientMetrics},
    {"groups", kafka::config_resource::kGroup},
};

int8_t resource_type(const std::string& entity_type) {
  return std::find_if(std::begin(kResourceKinds), std::end(kResourceKinds),
                      [&](const auto& kind) { return entity_type == kind.entity_type; })
      ->type;
}

// Client metrics and groups exist only in KRaft clusters.
bool is_kraft_resource(int8_t type) {
  return type == kafka::config_resource::kClientMetrics || type == kafka::config_resource::kGroup;
}

// Converts a DescribeConfigs error and adds a hint.
ToolError describe_configs_error(const admin::AdminError& failure, int8_t type, const std::string& name) {
  ToolError cause = failure;
  if (failure.blank_message) cause.message.clear();
  ToolError error = execution_exception(cause);
  if (failure.kafka_error == kafka::ErrorCode::kUnknownTopicOrPartition) {
    error.hint = "there is no topic '" + name + "'; " + kListTopicsHint;
  }
  // Brokers return INVALID_REQUEST for a resource type that they do not support, and also for an empty name.
  if (failure.kafka_error == kafka::ErrorCode::kInvalidRequest && is_kraft_resource(type) && !name.empty()) {
    error.hint = std::string("this needs Kafka ") + (type == kafka::config_resource::kGroup ? "4.0" : "3.7") +
                 " or later in KRaft mode; these brokers are older or use ZooKeeper";
  }
  if (!failure.blank_message) return error;
  // Brokers send an empty message for an unknown topic, and Java prints it as it is.
  error.message = cause.exception + ": ";
  error.trace = "Caused by: " + error.message + "\n";
  return error;
}

// Returns the name on the command line, or else all names of the entity type.
std::expected<std::vector<std::string>, ToolError> selected_entities(Tool& tool, const ConfigRequest& r) {
  if (!r.names.empty()) return std::vector<std::string>{r.name()};
  const int8_t type = resource_type(r.type());
  auto names = tool.session.run(admin::list_config_resources, type);
  if (!names && is_kraft_resource(type)) return std::unexpected(names.error());
  return or_execution_exception(std::move(names));
}

void print_config_line(Output& out, const admin::ConfigEntry& line) {
  std::string text = "  " + line.name + "=" + line.value.value_or("null") +
                     " sensitive=" + (line.sensitive ? "true" : "false") + " synonyms={";
  text += join(line.synonyms, ", ", [](const auto& s) {
    return std::string(admin::config_source_name(s.source)) + ":" + s.name + "=" + s.value.value_or("null");
  });
  out.line(text + "}");
}

std::string singular(const std::string& entity_type) { return entity_type.substr(0, entity_type.size() - 1); }

}  // namespace

std::expected<int, ToolError> describe_resource_configs(Tool& tool, const ConfigRequest& r) {
  static constexpr Column kColumns[] = {{"entity_type"},
                                        {"entity"},
                                        {"key"},
                                        {"value"},
                                        {"source"},
                                        {.key = "sensitive", .wide = true},
                                        {.key = "read_only", .wide = true},
                                        {.key = "synonyms", .wide = true}};
  KZ_TRY(const auto names, selected_entities(tool, r));
  const bool all = tool.options.has("all");
  const int8_t type = resource_type(r.type());
  const auto described = tool.session.run(admin::describe_configs, {type, names, std::nullopt, true});
  Rows rows(tool.format, kColumns);
  for (const auto& name : names) {
    if (tool.format == Format::kClassic) {
      tool.out.line(name.empty() ? "Default configs for " + r.type() + " in the cluster are:"
                                 : (all ? "All configs for " : "Dynamic configs for ") + singular(r.type()) + " " +
                                       name + " are:");
    }
    const auto found = described.find(name);
    if (found == described.end()) continue;
    if (!found->second) return std::unexpected(describe_configs_error(found->second.error(), type, name));

    std::vector<admin::ConfigEntry> entries = *found->second;
    std::ranges::sort(entries, {}, &admin::ConfigEntry::name);
    for (const admin::ConfigEntry& entry : entries) {
      if (!all && !admin::is_dynamic_config(type, name, entry)) continue;
      if (tool.format == Format::kClassic) {
        print_config_line(tool.out, entry);
      } else {
        rows.add_object(admin::ConfigRow{type, name, entry});
      }
    }
  }
  if (tool.format != Format::kClassic) rows.print(tool.out);
  return 0;
}

std::expected<int, ToolError> alter_resource_configs(Tool& tool, const ConfigRequest& r) {
  const int8_t type = resource_type(r.type());
  const admin::ConfigChangeOptions options{type, r.name(), r.add, r.remove};
  const auto plan = tool.session.run(admin::plan_config_change, options);
  if (!plan && plan.error().code == admin::AdminErrc::kInvalidArgument) {
    return std::unexpected(invalid_configuration(plan.error().message, error_hint(plan.error())));
  }
  if (!plan) return std::unexpected(describe_configs_error(plan.error(), type, r.name()));
  const std::vector<std::string> warnings = admin::data_loss_warnings(*plan);
  if (tool.options.has("dry-run") || (!warnings.empty() && tool.asks())) {
    KZ_RETURN_IF_ERROR(or_execution_exception(tool.session.run(admin::validate_config_change, *plan)));
    const std::string action = planned_changes(r, plan->current, plan->inherited);
    if (const auto status = tool.confirm(action, warnings)) return *status;
    KZ_TRY(const auto now, tool.session.run(admin::plan_config_change, options));
    if (planned_changes(r, now.current, now.inherited) != action) {
      return std::unexpected(admin::AdminError::illegal_state(
          "Someone else changed these keys after the question, so nothing was changed; run the command again"));
    }
  }
  KZ_RETURN_IF_ERROR(or_execution_exception(tool.session.run(admin::apply_config_change, *plan)));
  tool.session.wait(admin::await_configs, type, r.name());
  return 0;
}

}  // namespace kz::cmd
