// Where the log of a replica ends, how two logs compare, and the request that asks a replica. The controller uses these
// to elect the best log after an outage, and the tools to explain an offline partition. Prior art: KIP-966.
//
// The request is an OffsetForLeaderEpoch request with the leader epoch kLogEndQuery, which is an extension of kz. Every
// replica on a kz broker responds to it. Apache's broker responds with NOT_LEADER_OR_FOLLOWER.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/topic_partition.h"
#include "core/kafka/log_completeness.h"

namespace kz::kafka {

struct OffsetForLeaderEpochRequest;
struct OffsetForLeaderEpochResponse;

inline constexpr LeaderEpoch kLogEndQuery = -100;
// The command that brings partitions back whose logs are lost. Brokers and tools name it in their advice.
inline constexpr const char* kAcceptLostLogsCommand = "kz leader-election --election-type unclean --lost-partitions";

struct LogEnd {
  LeaderEpoch epoch = -1;  // of the last record; -1 if there is none, or its format has no epochs
  Offset offset = 0;       // the log end offset
  // The last few epochs that have records, each with its first offset. The newest comes first.
  std::vector<std::pair<LeaderEpoch, Offset>> epoch_starts{};
  LogCompleteness completeness{};
  bool other_topic = false;  // the log has another topic id, and is reported as empty
  bool has_gap = false;      // see PartitionLog::gaps()
  bool missing = false;      // the replica has no log, and is reported as empty
  bool lost = false;         // it is missing, although it was in the ISR on a disk that is gone; see disk_evidence.h
  friend bool operator==(const LogEnd&, const LogEnd&) = default;
};
// Whether `log` has all records of `other`, apart from those that retention or compaction has removed.
bool extends(const LogEnd& log, const LogEnd& other);
// Returns a text such as "end offset 100, leader epoch 3".
std::string log_end_text(const LogEnd& end);

// What a replica responded. nullopt if its broker cannot report the end of a log that it does not lead.
using LogReport = std::optional<LogEnd>;
// One broker's reports. A replica that responded with an error, such as a failed disk, is absent.
using BrokerLogReports = std::map<TopicPartition, LogReport>;
// One partition's reports.
using ReplicaLogReports = std::map<BrokerId, LogReport>;

// Returns the replica with the best log. `candidates` (not empty) is in order of preference. A later one wins if it is
// the first that responded, or if it has more: a higher epoch, or else a higher end offset. One that cannot report wins
// only against an empty log.
BrokerId best_log(const std::vector<BrokerId>& candidates, const ReplicaLogReports& reports);

OffsetForLeaderEpochRequest log_end_request(const std::set<TopicPartition>& partitions);
// `response` must have version 1 or later.
BrokerLogReports read_log_reports(const OffsetForLeaderEpochResponse& response);

}  // namespace kz::kafka
