#include "core/admin/partitions/rebalance.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/admin/log_dirs.h"
#include "core/admin/partitions/move_scheduler.h"
#include "core/admin/partitions/rebalance_throttles.h"
#include "core/admin/reassignments.h"
#include "core/base/backoff.h"
#include "core/base/log.h"

namespace kz::admin {
namespace {

// Small partitions move within milliseconds, so polling starts fast and slows down while nothing completes.
constexpr ExponentialBackoff kMovePollBackoff{.initial = ms(20), .max = ms(500)};

std::unexpected<AdminError> rebalance_conflict(std::string message) {
  return std::unexpected(
      AdminError{AdminErrc::kIllegalState, kafka::ErrorCode::kReassignmentInProgress, std::move(message)});
}

// Set-aside records do not move with their replica, and would be lost with the broker's disk.
Task<AdminResult<void>> check_nothing_set_aside(Client& client, std::vector<BrokerId> leaving) {
  if (leaving.empty()) co_return AdminResult<void>();
  DescribeLogDirsOptions options;
  options.brokers = std::move(leaving);
  options.partitions.emplace();
  const BrokerLogDirs described = co_await describe_log_dirs(client, std::move(options));
  for (const auto& entry : described) {
    if (!entry.second) co_return std::unexpected(entry.second.error());
    for (const LogDirDescription& dir : *entry.second) {
      const auto found = std::ranges::find(dir.stalled, true, &StallReport::is_set_aside);
      if (found == dir.stalled.end()) continue;
      co_return std::unexpected(
          AdminError::illegal_state(fmt::format("broker {} may have the only copy of some records: {}. First, {}",
                                                entry.first, found->finding.message(), found->finding.remedy())));
    }
  }
  co_return AdminResult<void>();
}

std::unexpected<AdminError> taken_over() {
  return rebalance_conflict("a later rebalance or decommission has taken over from this one");
}

// Sends the requests that a MoveScheduler calls for.
class RebalanceRun {
 public:
  RebalanceRun(Client& client, RebalancePlan plan, RunRebalanceOptions options)
      : client_(client),
        options_(std::move(options)),
        decommission_(std::move(plan.options.decommission)),
        result_{.progress = {.partitions_total = std::ssize(plan.moves), .bytes_total = plan.bytes_to_copy()}},
        scheduler_(std::move(plan.moves), options_.moves_per_broker, client.now().mono),
        throttles_(client) {}

  Task<AdminResult<RebalanceResult>> run() {
    KZ_CO_RETURN_IF_ERROR(co_await throttles_.begin());
    auto outcome = co_await move_all();
    // A later run may be what completed or changed the moves. The moves and the throttles then belong to it.
    const auto superseded = co_await throttles_.is_superseded();
    if (superseded.value_or(false)) co_return taken_over();
    auto cleaned = co_await clean_up();
    if (!cleaned) {
      AdminError error = outcome ? cleaned.error() : outcome.error();
      error.message += " (moves may still be in flight and throttled; the next run resumes them)";
      co_return std::unexpected(std::move(error));
    }
    if (outcome && !result_.canceled) outcome = co_await check_decommissioned();
    if (outcome) co_return std::move(result_);
    outcome.error().message += work_done_text();
    co_return std::unexpected(std::move(outcome.error()));
  }

 private:
  std::string work_done_text() const {
    if (result_.progress.partitions_total == 0) return "";
    std::string text = fmt::format(" ({} of {} moves completed, {} reverted", scheduler_.partitions_done(),
                                   result_.progress.partitions_total, result_.partitions_reverted);
    if (!result_.unrestored_brokers.empty())
      text += "; the throttle stays on " + brokers_text(result_.unrestored_brokers) + " until a run after its restart";
    return text + ")";
  }

  Task<AdminResult<void>> move_all() {
    if (!options_.throttle) {  // an earlier run may have had one
      KZ_CO_RETURN_IF_ERROR(co_await throttles_.restore());
    }
    Duration pause = kMovePollBackoff.initial;
    while (!scheduler_.done()) {
      KZ_CO_TRY(const bool superseded, co_await throttles_.is_superseded());
      if (superseded) co_return taken_over();
      result_.canceled = options_.should_cancel && options_.should_cancel();
      if (result_.canceled) break;
      KZ_CO_RETURN_IF_ERROR(co_await start_moves());
      co_await client_.sleep(pause);
      const int64_t done_before = scheduler_.partitions_done();
      KZ_CO_RETURN_IF_ERROR(co_await poll_moves());
      report_progress();
      pause = scheduler_.partitions_done() > done_before ? kMovePollBackoff.initial : kMovePollBackoff.next(pause);
      if (!scheduler_.done() && client_.now().mono - scheduler_.last_progress() > options_.stall_timeout) {
        co_return std::unexpected(stall_error());
      }
    }
    co_return AdminResult<void>();
  }

  Task<AdminResult<ClusterSnapshot>> fetch_moving_topics() {
    SnapshotOptions options;
    options.topics = scheduler_.topics();
    return fetch_snapshot(client_, std::move(options));
  }

  void adjust_rate(int64_t configured) {
    const int64_t before = std::exchange(rate_, adjusted_throttle(configured, rate_, scheduler_.inflow()));
    if (rate_ <= std::max(before, configured)) return;
    log::Logger("kz.Rebalance")
        .warn(
            "Raising the throttle to {} bytes/s, above the requested {}, so that the moves catch up with the producers",
            rate_, configured);
  }

  Task<AdminResult<void>> start_moves() {
    ReplicaMap targets;
    if (scheduler_.select_moves()) {
      KZ_CO_TRY(const ClusterSnapshot snapshot, co_await fetch_moving_topics());
      live_brokers_ = snapshot.broker_ids();
      KZ_CO_TRY(targets, scheduler_.confirm_selected(snapshot));
    }
    if (options_.throttle) {
      PartitionMoves copies = scheduler_.copies();
      adjust_rate(*options_.throttle);
      KZ_CO_RETURN_IF_ERROR(co_await throttles_.update(std::move(copies), rate_, live_brokers_));
    }
    if (targets.empty()) co_return AdminResult<void>();
    RejectedPartitions rejected = co_await start_reassignment(client_, targets);
    for (auto& [tp, error] : rejected) {
      if (error.code == AdminErrc::kNotFound) continue;  // deleted; a later poll notices it
      // The controller's own text for this shows Scala's collections.
      const Replicas down = without_brokers(targets[tp], live_brokers_);
      if (error.kafka_error == kafka::ErrorCode::kInvalidReplicaAssignment && !down.empty())
        error.message = brokers_text(down) + " went down";
      error.message = fmt::format("cannot reassign partition {}: {}", tp.text(), error.message);
      co_return std::unexpected(std::move(error));
    }
    co_return AdminResult<void>();
  }

  Task<AdminResult<void>> poll_moves() {
    KZ_CO_TRY(const ClusterSnapshot snapshot, co_await fetch_moving_topics());
    live_brokers_ = snapshot.broker_ids();
    KZ_CO_TRY(auto elections, scheduler_.observe(snapshot, client_.now().mono));
    if (!elections.empty()) {
      // The election of a single partition fails if its preferred leader is not in sync. The controller repeats it
      // later (auto.leader.rebalance.enable).
      ElectLeadersOptions options;
      options.partitions = std::move(elections);
      KZ_CO_RETURN_IF_ERROR(co_await elect_leaders(client_, std::move(options)));
    }
    std::vector<PartitionReplica> replicas = scheduler_.replicas_to_measure();
    const ReplicaSizes sizes = co_await fetch_replica_sizes(client_, std::move(replicas));
    scheduler_.observe_sizes(sizes, client_.now().mono);
    co_return AdminResult<void>();
  }

  void report_progress() {
    result_.progress.partitions_done = scheduler_.partitions_done();
    result_.progress.partitions_moving = scheduler_.partitions_moving();
    result_.progress.bytes_done = scheduler_.bytes_done();
    if (options_.on_progress) options_.on_progress(result_.progress);
  }

  AdminError stall_error() const {
    return AdminError::of(
        kafka::ErrorCode::kRequestTimedOut,
        fmt::format("no progress for {} s: {}", options_.stall_timeout / ms(1000), scheduler_.waiting_text()));
  }

  // The throttles are restored only after the moves have ended, because an unthrottled move can starve clients.
  Task<AdminResult<void>> clean_up() {
    std::set<TopicPartition> in_flight = scheduler_.revertible();
    if (!in_flight.empty()) {
      KZ_CO_TRY(const CanceledReassignments canceled, co_await cancel_reassignments(client_, std::move(in_flight)));
      for (const auto& [tp, error] : canceled.rejected) {
        const bool ended =
            error.kafka_error == kafka::ErrorCode::kNoReassignmentInProgress || error.code == AdminErrc::kNotFound;
        if (!ended) co_return std::unexpected(error);
      }
      result_.partitions_reverted = std::ssize(canceled.active) - std::ssize(canceled.rejected);
    }
    result_.progress.partitions_moving = 0;
    KZ_CO_TRY(result_.unrestored_brokers, co_await throttles_.finish());
    co_return AdminResult<void>();
  }

  // Partitions remain if the plan skipped them, or if they were created after it was made.
  Task<AdminResult<void>> check_decommissioned() {
    if (decommission_.empty()) co_return AdminResult<void>();
    SnapshotOptions all_topics;
    KZ_CO_TRY(const ClusterSnapshot snapshot, co_await fetch_snapshot(client_, std::move(all_topics)));
    for (const BrokerId id : decommission_) {
      const auto is_hosted = [id](const PartitionSnapshot& p) { return has_broker(p.replicas, id); };
      const auto example = std::ranges::find_if(snapshot.partitions, is_hosted);
      if (example == snapshot.partitions.end()) continue;
      const auto count = std::ranges::count_if(snapshot.partitions, is_hosted);
      AdminError error = AdminError::illegal_state(fmt::format(
          "broker {} still has {} replica{}, including {}, which {}", id, count, count == 1 ? "" : "s",
          example->partition.text(),
          snapshot.brokers.contains(example->leader) ? "was not in the plan" : "has no leader to copy from"));
      error.kafka_error = kafka::ErrorCode::kReplicaNotAvailable;
      co_return std::unexpected(std::move(error));
    }
    co_return AdminResult<void>();
  }

  Client& client_;
  RunRebalanceOptions options_;
  std::set<BrokerId> decommission_;
  RebalanceResult result_;
  MoveScheduler scheduler_;
  RebalanceThrottles throttles_;
  std::vector<BrokerId> live_brokers_;
  int64_t rate_ = 0;  // the throttle in use, in bytes per second
};

}  // namespace

Task<AdminResult<RebalancePlan>> plan_rebalance(Client& client, RebalanceOptions options) {
  SnapshotOptions all_topics;
  KZ_CO_TRY(ClusterSnapshot snapshot, co_await fetch_snapshot(client, std::move(all_topics)));
  KZ_CO_TRY(const RebalanceRecords records, co_await fetch_rebalance_records(client));
  const auto moving = std::ranges::find(snapshot.partitions, true, &PartitionSnapshot::reassigning);
  if (moving != snapshot.partitions.end() && !records.run_id) {
    co_return rebalance_conflict(fmt::format("another tool is reassigning partition {}", moving->partition.text()));
  }
  if (options.approved && records.run_id && records.run_id != options.approved->unfinished_run)
    co_return rebalance_conflict("another rebalance or decommission has begun since the plan was made");
  std::vector<BrokerId> live = snapshot.broker_ids();
  std::vector<BrokerId> leaving = live;
  std::erase_if(leaving, [&](BrokerId id) { return !options.decommission.contains(id); });
  KZ_CO_RETURN_IF_ERROR(co_await check_nothing_set_aside(client, std::move(leaving)));
  KZ_CO_TRY(snapshot, co_await add_sizes(client, std::move(snapshot), std::move(live)));
  KZ_CO_TRY(RebalancePlan plan, compute_rebalance_plan(snapshot, options));
  ReplicaMap current, proposed;
  for (const PlannedMove& move : plan.moves) {
    current[move.partition] = move.current;
    proposed[move.partition] = move.target;
  }
  if (options.replication_factor || options.approved)
    KZ_CO_RETURN_IF_ERROR(co_await check_min_isr(client, std::move(current), std::move(proposed)));
  const auto is_live = [&](const auto& entry) { return snapshot.brokers.contains(entry.first); };
  plan.unfinished_run = records.run_id;
  plan.resumes = records.run_id || std::ranges::any_of(records.earlier_rates, is_live);
  co_return std::move(plan);
}

Task<AdminResult<RebalanceResult>> run_rebalance(Client& client, RebalancePlan plan, RunRebalanceOptions options) {
  if (options.moves_per_broker < 1 || options.throttle.value_or(1) < 1) {
    co_return std::unexpected(AdminError::invalid_argument("the throttle and the moves per broker must be at least 1"));
  }
  RebalanceRun rebalance(client, std::move(plan), std::move(options));
  co_return co_await rebalance.run();
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const RebalanceProgress& progress) {
  json = boost::json::object{{"partitions_done", progress.partitions_done},
                             {"partitions_total", progress.partitions_total},
                             {"partitions_moving", progress.partitions_moving},
                             {"bytes_done", progress.bytes_done},
                             {"bytes_total", progress.bytes_total}};
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const RebalanceResult& result) {
  json = boost::json::object{{"progress", boost::json::value_from(result.progress)},
                             {"canceled", result.canceled},
                             {"partitions_reverted", result.partitions_reverted},
                             {"unrestored_brokers", boost::json::value_from(result.unrestored_brokers)}};
}

}  // namespace kz::admin
