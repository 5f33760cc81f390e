// BrokerConfigs: resolves configuration values from their sources: topic overrides, per-broker and cluster-wide dynamic
// configuration, server.properties and defaults.
// Source: DynamicBrokerConfig.scala, ConfigHelper.scala @ 3.4.0; KIP-226.
#pragma once
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/base/guarded.h"
#include "core/config/kafka_config.h"

namespace kz::config {

// DescribeConfigsResponse.java ConfigSource.
enum class ConfigSource : int8_t {
  kTopicConfig = 1,
  kDynamicBrokerConfig = 2,
  kDynamicDefaultBrokerConfig = 3,
  kStaticBrokerConfig = 4,
  kDefaultConfig = 5,
  kDynamicBrokerLoggerConfig = 6,
};

// The unparsed contents of server.properties, merged with --override and the environment.
struct ServerProperties {
  ConfigMap values;
  // The file and line of each key, for error messages. Other sources have line 0 and the name "--override" or
  // "environment".
  std::map<std::string, std::pair<std::string, int>> origin;
  // Adds assignments; later ones win.
  void add(const std::string& file, const std::vector<Property>& properties);
  void add(const std::string& origin_name, const ConfigMap& properties);
};

// The result of reading a broker's configuration.
struct LoadedConfig {
  KafkaConfig config;
  std::vector<std::string> warnings;  // one line each, about unknown, removed and unimplemented keys
  std::vector<std::string> mistakes;  // those of the warnings that point to a probable mistake in the file
  std::map<std::string, std::string> unknown_keys{};  // each with the known key that is most similar, or ""
};
// Parses and validates the whole configuration. zookeeper.connect is required.
std::expected<LoadedConfig, ConfigProblem> load_config(const ServerProperties& properties);

struct ConfigSynonym {
  std::string name;
  std::optional<std::string> value;  // null for sensitive ones
  ConfigSource source = ConfigSource::kDefaultConfig;
};
// One entry of a DescribeConfigs response.
struct ConfigEntry {
  std::string name;
  std::optional<std::string> value;
  ConfigSource source = ConfigSource::kDefaultConfig;
  bool read_only = false;
  bool sensitive = false;
  std::vector<ConfigSynonym> synonyms;
  int8_t type = 0;  // ConfigType; 0 = unknown key
  std::string documentation;
};

// Thread-safe.
class BrokerConfigs {
 public:
  using IgnoredKeys = std::map<std::string, std::string>;  // key -> reason

  // `static_values` must have passed load_config().
  explicit BrokerConfigs(ConfigMap static_values);

  std::shared_ptr<const KafkaConfig> current() const;
  // Returns a copy without the topic overrides.
  std::unique_ptr<BrokerConfigs> copy_of_layers() const;
  // The same, with the per-broker dynamic configuration replaced.
  std::unique_ptr<BrokerConfigs> with(const ConfigMap& per_broker) const;

  // Applies the properties stored in /config/brokers/<id> (per_broker) or /config/brokers/<default>. Another broker or
  // a tool may have written invalid values. Values that do not parse or that would prevent a broker from starting are
  // ignored, and the rest take effect. Returns all currently ignored keys of both levels.
  IgnoredKeys set_dynamic(bool per_broker, const ConfigMap& properties);
  // Applies the overrides stored in /config/topics/<topic>.
  void set_topic(const std::string& topic, ConfigMap overrides);

  ConfigMap topic_overrides(std::string_view topic) const;
  LogConfig log_config(std::string_view topic) const;

  // Validates a change of broker keys like DynamicBrokerConfig.validateConfigs, with Kafka's error messages.
  static Fallible<void> validate_dynamic(const ConfigMap& properties, bool per_broker);

  // Looks up a key in the per-broker, cluster-wide and static configuration, in that order. Returns nullopt if it is
  // not set.
  std::optional<std::string> value(std::string_view key) const;
  // Like value(), but listener.name.<listener>.<key> overrides <key>.
  std::optional<std::string> listener_value(std::string_view listener, std::string_view key) const;
  // The listener-prefixed value of a limit such as max.connections, if it is set.
  std::optional<int32_t> listener_limit(std::string_view listener, std::string_view key) const;
  // Checks that thread counts change by at most a factor of two (validateReconfiguration of DynamicThreadPool and
  // LogCleaner), with Kafka's error messages.
  Fallible<void> check_thread_counts(const ConfigMap& properties) const;
  // Checks that the values are consistent with each other and with the rest of the configuration. The error explains
  // why set_dynamic() would ignore one of them.
  Fallible<void> check_consistency(bool per_broker, const ConfigMap& properties) const;
  // Validates the listeners that would result from this per-broker configuration
  // (DynamicListenerConfig.validateReconfiguration).
  Fallible<void> check_listeners(const ConfigMap& per_broker) const;

  std::vector<ConfigEntry> describe_topic(const ConfigMap& overrides) const;
  std::vector<ConfigEntry> describe_broker() const;
  std::vector<ConfigEntry> describe_cluster_default() const;

 private:
  struct State {
    ConfigMap static_values;
    ConfigMap stored_per_broker, stored_default;
    ConfigMap per_broker, cluster_default;  // the valid subset of the stored values
    IgnoredKeys ignored_keys;
    std::map<std::string, ConfigProblem> conflicts;  // the keys in ignored_keys whose values are valid by themselves
    std::map<std::string, ConfigMap, std::less<>> topics;
    std::shared_ptr<const KafkaConfig> current;
  };
  static ConfigMap merged(const State& state);
  static void recompute(State& state);
  static std::string find_offending_key(const State& state, const ConfigProblem& problem);
  static std::vector<ConfigSynonym> synonyms_of(const State& state, std::string_view name, bool sensitive);

  Guarded<State> state_;
};

}  // namespace kz::config
