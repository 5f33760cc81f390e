#include "core/admin/record_lag.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <set>
#include <utility>

#include "core/admin/partition_fetcher.h"
#include "core/admin/records.h"
#include "core/base/saturating_add.h"

namespace kz::admin {
namespace {

// The limits on the work of one operation. Whatever has not been read by then remains an estimate.
constexpr size_t kLagProbesMax = 10000;
constexpr int kLagRoundsMax = 200;
constexpr size_t kLagBytesMax = size_t{64} << 20;
constexpr Duration kLagTimeMax = ms(3000);
constexpr size_t kLagRoundBytes = size_t{2} << 20;
constexpr int32_t kProbeFetchBytesMin = 16 << 10;
constexpr int32_t kProbeFetchBytesMax = 1 << 20;
constexpr int64_t kCountedOffsetsMax = 1000;        // the records of a larger range are not counted
constexpr size_t kProbeBytesMax = size_t{2} << 20;  // uncompressed, for counting the records of one probe

// Reads a partition from a group's position. Groups with the same position share a probe.
struct LagProbe {
  UnreadRecords unread;
  int32_t fetch_bytes = kProbeFetchBytesMin;
  bool at_open_transaction = false;

  bool needs_more() const {
    if (unread.position >= unread.end) return false;
    return !unread.first_offset ||
           (unread.end - *unread.first_offset <= kCountedOffsetsMax && unread.counted_bytes < kProbeBytesMax);
  }
  // Returns false if the probe cannot continue.
  bool read(client::RecordReader& reader, const FetchOutcome& outcome) {
    if (outcome.error != kafka::ErrorCode::kNone) return false;
    if (!unread.count(reader, outcome.chunk, [this] { return needs_more(); })) return false;
    fetch_bytes = std::min(fetch_bytes * 8, kProbeFetchBytesMax);
    at_open_transaction = unread.position == outcome.end && unread.position < unread.end;
    return unread.position < outcome.end;  // records after the last stable offset may still be committed
  }
};
using LagProbes = std::map<TopicPartition, std::map<Offset, LagProbe>>;  // by their first position

// The topics that the groups consume, and the offsets at which their logs start and end.
struct ConsumedLogs {
  Topics metadata;
  ByPartition<int64_t> starts, ends;

  static std::optional<Offset> offset_in(const ByPartition<int64_t>& offsets, const TopicPartition& tp) {
    const auto found = offsets.find(tp);
    return found != offsets.end() && found->second ? std::optional(*found->second) : std::nullopt;
  }
  // Requires p.end.
  UnreadRecords unread(const PartitionLag& p) const {
    return {p.committed, offset_in(starts, p.partition).value_or(0), *p.end};
  }
  // Returns the group's partitions once each, and then the other partitions of their topics.
  std::vector<PartitionLag> whole_topics(const GroupLag& group) const {
    std::vector<PartitionLag> out;
    std::map<std::string, std::set<int32_t>> known;
    for (const PartitionLag& p : group.partitions) {
      if (known[p.partition.topic].insert(p.partition.partition).second) out.push_back(p);
    }
    for (const auto& [name, partitions] : known) {
      const auto topic = metadata.find(name);
      if (topic == metadata.end()) continue;
      for (const auto& entry : topic->second.partitions) {
        if (partitions.contains(entry.first)) continue;
        const TopicPartition tp{name, entry.first};
        out.push_back({tp, std::nullopt, offset_in(ends, tp), std::nullopt});
      }
    }
    return out;
  }
};

Task<ConsumedLogs> fetch_consumed_logs(Client& client, const GroupLags& lags) {
  ConsumedLogs logs{{}, {}, lags.end_offsets()};
  std::set<std::string> names;
  for (const auto& entry : logs.ends) names.insert(entry.first.topic);
  if (names.empty()) co_return std::move(logs);
  auto found = co_await find_topics(client, std::move(names));
  if (!found) co_return std::move(logs);
  logs.metadata = std::move(*found);
  ListOffsetsOptions latest{{}, offset_spec::kLatest, logs.metadata};
  for (const auto& topic : logs.metadata) {
    for (const auto& partition : topic.second.partitions) {
      const TopicPartition tp{topic.first, partition.first};
      if (!logs.ends.contains(tp)) latest.partitions.push_back(tp);
    }
  }
  ByPartition<int64_t> other_ends = co_await list_offsets(client, std::move(latest));
  logs.ends.merge(other_ends);
  ListOffsetsOptions earliest{{}, offset_spec::kEarliest, logs.metadata};
  for (const auto& entry : logs.ends) {
    if (entry.second.value_or(0) > 0) earliest.partitions.push_back(entry.first);
  }
  ByPartition<int64_t> starts = co_await list_offsets(client, std::move(earliest));
  logs.starts = std::move(starts);
  co_return std::move(logs);
}

LagProbes plan_lag_probes(const GroupLags& lags, const ConsumedLogs& logs) {
  LagProbes probes;
  size_t count = 0;
  lags.for_each([&](const GroupLag& group) {
    for (const PartitionLag& p : logs.whole_topics(group)) {
      if (count == kLagProbesMax || !p.end || !ConsumedLogs::offset_in(logs.starts, p.partition)) continue;
      const LagProbe probe{logs.unread(p)};
      if (probe.needs_more()) count += probes[p.partition].try_emplace(probe.unread.position, probe).second;
    }
  });
  return probes;
}

Task<void> run_lag_probes(Client& client, Topics metadata, LagProbes& probes) {
  // A request can name a partition only once, so the probes of a partition take turns, smallest lag first.
  std::map<TopicPartition, std::vector<LagProbe*>> pending;
  for (auto& entry : probes) {
    for (auto& item : entry.second) pending[entry.first].push_back(&item.second);
  }
  PartitionFetcher fetcher(client, std::move(metadata), true);
  client::RecordReader reader(false, kUncompressedBatchBytesMax);
  const TimePoint deadline = client.now().mono + kLagTimeMax;
  size_t bytes = 0;
  for (int round = 0; round < kLagRoundsMax && !pending.empty(); ++round) {
    std::vector<FetchTarget> targets;
    for (const auto& entry : pending) {
      targets.push_back({entry.first, entry.second.back()->unread.position, entry.second.back()->fetch_bytes});
    }
    const auto outcomes = co_await fetcher.fetch(std::move(targets), kLagRoundBytes);
    if (!outcomes) break;
    for (const FetchOutcome& outcome : *outcomes) {
      std::vector<LagProbe*>& queue = pending.at(outcome.chunk.tp);
      if (!queue.back()->read(reader, outcome) || !queue.back()->needs_more()) queue.pop_back();
      if (queue.empty() || outcome.error != kafka::ErrorCode::kNone) pending.erase(outcome.chunk.tp);
      bytes += outcome.chunk.records.size();
      if (!outcome.chunk.records.empty()) co_await client.sleep(Duration::zero());  // decompression takes time
    }
    if (bytes >= kLagBytesMax || client.now().mono >= deadline) break;
  }
}

PartitionRecordLag partition_record_lag(const PartitionLag& p, const ConsumedLogs& logs, const LagProbes& probes,
                                        int64_t now_ms) {
  PartitionRecordLag out{.partition = p.partition, .committed = p.committed, .end = p.end, .member = p.member};
  if (!p.end) return out;
  LagProbe probe{logs.unread(p)};
  if (const auto partition = probes.find(p.partition); partition != probes.end()) {
    if (const auto found = partition->second.find(probe.unread.position); found != partition->second.end())
      probe = found->second;
  }
  const UnreadRecords& unread = probe.unread;
  out.lag.records = unread.lag();
  out.lag.estimated = unread.position < unread.end || (!p.committed && unread.lag() > 0);
  out.next_record = unread.first_offset;
  if (probe.at_open_transaction && !out.next_record) out.open_transaction = unread.position;
  if (unread.lag() == 0) out.lag.time_ms = 0;
  if (unread.first_timestamp_ms >= 0) out.lag.time_ms = std::max<int64_t>(now_ms - unread.first_timestamp_ms, 0);
  return out;
}

constexpr RecordLag kCaughtUp{0, false, 0};

void add_record_lag(RecordLag& sum, const RecordLag& part) {
  if (sum.records == 0 && part.records != 0) sum.time_ms.reset();
  if (part.records > 0) sum.time_ms = std::max(sum.time_ms, part.time_ms);
  sum.records = sum.records && part.records ? std::optional(saturating_add(*sum.records, *part.records)) : std::nullopt;
  sum.estimated |= part.estimated;
}

GroupRecordLag group_record_lag(const GroupLag& group, const ConsumedLogs& logs, const LagProbes& probes,
                                bool with_partitions, int64_t now_ms) {
  GroupRecordLag out{.group = group.group, .description = group.description};
  if (!group.partitions.empty()) out.lag = kCaughtUp;
  for (const PartitionLag& p : logs.whole_topics(group)) {
    PartitionRecordLag measured = partition_record_lag(p, logs, probes, now_ms);
    add_record_lag(out.lag, measured.lag);
    add_record_lag(out.topics.try_emplace(p.partition.topic, kCaughtUp).first->second, measured.lag);
    ++out.partition_count;
    if (!p.committed) ++out.uncommitted_count;
    if (with_partitions || (p.member && measured.lag.records > 0)) out.partitions.push_back(std::move(measured));
  }
  std::ranges::sort(out.partitions, {}, &PartitionRecordLag::partition);
  return out;
}

void add_lag_fields(boost::json::object& fields, const RecordLag& lag) {
  fields["lag"] = boost::json::value_from(lag.records);
  fields["lag_estimated"] = lag.estimated;
  fields["lag_ms"] = boost::json::value_from(lag.time_ms);
}

}  // namespace

boost::json::value RecordLag::table_cell() const {
  return records && estimated ? boost::json::value("~" + std::to_string(*records)) : boost::json::value_from(records);
}

UnreadRecords::UnreadRecords(std::optional<Offset> committed, Offset log_start, Offset log_end)
    : position(std::min(std::max(committed.value_or(log_start), log_start), log_end)), end(log_end) {}

bool UnreadRecords::count(client::RecordReader& reader, const client::FetchedChunk& chunk,
                          const std::function<bool()>& wants_more) {
  bool stopped = false;
  const auto intact = reader.read(chunk, [&](const client::ConsumedRecord& record) {
    if (record.offset >= end) return false;
    if (!first_offset) {
      first_offset = record.offset;
      first_timestamp_ms = record.timestamp;
    }
    ++counted;
    counted_bytes += record.key.size() + record.value.size();
    position = record.offset + 1;
    stopped = !wants_more();
    return !stopped;
  });
  if (!intact || stopped) return false;
  position = std::clamp(chunk.next, position, end);
  return true;
}

Task<std::vector<GroupRecordLag>> measure_fetched_lag(Client& client, const GroupLags& lags, bool with_partitions) {
  const ConsumedLogs logs = co_await fetch_consumed_logs(client, lags);
  LagProbes probes = plan_lag_probes(lags, logs);
  co_await run_lag_probes(client, logs.metadata, probes);
  std::vector<GroupRecordLag> groups;
  const int64_t now_ms = client.now().wall_ms;
  lags.for_each(
      [&](const GroupLag& group) { groups.push_back(group_record_lag(group, logs, probes, with_partitions, now_ms)); });
  std::ranges::stable_sort(groups, std::greater{}, [](const GroupRecordLag& g) {
    return g.lag.records.value_or(g.topics.empty() ? -1 : INT64_MAX);
  });
  co_return std::move(groups);
}

Task<AdminResult<std::vector<GroupRecordLag>>> measure_lag(Client& client, LagOptions options) {
  KZ_CO_TRY(const GroupLags lags, co_await fetch_group_lags(client, std::move(options.groups)));
  std::vector<GroupRecordLag> groups = co_await measure_fetched_lag(client, lags, options.with_partitions);
  co_return std::move(groups);
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const GroupRecordLag& group) {
  json = boost::json::object{{"group", group.group},
                             {"state", group.description.state},
                             {"members", group.description.members.size()},
                             {"topics", group.topics.size()},
                             {"partitions", group.partition_count},
                             {"uncommitted", group.uncommitted_count}};
  add_lag_fields(json.get_object(), group.lag);
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PartitionRecordLagRow& row) {
  const PartitionRecordLag& p = row.partition;
  const GroupLag group{row.group.group, row.group.description, {}};
  const PartitionLag offsets{p.partition, p.committed, p.end, p.member};
  json = boost::json::value_from(PartitionLagRow{group, offsets});
  add_lag_fields(json.get_object(), p.lag);
  json.get_object()["next_record_offset"] = boost::json::value_from(p.next_record);
  json.get_object()["open_transaction_offset"] = boost::json::value_from(p.open_transaction);
}

}  // namespace kz::admin
