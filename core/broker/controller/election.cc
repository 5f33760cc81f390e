// Who is the controller. Source: KafkaController.elect, maybeResign,
// KafkaZkClient.registerControllerAndIncrementControllerEpoch
// @ 3.4.0.
#include "core/broker/controller/controller.h"
#include "core/broker/zk/paths.h"

namespace kz::broker {

Task<> Controller::stand_for_election() {
  co_await watch_controller();
  co_await elect();
}

Task<> Controller::register_again() {
  if (host_.reregister) {
    Future<bool> registered;
    host_.reregister(registered.callback());
    const bool free = co_await registered;
    if (!free) co_return;
  }
  co_await stand_for_election();
}

Task<> Controller::watch_controller() { co_await ask_one(ZkRequest::exists(zkpath::kController, true)); }

Task<> Controller::controller_changed(bool gone) {
  const ZkResult there = co_await ask_one(ZkRequest::get(zkpath::kController, true));
  // The retry includes an election, because the znode may be gone by then.
  if (!check_read(there, zkpath::kController, ZkWatch::kDeleted)) co_return;
  const auto node = there.ok() ? decode_controller(there.data) : fail(Errc::kNotFound);
  active_controller_ = node ? node->broker : -1;
  if (active() && active_controller_ != config_.broker_id) {
    resign(there.ok() ? "another controller was elected" : "/controller is gone");
  }
  // A get leaves no watch on a missing node.
  if (there.code == ZkCode::kNoNode) co_await watch_controller();
  if (gone) co_await elect();
}

Task<> Controller::elect() {
  for (int tries = 0;; ++tries) {
    if (tries > 0) co_await back_off(tries);
    std::vector<ZkRequest> reads;
    reads.push_back(ZkRequest::get(zkpath::kController));
    reads.push_back(ZkRequest::get(zkpath::kControllerEpoch));
    const Results r = co_await ask(std::move(reads));
    if (r[0].ok()) {
      const auto node = decode_controller(r[0].data);
      active_controller_ = node ? node->broker : -1;
      log_.debug("Broker {} has been elected as the controller, so stopping the election process.",
                 active_controller());
      co_return;
    }
    for (const ZkResult& read : r) {
      if (!check_read(read, zkpath::kController, ZkWatch::kDeleted)) co_return;
    }
    if (r[1].ok()) {
      const auto epoch = decode_controller_epoch(r[1].data);
      if (epoch) {
        co_await try_become(*epoch, r[1].stat.version);
      } else {
        log_.error("/controller_epoch holds '{}', which is not a number; no election is possible", r[1].data);
      }
      co_return;
    }
    const ZkResult made = co_await ask_one(ZkRequest::create(zkpath::kControllerEpoch, encode_controller_epoch(0)));
    if (made.ok()) {
      co_await try_become(0, 0);
      co_return;
    }
    if (made.code != ZkCode::kNodeExists) {
      log_.error("/controller_epoch cannot be created: ZooKeeper answered {}", zk_code_name(made.code));
      co_return;
    }
  }
}

Task<> Controller::try_become(int32_t epoch, int32_t version) {
  if (epoch == INT32_MAX) {
    log_.error(
        "/controller_epoch holds {}, which cannot be raised; no election is possible: stop all brokers, set it to the "
        "highest controller_epoch in the partitions' state znodes (lower those that hold this number), and start them",
        epoch);
    co_return;
  }
  ControllerNode node;
  node.broker = config_.broker_id;
  node.timestamp_ms = executor_.now().wall_ms;
  if (config_.writes_kraft_epoch) node.kraft_controller_epoch = -1;
  std::vector<ZkOp> ops;
  ops.push_back(ZkOp::create(zkpath::kController, encode_controller(node), ZkMode::kEphemeral));
  ops.push_back(ZkOp::set(zkpath::kControllerEpoch, encode_controller_epoch(epoch + 1), version));
  const ZkResult claimed = co_await ask_one(ZkRequest::multi(std::move(ops)));
  if (claimed.ok()) {
    co_await won(epoch + 1, claimed.results[1].stat.version);
    co_return;
  }
  if (claimed.code != ZkCode::kNodeExists && claimed.code != ZkCode::kBadVersion) {
    log_.warn("The election failed: ZooKeeper answered {}", zk_code_name(claimed.code));
    co_return;
  }
  // The answer to a multi that succeeded may have been lost; then both nodes tell that it did.
  std::vector<ZkRequest> reads;
  reads.push_back(ZkRequest::get(zkpath::kController));
  reads.push_back(ZkRequest::get(zkpath::kControllerEpoch));
  const Results r = co_await ask(std::move(reads));
  const auto there = r[0].ok() ? decode_controller(r[0].data) : fail(Errc::kNotFound);
  const auto raised = r[1].ok() ? decode_controller_epoch(r[1].data) : fail(Errc::kNotFound);
  const bool ours = there && raised && there->broker == config_.broker_id && *raised == epoch + 1 &&
                    r[0].stat.ephemeral_owner == zk_.session_id();
  if (ours) {
    co_await won(epoch + 1, r[1].stat.version);
  } else {
    co_await controller_changed(false);
  }
}

Task<> Controller::won(int32_t epoch, int32_t version) {
  context_.reset();
  context_.epoch = epoch;
  context_.epoch_zk_version = version;
  epoch_ = epoch;
  active_controller_ = config_.broker_id;
  active_.store(true, std::memory_order_release);
  log_.info("{} successfully elected as the controller. Epoch incremented to {} and epoch zk version is now {}",
            config_.broker_id, epoch, version);
  co_await failover();
}

void Controller::resign(const char* why) {
  log_.info("Resigned: {}", why);
  active_.store(false, std::memory_order_release);
  ready_.store(false, std::memory_order_release);
  executor_.cancel(rebalance_timer_);
  rebalance_timer_ = 0;
  channels_.clear();
  batch_.clear();
  context_.reset();
  post([this] {
    if (host_.on_active_changed) host_.on_active_changed(false);
  });
}

}  // namespace kz::broker
