// The local replica of a partition: its leadership, ISR and high watermark, and the delayed operations that wait on it.
// Source: cluster/Partition.scala @ 3.4.0; Partition.maybeIncrementLeaderHW @ 3.9.1.
#pragma once
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/guarded.h"
#include "core/base/ids.h"
#include "core/broker/metrics/broker_topic_stats.h"
#include "core/broker/metrics/partition_metrics.h"
#include "core/broker/replica/delayed_operation.h"
#include "core/broker/replica/first_batches.h"
#include "core/broker/replica/isr.h"
#include "core/broker/replica/leadership.h"
#include "core/broker/replica/partition_listener.h"
#include "core/broker/replica/uncommitted_bytes.h"
#include "core/kafka/error.h"
#include "core/ports/log.h"

namespace kz::broker {

template <class T>
using KafkaResult = std::expected<T, kafka::ErrorCode>;

// The replica id of a client that may read any replica, and list its log end offset (DebuggingConsumerId in
// Request.scala).
constexpr int32_t kDebuggingReplica = -2;

// Upper bound of a read: the log end offset, the high watermark or the last stable offset.
enum class FetchIsolation : uint8_t { kLogEnd, kHighWatermark, kCommitted };

struct PartitionRead {
  kafka::ErrorCode code = kafka::ErrorCode::kNone;
  Chain records;
  Offset high_watermark = -1;
  Offset last_stable_offset = -1;
  Offset log_start_offset = -1;
  Offset upper_bound = -1;                  // the offset up to which the read could return records
  std::vector<AbortedTxn> aborted;          // read_committed only
  std::optional<EpochEnd> diverging_epoch;  // KIP-595: the reader must truncate
  BrokerId preferred_replica = -1;          // KIP-392: nothing was read; fetch from this replica instead
  LeaderEpoch read_epoch = -1;              // epoch of the read; -1 for a follower's fetch while becoming leader
  bool at_end = false;                      // there is nothing to read until the partition changes
  bool limited = false;                     // the size limit or the end of a segment has left out readable records
  bool needs_prefetch = false;              // nothing was read, because the records are not in the page cache
};

struct PartitionReadRequest {
  Offset offset = 0;
  int64_t max_bytes = 0;
  LeaderEpoch current_leader_epoch = -1;
  LeaderEpoch last_fetched_epoch = -1;
  FetchIsolation isolation = FetchIsolation::kHighWatermark;
  bool at_least_one = false;
  bool any_replica = false;  // a follower may serve the read (KIP-392)
};

// An ISR that the leader proposes through AlterPartition (KIP-497).
struct IsrChange {
  TopicPartition tp;
  kafka::Uuid topic_id;
  LeaderEpoch leader_epoch = -1;
  int32_t partition_epoch = -1;  // epoch of the state that the change is based on
  std::vector<BrokerId> isr;
};

// What the leader knows about a follower's fetch, besides its offsets.
struct FollowerFetch {
  LastFetchTime session{};
  // The log end offset before the records for the response were read; by default the current one. A follower that
  // reaches it has caught up, although the log has grown since.
  std::optional<Offset> leader_end{};
  bool alive = true;  // the follower's broker is registered, according to this broker's metadata
};

// Result of follower_fetched().
struct FollowerProgress {
  std::optional<IsrChange> expansion;  // to propose to the controller
  bool in_sync = false;                // in the committed ISR, and the high watermark has reached its offset
};

// A byte count above any fetch's min_bytes. Used for transaction markers, which expose more than their own bytes.
inline constexpr int64_t kWakeAllBytes = int64_t{1} << 32;

// Result of after_append(), for acks=all.
struct AppendProgress {
  Offset high_watermark = 0;
  kafka::ErrorCode code = kafka::ErrorCode::kNone;  // kNotEnoughReplicasAfterAppend
};

// Thread-safe. The high watermark is updated under the lock, so concurrent updates cannot move it backward. Reads,
// appends and truncations of the log never run under the lock.
class Partition : public std::enable_shared_from_this<Partition> {
 public:
  struct State {
    bool is_leader = false;
    bool becoming_leader = false;  // a truncation or append from the follower role may still move the log end offset
    bool follows_in_sync = false;  // this follower was in the ISR when the leader epoch began
    BrokerId leader = -1;
    LeaderEpoch leader_epoch = -1;
    Offset leader_epoch_start_offset = 0;  // INT64_MAX: not known yet
    int32_t partition_epoch = -1;
    std::vector<BrokerId> isr;
    std::vector<BrokerId> replicas;
  };

  // lag_max: replica.lag.time.max.ms. `traffic` collects the topic's metrics and may be null.
  Partition(BrokerId self, TopicPartition tp, std::shared_ptr<PartitionLog> log, Duration lag_max = ms(30000),
            std::shared_ptr<TopicStats> traffic = nullptr);

  const TopicPartition& topic_partition() const { return tp_; }
  kafka::Uuid topic_id() const { return log_->topic_id(); }
  // The id for requests to other brokers. It is zero, so that they name the topic, while the controller sends no ids
  // (inter.broker.protocol.version 2.7). The other brokers may not know the id then.
  kafka::Uuid request_topic_id() const { return controller_sends_id_ ? topic_id() : kafka::Uuid{}; }
  void set_controller_sends_id(bool sends) { controller_sends_id_ = sends; }
  PartitionLog& log() const { return *log_; }
  const std::shared_ptr<TopicStats>& traffic() const { return traffic_; }
  PartitionMetrics metrics() const;
  State state() const {
    return guarded_.with([](const Inner& s) -> State { return s; });
  }

  // Apply a LeaderAndIsr partition state. Both return whether the leader changed, or kStaleControllerEpoch if the
  // leader epoch is not newer. From then on, the log rejects writes of older epochs, including queued ones.
  KafkaResult<bool> make_leader(const LeaderAndIsrPartition& requested);
  KafkaResult<bool> make_follower(const LeaderAndIsrPartition& requested);
  // Stops the replica. Reads and writes fail with kNotLeaderOrFollower from now on.
  void stop();

  // Returns the leader epoch to append with, or the reason to reject the append. acks=-1 enforces min.insync.replicas.
  KafkaResult<LeaderEpoch> check_append(int16_t acks) const;
  // For every batch with a sequence number: returns true if it must be retried, because it may have overtaken the
  // producer's first batch. `after_rejection`: its connection has just had a batch rejected for this partition.
  bool may_have_overtaken(int64_t producer_id, FirstBatches::Sequence sequence, bool after_rejection, TimePoint now);
  // Call after an append in `epoch`; end_offset is the offset after its last record. Advances the high watermark if no
  // follower is needed for that, and wakes the waiters that can read more. appended_bytes is 0 for a duplicate.
  AppendProgress after_append(LeaderEpoch epoch, Offset end_offset, int64_t appended_bytes);
  // For acks=all: returns true when the high watermark has reached end_offset. An error ends the wait.
  KafkaResult<bool> committed(LeaderEpoch epoch, Offset end_offset) const;
  // Whether every ISR member has the whole log, so that a clean election keeps all of it. Below min.insync.replicas,
  // this can be true although the high watermark is behind.
  bool isr_has_whole_log() const;

  // ---- replication; source: Partition.fetchRecords, AbstractFetcherThread @ 3.4.0

  // Records a follower's fetch at `offset` and advances the high watermark.
  // read_epoch is the leader epoch of the read that found no divergence in the follower's log.
  // Errors: kNotLeaderOrFollower if this broker has not been leader since read_epoch; kUnknownLeaderEpoch if the
  // follower is not an assigned replica.
  KafkaResult<FollowerProgress> follower_fetched(LeaderEpoch read_epoch, BrokerId follower, Offset offset,
                                                 Offset log_start, TimePoint now, const FollowerFetch& fetch = {});
  // Call when a broker has left the cluster. A broker in controlled shutdown fetches until the end, so it still looks
  // caught up and would otherwise hold back the high watermark.
  void broker_left(BrokerId id);
  // Proposes removing lagging followers from the ISR. Called every replica.lag.time.max.ms / 2.
  std::optional<IsrChange> maybe_shrink_isr(TimePoint now);
  // Applies the ISR from a successful AlterPartition response. It must contain this broker once.
  void on_isr_committed(LeaderEpoch leader_epoch, int32_t partition_epoch, std::vector<BrokerId> isr, TimePoint now);
  // Drops the pending ISR. Call it only if the controller certainly did not apply the change.
  void on_isr_rejected(LeaderEpoch leader_epoch, int32_t partition_epoch);
  // Returns the pending change if the leader epoch and partition epoch still match `sent`.
  std::optional<IsrChange> pending_isr_change(const IsrChange& sent) const;
  // As a follower in `epoch`: adopts the leader's high watermark, up to the local log end offset.
  void follow_high_watermark(LeaderEpoch epoch, Offset leader_high_watermark);

  // ---- confirmation of the leadership by the ISR; see core/broker/api/confirm_coordinator.h

  struct Confirmation {
    LeaderEpoch epoch = -1;
    uint64_t round = 0;
  };
  // Makes the in-sync followers fetch again at once.
  Confirmation begin_confirmation();
  // Returns true when all of them have followed this broker after the confirmation began. An error ends the wait.
  KafkaResult<bool> is_confirmed(const Confirmation& confirmation) const;
  // Whether a confirmation waits for another fetch of `follower`.
  bool awaits_fetch_of(BrokerId follower) const {
    return has_begun_confirmation_ &&
           guarded_.with([&](const Inner& s) { return s.followers.owes_confirmation(follower); });
  }
  // For an internal topic: whether an in-sync follower has not fetched within replica.lag.time.max.ms.
  bool has_silent_follower(TimePoint now) const {
    return guarded_.with([&](const Inner& s) { return s.followers.has_silent_follower(now, lag_max_); });
  }

  // Never waits for the disk.
  PartitionRead read(const PartitionReadRequest& request) const;
  // Starts loading the records of a read that returned needs_prefetch. The listeners are notified afterwards.
  void prefetch(const PartitionReadRequest& request);
  // Returns kFencedLeaderEpoch or kUnknownLeaderEpoch if the request's epoch (-1: none) is older or newer than ours,
  // and kNotLeaderOrFollower if this broker is not the leader. With `any_replica`, a follower passes too.
  kafka::ErrorCode check_leader(LeaderEpoch current_leader_epoch, bool any_replica = false) const;
  // ListOffsets. Without `isolation`, the caller is a replica or a debugging consumer and sees up to the log end
  // offset.
  KafkaResult<std::optional<TimestampOffset>> offset_for_timestamp(int64_t timestamp,
                                                                   std::optional<FetchIsolation> isolation,
                                                                   LeaderEpoch current_leader_epoch,
                                                                   bool any_replica) const;
  KafkaResult<EpochEnd> end_offset_for_epoch(LeaderEpoch current_leader_epoch, LeaderEpoch epoch) const;
  // DeleteRecords: advances the log start offset to `offset` (-1: the high watermark) and returns the resolved offset.
  KafkaResult<Offset> delete_records_before(Offset offset);
  // Returns the follower positions. Leader only.
  KafkaResult<std::vector<FollowerPosition>> followers(bool in_sync_only) const;

  // A follower's listener is notified of appended records, and any other of committed records. Subscribing twice has
  // no effect.
  void subscribe(PartitionListener& listener, bool follower);
  void unsubscribe(PartitionListener& listener);
  // Wakes `waiter` when the high watermark reaches `offset`, and after changes of the leadership or the ISR.
  // With kFollowerLogStart as the offset, it is woken when a follower's log start offset changes or a
  // follower confirms the leadership instead.
  static constexpr Offset kFollowerLogStart = INT64_MAX;
  void add_waiter(Offset offset, std::shared_ptr<DelayedOperation> waiter);
  void remove_waiter(Offset offset, const DelayedOperation* waiter);
  void wake_all();
  // Releases all waiters without completing them. Waiters and partitions own each other until the waiter completes,
  // which never happens after its executor has stopped. Call it at shutdown, after all executors have stopped.
  void release_waiters();

  // Applies a changed topic configuration.
  void configure(const LogConfig& config);
  // Whether the replication quotas apply to this replica (KIP-73).
  bool throttled_as_leader() const { return throttled_as_leader_.load(std::memory_order_relaxed); }
  bool throttled_as_follower() const { return throttled_as_follower_.load(std::memory_order_relaxed); }

 private:
  struct Inner : State {
    // Whether this broker has led without interruption since `epoch`. If not, the log may have been truncated, and
    // offsets from `epoch` may now hold different records.
    bool has_led_since(LeaderEpoch epoch) const { return is_leader && first_leader_epoch <= epoch; }
    size_t capped_min_isr() const { return std::min(static_cast<size_t>(min_insync_replicas), replicas.size()); }
    // The ISR size that writes with acks=all need.
    size_t min_isr() const {
      return cap_min_insync_replicas ? capped_min_isr() : static_cast<size_t>(min_insync_replicas);
    }
    // Whether the ISR is too small to commit records (KAFKA-15583). The cap always applies here, because no release of
    // Apache Kafka hides the records of a partition whose replicas are all in sync. For the same reason, the replicas
    // that a reassignment is still adding do not count as missing.
    bool high_watermark_stopped() const {
      return isr.size() < capped_min_isr() && isr.size() + adding < replicas.size();
    }
    void advance_time(TimePoint now) { latest_time = std::max(latest_time, now); }

    // The latest time that a caller has passed in. Followers count as caught up by this time, so that the high
    // watermark can also advance in calls that have no time.
    TimePoint latest_time;
    LeaderEpoch first_leader_epoch = -1;  // start of the current uninterrupted leadership
    LeaderEpoch log_leader_epoch = -1;    // latest epoch passed to the log; set before leader_epoch
    int32_t min_insync_replicas = 1;
    bool cap_min_insync_replicas = false;
    Isr followers;
    std::multimap<Offset, std::shared_ptr<DelayedOperation>> waiters;
    PartitionListeners consumer_listeners, follower_listeners;
    UncommittedBytes uncommitted;
    FirstBatches first_batches;
    size_t adding = 0;  // number of replicas that a reassignment is adding
    bool reassigning = false;
    Offset behind = 0;  // on a follower: distance to the leader's high watermark
  };
  void on_epoch_started(LeaderEpoch epoch, Offset start);
  std::optional<IsrChange> make_isr_change(const Inner& s) const;
  // On the leader, advances the high watermark from the follower positions and wakes its waiters. It is the leader's
  // only rule for committing records, whatever the size of the ISR.
  void advance_high_watermark(Inner& s) const;
  // `bytes` is an upper bound on the records that became readable.
  static void on_committed(Inner& s, Offset high_watermark, int64_t bytes);
  static void wake_log_start_waiters(Inner& s);
  Offset readable_end(FetchIsolation isolation, Offset high_watermark, Offset last_stable) const;
  kafka::ErrorCode check_leader(const Inner& s, LeaderEpoch current_leader_epoch, bool any_replica = false) const;

  const BrokerId self_;
  const TopicPartition tp_;
  const std::shared_ptr<PartitionLog> log_;
  const Duration lag_max_;
  const std::shared_ptr<TopicStats> traffic_;
  std::atomic<bool> controller_sends_id_{true};
  std::atomic<bool> has_begun_confirmation_{false};  // spares the fetches of other partitions the lock
  std::atomic<bool> throttled_as_leader_{false};
  std::atomic<bool> throttled_as_follower_{false};
  Guarded<Inner> guarded_;
};

}  // namespace kz::broker
