#include "core/config/config_table.h"

#include <algorithm>

#include "core/config/config_keys.h"
#include "core/config/kafka_config.h"

namespace kz::config {

namespace {

// Maps the kinds in config_keys.h to types. "OrNull" kinds have no default.
constexpr ConfigType kIntType = ConfigType::kInt, kLongType = ConfigType::kLong, kShortType = ConfigType::kShort,
                     kDoubleType = ConfigType::kDouble, kBooleanType = ConfigType::kBoolean,
                     kStringType = ConfigType::kString, kListType = ConfigType::kList, kClassType = ConfigType::kClass,
                     kPasswordType = ConfigType::kPassword, kIntOrNullType = kIntType, kLongOrNullType = kLongType,
                     kStringOrNullType = kStringType, kListOrNullType = kListType, kClassOrNullType = kClassType,
                     kPasswordOrNullType = kPasswordType;

constexpr ConfigKey kBrokerKeys[] = {
#define X(kind, member, name, default_value, constraint, dynamic, implemented, documentation) \
  {name, k##kind##Type, default_value, constraint, ConfigDynamic::dynamic, "", implemented, documentation},
    KZ_BROKER_CONFIG_TABLE(X)
#undef X
};

constexpr ConfigKey kTopicKeys[] = {
#define X(kind, member, name, default_value, constraint, synonyms, implemented, documentation) \
  {name, k##kind##Type, default_value, constraint, ConfigDynamic::kClusterWide, synonyms, implemented, documentation},
    KZ_TOPIC_CONFIG_TABLE(X)
#undef X
};

constexpr RemovedConfigKey kRemovedKeys[] = {
#define X(name, version, instead) {name, version, instead},
    KZ_REMOVED_CONFIG_TABLE(X)
#undef X
};

const ConfigKey* find(std::span<const ConfigKey> keys, std::string_view name) {
  const auto it = std::ranges::find(keys, name, &ConfigKey::name);
  return it == keys.end() ? nullptr : &*it;
}

Fallible<ConfigValue> parse_topic_override(const std::string& name, const std::string& text) {
  const ConfigKey* key = find_topic_key(name);
  if (!key) return failure("Unknown topic config name: " + name);
  auto value = parse_config(*key, text);
  if (!value || !name.starts_with("remote.") || !std::get<bool>(*value)) return value;
  return failure("Invalid value " + text + " for configuration " + name + ": " + std::string(kNoTieredStorage));
}

}  // namespace

std::span<const ConfigKey> broker_config_keys() { return kBrokerKeys; }
std::span<const ConfigKey> topic_config_keys() { return kTopicKeys; }
std::span<const RemovedConfigKey> removed_config_keys() { return kRemovedKeys; }
const ConfigKey* find_broker_key(std::string_view name) { return find(kBrokerKeys, name); }
const ConfigKey* find_topic_key(std::string_view name) { return find(kTopicKeys, name); }

std::string_view listener_config_base(std::string_view name) {
  constexpr std::string_view kPrefix = "listener.name.";
  if (!name.starts_with(kPrefix)) return {};
  const size_t dot = name.find('.', kPrefix.size());
  if (dot == std::string_view::npos) return {};
  const std::string_view key = name.substr(dot + 1);
  // These keys may have a SASL mechanism after the listener: listener.name.internal.plain.sasl.jaas.config.
  for (const std::string_view base : {"sasl.jaas.config", "sasl.login.callback.handler.class", "sasl.login.class",
                                      "sasl.server.callback.handler.class", "connections.max.reauth.ms"}) {
    if (key.ends_with(base) && key.size() > base.size() && key[key.size() - base.size() - 1] == '.') return base;
  }
  const bool is_oauth_key =
      key.starts_with("oauthbearer.sasl.login.") || key.starts_with("oauthbearer.sasl.oauthbearer.");
  return is_oauth_key ? key.substr(key.find('.') + 1) : key;
}

const ConfigKey* find_broker_or_listener_key(std::string_view name) {
  const std::string_view base = listener_config_base(name);
  return find_broker_key(base.empty() ? name : base);
}

bool password_key(std::string_view name) {
  const ConfigKey* key = find_broker_or_listener_key(name);
  return key && key->sensitive();
}

bool listener_security_key(std::string_view key) {
  return key.starts_with("ssl.") || key.starts_with("sasl.") || key == "connections.max.reauth.ms" ||
         key == "principal.builder.class";
}

std::string ignored_topic_override(const std::string& name, const std::string& value) {
  const auto parsed = parse_topic_override(name, value);
  if (!parsed) return parsed.error().text();
  const ConfigKey& key = *find_topic_key(name);
  // Kafka 3.0 and later ignore message.format.version too.
  if (name == "message.format.version" || config_to_string(*parsed) == key.default_value) return {};
  return std::string(no_effect_reason(key));
}

std::expected<void, ConfigProblem> validate_topic_config(const ConfigMap& overrides, const ConfigMap& stored) {
  using Kind = ConfigProblem::Kind;
  const auto reject = [&](Kind kind, const std::string& name, std::string message) {
    return std::unexpected(ConfigProblem{"", 0, name, overrides.at(name), std::move(message), kind});
  };
  const auto unchanged = [&](const std::string& name, const std::string& text) {
    const auto before = stored.find(name);
    return before != stored.end() && before->second == text;
  };
  // As in Kafka, unknown names are reported before invalid values.
  for (const auto& [name, text] : overrides) {
    if (!find_topic_key(name) && !unchanged(name, text))
      return reject(Kind::kUnknownKey, name, parse_topic_override(name, text).error().text());
  }
  int64_t min_lag = 0;
  int64_t max_lag = INT64_MAX;
  for (const auto& [name, text] : overrides) {
    auto value = parse_topic_override(name, text);
    if (!value && unchanged(name, text)) continue;
    if (!value) return reject(Kind::kInvalidValue, name, value.error().text());
    if (name == "min.compaction.lag.ms") min_lag = std::get<int64_t>(*value);
    if (name == "max.compaction.lag.ms") max_lag = std::get<int64_t>(*value);
  }
  if (min_lag > max_lag) {
    return reject(Kind::kConflict, "min.compaction.lag.ms",
                  "conflict topic config setting min.compaction.lag.ms (" + std::to_string(min_lag) +
                      ") > max.compaction.lag.ms (" + std::to_string(max_lag) + ")");
  }
  return {};
}

}  // namespace kz::config
