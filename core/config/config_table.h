// Configuration key definitions and value parsing. Source: ConfigDef.java, KafkaConfig.scala @ 3.4.0.
// Constant tables and pure functions.
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "core/base/failure.h"
#include "core/text/properties.h"

namespace kz::config {

// The values are the config type ids of DescribeConfigs (ConfigType in DescribeConfigsResponse.java).
enum class ConfigType : int8_t {
  kBoolean = 1,
  kString = 2,
  kInt = 3,
  kShort = 4,
  kLong = 5,
  kDouble = 6,
  kList = 7,
  kClass = 8,
  kPassword = 9,
};
std::string_view config_type_name(ConfigType type);  // "INT"

// The dynamic update mode of a broker key. kDynamicOnly keys are never read from server.properties.
enum class ConfigDynamic : uint8_t { kReadOnly, kPerBroker, kClusterWide, kDynamicOnly };

struct Constraint {
  enum class Kind : uint8_t { kNone, kAtLeast, kBetween, kOneOf, kVersion, kThrottledReplicas, kGzipLevel };
  Kind kind = Kind::kNone;
  int64_t low = 0;
  int64_t high = 0;
  std::string_view choices;  // comma separated
  static constexpr Constraint none() { return {}; }
  static constexpr Constraint at_least(int64_t n) { return {Kind::kAtLeast, n, 0, {}}; }
  static constexpr Constraint between(int64_t a, int64_t b) { return {Kind::kBetween, a, b, {}}; }
  static constexpr Constraint one_of(std::string_view list) { return {Kind::kOneOf, 0, 0, list}; }
  static constexpr Constraint version() { return {Kind::kVersion, 0, 0, {}}; }
  static constexpr Constraint throttled_replicas() { return {Kind::kThrottledReplicas, 0, 0, {}}; }
  static constexpr Constraint gzip_level() { return {Kind::kGzipLevel, 1, 9, {}}; }  // or -1
};

struct ConfigKey {
  std::string_view name;
  ConfigType type;
  const char* default_value;  // nullptr = null
  Constraint constraint;
  ConfigDynamic dynamic;      // broker keys
  std::string_view synonyms;  // topic keys: broker keys in order of priority, comma separated
  bool implemented;           // if false, the key is validated but has no effect, and setting it logs a warning
  std::string_view documentation;
  bool sensitive() const { return type == ConfigType::kPassword; }
};

std::span<const ConfigKey> broker_config_keys();  // sorted by name
std::span<const ConfigKey> topic_config_keys();   // sorted by name
const ConfigKey* find_broker_key(std::string_view name);
const ConfigKey* find_topic_key(std::string_view name);
// Like find_broker_key, but also accepts a listener prefix (see listener_config_base).
const ConfigKey* find_broker_or_listener_key(std::string_view name);
// Whether the key is max.connections or max.connection.creation.rate, which can be set per listener.
bool listener_limit_key(std::string_view key);
// Whether the key is a security setting that can be set per listener, such as ssl.* and sasl.*.
bool listener_security_key(std::string_view key);
// "listener.name.internal.ssl.keystore.location" -> "ssl.keystore.location"; empty when there is no such prefix.
std::string_view listener_config_base(std::string_view name);
// Whether the broker key, with or without a listener prefix, holds a secret.
bool password_key(std::string_view name);

// Why the keys that switch tiered storage on are rejected.
inline constexpr std::string_view kNoTieredStorage =
    "kz has no tiered storage, and serves only the records on its local disks";

// Explains why a known key has no effect in kz. Empty for implemented keys.
std::string_view no_effect_reason(const ConfigKey& key);
// The same for a broker key of Kafka 3.9 that is not in the table, such as those of KRaft and tiered storage. Its value
// is not validated. Empty for other names.
std::string_view idle_key_reason(std::string_view name);

// A key that was removed from Kafka after 2.7. It is ignored with a warning.
struct RemovedConfigKey {
  std::string_view name;
  std::string_view version;  // the release that removed it
  std::string_view instead;  // the replacement; may be empty
};
std::span<const RemovedConfigKey> removed_config_keys();

using ConfigValue = std::variant<std::monostate, bool, int64_t, double, std::string, std::vector<std::string>>;

// Parses and checks. The error is Java's text: "Invalid value x for configuration num.partitions: Not a number of type
// INT".
Fallible<ConfigValue> parse_config(const ConfigKey& key, std::string_view text);
// Describes the valid values for error messages: "a 32-bit integer, at least 1".
std::string config_allowed(const ConfigKey& key);
// Formats a value like Java's ConfigDef.convertToString. A null value yields ""; use is_null() to distinguish it.
std::string config_to_string(const ConfigValue& value);
inline bool is_null(const ConfigValue& value) { return std::holds_alternative<std::monostate>(value); }

// Stores a parsed value in a member of KafkaConfig or LogConfig. The value must have the type of the member.
template <class T>
void store_config_value(T& to, const ConfigValue& value) {
  if constexpr (std::is_same_v<T, std::vector<std::string>> || std::is_same_v<T, std::string> ||
                std::is_same_v<T, bool> || std::is_same_v<T, double>) {
    to = std::get<T>(value);
  } else {
    to = static_cast<T>(std::get<int64_t>(value));
  }
}
template <class T>
void store_config_value(std::optional<T>& to, const ConfigValue& value) {
  if (is_null(value)) {
    to.reset();
  } else {
    store_config_value(to.emplace(), value);
  }
}

// A configuration error with its location.
// Not a Failure, because callers branch on the kind and the key.
struct ConfigProblem {
  enum class Kind : uint8_t { kInvalidValue, kUnknownKey, kConflict, kSeveralNodes, kOther };

  std::string file;
  int line = 0;  // 0 = not from a file
  std::string key;
  std::string value;  // "***" for sensitive keys
  std::string message;
  Kind kind = Kind::kOther;
  std::vector<std::string> related_keys{};  // for kConflict: the keys whose values the failed check compares
  std::string to_string() const;            // FILE:LINE: KEY=VALUE: MESSAGE
  // Returns "NAME: MESSAGE", or only the message if it mentions that key.
  std::string with_key(const std::string& name) const;
};

using ConfigMap = std::map<std::string, std::string>;

// Validates a topic's overrides like LogConfig.validate: unknown keys, types, ranges and compaction lags. The error is
// the message of Java's InvalidConfigurationException. Entries that are unchanged from `stored` are always accepted. A
// newer broker may have written them, and they must not block changes to other keys.
std::expected<void, ConfigProblem> validate_topic_config(const ConfigMap& overrides, const ConfigMap& stored = {});
// Explains why this broker ignores a stored topic override. Empty if the override takes effect.
std::string ignored_topic_override(const std::string& name, const std::string& value);

}  // namespace kz::config
