// Partition leader election as a pure function. Source: Election.scala, PartitionLeaderElectionAlgorithms @ 3.4.0.
// The election after an outage is kz's own; docs/internals/replication.md explains it. Prior art: KIP-966.
#pragma once
#include <optional>
#include <vector>

#include "core/kafka/log_end.h"
#include "core/kafka/znode/payloads.h"

namespace kz::broker {

enum class ElectionKind : uint8_t { kOffline, kReassign, kPreferred, kControlledShutdown };

// What the controller knows about one replica.
struct ElectionReplica {
  BrokerId id = -1;
  int64_t broker_epoch = -1;  // of its broker's registration; -1 if there is none
  bool shutting_down = false;
  bool online = false;     // registered, not shutting down, and its log is usable
  bool stayed_up = false;  // see ControllerContext::stayed_up()
  bool asked = false;      // for its log end, in the current run of its broker and the current version of the state
};

struct ElectionInput {
  zkdata::PartitionStateNode current;
  std::vector<ElectionReplica> replicas{};  // in the order of the assignment
  std::vector<BrokerId> target_replicas{};  // the reassignment's target, or else the assignment
  bool unclean_allowed = false;
  bool recovery_supported = true;      // inter.broker.protocol.version is 3.2 or later (KIP-704)
  kafka::ReplicaLogReports reports{};  // of the replicas that were asked and have responded
  int64_t asked_ms = 0;                // when they were asked (wall clock)
  int64_t wait_ms = 0;                 // kz.leader.election.wait.ms; -1 for no limit
};

struct ElectionResult {
  // The state to write, or nullopt if it does not change. It has no leader if no replica is eligible yet.
  std::optional<zkdata::PartitionStateNode> state;
  std::vector<BrokerId> recipients;  // replicas that get a LeaderAndIsr request
  bool unclean = false;              // no ISR member took part
  bool needs_reports = false;        // ask the replicas where their logs end, and elect again
};

// Only an ISR member that stayed up is elected directly. If there is none, an election of the kind kOffline removes the
// leader, and then decides by the replicas' reports. The first row that applies decides:
//
//   reports                                           decision
//   the last leader has lost nothing                  its log leads
//   none of an ISR member, unclean election allowed   the best log leads
//   none of an ISR member                             the partition stays offline
//   of every replica, or unclean election allowed     the best log leads
//   an ISR member is Apache's, which cannot report    the best log leads
//   the only ISR member has stopped cleanly           the best log leads, unless the wait has no limit
//   asked after the end of the wait                   the best log leads
//   otherwise                                         wait; the candidates become the ISR
//
// Apache's controller elects the first ISR member that returns. The candidates for the best log are therefore that
// member and the replicas that have all of its records, so that nothing is lost that Apache keeps.
ElectionResult elect_leader(ElectionKind kind, const ElectionInput& input);

}  // namespace kz::broker
