#include "cmd/kafka/groups/stalled_groups.h"

#include <map>
#include <set>
#include <variant>

#include "cmd/kafka/common/leader_requests.h"
#include "cmd/kafka/common/plain_error.h"
#include "cmd/process/wall_clock.h"
#include "core/admin/records.h"
#include "core/admin/topics.h"
#include "core/broker/coordinator/coordinator_log.h"
#include "core/client/consumer/record_reader.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/message/fetch.h"
#include "core/kafka/storage_format/group_records.h"

namespace kz::cmd {
namespace {

constexpr int32_t kCommitFetchBytes = 1 << 20;
constexpr int kCommitFetchesMax = 32;  // per partition of __consumer_offsets

using GroupNames = std::set<std::string>;

// Groups with a member that has not yet committed a record older than since_ms.
GroupNames groups_with_old_lag(AdminSession& session, const GroupLags& lags, int64_t since_ms) {
  // A lag of 1 may be a transaction marker, which no consumer commits past.
  const auto lagging = [](const PartitionLag& p) { return p.member && p.lag().value_or(0) > 1; };
  std::set<TopicPartition> partitions;
  lags.each([&](const GroupLag& group) {
    for (const PartitionLag& p : group.partitions) {
      if (lagging(p)) partitions.insert(p.partition);
    }
  });
  GroupNames out;
  if (partitions.empty()) return out;
  const auto first_recent = session.run(admin::list_offsets, {{partitions.begin(), partitions.end()}, since_ms});
  lags.each([&](const GroupLag& group) {
    for (const PartitionLag& p : group.partitions) {
      const auto recent = first_recent.find(p.partition);
      if (!lagging(p) || recent == first_recent.end() || !recent->second) continue;
      if (*recent->second < 0 || *recent->second > *p.committed + 1) out.insert(group.group);
    }
  });
  return out;
}

// Removes from `groups` those that have a record at or after `from`. The error is the reason.
std::expected<void, std::string> remove_active_groups(AdminSession& session, const TopicPartition& tp,
                                                      kafka::Uuid topic_id, Offset from, GroupNames& groups) {
  client::RecordReader reader(false);
  for (int fetches = 0; fetches < kCommitFetchesMax; ++fetches) {
    kafka::FetchRequest request;
    request.replica_id = -1;
    auto& topic = topic_entry(request.topics, tp.topic);
    topic.topic_id = topic_id;
    topic.partitions.push_back(
        {.partition = tp.partition, .fetch_offset = from, .partition_max_bytes = kCommitFetchBytes});
    const auto response = session.ask<kafka::FetchRequest, kafka::FetchResponse>(
        "fetch", admin::Route::leader_of(tp), 4, [request](int16_t) { return request; });
    if (!response) return std::unexpected(plain_error(java_class_name(response.error()), response.error().message));
    const auto& topics = response->body.responses;
    if (topics.empty() || topics[0].partitions.empty()) return std::unexpected("the fetch response is empty");
    const auto& data = topics[0].partitions[0];
    if (data.error_code != kafka::ErrorCode::kNone)
      return std::unexpected(admin::AdminError::of(data.error_code).message);
    const Offset next = client::end_of_records(data.records.slice().bytes(), from);
    const std::string error = reader.read({tp, data.records.slice(), from, next, false, {}}, [&](const auto& record) {
      const auto key = kafka::decode_group_key(Slice::copy_of(as_text(record.key)));
      if (key && record.has_value) std::visit([&](const auto& k) { groups.erase(k.group); }, *key);
      return !groups.empty();
    });
    if (!error.empty()) return std::unexpected(error);
    if (groups.empty() || next >= data.high_watermark) return {};
    from = next;
  }
  return std::unexpected("it has too many recent records");
}

}  // namespace

StalledGroups find_stalled_groups(AdminSession& session, const GroupLags& lags, std::chrono::seconds window) {
  const int64_t since_ms = std::max<int64_t>(0, wall_ms() - window / std::chrono::milliseconds(1));
  const GroupNames candidates = groups_with_old_lag(session, lags, since_ms);
  StalledGroups out;
  if (candidates.empty()) return out;
  const std::string name(kafka::kOffsetsTopic);
  const auto note_unchecked = [&](const std::string& why) { out.unchecked = "cannot read " + name + ": " + why; };
  const auto topics = session.run(admin::describe_topics, {name});
  if (!topics || !topics->contains(name) || topics->at(name).partitions.empty()) {
    note_unchecked(topics ? "it has no partitions" : topics.error().message);
    return out;
  }
  const client::TopicInfo& topic = topics->at(name);
  std::map<TopicPartition, GroupNames> by_partition;
  std::vector<TopicPartition> partitions;
  for (const std::string& group : candidates) {
    const TopicPartition tp{name, broker::coordinator_partition(group, static_cast<int32_t>(topic.partitions.size()))};
    if (!by_partition.contains(tp)) partitions.push_back(tp);
    by_partition[tp].insert(group);
  }
  for (const auto& [tp, first_recent] : session.run(admin::list_offsets, {partitions, since_ms, *topics})) {
    GroupNames& groups = by_partition[tp];
    std::expected<void, std::string> read;
    if (!first_recent) {
      read = std::unexpected(first_recent.error().message);
    } else if (*first_recent >= 0) {
      read = remove_active_groups(session, tp, topic.id, *first_recent, groups);
    }
    if (read) {
      out.groups.insert(out.groups.end(), groups.begin(), groups.end());
    } else {
      note_unchecked(read.error());
    }
  }
  std::ranges::sort(out.groups);
  return out;
}

}  // namespace kz::cmd
