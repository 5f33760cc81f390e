// Elects partition leaders, and is the controller's only writer of state znodes. Each transition is planned, written to
// ZooKeeper and only then sent to the brokers.
// Source: ZkPartitionStateMachine, KafkaController.tryProcessAlterPartition @ 3.4.0; KIP-497, KIP-704, KIP-841.
// Owned by the Controller, whose thread rule applies.
#pragma once
#include <atomic>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "core/broker/controller/controller_zk_client.h"
#include "core/broker/controller/log_comparison.h"
#include "core/broker/controller/request_batch.h"
#include "core/kafka/message/alter_partition.h"

namespace kz::broker {

// Whether an election may choose a leader outside the ISR.
enum class UncleanElection : uint8_t {
  kIfConfigured,  // only for an offline partition whose topic has unclean.leader.election.enable
  kAllowed,       // whatever the topic's configuration says
};

class PartitionStateMachine {
 public:
  // Gets the partitions that have a leader after a comparison of logs, which may have expanded their ISRs.
  using OnLogsCompared = std::function<Task<>(std::vector<TopicPartition>)>;
  PartitionStateMachine(const ControllerConfig& config, ControllerContext& context, ControllerZkClient& zk,
                        Executor& executor, ControllerEventManager& events, RequestBatch& batch,
                        LogComparison& comparison, std::function<bool()> unclean_by_default,
                        OnLogsCompared on_logs_compared)
      : config_(config),
        context_(context),
        zk_(zk),
        executor_(executor),
        events_(events),
        batch_(batch),
        comparison_(comparison),
        unclean_by_default_(std::move(unclean_by_default)),
        on_logs_compared_(std::move(on_logs_compared)) {}

  // Forgets the unfinished work of an earlier controller epoch.
  void reset();
  // Gives the first state to partitions that were just added to the context.
  Task<> create(std::vector<TopicPartition> partitions);
  // Marks a partition as online or offline, by a state that this controller has not written. Returns the replicas that
  // may get that state.
  std::vector<BrokerId> adopt_state(const TopicPartition& tp);
  Task<> reload_states(std::vector<TopicPartition> partitions);
  // Writes the changes to ZooKeeper and adds the control requests to the batch. Returns the partitions that had a
  // version conflict; the caller must reload them and plan again.
  Task<std::vector<TopicPartition>> write_states(std::vector<StateChange> changes, PartitionErrors& results);
  // Applies the ISRs that a leader proposes, and returns the partitions that the request names.
  Task<std::vector<TopicPartition>> alter_isrs(const kafka::AlterPartitionRequest& request, int16_t version,
                                               kafka::AlterPartitionResponse& response);

  // Tries to find leaders for the candidates that are new or offline.
  Task<> trigger_online_state_change(std::vector<TopicPartition> candidates);
  // Does not ask for log reports. A partition that needs them has the result kNeedsLogReports.
  Task<PartitionErrors> elect(std::vector<TopicPartition> partitions, ElectionKind kind, UncleanElection unclean,
                              const LogReports* reports = nullptr);
  struct RequestedElection {
    bool unclean = false;
    bool all = false;
    std::vector<TopicPartition> partitions;  // that have no result yet
    PartitionErrors results{};
    std::move_only_function<void(PartitionErrors)> done;
  };
  // These two continue in a later event if they need log reports.
  Task<> elect_offline(std::vector<TopicPartition> partitions);
  Task<> elect_requested(RequestedElection request, LogReports reports);
  // May be called from any thread.
  int64_t unclean_elections() const { return unclean_elections_.load(std::memory_order_relaxed); }

 private:
  Task<> initialize_partitions(std::vector<TopicPartition> partitions);
  Task<> adopt_states(std::vector<TopicPartition> partitions, ReplicaAge age);
  bool check_state_read(const ZkResult& read, const TopicPartition& tp);
  Task<> recover_unreadable_states();
  Task<std::set<std::string>> read_unclean_topics(std::set<std::string> topics);
  Task<> elect_offline(std::vector<TopicPartition> partitions, LogReports reports);

  const ControllerConfig& config_;
  ControllerContext& context_;
  ControllerZkClient& zk_;
  Executor& executor_;
  ControllerEventManager& events_;
  RequestBatch& batch_;
  LogComparison& comparison_;
  const std::function<bool()> unclean_by_default_;
  const OnLogsCompared on_logs_compared_;
  log::Logger log_ = config_.logger();
  log::Logger state_log_ = config_.state_change_logger();
  std::set<TopicPartition> unreadable_states_;  // reading their state znodes failed, and is retried later
  std::set<TopicPartition> comparing_;  // offline partitions whose replicas are being asked where their logs end
  std::atomic<int64_t> unclean_elections_{0};
};

}  // namespace kz::broker
