// The controller's orders to this broker, one at a time in the order of arrival, whether its own process holds the
// controller or they come by wire: fenced by both epochs, topics' configurations read before their logs are made,
// applied, and the groups told of deleted topics.
// Source: KafkaApis.handleLeaderAndIsrRequest, handleUpdateMetadataRequest, handleStopReplicaRequest @ 3.4.0; KIP-380.
#pragma once
#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/base/executor.h"
#include "core/base/log.h"
#include "core/base/task.h"
#include "core/broker/controller/control_requests.h"
#include "core/broker/service.h"
#include "core/broker/zk/config_changes.h"

namespace kz::broker {

// Thread rule: take() and remind() from any thread, everything else on the executor.
class ControlRequestHandler {
 public:
  struct Host {
    // Runs a job that creates and deletes logs, on a thread that may wait for disks; one after the other.
    // Empty: right here.
    std::function<void(std::move_only_function<void()> job)> run;
    // Partitions that this broker now leads or no longer leads; on the job's thread.
    std::function<void(const ReplicaManager::LeadershipChange& change)> on_leadership_change;
    // Topics that are gone from the metadata.
    std::function<void(const std::vector<std::string>& topics)> on_topics_deleted;
    // An UpdateMetadata was applied.
    std::function<void()> on_metadata;
  };
  // All outlive the object and the jobs given to run.
  ControlRequestHandler(Broker& broker, ConfigChanges& configs, Executor& executor, Host host);

  // code other than kNone: nothing was applied. Once, on the executor.
  using Done = std::move_only_function<void(LeadershipResult)>;
  void take(ControlRequest order, Done done);
  // Has on_leadership_change called with an empty change, after a pause that grows until the next order.
  void remind();

  // czxid of this broker's registration: orders to an earlier one are refused. -1: none yet.
  void set_broker_epoch(int64_t epoch) { broker_epoch_ = epoch; }
  int64_t broker_epoch() const { return broker_epoch_; }  // any thread
  // Carries out nothing more; those who wait for an answer get none.
  void stop();

 private:
  using RequestPtr = std::shared_ptr<const ControlRequest>;  // jobs on other threads share it
  struct Order {
    RequestPtr request;
    Done done;
  };
  Task<> work();
  Task<LeadershipResult> carry_out(RequestPtr order);
  kafka::ErrorCode fence(const ControlRequest& order);
  // Whether the log has not told yet that this sender is refused: it may go on for long.
  bool first_refusal(const ControlRequest& order);
  // false: the session ended, and what was read before it counts no more.
  Task<bool> read_configs(const RequestPtr& order);
  Future<LeadershipResult> apply(RequestPtr order);
  void run(std::move_only_function<void()> job) const;

  Broker& broker_;
  ConfigChanges& configs_;
  Executor& executor_;
  const Host host_;
  log::Logger log_;
  std::atomic<int64_t> broker_epoch_ = -1;
  int32_t controller_epoch_ = -1;                                  // the highest heard of
  std::optional<std::tuple<BrokerId, int32_t, int64_t>> rejected_;  // the last one: controller, its epoch, this broker's
  std::deque<Order> queue_;
  Duration reminder_pause_{};
  bool reminding_ = false;
  bool busy_ = false;
  bool stopped_ = false;
  Task<> work_;
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace kz::broker
