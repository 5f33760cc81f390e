// ProducerIds: allocates producer ids from blocks of 1000, which brokers claim in /latest_producer_id_block.
// Source: ProducerIdManager.scala, ProducerIdBlockZNode @ 3.4.0; KIP-730.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "core/base/executor.h"
#include "core/base/guarded.h"
#include "core/base/log.h"
#include "core/broker/replica/partition.h"
#include "core/broker/zk/zk_port.h"

namespace kz::broker {

// Thread rule: next() may be called from any thread. The znode is read and written on the executor of the ZooKeeper
// session, and callers that wait for a new block are called back there, in order.
class ProducerIds {
 public:
  using Done = std::move_only_function<void(KafkaResult<int64_t>)>;

  // Both references outlive the object.
  ProducerIds(BrokerId self, ZkPort& zk, Executor& zk_executor);
  // Allocates an id. Fails with the retriable kCoordinatorLoadInProgress if no block could be claimed.
  void next(Done done);

 private:
  struct State {
    int64_t next_id = 0;
    int64_t block_end = -1;  // inclusive
    bool claiming = false;
    std::deque<Done> waiting;
  };
  void claim_block();
  void on_node(ZkResult node);
  void on_claimed(int64_t first, ZkResult result);
  void assign_from_block(int64_t first);
  void fail_waiters(const char* why, ZkCode code);

  const BrokerId self_;
  ZkPort& zk_;
  Executor& executor_;
  log::Logger log_;
  Guarded<State> state_;
};

}  // namespace kz::broker
