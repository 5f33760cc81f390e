#include "cmd/deploy/agent/drain.h"

#include <fmt/format.h>

#include <iterator>
#include <utility>

#include "cmd/deploy/agent/cluster_access.h"
#include "core/admin/diagnosis.h"
#include "core/admin/partitions/rebalance.h"

namespace kz::deploy {
namespace {

std::string drain_action(int32_t broker) { return fmt::format("move the replicas off broker {}", broker); }

Fallible<admin::RebalancePlan> decommission_plan(cmd::AdminSession& kafka, const PlanDrain& request) {
  const int32_t broker = request.broker;
  const admin::RebalanceOptions options{.decommission = {broker}, .disk_percent_max = request.disk_percent_max};
  auto planned = kafka.run(admin::plan_rebalance, options);
  if (!planned && planned.error().kafka_error == kafka::ErrorCode::kKafkaStorageError) {
    return failure(fmt::format("cannot {}: {}", drain_action(broker), planned.error().message),
                   "add disk space or a broker, or run the command again with a higher --max-disk-usage");
  }
  KZ_TRY(admin::RebalancePlan plan, to_outcome(drain_action(broker), std::move(planned)));
  if (plan.skipped.empty()) return plan;
  KZ_TRY(const auto offline, to_outcome(drain_action(broker), kafka.run(admin::find_offline_partitions)));
  std::string remedy;
  for (const Finding& f : admin::diagnose_offline_partitions(offline)) remedy += f.remedy() + ". ";
  return failure(fmt::format("cannot {}: {} partitions have no leader to copy from, such as {}", drain_action(broker),
                             plan.skipped.size(), plan.skipped.front().partition.text()),
                 remedy + "Then run this command again");
}

}  // namespace

Fallible<DrainStatus> plan_drain(cmd::AdminSession& kafka, const PlanDrain& request) {
  KZ_TRY(const admin::RebalancePlan plan, decommission_plan(kafka, request));
  return DrainStatus{.partitions_total = std::ssize(plan.moves), .bytes_total = plan.bytes_to_copy()};
}

Drain::Drain(std::unique_ptr<cmd::AdminSession> kafka, const BeginDrain& request)
    : kafka_(std::move(kafka)), result_(std::async(std::launch::async, [this, request] { return run(request); })) {}

Fallible<void> Drain::run(const BeginDrain& request) {
  KZ_TRY(const admin::RebalancePlan plan, decommission_plan(*kafka_, request.target));
  if (plan.moves.empty() && !plan.resumes) return {};
  admin::RunRebalanceOptions options;
  if (request.throttle) options.throttle = *request.throttle > 0 ? request.throttle : std::nullopt;
  options.stall_timeout = ms(request.stall_timeout_ms);
  options.should_cancel = [this] { return canceled_.load(); };
  options.on_progress = [this](const admin::RebalanceProgress& progress) {
    const std::lock_guard lock(mutex_);
    status_ = {false, progress.partitions_done, progress.partitions_total, progress.bytes_done, progress.bytes_total};
  };
  const auto result = kafka_->run([&](admin::Client& client) { return admin::run_rebalance(client, plan, options); });
  if (!result)
    return failure(fmt::format("cannot {}: {}", drain_action(request.target.broker), result.error().message));
  if (!result->canceled) return {};
  return failure(fmt::format("interrupted after {} of {} partitions; the moves in flight were reverted",
                             result->progress.partitions_done, result->progress.partitions_total),
                 "run the same command again to continue", Errc::kCancelled);
}

Fallible<DrainStatus> Drain::await(std::chrono::milliseconds timeout) {
  const bool ended = result_.wait_for(timeout) == std::future_status::ready;
  if (ended) KZ_RETURN_IF_ERROR(result_.get());
  const std::lock_guard lock(mutex_);
  status_.running = !ended;
  return status_;
}

}  // namespace kz::deploy
