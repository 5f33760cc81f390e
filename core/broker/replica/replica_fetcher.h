// Replicates a set of partitions from one leader broker. One Fetch request is in flight at a time. Its fetch offsets
// acknowledge the records in the local logs, so the next request is sent only after the previous response has been
// appended. A request, its response and those appends form a round. A partition whose append is slow is left out of the
// following rounds until the append completes.
//
// Source: AbstractFetcherThread.scala, ReplicaFetcherThread.scala @ 3.4.0.
// Thread rule: all calls on the owning executor. Logs may complete appends on other threads.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/broker/replica/fetch_session_handler.h"
#include "core/broker/replica/log_repair.h"
#include "core/broker/replica/partition.h"
#include "core/broker/replica/replication_quota.h"
#include "core/broker/replica/suspected_leaders.h"
#include "core/client/broker_connections.h"
#include "core/kafka/message/fetch.h"
#include "core/kafka/message/list_offsets.h"

namespace kz::broker {

struct FetcherConfig {
  BrokerId self = -1;
  int32_t wait_max_ms = 500;              // replica.fetch.wait.max.ms
  int32_t min_bytes = 1;                  // replica.fetch.min.bytes
  int32_t response_max_bytes = 10485760;  // replica.fetch.response.max.bytes
  int32_t partition_max_bytes = 1048576;  // replica.fetch.max.bytes
  int32_t request_timeout_ms = 30000;     // replica.socket.timeout.ms
  Duration backoff = ms(1000);            // replica.fetch.backoff.ms: delay after a partition error
  int16_t fetch_version_max = INT16_MAX;  // limit set by inter.broker.protocol.version
  int16_t offsets_version_max = INT16_MAX;
  // Both are optional and must outlive the fetcher.
  ReplicationQuota* quota = nullptr;              // for throttled follower replicas
  SuspectedLeaders* suspected_leaders = nullptr;  // notified when the connection breaks
};

class ReplicaFetcher {
 public:
  // `connections` provides the leader's address and must outlive the fetcher.
  ReplicaFetcher(const FetcherConfig& config, BrokerId leader, client::BrokerConnections& connections,
                 Executor& executor);
  ~ReplicaFetcher();
  ReplicaFetcher(const ReplicaFetcher&) = delete;
  ReplicaFetcher& operator=(const ReplicaFetcher&) = delete;

  // Starts fetching the partition in leader epoch `epoch`, from its log end offset. A newer epoch replaces an older
  // one.
  void follow(const std::shared_ptr<Partition>& partition, LeaderEpoch epoch);
  void unfollow(const TopicPartition& tp);
  bool follows(const TopicPartition& tp) const { return followed_.contains(tp); }
  size_t size() const { return followed_.size(); }
  // Cancels the connection backoff. Call it when the leader's address has changed.
  void retry_now();

 private:
  struct PartitionFetchState {
    std::shared_ptr<Partition> partition;
    LeaderEpoch epoch = -1;
    uint64_t generation = 0;    // changes with each follow() and after a repair, so that stale results are ignored
    bool busy = false;          // not fetched during fencing, truncation, a slow append or a ListOffsets request
    bool tail_checked = false;  // the records from before this epoch are known to match the leader's
    TimerId delay_timer = 0;
    bool throttled = false;             // delayed by the replication quota
    int transient_errors = 0;           // consecutive errors caused by a leadership change
    Offset leader_high_watermark = -1;  // from the first response in this epoch, or the latest one with records
    // The log start offset in the fetch session. Retention advances the log's own without notifying the fetcher.
    Offset reported_log_start = -1;
    bool syncing_log_start = false;
    // The log end offset before the leader of this epoch made the follower truncate records that it had sent itself.
    Offset retracted_end = -1;
    bool retraction_logged = false;
    std::optional<LogRepair> repair;  // chooses the fetch offsets until it is done
  };
  // The append of one partition's records, or a step of its repair.
  struct Append {
    TopicPartition tp;
    uint64_t generation = 0;
    Offset leader_high_watermark = 0;
    Offset leader_log_start = 0;
  };
  using Appends = std::map<uint64_t, Append>;  // by a sequence number

  void on_fenced(const TopicPartition& tp, uint64_t generation);
  void add_to_session(const TopicPartition& tp, PartitionFetchState& f);
  void sync_log_start(const TopicPartition& tp, PartitionFetchState& f);
  void send();
  void handle_response(Result<kafka::FetchResponse> response, int16_t version);
  void process_partition(const TopicPartition& tp, PartitionFetchState& f,
                         const kafka::FetchResponse::PartitionData& data);
  // Adds an operation of the log to the current round. Returns its callback, which passes the result to `apply`.
  template <class Apply>
  auto await_log(const Append& append, Apply apply);
  void on_appended(uint64_t number, const std::function<void(const Append&, PartitionFetchState&)>& apply);
  void apply_append(const Append& append, PartitionFetchState& f, const AppendResult& result);
  void reject_retracted_batch(const TopicPartition& tp, PartitionFetchState& f);
  void begin_repair(PartitionFetchState& f);
  void process_repair(const TopicPartition& tp, PartitionFetchState& f,
                      const kafka::FetchResponse::PartitionData& data);
  void continue_repair(const TopicPartition& tp, PartitionFetchState& f);
  void end_repair(const TopicPartition& tp, PartitionFetchState& f);
  void apply_deferred_offsets();
  void finish_round();
  void handle_failure(const TopicPartition& tp, PartitionFetchState& f, kafka::ErrorCode code);
  void delay(const TopicPartition& tp, PartitionFetchState& f) { delay(tp, f, config_.backoff); }
  void delay(const TopicPartition& tp, PartitionFetchState& f, Duration pause);
  void delay_briefly(const TopicPartition& tp, PartitionFetchState& f);
  bool is_subject_to_throttle(const PartitionFetchState& f) const;
  void throttle_lagging_partitions();
  void truncate(const TopicPartition& tp, PartitionFetchState& f, Offset offset);
  void truncate_fully(const TopicPartition& tp, PartitionFetchState& f, Offset start);
  void resume(const TopicPartition& tp, uint64_t generation, Status status);
  // Handles a fetch offset above the leader's log end offset or below its log start offset.
  void out_of_range(const TopicPartition& tp, PartitionFetchState& f);
  void list_offset(const TopicPartition& tp, const PartitionFetchState& f, int64_t timestamp,
                   std::function<void(PartitionFetchState&, Offset)> done);
  // Returns null if the partition is no longer followed, or has a newer generation.
  PartitionFetchState* current(const TopicPartition& tp, uint64_t generation);

  const FetcherConfig config_;
  const BrokerId leader_;
  client::BrokerConnections& connections_;
  Executor& executor_;
  log::Logger log_;
  std::map<TopicPartition, PartitionFetchState> followed_;
  FetchSessionHandler session_;
  uint64_t last_generation_ = 0;
  bool in_flight_ = false;  // a request is in flight, or its response is being appended
  int failures_ = 0;        // consecutive failed requests
  TimerId retry_ = 0;
  size_t fencing_ = 0;  // logs that are being fenced
  // No request is sent while this runs, or those partitions would wait for a whole long poll.
  TimerId fencing_timer_ = 0;
  uint64_t requested_generation_ = 0;  // last_generation_ when the in-flight request was built
  Appends appends_;                    // of the current response
  Appends slow_appends_;               // of earlier responses
  uint64_t last_append_ = 0;
  bool must_check_throttle_ = false;  // the current response has a throttled partition that lags
  // The leader's offsets from the last response of a repair. They apply only after the leader has accepted an ordinary
  // fetch, and a fetch session does not repeat them.
  std::map<TopicPartition, kafka::FetchResponse::PartitionData> deferred_offsets_;
  TimerId append_timer_ = 0;
  std::shared_ptr<std::atomic<int64_t>> requests_sent_;  // null if metrics are disabled
  Lifetime lifetime_;
};

}  // namespace kz::broker
