// Admin operations on the configuration of topics, brokers, broker loggers, client metrics and groups.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/kafka/config_resource.h"

namespace kz::admin {

// Returns the name of a DescribeConfigsResponse.ConfigSource id, such as "DYNAMIC_TOPIC_CONFIG".
const char* config_source_name(int8_t source);

// The value that one source gives a key, possibly under another name (KIP-226).
struct ConfigSynonym {
  std::string name;
  std::optional<std::string> value;
  int8_t source = 0;
};

struct ConfigEntry {
  std::string name;
  std::optional<std::string> value;  // nullopt if unset or sensitive
  bool is_default = false;
  bool read_only = false;
  bool sensitive = false;
  int8_t source = 0;
  std::vector<ConfigSynonym> synonyms{};  // in order of precedence; only with include_synonyms
};

// A view of one entry together with the resource that it belongs to.
struct ConfigRow {
  int8_t resource_type;
  const std::string& resource_name;
  const ConfigEntry& entry;
};
// {"entity_type", "entity", "key", "value", "source", "sensitive", "read_only", "synonyms"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ConfigRow& row);

// Requests about a broker or its loggers must go to that broker. Any broker can serve the other resources.
Route config_route(int8_t resource_type, const std::string& resource_name);

struct DescribeConfigsOptions {
  int8_t resource_type = kafka::config_resource::kTopic;
  std::vector<std::string> names{};                // for brokers, the id, or "" for the cluster-wide default
  std::optional<std::vector<std::string>> keys{};  // nullopt: all keys
  bool include_synonyms = false;
};
using DescribedConfigs = std::map<std::string, AdminResult<std::vector<ConfigEntry>>>;
// Returns the entries or an error for each resource name. Topics share one request; other resources get one each.
Task<DescribedConfigs> describe_configs(Client& client, DescribeConfigsOptions options);

using TopicConfigs = std::map<std::string, std::vector<ConfigEntry>>;
// Like describe_configs() for all keys of these topics, but fails as a whole if any topic fails.
Task<AdminResult<TopicConfigs>> describe_topic_configs(Client& client, std::vector<std::string> topics);

}  // namespace kz::admin
