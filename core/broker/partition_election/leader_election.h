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
  bool stayed_up = false;  // see ControllerContext::stayed_up(); such an ISR member can lead without a comparison
  bool waiting = false;    // see ControllerContext::is_waiting(); such an ISR member was a candidate already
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

// Elects a leader. An ISR member that stayed up is elected directly, as in Apache Kafka.
//
// If there is none, any replica may have lost records. An election of the kind kOffline then removes the leader, so
// that no log grows, and decides by the replicas' reports. The terms:
// - A "member" is an ISR member that has reported, and has not lost its log. If all of them have lost their logs, the
//   other replicas that have one take their place as "substitutes", and each of those is a candidate.
// - The "bases" are the members that Apache's controller would rely on: those that have been waiting, or else the one
//   that returned first.
// - The "candidates" are the bases, and the replicas that have all records of a base. No candidate therefore lacks a
//   record that Apache keeps.
// - The "best" log has the newest leader epoch, and then the highest end offset.
// - A log is "complete" if it has provably lost nothing (LogCompleteness).
//
// The first row that applies decides. The names are those of `enum Row` in leader_election.cc.
//
//   row                         reports                                                 decision
//   kLastLeaderIsComplete       the last leader's log is complete                       its log leads
//   kNoMember                   no member, and unclean elections are not allowed        the partition stays offline
//                               or an online replica has yet to be asked
//   kNoCandidate                no candidate has a usable log                           the partition stays offline
//   kAllReported                every replica has reported                              the best candidate leads
//   kUncleanAllowed             unclean elections are allowed                           the best candidate leads
//   kMemberCannotReport         a member is on Apache's broker                          the best candidate leads
//   kWaitIsOver                 the replicas were asked after the end of the wait       the best candidate leads
//   kWait                       otherwise                                               the candidates become the ISR
//
// Example: brokers 1, 2 and 3 are the ISR, and all lose power. Each log loses the records that it has not synced.
//
//   1. Broker 2 returns, and its log ends at offset 90. kWait: the wait begins, and the ISR becomes {2}.
//   2. Broker 3 returns with 80. It lacks records of broker 2, so it is no candidate. kWait: nothing changes.
//   3. Broker 1 returns with 100. It has left the ISR, but is a candidate. kAllReported: broker 1 leads.
//
// Apache's controller elects broker 2 in step 1, and loses the offsets 90 to 99. If broker 1 does not return in time,
// this election loses them too (kWaitIsOver). Broker 1 later sets those records aside and reports them.
ElectionResult elect_leader(ElectionKind kind, const ElectionInput& input);

}  // namespace kz::broker
