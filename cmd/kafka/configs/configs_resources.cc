// Configurations of topics, brokers and their loggers. Source: ConfigCommand.scala @ 3.4.0.
#include <algorithm>

#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/configs/client_metrics.h"
#include "cmd/kafka/configs/config_changes.h"
#include "cmd/kafka/configs/configs.h"
#include "core/admin/cluster.h"
#include "core/admin/configs.h"
#include "core/admin/topics.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/message/alter_configs.h"

namespace kz::cmd {
namespace {

using admin::Route;
using ConfigLine = admin::ConfigEntry;
using ConfigLines = std::expected<std::vector<ConfigLine>, ToolError>;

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

bool is_of_brokers(const std::string& entity_type) { return entity_type.starts_with("broker"); }

int8_t resource_type(const std::string& entity_type) {
  return std::find_if(std::begin(kResourceKinds), std::end(kResourceKinds),
                      [&](const auto& kind) { return entity_type == kind.entity_type; })
      ->type;
}

Route route_to(const std::string& entity_type, const std::string& name) {
  return admin::config_route(resource_type(entity_type), name);
}

// What --alter and --describe without --all look at: what was changed while the cluster ran. 0 = everything.
int8_t dynamic_source(const std::string& entity_type, const std::string& name) {
  if (entity_type == "topics") return 1;
  if (entity_type == "broker-loggers") return 0;
  if (entity_type == "client-metrics") return 7;
  if (entity_type == "groups") return 8;
  return name.empty() ? 3 : 2;
}

// Brokers say nothing of a topic that is not there, and Java prints just that.
ToolError refusal_of(const admin::AdminError& failure, int8_t type, const std::string& name) {
  const ToolError cause = failure;
  ToolError error = execution_exception(cause);
  if (failure.kafka_error == kafka::ErrorCode::kUnknownTopicOrPartition) {
    error.hint = "there is no topic '" + name + "'; " + kListTopicsHint;
  }
  if (failure.message.find("Unsupported resource type") != std::string::npos) {
    error.hint = std::string("this needs Kafka ") + (type == kafka::config_resource::kGroup ? "4.0" : "3.7") +
                 " or later without ZooKeeper; the brokers are older, or have it";
  }
  if (!failure.blank_message) return error;
  error.message = cause.exception + ": ";
  error.trace = "Caused by: " + error.message + "\n";
  return error;
}

using Described = std::map<std::string, ConfigLines>;

Described describe_resources(AdminSession& session, const std::string& type, const std::vector<std::string>& names,
                             bool all) {
  Described out;
  for (auto& [name, entries] : session.run(admin::describe_configs, {resource_type(type), names, std::nullopt, true})) {
    if (!entries) {
      out.emplace(name, std::unexpected(refusal_of(entries.error(), resource_type(type), name)));
      continue;
    }
    const int8_t wanted = all ? 0 : dynamic_source(type, name);
    std::erase_if(*entries, [&](const ConfigLine& line) { return wanted != 0 && line.source != wanted; });
    out.emplace(name, std::move(*entries));
  }
  return out;
}

void tell_missing_broker(Tool& tool, const ConfigRequest& r) {
  if (is_of_brokers(r.type()) && !r.name().empty()) tool.warn_if_broker_missing(route_to(r.type(), r.name()).broker);
}

std::expected<std::vector<std::string>, ToolError> entities(Tool& tool, const ConfigRequest& r) {
  if (!r.names.empty()) return std::vector<std::string>{r.name()};
  std::vector<std::string> out;
  if (r.type() == "topics") {
    const auto topics = tool.session.run(admin::list_topics);
    if (!topics) return std::unexpected(execution_exception(topics.error()));
    for (const auto& [name, info] : *topics) out.push_back(name);
    return out;
  }
  if (!is_of_brokers(r.type())) return list_config_resources(tool.session, resource_type(r.type()));
  const auto cluster = tool.session.run(admin::describe_cluster);
  if (!cluster) return std::unexpected(execution_exception(cluster.error()));
  for (const auto& node : cluster->nodes) out.push_back(std::to_string(node.id));
  out.emplace_back();
  return out;
}

void print_config_line(Output& out, const ConfigLine& line) {
  std::string text = "  " + line.name + "=" + line.value.value_or("null") +
                     " sensitive=" + (line.sensitive ? "true" : "false") + " synonyms={";
  for (size_t i = 0; i < line.synonyms.size(); ++i) {
    const auto& s = line.synonyms[i];
    text += std::string(i == 0 ? "" : ", ") + admin::config_source_name(s.source) + ":" + s.name + "=" +
            s.value.value_or("null");
  }
  out.line(text + "}");
}

std::string entity_word(const std::string& entity_type) { return entity_type.substr(0, entity_type.size() - 1); }

// The keys that can be taken back; the error names those that cannot.
Done check_removed(const std::vector<std::string>& removed, const std::vector<ConfigLine>& current,
                   const std::string& what) {
  std::vector<std::string> unknown;
  for (const auto& key : removed) {
    if (std::none_of(current.begin(), current.end(), [&](const auto& line) { return line.name == key; })) {
      unknown.push_back(key);
    }
  }
  if (unknown.empty()) return {};
  return std::unexpected(invalid_configuration(what + joined(unknown, ",")));
}

// AlterConfigs takes all values of a broker, not only what changes.
Done replace_broker_config(Tool& tool, const ConfigRequest& r, const std::vector<ConfigLine>& current) {
  std::map<std::string, std::optional<std::string>> values;
  for (const auto& line : current) values[line.name] = line.value;
  for (const auto& [key, value] : r.add) values[key] = value;
  for (const auto& key : r.remove) values.erase(key);
  std::vector<std::string> hidden;
  for (const auto& [key, value] : values) {
    if (!value) hidden.push_back(key);
  }
  if (!hidden.empty()) {
    return std::unexpected(
        invalid_configuration("All sensitive broker config entries must be specified for --alter, missing entries: "
                              "Set(" +
                              joined(hidden, ", ") + ")"));
  }
  const auto answer = tool.session.ask<kafka::AlterConfigsRequest, kafka::AlterConfigsResponse>(
      "alterConfigs", route_to(r.type(), r.name()), 0, [&](int16_t) {
        kafka::AlterConfigsRequest request;
        request.validate_only = tool.options.has("dry-run");
        auto& resource = request.resources.emplace_back();
        resource.resource_type = resource_type(r.type());
        resource.resource_name = r.name();
        for (const auto& [key, value] : values) resource.configs.push_back({key, value});
        return request;
      });
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  for (const auto& response : answer->body.responses) {
    if (response.error_code != kafka::ErrorCode::kNone) {
      return std::unexpected(execution_exception(admin::AdminError::of(response.error_code, response.error_message)));
    }
  }
  return {};
}

}  // namespace

std::expected<int, ToolError> describe_resource_configs(Tool& tool, const ConfigRequest& r) {
  static constexpr Column kColumns[] = {{"entity_type"},     {"entity"},        {"key"},
                                        {"value"},           {"source"},        {"sensitive", true},
                                        {"read_only", true}, {"synonyms", true}};
  tell_missing_broker(tool, r);
  const auto names = entities(tool, r);
  if (!names) return std::unexpected(names.error());
  const bool all = tool.options.has("all");
  const Described described = describe_resources(tool.session, r.type(), *names, all);
  Rows rows(tool.format, kColumns);
  for (const auto& name : *names) {
    if (tool.format == Format::kClassic) {
      tool.out.line(name.empty() ? "Default configs for " + r.type() + " in the cluster are:"
                                 : (all ? "All configs for " : "Dynamic configs for ") + entity_word(r.type()) + " " +
                                       name + " are:");
    }
    const auto found = described.find(name);
    if (found == described.end()) continue;
    if (!found->second) return std::unexpected(found->second.error());
    for (const ConfigLine& line : *found->second) {
      if (tool.format == Format::kClassic) {
        print_config_line(tool.out, line);
        continue;
      }
      rows.add_object(admin::ConfigRow{resource_type(r.type()), name, line});
    }
  }
  if (tool.format != Format::kClassic) rows.print(tool.out);
  return 0;
}

std::expected<int, ToolError> alter_resource_configs(Tool& tool, const ConfigRequest& r) {
  tell_missing_broker(tool, r);
  const bool loggers = r.type() == "broker-loggers";
  const Described described = describe_resources(tool.session, r.type(), {r.name()}, false);
  const auto found = described.find(r.name());
  if (found != described.end() && !found->second) return std::unexpected(found->second.error());
  const std::vector<ConfigLine> current = found == described.end() ? std::vector<ConfigLine>{} : *found->second;
  std::vector<std::string> must_exist = r.remove;
  if (loggers) {
    for (const auto& [key, value] : r.add) must_exist.push_back(key);
  }
  if (auto ok = check_removed(must_exist, current, loggers ? "Invalid broker logger(s): " : "Invalid config(s): ");
      !ok) {
    return std::unexpected(ok.error());
  }
  ConfigValues changes;
  for (const auto& [key, value] : r.add) changes.emplace_back(key, value);
  for (const auto& key : r.remove) changes.emplace_back(key, std::nullopt);
  const bool dry_run = tool.options.has("dry-run");
  const Done done =
      r.type() == "topics"       ? change_topic_configs(tool.session, {{r.name(), changes}}, dry_run)
      : !is_of_brokers(r.type()) ? change_configs(tool.session, resource_type(r.type()), r.name(), changes, dry_run)
      : loggers ? change_log_levels(tool.session, static_cast<BrokerId>(std::stol(r.name())), changes, dry_run)
                : replace_broker_config(tool, r, current);
  if (!done) return std::unexpected(done.error());
  if (!dry_run) return 0;
  std::map<std::string, std::string> now;
  for (const ConfigLine& line : current) {
    if (line.value) now[line.name] = *line.value;
  }
  return *tool.confirm(planned_changes(r, now));
}

}  // namespace kz::cmd
