// The controller of a ZooKeeper-mode cluster. It watches the cluster's znodes, elects partition leaders and sends
// control requests to the brokers. A broker becomes the controller by creating /controller; the version of
// /controller_epoch fences the writes of former controllers.
// Decisions are made by the pure functions in *_plans.h. The event handlers here read from ZooKeeper, call those
// functions, write the result and notify the brokers.
// Source: KafkaController.scala, ZkPartitionStateMachine, ZkReplicaStateMachine, TopicDeletionManager.scala @ 3.4.0.
// Thread rule: runs on the executor of its ZooKeeper session, except where marked "any thread". Events are processed
// one at a time. An event is aborted at its current suspension point when the session or the controller epoch ends.
#pragma once
#include <atomic>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/guarded.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/base/task.h"
#include "core/broker/controller/cluster_plans.h"
#include "core/broker/controller/context.h"
#include "core/broker/controller/control_requests.h"
#include "core/broker/controller/event_manager.h"
#include "core/broker/controller/partition_plans.h"
#include "core/broker/controller/reassignment_plans.h"
#include "core/broker/controller/request_batch.h"
#include "core/broker/metrics/event_timer.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_port.h"
#include "core/kafka/error.h"
#include "core/kafka/message/alter_partition.h"

namespace kz::broker {

// Derived from server.properties and inter.broker.protocol.version.
struct ControllerConfig {
  BrokerId broker_id = 0;
  std::string inter_broker_listener = "PLAINTEXT";
  bool delete_topic_enable = true;
  bool auto_leader_rebalance_enable = true;
  int32_t leader_imbalance_per_broker_percentage = 10;
  int64_t leader_imbalance_check_interval_ms = 300'000;
  int64_t leader_election_wait_ms = 18'000;  // -1 for no limit
  bool uses_topic_ids = true;                // 2.8-IV0 and later
  bool uses_features = true;                 // 2.7-IV0 and later: /feature is enabled
  bool feature_min_levels = false;           // before 3.3: /feature version 1
  bool supports_recovery = true;             // 3.2-IV0 and later (KIP-704)
  bool writes_kraft_epoch = true;            // 3.4: /controller version 2
};

class Controller final : private ZkPort::Listener {
 public:
  // Callbacks into the broker that hosts the controller. All run on the executor.
  struct Host {
    BrokerChannelFactory channels;
    // Registers this broker again after a session expiration, before the controller election. `done` gets false if
    // another broker now has this id; this broker then does not take part in the election.
    std::function<void(std::move_only_function<void(bool)> done)> reregister;
    // Called when the controller has finished its failover or has resigned. Never called from inside an event.
    std::function<void(bool active)> on_active_changed;
    // Called when a topic deletion has completed or is blocked. Never called from inside an event.
    std::function<void()> on_deletion;
    // Returns the current cluster-wide default of unclean.leader.election.enable; false if the callback is not set.
    // Called from inside an event.
    std::function<bool()> unclean_by_default;
  };
  // All references must outlive the controller.
  Controller(ControllerConfig config, ZkPort& zk, Executor& executor, Rng& rng, Host host);
  ~Controller() override;
  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;

  void startup();
  // Resigns in memory only. Closing the session removes /controller.
  void shutdown();

  // May be called from any thread.
  bool active() const { return active_.load(std::memory_order_acquire); }
  bool ready() const { return ready_.load(std::memory_order_acquire); }
  BrokerId active_controller() const { return active_controller_.load(std::memory_order_acquire); }
  int32_t epoch() const { return epoch_.load(std::memory_order_acquire); }
  // Number of leaders elected without an ISR member since this broker started.
  int64_t unclean_elections() const { return unclean_elections_.load(std::memory_order_relaxed); }
  // How long the controller took to handle brokers that started or failed, which includes the leader elections.
  EventTimes broker_changes() const { return broker_changes_.times(); }
  // How much longer an offline partition waits for replicas: -1 if it does not, and INT64_MAX if there is no limit.
  int64_t election_wait_ms(const TopicPartition& tp, Now now) const;
  // Moves leadership away from a broker that is shutting down. `done` gets the partitions that the broker still leads.
  // controlled_shutdown(), alter_partitions() and allocate_producer_ids() complete with kNotController if the
  // controller resigns first.
  using ShutdownDone = std::move_only_function<void(kafka::ErrorCode, std::vector<TopicPartition>)>;
  void controlled_shutdown(BrokerId id, int64_t broker_epoch, ShutdownDone done);
  // ElectLeaders (KIP-460). unclean: elect only for partitions without a leader. all: ignore `partitions` and use all.
  using ElectDone = std::move_only_function<void(PartitionErrors)>;
  void elect_leaders(bool unclean, std::vector<TopicPartition> partitions, bool all, ElectDone done);
  // AlterPartitionReassignments (KIP-455). `done` runs when the reassignments have started, or gets nullopt if this
  // broker is not the controller.
  using ReassignDone = std::move_only_function<void(std::optional<ReassignmentErrors>)>;
  void alter_reassignments(ReassignmentTargets targets, ReassignDone done);
  // AlterPartition (KIP-497): changes ISRs, fenced by the version of each state znode. `version` is the request's API
  // version; a leader in this process must pass one too.
  using AlterDone = std::move_only_function<void(kafka::AlterPartitionResponse)>;
  void alter_partitions(kafka::AlterPartitionRequest request, int16_t version, AlterDone done);
  // AllocateProducerIds (KIP-730): claims a block of producer ids in ZooKeeper on behalf of a broker.
  using ProducerIdsDone = std::move_only_function<void(std::expected<zkdata::ProducerIdBlock, kafka::ErrorCode>)>;
  void allocate_producer_ids(BrokerId id, int64_t broker_epoch, ProducerIdsDone done);
  // Call when unclean.leader.election.enable becomes true for `topic`, or for the cluster if `topic` is empty.
  void unclean_election_enabled(std::string topic);

  // For administrative requests and tests. Call on the executor.
  const ControllerContext& context() const { return context_; }

 private:
  using Results = std::vector<ZkResult>;
  using OpResults = std::vector<ZkOpResult>;

  using Event = ControllerEventManager::Event;

  // -- event dispatch (controller.cc)
  void enqueue(Event event) { events_.enqueue(std::move(event)); }
  void post(std::move_only_function<void()> work);
  void on_watch(ZkWatch what, const std::string& path) override;
  void on_session_expired() override;
  void on_session_ready() override;

  // -- ZooKeeper access for the current event (controller.cc). The event is aborted if the session has ended.
  Future<Results> zk_batch(std::vector<ZkRequest> requests);
  Future<ZkResult> zk_call(ZkRequest request);
  // Runs each op in its own multi with a controller epoch check, and returns one result per op. If the check fails, the
  // controller resigns and the event is aborted.
  Future<OpResults> write(std::vector<ZkOp> ops);
  // Waits before a retry: 10 ms after the first attempt, doubling up to one second.
  Future<bool> back_off(int tries);
  bool lost_session(const Results& results);

  // -- failed reads (failed_reads.cc). A failed read gives no information about the znode and sets no watch.
  // Returns false if the read failed. It then logs the failure and enqueues `retry` after a delay, once per key.
  bool check_read(const ZkResult& read, Event retry);
  // As above, but the retry is the event that a watch on `path` would trigger.
  bool check_read(const ZkResult& read, const std::string& path, ZkWatch what);
  bool check_listing(const ZkResult& list) { return check_read(list, list.path, ZkWatch::kChildrenChanged); }
  // As above, for the state znode of a partition.
  bool check_state_read(const ZkResult& read, const TopicPartition& tp);
  Task<> recover_unreadable_states();

  // -- controller election (controller_election.cc)
  Task<> run_for_controller();
  Task<> register_again();
  Task<> watch_controller();
  Task<> controller_changed();
  Task<> elect();
  Task<> try_register_controller(int32_t epoch, int32_t version);
  Task<> on_elected(int32_t epoch, int32_t version);
  void resign(const char* reason);

  // -- failover (failover.cc)
  Task<> failover();
  Task<> setup_feature();
  Task<> load();
  Task<> load_topics();
  Task<> load_states();
  Task<> start_state_machines();
  Task<> delete_children(const char* parent, std::vector<std::string> names);
  void schedule_rebalance(Duration delay);
  Task<> auto_rebalance();

  // -- brokers (brokers.cc)
  Task<BrokerNodes> read_brokers(std::vector<std::string> ids);
  Task<> process_broker_change();
  Task<> process_broker_modified(BrokerId id);
  Task<> on_broker_startup(std::vector<BrokerId> brokers);
  Task<> on_broker_failure(std::vector<BrokerId> brokers);
  Task<> on_replicas_offline(std::vector<PartitionReplica> replicas);
  Task<> process_log_dir_events();
  Task<> process_isr_changes();
  void add_channel(const zkdata::BrokerNode& node);
  Task<> do_controlled_shutdown(BrokerId id, int64_t broker_epoch, ShutdownDone done);

  // -- control requests and their responses (control_responses.cc)
  void send(BrokerId broker, ControlRequest request);
  Task<> on_leader_and_isr_response(BrokerId broker, LeadershipResult result);
  Task<> on_stop_replica_response(BrokerId broker, LeadershipResult result, std::vector<TopicPartition> requested);

  // -- partition and replica state machines (state_machines.cc, alter_partition.cc)
  Task<> initialize_partitions(std::vector<TopicPartition> partitions);
  // Adopts the leader and ISR of new partitions whose state znodes already exist.
  Task<> adopt_states(std::vector<TopicPartition> partitions);
  // Marks a partition as online or offline, by a state that this controller has not written. Returns the replicas that
  // may get that state.
  std::vector<BrokerId> adopt_state(const TopicPartition& tp);
  Task<PartitionErrors> elect_partitions(std::vector<TopicPartition> partitions, ElectionKind kind, bool unclean,
                                         const LogReports* reports = nullptr);
  Task<std::set<std::string>> read_unclean_topics(std::set<std::string> topics);
  Task<> trigger_online_state_change(std::vector<TopicPartition> candidates);
  void replicas_online(const std::vector<PartitionReplica>& replicas);
  Task<> replicas_offline(std::vector<PartitionReplica> replicas);
  // Writes the changes to ZooKeeper and adds the control requests to the batch. Returns the partitions that had a
  // version conflict; the caller must reload them and plan again.
  Task<std::vector<TopicPartition>> write_states(std::vector<StateChange> changes, PartitionErrors& results);
  // Reloads the partition states from ZooKeeper.
  Task<> reload_states(std::vector<TopicPartition> partitions);
  Task<> do_alter_partitions(kafka::AlterPartitionRequest request, int16_t version, AlterDone done);

  // -- elections that may compare the replicas' logs (log_comparison.cc)
  struct RequestedElection {
    bool unclean = false;
    bool all = false;
    std::vector<TopicPartition> partitions;  // that have no result yet
    PartitionErrors results;
    ElectDone done;
  };
  Task<> do_elect_leaders(RequestedElection request, LogReports reports);
  Task<> elect_offline_partitions(std::vector<TopicPartition> partitions);
  Task<> elect_offline_partitions(std::vector<TopicPartition> partitions, LogReports reports);
  // After `delay`, asks the running replicas where their logs end. `next` runs as a new event when all have responded
  // or failed, or after a timeout. It is dropped if the controller resigns.
  using WithReports = std::move_only_function<Task<>(LogReports)>;
  void collect_log_reports(const std::vector<TopicPartition>& partitions, Duration delay, WithReports next);
  void request_log_reports(const std::vector<TopicPartition>& partitions, WithReports next);
  // Publishes the waits of these partitions, and elects again when the first of them ends.
  void track_waits(const PartitionErrors& results);
  void elect_at(int64_t wall_ms, std::vector<TopicPartition> partitions);

  // -- producer ids (allocate_producer_ids.cc)
  Task<> do_allocate_producer_ids(BrokerId id, int64_t broker_epoch, ProducerIdsDone done);

  // -- partition reassignment (reassignment.cc)
  Task<> do_alter_reassignments(ReassignmentTargets targets, ReassignDone done);
  Task<ZkResult> read_reassignment_node();
  Task<> process_reassignment_node();
  Task<> unlist_reassignments(std::vector<TopicPartition> partitions, bool replaced);
  // Starts or resumes reassignments, and completes those whose target replicas are already in sync.
  Task<ReassignmentErrors> reassign(PartitionAssignments next);
  Task<> resume_reassignments(std::vector<TopicPartition> partitions);
  // Completes the reassignments whose target replicas are all in sync.
  Task<> complete_reassignments(std::vector<TopicPartition> candidates);
  Task<> finish_reassignments(std::vector<TopicPartition> partitions);
  Task<ReassignmentErrors> store_assignments(PartitionAssignments next);
  // Bumps the leader epochs in order to send the current assignment to all replicas.
  Task<> renew_leader_epochs(std::vector<TopicPartition> partitions);
  // Removes the replicas from the ISR, stops them and deletes their logs.
  Task<> delete_replicas(std::vector<PartitionReplica> replicas);

  // -- topics (topics.cc, deletion.cc)
  Task<> process_topic_change();
  Task<> process_partition_change(std::string topic);
  Task<> new_partitions(std::vector<TopicPartition> partitions);
  Task<> add_topics(std::vector<std::string> names, Results nodes);
  Task<> process_topic_deletion();
  Task<> process_preferred_election();
  Task<> resume_deletions();
  Task<> resume_deletion_of(std::vector<std::string> topics);
  Task<> start_deletion(std::vector<std::string> topics);
  Task<> complete_deletion(std::string topic);
  void halt_deletion(const std::vector<std::string>& topics, const char* reason);
  void notify_deletion();

  const ControllerConfig config_;
  ZkPort& zk_;
  Executor& executor_;
  Rng& rng_;
  const Host host_;
  log::Logger log_;
  log::Logger state_log_;
  ControllerContext context_;
  RequestBatch batch_;
  std::map<BrokerId, std::unique_ptr<BrokerChannel>> channels_;
  ControllerEventManager events_;
  TimerId rebalance_timer_ = 0;
  std::set<std::string> pending_rereads_;  // keys of the events that check_read has scheduled
  std::atomic<bool> active_{false};
  std::atomic<bool> ready_{false};
  std::atomic<BrokerId> active_controller_{-1};
  std::atomic<int32_t> epoch_{0};
  std::atomic<int64_t> unclean_elections_{0};
  Guarded<std::map<TopicPartition, int64_t>> waits_;  // wait_until_ms of the offline partitions, for other threads
  EventTimer broker_changes_;
  Lifetime lifetime_;
};

}  // namespace kz::broker
