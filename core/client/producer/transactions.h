// Transactions: what a transactional producer settles with its coordinator: its producer id, which partitions take
// part, how a transaction ends. Follows TransactionManager.java @ 3.4.0; KIP-98, KIP-360. Owner: Producer; same
// executor; not thread-safe.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "core/client/kafka_client.h"

namespace kz::client {

class Transactions {
 public:
  struct Config {
    std::string id;
    int32_t timeout_ms = 60000;
    int32_t retry_backoff_ms = 100;
  };
  Transactions(KafkaClient& client, Config config);
  ~Transactions();

  const std::string& id() const { return config_.id; }
  // An error that can pass is tried again; what is told is final.
  using Initialised = std::function<void(kafka::ErrorCode error, int64_t producer_id, int16_t epoch)>;
  // Ends what an earlier producer of the same id has left open.
  void init(Initialised done);
  // Whether records may go there. Else the coordinator is told, and changed() follows.
  bool includes(const TopicPartition& tp);
  void set_changed_listener(std::function<void(kafka::ErrorCode)> listener) { changed_ = std::move(listener); }
  // After everything was delivered. Without a record there is nothing to end.
  void end(bool commit, std::function<void(kafka::ErrorCode)> done);

 private:
  template <class Req, class Resp>
  void ask(Req request, std::function<kafka::ErrorCode(const Resp&)> error_of,
           std::function<void(kafka::ErrorCode, const Resp*)> done);
  void with_coordinator(std::function<void(BrokerId)> fn);
  void add_partitions();
  void later(std::function<void()> fn);

  KafkaClient& client_;
  Config config_;
  log::Logger log_;
  BrokerId coordinator_ = -1;
  int64_t producer_id_ = -1;
  int16_t epoch_ = -1;
  std::set<TopicPartition> wanted_, asked_, included_;
  uint64_t ended_ = 0;  // transactions so far
  std::function<void(kafka::ErrorCode)> changed_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace kz::client
