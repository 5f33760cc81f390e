#include "core/config/dynamic_config.h"

#include <utility>

#include "core/base/text.h"

#include "core/config/variables.h"

namespace kz::broker {

namespace {

// broker.id and node.id fill each other (KafkaConfig.populateSynonyms).
void fill_synonyms(ConfigMap& values) {
  if (values.contains("broker.id") && !values.contains("node.id")) values["node.id"] = values["broker.id"];
  if (values.contains("node.id") && !values.contains("broker.id")) values["broker.id"] = values["node.id"];
}

// The key of one listener. Its name is in small letters there.
std::string listener_key(std::string_view listener, std::string_view key) {
  return "listener.name." + lower(listener) + "." + std::string(key);
}

}  // namespace

BrokerConfigs::BrokerConfigs(ConfigMap static_values) {
  state_.with([&](State& s) {
    s.static_values = std::move(static_values);
    fill_synonyms(s.static_values);
    // An invalid file never gets here (load_config); what follows it must not take the broker down either.
    auto config = KafkaConfig::from(s.static_values);
    s.current = std::make_shared<const KafkaConfig>(config ? std::move(*config) : *KafkaConfig::from({}));
  });
}

std::unique_ptr<BrokerConfigs> BrokerConfigs::with(const ConfigMap& per_broker) const {
  const auto [fixed, of_all] =
      state_.with([](const State& s) { return std::pair(s.static_values, s.cluster_default); });
  auto out = std::make_unique<BrokerConfigs>(fixed);
  out->set_dynamic(false, of_all);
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

std::vector<std::string> BrokerConfigs::set_dynamic(bool per_broker, const ConfigMap& properties) {
  std::vector<std::string> refused;
  ConfigMap valid;
  for (const auto& [name, value] : properties) {
    const ConfigKey* key = find_broker_or_listener_key(name);
    // What is fixed for the broker may be set for a listener: one that is added has no other way to get it.
    const bool of_listener = per_broker && listener_security_key(listener_config_base(name));
    if (!key || (key->dynamic == ConfigDynamic::kReadOnly && !of_listener) || !parse_config(*key, value) ||
        first_variable(value)) {
      refused.push_back(name);
    } else {
      valid[name] = value;
    }
  }
  state_.with([&](State& s) {
    (per_broker ? s.per_broker : s.cluster_default) = std::move(valid);
    if (auto config = KafkaConfig::from(merged(s))) s.current = std::make_shared<const KafkaConfig>(std::move(*config));
  });
  return refused;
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
      if (it != layer->end()) return std::string(trim(it->second));  // as Kafka's parser, also of passwords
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

}  // namespace kz::broker
