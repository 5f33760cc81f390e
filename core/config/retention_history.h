// RetentionHistory keeps a broker from deleting records under settings that ZooKeeper has returned to, as it does when
// it is restored from a backup.
//
// The broker remembers the version of each configuration znode, and those of its values that decide what is deleted. In
// one history of ZooKeeper, a value changes only together with a higher version and zxid. A value that has changed in
// any other way is in doubt. A log then deletes only what both that value and the earlier one allow. The doubt ends
// when the key itself is changed. A write of other keys, such as a throttle, does not end it.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/config/kafka_config.h"
#include "core/findings/finding.h"

namespace kz::config {

// Not thread-safe. An entity is a path below /config: "topics/NAME", "brokers/<default>", or that of this broker.
class RetentionHistory {
 public:
  struct Version {
    int64_t czxid = 0;  // 0 if the znode does not exist
    int64_t mzxid = 0;
    int32_t version = 0;
    bool operator==(const Version&) const = default;
  };
  using HasLogs = std::function<bool(std::string_view topic)>;

  // Records what ZooKeeper has now. If a topic's znode is gone or new, and `has_logs` returns false, the topic was
  // deleted. Returns whether the entity is in doubt, or has been until now.
  bool observe(const std::string& entity, Version version, const ConfigMap& config, const HasLogs& has_logs);
  void forget(const std::string& entity);
  // The entities that parse() has read and that have not been observed since.
  std::vector<std::string> unobserved() const;

  // Returns `config`, the topic's effective configuration, without the deletions that are in doubt. `file` is the
  // broker's static configuration.
  LogConfig limit(const std::string& topic, LogConfig config, const KafkaConfig& file) const;
  // If limit() holds a deletion back, returns the options of `kz configs --alter` that give ZooKeeper the earlier
  // values of one entity again.
  std::optional<CommandWords> remedy(const std::string& topic, const KafkaConfig& file) const;

  uint64_t generation() const { return generation_; }  // grows with each change of text()
  std::string text() const;
  static Result<RetentionHistory> parse(std::string_view text);

 private:
  // The keys have the names that they have in a topic.
  struct Entity {
    Version version{};
    ConfigMap values{};
    std::map<std::string, std::optional<std::string>> earlier{};  // the keys in doubt; nullopt if it was not set
    bool observed = false;
    bool operator==(const Entity&) const = default;
  };
  using Entities = std::map<std::string, Entity>;
  // The entities that apply to a topic. Each overrides those before it. Empty if none is in doubt.
  using Layers = std::vector<const Entities::value_type*>;
  Layers layers_in_doubt(const std::string& topic) const;
  // The topic's configuration if the layers from `reverted_from` on had their earlier values.
  static LogConfig config_of(const Layers& layers, size_t reverted_from, const KafkaConfig& file);

  Entities entities_;
  uint64_t generation_ = 0;
};

}  // namespace kz::config
