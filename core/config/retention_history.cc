// The text of a history. Names and values are percent-encoded.
//
//   text    := "1 " generation "\n" (entity "\n")*
//   entity  := name " " czxid " " mzxid " " version (" " value | " " earlier)*
//   value   := key "=" text
//   earlier := "-" key ["=" text]
#include "core/config/retention_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "core/text/url_encoding.h"

namespace kz::config {
namespace {

constexpr std::string_view kTopicEntityPrefix = "topics/";
constexpr std::string_view kBrokerEntityPrefix = "brokers/";
constexpr std::string_view kDefaultBrokerEntity = "brokers/<default>";

struct DeletionKey {
  const char* of_topic;
  const char* of_broker;
  const char* in(std::string_view entity) const {
    return entity.starts_with(kTopicEntityPrefix) ? of_topic : of_broker;
  }
};
constexpr DeletionKey kDeletionKeys[] = {
    {"cleanup.policy", "log.cleanup.policy"},
    {"delete.retention.ms", "log.cleaner.delete.retention.ms"},
    {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"},
    {"retention.bytes", "log.retention.bytes"},
    {"retention.ms", "log.retention.ms"},
};

std::optional<std::string> value_if_set(const ConfigMap& values, const std::string& key) {
  const auto found = values.find(key);
  return found == values.end() ? std::nullopt : std::optional(found->second);
}

void override_deletion_key(ConfigMap& overrides, const std::string& key, const std::optional<std::string>& value) {
  // In a broker's configuration, every negative time means no limit.
  if (value) overrides[key] = key == "retention.ms" && trim(*value).starts_with('-') ? "-1" : *value;
}

// Returns `config` without the deletions that `earlier` does not make.
LogConfig deleting_no_more(LogConfig config, const LogConfig& earlier) {
  const auto raise = [&earlier](int64_t& limit, int64_t earlier_limit) {
    if (limit >= 0) limit = !earlier.del || earlier_limit < 0 ? -1 : std::max(limit, earlier_limit);
  };
  if (config.del) {
    raise(config.retention_ms, earlier.retention_ms);
    raise(config.retention_bytes, earlier.retention_bytes);
  }
  config.compact &= earlier.compact;
  if (config.compact) {
    config.delete_retention_ms = std::max(config.delete_retention_ms, earlier.delete_retention_ms);
    config.min_compaction_lag_ms = std::max(config.min_compaction_lag_ms, earlier.min_compaction_lag_ms);
  }
  return config;
}

std::vector<std::string_view> history_fields(std::string_view text, char separator) {
  std::vector<std::string_view> fields;
  for (const auto field : std::views::split(text, separator)) fields.emplace_back(field.begin(), field.end());
  return fields;
}

}  // namespace

bool RetentionHistory::observe(const std::string& entity, Version version, const ConfigMap& config,
                               const HasLogs& has_logs) {
  auto known = entities_.find(entity);
  if (known != entities_.end() && known->second.version.czxid != version.czxid &&
      entity.starts_with(kTopicEntityPrefix) && !has_logs(std::string_view(entity).substr(kTopicEntityPrefix.size()))) {
    forget(entity);
    known = entities_.end();
  }
  if (known == entities_.end() && version.czxid == 0) return false;

  Entity& stored = entities_[entity];
  stored.observed = true;
  const Version seen = stored.version;
  // A znode that was missing keeps its czxid, so that its return differs from the creation of a new one.
  if (version.czxid == 0) version = {.czxid = seen.czxid};
  const bool is_later =
      seen.mzxid == 0 ? version.czxid != seen.czxid
                      : version.czxid == seen.czxid && version.mzxid > seen.mzxid && version.version > seen.version;

  Entity now{.version = version, .earlier = stored.earlier, .observed = true};
  for (const DeletionKey& key : kDeletionKeys) {
    const auto value = value_if_set(config, key.in(entity));
    if (value) now.values[key.of_topic] = *value;
    const auto before = value_if_set(stored.values, key.of_topic);
    if (value == before) continue;
    // After a second restore, the value from before the first one is still the last that somebody has chosen.
    if (is_later || now.earlier.try_emplace(key.of_topic, before).first->second == value)
      now.earlier.erase(key.of_topic);
  }

  const bool in_doubt = !stored.earlier.empty() || !now.earlier.empty();
  if (now != stored) ++generation_;
  stored = std::move(now);
  return in_doubt;
}

void RetentionHistory::forget(const std::string& entity) { generation_ += entities_.erase(entity); }

std::vector<std::string> RetentionHistory::unobserved() const {
  std::vector<std::string> names;
  for (const auto& [name, entity] : entities_) {
    if (!entity.observed) names.push_back(name);
  }
  return names;
}

RetentionHistory::Layers RetentionHistory::layers_in_doubt(const std::string& topic) const {
  Layers layers;
  for (const auto& broker : entities_) {  // their names come before those of the topics
    if (!broker.first.starts_with(kBrokerEntityPrefix)) break;
    layers.insert(broker.first == kDefaultBrokerEntity ? layers.begin() : layers.end(), &broker);
  }
  if (const auto own = entities_.find(std::string(kTopicEntityPrefix) + topic); own != entities_.end())
    layers.push_back(&*own);
  if (std::ranges::all_of(layers, [](const auto* layer) { return layer->second.earlier.empty(); })) layers.clear();
  return layers;
}

LogConfig RetentionHistory::config_of(const Layers& layers, size_t reverted_from, const KafkaConfig& file) {
  ConfigMap overrides;
  for (size_t i = 0; i < layers.size(); ++i) {
    const Entity& entity = layers[i]->second;
    for (const DeletionKey& key : kDeletionKeys) {
      const bool reverted = i >= reverted_from && entity.earlier.contains(key.of_topic);
      override_deletion_key(overrides, key.of_topic,
                            reverted ? entity.earlier.at(key.of_topic) : value_if_set(entity.values, key.of_topic));
    }
  }
  return effective_log_config(file, overrides);
}

LogConfig RetentionHistory::limit(const std::string& topic, LogConfig config, const KafkaConfig& file) const {
  const Layers layers = layers_in_doubt(topic);
  if (layers.empty()) return config;
  return deleting_no_more(std::move(config), config_of(layers, 0, file));
}

std::optional<CommandWords> RetentionHistory::remedy(const std::string& topic, const KafkaConfig& file) const {
  const Layers layers = layers_in_doubt(topic);
  if (layers.empty()) return std::nullopt;
  const LogConfig current = config_of(layers, layers.size(), file);
  const auto holds_back = [&](size_t from) {
    return deleting_no_more(current, config_of(layers, from, file)) != current;
  };
  if (!holds_back(0)) return std::nullopt;

  // Name the most specific entity that makes a difference. If another one does too, it is named next.
  size_t cause = layers.size() - 1;
  while (!holds_back(cause)) --cause;
  const auto& [name, entity] = *layers[cause];
  std::string added;
  std::string deleted;
  for (const DeletionKey& key : kDeletionKeys) {
    const auto earlier = entity.earlier.find(key.of_topic);
    if (earlier == entity.earlier.end()) continue;
    if (const std::optional<std::string>& value = earlier->second)
      append_separated(added, ",",
                       fmt::format("{}={}", key.in(name), value->contains(',') ? "[" + *value + "]" : *value));
    else
      append_separated(deleted, ",", key.in(name));
  }

  CommandWords options{"--broker-defaults"};
  if (name != kDefaultBrokerEntity)
    options = {name.starts_with(kTopicEntityPrefix) ? "--topic" : "--broker", name.substr(name.find('/') + 1)};
  if (!added.empty()) options.insert(options.end(), {"--add-config", added});
  if (!deleted.empty()) options.insert(options.end(), {"--delete-config", deleted});
  return options;
}

std::string RetentionHistory::text() const {
  std::string out = fmt::format("1 {}\n", generation_);
  for (const auto& [name, entity] : entities_) {
    const Version& seen = entity.version;
    out += fmt::format("{} {} {} {}", url_encode(name), seen.czxid, seen.mzxid, seen.version);
    for (const auto& [key, value] : entity.values) out += fmt::format(" {}={}", key, url_encode(value));
    for (const auto& [key, value] : entity.earlier) out += " -" + key + (value ? "=" + url_encode(*value) : "");
    out += '\n';
  }
  return out;
}

Result<RetentionHistory> RetentionHistory::parse(std::string_view text) {
  if (!text.starts_with("1 ") || !text.ends_with('\n')) return fail(Errc::kMalformed, "retention history");
  const std::vector<std::string_view> lines = history_fields(text.substr(0, text.size() - 1), '\n');
  const auto generation = parse_integer_in<int64_t>(lines.front().substr(2), 0);
  if (!generation) return fail(Errc::kMalformed, "generation of the retention history");

  RetentionHistory history;
  history.generation_ = static_cast<uint64_t>(*generation);
  for (const std::string_view line : lines | std::views::drop(1)) {
    const std::vector<std::string_view> fields = history_fields(line, ' ');
    if (fields.size() < 4) return fail(Errc::kMalformed, "entity in the retention history");
    const auto czxid = parse_integer<int64_t>(fields[1]);
    const auto mzxid = parse_integer<int64_t>(fields[2]);
    const auto version = parse_integer<int32_t>(fields[3]);
    const std::string name = url_decode(fields[0]);
    if (!czxid || !mzxid || !version ||
        !(name.starts_with(kTopicEntityPrefix) || name.starts_with(kBrokerEntityPrefix)))
      return fail(Errc::kMalformed, "entity in the retention history");

    Entity& entity = history.entities_[name];
    entity.version = {*czxid, *mzxid, *version};
    for (std::string_view field : fields | std::views::drop(4)) {
      const bool is_earlier = field.starts_with('-');
      if (is_earlier) field.remove_prefix(1);
      const size_t equals = field.find('=');
      const std::string key(field.substr(0, equals));
      std::optional<std::string> value;
      if (equals != std::string_view::npos) value = url_decode(field.substr(equals + 1));
      const auto is_key = [&key](const DeletionKey& each) { return key == each.of_topic; };
      if (std::ranges::none_of(kDeletionKeys, is_key) || (!is_earlier && !value))
        return fail(Errc::kMalformed, "key in the retention history");
      if (is_earlier)
        entity.earlier[key] = std::move(value);
      else
        entity.values[key] = std::move(*value);
    }
  }
  return history;
}

}  // namespace kz::config
