// RecordSource: a consumer on its reactor's thread. What it fetched waits here for the tool's own thread, which decodes
// it and gives it back; while too much waits, no more is asked for.
#pragma once
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "cmd/kafka/common/client_session.h"
#include "core/client/consumer/consumer.h"

namespace kz::cmd {

class RecordSource {
 public:
  // start: sets further listeners and says what to read; on the reactor.
  using Start = std::function<void(client::Consumer&, client::KafkaClient&)>;
  // tell_changes: next() tells when partitions come and go.
  RecordSource(net::ConnectorOptions connector, client::KafkaClientConfig client,
               const client::ConsumerConfig& consumer, const Start& start, bool tell_changes = false);
  ~RecordSource();

  struct GroupChange {
    bool revoked = false;  // else assigned
    std::vector<TopicPartition> partitions;
  };
  // After kGroupChange. The group waits for go_on() before partitions are given up: the last chance to commit.
  GroupChange take_change();
  void go_on();

  enum class Got : uint8_t { kChunk, kGroupChange, kNothing, kFailure, kWrongPeer };
  // Waits as long at most, so that signals are seen.
  Got next(client::FetchedChunk& chunk, client::ConsumerFailure& failure, int64_t wait_ms);
  bool empty();
  // What answers where a broker should, and what to try.
  std::string wrong_peer();
  // The records up to this offset are the tool's: they may be committed.
  void release(const TopicPartition& tp, size_t bytes, Offset up_to);
  // Commits where that is wanted and leaves the group; on_change: for changes that are told meanwhile. Nothing is read
  // afterwards.
  void stop(const std::function<void(const GroupChange&)>& on_change = {});

  std::map<BrokerId, client::NodeTraffic> traffic();

  ToolRuntime& runtime() { return session_.runtime(); }
  client::Consumer& consumer() { return *consumer_; }  // the reactor's

 private:
  void tell_changes(bool cooperative);
  void revoke(std::vector<TopicPartition> partitions, std::function<void()> then);
  void assign(const std::vector<TopicPartition>& partitions, bool cooperative);
  void tell(bool revoked, std::vector<TopicPartition> partitions);

  std::vector<TopicPartition> held_;  // the reactor's
  bool giving_up_ = false;            // the reactor's: everything goes before the group forms anew
  std::function<void()> then_;        // the reactor's
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<client::FetchedChunk> chunks_;
  std::deque<GroupChange> changes_;
  std::optional<client::ConsumerFailure> failure_;
  std::string wrong_peer_;
  bool closed_ = false;
  ClientSession session_;
  std::unique_ptr<client::Consumer> consumer_;
};

}  // namespace kz::cmd
