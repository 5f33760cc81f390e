// Names of files and directories in a Kafka log directory. Source: LocalLog.scala @ 3.4.0.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/rng.h"
#include "core/ports/log.h"

namespace kz::storage {

inline constexpr std::string_view kLogSuffix = ".log";
inline constexpr std::string_view kIndexSuffix = ".index";
inline constexpr std::string_view kTimeIndexSuffix = ".timeindex";
inline constexpr std::string_view kTxnIndexSuffix = ".txnindex";
inline constexpr std::string_view kSnapshotSuffix = ".snapshot";
inline constexpr std::string_view kDeletedSuffix = ".deleted";
inline constexpr std::string_view kCleanedSuffix = ".cleaned";
inline constexpr std::string_view kSwapSuffix = ".swap";
inline constexpr std::string_view kDeleteDirectorySuffix = "-delete";
inline constexpr std::string_view kFutureDirectorySuffix = "-future";
// The suffix of a segment that kz is still writing. After a crash, kz's and Apache's startup both remove such files.
inline constexpr const char* kUnfinishedSuffix = ".unfinished.deleted";
inline constexpr const char* kEpochCheckpointName = "leader-epoch-checkpoint";
inline constexpr const char* kPartitionMetadataName = "partition.metadata";
inline constexpr const char* kCleanShutdownName = ".kafka_cleanshutdown";
inline constexpr const char* kDirectoryIdName = ".kz_directory_id";
inline constexpr const char* kLockName = ".lock";
inline constexpr size_t kNameBytesMax = 255;

// Returns the base offset, zero-padded to 20 digits, followed by the suffix.
std::string segment_file_name(Offset base_offset, std::string_view suffix);
// Parses the number before the first '.', or returns nullopt if that part is not a non-negative number.
std::optional<Offset> offset_of_file(std::string_view name);
// The inverse of segment_file_name(). Returns nullopt for any other name, such as that of an operator's copy.
std::optional<Offset> parse_segment_file_name(std::string_view name, std::string_view suffix);

// Parses "topic-partition", splitting at the last '-'. Returns nullopt for any other name.
std::optional<TopicPartition> parse_partition_directory(std::string_view name);
std::string partition_directory(const TopicPartition& tp);
// Returns "topic-partition.<32 hex>-delete". The topic name is shortened if the result would exceed 255 bytes.
std::string deleted_directory_name(const TopicPartition& tp, Rng& rng);
std::optional<TopicPartition> parse_deleted_directory(std::string_view name);  // the suffix alone proves nothing
inline bool is_deleted_directory(std::string_view name) { return parse_deleted_directory(name).has_value(); }
// Returns "topic-partition.<32 hex>-future", the directory of a future replica (KIP-113). For topic names longer than
// about 200 bytes, the result exceeds kNameBytesMax.
std::string future_directory_name(const TopicPartition& tp, Rng& rng);
std::optional<TopicPartition> parse_future_directory(std::string_view name);

}  // namespace kz::storage
