// ControlRequestHandler: applies LeaderAndIsr, StopReplica and UpdateMetadata requests, one at a time in arrival order.
// They come from the controller in this process or over the network. The handler checks the broker and controller
// epochs, reads the configurations of topics whose logs must be created, applies the request, and reports deleted
// topics.
// Source: KafkaApis.handleLeaderAndIsrRequest, handleUpdateMetadataRequest, handleStopReplicaRequest @ 3.4.0; KIP-380.
#pragma once
#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/base/executor.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/base/task.h"
#include "core/broker/controller/control_requests.h"
#include "core/broker/replica/replica_manager.h"
#include "core/broker/zk/config_changes.h"

namespace kz::broker {

// Thread rule: submit() and schedule_load_retry() may be called from any thread, everything else on the executor.
class ControlRequestHandler {
 public:
  struct Host {
    // Runs jobs that create and delete logs, one at a time, on a thread that may wait for the log store. If empty, jobs
    // run inline.
    std::function<void(std::move_only_function<void()> job)> run;
    // Reports partitions that this broker now leads or no longer leads. Called on the job's thread.
    std::function<void(const ReplicaManager::LeadershipChange& change)> on_leadership_change;
    // Reports topics that were removed from the metadata.
    std::function<void(const std::vector<std::string>& topics)> on_topics_deleted;
    // Called after an UpdateMetadata request was applied.
    std::function<void()> on_metadata;
    // Called after a LeaderAndIsr request was applied.
    std::function<void()> on_leader_and_isr{};
  };
  // All references outlive the object and the jobs passed to Host::run.
  ControlRequestHandler(BrokerId self, ReplicaManager& replicas, ConfigChanges& configs, ZkPort& zk, Executor& executor,
                        Host host);

  // Called once, on the executor. If the result's code is not kNone, nothing was applied.
  using Done = std::move_only_function<void(LeadershipResult)>;
  void submit(ControlRequest request, Done done);
  // Schedules a call of on_leadership_change with an empty change, so that coordinators can continue loading. The delay
  // doubles with each call and is reset by the next control request.
  void schedule_load_retry();

  // The czxid of this broker's registration, or -1 before it registers. Requests with a lower epoch are rejected.
  void set_broker_epoch(int64_t epoch) { broker_epoch_ = epoch; }
  int64_t broker_epoch() const { return broker_epoch_; }  // any thread
  // Stops applying requests. The callbacks of queued requests are never called.
  void stop();

 private:
  using RequestPtr = std::shared_ptr<const ControlRequest>;  // shared with jobs on other threads
  struct QueuedRequest {
    RequestPtr request;
    Done done;
  };
  Task<> work();
  Task<LeadershipResult> process(RequestPtr request);
  kafka::ErrorCode fence(const ControlRequest& request);
  // Whether this rejection differs from the previous one and should be logged. A stale controller may keep retrying.
  bool is_new_rejection(const ControlRequest& request);
  // Returns false if the ZooKeeper session ended, which invalidates the configurations that were read.
  Task<bool> read_configs(const RequestPtr& request);
  // Reads the partition count of each internal topic that is new to this broker. Returns false if the session ended.
  Task<bool> read_partition_counts(RequestPtr request);
  Future<LeadershipResult> apply(RequestPtr request);
  void run(std::move_only_function<void()> job) const;

  ReplicaManager& replicas_;
  ConfigChanges& configs_;
  ZkPort& zk_;
  Executor& executor_;
  const Host host_;
  log::Logger log_;
  std::atomic<int64_t> broker_epoch_ = -1;
  int32_t controller_epoch_ = -1;  // the highest seen
  // the last rejection: controller id, controller epoch, broker epoch
  std::optional<std::tuple<BrokerId, int32_t, int64_t>> rejected_;
  std::deque<QueuedRequest> queue_;
  std::map<std::string, kafka::Uuid> counted_topics_;  // the internal topics whose partition count was read
  Duration load_retry_backoff_{};
  bool load_retry_scheduled_ = false;
  bool busy_ = false;
  bool stopped_ = false;
  Task<> work_;
  Lifetime lifetime_;
};

}  // namespace kz::broker
