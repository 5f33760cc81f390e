// Rebalancer runs a rebalance or a decommission of one cluster in the background, so that it does not depend on the
// request that started it. It keeps the state of the latest run.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cmd/ui/api/common/api_error.h"
#include "core/admin/partitions/rebalance.h"

namespace kz::cmd::ui {

struct RebalanceRun {
  enum class State : uint8_t { kRunning, kCanceling, kCompleted, kCanceled, kFailed };

  std::string summary{};
  std::optional<std::string> user{};
  std::set<BrokerId> decommission{};
  std::optional<int64_t> throttle{};  // in bytes per second
  admin::ReplicaMap targets{};        // of its moves
  State state = State::kRunning;
  int64_t started_ms = 0;  // since the epoch; no two runs have the same, so it identifies the run
  std::optional<int64_t> ended_ms{};
  admin::RebalanceResult result{};  // only its progress is set before the run ends
  std::optional<ApiError> error{};  // set in kFailed

  std::string_view state_name() const;
};

// Use it only on the client's executor. The client must outlive it.
class Rebalancer {
 public:
  // Receives the result for the audit log: "completed", "canceled", "interrupted" or the code of an error.
  using EndListener = std::function<void(std::string_view result)>;

  explicit Rebalancer(admin::Client& client) : client_(client) {}

  // Fails with kConflict if a run is active or stop() was called.
  ApiResult<void> check_idle() const;
  // check_idle() must succeed. Only the summary, the user, the throttle and the targets of `run` are used.
  void start(RebalanceRun run, admin::RebalancePlan plan, EndListener on_end);
  // Makes an active run revert its moves in flight, restore the throttles and end.
  void cancel();
  // Cancels an active run and rejects new ones.
  void stop();
  // Ends an active run at once. Its moves in flight and its throttles stay until the next run.
  void abandon();

  bool active() const { return latest_ && !latest_->ended_ms; }
  const std::optional<RebalanceRun>& latest() const { return latest_; }

 private:
  Task<void> execute(admin::RebalancePlan plan);
  void end(RebalanceRun::State state, std::string_view result);

  admin::Client& client_;
  std::optional<RebalanceRun> latest_;
  EndListener on_end_;
  bool stopped_ = false;
  Task<void> task_;
};

}  // namespace kz::cmd::ui
