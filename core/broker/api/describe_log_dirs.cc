// Handles DescribeLogDirs, which lists the replicas in each log directory.
// Source: ReplicaManager.describeLogDirs @ 3.4.0; KIP-113, KIP-827.
#include "core/kafka/message/describe_log_dirs.h"
#include "core/broker/controller/controller.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "core/broker/api/handlers.h"

namespace kz::broker {

using kafka::DescribeLogDirsResponse;
using kafka::ErrorCode;

namespace {

constexpr size_t kDescribedMax = 5;

DescribeLogDirsResponse::KzStalledWork stall_entry(const char* work, std::string code, boost::json::object arguments) {
  const Finding finding{.code = std::move(code), .arguments = std::move(arguments)};
  return {work, finding.message(), finding.remedy(), finding.code, boost::json::serialize(finding.arguments)};
}

// One bad producer can stall thousands of partitions, so only the first ones of each kind are described.
std::vector<DescribeLogDirsResponse::KzStalledWork> describe_stalled_work(const LogStore::DirInfo& dir) {
  std::vector<DescribeLogDirsResponse::KzStalledWork> out;
  std::map<StalledWork::Kind, size_t> counts;
  for (const StalledWork& work : dir.stalled) {
    if (++counts[work.kind] <= kDescribedMax)
      out.push_back(stall_entry(stalled_work_name(work.kind), work.finding.code, work.finding.arguments));
  }

  for (const auto& [kind, count] : counts) {
    if (count <= kDescribedMax) continue;
    const char* name = stalled_work_name(kind);
    const char* code = kind == StalledWork::Kind::kReplay   ? "more_records_set_aside"
                       : kind == StalledWork::Kind::kRepair ? "more_log_gaps"
                                                            : "more_work_stalled";
    out.push_back(stall_entry(name, code, {{"count", count - kDescribedMax}, {"work", name}, {"path", dir.path}}));
  }
  return out;
}

// Adds the replicas in `dir` whose logs have another id than their topic. Only an operator can bring them back.
void describe_topic_id_mismatches(const ReplicaManager& replicas, const std::string& dir,
                                  std::vector<DescribeLogDirsResponse::KzStalledWork>& out) {
  const MetadataImagePtr image = replicas.image();
  size_t count = 0;
  for (const auto& log : replicas.store().all()) {
    const TopicPartition& tp = log->topic_partition();
    const TopicInfo* topic = image->topic(tp.topic);
    if (!topic || !is_other_topic(log->topic_id(), topic->id) || replicas.store().directory_of(tp) != dir) continue;
    const PartitionInfo* partition = topic->partition(tp.partition);
    if (!partition || std::ranges::count(partition->replicas, replicas.self()) == 0) continue;
    if (++count > kDescribedMax) continue;

    out.push_back(stall_entry("topic-id", "topic_id_mismatch",
                              {{"path", dir + "/" + tp.text()},
                               {"log_topic_id", log->topic_id().to_string()},
                               {"topic_id", topic->id.to_string()}}));
  }

  if (count <= kDescribedMax) return;
  out.push_back(stall_entry("topic-id", "more_topic_id_mismatches", {{"count", count - kDescribedMax}, {"path", dir}}));
}

// Adds the logs in `dir` whose replicas were removed while this broker was away. Nothing proves that the other replicas
// have their records, so only an operator may delete them.
void describe_unassigned_logs(const ReplicaManager& replicas, const std::string& dir,
                              std::vector<DescribeLogDirsResponse::KzStalledWork>& out) {
  const MetadataImagePtr image = replicas.image();
  boost::json::array names;
  for (const auto& log : replicas.store().all()) {
    const TopicPartition& tp = log->topic_partition();
    const PartitionInfo* partition = image->partition(tp.topic, tp.partition);
    if (!partition || std::ranges::count(partition->replicas, replicas.self()) > 0) continue;
    // A replica that is still hosted is being removed right now.
    if (!replicas.find(tp.topic, tp.partition) && replicas.store().directory_of(tp) == dir)
      names.emplace_back(tp.text());
  }
  if (names.empty()) return;

  const bool truncated = names.size() > kDescribedMax;
  if (truncated) names.resize(kDescribedMax);
  out.push_back(
      stall_entry("unassigned", "logs_unassigned", {{"path", dir}, {"partitions", names}, {"truncated", truncated}}));
}

// Topics vanish from the metadata when their deletion starts, so only the controller knows of one that cannot finish.
void describe_blocked_deletions(const Controller& controller,
                                std::vector<DescribeLogDirsResponse::KzStalledWork>& out) {
  const BlockedDeletions blocked = controller.blocked_deletions();
  for (const auto& [topic, brokers] : blocked | std::views::take(kDescribedMax)) {
    out.push_back(
        stall_entry("deletion", "deletion_blocked", {{"topic", topic}, {"brokers", boost::json::value_from(brokers)}}));
  }
  if (blocked.size() <= kDescribedMax) return;
  out.push_back(stall_entry("deletion", "more_deletions_blocked", {{"count", blocked.size() - kDescribedMax}}));
}

}  // namespace

void handle(const Services& services, RequestContext& context, kafka::DescribeLogDirsRequest&& request) {
  std::set<TopicPartition> requested;
  if (request.topics) {
    for (const auto& topic : *request.topics) {
      for (const int32_t p : topic.partitions) requested.insert({topic.topic, p});
    }
  }

  // Group the logs by directory and topic. A replica that is being moved is listed in both of its directories.
  const LogStore& store = services.broker.replicas().store();
  std::map<std::string, std::map<std::string, std::vector<DescribeLogDirsResponse::DescribeLogDirsPartition>>> found;
  for (const auto& log : store.all()) {
    const TopicPartition& tp = log->topic_partition();
    if (request.topics && !requested.contains(tp)) continue;
    DescribeLogDirsResponse::DescribeLogDirsPartition p;
    p.partition_index = tp.partition;
    p.partition_size = log->size_bytes();
    // This is Kafka's formula. It also yields 0 on a follower, whose high watermark never exceeds its log end offset.
    const auto hosted = services.broker.replicas().find(tp.topic, tp.partition);
    p.offset_lag =
        hosted && hosted->state().is_leader ? 0 : std::max<int64_t>(0, log->high_watermark() - log->log_end_offset());
    found[store.directory_of(tp)][tp.topic].push_back(p);
    // The future log is the copy that a move between log directories is building. Its lag is what it has yet to copy.
    if (const LogStore::FutureLog future = store.future_of(tp); future.log) {
      p.partition_size = future.log->size_bytes();
      p.offset_lag = log->log_end_offset() - future.log->log_end_offset();
      p.is_future_key = true;
      found[future.directory][tp.topic].push_back(p);
    }
  }

  // An offline directory is reported with an error and nothing else.
  DescribeLogDirsResponse response;
  for (const LogStore::DirInfo& dir : store.directories()) {
    auto& out = response.results.emplace_back();
    out.log_dir = dir.path;
    if (dir.offline) {
      out.error_code = ErrorCode::kKafkaStorageError;
      continue;
    }
    out.total_bytes = dir.total_bytes;
    out.usable_bytes = dir.usable_bytes;
    // `stalled` is kz's own addition to the response. It lists problems that need an operator, each with advice.
    out.stalled = describe_stalled_work(dir);
    describe_topic_id_mismatches(services.broker.replicas(), dir.path, out.stalled);
    describe_unassigned_logs(services.broker.replicas(), dir.path, out.stalled);
    for (auto& [topic, partitions] : found[dir.path]) out.topics.push_back({topic, std::move(partitions)});
  }

  // The response has no field for the controller's stalled work, so that is listed under the first directory.
  if (services.controller != nullptr && !response.results.empty())
    describe_blocked_deletions(*services.controller, response.results.front().stalled);
  context.respond(response);
}

}  // namespace kz::broker
