// Leader election votes and their total order. Source: Vote, FastLeaderElection.totalOrderPredicate @ ZooKeeper 3.8.0.
#pragma once
#include <cstdint>

#include "core/base/ids.h"

namespace kz::election {

enum class ServerState : int32_t { kLooking = 0, kFollowing = 1, kLeading = 2, kObserving = 3 };

// A candidate with its last zxid and current epoch, and the round in which the vote was cast.
struct Vote {
  ServerId leader = INT64_MIN;
  Zxid zxid = INT64_MIN;
  int64_t election_epoch = 0;  // the round (logical clock)
  int64_t peer_epoch = INT64_MIN;
  bool operator==(const Vote&) const = default;
};

// Returns true if `a` beats `b`: by peer epoch, then zxid, then server id. The caller excludes servers of weight 0.
constexpr bool supersedes(const Vote& a, const Vote& b) {
  if (a.peer_epoch != b.peer_epoch) return a.peer_epoch > b.peer_epoch;
  if (a.zxid != b.zxid) return a.zxid > b.zxid;
  return a.leader > b.leader;
}

// A received vote with the sender's state and notification format (0 before 3.4.6).
struct ReceivedVote {
  Vote vote;
  ServerState state = ServerState::kLooking;
  int32_t format_version = 2;
};

// Returns true if two votes count toward the same quorum. If either sender is LOOKING, all fields must match. Otherwise
// the zxid and the round may differ (ZOOKEEPER-1805), and so may the epoch if only one sender uses format 0
// (ZOOKEEPER-1732).
constexpr bool agree(const ReceivedVote& a, const ReceivedVote& b) {
  if (a.state == ServerState::kLooking || b.state == ServerState::kLooking) {
    return a.vote.leader == b.vote.leader && a.vote.zxid == b.vote.zxid &&
           a.vote.election_epoch == b.vote.election_epoch && a.vote.peer_epoch == b.vote.peer_epoch;
  }
  if (a.vote.leader != b.vote.leader) return false;
  return (a.format_version > 0) != (b.format_version > 0) || a.vote.peer_epoch == b.vote.peer_epoch;
}

}  // namespace kz::election
