// The internal topic in which a group or transaction coordinator stores its state. The leader of a partition is the
// coordinator for all keys that hash to it. This class tracks election and resignation, replays a partition's records
// and appends new ones. Source: GroupMetadataManager.scala, TransactionStateManager.scala @ 3.4.0.
#pragma once
#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/guarded.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/broker/coordinator_runtime/caller.h"
#include "core/broker/replica/replica_manager.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/record/batch.h"

namespace kz::broker {

using kafka::coordinator_partition;

// Maps an append error to the error that a coordinator returns to clients. Other codes are returned unchanged.
kafka::ErrorCode coordinator_error(kafka::ErrorCode code);

// One period in which this broker is the coordinator for a partition, from election to resignation.
struct CoordinatorEpoch {
  CoordinatorEpoch(int32_t number, LeaderEpoch since) : partition(number), epoch(since) {}
  const int32_t partition;
  // The partition's latest leader epoch. Transaction markers carry it as the coordinator epoch. The one at the election
  // would be fenced forever if another broker has led in between, and this broker has missed that change.
  std::atomic<LeaderEpoch> epoch;
  std::atomic<bool> resigned{false};
};
using CoordinatorEpochPtr = std::shared_ptr<CoordinatorEpoch>;

// Thread-safe. Leadership changes come from one thread at a time.
class CoordinatorLog {
 public:
  using Job = std::move_only_function<void()>;
  // Runs a job on a thread that may wait for the disk of the log directory `directory`, which is empty if the job reads
  // no files. If there is no such function, jobs run inline.
  using Run = std::function<void(const std::string& directory, Job job)>;

  // `partitions` is the partition count to assume until the topic exists. `replicas` must outlive the object.
  CoordinatorLog(std::string_view topic, int32_t partitions, ReplicaManager& replicas, Run run = {});

  int32_t partition_of(std::string_view key) const;
  // Returns the partition's current coordinator epoch, or kCoordinatorLoadInProgress or kNotCoordinator.
  KafkaResult<CoordinatorEpochPtr> coordinator_epoch(int32_t partition) const;
  KafkaResult<CoordinatorEpochPtr> coordinator_epoch_of(std::string_view key) const {
    return coordinator_epoch(partition_of(key));
  }
  bool loading() const;  // whether any partition is being loaded

  // ---- leadership ----
  struct ElectedPartition {
    std::shared_ptr<Partition> partition;
    CoordinatorEpochPtr coordinator_epoch;
  };
  // Returns the partitions to load: the newly led ones and any whose load was deferred. Until loaded() is called,
  // requests for their keys fail with kCoordinatorLoadInProgress.
  std::vector<ElectedPartition> on_election(const ReplicaManager::LeadershipChange& change);
  void loaded(const CoordinatorEpoch& coordinator_epoch);
  // Records deleted topics for the partitions that are loading, so that the deletion can be applied after the load.
  void record_deleted_topics(const std::vector<std::string>& topics);
  std::vector<std::string> deleted_while_loading(const CoordinatorEpoch& coordinator_epoch) const;
  // Returns the coordinator epochs that `change` ends, and marks them as resigned. Later appends in them fail.
  std::vector<CoordinatorEpochPtr> on_resignation(const ReplicaManager::LeadershipChange& change);
  // Run the job that loads or unloads a partition. The jobs of one partition run one at a time and in order, so an
  // unload also removes what a load has cached after the resignation.
  void schedule_load(const ElectedPartition& elected, Job job);
  void schedule_unload(const CoordinatorEpoch& ended, Job job);
  // Aborts the loads in progress, and drops the jobs that have not started.
  void stop() { stopped_ = true; }

  // ---- records ----
  using Replay = std::function<void(const kafka::BatchView&, const kafka::RecordView&)>;
  // Replays every record of the log in order, including control records. `skipped` counts undecodable batches. Returns
  // false if the replayed state may be incomplete and must not be served. The load is then deferred, or abandoned if
  // the coordinator has resigned or the log directory is offline.
  bool load_records(const ElectedPartition& elected, int32_t buffer_bytes, size_t& skipped, const Replay& each);
  // Appends a batch. `done` is called once: either inline, or later on the caller's executor. It is not
  // called if this object has been destroyed. The error is kNotLeaderOrFollower if the coordinator has resigned.
  using Appended = std::move_only_function<void(const AppendOutcome&, Caller)>;
  void append(const CoordinatorEpochPtr& coordinator_epoch, Slice records, int16_t acks, Duration timeout,
              Caller caller, Appended done, const std::optional<TxnGuard>& guard = std::nullopt);
  struct TombstoneBatch {
    Slice records;
    size_t count = 0;
  };
  // Builds the tombstones of `keys`, in that order, in batches that are small enough for the partition's log.
  std::vector<TombstoneBatch> tombstone_batches(int32_t partition, const std::vector<Slice>& keys,
                                                int64_t timestamp) const;

 private:
  struct Owned {
    CoordinatorEpochPtr coordinator_epoch;  // null if this broker is not the coordinator
    bool loading = false;
    std::shared_ptr<Partition> deferred{};  // set if the load must be retried
    bool warned = false;
    std::vector<std::string> deleted_topics{};
  };
  struct QueuedJob {
    std::string directory;
    Job job;
  };
  void schedule(int32_t partition, QueuedJob queued);
  void start_next_job(int32_t partition);
  bool abandoned(const ElectedPartition& elected) const { return stopped_ || elected.coordinator_epoch->resigned; }
  Status replay(const ElectedPartition& elected, int32_t buffer_bytes, size_t& skipped, const Replay& each) const;
  // Calls update(Owned&), unless the coordinator epoch has ended.
  template <class Update>
  void update_owned(const CoordinatorEpoch& coordinator_epoch, Update update);
  void defer_load(const ElectedPartition& elected);

  const std::string_view topic_;
  const int32_t partitions_;
  ReplicaManager& replicas_;
  log::Logger log_{"state.change.logger"};
  Guarded<std::map<int32_t, Owned>> owned_;
  const Run run_;
  Guarded<std::map<int32_t, std::deque<QueuedJob>>> jobs_;  // by partition; the first one is running
  std::atomic<bool> stopped_{false};
  Lifetime lifetime_;
};

}  // namespace kz::broker
