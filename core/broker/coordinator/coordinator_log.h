// What the coordinators of groups and of transactions have in common: their states are records of an internal topic,
// and who leads a partition of it is responsible for the keys that belong there. This class knows since when, reads the
// states back, and appends to them. Source: GroupMetadataManager.scala, TransactionStateManager.scala @ 3.4.0.
#pragma once
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/guarded.h"
#include "core/base/log.h"
#include "core/broker/coordinator/caller.h"
#include "core/broker/replica/replica_manager.h"
#include "core/kafka/record/batch.h"

namespace kz::broker {

// java.lang.String.hashCode of the UTF-16 form, made positive as Utils.abs does, modulo partitions.
int32_t coordinator_partition(std::string_view key, int32_t partitions);

// What coordinators answer when append() to their topic met `code`; other errors stay as they are.
kafka::ErrorCode coordinator_error(kafka::ErrorCode code);

// The time for which this broker is responsible for a partition, from loading it until another broker leads.
struct CoordinatorEpoch {
  CoordinatorEpoch(int32_t number, LeaderEpoch since) : partition(number), epoch(since) {}
  const int32_t partition;
  const LeaderEpoch epoch;  // with which it began: the coordinator's epoch in the markers of transactions
  std::atomic<bool> over{false};
};
using TenurePtr = std::shared_ptr<CoordinatorEpoch>;

// Thread-safe. Leadership changes come from one thread at a time.
class CoordinatorLog {
 public:
  // partitions: until the topic exists. Both references outlive the object; what comes later than a call runs on
  // `executor`.
  CoordinatorLog(std::string_view topic, int32_t partitions, ReplicaManager& replicas, Executor& executor);

  int32_t partition_of(std::string_view key) const;
  // kCoordinatorLoadInProgress, kNotCoordinator.
  KafkaResult<TenurePtr> tenure(int32_t partition) const;
  KafkaResult<TenurePtr> tenure_of(std::string_view key) const { return tenure(partition_of(key)); }
  bool loading() const;  // some partition

  // ---- leadership ----
  struct Gained {
    std::shared_ptr<Partition> partition;
    TenurePtr tenure;
  };
  // Partitions whose states are to be loaded. Until loaded(), their keys are answered with kCoordinatorLoadInProgress.
  // Those that read_back() has put off are among them again, whatever the change.
  std::vector<Gained> gain(const ReplicaManager::LeadershipChange& change);
  void loaded(const CoordinatorEpoch& tenure);
  // Partitions that are loading keep the names, for states that are not there yet to hear of them.
  void note_deleted(const std::vector<std::string>& topics);
  std::vector<std::string> deleted_while_loading(const CoordinatorEpoch& tenure) const;
  // Tenures that ended: they are over, and nothing of theirs is appended any more.
  std::vector<TenurePtr> lose(const ReplicaManager::LeadershipChange& change);

  // ---- records ----
  using Replay = std::function<void(const kafka::BatchView&, const kafka::RecordView&)>;
  // Every record of the log in order, control records included. skipped counts batches that cannot be decoded.
  // False: the log has, or may get, more than was read, which must not be served; loading is put off, or the tenure has
  // ended with the log's directory.
  bool read_back(const Gained& gained, int32_t buffer_bytes, size_t& skipped, const Replay& each);
  // Appends a batch for a key's state. done: once, in the caller's thread before the return, or else on the executor,
  // whose time it brings along; not at all when the topic is gone by then. kNotLeaderOrFollower: the tenure is over.
  using Appended = std::move_only_function<void(const AppendOutcome&, Caller)>;
  void append(const TenurePtr& tenure, Slice records, int16_t acks, Duration timeout, Caller from, Appended done);

 private:
  struct Owned {
    TenurePtr tenure;  // null: none
    bool loading = false;
    std::shared_ptr<Partition> put_off{};  // to be read again
    bool warned = false;
    std::vector<std::string> deleted_topics{};
  };
  Status replay(PartitionLog& log, int32_t buffer_bytes, size_t& skipped, const Replay& each) const;
  void put_off(const Gained& gained);

  const std::string_view topic_;
  const int32_t partitions_;
  ReplicaManager& replicas_;
  Executor& executor_;
  log::Logger log_{"state.change.logger"};
  Guarded<std::map<int32_t, Owned>> owned_;
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace kz::broker
