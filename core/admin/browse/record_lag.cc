#include "core/admin/browse/record_lag.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <set>
#include <utility>

#include "core/admin/browse/partition_fetcher.h"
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
constexpr size_t kProbeBytesMax = size_t{2} << 20;  // uncompressed, for counting the records of one probe

// Reads a partition from a committed offset. Groups with the same committed offset share a probe.
struct LagProbe {
  Offset position = 0;  // the offsets before this one have been read
  Offset end = 0;
  int64_t records = 0;  // found so far
  std::optional<Offset> first_offset{};
  int64_t first_timestamp_ms = kafka::kNoTimestamp;
  int32_t fetch_bytes = kProbeFetchBytesMin;
  size_t decoded_bytes = 0;

  bool needs_more() const {
    if (position >= end) return false;
    return !first_offset || (end - *first_offset <= kCountedOffsetsMax && decoded_bytes < kProbeBytesMax);
  }
  // Returns false if the probe cannot continue.
  bool read(client::RecordReader& reader, const FetchOutcome& outcome);
};
using LagProbes = std::map<TopicPartition, std::map<Offset, LagProbe>>;  // by committed offset

bool LagProbe::read(client::RecordReader& reader, const FetchOutcome& outcome) {
  if (outcome.error != kafka::ErrorCode::kNone) return false;
  bool stopped = false;
  const auto intact = reader.read(outcome.chunk, [&](const client::ConsumedRecord& record) {
    if (record.offset >= end) return false;
    if (!first_offset) {
      first_offset = record.offset;
      first_timestamp_ms = record.timestamp;
    }
    ++records;
    position = record.offset + 1;
    decoded_bytes += record.key.size() + record.value.size();
    stopped = !needs_more();
    return !stopped;
  });
  if (!intact || stopped) return false;
  position = std::clamp(outcome.chunk.next, position, end);
  fetch_bytes = std::min(fetch_bytes * 8, kProbeFetchBytesMax);
  return position < outcome.end;  // records after the last stable offset may still be committed
}

LagProbes plan_lag_probes(const GroupLags& lags) {
  LagProbes probes;
  size_t count = 0;
  lags.for_each([&](const GroupLag& group) {
    for (const PartitionLag& p : group.partitions) {
      if (p.lag().value_or(0) <= 0 || count == kLagProbesMax) continue;
      count += probes[p.partition].try_emplace(*p.committed, LagProbe{.position = *p.committed, .end = *p.end}).second;
    }
  });
  return probes;
}

Task<void> run_lag_probes(Client& client, Topics metadata, LagProbes& probes) {
  ListOffsetsOptions lookup{{}, offset_spec::kEarliest, metadata};
  for (const auto& entry : probes) lookup.partitions.push_back(entry.first);
  const ByPartition<int64_t> log_starts = co_await list_offsets(client, std::move(lookup));
  // A request can name a partition only once, so the probes of a partition take turns, smallest lag first.
  std::map<TopicPartition, std::vector<LagProbe*>> pending;
  for (auto& entry : probes) {
    const auto start = log_starts.find(entry.first);
    if (start == log_starts.end() || !start->second) continue;
    for (auto& item : entry.second) {
      LagProbe& probe = item.second;
      probe.position = std::clamp(*start->second, probe.position, probe.end);
      if (probe.needs_more()) pending[entry.first].push_back(&probe);
    }
  }
  PartitionFetcher fetcher(client, std::move(metadata), true);
  client::RecordReader reader(false, kUncompressedBatchBytesMax);
  const TimePoint deadline = client.now().mono + kLagTimeMax;
  size_t bytes = 0;
  for (int round = 0; round < kLagRoundsMax && !pending.empty(); ++round) {
    std::vector<FetchTarget> targets;
    for (const auto& entry : pending) {
      targets.push_back({entry.first, entry.second.back()->position, entry.second.back()->fetch_bytes});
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

PartitionRecordLag partition_record_lag(const PartitionLag& p, const LagProbes& probes, int64_t now_ms) {
  PartitionRecordLag out{.partition = p.partition, .committed = p.committed, .end = p.end, .member = p.member};
  if (!p.lag()) return out;
  LagProbe probe{.position = std::min(*p.committed, *p.end), .end = *p.end};
  if (const auto partition = probes.find(p.partition); partition != probes.end()) {
    if (const auto found = partition->second.find(*p.committed); found != partition->second.end())
      probe = found->second;
  }
  out.lag.records = probe.records + (probe.end - probe.position);
  out.lag.estimated = probe.position < probe.end;
  out.next_record = probe.first_offset;
  if (out.lag.records == 0) out.lag.time_ms = 0;
  if (probe.first_timestamp_ms >= 0) out.lag.time_ms = std::max<int64_t>(now_ms - probe.first_timestamp_ms, 0);
  return out;
}

GroupRecordLag group_record_lag(const GroupLag& group, const Topics& metadata, const LagProbes& probes,
                                int64_t now_ms) {
  GroupRecordLag out{.group = group.group, .description = group.description};
  std::map<std::string, std::set<int32_t>> known;
  int64_t records = 0;
  for (const PartitionLag& p : group.partitions) {
    if (!known[p.partition.topic].insert(p.partition.partition).second) continue;
    const RecordLag& lag = out.partitions.emplace_back(partition_record_lag(p, probes, now_ms)).lag;
    records = saturating_add(records, lag.records.value_or(0));
    out.lag.estimated |= lag.estimated;
    if (lag.records > 0) out.lag.time_ms = std::max(out.lag.time_ms, lag.time_ms);
  }
  for (const auto& [name, partitions] : known) {
    const auto topic = metadata.find(name);
    if (topic == metadata.end()) continue;
    for (const auto& entry : topic->second.partitions) {
      if (!partitions.contains(entry.first)) out.partitions.push_back({.partition = {name, entry.first}});
    }
  }
  if (group.total()) out.lag.records = records;
  if (out.lag.records == 0) out.lag.time_ms = 0;
  out.topic_count = known.size();
  out.partition_count = out.partitions.size();
  out.uncommitted_count =
      static_cast<size_t>(std::ranges::count_if(out.partitions, [](const auto& p) { return !p.committed; }));
  return out;
}

// Looks up the ends of the partitions that a group neither has been assigned nor has committed.
Task<void> add_missing_ends(Client& client, Topics metadata, std::vector<GroupRecordLag>& groups) {
  std::set<TopicPartition> missing;
  for (const GroupRecordLag& group : groups) {
    for (const PartitionRecordLag& p : group.partitions) {
      if (!p.committed && !p.member) missing.insert(p.partition);
    }
  }
  ListOffsetsOptions lookup{{missing.begin(), missing.end()}, offset_spec::kLatest, std::move(metadata)};
  const ByPartition<int64_t> ends = co_await list_offsets(client, std::move(lookup));
  for (GroupRecordLag& group : groups) {
    for (PartitionRecordLag& p : group.partitions) {
      const auto end = ends.find(p.partition);
      if (!p.committed && !p.end && end != ends.end() && end->second) p.end = *end->second;
    }
  }
}

void add_lag_fields(boost::json::object& fields, const RecordLag& lag) {
  fields["lag"] = boost::json::value_from(lag.records);
  fields["lag_estimated"] = lag.estimated;
  fields["lag_ms"] = boost::json::value_from(lag.time_ms);
}

}  // namespace

Task<std::vector<GroupRecordLag>> measure_fetched_lag(Client& client, const GroupLags& lags, bool with_partitions) {
  std::set<std::string> names;
  lags.for_each([&names](const GroupLag& group) {
    for (const PartitionLag& p : group.partitions) names.insert(p.partition.topic);
  });
  Topics metadata;
  LagProbes probes;
  if (!names.empty()) {
    auto found = co_await find_topics(client, std::move(names));
    if (found) {
      metadata = std::move(*found);
      probes = plan_lag_probes(lags);
      co_await run_lag_probes(client, metadata, probes);
    }
  }
  std::vector<GroupRecordLag> groups;
  const int64_t now_ms = client.now().wall_ms;
  lags.for_each([&](const GroupLag& group) {
    auto& partitions = groups.emplace_back(group_record_lag(group, metadata, probes, now_ms)).partitions;
    if (!with_partitions) partitions = std::vector<PartitionRecordLag>();  // unlike clear(), frees the memory
    std::ranges::sort(partitions, {}, &PartitionRecordLag::partition);
  });
  co_await add_missing_ends(client, std::move(metadata), groups);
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
                             {"topics", group.topic_count},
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
}

}  // namespace kz::admin
