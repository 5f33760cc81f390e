#include "core/admin/configs.h"

#include <boost/json.hpp>
#include <cstdlib>
#include <utility>

#include "core/kafka/message/describe_configs.h"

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
constexpr int8_t kSourceDefault = 5;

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
    entries.push_back(
        {std::move(c.name), std::move(c.value), is_default, c.read_only, c.is_sensitive, c.config_source});
    for (auto& s : c.synonyms) entries.back().synonyms.push_back({std::move(s.name), std::move(s.value), s.source});
  }
  return entries;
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
  if (!per_broker || resource_name.empty()) return Route::any();
  return Route::to_broker(static_cast<BrokerId>(std::strtol(resource_name.c_str(), nullptr, 10)));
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

}  // namespace kz::admin
