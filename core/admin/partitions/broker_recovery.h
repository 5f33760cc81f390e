// Decides whether a restarted broker has recovered, so that a rolling restart can continue with the next one. Call
// record_state_before_stop(), restart the broker, and then call check_broker_recovery() until it reports done().
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/partitions/cluster_snapshot.h"

namespace kz::admin {

struct StateBeforeStop {
  BrokerId broker = -1;
  // The sorted partitions whose ISR contained the broker. nullopt means unknown: the broker must then join the ISR of
  // every partition of which it is a replica and whose leader is alive.
  std::optional<std::vector<TopicPartition>> in_sync{};
  // Whether the broker must also lead the partitions of which it is the preferred leader. Not part of the JSON form.
  bool restore_leadership = true;
};
// {"broker", "in_sync": {TOPIC: [PARTITION, ...]} or null}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const StateBeforeStop& state);
// Reads the JSON form. Fails with kInvalidArgument.
AdminResult<StateBeforeStop> parse_state_before_stop(const boost::json::value& json);

// If the broker is not registered, in_sync is nullopt.
StateBeforeStop state_before_stop(const ClusterSnapshot& snapshot, BrokerId broker);
// Reads the state from the controller. Changes nothing.
Task<AdminResult<StateBeforeStop>> record_state_before_stop(Client& client, BrokerId broker);

// What the recovery waits for, in order.
enum class RecoveryStage : uint8_t {
  kController,    // no controller responds
  kRegistration,  // the broker is not registered
  kCatchingUp,    // the broker is missing from ISRs
  kElection,      // the broker does not yet lead all partitions of which it is the preferred leader
  kMetadata,      // some brokers do not yet report all this to clients
  kDone,
};

struct WaitingPartition {
  TopicPartition partition{};
  BrokerId leader = -1;      // -1 if there is none
  int64_t bytes_behind = 0;  // only in kCatchingUp
};

struct RecoveryStatus {
  BrokerId broker = -1;
  RecoveryStage stage = RecoveryStage::kController;
  std::vector<WaitingPartition> partitions{};  // kCatchingUp and kElection: the partitions left, sorted
  std::vector<BrokerId> stale_brokers{};       // kMetadata: the brokers that disagree or do not respond
  bool sizes_known = true;  // false if a leader did not report its sizes, so that bytes_behind is too low

  bool done() const { return stage == RecoveryStage::kDone; }
  int64_t total_bytes_behind() const;
  // A measure of the work left, without a unit. It falls with each stage, each partition and each byte that the broker
  // catches up, and is 0 when done. The recovery is making progress while this reaches new lows. It is constant while
  // the broker loads its logs before it registers; only the broker's host can see that progress.
  int64_t remaining() const;
  // One line that says what waits for whom, such as "broker 2 is not in the ISR of 3 partitions (1200 bytes behind):
  // orders-0 (leader 1), ...".
  std::string summary() const;
};
// {"broker", "done", "stage", "partitions_left", "bytes_behind", "partitions": [{"topic", "partition", "leader",
// "bytes_behind"}], "stale_brokers", "summary"}; the stage is "controller", "registration", "catching_up", "election",
// "metadata" or "done".
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const RecoveryStatus& status);

// Evaluates the metadata of one broker. The stage is never kController or kMetadata, and bytes_behind is 0. Ignores
// partitions that were deleted or moved off the broker in the meantime.
RecoveryStatus evaluate_recovery(const ClusterSnapshot& snapshot, const StateBeforeStop& before);

// Checks once, and does not wait for the recovery. Each request waits for at most 3 seconds. Once the broker is in all
// ISRs, this requests the preferred leader elections, which requires Alter on the cluster. A broker or controller that
// does not respond is a stage and not an error.
// Call it only after the old process has exited. The restarted broker must itself report the expected metadata, which
// it receives only after it has registered again, so the registration of a killed process is not mistaken for it.
Task<AdminResult<RecoveryStatus>> check_broker_recovery(Client& client, StateBeforeStop before);

}  // namespace kz::admin
