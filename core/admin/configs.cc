#include "core/admin/configs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/admin/cluster.h"
#include "core/admin/topics.h"
#include "core/kafka/kraft/list_config_resources.h"
#include "core/kafka/message/describe_configs.h"
#include "core/kafka/message/incremental_alter_configs.h"
#include "core/text/join.h"
#include "core/text/number.h"

namespace kz::admin {
namespace {

// DescribeConfigsResponse.ConfigSource @ 3.4.0, indexed by id. Kafka 3.7 added id 7, and 4.0 added id 8.
constexpr const char* kSourceNames[] = {"UNKNOWN",
                                        "DYNAMIC_TOPIC_CONFIG",
                                        "DYNAMIC_BROKER_CONFIG",
                                        "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                        "STATIC_BROKER_CONFIG",
                                        "DEFAULT_CONFIG",
                                        "DYNAMIC_BROKER_LOGGER_CONFIG",
                                        "DYNAMIC_CLIENT_METRICS_CONFIG",
                                        "DYNAMIC_GROUP_CONFIG"};
constexpr int8_t kSourceTopic = 1, kSourceBroker = 2, kSourceBrokerDefault = 3, kSourceDefault = 5;
constexpr int8_t kSourceClientMetrics = 7, kSourceGroup = 8;

constexpr int8_t kOpDelete = 1;  // AlterConfigOp.OpType @ 3.4.0
constexpr const char* kIncrementalAlterCall = "incrementalAlterConfigs";

const char* entity_type_name(int8_t resource_type) {
  switch (resource_type) {
    case kafka::config_resource::kTopic:
      return "topic";
    case kafka::config_resource::kBroker:
      return "broker";
    case kafka::config_resource::kBrokerLogger:
      return "broker-logger";
    case kafka::config_resource::kClientMetrics:
      return "client-metric";
    case kafka::config_resource::kGroup:
      return "group";
    default:
      return "unknown";
  }
}

AdminResult<std::vector<ConfigEntry>> config_entries(kafka::DescribeConfigsResponse::DescribeConfigsResult result,
                                                     int16_t version) {
  if (result.error_code != kafka::ErrorCode::kNone) return error_of(result);
  std::vector<ConfigEntry> entries;
  entries.reserve(result.configs.size());
  for (auto& c : result.configs) {
    // Version 0 has a flag instead of the source.
    const bool is_default = version == 0 ? c.is_default : c.config_source == kSourceDefault;
    entries.push_back({.name = std::move(c.name),
                       .value = std::move(c.value),
                       .is_default = is_default,
                       .read_only = c.read_only,
                       .sensitive = c.is_sensitive,
                       .source = c.config_source});
    for (auto& s : c.synonyms) entries.back().synonyms.push_back({std::move(s.name), std::move(s.value), s.source});
  }
  return entries;
}

void add_config_changes(kafka::IncrementalAlterConfigsRequest& request, int8_t resource_type, std::string name,
                        const ConfigChanges& changes, ConfigOperation operation = ConfigOperation::kSet) {
  auto& resource = request.resources.emplace_back();
  resource.resource_type = resource_type;
  resource.resource_name = std::move(name);
  for (const auto& [key, value] : changes)
    resource.configs.push_back({key, value ? std::to_underlying(operation) : kOpDelete, value});
}

AdminResult<ConfigChangePlan> config_change_plan(const ConfigChangeOptions& options, std::vector<ConfigEntry> current) {
  ConfigChangePlan plan{options.resource_type, options.name, {}, {}, {}};
  for (const ConfigEntry& entry : current) {
    // The synonyms are in the order of precedence, and the first one is the value in effect.
    const bool dynamic = is_dynamic_config(options.resource_type, options.name, entry);
    const auto inherited = !dynamic ? entry.value
                           : entry.synonyms.size() > 1 && entry.synonyms[1].name.ends_with(entry.name)
                               ? entry.synonyms[1].value
                               : std::nullopt;
    if (inherited) plan.inherited[entry.name] = *inherited;
  }
  // A broker's retention usually comes from a key with another unit.
  for (const auto& [key, unit_ms] : {std::pair("log.retention.minutes", 60'000), {"log.retention.hours", 3'600'000}}) {
    const auto count = plan.inherited.contains(key) ? parse_integer<int32_t>(plan.inherited[key]) : std::nullopt;
    if (count) plan.inherited.emplace("log.retention.ms", std::to_string(*count < 0 ? -1 : int64_t{*count} * unit_ms));
  }
  std::erase_if(current,
                [&](const ConfigEntry& e) { return !is_dynamic_config(options.resource_type, options.name, e); });
  const bool loggers = options.resource_type == kafka::config_resource::kBrokerLogger;
  std::vector<std::string> unknown = options.may_be_unset ? std::vector<std::string>() : options.remove;
  if (loggers) {
    for (const auto& [key, value] : options.set) unknown.push_back(key);
  }
  std::erase_if(unknown,
                [&](const std::string& key) { return std::ranges::count(current, key, &ConfigEntry::name) > 0; });
  if (!unknown.empty()) {
    return std::unexpected(AdminError::invalid_config(
        fmt::format("Invalid {}(s): {}", loggers ? "broker logger" : "config", fmt::join(unknown, ","))));
  }
  for (const ConfigEntry& entry : current) {
    if (entry.value) plan.current[entry.name] = *entry.value;
  }
  for (const auto& [key, value] : options.set) plan.changes.emplace_back(key, value);
  for (const std::string& key : options.remove) plan.changes.emplace_back(key, std::nullopt);
  return plan;
}

Task<AdminResult<void>> send_config_change(Client& client, ConfigChangePlan plan, bool validate_only) {
  return incremental_alter_configs(client, {plan.resource_type, {{plan.name, plan.changes}}, validate_only});
}

}  // namespace

const char* config_source_name(int8_t source) {
  const bool known = source >= 0 && static_cast<size_t>(source) < std::size(kSourceNames);
  return kSourceNames[known ? static_cast<size_t>(source) : 0];
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ConfigRow& row) {
  boost::json::array synonyms;
  for (const ConfigSynonym& s : row.entry.synonyms) {
    synonyms.push_back(boost::json::object{
        {"source", config_source_name(s.source)}, {"key", s.name}, {"value", boost::json::value_from(s.value)}});
  }
  json = boost::json::object{{"entity_type", entity_type_name(row.resource_type)},
                             {"entity", row.resource_name.empty() ? "<default>" : row.resource_name},
                             {"key", row.entry.name},
                             {"value", boost::json::value_from(row.entry.value)},
                             {"source", config_source_name(row.entry.source)},
                             {"sensitive", row.entry.sensitive},
                             {"read_only", row.entry.read_only},
                             {"synonyms", std::move(synonyms)}};
}

Route config_route(int8_t resource_type, const std::string& resource_name) {
  const bool per_broker =
      resource_type == kafka::config_resource::kBroker || resource_type == kafka::config_resource::kBrokerLogger;
  const auto broker = parse_java_integer<BrokerId>(resource_name);
  return per_broker && broker ? Route::to_broker(*broker) : Route::any();
}

Task<DescribedConfigs> describe_configs(Client& client, DescribeConfigsOptions options) {
  DescribedConfigs out;
  const size_t batch_size = options.resource_type == kafka::config_resource::kTopic ? options.names.size() : 1;
  for (size_t first = 0; first < options.names.size(); first += batch_size) {
    kafka::DescribeConfigsRequest request;
    request.include_synonyms = options.include_synonyms;
    for (size_t i = first; i < first + batch_size; ++i) {
      request.resources.push_back({options.resource_type, options.names[i], options.keys});
    }
    Route route = config_route(options.resource_type, options.names[first]);
    auto response = co_await client.send<kafka::DescribeConfigsResponse>("describeConfigs", std::move(route), 0,
                                                                         std::move(request));
    if (!response) {
      for (size_t i = first; i < first + batch_size; ++i) {
        out.insert_or_assign(options.names[i], std::unexpected(response.error()));
      }
      continue;
    }
    for (auto& result : response->body.results) {
      const std::string name = result.resource_name;
      out.insert_or_assign(name, config_entries(std::move(result), response->version));
    }
  }
  co_return std::move(out);
}

Task<AdminResult<TopicConfigs>> describe_topic_configs(Client& client, std::vector<std::string> topics) {
  DescribeConfigsOptions options;
  options.names = std::move(topics);
  DescribedConfigs described = co_await describe_configs(client, std::move(options));
  TopicConfigs out;
  for (auto& [name, entries] : described) {
    if (!entries) co_return std::unexpected(std::move(entries.error()));
    out.emplace(name, std::move(*entries));
  }
  co_return std::move(out);
}

bool is_dynamic_config(int8_t resource_type, const std::string& resource_name, const ConfigEntry& entry) {
  switch (resource_type) {
    case kafka::config_resource::kTopic:
      return entry.source == kSourceTopic;
    case kafka::config_resource::kBroker:
      return entry.source == (resource_name.empty() ? kSourceBrokerDefault : kSourceBroker);
    case kafka::config_resource::kClientMetrics:
      return entry.source == kSourceClientMetrics;
    case kafka::config_resource::kGroup:
      return entry.source == kSourceGroup;
    default:
      return true;
  }
}

Task<AdminResult<std::vector<std::string>>> list_config_resources(Client& client, int8_t resource_type) {
  if (resource_type == kafka::config_resource::kTopic) {
    KZ_CO_TRY(const Topics topics, co_await list_topics(client));
    co_return topic_names(topics);
  }
  std::vector<std::string> names;
  if (resource_type == kafka::config_resource::kBroker || resource_type == kafka::config_resource::kBrokerLogger) {
    KZ_CO_TRY(const auto cluster, co_await describe_cluster(client));
    for (const client::ClusterNode& node : cluster.nodes) names.push_back(std::to_string(node.id));
    names.emplace_back();
    co_return std::move(names);
  }
  // Version 0 lists only client metrics.
  const int16_t min_version = resource_type == kafka::config_resource::kClientMetrics ? 0 : 1;
  kafka::ListConfigResourcesRequest request{{resource_type}};
  KZ_CO_TRY(const auto response, co_await client.send<kafka::ListConfigResourcesResponse>(
                                     "listConfigResources", Route::any(), min_version, std::move(request)));
  if (response.body.error_code != kafka::ErrorCode::kNone)
    co_return std::unexpected(AdminError::of(response.body.error_code));
  for (const auto& resource : response.body.config_resources) names.push_back(resource.resource_name);
  std::ranges::sort(names);
  co_return std::move(names);
}

Task<AdminResult<void>> incremental_alter_configs(Client& client, AlterConfigsOptions options) {
  if (options.resources.empty()) co_return AdminResult<void>();
  kafka::IncrementalAlterConfigsRequest request;
  request.validate_only = options.validate_only;
  for (const auto& [name, changes] : options.resources)
    add_config_changes(request, options.resource_type, name, changes, options.operation);
  Route route = config_route(options.resource_type, options.resources.begin()->first);
  KZ_CO_TRY(const auto response, co_await client.send<kafka::IncrementalAlterConfigsResponse>(
                                     kIncrementalAlterCall, std::move(route), 0, std::move(request)));
  co_return first_entry_error(response.body.responses);
}

Task<AdminResult<void>> alter_broker_configs(Client& client, std::map<BrokerId, ConfigChanges> brokers) {
  KZ_CO_TRY(const auto cluster, co_await describe_cluster(client));
  std::map<BrokerId, kafka::IncrementalAlterConfigsRequest> requests;
  ErrorDetails skipped;
  for (const auto& [id, changes] : brokers) {
    if (std::ranges::count(cluster.nodes, id, &client::ClusterNode::id) > 0) {
      add_config_changes(requests[id], kafka::config_resource::kBroker, std::to_string(id), changes);
    } else {
      skipped.offline_brokers.push_back(id);
    }
  }
  const auto responses =
      co_await client.send_each<kafka::IncrementalAlterConfigsResponse>(kIncrementalAlterCall, 0, std::move(requests));
  for (const auto& [id, response] : responses) {
    if (!response) co_return std::unexpected(response.error());
    if (auto altered = first_entry_error(response->body.responses); !altered) co_return std::move(altered);
  }
  if (skipped.offline_brokers.empty()) co_return AdminResult<void>();
  AdminError error = AdminError::no_broker_available(kIncrementalAlterCall);
  if (!client.calls().client().config().apache_messages) {
    error.message = "broker " + join(skipped.offline_brokers, ", ") + " is down, so its configuration was not changed";
  }
  error.set_details(std::move(skipped));
  co_return std::unexpected(std::move(error));
}

Task<AdminResult<ConfigChangePlan>> plan_config_change(Client& client, ConfigChangeOptions options) {
  DescribeConfigsOptions describe;
  describe.resource_type = options.resource_type;
  describe.names.push_back(options.name);
  describe.include_synonyms = true;
  DescribedConfigs described = co_await describe_configs(client, std::move(describe));
  auto& current = described[options.name];
  if (!current) co_return std::unexpected(std::move(current.error()));
  co_return config_change_plan(options, std::move(*current));
}

Task<AdminResult<void>> validate_config_change(Client& client, ConfigChangePlan plan) {
  return send_config_change(client, std::move(plan), true);
}

Task<AdminResult<void>> apply_config_change(Client& client, ConfigChangePlan plan) {
  return send_config_change(client, std::move(plan), false);
}

}  // namespace kz::admin
