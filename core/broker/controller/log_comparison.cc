// Elections that compare the replicas' logs: after the last ISR member may have lost records, and unclean elections.
// The controller handles other events while it waits for the reports. docs/internals/replication.md has the protocol.
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/completion_guard.h"
#include "core/broker/controller/controller.h"

namespace kz::broker {
namespace {

constexpr Duration kLogReportTimeout = ms(10'000);  // after this, an unclean election ignores a silent replica
constexpr Duration kLogReportRetry = ms(250);

// Removes the partitions that need reports from `results`, and returns them.
std::vector<TopicPartition> take_needing_reports(PartitionErrors& results) {
  std::vector<TopicPartition> out;
  for (const auto& [tp, code] : results) {
    if (code == kNeedsLogReports) out.push_back(tp);
  }
  for (const TopicPartition& tp : out) results.erase(tp);
  return out;
}

}  // namespace

void Controller::collect_log_reports(const std::vector<TopicPartition>& partitions, Duration delay, WithReports next) {
  executor_.after(delay, lifetime_.guard([this, epoch = context_.epoch, partitions, then = std::move(next)]() mutable {
    if (!active() || epoch != context_.epoch) return;
    request_log_reports(partitions, std::move(then));
  }));
}

void Controller::request_log_reports(const std::vector<TopicPartition>& partitions, WithReports next) {
  struct Collection {
    LogReports reports;
    size_t outstanding = 0;
    WithReports next;  // empty after the collection has ended
  };
  const auto collection = std::make_shared<Collection>();
  collection->next = std::move(next);
  std::map<BrokerId, std::set<TopicPartition>> queries;
  for (const TopicPartition& tp : partitions) {
    const ControllerContext::Partition* p = context_.partition(tp);
    if (!p || !p->leadership) continue;
    collection->reports[tp].partition_epoch = p->leadership->partition_epoch;
    for (const BrokerId id : p->assignment.replicas) {
      if (!context_.replica_online(id, tp)) continue;
      collection->reports[tp].asked[id] = context_.live.at(id).epoch;
      if (channels_.contains(id)) queries[id].insert(tp);
    }
  }
  const auto finish = [this, alive = lifetime_.token(), epoch = context_.epoch, collection] {
    WithReports then = std::exchange(collection->next, nullptr);
    if (!then || alive.expired() || epoch != context_.epoch) return;
    enqueue({{}, [collection, run = std::move(then)]() mutable { return run(std::move(collection->reports)); }, true});
  };
  collection->outstanding = queries.size();
  executor_.after(queries.empty() ? Duration() : kLogReportTimeout, finish);
  for (auto& [broker, asked] : queries) {
    BrokerChannel::ReportsDone done = [collection, finish, id = broker](const kafka::BrokerLogReports& received) {
      if (!collection->next) return;
      for (const auto& [tp, report] : received) {
        const auto wanted = collection->reports.find(tp);
        if (wanted != collection->reports.end()) wanted->second.replicas[id] = report;
      }
      if (--collection->outstanding == 0) finish();
    };
    channels_.at(broker)->query_log_ends(std::move(asked),
                                         guard_completion(executor_, lifetime_.token(), std::move(done), {}));
  }
}

Task<> Controller::elect_offline_partitions(std::vector<TopicPartition> partitions) {
  return elect_offline_partitions(std::move(partitions), {});
}

Task<> Controller::elect_offline_partitions(std::vector<TopicPartition> partitions, LogReports reports) {
  std::erase_if(partitions, [this](const TopicPartition& tp) {
    const ControllerContext::Partition* p = context_.partition(tp);
    return !p || p->state != PartitionState::kOffline;
  });
  PartitionErrors results = co_await elect_partitions(std::move(partitions), ElectionKind::kOffline, false, &reports);
  std::vector<TopicPartition> pending = take_needing_reports(results);
  log_unverified(results);
  std::erase_if(pending, [this](const TopicPartition& tp) { return !context_.comparing.insert(tp).second; });
  if (pending.empty()) co_return;
  collect_log_reports(pending, reports.empty() ? Duration() : kLogReportRetry, [this, pending](LogReports collected) {
    std::vector<TopicPartition> remaining;
    for (const TopicPartition& tp : pending) {
      context_.comparing.erase(tp);
      if (!context_.queued_for_deletion(tp.topic)) remaining.push_back(tp);
    }
    return elect_offline_partitions(std::move(remaining), std::move(collected));
  });
}

void Controller::log_unverified(const PartitionErrors& results) const {
  size_t waiting = 0;
  std::string first;
  for (const auto& [tp, code] : results) {
    const ControllerContext::Partition* p = context_.partition(tp);
    if (code == kafka::ErrorCode::kNone || !p || !p->leadership || !p->leadership->unverified) continue;
    if (waiting++ > 0) continue;
    std::vector<BrokerId> absent = p->assignment.replicas;
    std::erase_if(absent, [&](BrokerId id) { return context_.replica_online(id, tp); });
    first = fmt::format("{} waits for brokers [{}]", tp.text(), fmt::join(absent, ","));
  }
  if (waiting == 0) return;
  log_.warn(
      "{} partitions stay offline until all of their replicas are back, because the last in-sync replica may have lost "
      "records (first: {}). `kz status` shows what each replica has, and how to continue without a broker",
      waiting, first);
}

Task<> Controller::do_elect_leaders(RequestedElection request, LogReports reports) {
  if (!active()) {
    for (const TopicPartition& tp : request.partitions) request.results[tp] = kafka::ErrorCode::kNotController;
  } else {
    RequestedElections planned = plan_requested_elections(context_, request.partitions, request.all, request.unclean);
    const ElectionKind kind = request.unclean ? ElectionKind::kOffline : ElectionKind::kPreferred;
    PartitionErrors results = co_await elect_partitions(std::move(planned.partitions), kind, request.unclean, &reports);
    request.partitions = take_needing_reports(results);
    request.all = false;
    request.results.merge(results);
    request.results.merge(planned.rejected);
    if (!request.partitions.empty()) {
      const std::vector<TopicPartition> pending = request.partitions;
      collect_log_reports(pending, {}, [this, rest = std::move(request)](LogReports collected) mutable {
        return do_elect_leaders(std::move(rest), std::move(collected));
      });
      co_return;
    }
  }
  post([d = std::move(request.done), r = std::move(request.results)]() mutable { d(std::move(r)); });
}

}  // namespace kz::broker
