// Builds DescribeConfigs entries: the value, source and synonyms of each key.
// Source: ConfigHelper.scala @ 3.4.0.
#include <algorithm>
#include <set>
#include <utility>

#include "core/config/dynamic_config.h"

namespace kz::config {

namespace {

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
  return state_.with([&](const State& s) {
    std::vector<ConfigEntry> out;
    for (const std::string_view name : kTopicEntryOrder) {
      const ConfigKey& key = *find_topic_key(name);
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
        const auto parsed = typed ? parse_config(*typed, given->second) : std::unexpected(std::string());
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
