// The membership and the quorum of the ZooKeeper ensemble, as the facts show them. Pure functions.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/deploy/model/facts.h"
#include "core/zk/config/quorum_config.h"

namespace kz::deploy {

using ZooKeeperIds = std::set<ServerId>;
using ZooKeeperStates = std::map<std::string, ZooKeeperState>;  // by host

// The membership that a server uses with this release.
zk::QuorumConfig release_membership(const Release& release);
// The membership of the running process, or else of the next start. Empty if the server is not installed.
zk::QuorumConfig server_membership(const ClusterFacts& facts, const std::string& host);

ZooKeeperIds running_zookeeper_ids(const ClusterSpec& spec, const ClusterFacts& facts);
// Whether enough servers are running for the membership of at least one of them.
bool quorum_is_possible(const ClusterSpec& spec, const ClusterFacts& facts);

// Returns the host of the leader or of the standalone server.
std::optional<std::string> zookeeper_leader(const ZooKeeperStates& states);
// Whether each of these servers has itself responded that it is not serving.
bool are_known_idle(const ZooKeeperStates& states, const std::vector<std::string>& hosts);
// Whether the server serves and has all transactions up to a zxid that the leader had.
bool has_caught_up(const ZooKeeperState& server, int64_t leader_zxid);

// The quorums of two memberships overlap only if they differ by at most one voter. If the spec changes more voters than
// that, this returns a spec with just one of those changes: the one in progress, if there is one.
std::optional<ClusterSpec> next_membership_step(const ClusterSpec& spec, const ClusterFacts& facts);

}  // namespace kz::deploy
