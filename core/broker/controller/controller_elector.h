// Election and resignation of the controller. A broker becomes the controller by creating /controller. The version of
// /controller_epoch fences the writes of former controllers.
// Source: KafkaController.elect, maybeResign, KafkaZkClient.registerControllerAndIncrementControllerEpoch @ 3.4.0.
// Owned by the Controller, whose thread rule applies.
#pragma once
#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "core/broker/controller/controller_zk_client.h"

namespace kz::broker {

class ControllerElector {
 public:
  // Runs in the event that has won the election. `version` is that of /controller_epoch.
  using Failover = std::function<Task<>(int32_t epoch, int32_t version)>;
  ControllerElector(const ControllerConfig& config, ControllerZkClient& zk, Executor& executor,
                    ControllerEventManager& events, Failover failover, std::function<void()> on_resigned)
      : config_(config),
        zk_(zk),
        executor_(executor),
        events_(events),
        failover_(std::move(failover)),
        on_resigned_(std::move(on_resigned)) {}

  // Watches /controller, and tries to create it if it is missing.
  Task<> run();
  void on_znode_changed();
  void on_session_expired();
  // Resigns in memory only.
  void resign(const char* reason);

  // May be called from any thread.
  bool active() const { return active_.load(std::memory_order_acquire); }
  BrokerId active_controller() const { return active_controller_.load(std::memory_order_acquire); }
  int32_t epoch() const { return epoch_.load(std::memory_order_acquire); }

 private:
  Task<> controller_changed();
  bool is_unconfirmed_claim(const ZkResult& controller) const;
  Future<std::vector<ZkResult>> read_znodes();
  Task<> elect();
  Task<> try_register_controller(int32_t epoch, int32_t version);
  Task<> on_elected(int32_t epoch, int32_t version);

  const ControllerConfig& config_;
  ControllerZkClient& zk_;
  Executor& executor_;
  ControllerEventManager& events_;
  const Failover failover_;
  const std::function<void()> on_resigned_;
  log::Logger log_ = config_.logger();
  std::atomic<bool> active_{false};
  std::atomic<BrokerId> active_controller_{-1};
  std::atomic<int32_t> epoch_{0};
  std::optional<int32_t> claimed_epoch_;   // of the last claim, until this broker knows that it has won
  std::set<SessionId> retrying_sessions_;  // those with a timer for another election
  Lifetime lifetime_;
};

}  // namespace kz::broker
