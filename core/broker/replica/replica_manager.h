// Manages the partitions hosted on this broker: applies control requests, looks partitions up and appends to them.
// Source: ReplicaManager.scala @ 3.4.0.
#pragma once
#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/executor.h"
#include "core/base/guarded.h"
#include "core/base/log.h"
#include "core/broker/metadata_image.h"
#include "core/broker/replica/absent_logs.h"
#include "core/broker/replica/leadership.h"
#include "core/broker/replica/partition.h"
#include "core/broker/replica/replication_quota.h"
#include "core/broker/replica/suspected_leaders.h"
#include "core/kafka/log_end.h"
#include "core/ports/log.h"

namespace kz::broker {

class AppendOperation;

struct AppendEntry {
  std::string_view topic;  // must stay valid until the call returns
  int32_t partition = 0;
  Slice records;
  // Set by coordinators. The append is rejected if the flag is true, which means that the coordinator has resigned.
  const std::atomic<bool>* resigned = nullptr;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;  // if set, the entry is rejected with this error
  std::optional<TxnGuard> guard{};                   // set for a verified transactional batch
};

struct AppendOutcome {
  kafka::ErrorCode code = kafka::ErrorCode::kNone;
  Offset base_offset = -1;
  Offset last_offset = -1;
  int64_t log_append_time_ms = -1;
  Offset log_start_offset = -1;
  std::string message;                     // empty = none
  std::vector<RecordError> record_errors;  // for kInvalidRecord and kInvalidTimestamp
};

struct AppendOptions {
  int16_t acks = -1;  // -1, 0, 1
  Duration timeout = ms(30000);
  AppendOrigin origin = AppendOrigin::kClient;
  int16_t produce_version = 9;
  bool internal_topics_allowed = false;  // for coordinators and Java's admin client
};

// replication.quota.window.num and .size.seconds.
struct QuotaWindow {
  int32_t samples = 11;
  Duration length = ms(1000);
};

// Thread-safe. Leadership changes must come from one thread at a time.
class ReplicaManager {
 public:
  using AppendDone = std::move_only_function<void(std::vector<AppendOutcome>)>;

  // lag_max: replica.lag.time.max.ms. moves: alter.log.dirs.replication.quota.window.num and .size.seconds.
  ReplicaManager(BrokerId self, LogStore& store, Duration lag_max, QuotaWindow window, QuotaWindow moves = {});
  ~ReplicaManager();  // the executors of all delayed operations must have stopped

  // The partitions for which a control request made this broker the leader or ended its leadership.
  struct LeadershipChange {
    std::vector<std::shared_ptr<Partition>> leaders;
    std::vector<TopicPartition> resigned;
    bool empty() const { return leaders.empty() && resigned.empty(); }
  };
  // Apply LeaderAndIsr and StopReplica requests. Logs are opened or created on the calling thread. `change` (may be
  // null) receives the resulting leadership changes.
  LeadershipResult become_leader_or_follower(const LeaderAndIsrUpdate& update, LeadershipChange* change = nullptr);
  LeadershipResult stop_replicas(const StopReplicaUpdate& update, LeadershipChange* change = nullptr);

  // Enables the byte and request counters. Call it before the first partition is hosted.
  void count_traffic() { traffic_ = std::make_shared<BrokerTopicStats>(); }
  BrokerTopicStats* traffic() const { return traffic_.get(); }  // null unless enabled

  // Returns null if the partition is not hosted here.
  std::shared_ptr<Partition> find(std::string_view topic, int32_t partition) const;
  // Errors: kKafkaStorageError if the log directory is offline, kNotLeaderOrFollower if the partition exists only on
  // other brokers, otherwise kUnknownTopicOrPartition.
  KafkaResult<std::shared_ptr<Partition>> find_or_error(std::string_view topic, int32_t partition) const;
  std::vector<std::shared_ptr<Partition>> all() const;
  // Where the local replica's log ends, whatever its role. Errors: kKafkaStorageError, or kReplicaNotAvailable if the
  // partition is not hosted here.
  KafkaResult<kafka::LogEnd> log_end(std::string_view topic, int32_t partition) const;

  // Appends to partitions that this broker leads. `done` gets the outcomes in entry order. It is called once, on any
  // thread, possibly before append() returns. The wait for acks=all runs on `executor`, where the returned operation
  // can be canceled. A client's batch is rejected if it would have to wait for the disk.
  std::shared_ptr<DelayedOperation> append(Executor& executor, const AppendOptions& options,
                                           std::vector<AppendEntry> entries, Now now, AppendDone done);
  // For callers that drive an AppendOperation themselves: starts the append of one entry or records its rejection.
  // Any result other than kDone means that nothing was done, and that the caller may try the entry again.
  enum class AppendStart : uint8_t {
    kDone,
    kOverBudget,  // `budget` is too small to validate the entry
    kQueueFull,   // a client's batch must wait for the disk
  };
  AppendStart start_append(AppendOperation& operation, size_t index, const AppendEntry& entry, Now now,
                           CodecBudget& budget);

  // The cluster metadata from the latest UpdateMetadata request.
  MetadataImagePtr image() const {
    return image_.with([](const MetadataImagePtr& p) { return p; });
  }
  void apply_metadata(const MetadataUpdate& update);
  // Call it between two control requests.
  void set_coordinator_partition_count(const std::string& topic, int32_t count) {
    image_.with([&](MetadataImagePtr& p) { p = p->with_coordinator_partition_count(topic, count); });
  }

  // Applies the current configuration of one topic, or of all (nullopt), to its logs and partitions. Calls must come
  // from one thread at a time, but may overlap with leadership changes.
  void reload_configs(const std::optional<std::string>& topic);
  // Warns if this broker leads the partition and it has fewer replicas than min.insync.replicas. Each topic is reported
  // once while this broker hosts it.
  void warn_of_too_few_replicas(const Partition& partition);
  // Wakes the delayed operations of partitions in offline log directories. May be called from any thread.
  void wake_offline();
  // Quotas for throttled replicas outside the ISR: bytes sent as leader and bytes received as follower.
  ReplicationQuota& leader_quota() { return leader_quota_; }
  ReplicationQuota& follower_quota() { return follower_quota_; }
  SuspectedLeaders& suspected_leaders() { return lost_leaders_; }
  AbsentLogs& absent_logs() { return absent_logs_; }
  const AbsentLogs& absent_logs() const { return absent_logs_; }
  // Quota for moves between log directories.
  ReplicationQuota& alter_log_dirs_quota() { return alter_log_dirs_quota_; }
  LogStore& store() const { return store_; }
  BrokerId self() const { return self_; }

 private:
  struct Hash {
    using is_transparent = void;
    size_t operator()(std::string_view s) const { return std::hash<std::string_view>{}(s); }
  };
  struct HostedPartition {
    int32_t number = 0;
    std::shared_ptr<Partition> partition;
  };
  // Maps a topic to its hosted partitions, sorted by number. No vector is empty.
  using Hosted = std::unordered_map<std::string, std::vector<HostedPartition>, Hash, std::equal_to<>>;
  // Sharded by topic to reduce lock contention between reactors.
  struct alignas(64) Shard {
    Guarded<Hosted> hosted;
  };
  static constexpr size_t kShards = 16;
  Shard& shard(std::string_view topic) const { return shards_[Hash{}(topic) % kShards]; }
  // Adds the partition to `lost` if it creates a log in place of one that this broker should have had.
  kafka::ErrorCode apply_one(const LeaderAndIsrPartition& requested, LeadershipChange& change,
                             std::vector<const LeaderAndIsrPartition*>& lost);
  KafkaResult<std::shared_ptr<PartitionLog>> open_log(const LeaderAndIsrPartition& requested);
  void log_topic_id_mismatch(const PartitionLog& kept, const LeaderAndIsrPartition& requested) const;
  void log_rejected(const LeaderAndIsrUpdate& update, const LeadershipResult& result) const;
  void log_lost(const std::vector<const LeaderAndIsrPartition*>& lost) const;
  void host(std::shared_ptr<Partition> partition);
  void stop_hosting(const std::string& topic, const std::set<int32_t>& numbers);
  std::shared_ptr<TopicStats> traffic_of(const std::string& topic) const;

  const BrokerId self_;
  LogStore& store_;
  const Duration lag_max_;
  std::shared_ptr<BrokerTopicStats> traffic_;
  ReplicationQuota leader_quota_;
  ReplicationQuota follower_quota_;
  SuspectedLeaders lost_leaders_;
  AbsentLogs absent_logs_;
  ReplicationQuota alter_log_dirs_quota_;
  mutable std::array<Shard, kShards> shards_;
  Guarded<MetadataImagePtr> image_;
  Guarded<std::set<std::string>> warned_topics_;  // see warn_of_too_few_replicas()
  std::atomic<uint64_t> config_version_{0};       // counts the calls of reload_configs()
  log::Logger log_;
};

}  // namespace kz::broker
