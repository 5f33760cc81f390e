// Formats and checks the directories of a node with KRaft configuration.
//   DIR/meta.properties         in every directory, with a version that Apache Kafka rejects (meta_properties.h)
//   METADATA_DIR/kz-metadata/   the dataDir of the embedded ZooKeeper
// The functions block. Their errors are messages for the user.
#pragma once
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "core/config/kraft_config.h"
#include "core/sasl/scram_user.h"
#include "storage/fs.h"

namespace kz::server {

// Returns the dataDir of the node's embedded ZooKeeper.
std::string metadata_store_path(const config::KraftNode& node);

struct NodeDirectories {
  std::string cluster_id;  // empty if no directory is formatted
  std::vector<std::string> formatted, unformatted;
};
// Reads the directories. Fails if one belongs to Apache Kafka, to another node or to a broker in ZooKeeper mode. Skips
// log directories that cannot be read, which the broker takes offline.
Fallible<NodeDirectories> inspect_node_storage(storage::FileSystem& fs, const config::KraftNode& node);

// Checks that every directory is formatted and that the metadata exists. Changes nothing.
Fallible<void> check_node_storage(storage::FileSystem& fs, const config::KraftNode& node);

// Formats `found.unformatted`, where `found` comes from inspect_node_storage(). Never replaces existing metadata.
// Returns true if it created the metadata, and only then does it store `users`. It can be repeated after a crash,
// because meta.properties is written last.
Fallible<bool> format_node_storage(const config::KraftNode& node, const NodeDirectories& found,
                                   const std::string& cluster_id, const std::vector<sasl::ScramUser>& users);

}  // namespace kz::server
