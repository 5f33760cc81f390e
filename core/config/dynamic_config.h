// BrokerConfigs: where a configuration value comes from: server.properties, the dynamic values of this broker and of
// the cluster, topic overrides, defaults. Source: DynamicBrokerConfig.scala, ConfigHelper.scala @ 3.4.0; KIP-226.
#pragma once
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/guarded.h"
#include "core/config/kafka_config.h"

namespace kz::broker {

// DescribeConfigsResponse.java ConfigSource.
enum class ConfigSource : int8_t {
  kTopicConfig = 1,
  kDynamicBrokerConfig = 2,
  kDynamicDefaultBrokerConfig = 3,
  kStaticBrokerConfig = 4,
  kDefaultConfig = 5,
  kDynamicBrokerLoggerConfig = 6,
};

// A server.properties with what was given over it (--override, the environment), before any of it is used.
struct ServerProperties {
  ConfigMap values;
  // Where each key came from, for messages: file and line; line 0 and file "--override" or "environment".
  std::map<std::string, std::pair<std::string, int>> origin;
  // Adds assignments; later ones win.
  void add(const std::string& file, const std::vector<Property>& properties);
  void add(const std::string& origin_name, const ConfigMap& properties);
};

// The result of reading a broker's configuration.
struct LoadedConfig {
  KafkaConfig config;
  std::vector<std::string> warnings;  // one line each: unknown, removed, not honoured yet
};
// Parses all, checks all. Error: file, line, key, value and what is allowed. zookeeper.connect is required.
std::expected<LoadedConfig, ConfigProblem> load_config(const ServerProperties& properties);

struct ConfigSynonym {
  std::string name;
  std::optional<std::string> value;  // null for sensitive ones
  ConfigSource source = ConfigSource::kDefaultConfig;
};
// One line of DescribeConfigs.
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
  using LeftOut = std::map<std::string, std::string>;  // keys, and why

  // static_values: server.properties as loaded (valid).
  explicit BrokerConfigs(ConfigMap static_values);

  std::shared_ptr<const KafkaConfig> current() const;
  // What this broker would go by with these values of its own. Without topics.
  std::unique_ptr<BrokerConfigs> with(const ConfigMap& per_broker) const;

  // The stored properties of /config/brokers/<id> and <default>, and of /config/topics/<topic>. Values that do not
  // parse, or with which no broker would start, are left out (another broker or a tool may have written them), and the
  // others count. Returns all that are left out now, of either kind.
  LeftOut set_dynamic(bool per_broker, const ConfigMap& properties);
  void set_topic(const std::string& topic, ConfigMap overrides);

  ConfigMap topic_overrides(std::string_view topic) const;
  LogConfig log_config(std::string_view topic) const;

  // What an alteration of broker keys would be refused for (DynamicBrokerConfig.validateConfigs). Error: Java's text.
  static std::expected<void, std::string> validate_dynamic(const ConfigMap& properties, bool per_broker);

  // What is set for a key: for this broker, for all, in the file. Null: nothing.
  std::optional<std::string> value(std::string_view key) const;
  // The same of a listener: its own key, listener.name.<listener>.<key>, goes first. Null: nothing is set, the default
  // holds.
  std::optional<std::string> listener_value(std::string_view listener, std::string_view key) const;
  // A bound such as max.connections of one listener, where it has one of its own.
  std::optional<int32_t> listener_limit(std::string_view listener, std::string_view key) const;
  // Thread counts change by at most a factor of two (validateReconfiguration of DynamicThreadPool and LogCleaner).
  // Error: Java's text.
  std::expected<void, std::string> check_thread_counts(const ConfigMap& properties) const;
  // Whether these values go with each other and with the rest of the configuration. Error: why one would be left out.
  std::expected<void, std::string> check_together(bool per_broker, const ConfigMap& properties) const;
  // Listeners that this broker would have with these values of its own (DynamicListenerConfig.validateReconfiguration).
  std::expected<void, std::string> check_listeners(const ConfigMap& per_broker) const;

  std::vector<ConfigEntry> describe_topic(const ConfigMap& overrides) const;
  std::vector<ConfigEntry> describe_broker() const;
  std::vector<ConfigEntry> describe_cluster_default() const;

 private:
  struct State {
    ConfigMap static_values;
    ConfigMap stored_per_broker, stored_default;
    ConfigMap per_broker, cluster_default;  // what counts of them
    LeftOut left_out;
    std::map<std::string, ConfigMap, std::less<>> topics;
    std::shared_ptr<const KafkaConfig> current;
  };
  std::unique_ptr<BrokerConfigs> copy_of_layers() const;  // without topics
  static ConfigMap merged(const State& state);
  static void settle(State& state);
  static std::string key_to_blame(const State& state, const ConfigProblem& problem);
  static std::vector<ConfigSynonym> synonyms_of(const State& state, std::string_view name, bool sensitive);

  Guarded<State> state_;
};

}  // namespace kz::broker
