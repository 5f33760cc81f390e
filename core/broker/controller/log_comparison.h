// What an election by log comparison waits for: the replicas' reports, and the end of the wait for absent replicas.
// The controller handles other events meanwhile. docs/internals/replication.md has the protocol.
// Owned by the Controller, whose thread rule applies.
#pragma once
#include <functional>
#include <map>
#include <vector>

#include "core/base/guarded.h"
#include "core/broker/controller/channel_manager.h"
#include "core/broker/controller/partition_plans.h"

namespace kz::broker {

class LogComparison {
 public:
  LogComparison(const ControllerConfig& config, const ControllerContext& context, Executor& executor,
                ControllerEventManager& events, ControllerChannelManager& channels)
      : config_(config), context_(context), executor_(executor), events_(events), channels_(channels) {}

  // Forgets the waits of an earlier controller epoch.
  void reset() {
    waits_.with([](auto& waits) { waits.clear(); });
  }
  // After `delay`, asks the running replicas where their logs end. `next` runs as a new event when all have responded
  // or failed, or after a timeout. It is dropped if the controller resigns.
  using WithReports = std::move_only_function<Task<>(LogReports)>;
  void collect_reports(const std::vector<TopicPartition>& partitions, Duration delay, WithReports next);
  // Publishes the waits of these partitions. `on_end` runs as a new event for those whose wait has ended.
  using Elect = std::function<Task<>(std::vector<TopicPartition>)>;
  void track_waits(const PartitionErrors& results, const Elect& on_end);
  // Returns -1 if the partition does not wait, and INT64_MAX if there is no limit. May be called from any thread.
  int64_t remaining_wait_ms(const TopicPartition& tp, Now now) const;

 private:
  void request_reports(const std::vector<TopicPartition>& partitions, WithReports next);
  void elect_at(int64_t wall_ms, std::vector<TopicPartition> partitions, const Elect& on_end);

  const ControllerConfig& config_;
  const ControllerContext& context_;
  Executor& executor_;
  ControllerEventManager& events_;
  ControllerChannelManager& channels_;
  log::Logger log_ = config_.logger();
  Guarded<std::map<TopicPartition, int64_t>> waits_;  // wait_until_ms of the offline partitions, for other threads
  Lifetime lifetime_;
};

}  // namespace kz::broker
