// AllocateProducerIds: Apache's brokers ask the controller for producer ids since inter.broker.protocol.version 3.0.
// Source: KafkaController.processAllocateProducerIds, ZkProducerIdManager.getNewProducerIdBlock @ 3.4.0; KIP-730.
#include "core/base/completion_guard.h"
#include "core/broker/controller/controller.h"
#include "core/broker/zk/paths.h"

namespace kz::broker {

using kafka::ErrorCode;

void Controller::allocate_producer_ids(BrokerId id, int64_t broker_epoch, ProducerIdsDone done) {
  done = guard_completion(executor_, alive_, std::move(done), std::unexpected(ErrorCode::kNotController));
  post([this, id, broker_epoch, d = std::move(done)]() mutable {
    enqueue({{}, [this, id, broker_epoch, e = std::move(d)]() mutable {
               return do_allocate_producer_ids(id, broker_epoch, std::move(e));
             }});
  });
}

Task<> Controller::do_allocate_producer_ids(BrokerId id, int64_t broker_epoch, ProducerIdsDone done) {
  const auto live = context_.live.find(id);
  std::expected<ProducerIdBlock, ErrorCode> answer = std::unexpected(ErrorCode::kNone);
  if (!active()) {
    answer = std::unexpected(ErrorCode::kNotController);
  } else if (live == context_.live.end()) {
    answer = std::unexpected(ErrorCode::kBrokerIdNotRegistered);
  } else if (live->second.epoch != broker_epoch) {
    answer = std::unexpected(ErrorCode::kStaleBrokerEpoch);
  }
  // Brokers also take blocks themselves: a version that moved means that one was faster.
  for (int tries = 0; !answer && answer.error() == ErrorCode::kNone; ++tries) {
    if (tries > 0) co_await back_off(tries);
    const ZkResult node = co_await ask_one(ZkRequest::get(zkpath::kProducerIdBlock));
    if (node.code == ZkCode::kNoNode) {
      co_await ask_one(ZkRequest::create(zkpath::kProducerIdBlock, {}));
      continue;
    }
    const auto block = next_producer_id_block(node.data, id);
    if (!node.ok() || !block) {
      log_.error("No producer ids for broker {}: {} holds '{}' ({})", id, zkpath::kProducerIdBlock, node.data,
                 zk_code_name(node.code));
      answer = std::unexpected(ErrorCode::kUnknownServerError);
      break;
    }
    ZkRequest claim = ZkRequest::set(zkpath::kProducerIdBlock, encode_producer_id_block(*block), node.stat.version);
    const ZkResult claimed = co_await ask_one(std::move(claim));
    if (claimed.ok()) answer = *block;
    if (!claimed.ok() && claimed.code != ZkCode::kBadVersion) answer = std::unexpected(ErrorCode::kUnknownServerError);
  }
  post([d = std::move(done), answer]() mutable { d(answer); });
}

}  // namespace kz::broker
