// Configurations of topics, brokers and their loggers. Source: ConfigCommand.scala @ 3.4.0.
#include <algorithm>

#include "cmd/kafka/configs/client_metrics.h"
#include "cmd/kafka/configs/config_changes.h"
#include "cmd/kafka/configs/configs.h"
#include "cmd/kafka/common/java_text.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/message/alter_configs.h"
#include "core/kafka/message/describe_configs.h"

namespace kz::cmd {
namespace {

using client::Route;
using ConfigLine = kafka::DescribeConfigsResponse::DescribeConfigsResourceResult;
using ConfigLines = std::expected<std::vector<ConfigLine>, ToolError>;

// DescribeConfigsResponse.ConfigSource @ 3.4.0; 7 since 3.7, 8 since 4.0.
constexpr const char* kSources[] = {"UNKNOWN",
                                    "DYNAMIC_TOPIC_CONFIG",
                                    "DYNAMIC_BROKER_CONFIG",
                                    "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                    "STATIC_BROKER_CONFIG",
                                    "DEFAULT_CONFIG",
                                    "DYNAMIC_BROKER_LOGGER_CONFIG",
                                    "DYNAMIC_CLIENT_METRICS_CONFIG",
                                    "DYNAMIC_GROUP_CONFIG"};

const char* source_name(int8_t source) {
  const bool known = source >= 0 && static_cast<size_t>(source) < std::size(kSources);
  return kSources[known ? static_cast<size_t>(source) : 0];
}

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

// A broker's own configuration is the broker's to tell and to change.
Route route_to(const std::string& entity_type, const std::string& name) {
  if (!is_of_brokers(entity_type) || name.empty()) return Route::any();
  return Route::to_broker(static_cast<BrokerId>(std::strtol(name.c_str(), nullptr, 10)));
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
ToolError refusal_of(const kafka::DescribeConfigsResponse::DescribeConfigsResult& result) {
  ToolError cause = client::AdminError::of(result.error_code, result.error_message);
  ToolError error = execution_exception(cause);
  if (result.error_code == kafka::ErrorCode::kUnknownTopicOrPartition) {
    error.hint = "there is no topic '" + result.resource_name + "'; `kz topics --list` shows those that there are";
  }
  if (result.error_message && result.error_message->find("Unsupported resource type") != std::string::npos) {
    error.hint = std::string("this needs Kafka ") +
                 (result.resource_type == kafka::config_resource::kGroup ? "4.0" : "3.7") +
                 " or later without ZooKeeper; the brokers are older, or have it";
  }
  if (!result.error_message || !result.error_message->empty()) return error;
  error.message = cause.exception + ": ";
  error.trace = "Caused by: " + error.message + "\n";
  return error;
}

using Described = std::map<std::string, ConfigLines>;

Described describe_resources(AdminSession& session, const std::string& type, const std::vector<std::string>& names,
                             bool all) {
  Described out;
  const auto ask = [&](const std::vector<std::string>& group) {
    const auto answer = session.ask<kafka::DescribeConfigsRequest, kafka::DescribeConfigsResponse>(
        "describeConfigs", route_to(type, group[0]), 0, [&](int16_t) {
          kafka::DescribeConfigsRequest request;
          request.include_synonyms = true;
          for (const auto& name : group) request.resources.push_back({resource_type(type), name, std::nullopt});
          return request;
        });
    for (const auto& name : group) {
      if (!answer) out.insert_or_assign(name, std::unexpected(execution_exception(answer.error())));
    }
    if (!answer) return;
    for (const auto& r : answer->body.results) {
      if (r.error_code != kafka::ErrorCode::kNone) {
        out.insert_or_assign(r.resource_name, std::unexpected(refusal_of(r)));
        continue;
      }
      std::vector<ConfigLine> lines;
      const int8_t wanted = all ? 0 : dynamic_source(type, r.resource_name);
      std::copy_if(r.configs.begin(), r.configs.end(), std::back_inserter(lines),
                   [&](const ConfigLine& line) { return wanted == 0 || line.config_source == wanted; });
      out.insert_or_assign(r.resource_name, std::move(lines));
    }
  };
  if (type == "topics" && !names.empty()) {
    ask(names);
  } else {
    for (const auto& name : names) ask({name});
  }
  return out;
}

void tell_missing_broker(Tool& tool, const ConfigRequest& r) {
  if (is_of_brokers(r.type()) && !r.name().empty()) tool.tell_of_waiting_for(route_to(r.type(), r.name()).broker);
}

std::expected<std::vector<std::string>, ToolError> entities(Tool& tool, const ConfigRequest& r) {
  if (!r.names.empty()) return std::vector<std::string>{r.name()};
  std::vector<std::string> out;
  if (r.type() == "topics") {
    const auto topics = tool.session.call(&client::Admin::list_topics);
    if (!topics) return std::unexpected(execution_exception(topics.error()));
    for (const auto& [name, info] : *topics) out.push_back(name);
    return out;
  }
  if (!is_of_brokers(r.type())) return list_config_resources(tool.session, resource_type(r.type()));
  const auto cluster = tool.session.call(&client::Admin::describe_cluster);
  if (!cluster) return std::unexpected(execution_exception(cluster.error()));
  for (const auto& node : cluster->nodes) out.push_back(std::to_string(node.id));
  out.emplace_back();
  return out;
}

void print_config_line(Output& out, const ConfigLine& line) {
  std::string text = "  " + line.name + "=" + line.value.value_or("null") +
                     " sensitive=" + (line.is_sensitive ? "true" : "false") + " synonyms={";
  for (size_t i = 0; i < line.synonyms.size(); ++i) {
    const auto& s = line.synonyms[i];
    text += std::string(i == 0 ? "" : ", ") + source_name(s.source) + ":" + s.name + "=" + s.value.value_or("null");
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
      return std::unexpected(execution_exception(client::AdminError::of(response.error_code, response.error_message)));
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
      boost::json::array synonyms;
      for (const auto& s : line.synonyms) {
        synonyms.push_back(boost::json::object{
            {"source", source_name(s.source)}, {"key", s.name}, {"value", boost::json::value_from(s.value)}});
      }
      rows.add(entity_word(r.type()), name.empty() ? "<default>" : name, line.name, line.value,
               source_name(line.config_source), line.is_sensitive, line.read_only, synonyms);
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
