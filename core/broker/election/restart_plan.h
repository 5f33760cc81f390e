// Decides what a starting broker does about the state znode of one of its partitions. This is a pure function;
// RestartFence does the reads and writes. Prior art: KIP-903, KIP-966.
#pragma once
#include <cstdint>
#include <optional>

#include "core/kafka/znode/payloads.h"

namespace kz::broker {

// How much of a replica's log is known to have survived the restart.
enum class LogCondition : uint8_t {
  kComplete,   // the broker shut down cleanly, or it crashed and the page cache survived
  kUncertain,  // the log may have lost unsynced writes, or be restored from a backup
  kMissing,    // there is no log, or it belongs to a deleted topic with the same name
};

struct RestartInput {
  BrokerId self = -1;
  zkdata::PartitionStateNode state;
  LogCondition log = LogCondition::kUncertain;
  bool other_isr_member_registered = false;  // that broker may still be dead: its session outlives a crash
  bool may_wait = false;                     // there is time to wait for a controller to handle the failure
  LeaderEpoch log_epoch = -1;                // the latest leader epoch in this broker's log
  bool replicated = true;                    // the partition has more than one replica
};

struct RestartPlan {
  bool wait = false;                                // decide again later
  std::optional<zkdata::PartitionStateNode> state;  // to be written if the znode's version is still partition_epoch
  bool must_not_lead = false;                       // this broker is the last ISR member, but its log is missing
};

// If the log has a higher leader epoch than the state, ZooKeeper was restored from a backup. The plan then raises the
// epoch above the log's. The ISR is as stale as the epoch, so unless another broker leads, the state becomes
// unverified.
//
// Otherwise only replicated partitions change. The broker never leads again in its old leader epoch. It leaves the ISR,
// unless its log is complete and no other member can lead. The last member cannot leave. If its log is not complete, it
// marks the state as unverified, which makes kz's controller compare the logs of all replicas. Any replica whose log is
// not complete writes a new version of a state that has no leader, even if it is not in the ISR.
RestartPlan plan_restart(const RestartInput& input);

}  // namespace kz::broker
