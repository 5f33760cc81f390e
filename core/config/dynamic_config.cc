#include "core/config/dynamic_config.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "core/config/legacy_listeners.h"
#include "core/config/variables.h"
#include "core/text/join.h"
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

// The keys of key stores and trust stores are dynamic only with a listener prefix (SslConfigs.RECONFIGURABLE_CONFIGS).
bool lacks_listener_prefix(std::string_view name) {
  return name.starts_with("ssl.keystore.") || name.starts_with("ssl.truststore.") || name == "ssl.key.password";
}

// Whether `name` cannot be a cluster-wide default. Of the listener-prefixed keys, only limits and thread counts can.
bool needs_broker_id(std::string_view name, const ConfigKey& key) {
  if (listener_config_base(name).empty()) return key.dynamic == ConfigDynamic::kPerBroker;
  return !listener_limit_key(key.name) && key.name != "num.network.threads";
}

// A limit of 0 is usually meant as "no limit". It would reject every connection, also the one that could undo it.
// With a listener's prefix, it is a way to close that listener.
bool rejects_all_connections(std::string_view name, const ConfigKey& key, const std::string& value) {
  if (!listener_limit_key(key.name) || !listener_config_base(name).empty()) return false;
  const auto parsed = parse_config(key, value);
  return parsed && std::get<int64_t>(*parsed) == 0;
}
constexpr std::string_view kZeroLimit =
    "a limit of 0 would reject every connection; for no limit, set it to 2147483647";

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
    } else if (rejects_all_connections(name, *key, value)) {
      ignored_keys[name] = kZeroLimit;
    } else if (lacks_listener_prefix(name)) {
      ignored_keys[name] = "it is dynamic only with the prefix listener.name.NAME.";
    } else if (!per_broker && needs_broker_id(name, *key)) {
      ignored_keys[name] = "it can be set for one broker, but not as the default of all brokers";
    } else {
      out[name] = value;
    }
  }
  return out;
}

// Formats a set like Scala's toString. `kind` is the collection's class name.
std::string scala_set(const std::set<std::string>& names, const char* kind = "Set") {
  return std::string(kind) + "(" + join(names, ", ") + ")";
}

// DynamicBrokerConfig.brokerConfigSynonyms: the keys that configure the same setting, in order of precedence.
std::vector<std::string> synonym_names(std::string_view name) {
  static const std::vector<std::vector<std::string>> kGroups = {
      {"log.roll.ms", "log.roll.hours"},
      {"log.roll.jitter.ms", "log.roll.jitter.hours"},
      {"log.retention.ms", "log.retention.minutes", "log.retention.hours"},
  };
  for (const auto& group : kGroups) {
    if (std::ranges::find(group, name) != group.end()) return group;
  }
  if (name == "log.flush.interval.ms") return {"log.flush.interval.ms", "log.flush.scheduler.interval.ms"};
  const std::string_view base = listener_config_base(name);
  if (!base.empty()) return {std::string(name), std::string(base)};
  return {std::string(name)};
}

// The order of a topic's entries in the response of a 3.9.1 broker (Scala hash map order). It affects the output of
// kafka-topics --describe, whose Java HashMap keeps insertion order within a bucket.
constexpr std::string_view kTopicEntryOrder[] = {
    "compression.type",
    "remote.log.delete.on.disable",
    "leader.replication.throttled.replicas",
    "remote.storage.enable",
    "message.downconversion.enable",
    "min.insync.replicas",
    "segment.jitter.ms",
    "remote.log.copy.disable",
    "local.retention.ms",
    "cleanup.policy",
    "flush.ms",
    "follower.replication.throttled.replicas",
    "compression.lz4.level",
    "segment.bytes",
    "retention.ms",
    "compression.gzip.level",
    "flush.messages",
    "compression.zstd.level",
    "message.format.version",
    "max.compaction.lag.ms",
    "file.delete.delay.ms",
    "max.message.bytes",
    "min.compaction.lag.ms",
    "message.timestamp.type",
    "local.retention.bytes",
    "preallocate",
    "min.cleanable.dirty.ratio",
    "index.interval.bytes",
    "unclean.leader.election.enable",
    "retention.bytes",
    "delete.retention.ms",
    "message.timestamp.after.max.ms",
    "message.timestamp.before.max.ms",
    "segment.ms",
    "message.timestamp.difference.max.ms",
    "segment.index.bytes",
};

// All topic keys, in the order of kTopicEntryOrder. Keys that it does not list come last.
std::vector<const ConfigKey*> topic_keys_in_response_order() {
  std::vector<const ConfigKey*> keys;
  for (const std::string_view name : kTopicEntryOrder) keys.push_back(find_topic_key(name));
  for (const ConfigKey& key : topic_config_keys()) {
    if (std::ranges::find(keys, &key) == keys.end()) keys.push_back(&key);
  }
  return keys;
}

// Kafka's internal keys (ConfigDef.defineInternal) and kz's own keys are described only if they are set, so that
// Kafka's tools print the same output for both brokers.
bool internal_key(std::string_view name) {
  return name == "producer.id.expiration.check.interval.ms" || name.starts_with("kz.");
}

// Adds the stored keys that kz does not know, because the tools can delete only keys that DescribeConfigs returns.
ConfigMap with_unknown_keys(ConfigMap applied, const ConfigMap& stored) {
  for (const auto& entry : stored) {
    if (find_broker_or_listener_key(entry.first) == nullptr) applied.insert(entry);
  }
  return applied;
}

}  // namespace

BrokerConfigs::BrokerConfigs(ConfigMap static_values) {
  state_.with([&](State& s) {
    s.static_values = std::move(static_values);
    fill_synonyms(s.static_values);
    add_legacy_listeners(s.static_values);  // so that DescribeConfigs shows the listeners that apply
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

Fallible<void> BrokerConfigs::check_consistency(bool per_broker, const ConfigMap& properties) const {
  const auto [before, stored] = state_.with(
      [&](const State& s) { return std::pair(s.ignored_keys, per_broker ? s.stored_per_broker : s.stored_default); });
  const auto changed = copy_of_layers();
  changed->set_dynamic(per_broker, properties);
  // Other ignored keys may belong to plugins, and Apache Kafka stores them too.
  for (const auto& [key, problem] : changed->state_.with([](const State& s) { return s.conflicts; })) {
    const bool set_now = properties.contains(key) && (!stored.contains(key) || stored.at(key) != properties.at(key));
    if (!set_now && before.contains(key)) continue;
    return failure(problem.with_key(key));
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
  const auto parsed = own ? parse_config(*find_broker_key(key), *own) : failure(std::string());
  return parsed ? std::optional(static_cast<int32_t>(std::get<int64_t>(*parsed))) : std::nullopt;
}

// ---- validation ----
// Source: DynamicBrokerConfig.validateConfigs, DynamicThreadPool, LogCleaner and DynamicListenerConfig,
// validateReconfiguration @ 3.4.0.

Fallible<void> BrokerConfigs::validate_dynamic(const ConfigMap& properties, bool per_broker) {
  std::set<std::string> fixed, unprefixed_security, broker_only, unknown;
  for (const auto& [name, value] : properties) {
    const ConfigKey* key = find_broker_or_listener_key(name);
    if (!key) {
      unknown.insert(name);
      continue;
    }
    const bool prefixed = !listener_config_base(name).empty();
    if (key->dynamic == ConfigDynamic::kReadOnly && !prefixed) fixed.insert(name);
    if (lacks_listener_prefix(name)) unprefixed_security.insert(name);
    if (needs_broker_id(name, *key)) broker_only.insert(name);
  }
  if (!fixed.empty()) return failure("Cannot update these configs dynamically: " + scala_set(fixed));
  if (!unprefixed_security.empty()) {
    return failure("These security configs can be dynamically updated only per-listener using the listener prefix: " +
                   scala_set(unprefixed_security, "HashSet"));
  }
  for (const auto& [name, value] : properties) {
    const ConfigKey* key = find_broker_or_listener_key(name);
    if (!key) continue;  // custom keys are kept for plugins
    // Resolving variables here would let anyone with AlterConfigs permission read the broker's files.
    if (first_variable(value)) {
      return failure(name + " has a variable, ${...}, but variables are resolved only in server.properties",
                     "specify the value directly");
    }
    KZ_RETURN_IF_ERROR(parse_config(*key, value));
    if (rejects_all_connections(name, *key, value)) return failure(name + ": " + std::string(kZeroLimit));
  }
  if (!per_broker && !broker_only.empty()) {
    return failure("Cannot update these configs at default cluster level, broker id must be specified: " +
                   scala_set(broker_only));
  }
  return {};
}

Fallible<void> BrokerConfigs::check_thread_counts(const ConfigMap& properties) const {
  const auto config = current();
  const std::pair<const char*, int64_t> counts[] = {
      {"num.io.threads", config->num_io_threads},
      {"num.network.threads", config->num_network_threads},
      {"num.replica.fetchers", std::max(config->num_replica_fetchers, 1)},
      {"num.recovery.threads.per.data.dir", config->num_recovery_threads_per_data_dir}};
  for (const auto& [key, now] : counts) {
    const auto given = properties.find(key);
    if (given == properties.end()) continue;
    KZ_TRY(const auto parsed, parse_config(*find_broker_key(key), given->second));
    const int64_t wanted = std::get<int64_t>(parsed);
    std::string why;
    if (wanted < 1) {
      why = "value should be at least 1";
    } else if (wanted < now / 2) {
      why = "value should be at least half the current value " + std::to_string(now);
    } else if (wanted > now * 2) {
      why = "value should not be greater than double the current value " + std::to_string(now);
    }
    if (!why.empty()) {
      return failure("Dynamic thread count update validation failed for " + std::string(key) + "=" + given->second +
                     ", " + why);
    }
  }
  const auto cleaners = properties.find("log.cleaner.threads");
  if (cleaners == properties.end() || !config->log_cleaner_enable) return {};
  KZ_TRY(const auto parsed, parse_config(*find_broker_key(cleaners->first), cleaners->second));
  const int64_t wanted = std::get<int64_t>(parsed);
  const int64_t now = config->log_cleaner_threads;
  if (wanted < 1) return failure("Log cleaner threads should be at least 1");
  if (wanted < now / 2)
    return failure("Log cleaner threads cannot be reduced to less than half the current value " + std::to_string(now));
  if (wanted > now * 2)
    return failure("Log cleaner threads cannot be increased to more than double the current value " +
                   std::to_string(now));
  return {};
}

Fallible<void> BrokerConfigs::check_listeners(const ConfigMap& per_broker) const {
  const auto changes = [&](const char* key) { return per_broker.contains(key); };
  if (!changes("listeners") && !changes("advertised.listeners") && !changes("listener.security.protocol.map"))
    return {};
  const ConfigMap values = state_.with([&](const State& s) {
    ConfigMap out = s.static_values;
    for (const ConfigMap* layer : {&s.cluster_default, &per_broker}) {
      for (const auto& [key, value] : *layer) out[key] = value;
    }
    return out;
  });
  const auto config = KafkaConfig::from(values);
  if (!config) return failure(config.error().message);
  // Existing connections would survive the change, including those that never authenticated.
  const std::shared_ptr<const KafkaConfig> now = current();
  for (const Endpoint& before : now->bind_endpoints) {
    const auto after = std::ranges::find(config->bind_endpoints, before.listener, &Endpoint::listener);
    if (after == config->bind_endpoints.end() || after->security_protocol == before.security_protocol) continue;
    return failure("Security protocol cannot be updated for existing listener ListenerName(" + before.listener + ")");
  }
  return {};
}

// ---- descriptions ----
// Source: ConfigHelper.scala @ 3.4.0.

std::vector<ConfigSynonym> BrokerConfigs::synonyms_of(const State& state, std::string_view name, bool sensitive) {
  const std::vector<std::string> names = synonym_names(name);
  std::vector<ConfigSynonym> out;
  const auto add = [&](const std::string& key, const std::string& value, ConfigSource source) {
    out.push_back({key, sensitive ? std::nullopt : std::optional(value), source});
  };
  const bool known = find_broker_or_listener_key(name) != nullptr;  // an unknown key is stored, but never applied
  const std::pair<const ConfigMap*, ConfigSource> layers[] = {
      {known ? &state.per_broker : &state.stored_per_broker, ConfigSource::kDynamicBrokerConfig},
      {known ? &state.cluster_default : &state.stored_default, ConfigSource::kDynamicDefaultBrokerConfig},
      {&state.static_values, ConfigSource::kStaticBrokerConfig},
  };
  for (const auto& [map, source] : layers) {
    for (const std::string& n : names) {
      if (const auto it = map->find(n); it != map->end()) add(n, it->second, source);
    }
  }
  for (const std::string& n : names) {
    const ConfigKey* key = find_broker_key(n);
    if (key && key->default_value && key->dynamic != ConfigDynamic::kDynamicOnly) {
      add(n, config_to_string(*parse_config(*key, key->default_value)), ConfigSource::kDefaultConfig);
    }
  }
  // Kafka drops the synonyms that precede the key itself. If only log.retention.hours is set, retention.ms is therefore
  // reported as a default. The output of kafka-topics --describe depends on this.
  const auto first = std::ranges::find(out, name, &ConfigSynonym::name);
  out.erase(out.begin(), first);
  return out;
}

std::vector<ConfigEntry> BrokerConfigs::describe_topic(const ConfigMap& overrides) const {
  static const std::vector<const ConfigKey*> kOrderedKeys = topic_keys_in_response_order();
  return state_.with([&](const State& s) {
    std::vector<ConfigEntry> out;
    for (const ConfigKey* row : kOrderedKeys) {
      const ConfigKey& key = *row;
      ConfigEntry entry;
      entry.name = key.name;
      entry.type = static_cast<int8_t>(key.type);
      entry.documentation = key.documentation;
      entry.value = topic_default_from_broker(*s.current, key.name);
      const std::string_view broker_key = key.synonyms.substr(0, key.synonyms.find(','));
      if (!broker_key.empty()) entry.synonyms = synonyms_of(s, broker_key, false);
      if (const auto given = overrides.find(entry.name); given != overrides.end()) {
        if (const auto value = parse_config(key, given->second)) {
          entry.value = config_to_string(*value);
          entry.synonyms.insert(entry.synonyms.begin(), {entry.name, entry.value, ConfigSource::kTopicConfig});
        }
      }
      if (!entry.synonyms.empty()) entry.source = entry.synonyms.front().source;
      out.push_back(std::move(entry));
    }
    // Include unknown keys, because the tools can delete only keys that DescribeConfigs returns.
    for (const auto& [name, value] : overrides) {
      if (find_topic_key(name) != nullptr) continue;
      ConfigEntry& entry = out.emplace_back();
      entry.name = name;
      entry.source = ConfigSource::kTopicConfig;
      entry.sensitive = true;  // it may hold a plugin's secret
      entry.synonyms.push_back({name, std::nullopt, ConfigSource::kTopicConfig});
    }
    return out;
  });
}

std::vector<ConfigEntry> BrokerConfigs::describe_broker() const {
  return state_.with([&](const State& s) {
    const ConfigMap values = with_unknown_keys(with_unknown_keys(merged(s), s.stored_per_broker), s.stored_default);
    std::set<std::string> names;
    for (const ConfigKey& key : broker_config_keys()) {
      if (key.dynamic != ConfigDynamic::kDynamicOnly && !internal_key(key.name)) names.insert(std::string(key.name));
    }
    for (const auto& [name, value] : values) names.insert(name);
    std::vector<ConfigEntry> out;
    for (const std::string& name : names) {
      const ConfigKey* key = find_broker_key(name);
      const ConfigKey* typed = find_broker_or_listener_key(name);
      ConfigEntry entry;
      entry.name = name;
      entry.sensitive = !typed || typed->sensitive();  // an unknown key may hold a plugin's secret
      entry.read_only = !key || key->dynamic == ConfigDynamic::kReadOnly;
      entry.type = typed ? static_cast<int8_t>(typed->type) : int8_t{0};
      if (key) entry.documentation = key->documentation;
      const auto given = values.find(name);
      if (given != values.end()) {
        const auto parsed = typed ? parse_config(*typed, given->second) : failure(std::string());
        entry.value = parsed ? config_to_string(*parsed) : given->second;
      } else if (key && key->default_value) {
        entry.value = config_to_string(*parse_config(*key, key->default_value));
      }
      if (entry.sensitive) entry.value.reset();
      entry.synonyms = synonyms_of(s, name, entry.sensitive);
      if (!entry.synonyms.empty()) entry.source = entry.synonyms.front().source;
      out.push_back(std::move(entry));
    }
    return out;
  });
}

std::vector<ConfigEntry> BrokerConfigs::describe_cluster_default() const {
  return state_.with([&](const State& s) {
    std::vector<ConfigEntry> out;
    for (const auto& [name, value] : with_unknown_keys(s.cluster_default, s.stored_default)) {
      const ConfigKey* key = find_broker_or_listener_key(name);
      ConfigEntry entry;
      entry.name = name;
      entry.sensitive = !key || key->sensitive();
      entry.type = key ? static_cast<int8_t>(key->type) : int8_t{0};
      entry.read_only = !key || key->dynamic == ConfigDynamic::kReadOnly;
      if (key) entry.documentation = key->documentation;
      if (!entry.sensitive) entry.value = value;
      for (ConfigSynonym& synonym : synonyms_of(s, name, entry.sensitive)) {
        if (synonym.source == ConfigSource::kDynamicDefaultBrokerConfig) entry.synonyms.push_back(std::move(synonym));
      }
      entry.source = ConfigSource::kDynamicDefaultBrokerConfig;
      out.push_back(std::move(entry));
    }
    return out;
  });
}

}  // namespace kz::config
