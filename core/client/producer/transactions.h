// Transactions sends a transactional producer's requests to its coordinator: InitProducerId, AddPartitionsToTxn and
// EndTxn. Source: TransactionManager.java @ 3.4.0; KIP-98, KIP-360.
// Owned by Producer and runs on its executor. Not thread-safe.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "core/base/lifetime.h"
#include "core/client/kafka_client.h"

namespace kz::client {

class Transactions {
 public:
  struct Config {
    std::string id;
    int32_t timeout_ms = 60000;
    int32_t retry_backoff_ms = 100;
    int32_t max_block_ms = 60000;  // how long end() waits for the coordinator
  };
  Transactions(KafkaClient& client, Config config);

  const std::string& id() const { return config_.id; }
  // Retriable errors are retried internally, so callbacks receive only final results.
  using OnInitialized = std::function<void(kafka::ErrorCode error, int64_t producer_id, int16_t epoch)>;
  // Obtains the producer ID and epoch. This ends any transaction that an earlier producer with the same ID left open.
  void init(OnInitialized done);
  // Returns true if the partition is part of the transaction. Otherwise starts adding it, and calls the changed
  // listener when that completes.
  bool includes(const TopicPartition& tp);
  void set_changed_listener(std::function<void(kafka::ErrorCode)> listener) { changed_ = std::move(listener); }
  // Commits or aborts. Call it after all records have completed. Sends nothing if the transaction is empty. After
  // max_block_ms it reports kRequestTimedOut, and the outcome of the transaction is unknown.
  void end(bool commit, std::function<void(kafka::ErrorCode)> done);
  // The result of the last lookup of the coordinator or request to it.
  kafka::ErrorCode last_error() const { return last_error_; }

 private:
  template <class Req, class Resp>
  void send_to_coordinator(Req request, std::function<kafka::ErrorCode(const Resp&)> error_of,
                           std::function<void(kafka::ErrorCode, const Resp*)> done);
  // Calls `fn` with the coordinator's node, or with kNoNode if the lookup has failed permanently with last_error_.
  void with_coordinator(std::function<void(BrokerId)> fn);
  void add_partitions();
  void later(std::function<void()> fn);

  KafkaClient& client_;
  Config config_;
  log::Logger log_;
  BrokerId coordinator_ = -1;
  kafka::ErrorCode last_error_ = kafka::ErrorCode::kNone;
  Duration pause_{};  // before the last retry since a success
  int64_t producer_id_ = -1;
  int16_t epoch_ = -1;
  std::set<TopicPartition> to_add_, adding_, included_;
  uint64_t ended_ = 0;  // the number of transactions ended so far
  std::function<void(kafka::ErrorCode)> changed_;
  Lifetime lifetime_;
};

}  // namespace kz::client
