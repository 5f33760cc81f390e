// ReplicaFetcher: copies the partitions that this broker follows from one leader broker. One request is under way at a
// time, and it says what is on this broker's disk, so the next leaves when the last answer is written.
// Source: AbstractFetcherThread.scala, ReplicaFetcherThread.scala @ 3.4.0.
// Owner: one executor; every call on its thread. Logs may finish appends on others.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/log.h"
#include "core/broker/replica/fetch_session_handler.h"
#include "core/broker/replica/lost_leaders.h"
#include "core/broker/replica/partition.h"
#include "core/broker/replica/replication_quota.h"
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
  Duration backoff = ms(1000);            // replica.fetch.backoff.ms: a partition with an error rests so long
  int16_t fetch_version_max = INT16_MAX;  // what inter.broker.protocol.version allows
  int16_t offsets_version_max = INT16_MAX;
  // Both outlive the fetcher. Null: none.
  ReplicationQuota* quota = nullptr;    // of throttled followers
  LostLeaders* lost_leaders = nullptr;  // told when the connection breaks
};

class ReplicaFetcher {
 public:
  // connections knows where `leader` is and outlives the fetcher.
  ReplicaFetcher(const FetcherConfig& config, BrokerId leader, client::BrokerConnections& connections,
                 Executor& executor);
  ~ReplicaFetcher();
  ReplicaFetcher(const ReplicaFetcher&) = delete;
  ReplicaFetcher& operator=(const ReplicaFetcher&) = delete;

  // The partition follows this leader in `epoch`, from its log's end on. A later epoch replaces an earlier one.
  void follow(const std::shared_ptr<Partition>& partition, LeaderEpoch epoch);
  void unfollow(const TopicPartition& tp);
  bool follows(const TopicPartition& tp) const { return followed_.contains(tp); }
  size_t size() const { return followed_.size(); }
  // The leader's address is another one: what rests because of the old one need not.
  void retry_now();

 private:
  struct Followed {
    std::shared_ptr<Partition> partition;
    LeaderEpoch epoch = -1;
    uint64_t turn = 0;          // changes with each follow(): answers to an earlier one do not count
    bool busy = false;          // being fenced or cut, or asking the leader for its offsets: not part of a request
    bool tail_checked = false;  // what the log had before this role is the leader's too
    TimerId rest = 0;
    bool slowed = false;  // rests because of the quota
    int not_yet = 0;      // answers in a row from a leader that does not know its role, or knows a newer one
  };
  // The appends of one answer. Shared with the logs that are still writing.
  struct Round;

  void fenced(const TopicPartition& tp, uint64_t turn);
  void want(const TopicPartition& tp, const Followed& f);
  void send();
  void answered(Result<kafka::FetchResponse> response, int16_t version);
  void take(const TopicPartition& tp, Followed& f, const kafka::FetchResponse::PartitionData& data,
            const std::shared_ptr<Round>& round);
  void finish(const std::shared_ptr<Round>& round);
  void appended(const TopicPartition& tp, uint64_t turn, const AppendResult& result, Offset leaders_watermark,
                Offset leaders_start);
  void failed(const TopicPartition& tp, Followed& f, kafka::ErrorCode code);
  void rest(const TopicPartition& tp, Followed& f) { rest(tp, f, config_.backoff); }
  void rest(const TopicPartition& tp, Followed& f, Duration pause);
  void rest_briefly(const TopicPartition& tp, Followed& f);
  bool confirm(const Followed& f, Offset leaders_watermark) const;
  void cut(const TopicPartition& tp, Followed& f, Offset offset);
  void cut_all(const TopicPartition& tp, Followed& f, Offset start);
  void go_on(const TopicPartition& tp, uint64_t turn, Status cut);
  // The fetch offset is not in the leader's log: its log ends earlier, or begins later.
  void out_of_range(const TopicPartition& tp, Followed& f);
  void ask_offset(const TopicPartition& tp, const Followed& f, int64_t timestamp,
                  std::function<void(Followed&, Offset)> done);
  Followed* current(const TopicPartition& tp, uint64_t turn);

  const FetcherConfig config_;
  const BrokerId leader_;
  client::BrokerConnections& connections_;
  Executor& executor_;
  log::Logger log_;
  std::map<TopicPartition, Followed> followed_;
  FetchSessionHandler asker_;
  uint64_t turns_ = 0;
  bool under_way_ = false;  // a request, or the writing of its answer
  int failures_ = 0;        // of the connection, in a row
  TimerId retry_ = 0;
  // Logs that are yet to say where they end. A request without them would keep them waiting for a whole long poll.
  size_t fencing_ = 0;
  // Which turn of a partition the request under way speaks of.
  std::map<TopicPartition, uint64_t> asked_;
  std::shared_ptr<ReplicaFetcher*> alive_;
};

}  // namespace kz::broker
