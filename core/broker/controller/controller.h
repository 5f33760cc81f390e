// The controller of a ZooKeeper-mode cluster: elected by the ZooKeeper multi, fenced by /controller_epoch, it turns
// znodes into leadership and tells the brokers. What is decided stands in *_plans.h; the steps here read, plan, write
// and tell. Source: KafkaController.scala, ZkPartitionStateMachine, ZkReplicaStateMachine, TopicDeletionManager.scala
// @ 3.4.0.
// Thread rule: everything on the executor of its ZooKeeper session, but for what says "any thread". One event is
// processed at a time; one whose session or controller epoch has passed is cut off where it waits.
#pragma once
#include <atomic>
#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/base/task.h"
#include "core/broker/controller/cluster_plans.h"
#include "core/broker/controller/context.h"
#include "core/broker/controller/control_requests.h"
#include "core/broker/controller/partition_plans.h"
#include "core/broker/controller/reassignment_plans.h"
#include "core/broker/controller/request_batch.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_port.h"
#include "core/kafka/error.h"
#include "core/kafka/message/alter_partition.h"

namespace kz::broker {

// Plain values; the composition fills them from server.properties and inter.broker.protocol.version.
struct ControllerConfig {
  BrokerId broker_id = 0;
  std::string inter_broker_listener = "PLAINTEXT";
  bool delete_topic_enable = true;
  bool auto_leader_rebalance_enable = true;
  int32_t leader_imbalance_per_broker_percentage = 10;
  int64_t leader_imbalance_check_interval_ms = 300'000;
  bool uses_topic_ids = true;       // 2.8-IV0 and later
  bool uses_features = true;        // 2.7-IV0 and later: /feature is enabled
  bool feature_min_levels = false;  // before 3.3: /feature version 1
  bool supports_recovery = true;    // 3.2-IV0 and later (KIP-704)
  bool writes_kraft_epoch = true;   // 3.4: /controller version 2
};

class Controller final : private ZkPort::Listener {
 public:
  // Whom the controller tells; each call comes from the executor, never from inside a step.
  struct Host {
    BrokerChannelFactory channels;
    // Registers this broker again after its session expired, before the new election. false: it must not stand for
    // election, as another broker has its id now.
    std::function<void(std::move_only_function<void(bool)> done)> reregister;
    // It has become able to serve or has resigned.
    std::function<void(bool active)> on_active_changed;
    // A topic's last znode is gone, or its deletion cannot go on for now.
    std::function<void()> on_deletion;
    // The one question, asked inside a step: unclean.leader.election.enable of topics without a value of their own,
    // which changes while brokers run. Empty: false.
    std::function<bool()> unclean_by_default;
  };
  // All outlive the controller.
  Controller(ControllerConfig config, ZkPort& zk, Executor& executor, Rng& rng, Host host);
  ~Controller() override;
  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;

  void startup();
  // Resigns in memory (the session's end removes /controller).
  void shutdown();

  // Any thread.
  bool active() const { return active_.load(std::memory_order_acquire); }
  bool ready() const { return ready_.load(std::memory_order_acquire); }
  BrokerId active_controller() const { return active_controller_.load(std::memory_order_acquire); }
  int32_t epoch() const { return epoch_.load(std::memory_order_acquire); }
  // Leaders that were not in sync and lost what others had, since the start.
  int64_t unclean_elections() const { return unclean_elections_.load(std::memory_order_relaxed); }
  // These are answered also when the controller resigns meanwhile: kNotController.
  // Moves leaders away from a broker; the partitions that it still leads (KIP-143 drain).
  using ShutdownDone = std::move_only_function<void(kafka::ErrorCode, std::vector<TopicPartition>)>;
  void controlled_shutdown(BrokerId id, int64_t broker_epoch, ShutdownDone done);
  // ElectLeaders (KIP-460). unclean: only partitions without a leader. all: instead of `partitions`.
  using ElectDone = std::move_only_function<void(PartitionErrors)>;
  void elect_leaders(bool unclean, std::vector<TopicPartition> partitions, bool all, ElectDone done);
  // AlterPartitionReassignments (KIP-455): answered when the moves have begun. nullopt: this is not the controller.
  using ReassignDone = std::move_only_function<void(std::optional<ReassignmentErrors>)>;
  void alter_reassignments(WantedReplicas wanted, ReassignDone done);
  // A leader's other ISR, fenced by the version of the state's znode (KIP-497). version: of the request, also where its
  // leader is of this process.
  using AlterDone = std::move_only_function<void(kafka::AlterPartitionResponse)>;
  void alter_partitions(kafka::AlterPartitionRequest request, int16_t version, AlterDone done);
  // A block of producer ids for a broker that takes none from ZooKeeper itself (KIP-730).
  using ProducerIdsDone = std::move_only_function<void(std::expected<ProducerIdBlock, kafka::ErrorCode>)>;
  void allocate_producer_ids(BrokerId id, int64_t broker_epoch, ProducerIdsDone done);
  // unclean.leader.election.enable became true for a topic (empty: by default).
  void unclean_election_enabled(std::string topic);

  // Executor thread: whether a topic is waiting to be deleted; the state for tests and admin calls.
  const ControllerContext& context() const { return context_; }

 private:
  using Results = std::vector<ZkResult>;
  using OpResults = std::vector<ZkOpResult>;

  // -- event loop (controller.cc)
  struct Event {
    std::string key;  // a queued event with the same non-empty key makes a second one needless
    std::move_only_function<Task<>()> run;
    bool needs_active = false;
  };
  void enqueue(Event event);
  void run_queue();
  Task<> process(Event event);
  // Ends the event under way, wherever it waits. Never from inside one of its steps.
  void cut();
  void post(std::move_only_function<void()> work);
  void on_watch(ZkWatch what, const std::string& path) override;
  void on_session_expired() override;
  void on_session_ready() override;

  // -- ZooKeeper for the event under way (controller.cc). An answer that says that the session is over cuts it off.
  Future<Results> ask(std::vector<ZkRequest> requests);
  Future<ZkResult> ask_one(ZkRequest request);
  // Each op in a multi with the epoch check. One result an op; a failed check resigns and cuts the event off.
  Future<OpResults> write(std::vector<ZkOp> ops);
  // The pause before another try, of which there were `tries`: 10 ms, 20 ms and so on, at most a second.
  Future<bool> back_off(int tries);
  bool lost_session(const Results& results);

  // -- reads that fail (failed_reads.cc). Such a read says nothing about the znode, and has set no watch.
  // False if the read failed: the failure is logged, and `retry` is enqueued after a pause, once for each key.
  bool check_read(const ZkResult& read, Event retry);
  // The same; the retry is the event that the watch on `path` would cause.
  bool check_read(const ZkResult& read, const std::string& path, ZkWatch what);
  bool check_listing(const ZkResult& list) { return check_read(list, list.path, ZkWatch::kChildrenChanged); }
  // The same for the state znode of a partition.
  bool check_state_read(const ZkResult& read, const TopicPartition& tp);
  Task<> recover_unreadable_states();

  // -- election (election.cc)
  Task<> stand_for_election();
  Task<> register_again();
  Task<> watch_controller();
  Task<> controller_changed(bool gone);
  Task<> elect();
  Task<> try_become(int32_t epoch, int32_t version);
  Task<> won(int32_t epoch, int32_t version);
  void resign(const char* why);

  // -- failover (failover.cc)
  Task<> failover();
  Task<> setup_feature();
  Task<> load();
  Task<> load_topics();
  Task<> load_states();
  Task<> start_machines();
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
  void add_channel(const BrokerNode& node);
  Task<> do_controlled_shutdown(BrokerId id, int64_t broker_epoch, ShutdownDone done);

  // -- orders to brokers and what they answer (orders.cc)
  void send(BrokerId broker, ControlRequest request);
  Task<> on_leader_and_isr_response(BrokerId broker, LeadershipResult result);
  Task<> on_stop_replica_response(BrokerId broker, LeadershipResult result, std::vector<TopicPartition> asked);

  // -- partition and replica states (states.cc, alter_partition.cc)
  Task<> initialize_partitions(std::vector<TopicPartition> partitions);
  // Leadership that is in ZooKeeper already is taken over as it stands.
  Task<> adopt_states(std::vector<TopicPartition> partitions);
  Task<PartitionErrors> elect_partitions(std::vector<TopicPartition> partitions, ElectionKind kind, bool unclean);
  Task<std::set<std::string>> read_unclean_topics(std::set<std::string> topics);
  void count_unclean(const std::vector<StateChange>& changes);
  Task<> elect_offline_of(std::vector<TopicPartition> partitions);
  Task<> trigger_online_of(std::vector<TopicPartition> candidates);
  void replicas_online(const std::vector<PartitionReplica>& replicas);
  Task<> replicas_offline(std::vector<PartitionReplica> replicas);
  // Writes the changes and tells the brokers. Partitions that another writer changed meanwhile come back, for a plan
  // from what they are now.
  Task<std::vector<TopicPartition>> carry_out(std::vector<StateChange> changes, PartitionErrors& results);
  // The states as they are in ZooKeeper now.
  Task<> reread(std::vector<TopicPartition> partitions);
  Task<> do_alter_partitions(kafka::AlterPartitionRequest request, int16_t version, AlterDone done);

  // -- producer ids (allocate_producer_ids.cc)
  Task<> do_allocate_producer_ids(BrokerId id, int64_t broker_epoch, ProducerIdsDone done);

  // -- moving replicas (reassignment.cc)
  Task<> do_alter_reassignments(WantedReplicas wanted, ReassignDone done);
  Task<ZkResult> read_reassignment_node();
  Task<> process_reassignment_node();
  Task<> unlist_reassignments(std::vector<TopicPartition> partitions, bool replaced);
  // Begins moves, or goes on with them, and ends those that have nothing to wait for.
  Task<ReassignmentErrors> reassign(Assigned next);
  Task<> resume_reassignments(std::vector<TopicPartition> partitions);
  // Ends the moves of those that have all wanted replicas in sync.
  Task<> complete_reassignments(std::vector<TopicPartition> candidates);
  Task<> finish_reassignments(std::vector<TopicPartition> partitions);
  Task<ReassignmentErrors> store_assignments(Assigned next);
  // Tells all replicas the assignment in force.
  Task<> renew_leader_epochs(std::vector<TopicPartition> partitions);
  // Takes them out of the ISR, stops them and deletes their logs.
  Task<> delete_replicas(std::vector<PartitionReplica> replicas);

  // -- topics (topics.cc, deletion.cc)
  Task<> process_topic_change();
  Task<> process_partition_change(std::string topic);
  Task<> new_partitions(std::vector<TopicPartition> partitions);
  Task<> take_topics(std::vector<std::string> names, Results nodes);
  Task<> process_topic_deletion();
  Task<> process_preferred_election();
  Task<> do_elect_leaders(bool unclean, std::vector<TopicPartition> partitions, bool all, ElectDone done);
  Task<> resume_deletions();
  Task<> resume_deletion_of(std::vector<std::string> topics);
  Task<> start_deletion(std::vector<std::string> topics);
  Task<> complete_deletion(std::string topic);
  void halt_deletion(const std::vector<std::string>& topics, const char* why);
  void tell_of_deletion();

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
  std::deque<Event> queue_;
  Task<> event_;  // under way
  uint64_t event_id_ = 0;
  bool stopped_ = false;
  TimerId rebalance_timer_ = 0;
  std::set<std::string> pending_rereads_;  // keys of the events that check_read has scheduled
  std::atomic<bool> active_{false};
  std::atomic<bool> ready_{false};
  std::atomic<BrokerId> active_controller_{-1};
  std::atomic<int32_t> epoch_{0};
  std::atomic<int64_t> unclean_elections_{0};
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace kz::broker
