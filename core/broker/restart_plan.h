// What a starting broker does about a partition whose state znode still lists it as in sync. A pure function; see
// RestartFence for the steps around it. Prior art: KIP-903, KIP-966.
#pragma once
#include <cstdint>
#include <optional>

#include "core/broker/zk/payloads.h"

namespace kz::broker {

// How much of a replica's log is known to have survived the restart.
enum class LogCondition : uint8_t {
  kIntact,     // only the process died
  kUncertain,  // it may have lost writes that were not synced, or be a backup
  kMissing,    // no log, or that of a deleted topic with the same name
};

struct RestartInput {
  BrokerId self = -1;
  PartitionStateNode state;
  LogCondition log = LogCondition::kUncertain;
  bool other_isr_member_registered = false;  // it may be dead all the same: a session outlives its machine
  bool may_wait = false;                     // for a controller to handle the failure
};

struct RestartPlan {
  bool wait = false;                        // decide again later
  std::optional<PartitionStateNode> state;  // to be written if the znode's version is still partition_epoch
  bool must_not_lead = false;               // this broker is the last ISR member, but its log is missing
};

// For partitions with more than one replica. The broker never leads again in its old leader epoch, and it leaves the
// ISR unless it is the last member, or its log is intact and all other members are down.
RestartPlan plan_restart(const RestartInput& input);

}  // namespace kz::broker
