// ClusterSim: three brokers, one or three ZooKeeper servers, producers and faults of one seed. At the end
// everything is mended: all records must be acknowledged within a bound, every replica must have the same log, and in
// it each producer's records once and in order; of transactions every partition has the same, and a reader got no
// more and no less; groups find their committed offsets.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/atomicity.h"
#include "tests/sim/cluster/faults.h"
#include "tests/sim/cluster/group_member.h"
#include "tests/sim/cluster/overwritten.h"
#include "tests/sim/cluster/producer.h"
#include "tests/sim/cluster/reader.h"
#include "tests/sim/cluster/transactor.h"

namespace kz::sim {

class ClusterSim {
 public:
  ClusterSim(uint64_t seed, ClusterScenario scenario);
  ~ClusterSim();
  // The first broken promise, or nullopt.
  std::optional<std::string> run();
  // logs: the programs' own, too.
  void on_trace(std::function<void(const std::string&)> line, bool logs = false);

  size_t committed() const { return committed_.size(); }
  size_t elections() const { return committed_.elections(); }
  size_t acknowledged() const;
  size_t transactions() const;                                                // whose end somebody was told
  size_t committed_offsets() const { return group_offsets_.acknowledged(); }  // by members of groups
  size_t lossy_restarts() const { return faults_.lossy_restarts(); }
  // The run ended early, see ClusterFaults::beyond_guarantee().
  bool beyond_guarantee() const { return faults_.beyond_guarantee(); }
  size_t links_cut() const { return faults_.links_cut(); }
  size_t moved() const;                            // replicas, between log directories
  size_t compacted() const { return compacted_; }  // records that one broker no longer has at the end

 private:
  bool turn_until(TimePoint end, const std::function<bool()>& done);  // false: the time is over
  // A broker that ended by itself is started again, as its supervisor would.
  void supervise();
  // The first replica of the topic that lags, differs or has an open transaction.
  std::optional<std::string> unsettled_log(const char* topic) const;
  bool equal_logs(const char* topic) const { return !unsettled_log(topic); }
  void check_end();
  void check_transactions();
  // Where compaction took records away: what has to be left, and that no producer is forgotten with them.
  void check_overwritten();
  void check_repeats();
  // What it was given is what stands in the logs.
  void check_reader(const std::vector<TxnValues>& partitions);

  const ClusterScenario scenario_;
  const EnsembleScenario ensemble_;
  World world_;
  Network network_;
  Order order_;  // of ZooKeeper's transactions
  Committed committed_;
  Overwritten overwritten_;
  size_t compacted_ = 0;
  SimZooKeepers zookeepers_;
  SimBrokers brokers_;
  std::vector<std::unique_ptr<SimProducer>> producers_;
  std::vector<std::unique_ptr<SimTransactor>> transactors_;
  GroupOffsets group_offsets_;
  std::vector<std::unique_ptr<SimGroupMember>> members_;
  std::unique_ptr<SimReader> reader_;  // where there are transactors
  ClusterFaults faults_;
};

}  // namespace kz::sim
