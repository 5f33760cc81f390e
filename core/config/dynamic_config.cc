#include "core/config/dynamic_config.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/config/variables.h"
#include "core/text/text.h"

namespace kz::config {

namespace {

// broker.id and node.id default to each other (KafkaConfig.populateSynonyms).
void fill_synonyms(ConfigMap& values) {
  if (values.contains("broker.id") && !values.contains("node.id")) values["node.id"] = values["broker.id"];
  if (values.contains("node.id") && !values.contains("broker.id")) values["broker.id"] = values["node.id"];
}

// Builds a listener-prefixed key. The listener name is in lower case.
std::string listener_key(std::string_view listener, std::string_view key) {
  return "listener.name." + lower(listener) + "." + std::string(key);
}

constexpr std::string_view kNotDynamic = "it is not a dynamic broker key, or its value is invalid";

// Returns the values that are valid individually.
ConfigMap individually_valid(const ConfigMap& stored, bool per_broker, BrokerConfigs::IgnoredKeys& ignored_keys) {
  ConfigMap out;
  for (const auto& [name, value] : stored) {
    const ConfigKey* key = find_broker_or_listener_key(name);
    // Read-only security keys may be set per listener, because a dynamically added listener has no other way to get
    // them.
    const bool of_listener = per_broker && listener_security_key(listener_config_base(name));
    if (!key || (key->dynamic == ConfigDynamic::kReadOnly && !of_listener) || !parse_config(*key, value) ||
        first_variable(value)) {
      ignored_keys[name] = kNotDynamic;
    } else {
      out[name] = value;
    }
  }
  return out;
}

}  // namespace

BrokerConfigs::BrokerConfigs(ConfigMap static_values) {
  state_.with([&](State& s) {
    s.static_values = std::move(static_values);
    fill_synonyms(s.static_values);
    // load_config() has already rejected an invalid file. Fall back to the defaults anyway instead of crashing.
    auto config = KafkaConfig::from(s.static_values);
    s.current = std::make_shared<const KafkaConfig>(config ? std::move(*config) : *KafkaConfig::from({}));
  });
}

std::unique_ptr<BrokerConfigs> BrokerConfigs::copy_of_layers() const {
  const auto [fixed, of_all, own] =
      state_.with([](const State& s) { return std::tuple(s.static_values, s.stored_default, s.stored_per_broker); });
  auto out = std::make_unique<BrokerConfigs>(fixed);
  out->set_dynamic(false, of_all);
  out->set_dynamic(true, own);
  return out;
}

std::unique_ptr<BrokerConfigs> BrokerConfigs::with(const ConfigMap& per_broker) const {
  auto out = copy_of_layers();
  out->set_dynamic(true, per_broker);
  return out;
}

std::shared_ptr<const KafkaConfig> BrokerConfigs::current() const {
  return state_.with([](const State& s) { return s.current; });
}

ConfigMap BrokerConfigs::merged(const State& state) {
  ConfigMap out = state.static_values;
  for (const ConfigMap* layer : {&state.cluster_default, &state.per_broker}) {
    for (const auto& [key, value] : *layer) out[key] = value;
  }
  return out;
}

// Finds a dynamic key whose removal makes the configuration valid, or else one whose removal fixes this problem. The
// key that the problem names is tried first.
std::string BrokerConfigs::find_offending_key(const State& state, const ConfigProblem& problem) {
  std::vector<std::string> keys;
  for (const ConfigMap* layer : {&state.per_broker, &state.cluster_default}) {
    for (const auto& [key, value] : *layer) keys.insert(key == problem.key ? keys.begin() : keys.end(), key);
  }
  std::string helps;
  for (const std::string& key : keys) {
    ConfigMap without = merged(state);
    without.erase(key);
    without.insert(state.static_values.begin(), state.static_values.end());
    const auto config = KafkaConfig::from(without);
    if (config) return key;
    if (helps.empty() && config.error().message != problem.message) helps = key;
  }
  return helps.empty() && !keys.empty() ? keys.front() : helps;
}

// Recomputes the effective configuration from the stored values. If a new value conflicts with other settings, the key
// keeps its previous value until the broker restarts.
void BrokerConfigs::recompute(State& state) {
  state.ignored_keys.clear();
  state.conflicts.clear();
  ConfigMap own_before =
      std::exchange(state.per_broker, individually_valid(state.stored_per_broker, true, state.ignored_keys));
  ConfigMap default_before =
      std::exchange(state.cluster_default, individually_valid(state.stored_default, false, state.ignored_keys));
  for (;;) {
    auto config = KafkaConfig::from(merged(state));
    if (config) {
      state.current = std::make_shared<const KafkaConfig>(std::move(*config));
      return;
    }
    const std::string key = find_offending_key(state, config.error());
    const bool own = state.per_broker.contains(key);
    ConfigMap& layer = own ? state.per_broker : state.cluster_default;
    if (layer.erase(key) == 0) return;  // the problem is in the static configuration
    layer.insert((own ? own_before : default_before).extract(key));
    state.ignored_keys[key] = config.error().message;
    state.conflicts[key] = config.error();
  }
}

BrokerConfigs::IgnoredKeys BrokerConfigs::set_dynamic(bool per_broker, const ConfigMap& properties) {
  return state_.with([&](State& s) {
    (per_broker ? s.stored_per_broker : s.stored_default) = properties;
    recompute(s);
    return s.ignored_keys;
  });
}

std::expected<void, std::string> BrokerConfigs::check_consistency(bool per_broker, const ConfigMap& properties) const {
  const auto [before, stored] = state_.with(
      [&](const State& s) { return std::pair(s.ignored_keys, per_broker ? s.stored_per_broker : s.stored_default); });
  const auto changed = copy_of_layers();
  changed->set_dynamic(per_broker, properties);
  // Other ignored keys may belong to plugins, and Apache Kafka stores them too.
  for (const auto& [key, problem] : changed->state_.with([](const State& s) { return s.conflicts; })) {
    const bool set_now = properties.contains(key) && (!stored.contains(key) || stored.at(key) != properties.at(key));
    if (!set_now && before.contains(key)) continue;
    // Names the key, unless the message already does.
    return std::unexpected(problem.message.contains(key) ? problem.message : key + ": " + problem.message);
  }
  return {};
}

void BrokerConfigs::set_topic(const std::string& topic, ConfigMap overrides) {
  state_.with([&](State& s) {
    if (overrides.empty()) {
      s.topics.erase(topic);
    } else {
      s.topics[topic] = std::move(overrides);
    }
  });
}

ConfigMap BrokerConfigs::topic_overrides(std::string_view topic) const {
  return state_.with([&](const State& s) {
    const auto it = s.topics.find(topic);
    return it == s.topics.end() ? ConfigMap{} : it->second;
  });
}

LogConfig BrokerConfigs::log_config(std::string_view topic) const {
  const auto [config, overrides] = state_.with([&](const State& s) {
    const auto it = s.topics.find(topic);
    return std::pair(s.current, it == s.topics.end() ? ConfigMap{} : it->second);
  });
  return effective_log_config(*config, overrides);
}

std::optional<std::string> BrokerConfigs::value(std::string_view key) const {
  return state_.with([&](const State& s) -> std::optional<std::string> {
    for (const ConfigMap* layer : {&s.per_broker, &s.cluster_default, &s.static_values}) {
      const auto it = layer->find(std::string(key));
      if (it != layer->end()) return std::string(trim(it->second));  // Kafka's parser trims all values, even passwords
    }
    return std::nullopt;
  });
}

std::optional<std::string> BrokerConfigs::listener_value(std::string_view listener, std::string_view key) const {
  auto own = value(listener_key(listener, key));
  return own ? own : value(key);
}

std::optional<int32_t> BrokerConfigs::listener_limit(std::string_view listener, std::string_view key) const {
  const auto own = value(listener_key(listener, key));
  const auto parsed = own ? parse_config(*find_broker_key(key), *own) : std::unexpected(std::string());
  return parsed ? std::optional(static_cast<int32_t>(std::get<int64_t>(*parsed))) : std::nullopt;
}

}  // namespace kz::config
