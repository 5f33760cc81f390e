// Consumer fetches records from partitions that are assigned manually or by a consumer group, tracks positions and
// commits offsets. It delivers fetched bytes undecoded, so that a tool can decode them on its own thread
// (RecordReader).
// Source: KafkaConsumer.java, ConsumerCoordinator.java, AbstractCoordinator.java, Fetcher.java, OffsetFetcher.java @
// 3.4.0; KIP-394 (member ID required), KIP-429 (cooperative), KIP-345 (static members), KIP-392 (rack).
//
// A position moves back only when the application has released all chunks of the partition, so that no buffer holds
// records from before the move. Each Fetch names the leader epoch of the last record, with which the leader detects a
// truncation (KIP-320, KIP-595). Brokers before 2.7 cannot do that.
// It also names the topic by its id (KIP-516), so a topic that is created again is read from its start.
// Not thread-safe. All calls and callbacks run on one executor.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/lifetime.h"
#include "core/client/consumer/assignor.h"
#include "core/client/consumer/group_member.h"
#include "core/client/consumer/leader_epochs.h"
#include "core/client/consumer/record_reader.h"
#include "core/client/consumer/recreation_check.h"
#include "core/client/kafka_client.h"
#include "core/kafka/message/fetch.h"

namespace kz::client {

enum class OffsetReset : uint8_t { kEarliest, kLatest, kNone };

struct ConsumerConfig {
  GroupConfig group{};  // with an empty group_id there is no group and nothing is committed
  OffsetReset reset = OffsetReset::kLatest;
  bool auto_commit = true;
  int32_t auto_commit_interval_ms = 5000;
  bool read_committed = false;
  int32_t max_partition_fetch_bytes = 1048576;
  int32_t fetch_min_bytes = 1;
  int32_t fetch_max_bytes = 52428800;
  int32_t fetch_max_wait_ms = 500;
  int32_t retry_backoff_ms = 100;
  int32_t max_poll_records = 500;  // for the application: how many records it processes between two releases
  size_t buffer_bytes_max = size_t{64} * 1024 * 1024;  // fetching pauses while this many bytes are unreleased
  std::string rack{};
};

// A fatal consumer error, as the class name and message of the Java exception.
// Not a Failure, because the tools print Java's class name and choose their hint by the error code.
struct ConsumerFailure {
  std::string exception;
  std::string message;
  // Set if the coordinator returned an error or a topic is invalid or not authorized; otherwise kNone.
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
};

class Consumer {
 public:
  using ChunkListener = std::function<void(FetchedChunk)>;
  using FailureListener = std::function<void(const ConsumerFailure&)>;
  Consumer(KafkaClient& client, ConsumerConfig config);
  ~Consumer();
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  void set_chunk_listener(ChunkListener listener) { on_chunk_ = std::move(listener); }
  void set_failure_listener(FailureListener listener) { on_failure_ = std::move(listener); }
  using AssignmentListener = std::function<void(const std::vector<TopicPartition>&)>;
  void set_assignment_listener(AssignmentListener listener) { on_assignment_ = std::move(listener); }
  // Called with the partitions that the consumer gives up, and before each rebalance even if there are none. No more
  // chunks of these partitions arrive. The listener must release all their chunks, whether it has processed or dropped
  // them, and then call `then`. The automatic commit follows.
  using RevocationListener = std::function<void(const std::vector<TopicPartition>&, std::function<void()> then)>;
  void set_revocation_listener(RevocationListener listener) { on_revocation_ = std::move(listener); }

  // These join the consumer group.
  void subscribe(std::set<std::string> topics);
  void subscribe_matching(std::function<bool(const std::string&)> matches);
  // Assigns partitions manually, without joining the group. Each starts at the given offset, where -2 is the log start
  // and -1 is the log end. nullopt starts at the committed offset, or follows the reset policy if there is none.
  void assign(std::map<TopicPartition, std::optional<Offset>> partitions);

  // Reports that a chunk of `bytes` bytes has been processed. The records before offset `next` may now be committed.
  // With a `next` of -1, the offset to commit stays as it is.
  void release(const TopicPartition& tp, size_t bytes, Offset next);
  // Commits the released offsets. Retries for a few seconds, and then `done` receives false if the commit failed.
  void commit_released(std::function<void(bool)> done);
  // Commits the released offsets if auto-commit is enabled, leaves the group, and calls `done`.
  void close(std::function<void()> done);
  // After close(): why its commit failed, or kNone. After a failure, the group gets released records again.
  kafka::ErrorCode close_error() const { return close_error_; }

  // Whether it has moved past unread offsets, because its position was out of range. It logs each such move.
  bool has_skipped() const { return has_skipped_; }

  std::vector<TopicPartition> assignment() const;
  // Whether the group's assignment is in effect, and no rebalance is in progress.
  bool stable() const { return group_ && group_->stable(); }
  std::optional<Offset> position(const TopicPartition& tp) const;
  // Changes when the partition is assigned or its position is reset. The offsets of an earlier generation's chunks must
  // not be released. Returns 0 for a partition that is not assigned.
  uint64_t generation(const TopicPartition& tp) const;
  // Whether the last successful fetch of the partition returned no records.
  bool drained(const TopicPartition& tp) const;

 private:
  enum class Stage : uint8_t { kNeedCommitted, kNeedReset, kFetching };
  struct Partition {
    Stage stage = Stage::kNeedCommitted;
    bool request_in_flight = false;  // an OffsetFetch or ListOffsets request is in flight
    bool revoked = false;            // waits for the application and the last commit
    int64_t reset_to = 0;            // the timestamp for ListOffsets
    Offset position = 0;
    bool out_of_range = false;  // the reset replaces `position`
    RecreationCheck recreation;
    bool checks_recreation = false;  // the fetch in flight starts before `position`
    kafka::Uuid topic_id;  // of the log that the offsets refer to; zero until the first fetch, or if it has none
    LeaderEpochs epochs;   // from `consumed` to `position`
    GroupMember::Position consumed;  // what to commit; the offset is -1 if nothing has been consumed
    GroupMember::Position committed;
    size_t buffered_bytes = 0;  // delivered and not yet released
    TimePoint not_before;
    BrokerId preferred = -1;
    TimePoint preferred_until;
    bool drained = false;
    bool needs_leader = false;  // a follower has reported a divergence, which only the leader can confirm
    uint64_t generation = 0;    // see generation(); also discards stale responses
    TimePoint progressed;       // when it was assigned, or last had a success or a new error
    kafka::ErrorCode last_error = kafka::ErrorCode::kNone;  // of the last response
    LeaderEpoch epoch_at_response = -1;                     // in the metadata, when the last fetch ended
  };

  void take_assignment(const std::vector<TopicPartition>& partitions);
  void pump();
  void schedule_pump(TimePoint when);
  void request_committed_offsets();
  void request_offset_resets();
  void fetch(BrokerId node, const std::vector<TopicPartition>& partitions);
  void on_fetch(std::map<TopicPartition, std::pair<uint64_t, Offset>> requested, BrokerId node, TimePoint sent,
                Result<kafka::FetchResponse> response);
  bool passes_recreation_check(const TopicPartition& tp, Partition& p, const kafka::FetchResponse::PartitionData& data,
                               TimePoint sent);
  void on_fetched(const TopicPartition& tp, Partition& p, BrokerId node, kafka::FetchResponse::PartitionData& data);
  void on_out_of_range(const TopicPartition& tp, Partition& p);
  void report_skipped(const TopicPartition& tp, const Partition& p, Offset to);
  void on_recreation(const TopicPartition& tp, Partition& p, kafka::Uuid topic_id);
  void on_truncation(const TopicPartition& tp, Partition& p, GroupMember::Position end);
  void on_committed_offset(const TopicPartition& tp, Partition& p, GroupMember::Position committed);
  void seek(Partition& p, GroupMember::Position position);
  LeaderEpoch leader_epoch(const TopicPartition& tp) const;
  void reset(const TopicPartition& tp, Partition& p);
  void revoke(const std::vector<TopicPartition>& partitions, std::function<void()> then);
  void stop_consuming(std::vector<TopicPartition> partitions, std::function<void()> then);
  void commit_with_retries(TimePoint until, std::function<void(kafka::ErrorCode)> done);
  void commit(TimePoint until, std::function<void(GroupMember::Commit)> done);
  void arm_auto_commit();
  void fail(std::string exception, std::string message, kafka::ErrorCode code = kafka::ErrorCode::kNone);
  void fail(kafka::ErrorCode code, std::string message);
  void check_topics();
  bool check_group();
  void update_topics();
  void add_waits(TimePoint before, std::vector<Wait>& out) const;
  TimePoint now() const { return client_.executor().now().mono; }

  KafkaClient& client_;
  ConsumerConfig config_;
  log::Logger log_;
  std::unique_ptr<GroupMember> group_;
  ChunkListener on_chunk_;
  FailureListener on_failure_;
  AssignmentListener on_assignment_;
  RevocationListener on_revocation_;
  std::function<bool(const std::string&)> matches_;
  std::map<TopicPartition, Partition> partitions_;
  std::map<BrokerId, bool> fetching_;
  size_t buffered_ = 0;
  bool closing_ = false;
  kafka::ErrorCode close_error_ = kafka::ErrorCode::kNone;
  bool failed_ = false;
  bool has_skipped_ = false;
  bool missing_partition_logged_ = false;  // the warning about a nonexistent partition has been logged
  bool new_topic_logged_ = false;
  bool subscribed_ = false;
  uint64_t next_generation_ = 1;
  TimerId timer_ = 0;
  TimePoint timer_at_;
  TimerId commit_timer_ = 0;
  size_t rotate_ = 0;
  TimePoint resumed_;  // when the consumer started, or its full buffer last got room
  std::shared_ptr<KafkaClient::WaitSource> wait_source_;
  Lifetime lifetime_;
};

}  // namespace kz::client
