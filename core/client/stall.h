// Explains why an operation of a client makes no progress. Clients retry most failures until a timeout. Each pending
// operation therefore describes itself as a Wait, and KafkaClient::explain() combines that with the state of the
// connections. All functions here are pure.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include "core/base/time.h"
#include "core/base/topic_partition.h"
#include "core/client/broker_connections.h"
#include "core/client/cluster.h"
#include "core/kafka/error.h"
#include "core/text/command_words.h"

namespace kz::client {

inline constexpr BrokerId kNoNode = INT32_MIN;
inline constexpr const char* kSlowLookupRemedy = "/etc/resolv.conf lists the DNS servers";

struct Stall;

// An operation that is in progress.
struct Wait {
  std::string goal;         // completes "waiting for ...", such as "a write to orders-0"
  TimePoint since;          // when it started or last made progress
  BrokerId node = kNoNode;  // the node that must respond; kNoNode if any will do or none is known
  kafka::ErrorCode error = kafka::ErrorCode::kNone;  // the reason for the last retry, unless a connection failed
  std::optional<TopicPartition> partition{};         // the partition is -1 if the operation needs the whole topic
  // The operation has worked before, or is one of several that are useful by themselves. It is then worth waiting for
  // as long as any broker can be reached.
  bool patient = false;
  // Fails the operation, and does nothing if it has ended. Empty if it can only end together with its client.
  std::function<void(const Stall&)> give_up{};
};

// A Wait and its explanation.
struct Stall {
  std::string goal{};
  Duration waited{};
  std::string cause{};    // such as "nothing is listening at localhost:9092"
  std::string remedy{};   // may be empty
  bool hopeless = false;  // only a change of the configuration or an operator can end it
  CommandWords target{};  // see KafkaClientConfig

  // Renders a command for the remedy, with the target.
  std::string suggest(CommandWords command) const;
  // "gave up after 5s waiting for GOAL: CAUSE"
  std::string failure_text() const;
  // Returns "TEXT; REMEDY", or the text if there is no remedy.
  std::string with_remedy(const std::string& text) const { return remedy.empty() ? text : text + "; " + remedy; }
};

// Each of these sets the cause and the remedy, and leaves `hopeless` set only if the cause is such.

// `states` are failed connections: one to `broker`, or those to the bootstrap servers if `broker` is negative.
void explain_connections(std::span<const ConnectionState> states, BrokerId broker, Stall& out);
// For wait.error. `peer` names the node that responded, such as "broker 1 at kafka1:9092", or is empty.
void explain_error(const Wait& wait, const Cluster& cluster, const std::string& peer, Stall& out);
// For a partition without a leader.
void explain_no_leader(const TopicPartition& tp, const PartitionInfo* partition, Stall& out);

}  // namespace kz::client
