// RecordSource runs a consumer on its own reactor and queues the fetched chunks for the tool's thread. That thread
// decodes each chunk and then releases it. The consumer pauses fetching while too many bytes are unreleased.
// A rebalance waits until the tool's thread is between two polls. The queued chunks of revoked partitions are then
// dropped, because their next owner fetches those records.
// Call the public methods from the tool's thread.
#pragma once
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/kafka_client/client_session.h"
#include "core/client/consumer/consumer.h"

namespace kz::cmd {

class RecordSource {
 public:
  // Runs once on the reactor to subscribe or assign, and to set additional listeners.
  using Start = std::function<void(client::Consumer&, client::KafkaClient&)>;
  // With `report_rebalances`, next() also returns kGroupChange when partitions are assigned or revoked.
  RecordSource(net::ConnectorOptions connector, client::KafkaClientConfig client,
               const client::ConsumerConfig& consumer, const Start& start, bool report_rebalances = false);
  ~RecordSource();

  struct GroupChange {
    bool revoked = false;  // false: the partitions were assigned
    std::vector<TopicPartition> partitions;
  };
  // Call take_change() after next() returned kGroupChange. After a revocation, the rebalance waits for
  // resume_rebalance(), so that the caller can commit first.
  GroupChange take_change();
  void resume_rebalance();

  enum class PollStatus : uint8_t { kChunk, kGroupChange, kNothing, kFailure, kWrongPeer };
  // Waits for an event for at most wait_ms, so that the caller can check for signals.
  PollStatus next(client::FetchedChunk& chunk, client::ConsumerFailure& failure, int64_t wait_ms);
  // Whether next() has neither a chunk nor a group change.
  bool empty();

  // The destination of records. A poll is at most max.poll.records records of one chunk.
  struct Sink {
    // Returns whether it has taken the record. After the first false, the reading ends with the current poll, and the
    // rest of that poll does not count as taken.
    std::function<bool(const client::ConsumedRecord&)> write;
    // Called at the end of each poll. Returns whether all records taken so far have been written out.
    std::function<bool()> flush;
    // Optional. Called after a successful flush, when the offsets of the poll may be committed.
    std::function<void()> released{};
  };
  // Passes the records before `chunk.next` to the sink, and releases those that were written out. If a rebalance
  // begins, the rest of the chunk returns to the queue. Fails if a batch is corrupt.
  Fallible<void> read(client::FetchedChunk chunk, client::RecordReader& reader, const Sink& sink);

  // After kWrongPeer: the service found at the broker's address, or what the consumer has waited for in vain.
  PeerProblem wrong_peer();
  // Returns `bytes` of a chunk to the fetch budget and allows offsets before `up_to` to be committed. With -1, the
  // position is unchanged. `up_to` is ignored if the position has been reset since next() returned the last chunk.
  void release(const TopicPartition& tp, size_t bytes, Offset up_to);
  // Commits if auto-commit is enabled, leaves the group and destroys the consumer. Rebalance events that occur
  // meanwhile go to `on_change`.
  void stop(const std::function<void(const GroupChange&)>& on_change = {});
  // After stop(): fails if the last automatic commit has failed.
  Fallible<void> last_commit() const;

  std::map<BrokerId, client::NodeTraffic> traffic();

  ToolRuntime& runtime() { return session_.runtime(); }
  client::Consumer& consumer() { return *consumer_; }  // use on the reactor only

 private:
  struct QueuedChunk {
    client::FetchedChunk chunk;
    uint64_t generation = 0;  // see Consumer::generation()
  };

  void on_assignment(const std::vector<TopicPartition>& partitions);
  void on_revocation(const std::vector<TopicPartition>& partitions, std::function<void()> then);
  void queue_change(bool revoked, std::vector<TopicPartition> partitions);
  bool has_change();
  void skip_change();

  const bool report_rebalances_;
  const int32_t poll_records_max_;

  std::map<TopicPartition, uint64_t> taken_generation_;  // of the last chunk that next() returned; tool's thread only

  // These two are accessed on the reactor only.
  std::set<TopicPartition> assigned_;
  std::deque<std::function<void()>> resume_;  // one continuation for each revocation that the tool has not finished

  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<QueuedChunk> chunks_;
  std::deque<GroupChange> changes_;
  std::optional<client::ConsumerFailure> failure_;
  PeerProblem wrong_peer_;
  bool closed_ = false;
  kafka::ErrorCode close_error_ = kafka::ErrorCode::kNone;
  ClientSession session_;
  std::unique_ptr<client::Consumer> consumer_;
};

}  // namespace kz::cmd
