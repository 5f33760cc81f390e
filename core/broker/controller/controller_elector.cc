#include "core/broker/controller/controller_elector.h"

#include "core/broker/zk/zk_reads.h"
#include "core/kafka/znode/paths.h"

namespace kz::broker {

Task<> ControllerElector::run() {
  co_await zk_.call(ZkRequest::exists(zkpath::kController, true));
  co_await elect();
  if (active_controller() >= 0) co_return;
  // No watch fires when an operator removes the cause of a failed election, such as an ACL. The retry ends with the
  // session, because the broker may fail to register in the next one.
  const SessionId session = zk_.session_id();
  if (!retrying_sessions_.insert(session).second) co_return;
  executor_.after(kReadRetryDelay, lifetime_.guard([this, session] {
    retrying_sessions_.erase(session);
    if (session == zk_.session_id()) on_znode_changed();
  }));
}

void ControllerElector::on_znode_changed() {
  events_.enqueue({"controller-change", [this] { return controller_changed(); }});
}

void ControllerElector::on_session_expired() {
  active_controller_ = -1;
  if (active()) resign("the ZooKeeper session expired");
}

// Apache's controller starts an election only for a deletion event. But if the znode is created and deleted before
// this read, the only event is the creation, and no broker would become the controller.
Task<> ControllerElector::controller_changed() {
  const ZkResult existing = co_await zk_.call(ZkRequest::get(zkpath::kController, true));
  if (!zk_.check_read(existing, zkpath::kController, ZkWatch::kDeleted)) co_return;
  const auto node = existing.ok() ? zkdata::decode_controller(existing.data) : fail(Errc::kNotFound);
  active_controller_ = node ? node->broker : -1;
  if (active() && active_controller_ != config_.broker_id) {
    resign(existing.ok() ? "another controller was elected" : "/controller is gone");
  }
  // getData sets no watch on a missing znode, so run() sets one.
  if (existing.code == ZkCode::kNoNode || is_unconfirmed_claim(existing)) co_await run();
}

// Whether this broker's claim has created /controller, although its response was lost.
bool ControllerElector::is_unconfirmed_claim(const ZkResult& controller) const {
  return claimed_epoch_ && controller.ok() && controller.stat.ephemeral_owner == zk_.session_id();
}

Future<std::vector<ZkResult>> ControllerElector::read_znodes() {
  return zk_.batch({ZkRequest::get(zkpath::kController), ZkRequest::get(zkpath::kControllerEpoch)});
}

// Makes one attempt to become the controller, unless there is one. run() has set the watch on /controller.
Task<> ControllerElector::elect() {
  for (int tries = 0;; ++tries) {
    if (tries > 0) co_await zk_.back_off(tries);
    const std::vector<ZkResult> r = co_await read_znodes();
    // This broker has won already. Nobody else can be elected, so it must take over even if a read fails at first.
    if (is_unconfirmed_claim(r[0])) {
      if (!zk_.check_read(r[1], zkpath::kController, ZkWatch::kDeleted)) co_return;
      const auto epoch = zkdata::decode_controller_epoch(r[1].data);
      if (epoch && claimed_epoch_ == *epoch) {
        co_await on_elected(*epoch, r[1].stat.version);
        co_return;
      }
    }

    // Another broker has won already.
    if (r[0].ok()) {
      const auto node = zkdata::decode_controller(r[0].data);
      active_controller_ = node ? node->broker : -1;
      log_.debug("Broker {} has been elected as the controller, so stopping the election process.",
                 active_controller());
      co_return;
    }

    // A missing znode is no failure. After a real one, check_read() schedules on_znode_changed(), which tries again.
    for (const ZkResult& read : r) {
      if (!zk_.check_read(read, zkpath::kController, ZkWatch::kDeleted)) co_return;
    }

    // /controller is missing. Try to claim it, together with the next controller epoch.
    if (r[1].ok()) {
      const auto epoch = zkdata::decode_controller_epoch(r[1].data);
      if (epoch) {
        co_await try_register_controller(*epoch, r[1].stat.version);
      } else {
        log_.error("/controller_epoch contains '{}', which is not a number; cannot elect a controller", r[1].data);
      }
      co_return;
    }

    // This is the cluster's first election, so /controller_epoch must be created. If another broker creates it first,
    // start again.
    const ZkResult created =
        co_await zk_.call(ZkRequest::create(zkpath::kControllerEpoch, zkdata::encode_controller_epoch(0)));
    if (created.ok()) {
      co_await try_register_controller(0, 0);
      co_return;
    }
    if (created.code != ZkCode::kNodeExists) {
      log_.error("Failed to create /controller_epoch: ZooKeeper returned {}", zk_code_name(created.code));
      co_return;
    }
  }
}

// `epoch` and `version` are the content and the znode version of /controller_epoch, as elect() has read them.
Task<> ControllerElector::try_register_controller(int32_t epoch, int32_t version) {
  if (epoch == INT32_MAX) {
    log_.error(
        "Cannot elect a controller: /controller_epoch is {} and cannot be incremented. Stop all brokers, lower any "
        "controller_epoch with this value in the partition state znodes, set /controller_epoch to the highest "
        "controller_epoch in those znodes, and start the brokers",
        epoch);
    co_return;
  }

  // Create /controller and increment the epoch in one multi, so that each epoch has exactly one controller.
  zkdata::ControllerNode node;
  node.broker = config_.broker_id;
  node.timestamp_ms = executor_.now().wall_ms;
  // Since Kafka 3.4, the znode has a field for the epoch of a KRaft controller. A ZooKeeper-mode controller writes -1.
  if (config_.writes_kraft_epoch) node.kraft_controller_epoch = -1;
  std::vector<ZkOp> ops;
  ops.push_back(ZkOp::create(zkpath::kController, zkdata::encode_controller(node), ZkMode::kEphemeral));
  ops.push_back(ZkOp::set(zkpath::kControllerEpoch, zkdata::encode_controller_epoch(epoch + 1), version));
  claimed_epoch_ = epoch + 1;
  const ZkResult claimed = co_await zk_.call(ZkRequest::multi(std::move(ops)));
  if (claimed.ok()) {
    co_await on_elected(epoch + 1, claimed.results[1].stat.version);
    co_return;
  }

  if (claimed.code != ZkCode::kNodeExists && claimed.code != ZkCode::kBadVersion) {
    log_.warn("Controller election failed: ZooKeeper returned {}", zk_code_name(claimed.code));
    co_return;
  }

  // Another broker has won, or our multi has succeeded on an earlier attempt whose response was lost.
  co_await controller_changed();
}

Task<> ControllerElector::on_elected(int32_t epoch, int32_t version) {
  claimed_epoch_.reset();
  epoch_ = epoch;
  active_controller_ = config_.broker_id;
  active_.store(true, std::memory_order_release);
  log_.info("{} successfully elected as the controller. Epoch incremented to {} and epoch zk version is now {}",
            config_.broker_id, epoch, version);
  co_await failover_(epoch, version);
}

void ControllerElector::resign(const char* reason) {
  log_.info("Resigned: {}", reason);
  active_.store(false, std::memory_order_release);
  on_resigned_();
}

}  // namespace kz::broker
