// ConsumerProtocolGate: decides whether this broker offers the consumer protocol (KIP-848). Apache's ZooKeeper-mode
// brokers cannot take such groups over, so every broker must state in its registration that it supports the protocol.
// Thread rule: the executor of the ZooKeeper session, except for rejection().
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/guarded.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/broker/config_types.h"
#include "core/broker/replica/replica_manager.h"
#include "core/broker/zk/zk_port.h"
#include "core/kafka/api_error.h"
#include "core/kafka/error.h"

namespace kz::broker {

class ConsumerProtocolGate : private ZkPort::Listener {
 public:
  // The references outlive the object, except for `config`.
  ConsumerProtocolGate(const KafkaConfig& config, const ReplicaManager& replicas, ZkPort& zk, Executor& executor);
  ~ConsumerProtocolGate() override;

  // Whether this broker's own configuration allows the protocol.
  bool supported() const { return own_reason_.empty(); }
  // Starts to watch the registrations. Call it after this broker has registered.
  void start();
  // Call it after each UpdateMetadata request.
  void on_metadata();

  // Returns nullopt if the protocol is offered. Clients treat UNSUPPORTED_VERSION as fatal, so the code is
  // COORDINATOR_NOT_AVAILABLE until the registrations have been read. Thread-safe.
  std::optional<kafka::ApiError> rejection() const {
    return rejection_.with([](const auto& current) { return current; });
  }
  // Logs that a heartbeat was rejected, at most once a minute. Thread-safe.
  void report(const kafka::ApiError& rejected, const std::string& client, TimePoint now);

 private:
  void on_watch(ZkWatch what, const std::string& path) override;
  void on_session_ready() override;
  void read_registrations();
  void on_registrations(const std::vector<ZkResult>& results);
  void retry_later(const ZkResult& failed);
  void decide();

  const std::vector<std::string> protocols_;  // as configured
  const std::string own_reason_;              // why the configuration does not allow the protocol
  const ReplicaManager& replicas_;
  ZkPort& zk_;
  Executor& executor_;
  log::Logger log_;
  bool started_ = false;
  bool registrations_known_ = false;
  uint64_t reads_ = 0;  // only the results of the latest read apply
  TimerId retry_timer_ = 0;
  std::set<BrokerId> registered_;
  std::set<BrokerId> unsupported_;  // their last registration lacked the protocol
  Guarded<std::optional<kafka::ApiError>> rejection_;
  Guarded<TimePoint> next_report_{TimePoint{INT64_MIN}};
  Lifetime lifetime_;
};

}  // namespace kz::broker
