// How a broker enters the cluster: top-level znodes, cluster id, generated broker id, its own registration.
// Source: KafkaZkClient.createTopLevelPaths, createOrGetClusterId, generateBrokerSequenceId, registerBroker,
// CheckedEphemeral @ 3.4.0. Thread rule: the executor of the ZooKeeper session.
#pragma once
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/executor.h"
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/broker/zk/payloads.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_port.h"

namespace kz::broker {

template <class T>
using Outcome = std::expected<T, std::string>;  // the error is one line for the user, Kafka's text where it has one

// Why a broker cannot register with a ZooKeeper that has lost Kafka's nodes under it.
inline constexpr std::string_view kEmptyZooKeeper =
    "ZooKeeper holds nothing of this Kafka cluster any more: it has come back with an empty dataDir, or another server "
    "answers at its address. Put ZooKeeper's old dataDir back and restart it: the brokers join again by themselves. "
    "Until then they serve what they have, and no topic can be created or changed";

// The same when others have begun a new cluster there meanwhile.
std::string other_cluster_in_zookeeper(std::string_view theirs, std::string_view own);

// Why `own` cannot register while `other` advertises the same address. Empty if they share none. Pure.
std::string endpoint_conflict(const BrokerNode& own, const BrokerNode& other);

class Registration {
 public:
  // All outlive the object; callbacks after its end are dropped.
  Registration(ZkPort& zk, Executor& executor, Rng& rng)
      : zk_(zk), executor_(executor), rng_(rng), log_("kafka.zk.KafkaZkClient") {}

  // Creates what is missing of the persistent nodes.
  void ensure_paths(std::move_only_function<void(Outcome<void>)> done);
  // What /cluster/id says; empty: there is none, as in a new ZooKeeper.
  void find_cluster_id(std::move_only_function<void(Outcome<std::string>)> done);
  // The same, but the first broker ever creates it.
  void cluster_id(std::move_only_function<void(Outcome<std::string>)> done);
  // broker.id=-1: the next number above reserved.broker.max.id.
  void generate_broker_id(int32_t reserved_max, std::move_only_function<void(Outcome<BrokerId>)> done);
  // Creates /brokers/ids/<id>; the value is the broker epoch. A node left by a crashed process of the same address is
  // waited for, at most wait_ms, with a countdown in the log; any other owner is refused at once. So is, when a process
  // registers first, an address that a broker of another id has told clients (KafkaServer.createBrokerInfo).
  // prepare (may be empty) runs once the id is known to be free, before the node is created; its error ends the
  // attempt.
  using Prepare = std::function<void(std::move_only_function<void(Outcome<void>)> done)>;
  void register_broker(BrokerNode node, int64_t wait_ms, std::move_only_function<void(Outcome<int64_t>)> done,
                       Prepare prepare = {});

 private:
  using Registered = std::move_only_function<void(Outcome<int64_t>)>;
  struct Attempt {
    BrokerNode node;
    TimePoint give_up;
    TimePoint next_line;
    Registered done;
    Prepare prepare;
  };
  void look_at_others(std::shared_ptr<Attempt> attempt);
  void try_register(std::shared_ptr<Attempt> attempt);
  void create_node(std::shared_ptr<Attempt> attempt);
  void inspect(std::shared_ptr<Attempt> attempt);
  void wait(std::shared_ptr<Attempt> attempt, SessionId owner);
  template <class F>
  auto alive(F f) {
    return [w = std::weak_ptr<int>(alive_), f = std::move(f)](auto... args) mutable {
      if (!w.expired()) f(std::move(args)...);
    };
  }

  ZkPort& zk_;
  Executor& executor_;
  Rng& rng_;
  log::Logger log_;
  SessionId last_session_ = 0;  // under which this process registered before
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace kz::broker
