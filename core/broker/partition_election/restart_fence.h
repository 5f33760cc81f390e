// RestartFence: what a starting broker does about the state of its partitions before it registers.
//
// A controller removes a failed broker from its ISRs when it sees the registration disappear. kz can restart before any
// controller has noticed, for example when the broker was the controller itself. Apache's controller would then find
// the broker registered and in sync, and let it lead with a log that may have lost records. The broker therefore waits
// until a controller has handled its failure, as a JVM's slow start does.
//
// The fence never changes an ISR. It writes only if ZooKeeper is older than the logs, as after a restore from a backup:
// leader epochs and producer ids must not be used twice, whichever implementation the controller is.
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
#include "core/broker/zk/zk_batch.h"
#include "core/ports/log.h"

namespace kz::broker {

class RestartFence {
 public:
  // `logs` must be loaded. All references outlive the object. Destroying the object cancels run().
  RestartFence(BrokerId self, const LogStore& logs, ZkPort& zk, Executor& executor);

  // Call only while no broker is registered with this id. Waits at most `wait_max` for a controller. Calls `done` once.
  void run(Duration wait_max, std::move_only_function<void(Fallible<void>)> done);

 private:
  struct Replica {
    std::shared_ptr<PartitionLog> log;  // null unless its topic id is the topic's
    bool replicated = false;
  };

  Task<> run_steps(Duration wait_max, std::move_only_function<void(Fallible<void>)> done);
  Task<Fallible<void>> find_replicas();
  Task<Fallible<void>> resolve_pending(bool may_wait);
  Fallible<void> check_read(const ZkResult& result) const;

  const BrokerId self_;
  const LogStore& logs_;
  ZkPort& zk_;
  Executor& executor_;
  log::Logger log_;
  std::map<TopicPartition, Replica> pending_;  // not decided yet
  std::set<TopicPartition> epoch_raised_;
  Task<> task_;
};

}  // namespace kz::broker
