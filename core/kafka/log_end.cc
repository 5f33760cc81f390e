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
  if (end.missing) return "no log";
  if (end.epoch < 0) return fmt::format("end offset {}", end.offset);
  return fmt::format("end offset {}, leader epoch {}", end.offset, end.epoch);
}

bool extends(const LogEnd& log, const LogEnd& other) {
  if (log.offset < other.offset) return false;
  if (log.epoch < 0 || other.epoch < 0) return true;
  for (const auto& [epoch, start] : log.epoch_starts) {
    if (epoch <= other.epoch) return epoch == other.epoch;
    if (start < other.offset) return false;
  }
  return log.epoch >= other.epoch;
}

BrokerId best_log(const std::vector<BrokerId>& candidates, const ReplicaLogReports& reports) {
  std::optional<BrokerId> best, unknown;
  for (const BrokerId id : candidates) {
    if (!reports.contains(id)) continue;
    if (!best) best = id;
    const LogReport &next = reports.at(id), &known = reports.at(*best);
    if (!next && !unknown) unknown = id;
    if (next && known && has_more(*next, *known)) best = id;
  }
  if (!best) return candidates.front();
  const LogReport& end = reports.at(*best);
  return end && end->offset == 0 ? unknown.value_or(*best) : *best;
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
        LogEnd end{.epoch = p.leader_epoch,
                   .offset = p.end_offset,
                   .completeness = LogCompleteness::decode(p.complete_epoch),
                   .other_topic = p.other_topic,
                   .has_gap = p.has_gap,
                   .missing = p.log_missing,
                   .lost = p.log_lost};
        for (const auto& start : p.epoch_starts) end.epoch_starts.emplace_back(start.epoch, start.offset);
        out[{topic.topic, p.partition}] = std::move(end);
      } else if (p.error_code == ErrorCode::kNone || p.error_code == ErrorCode::kNotLeaderOrFollower) {
        out[{topic.topic, p.partition}] = std::nullopt;
      }
    }
  }
  return out;
}

}  // namespace kz::kafka
