// One replica of a partition on this broker: leadership, ISR and high watermark over its log, and the operations that
// wait for it. Source: cluster/Partition.scala @ 3.4.0.
#pragma once
#include <atomic>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/guarded.h"
#include "core/base/ids.h"
#include "core/broker/metrics/partition_metrics.h"
#include "core/broker/metrics/broker_topic_stats.h"
#include "core/broker/replica/delayed.h"
#include "core/broker/replica/uncommitted_bytes.h"
#include "core/broker/replica/isr.h"
#include "core/broker/replica/leadership.h"
#include "core/kafka/error.h"
#include "core/ports/log.h"

namespace kz::broker {

template <class T>
using KafkaResult = std::expected<T, kafka::ErrorCode>;

// How far a reader may see.
enum class FetchIsolation : uint8_t { kLogEnd, kHighWatermark, kCommitted };

struct PartitionRead {
  kafka::ErrorCode code = kafka::ErrorCode::kNone;
  Chain records;
  Offset high_watermark = -1;
  Offset last_stable_offset = -1;
  Offset log_start_offset = -1;
  std::vector<AbortedTxn> aborted;          // read_committed only
  std::optional<EpochEnd> diverging_epoch;  // KIP-595: the reader must truncate
  BrokerId preferred_replica = -1;          // KIP-392: nothing was read, the reader should go there
  LeaderEpoch read_in = -1;                 // -1 without an error: a follower came while the leader takes over
};

struct PartitionReadRequest {
  Offset offset = 0;
  int64_t max_bytes = 0;
  LeaderEpoch current_leader_epoch = -1;
  LeaderEpoch last_fetched_epoch = -1;
  FetchIsolation isolation = FetchIsolation::kHighWatermark;
  bool at_least_one = false;
  bool any_replica = false;  // a follower may answer as well (KIP-392)
};

// What a leader wants recorded of its partition, for AlterPartition (KIP-497).
struct IsrChange {
  TopicPartition tp;
  kafka::Uuid topic_id;
  LeaderEpoch leader_epoch = -1;
  int32_t partition_epoch = -1;  // of the state that the change is made from
  std::vector<BrokerId> isr;
};

// An append that lets readers see more than its own bytes: above all that anybody waits for.
inline constexpr int64_t kManyBytes = int64_t{1} << 32;

// What after_append found, for acks=all.
struct AppendProgress {
  Offset high_watermark = 0;
  kafka::ErrorCode code = kafka::ErrorCode::kNone;  // kNotEnoughReplicasAfterAppend
};

// Thread-safe. The high watermark is moved under the guard, so that it never goes back; no other call of the log is
// made there.
class Partition : public std::enable_shared_from_this<Partition> {
 public:
  struct State {
    bool is_leader = false;
    bool taking_over = false;  // a cut or an append of its time as a follower may still move the log's end
    BrokerId leader = -1;
    LeaderEpoch leader_epoch = -1;
    Offset leader_epoch_start_offset = 0;  // INT64_MAX: not known yet
    int32_t partition_epoch = -1;
    std::vector<BrokerId> isr;
    std::vector<BrokerId> replicas;
  };

  // lag_max: replica.lag.time.max.ms. traffic: the topic's; null: nobody wants to know.
  Partition(BrokerId self, TopicPartition tp, std::shared_ptr<PartitionLog> log, Duration lag_max = ms(30000),
            std::shared_ptr<TopicStats> traffic = nullptr);

  const TopicPartition& topic_partition() const { return tp_; }
  kafka::Uuid topic_id() const { return log_->topic_id(); }
  PartitionLog& log() const { return *log_; }
  const std::shared_ptr<TopicStats>& traffic() const { return traffic_; }
  PartitionMetrics figures() const;
  State state() const {
    return guarded_.with([](const Inner& s) -> State { return s; });
  }

  // Applies a newer leader epoch. kStaleControllerEpoch when not newer. True: leadership as such is new to us. What the
  // log was asked for under an older epoch is refused from now on, even if it is queued.
  KafkaResult<bool> make_leader(const LeaderAndIsrPartition& order);
  KafkaResult<bool> make_follower(const LeaderAndIsrPartition& order);
  // The replica is leaving this broker: readers and writers get kNotLeaderOrFollower from now on.
  void stop();

  // The leader epoch under which an append may start, or why not. acks: -1 asks for min.insync.replicas.
  KafkaResult<LeaderEpoch> check_append(int16_t acks) const;
  // After the log took an append of `epoch` that ends before `end_offset`: moves the high watermark where nobody else
  // is in sync, wakes those for whom there is news. appended_bytes is 0 for a duplicate.
  AppendProgress after_append(LeaderEpoch epoch, Offset end_offset, int64_t appended_bytes);
  // For acks=all: true when end_offset is committed; an error ends the wait.
  KafkaResult<bool> committed(LeaderEpoch epoch, Offset end_offset) const;

  // ---- replication; source: Partition.fetchRecords, AbstractFetcherThread @ 3.4.0

  // A follower asks for `offset`, having everything before: moves the high watermark. The change that this makes the
  // leader want, if any. kUnknownLeaderEpoch, kNotLeaderOrFollower: it is no replica of ours (KIP-903's older rule).
  // read_in: of the read that found its log to agree with ours.
  KafkaResult<std::optional<IsrChange>> follower_fetched(LeaderEpoch read_in, BrokerId follower, Offset offset,
                                                         Offset log_start, TimePoint now);
  // The controller says that this broker has left the cluster. If it fetched to the last, as brokers do that shut down,
  // the high watermark would wait for it as for one about to join.
  void broker_left(BrokerId id);
  // Followers that fell behind are to leave the ISR. Called every half lag time.
  std::optional<IsrChange> lagging(TimePoint now);
  // The controller's answer to a change: what it has now.
  void isr_recorded(LeaderEpoch leader_epoch, int32_t partition_epoch, std::vector<BrokerId> isr, TimePoint now);
  // It was refused, and surely not made. Errors that leave that open change nothing: the next order decides.
  void isr_refused(LeaderEpoch leader_epoch, int32_t partition_epoch);
  // The wish, when it still stands as it was sent.
  std::optional<IsrChange> still_wanted(const IsrChange& sent) const;
  // As a follower in `epoch`: up to where the leader says that all have the log.
  void follow_high_watermark(LeaderEpoch epoch, Offset leaders);
  // The fetch of a follower sees the log's end, that of a consumer the high watermark: each waits for its own.
  void add_follower_waiter(uint64_t key, std::shared_ptr<DelayedOperation> waiter);

  PartitionRead read(const PartitionReadRequest& request) const;
  // kFencedLeaderEpoch or kUnknownLeaderEpoch when a request's epoch (-1: none) is not ours; kNotLeaderOrFollower.
  kafka::ErrorCode check_leader(LeaderEpoch current_leader_epoch) const;
  // ListOffsets. isolation absent: the reader is a replica or a debugging consumer and sees all.
  KafkaResult<std::optional<TimestampOffset>> offset_for_timestamp(int64_t timestamp,
                                                                   std::optional<FetchIsolation> isolation,
                                                                   LeaderEpoch current_leader_epoch) const;
  KafkaResult<EpochEnd> end_offset_for_epoch(LeaderEpoch current_leader_epoch, LeaderEpoch epoch) const;
  // DeleteRecords: raises the log start and says where to. offset -1: up to the high watermark.
  KafkaResult<Offset> delete_records_before(Offset offset);
  // As leader: where its followers are.
  KafkaResult<std::vector<FollowerPosition>> followers(bool in_sync_only) const;

  // One slot per key (a connection id, or an address for others): a second registration replaces the first.
  void add_waiter(uint64_t key, std::shared_ptr<DelayedOperation> waiter);
  void remove_waiter(uint64_t key, const DelayedOperation* waiter);
  void wake_all();
  // Lets go of all waiters without completing them: a waiter owns its partitions and they own it until it ends, which
  // those never do whose executor has stopped. For the end of the broker, when no executor runs any more.
  void release_waiters();

  // The topic's configuration has changed.
  void configure(const LogConfig& config);
  // Whether copying it counts against the broker's replication quotas (KIP-73).
  bool throttled_as_leader() const { return throttled_as_leader_.load(std::memory_order_relaxed); }
  bool throttled_as_follower() const { return throttled_as_follower_.load(std::memory_order_relaxed); }

 private:
  using Waiters = std::vector<std::pair<uint64_t, std::shared_ptr<DelayedOperation>>>;
  struct Inner : State {
    // Otherwise the offsets of that epoch may be those of other records by now.
    bool has_led_since(LeaderEpoch epoch) const { return is_leader && first_led <= epoch; }

    LeaderEpoch first_led = -1;   // without following in between
    LeaderEpoch last_begun = -1;  // in the log, which hears of it before leader_epoch changes
    int32_t min_insync_replicas = 1;
    Isr followers;
    Waiters waiters;           // for the high watermark
    Waiters follower_waiters;  // for the log's end
    UncommittedBytes hidden;
    size_t adding = 0;  // replicas of a reassignment in flight
    bool reassigning = false;
    Offset behind = 0;  // a follower: records that it lacks
  };
  void epoch_begun(LeaderEpoch epoch, Offset start);
  std::optional<IsrChange> change_of(const Inner& s) const;
  // Where the followers are: moves the high watermark and wakes who waits for it.
  void advance(Inner& s, TimePoint now) const;
  // No fetch of a follower will do it then.
  void advance_if_alone(Inner& s) const;
  static void add(Waiters& waiters, uint64_t key, std::shared_ptr<DelayedOperation>& waiter);
  kafka::ErrorCode check_leader(const Inner& s, LeaderEpoch current_leader_epoch, bool any_replica = false) const;

  const BrokerId self_;
  const TopicPartition tp_;
  const std::shared_ptr<PartitionLog> log_;
  const Duration lag_max_;
  const std::shared_ptr<TopicStats> traffic_;
  std::atomic<bool> throttled_as_leader_{false};
  std::atomic<bool> throttled_as_follower_{false};
  Guarded<Inner> guarded_;
};

}  // namespace kz::broker
