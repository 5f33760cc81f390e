// Admin operations on the configuration of topics, brokers, broker loggers, client metrics and groups.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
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

// Whether the entry was set at run time on this very resource, as opposed to being inherited or static. Log levels
// always are.
bool is_dynamic_config(int8_t resource_type, const std::string& resource_name, const ConfigEntry& entry);

// Returns the names of all resources of a type. For brokers and their loggers, these are the ids of the live brokers,
// followed by "" for the cluster-wide default. Other names are sorted. Client metrics require Kafka 3.7, and groups
// require ListConfigResources v1 (KIP-1142).
Task<AdminResult<std::vector<std::string>>> list_config_resources(Client& client, int8_t resource_type);

// ---- Changes ----

// Pairs of key and new value. nullopt deletes the key, which restores its default.
using ConfigChanges = std::vector<std::pair<std::string, std::optional<std::string>>>;

// What a change does with its value. kAppend and kSubtract add items to a list and remove them. The numbers are those
// of AlterConfigOp.OpType @ 3.4.0.
enum class ConfigOperation : int8_t { kSet = 0, kAppend = 2, kSubtract = 3 };

struct AlterConfigsOptions {
  int8_t resource_type = kafka::config_resource::kTopic;
  std::map<std::string, ConfigChanges> resources{};  // by name; at most one for brokers and broker loggers
  bool validate_only = false;
  ConfigOperation operation = ConfigOperation::kSet;
};
// Sends one IncrementalAlterConfigs request (KIP-339). Fails with the error of the first rejected resource.
Task<AdminResult<void>> incremental_alter_configs(Client& client, AlterConfigsOptions options);

// Changes the configs of several brokers concurrently. Offline brokers are skipped; the operation then fails after
// changing the others, and lists them in ErrorDetails::offline_brokers.
Task<AdminResult<void>> alter_broker_configs(Client& client, std::map<BrokerId, ConfigChanges> brokers);

struct ConfigChangeOptions {
  int8_t resource_type = kafka::config_resource::kTopic;
  std::string name{};
  std::map<std::string, std::string> set{};
  std::vector<std::string> remove{};
  bool may_be_unset = false;  // a key to remove need not be set, as when a change is repeated
};
struct ConfigChangePlan {
  int8_t resource_type = kafka::config_resource::kTopic;
  std::string name;
  ConfigChanges changes;
  std::map<std::string, std::string> current;    // the dynamic values before the change, except sensitive ones
  std::map<std::string, std::string> inherited;  // what applies without a dynamic value, where that is known
};
// Checks a change to one resource against its current configs, as ConfigCommand.scala @ 3.4.0 does. Fails with
// AdminError::invalid_config() if a key to remove is not set, or a logger does not exist. Changes nothing. As in
// Kafka 4.0 (KIP-1011), a broker's change is incremental too, so that it cannot undo a simultaneous one.
Task<AdminResult<ConfigChangePlan>> plan_config_change(Client& client, ConfigChangeOptions options);
// Has a broker check the plan without applying it.
Task<AdminResult<void>> validate_config_change(Client& client, ConfigChangePlan plan);
Task<AdminResult<void>> apply_config_change(Client& client, ConfigChangePlan plan);

}  // namespace kz::admin
