#include "core/admin/group_lag.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdlib>
#include <utility>
#include <variant>

#include "core/admin/records.h"
#include "core/admin/topics.h"
#include "core/admin/transactions.h"
#include "core/base/failure.h"
#include "core/base/saturating_add.h"
#include "core/client/consumer/record_reader.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/message/fetch.h"
#include "core/kafka/storage_format/group_records.h"

namespace kz::admin {
namespace {

// Committed offsets are fetched in batches of about this size. A larger decoded response would need more memory than
// the packed offsets of all groups.
constexpr size_t kOffsetsPerBatch = 5000;
constexpr size_t kGroupsInFirstBatch = 20;

constexpr int32_t kCommitFetchBytes = 1 << 20;
constexpr int kCommitFetchesMax = 32;   // per partition of __consumer_offsets
constexpr int kUnreadFetchesMax = 200;  // for one pass over the suspected partitions

// A partition that may be stalled, and what __consumer_offsets says about its committed offset.
struct Suspect {
  StalledPartition stalled;
  bool committed_before_window = false, committed_in_window = false;
};
using Suspects = std::map<std::string, std::map<TopicPartition, Suspect>>;  // by group

std::optional<int64_t> committed_offset(const GroupOffsets& offsets, const TopicPartition& tp) {
  const auto at = std::lower_bound(offsets.begin(), offsets.end(), tp,
                                   [](const auto& entry, const TopicPartition& key) { return entry.first < key; });
  return at == offsets.end() || at->first != tp ? std::nullopt : committed_position(at->second);
}

// ConsumerGroupDescribe requires Describe on all of a group's topics. Without that, the offsets of the other topics are
// still visible, as in a classic group.
GroupDescription hidden_group_description() {
  GroupDescription out;
  out.state = "Unknown";
  out.coordinator.id = client::kNoNode;
  out.consumer_protocol = true;
  return out;
}

std::vector<PartitionLag> consumed_partitions(const GroupDescription& group, const GroupOffsets& committed) {
  std::vector<size_t> order;
  for (size_t i = 0; i < group.members.size(); ++i) order.push_back(i);
  std::stable_sort(order.begin(), order.end(), [&](size_t a, size_t b) {
    return group.members[a].assignment.size() > group.members[b].assignment.size();
  });
  std::vector<PartitionLag> out;
  std::set<TopicPartition> assigned;
  for (const size_t member : order) {
    for (const TopicPartition& tp : group.members[member].assignment) {
      out.push_back({tp, committed_offset(committed, tp), std::nullopt, member});
      assigned.insert(tp);
    }
  }
  for (const auto& [tp, offset] : committed) {
    if (!assigned.contains(tp)) out.push_back({tp, committed_position(offset), std::nullopt, std::nullopt});
  }
  return out;
}

// Returns the partitions on which a member has not yet committed a record older than since_ms.
Task<Suspects> partitions_with_old_lag(Client& client, const GroupLags& lags, int64_t since_ms) {
  const auto lagging = [](const PartitionLag& p) { return p.member && p.lag().value_or(0) > 0; };
  std::set<TopicPartition> partitions;
  lags.for_each([&](const GroupLag& group) {
    for (const PartitionLag& p : group.partitions) {
      if (lagging(p)) partitions.insert(p.partition);
    }
  });
  ListOffsetsOptions lookup{{partitions.begin(), partitions.end()}, since_ms};
  const auto first_recent = co_await list_offsets(client, std::move(lookup));
  Suspects out;
  if (first_recent.empty()) co_return std::move(out);
  lags.for_each([&](const GroupLag& group) {
    for (const PartitionLag& p : group.partitions) {
      const auto recent = first_recent.find(p.partition);
      if (!lagging(p) || recent == first_recent.end() || !recent->second) continue;
      if (*recent->second >= 0 && *recent->second <= *p.committed + 1) continue;
      const GroupMember& member = group.description.members[*p.member];
      StalledPartition& stalled = out[group.group][p.partition].stalled;
      stalled = {group.group, p.partition, *p.committed,
                 member.client_id + " on " + member.host.substr(member.host.starts_with('/') ? 1 : 0)};
      stalled.end = *p.end;
    }
  });
  co_return std::move(out);
}

// Removes the suspects that this record of __consumer_offsets shows to be active since since_ms.
void examine_group_record(const client::ConsumedRecord& record, int64_t since_ms, Suspects& suspects) {
  const auto key = kafka::decode_group_key(Slice::copy_of(as_text(record.key)));
  if (!key || !record.has_value) return;
  const auto group = suspects.find(std::visit([](const auto& k) { return k.group; }, *key));
  if (group == suspects.end()) return;
  const bool recent = record.timestamp >= since_ms;
  if (const auto* commit = std::get_if<kafka::OffsetCommitKey>(&*key)) {
    const auto suspect = group->second.find({commit->topic, commit->partition});
    const auto value = kafka::decode_versioned<kafka::OffsetCommitValue>(Slice::copy_of(as_text(record.value)));
    if (suspect == group->second.end() || !value) return;
    if (value->offset == suspect->second.stalled.committed) {
      (recent ? suspect->second.committed_in_window : suspect->second.committed_before_window) = true;
    } else if (recent) {
      group->second.erase(suspect);
    }
  } else if (recent) {
    group->second.clear();  // a rebalance
  }
  if (group->second.empty()) suspects.erase(group);
}

auto fetch_from(Client& client, const TopicPartition& tp, kafka::Uuid topic_id, Offset from, bool read_committed) {
  kafka::FetchRequest request;
  request.replica_id = -1;
  request.isolation_level = read_committed ? 1 : 0;
  auto& topic = topic_entry(request.topics, tp.topic);
  topic.topic_id = topic_id;
  topic.partitions.push_back(
      {.partition = tp.partition, .fetch_offset = from, .partition_max_bytes = kCommitFetchBytes});
  return client.send<kafka::FetchResponse>("fetch", Route::leader_of(tp), 4, std::move(request));
}

// Where a read_committed consumer has to stop or to work next.
struct NextUnread {
  Offset offset = 0;       // of a record, or else the last stable offset
  int64_t timestamp = -1;  // -1 if there is no record
};

// Skips the transaction markers from `from` on, and with `read_committed` the aborted records. Returns nullopt if the
// partition cannot be read, or if `fetches_left` is used up.
Task<std::optional<NextUnread>> find_next_unread(Client& client, TopicPartition tp, Offset from, bool read_committed,
                                                 int& fetches_left) {
  if (fetches_left <= 0) co_return std::nullopt;
  --fetches_left;
  std::vector<std::string> names(1, tp.topic);
  const auto metadata = co_await describe_topics(client, std::move(names));
  if (!metadata || !metadata->contains(tp.topic)) co_return std::nullopt;

  std::optional<NextUnread> found;
  const auto on_record = [&found](const client::ConsumedRecord& record) {
    found = NextUnread{record.offset, record.timestamp};
    return false;
  };
  client::RecordReader reader(false);
  for (;; --fetches_left) {
    const auto response = co_await fetch_from(client, tp, metadata->at(tp.topic).id, from, read_committed);
    if (!response || response->body.responses.empty() || response->body.responses[0].partitions.empty()) break;
    const auto& data = response->body.responses[0].partitions[0];
    if (data.error_code != kafka::ErrorCode::kNone) break;

    const Offset next = client::end_of_records(data.records.slice().bytes(), from);
    client::FetchedChunk chunk{tp, data.records.slice(), from, next, read_committed, {}};
    if (data.aborted_transactions) {
      for (const auto& a : *data.aborted_transactions) chunk.aborted.emplace_back(a.producer_id, a.first_offset);
    }
    std::ranges::sort(chunk.aborted, {}, [](const auto& aborted) { return aborted.second; });
    if (!reader.read(chunk, on_record) || found) break;
    if (next >= (read_committed ? data.last_stable_offset : data.high_watermark)) co_return NextUnread{next};
    if (fetches_left == 0) break;
    from = next;
  }
  co_return found;
}

// No consumer commits past a transaction marker at the end of a log. That is so common that it must not require access
// to __consumer_offsets. A lag of one that cannot be checked counts as a marker.
Task<void> drop_trailing_markers(Client& client, Suspects& suspects) {
  int fetches_left = kUnreadFetchesMax;
  for (auto& group : suspects) {
    for (auto entry = group.second.begin(); entry != group.second.end();) {
      const StalledPartition& s = entry->second.stalled;
      bool keep = s.end > s.committed + 1;
      if (!keep) {
        const auto unread = co_await find_next_unread(client, s.partition, s.committed, false, fetches_left);
        keep = unread && unread->offset < s.end;
      }
      entry = keep ? std::next(entry) : group.second.erase(entry);
    }
  }
  std::erase_if(suspects, [](const auto& group) { return group.second.empty(); });
}

// A read_committed consumer does not commit past aborted records either. Drops the partitions that have no other old
// record, and notes where a consumer of the others stands. A partition that cannot be checked stays.
Task<void> skip_aborted_records(Client& client, int64_t since_ms, std::vector<StalledPartition>& stalled) {
  int fetches_left = kUnreadFetchesMax;
  std::vector<StalledPartition> kept;
  for (StalledPartition& s : stalled) {
    auto unread = co_await find_next_unread(client, s.partition, s.committed, true, fetches_left);
    if (unread && unread->timestamp < 0 && unread->offset < s.end) {
      // An open transaction follows. Its first record shows how long the group has been waiting.
      const auto open = co_await find_next_unread(client, s.partition, unread->offset, false, fetches_left);
      if (open) unread = open;
    }
    if (unread && (unread->offset >= s.end || (unread->offset > s.committed && unread->timestamp >= since_ms)))
      continue;
    s.position = unread ? unread->offset : s.committed + 1;  // the committed offset may be that of a marker
    kept.push_back(std::move(s));
  }
  stalled = std::move(kept);
}

// Examines a partition of __consumer_offsets from `from` to its end.
Task<Fallible<void>> examine_commits(Client& client, TopicPartition tp, kafka::Uuid topic_id, Offset from,
                                     int64_t since_ms, Suspects& groups) {
  client::RecordReader reader(false);
  const auto on_record = [&groups, since_ms](const client::ConsumedRecord& record) {
    examine_group_record(record, since_ms, groups);
    return !groups.empty();
  };
  for (int fetches = 0; fetches < kCommitFetchesMax; ++fetches) {
    const auto response = co_await fetch_from(client, tp, topic_id, from, false);
    if (!response) co_return failure(response.error().message);
    const auto& topics = response->body.responses;
    if (topics.empty() || topics[0].partitions.empty()) co_return failure("the fetch response is empty");
    const auto& data = topics[0].partitions[0];
    if (data.error_code != kafka::ErrorCode::kNone) co_return failure(AdminError::of(data.error_code).message);
    const Offset next = client::end_of_records(data.records.slice().bytes(), from);
    auto intact = reader.read({tp, data.records.slice(), from, next, false, {}}, on_record);
    if (!intact || groups.empty() || next >= data.high_watermark) co_return std::move(intact);
    from = next;
  }
  co_return failure("it has too many recent records");
}

// Finds the open transactions that hold back some of the stalled partitions.
Task<void> find_blocking_transactions(Client& client, std::vector<StalledPartition>& stalled) {
  std::set<TopicPartition> unique;
  for (const StalledPartition& s : stalled) unique.insert(s.partition);
  ListOffsetsOptions lookup{{unique.begin(), unique.end()}, offset_spec::kLatest, {}, true};
  const ByPartition<int64_t> stable = co_await list_offsets(client, std::move(lookup));
  for (StalledPartition& s : stalled) {
    const auto end = stable.find(s.partition);
    // A consumer that has passed the last stable offset reads uncommitted records.
    if (end == stable.end() || !end->second || *end->second < s.committed || *end->second > s.position) continue;
    if (*end->second >= s.end) continue;  // no transaction is open
    s.transaction = {*end->second};
    DescribeProducersOptions describe;
    describe.partitions.push_back(s.partition);
    const auto producers = co_await describe_producers(client, std::move(describe));
    const auto found = producers.find(s.partition);
    if (found == producers.end() || !found->second) continue;
    const auto producer = std::ranges::find(*found->second, *end->second, &ActiveProducer::transaction_start_offset);
    if (producer == found->second->end()) continue;
    s.transaction->producer_id = producer->producer_id;
    ListTransactionsOptions list;
    list.producer_ids.push_back(producer->producer_id);
    const auto listed = co_await list_transactions(client, std::move(list));
    if (listed && !listed->empty() && listed->front().state == "Ongoing")
      s.transaction->transactional_id = listed->front().transactional_id;
  }
}

}  // namespace

std::optional<int64_t> GroupLag::total() const {
  int64_t sum = 0;
  for (const PartitionLag& p : partitions) {
    if (p.committed && !p.end) return std::nullopt;
    // An offset beyond the end must not cancel the lag of other partitions.
    sum = saturating_add(sum, std::max<int64_t>(p.lag().value_or(0), 0));
  }
  const auto committed = [](const PartitionLag& p) { return p.committed.has_value(); };
  const auto never_written = [](const PartitionLag& p) { return p.end == 0; };
  if (std::ranges::none_of(partitions, committed) && !std::ranges::all_of(partitions, never_written)) {
    return std::nullopt;
  }
  return sum;
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PartitionLagRow& row) {
  const PartitionLag& p = row.partition;
  const auto member_field = [&](std::string GroupMember::* field) {
    return p.member ? boost::json::value(row.group.description.members[*p.member].*field) : boost::json::value();
  };
  json = boost::json::object{{"group", row.group.group},
                             {"topic", p.partition.topic},
                             {"partition", p.partition.partition},
                             {"current_offset", boost::json::value_from(p.committed)},
                             {"log_end_offset", boost::json::value_from(p.end)},
                             {"lag", boost::json::value_from(p.lag())},
                             {"consumer_id", member_field(&GroupMember::id)},
                             {"host", member_field(&GroupMember::host)},
                             {"client_id", member_field(&GroupMember::client_id)},
                             {"state", row.group.description.state}};
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const LagSummary& summary) {
  json = boost::json::object{{"group", summary.group},           {"state", summary.state},
                             {"members", summary.members},       {"topics", summary.topics},
                             {"partitions", summary.partitions}, {"lag", boost::json::value_from(summary.lag)}};
}

std::vector<GroupLags::Run> GroupLags::pack(const GroupOffsets& offsets) {
  std::vector<Run> runs;
  for (const auto& [tp, offset] : offsets) {
    const bool consecutive =
        !runs.empty() && *runs.back().topic == tp.topic &&
        tp.partition == runs.back().first_partition + static_cast<int32_t>(runs.back().offsets.size());
    if (!consecutive) runs.push_back({&*topics_.insert(tp.topic).first, tp.partition, {}});
    runs.back().offsets.push_back(offset);
  }
  for (Run& run : runs) run.offsets.shrink_to_fit();
  return runs;
}

GroupOffsets GroupLags::unpack(const std::vector<Run>& runs) {
  GroupOffsets out;
  for (const Run& run : runs) {
    int32_t partition = run.first_partition;
    for (const int64_t offset : run.offsets) out.push_back({{*run.topic, partition++}, offset});
  }
  return out;
}

const std::string* GroupLags::first_missing() const {
  const auto missing = std::ranges::find_if(groups_, [](const auto& g) { return !g.second.description.exists(); });
  return missing == groups_.end() ? nullptr : &missing->first;
}

void GroupLags::for_each(const std::function<void(const GroupLag&)>& visit) const {
  for (const auto& [name, group] : groups_) {
    GroupLag lag{name, group.description, consumed_partitions(group.description, unpack(group.committed))};
    auto end = end_offsets_.begin();
    for (PartitionLag& p : lag.partitions) {
      if (end == end_offsets_.end() || end->first != p.partition) end = end_offsets_.find(p.partition);
      if (end == end_offsets_.end()) continue;
      if (end->second) p.end = *end->second;
      ++end;
    }
    visit(lag);
  }
}

std::vector<LagSummary> GroupLags::summaries() const {
  std::vector<LagSummary> out;
  for_each([&](const GroupLag& g) {
    std::set<std::string> topics;
    for (const PartitionLag& p : g.partitions) topics.insert(p.partition.topic);
    out.push_back(
        {g.group, g.description.state, g.description.members.size(), topics.size(), g.partitions.size(), g.total()});
  });
  std::ranges::stable_sort(out, std::greater{}, [](const LagSummary& g) { return g.lag.value_or(INT64_MAX); });
  return out;
}

Task<AdminResult<GroupLags>> fetch_group_lags(Client& client, GroupSet groups) {
  GroupLags lags;
  auto described = co_await describe_groups(client, std::move(groups));
  for (auto& entry : described) {
    if (!entry.second && entry.second.error().kafka_error == kafka::ErrorCode::kTopicAuthorizationFailed) {
      entry.second = hidden_group_description();
    }
    if (!entry.second) co_return std::unexpected(entry.second.error());
    lags.groups_[entry.first].description = std::move(*entry.second);
  }
  described.clear();
  std::set<TopicPartition> partitions;
  size_t groups_done = 0, offsets_done = 0, batch_size = kGroupsInFirstBatch;
  for (auto next = lags.groups_.begin(); next != lags.groups_.end();) {
    GroupSet batch;
    for (; next != lags.groups_.end() && batch.size() < batch_size; ++next) {
      batch.emplace(next->first, next->second.description.coordinator.id);
    }
    groups_done += batch.size();
    const auto committed = co_await fetch_committed_offsets(client, std::move(batch));
    for (const auto& entry : committed) {
      if (!entry.second) co_return std::unexpected(entry.second.error());
      GroupLags::Group& group = lags.groups_.at(entry.first);
      group.committed = lags.pack(*entry.second);
      auto position = partitions.begin();  // an insertion hint: the offsets are sorted, and groups share most topics
      for (const auto& offset : *entry.second) position = std::next(partitions.insert(position, offset.first));
      for (const GroupMember& member : group.description.members) {
        partitions.insert(member.assignment.begin(), member.assignment.end());
      }
      offsets_done += entry.second->size();
    }
    batch_size = std::max<size_t>(1, kOffsetsPerBatch * groups_done / std::max<size_t>(1, offsets_done));
  }
  ListOffsetsOptions lookup{{partitions.begin(), partitions.end()}, offset_spec::kLatest};
  partitions.clear();
  auto end_offsets = co_await list_offsets(client, std::move(lookup));
  lags.end_offsets_ = std::move(end_offsets);
  co_return std::move(lags);
}

Task<StalledGroups> find_stalled_groups(Client& client, const GroupLags& lags, std::chrono::seconds window) {
  const int64_t window_ms = window / std::chrono::milliseconds(1);
  const int64_t since_ms = std::max<int64_t>(0, client.now().wall_ms - window_ms);
  Suspects candidates = co_await partitions_with_old_lag(client, lags, since_ms);
  co_await drop_trailing_markers(client, candidates);
  StalledGroups out;
  if (candidates.empty()) co_return std::move(out);
  const std::string name(kafka::kOffsetsTopic), error_prefix = "cannot read " + name + ": ";
  std::vector<std::string> names(1, name);
  const auto metadata = co_await describe_topics(client, std::move(names));
  if (!metadata || !metadata->contains(name) || metadata->at(name).partitions.empty()) {
    out.check_error = error_prefix + (metadata ? "it has no partitions" : metadata.error().message);
    co_return std::move(out);
  }
  const client::TopicInfo& topic = metadata->at(name);
  std::map<TopicPartition, Suspects> by_partition;
  // Automatic commits repeat an unchanged offset. The window before shows whether a recent commit is such a repetition.
  ListOffsetsOptions lookup{{}, std::max<int64_t>(0, since_ms - window_ms), *metadata};
  for (auto& [group, suspects] : candidates) {
    const TopicPartition tp{name, kafka::coordinator_partition(group, static_cast<int32_t>(topic.partitions.size()))};
    if (!by_partition.contains(tp)) lookup.partitions.push_back(tp);
    by_partition[tp][group] = std::move(suspects);
  }
  const auto first_recent = co_await list_offsets(client, std::move(lookup));
  for (const auto& entry : first_recent) {
    Suspects& groups = by_partition[entry.first];
    Fallible<void> examined;
    if (!entry.second) {
      examined = failure(entry.second.error().message);
    } else if (*entry.second >= 0) {
      examined = co_await examine_commits(client, entry.first, topic.id, *entry.second, since_ms, groups);
    }
    if (!examined) {
      out.check_error = error_prefix + examined.error().text();
      continue;
    }
    for (const auto& group : groups) {
      for (const auto& [tp, suspect] : group.second) {
        if (suspect.committed_before_window || !suspect.committed_in_window) out.partitions.push_back(suspect.stalled);
      }
    }
  }
  std::ranges::stable_sort(out.partitions, {}, &StalledPartition::group);
  co_await skip_aborted_records(client, since_ms, out.partitions);
  co_await find_blocking_transactions(client, out.partitions);
  co_return std::move(out);
}

}  // namespace kz::admin
