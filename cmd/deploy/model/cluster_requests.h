// The agent's requests to the running cluster. The agent of any host can serve those for Kafka. They fail with
// kUnavailable if no broker responds within a few seconds. Those that change anything require LockHost.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cmd/deploy/model/agent.h"
#include "cmd/deploy/model/facts.h"

namespace kz::deploy {

// Queries the ZooKeeper server of the agent's own host. A server that does not respond has an empty mode.
struct QueryZooKeeper {
  static constexpr const char* kName = "query-zookeeper";
  using Response = ZooKeeperState;
};
BOOST_DESCRIBE_STRUCT(QueryZooKeeper, (), ())

struct QueryKafka {
  static constexpr const char* kName = "query-kafka";
  using Response = KafkaState;
  bool overrides = true;  // also read the dynamic settings of each broker
};
BOOST_DESCRIBE_STRUCT(QueryKafka, (), (overrides))

// Both lists have one line for each of the first few partitions, such as "orders-0 has only one replica".
struct StopVerdict {
  int64_t blocking_count = 0;  // the partitions that allow the stop only after they have recovered
  std::vector<std::string> blocking{};
  int64_t blocking_bytes_behind = 0;  // how far their missing replicas are behind, in total
  int64_t outage_count = 0;           // the partitions that have too few replicas to stay available
  std::vector<std::string> outages{};
};
BOOST_DESCRIBE_STRUCT(StopVerdict, (), (blocking_count, blocking, blocking_bytes_behind, outage_count, outages))

// See core/admin/partitions/stop_safety.h.
struct CheckBrokerStop {
  static constexpr const char* kName = "can-stop";
  using Response = StopVerdict;
  int32_t broker = 0;
  bool recheck = true;  // read the state twice, as is required just before a stop
};
BOOST_DESCRIBE_STRUCT(CheckBrokerStop, (), (broker, recheck))

// The ISRs that a broker was in. Only the agent interprets the text; empty means unknown.
struct IsrRecord {
  std::string json{};
};
BOOST_DESCRIBE_STRUCT(IsrRecord, (), (json))

struct RecordIsr {
  static constexpr const char* kName = "record-isr";
  using Response = IsrRecord;
  int32_t broker = 0;
};
BOOST_DESCRIBE_STRUCT(RecordIsr, (), (broker))

struct Recovery {
  bool done = false;
  int64_t remaining = 0;  // has no unit; the recovery makes progress while this reaches new lows
  std::string summary{};  // what waits for whom
  Findings lost{};        // the partitions that only an operator can bring back, and how
};
BOOST_DESCRIBE_STRUCT(Recovery, (), (done, remaining, summary, lost))

// Checks once. See core/admin/partitions/broker_recovery.h.
struct CheckBrokerRecovery {
  static constexpr const char* kName = "check-recovery";
  using Response = Recovery;
  int32_t broker = 0;
  IsrRecord before{};
  bool restore_leadership = false;   // request the preferred leader elections, and wait for them
  std::vector<int32_t> new_disks{};  // accept the loss of the partitions that only these brokers had
};
BOOST_DESCRIBE_STRUCT(CheckBrokerRecovery, (), (broker, before, restore_leadership, new_disks))

// Reads the dynamic settings of a broker id from ZooKeeper, so no broker has to run. Passwords are empty.
struct ReadStoredOverrides {
  static constexpr const char* kName = "read-stored-overrides";
  using Response = BrokerState;
  int32_t broker = 0;
};
BOOST_DESCRIBE_STRUCT(ReadStoredOverrides, (), (broker))

// Keeps kz's brokers with this id from registering, or allows it again. See zkpath::retired_broker().
struct RetireBroker {
  static constexpr const char* kName = "retire-broker";
  using Response = Done;
  int32_t broker = 0;
  bool retired = true;
};
BOOST_DESCRIBE_STRUCT(RetireBroker, (), (broker, retired))

inline constexpr const char* kCanaryTopic = "_kz_deploy_canary";

// Creates kCanaryTopic with one replicated partition led by each of the brokers, produces a record to each with
// acks=all, consumes them, and deletes the topic. If the cluster does not allow deleting topics, the topic stays and is
// used again.
struct RunCanary {
  static constexpr const char* kName = "canary";
  using Response = Done;
  std::vector<int32_t> brokers{};
};
BOOST_DESCRIBE_STRUCT(RunCanary, (), (brokers))

struct DrainStatus {
  bool running = false;
  int64_t partitions_done = 0;
  int64_t partitions_total = 0;
  int64_t bytes_done = 0;
  int64_t bytes_total = 0;
};
BOOST_DESCRIBE_STRUCT(DrainStatus, (), (running, partitions_done, partitions_total, bytes_done, bytes_total))

// Returns the totals of moving all replicas off a broker, which may be down. Fails if they cannot all be moved.
struct PlanDrain {
  static constexpr const char* kName = "plan-drain";
  using Response = DrainStatus;
  int32_t broker = 0;
  int32_t disk_percent_max = 100;  // no replica moves to a broker whose disks would then be fuller
};
BOOST_DESCRIBE_STRUCT(PlanDrain, (), (broker, disk_percent_max))

// Starts moving all replicas off a broker. The agent cancels the moves when it exits. See
// core/admin/partitions/rebalance.h.
struct BeginDrain {
  static constexpr const char* kName = "begin-drain";
  using Response = Done;
  PlanDrain target{};
  std::optional<int64_t> throttle{};  // in bytes per second; nullopt: the default; 0: no limit
  int64_t stall_timeout_ms = 300'000;
};
BOOST_DESCRIBE_STRUCT(BeginDrain, (), (target, throttle, stall_timeout_ms))

// Returns as soon as this agent's drain has ended, or after wait_ms. Fails if the drain failed, and with kInterrupted
// if it was canceled.
struct AwaitDrain {
  static constexpr const char* kName = "await-drain";
  using Response = DrainStatus;
  int32_t wait_ms = 500;
  bool cancel = false;
};
BOOST_DESCRIBE_STRUCT(AwaitDrain, (), (wait_ms, cancel))

}  // namespace kz::deploy
