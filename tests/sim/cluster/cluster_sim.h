// Simulates a Kafka cluster from one seed: three brokers, one or three ZooKeeper servers, clients and faults. After the
// faults are healed, the run checks that:
// - with a round trip in the scenario, pending operations end while the producers keep writing;
// - all records are acknowledged within a time limit, and all replicas have the same log;
// - each producer's records appear in order, and exactly once unless records were lost or deleted;
// - transactions are atomic, and a read_committed consumer received exactly the committed records;
// - groups can fetch their committed offsets;
// - each group of the consumer protocol converges on a balanced assignment.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/admin.h"
#include "tests/sim/cluster/atomicity.h"
#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/faults.h"
#include "tests/sim/cluster/group_member.h"
#include "tests/sim/cluster/metadata_writer.h"
#include "tests/sim/cluster/probe.h"
#include "tests/sim/cluster/producer.h"
#include "tests/sim/cluster/reader.h"
#include "tests/sim/cluster/transactor.h"
#include "tests/sim/cluster/znode_editor.h"

namespace kz::sim {

class ClusterSim {
 public:
  ClusterSim(uint64_t seed, ClusterScenario scenario);
  ~ClusterSim();
  // Runs the simulation. Returns the first invariant violation, or nullopt.
  std::optional<std::string> run();
  // Sets the trace callback. With `logs`, the trace includes the servers' log lines.
  void on_trace(std::function<void(const std::string&)> line, bool logs = false);

  size_t committed() const { return committed_.size(); }
  size_t elections() const { return committed_.elections(); }
  size_t acknowledged() const;
  size_t transactions() const;  // with an outcome known to a client
  size_t late_writes() const;   // delayed until their transaction was ending
  size_t committed_offsets() const { return group_offsets_.acknowledged(); }  // by group members
  size_t ownership_periods() const { return owners_.periods(); }              // in groups of the consumer protocol
  size_t lossy_restarts() const { return faults_.lossy_restarts(); }
  size_t outages() const { return faults_.outages(); }
  size_t disk_faults() const { return faults_.disk_faults(); }
  size_t operations() const { return admin_->operations(); }
  size_t losses() const { return committed_.losses(); }  // elections after which no replica had some committed records
  size_t rare_faults() const { return faults_.rare_faults(); }  // hung disks, bad sectors and garbled fetches
  size_t probes() const { return probe_ ? probe_->responses() : 0; }
  size_t znode_edits() const { return editor_ ? editor_->edits() : 0; }
  size_t links_cut() const { return faults_.links_cut(); }
  size_t moved() const;                            // replica moves between log directories
  size_t compacted() const { return compacted_; }  // batches that compaction removed on the first replicas

 private:
  bool run_until(TimePoint end, const std::function<bool()>& done);  // returns false on timeout
  void run_for(Duration time);
  // Checks that no running broker returns to a controller that is older than one that it has followed.
  void check_controllers();
  bool violated() const { return committed_.violation() || order_.violation(); }
  // Waits until each partition has acknowledged a record that is sent from now on. Returns one that has not in time.
  std::optional<int32_t> await_new_records(Duration limit);
  // Checks that the cluster accepts records while one host is silent. The other checks of progress come after
  // healing, and the host's return makes the controller send every state again.
  void check_host_loss();
  // ZooKeeper with other data; see replaced_zookeeper.cc.
  void check_zookeeper_replacements();
  void check_replaced_zookeeper(int round);
  void await_writer();
  void await_rejoined_brokers();
  // Ends the faults and waits until the cluster is healthy and idle.
  void recover();
  void continue_without_abandoned();
  void decommission_abandoned();
  // Checks that the committed records in `directory`, which `owner` is about to delete, are also somewhere else.
  void check_deletion(SimBroker& owner, const TopicPartition& tp, const std::string& directory);
  // Progress under load; see progress.cc.
  void check_progress();
  void check_compaction();
  void check_moves();
  void check_reassignment(const std::vector<BrokerId>& target);
  void expect_within(Duration limit, const std::string& event, const std::function<bool()>& has_happened);
  void accept_loss(const TopicPartition& tp);
  void keep_repairing();
  void report_unsettled();
  // Restarts brokers that have exited, as a process supervisor would.
  void supervise();
  // Describes the first replica of the topic that lags, differs or has an open transaction.
  std::optional<std::string> unsettled_log(const char* topic) const;
  bool equal_logs(const char* topic) const { return !unsettled_log(topic); }
  // Describes the first group of the consumer protocol whose members differ in epoch, or lack a balanced assignment.
  std::optional<std::string> unsettled_group() const;
  void check_logs(const TopicPartition& tp);
  void check_exactly_once(const TopicPartition& tp);
  void check_transactions();
  // Checks that compaction retained the state of each producer.
  void check_repeats();
  // Checks that the consumer received exactly the committed values in the logs.
  void check_reader(const std::vector<TxnValues>& partitions);

  const ClusterScenario scenario_;
  const EnsembleScenario ensemble_;
  World world_;
  Network network_;
  CommittedHistory order_;  // of the ZooKeeper ensemble
  ZkView zk_{order_};
  Zxid followed_ = 0;                         // the id of kTopic is known as of this transaction
  std::map<int32_t, BrokerId> controllers_;   // by controller epoch
  std::map<BrokerId, int32_t> lowest_epoch_;  // that each broker's controller can have
  Committed committed_{scenario_};
  size_t compacted_ = 0;
  SimZooKeepers zookeepers_;
  SimBrokers brokers_;
  std::vector<std::unique_ptr<SimProducer>> producers_;
  std::vector<std::unique_ptr<SimTransactor>> transactors_;
  GroupOffsets group_offsets_;
  std::vector<std::unique_ptr<SimGroupMember>> members_;
  PartitionOwners owners_;
  std::vector<std::unique_ptr<SimConsumer>> consumers_;
  std::unique_ptr<SimReader> reader_;  // null without transactional producers
  std::unique_ptr<SimAdmin> admin_;
  std::unique_ptr<SimProbe> probe_;            // null unless the scenario has it
  std::unique_ptr<SimZnodeEditor> editor_;     // likewise
  std::unique_ptr<SimMetadataWriter> writer_;  // likewise
  ClusterFaults faults_;
};

}  // namespace kz::sim
