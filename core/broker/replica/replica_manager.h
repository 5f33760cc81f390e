// The replicas of this broker: which partitions it hosts, appends to and reads from them.
// Source: ReplicaManager.scala @ 3.4.0.
#pragma once
#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/executor.h"
#include "core/base/guarded.h"
#include "core/base/log.h"
#include "core/broker/metadata_image.h"
#include "core/broker/replica/leadership.h"
#include "core/broker/replica/lost_leaders.h"
#include "core/broker/replica/partition.h"
#include "core/broker/replica/replication_quota.h"
#include "core/ports/log.h"

namespace kz::broker {

class AppendOperation;

struct AppendEntry {
  std::string_view topic;  // needed until the call returns
  int32_t partition = 0;
  Slice records;
  // Of a coordinator: true once another broker has had the partition. Whoever decided before that appends nothing now.
  const std::atomic<bool>* over = nullptr;
  kafka::ErrorCode refused = kafka::ErrorCode::kNone;  // whoever asks knows already that it may not be appended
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
  bool internal_topics_allowed = false;  // coordinators, and Java's admin client
};

// replication.quota.window.num and .size.seconds.
struct QuotaWindow {
  int32_t samples = 11;
  Duration length = ms(1000);
};

// Thread-safe. Leadership changes come from one thread (the controller's) at a time.
class ReplicaManager {
 public:
  using AppendDone = std::move_only_function<void(std::vector<AppendOutcome>)>;

  // lag_max: replica.lag.time.max.ms. moves: alter.log.dirs.replication.quota.window.num and .size.seconds.
  ReplicaManager(BrokerId self, LogStore& store, Duration lag_max, QuotaWindow window, QuotaWindow moves = {});
  ~ReplicaManager();  // no executor of a waiting operation runs any more

  // Partitions that this broker now leads, no longer leads.
  struct LeadershipChange {
    std::vector<std::shared_ptr<Partition>> leaders;
    std::vector<TopicPartition> resigned;
    bool empty() const { return leaders.empty() && resigned.empty(); }
  };
  // The controller's orders. Logs are opened or created on the calling thread. change (may be null): what became of it.
  LeadershipResult become_leader_or_follower(const LeaderAndIsrUpdate& update, LeadershipChange* change = nullptr);
  LeadershipResult stop_replicas(const StopReplicaUpdate& update, LeadershipChange* change = nullptr);

  // Partitions of which this broker is the last ISR member but has no log (RestartFence). LeaderAndIsr requests for
  // them fail with kKafkaStorageError, which makes the controller treat the replica as offline, until another broker
  // leads.
  void set_missing_logs(std::set<TopicPartition> partitions);
  // Whether the metadata shows another leader for one of them, so that it could be replicated again.
  bool missing_log_has_leader() const;

  // Before the first partition is hosted: what comes in and goes out is counted from now on.
  void count_traffic() { traffic_ = std::make_shared<BrokerTopicStats>(); }
  const BrokerTopicStats* traffic() const { return traffic_.get(); }  // null: nobody counts

  // Null: not hosted here.
  std::shared_ptr<Partition> find(std::string_view topic, int32_t partition) const;
  // Hosted and not on a failed directory; else kKafkaStorageError, kNotLeaderOrFollower (known to the cluster) or
  // kUnknownTopicOrPartition.
  KafkaResult<std::shared_ptr<Partition>> find_or_error(std::string_view topic, int32_t partition) const;
  std::vector<std::shared_ptr<Partition>> all() const;

  // Outcomes in the order of the entries. done: once, before the return or later, from any thread; waits for acks=all
  // run on `executor`. The operation may be cancelled there when nobody wants to know any more.
  std::shared_ptr<DelayedOperation> append(Executor& executor, const AppendOptions& options,
                                           std::vector<AppendEntry> entries, Now now, AppendDone done);
  // One entry of an operation that the caller drives itself: starts its append or records why it is rejected. False:
  // the budget is too small to validate it, and nothing has happened.
  bool start_append(AppendOperation& operation, size_t index, const AppendEntry& entry, Now now, CodecBudget& budget);

  // The cluster as last told by the controller.
  MetadataImagePtr image() const {
    return image_.with([](const MetadataImagePtr& p) { return p; });
  }
  void apply_metadata(const MetadataUpdate& update);

  // A topic's configuration changed: logs and partitions take it over.
  void set_topic_config(std::string_view topic, const LogConfig& config);
  // A directory failed: whoever waits for one of its partitions is told. Any thread.
  void wake_offline();
  // For throttled replicas that are not in sync: what this broker sends them, what it takes for its own.
  ReplicationQuota& leader_quota() { return leader_quota_; }
  ReplicationQuota& follower_quota() { return follower_quota_; }
  LostLeaders& lost_leaders() { return lost_leaders_; }
  // For replicas that move between log directories.
  ReplicationQuota& alter_log_dirs_quota() { return alter_log_dirs_quota_; }
  LogStore& store() const { return store_; }
  BrokerId self() const { return self_; }

 private:
  struct Hash {
    using is_transparent = void;
    size_t operator()(std::string_view s) const { return std::hash<std::string_view>{}(s); }
  };
  struct Numbered {
    int32_t number = 0;
    std::shared_ptr<Partition> partition;
  };
  // Of each topic at least one, sorted by number.
  using Hosted = std::unordered_map<std::string, std::vector<Numbered>, Hash, std::equal_to<>>;
  // Sharded by topic, so that reactors rarely meet on one guard.
  struct alignas(64) Shard {
    Guarded<Hosted> hosted;
  };
  static constexpr size_t kShards = 16;
  Shard& shard(std::string_view topic) const { return shards_[Hash{}(topic) % kShards]; }
  // lost: gets the partitions that are not new and whose logs were nowhere.
  kafka::ErrorCode apply_one(const LeaderAndIsrPartition& order, LeadershipChange& change,
                             std::vector<const LeaderAndIsrPartition*>& lost);
  KafkaResult<std::shared_ptr<PartitionLog>> open_log(const LeaderAndIsrPartition& order);
  void log_refused(const LeaderAndIsrUpdate& update, const LeadershipResult& result) const;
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
  LostLeaders lost_leaders_;
  ReplicationQuota alter_log_dirs_quota_;
  mutable std::array<Shard, kShards> shards_;
  Guarded<MetadataImagePtr> image_;
  Guarded<std::set<TopicPartition>> missing_logs_;
  log::Logger log_;
};

}  // namespace kz::broker
