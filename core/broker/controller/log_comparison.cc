#include "core/broker/controller/log_comparison.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/completion_guard.h"

namespace kz::broker {

namespace {

// A silent replica counts as absent after the election's wait, within these bounds.
constexpr Duration kLogReportTimeoutMin = ms(2000), kLogReportTimeoutMax = ms(10'000);

}  // namespace

void LogComparison::collect_reports(const std::vector<TopicPartition>& partitions, Duration delay, WithReports next) {
  executor_.after(delay, lifetime_.guard([this, epoch = context_.epoch, partitions, then = std::move(next)]() mutable {
    if (!events_.is_active() || epoch != context_.epoch) return;
    request_reports(partitions, std::move(then));
  }));
}

// Sends one query to each running broker that has a replica of these partitions, and passes the responses to `next`. A
// replica that was asked and has not responded is listed in the reports' `asked`, but not in their `replicas`.
void LogComparison::request_reports(const std::vector<TopicPartition>& partitions, WithReports next) {
  struct Collection {
    LogReports reports;
    size_t outstanding = 0;
    WithReports next;  // empty after the collection has ended
  };
  const auto collection = std::make_shared<Collection>();
  collection->next = std::move(next);

  // Group the partitions by broker. The version of each state and each broker's epoch are recorded, because a report is
  // worthless if either changes before the election.
  std::map<BrokerId, std::set<TopicPartition>> queries;
  for (const TopicPartition& tp : partitions) {
    const ControllerContext::Partition* p = context_.partition(tp);
    if (!p || !p->leadership) continue;
    collection->reports[tp].partition_epoch = p->leadership->partition_epoch;
    collection->reports[tp].asked_ms = executor_.now().wall_ms;
    for (const BrokerId id : p->assignment.replicas) {
      // An offline replica responds too, if it is offline because its log has another topic id.
      if (!context_.live.contains(id) || context_.shutting_down.contains(id)) continue;
      collection->reports[tp].asked[id] = context_.live.at(id).epoch;
      if (channels_.contains(id)) queries[id].insert(tp);
    }
  }

  // The last response or the timeout ends the collection, whichever comes first. The later one finds `next` empty.
  const auto finish = [this, alive = lifetime_.token(), epoch = context_.epoch, collection] {
    WithReports then = std::exchange(collection->next, nullptr);
    if (!then || alive.expired() || epoch != context_.epoch) return;
    events_.enqueue(
        {.key = {},
         .run = [collection, run = std::move(then)]() mutable { return run(std::move(collection->reports)); },
         .needs_active = true});
  };
  collection->outstanding = queries.size();
  // A negative kz.leader.election.wait.ms means that the election waits without a limit.
  const Duration wait =
      config_.leader_election_wait_ms < 0 ? kLogReportTimeoutMax : ms(config_.leader_election_wait_ms);
  executor_.after(queries.empty() ? Duration() : std::clamp(wait, kLogReportTimeoutMin, kLogReportTimeoutMax), finish);

  for (auto& [broker, asked] : queries) {
    BrokerChannel::ReportsDone done = [collection, finish, id = broker](const kafka::BrokerLogReports& received) {
      if (!collection->next) return;
      for (const auto& [tp, report] : received) {
        const auto wanted = collection->reports.find(tp);
        if (wanted != collection->reports.end()) wanted->second.replicas[id] = report;
      }
      if (--collection->outstanding == 0) finish();
    };
    // If the channel drops the callback, as when its broker fails, guard_completion() calls it with no reports.
    channels_.at(broker).query_log_ends(std::move(asked),
                                        guard_completion(executor_, lifetime_.token(), std::move(done), {}));
  }
}

void LogComparison::track_waits(const PartitionErrors& results, const Elect& on_end) {
  std::vector<TopicPartition> begun;
  std::map<int64_t, std::vector<TopicPartition>> by_end;
  // Update waits_, and collect the waits that are new or have a new end.
  waits_.with([&](auto& waits) {
    for (const auto& [tp, code] : results) {
      const ControllerContext::Partition* p = context_.partition(tp);
      const std::optional<int64_t> until_ms = p && p->leadership ? p->leadership->wait_until_ms : std::nullopt;
      if (!until_ms) {
        waits.erase(tp);
      } else if (std::exchange(waits[tp], *until_ms) != *until_ms) {
        begun.push_back(tp);
        by_end[*until_ms].push_back(tp);
      }
    }
  });

  if (begun.empty()) return;
  std::vector<BrokerId> absent = context_.partition(begun.front())->assignment.replicas;
  std::erase_if(absent, [&](BrokerId id) { return context_.replica_online(id, begun.front()); });
  log_.warn(
      "{} partitions wait for replicas that may have newer records (first: {} for brokers [{}]). `kz status` shows "
      "for how long; kz.leader.election.wait.ms is {}",
      begun.size(), begun.front().text(), fmt::join(absent, ","), config_.leader_election_wait_ms);

  // A wait without a limit needs no timer.
  by_end.erase(INT64_MAX);
  for (auto& [until_ms, partitions] : by_end) elect_at(until_ms, std::move(partitions), on_end);
}

// The end of a wait is a wall clock time. The clock may be set while the timer runs, so it is checked every second. An
// end that is further away than a whole wait means that the clock was set back, and the election is then repeated too.
void LogComparison::elect_at(int64_t wall_ms, std::vector<TopicPartition> partitions, const Elect& on_end) {
  const int64_t now_ms = executor_.now().wall_ms;
  const int64_t wait_ms = config_.leader_election_wait_ms;
  const bool beyond_whole_wait = wait_ms >= 0 && now_ms < wall_ms && wall_ms - now_ms > wait_ms;
  if (now_ms >= wall_ms || beyond_whole_wait) {
    return events_.enqueue(
        {.key = {}, .run = [on_end, due = std::move(partitions)] { return on_end(due); }, .needs_active = true});
  }

  executor_.after(ms(std::min<int64_t>(wall_ms - now_ms, 1000)),
                  lifetime_.guard([this, wall_ms, on_end, later = std::move(partitions)]() mutable {
                    if (events_.is_active()) elect_at(wall_ms, std::move(later), on_end);
                  }));
}

int64_t LogComparison::remaining_wait_ms(const TopicPartition& tp, Now now) const {
  return waits_.with([&](const auto& waits) -> int64_t {
    const auto until = waits.find(tp);
    if (until == waits.end() || !events_.is_active()) return -1;
    return until->second == INT64_MAX ? INT64_MAX : std::max(until->second, now.wall_ms) - now.wall_ms;
  });
}

}  // namespace kz::broker
