#include "core/kafka/log_end.h"

#include <fmt/format.h>

#include "core/kafka/message/offset_for_leader_epoch.h"

namespace kz::kafka {
namespace {

// A log with a record of epoch E starts with everything that was acknowledged before E, because the leader of E had it.
bool has_more(const LogEnd& one, const LogEnd& other) {
  const bool epochs_decide = one.epoch >= 0 && other.epoch >= 0 && one.epoch != other.epoch;
  return epochs_decide ? one.epoch > other.epoch : one.offset > other.offset;
}

}  // namespace

std::string log_end_text(const LogEnd& end) {
  if (end.epoch < 0) return fmt::format("end offset {}", end.offset);
  return fmt::format("end offset {}, leader epoch {}", end.offset, end.epoch);
}

BrokerId best_log(const std::vector<BrokerId>& candidates, const ReplicaLogReports& reports) {
  auto best = reports.end();
  for (const BrokerId id : candidates) {
    const auto next = reports.find(id);
    if (next == reports.end()) continue;
    if (best == reports.end() || (next->second && best->second && has_more(*next->second, *best->second))) best = next;
  }
  return best == reports.end() ? candidates.front() : best->first;
}

OffsetForLeaderEpochRequest log_end_request(const std::set<TopicPartition>& partitions) {
  OffsetForLeaderEpochRequest request;
  for (const TopicPartition& tp : partitions) {
    if (request.topics.empty() || request.topics.back().topic != tp.topic) request.topics.push_back({tp.topic, {}});
    request.topics.back().partitions.push_back({.partition = tp.partition, .leader_epoch = kLogEndQuery});
  }
  return request;
}

BrokerLogReports read_log_reports(const OffsetForLeaderEpochResponse& response) {
  BrokerLogReports out;
  for (const auto& topic : response.topics) {
    for (const auto& p : topic.partitions) {
      if (p.error_code == ErrorCode::kNone && p.end_offset >= 0) {
        out[{topic.topic, p.partition}] = LogEnd{p.leader_epoch, p.end_offset};
      } else if (p.error_code == ErrorCode::kNone || p.error_code == ErrorCode::kNotLeaderOrFollower) {
        out[{topic.topic, p.partition}] = std::nullopt;
      }
    }
  }
  return out;
}

}  // namespace kz::kafka
