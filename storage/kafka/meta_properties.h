// Reads and writes meta.properties, which records the broker and cluster that a log directory belongs to. It is a Java
// properties file with version=0, broker.id and cluster.id; version=1 (node.id) is used by KRaft.
// A kz node with KRaft configuration writes version=kz-1, node.id and cluster.id. Apache Kafka rejects that version.
// With version 0 or 1, a KRaft broker would accept the directory and discard the partitions that its metadata does not
// list. Source: BrokerMetadataCheckpoint.scala, KafkaServer.scala @ 3.4.0.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/base/ids.h"
#include "storage/fs.h"

namespace kz::storage {

struct MetaProperties {
  std::optional<BrokerId> broker_id;
  std::string cluster_id;           // empty before 0.10.1
  bool embedded_zookeeper = false;  // the version is kEmbeddedZooKeeperVersion
  friend bool operator==(const MetaProperties&, const MetaProperties&) = default;
};

inline constexpr const char* kMetaPropertiesName = "meta.properties";
inline constexpr std::string_view kEmbeddedZooKeeperVersion = "kz-1";
// The dataDir of the embedded ZooKeeper. It may be inside a log directory.
inline constexpr const char* kMetadataStoreName = "kz-metadata";
// Why kz rejects a directory of Apache Kafka in KRaft mode, and what to do.
inline constexpr std::string_view kApacheKraftData =
    "the directory was formatted by Apache Kafka for KRaft, and kz cannot use its metadata. Set log.dirs to an empty "
    "directory. To keep the records, run both servers and copy the topics with `kz mirror-maker`";

// Parses the content of meta.properties.
Fallible<std::optional<MetaProperties>> parse_meta_properties(std::string_view text);
std::string meta_properties_text(const MetaProperties& meta, std::string_view date);

// Returns the properties common to all directories, or empty ones if no directory has the file. Returns an error
// message if the files differ or cannot be read.
Fallible<MetaProperties> read_meta_properties(FileSystem& fs, const std::vector<std::string>& dirs);
// Advice for a cluster id mismatch. It deliberately does not suggest deleting meta.properties: a new ZooKeeper ensemble
// assigns different topic ids and reuses producer ids, so new records would be dropped as duplicates.
inline constexpr std::string_view kOtherClusterRemedy =
    "correct zookeeper.connect, or restore ZooKeeper's old dataDir if its data was lost. To start a new cluster, "
    "point log.dirs at an empty directory and keep this one";

// Checks `stored` against the configured broker.id (-1 if unset) and the cluster id from ZooKeeper. `files` names where
// `stored` was read. The error is Kafka's message followed by advice.
Fallible<void> check_meta_properties(const MetaProperties& stored, BrokerId configured, const std::string& cluster_id,
                                     const std::string& files);
// Writes the file in every directory where it is missing or different. `wall_ms` is used for the date comment.
Status write_meta_properties(FileSystem& fs, const std::vector<std::string>& dirs, const MetaProperties& meta,
                             int64_t wall_ms);

}  // namespace kz::storage
