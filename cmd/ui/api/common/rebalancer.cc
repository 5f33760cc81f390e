#include "cmd/ui/api/common/rebalancer.h"

#include <algorithm>
#include <utility>

namespace kz::cmd::ui {

std::string_view RebalanceRun::state_name() const {
  static constexpr std::string_view kNames[] = {"running", "canceling", "completed", "canceled", "failed"};
  return kNames[static_cast<size_t>(state)];
}

ApiResult<void> Rebalancer::check_idle() const {
  if (stopped_) return api_failure(ApiErrc::kConflict, "The console is stopping");
  if (!active()) return {};
  return api_failure(ApiErrc::kConflict, "A rebalance is in progress: " + latest_->summary,
                     "wait for it, or cancel it on the Brokers page");
}

void Rebalancer::start(RebalanceRun run, admin::RebalancePlan plan, EndListener on_end) {
  KZ_ASSERT(check_idle().has_value());
  run.decommission = plan.options.decommission;
  run.started_ms = std::max(client_.now().wall_ms, latest_ ? latest_->started_ms + 1 : 0);
  run.result.progress.partitions_total = std::ssize(plan.moves);
  run.result.progress.bytes_total = plan.bytes_to_copy();
  latest_ = std::move(run);
  on_end_ = std::move(on_end);
  task_ = execute(std::move(plan));
  task_.start();
}

void Rebalancer::cancel() {
  if (active()) latest_->state = RebalanceRun::State::kCanceling;
}

void Rebalancer::stop() {
  stopped_ = true;
  cancel();
}

void Rebalancer::abandon() {
  if (!active()) return;
  task_.reset();
  latest_->error.emplace(ApiErrc::kTimeout, "The rebalance was interrupted");
  end(RebalanceRun::State::kFailed, "interrupted");
}

Task<void> Rebalancer::execute(admin::RebalancePlan plan) {
  using enum RebalanceRun::State;
  admin::RunRebalanceOptions options;
  options.throttle = latest_->throttle;
  options.on_progress = [this](const admin::RebalanceProgress& progress) { latest_->result.progress = progress; };
  options.should_cancel = [this] { return latest_->state == kCanceling; };
  auto result = co_await admin::run_rebalance(client_, std::move(plan), std::move(options));
  if (!result) {
    ApiError& error = latest_->error.emplace(result.error());
    if (error.code == ApiErrc::kTimeout) {
      error.hint = "check the brokers, or raise the throttle";
    }
    end(kFailed, error.code_name());
    co_return;
  }
  latest_->result = std::move(*result);
  if (latest_->result.canceled) {
    end(kCanceled, "canceled");
  } else {
    end(kCompleted, "completed");
  }
}

void Rebalancer::end(RebalanceRun::State state, std::string_view result) {
  latest_->state = state;
  latest_->ended_ms = client_.now().wall_ms;
  std::exchange(on_end_, nullptr)(result);
}

}  // namespace kz::cmd::ui
