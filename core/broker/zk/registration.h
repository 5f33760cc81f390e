// The ZooKeeper steps of joining a cluster: top-level znodes, cluster id, broker id generation and broker registration.
// Source: KafkaZkClient.createTopLevelPaths, createOrGetClusterId, generateBrokerSequenceId, registerBroker,
// CheckedEphemeral @ 3.4.0. Thread rule: the executor of the ZooKeeper session.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/executor.h"
#include "core/base/failure.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_port.h"
#include "core/kafka/znode/payloads.h"

namespace kz::broker {

// Fails if `own` and `other` advertise the same address.
Fallible<void> check_distinct_endpoints(const zkdata::BrokerNode& own, const zkdata::BrokerNode& other);

class Registration {
 public:
  // All references must outlive the object. Callbacks are dropped after its destruction.
  Registration(ZkPort& zk, Executor& executor, Rng& rng)
      : zk_(zk), executor_(executor), rng_(rng), log_("kafka.zk.KafkaZkClient") {}

  // Creates the missing persistent znodes.
  void ensure_paths(std::move_only_function<void(Fallible<void>)> done);
  // Reads /cluster/id. The result is empty if the znode does not exist.
  void find_cluster_id(std::move_only_function<void(Fallible<std::string>)> done);
  // Like find_cluster_id(), for a broker that has registered in the cluster `own`. If an operator has deleted only
  // /cluster/id, the result is `own`.
  void find_cluster_id_again(std::string own, std::move_only_function<void(Fallible<std::string>)> done);
  // Reads /cluster/id, and creates it if this is the cluster's first broker.
  void cluster_id(std::move_only_function<void(Fallible<std::string>)> done);
  // Generates the next id above reserved.broker.max.id, for broker.id=-1.
  void generate_broker_id(int32_t reserved_max, std::move_only_function<void(Fallible<BrokerId>)> done);
  // Creates /brokers/ids/<id> and passes the broker epoch to `done`.
  // If the znode belongs to a crashed process with the same address, waits up to wait_ms for it to expire and logs a
  // countdown. Any other owner is an immediate error. The first registration of a process also fails if another broker
  // advertises the same address (KafkaServer.createBrokerInfo).
  // `prepare` (optional) runs when the id is known to be free, before the znode is created. Its error ends the attempt.
  using Prepare = std::function<void(std::move_only_function<void(Fallible<void>)> done)>;
  void register_broker(zkdata::BrokerNode node, int64_t wait_ms, std::move_only_function<void(Fallible<int64_t>)> done,
                       Prepare prepare = {});
  // When an attempt since the last successful one first found the id registered by another process.
  std::optional<TimePoint> id_taken_since() const { return id_taken_since_; }

 private:
  using Registered = std::move_only_function<void(Fallible<int64_t>)>;
  struct Attempt {
    zkdata::BrokerNode node;
    TimePoint deadline;
    TimePoint next_line;
    Registered done;
    Prepare prepare;
  };
  void check_address_conflicts(std::shared_ptr<Attempt> attempt);
  void try_register(std::shared_ptr<Attempt> attempt);
  void create_node(std::shared_ptr<Attempt> attempt);
  void inspect(std::shared_ptr<Attempt> attempt);
  void wait(std::shared_ptr<Attempt> attempt, SessionId owner);

  ZkPort& zk_;
  Executor& executor_;
  Rng& rng_;
  log::Logger log_;
  SessionId last_session_ = 0;  // session of this process's previous registration
  int64_t last_epoch_ = 0;      // its czxid
  std::optional<TimePoint> id_taken_since_;
  Lifetime lifetime_;
};

}  // namespace kz::broker
