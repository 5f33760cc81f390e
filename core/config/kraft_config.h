// Translates the KRaft configuration of a single node with both roles into the configuration of a broker that keeps its
// metadata in an embedded ZooKeeper. kz does not implement KRaft. Pure functions.
// Source of the keys: KRaftConfigs.java, QuorumConfig.java, MetadataLogConfig.java @ 3.9.1 and 4.4.0; KIP-631, KIP-853.
#pragma once
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/config/dynamic_config.h"

namespace kz::config {

// The value of zookeeper.connect in a translated configuration. It appears in the log and is never resolved.
inline constexpr const char* kEmbeddedZooKeeper = "embedded";
// What to do with a configuration that asks for more than one node.
inline constexpr std::string_view kSeveralNodesRemedy =
    "kz accepts KRaft configuration only for a single node. For several brokers, remove process.roles and the "
    "controller listener, and set zookeeper.connect; `kz dev --brokers 3` runs a local cluster";

struct KraftNode {
  ServerProperties broker;  // for load_config(); the keys keep their origins
  BrokerId id = -1;
  std::string metadata_dir;        // metadata.log.dir, or else the first log directory
  std::vector<std::string> dirs;   // the log directories and metadata_dir, each once
  bool has_static_voter = false;   // controller.quorum.voters is set
  bool is_own_quorum = false;      // the only voter or bootstrap server is this node
  std::vector<std::string> notes;  // one line each, about the settings that have no effect
};

// Whether process.roles is set.
bool is_kraft_config(const ConfigMap& properties);
// Whether the key exists only in Kafka releases with KRaft, and translate_kraft_config() applies or reports it.
bool is_kraft_key(std::string_view name);
// Fails unless the configuration describes exactly one node that is both broker and controller. Does not validate the
// keys that it leaves to load_config().
std::expected<KraftNode, ConfigProblem> translate_kraft_config(const ServerProperties& given);

}  // namespace kz::config
