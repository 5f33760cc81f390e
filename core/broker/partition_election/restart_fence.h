// RestartFence: what a starting broker does about the state of its partitions before it registers.
//
// A controller removes a failed broker from its ISRs when it sees the registration disappear. kz can restart before any
// controller has noticed, for example when the broker was the controller itself. Apache's controller would then find
// the broker registered and in sync, and let it lead with a log that may have lost records. The broker therefore waits
// until a controller has handled its failure, as a JVM's slow start does.
//
// The fence never changes an ISR. It writes a partition's state in two cases:
// - ZooKeeper is older than the logs, as after a restore from a backup. Leader epochs and producer ids must not be used
//   twice, whichever implementation the controller is.
// - The broker is in the ISR and has lost the log (disk_evidence.h). The state keeps that fact for later starts.
//
// Thread rule: the executor of the ZooKeeper session.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>

#include "core/base/executor.h"
#include "core/base/failure.h"
#include "core/base/log.h"
#include "core/base/task.h"
#include "core/broker/partition_election/disk_evidence.h"
#include "core/broker/zk/zk_batch.h"
#include "core/ports/log.h"

namespace kz::broker {

class RestartFence {
 public:
  // `logs` must be loaded. All references outlive the object. Destroying the object cancels run().
  RestartFence(BrokerId self, const LogStore& logs, ZkPort& zk, Executor& executor);

  // Call before the first run().
  void set_evidence(DiskEvidence disks) { disks_ = std::move(disks); }
  // Call only while no broker is registered with this id. Waits at most `wait_max` for a controller. Calls `done` once.
  void run(Duration wait_max, std::move_only_function<void(Fallible<void>)> done);
  // After run(): the partitions in whose ISR this broker is, although it has lost their logs.
  const std::set<TopicPartition>& lost() const { return lost_; }

 private:
  struct Replica {
    std::shared_ptr<PartitionLog> log;  // null unless its topic id is the topic's
    bool replicated = false;
    bool missing = false;  // no directory has a log of that name
  };

  Task<> run_steps(Duration wait_max, std::move_only_function<void(Fallible<void>)> done);
  Task<> store_directory_ids(ZkResult stored);
  Task<Fallible<void>> find_replicas();
  Task<Fallible<void>> resolve_pending(bool may_wait);
  Fallible<void> check_read(const ZkResult& result);

  const BrokerId self_;
  const LogStore& logs_;
  ZkPort& zk_;
  Executor& executor_;
  log::Logger log_;
  std::map<TopicPartition, Replica> pending_;  // not decided yet
  std::set<TopicPartition> epoch_raised_;
  DiskEvidence disks_;
  bool lost_directory_ = false;
  bool read_everything_ = true;
  std::set<TopicPartition> lost_;
  Task<> task_;
};

}  // namespace kz::broker
