#include "cmd/deploy/operations/ensemble.h"

#include <algorithm>
#include <vector>

#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"

namespace kz::deploy {

zk::QuorumConfig release_membership(const Release& release) {
  zk::QuorumConfig membership;
  for (const auto& [key, value] : release_settings(release)) (void)zk::add_quorum_property(membership, key, value);
  return membership;
}

zk::QuorumConfig server_membership(const ClusterFacts& facts, const std::string& host) {
  const ServerFacts* server = server_facts(facts, {host, Role::kZooKeeper});
  if (server == nullptr || (!server->started && !server->current)) return {};
  return release_membership(server->started ? *server->started : *server->current);
}

ZooKeeperIds running_zookeeper_ids(const ClusterSpec& spec, const ClusterFacts& facts) {
  ZooKeeperIds ids;
  for (const std::string& name : running_hosts(spec, facts, Role::kZooKeeper)) {
    ids.insert(host_named(spec, name)->zookeeper->id);
  }
  return ids;
}

bool quorum_is_possible(const ClusterSpec& spec, const ClusterFacts& facts) {
  const ZooKeeperIds running = running_zookeeper_ids(spec, facts);
  return std::ranges::any_of(running_hosts(spec, facts, Role::kZooKeeper), [&](const std::string& name) {
    return server_membership(facts, name).is_quorum(running);
  });
}

std::optional<std::string> zookeeper_leader(const ZooKeeperStates& states) {
  for (const auto& [host, state] : states) {
    if (state.mode == "leader" || state.mode == "standalone") return host;
  }
  return std::nullopt;
}

bool are_known_idle(const ZooKeeperStates& states, const std::vector<std::string>& hosts) {
  return std::ranges::all_of(
      hosts, [&](const std::string& host) { return states.at(host).responds && states.at(host).mode.empty(); });
}

bool has_caught_up(const ZooKeeperState& server, int64_t leader_zxid) {
  // Until the first transaction of an epoch, only the leader reports a zxid of that epoch, with the counter 0.
  constexpr int64_t kCounterMask = 0xffffffff;
  return !server.mode.empty() && ((leader_zxid & kCounterMask) == 0 || server.zxid >= leader_zxid);
}

std::optional<ClusterSpec> next_membership_step(const ClusterSpec& spec, const ClusterFacts& facts) {
  std::vector<zk::QuorumConfig> memberships;
  for (const HostSpec* host : hosts_with(spec, Role::kZooKeeper)) {
    zk::QuorumConfig membership = server_membership(facts, host->name);
    if (!membership.empty()) memberships.push_back(std::move(membership));
  }

  // Find the servers that some installed membership treats differently from the spec, as a voter or not. If other
  // memberships already agree with the spec, that change is in progress and comes first.
  ClusterSpec step = spec;
  std::vector<HostSpec*> changing;
  for (HostSpec& host : step.hosts) {
    if (!host.zookeeper) continue;
    const auto outdated = std::ranges::count_if(memberships, [&host](const zk::QuorumConfig& membership) {
      // The two differ if the membership has a voter where the spec wants an observer, or the reverse. A server that
      // the membership lacks is no voter in it.
      return membership.is_voter(host.zookeeper->id) == host.zookeeper->observer;
    });
    const bool in_progress = outdated < std::ssize(memberships);
    if (outdated > 0) changing.insert(in_progress ? changing.begin() : changing.end(), &host);
  }
  if (changing.size() <= 1) return std::nullopt;

  // Keep the first change, and take the others back in `step`: a member keeps its old role, and a new server is left
  // out.
  for (size_t i = 1; i < changing.size(); ++i) {
    HostSpec& host = *changing[i];
    const bool is_member = std::ranges::any_of(memberships, [&host](const zk::QuorumConfig& membership) {
      return membership.servers.contains(host.zookeeper->id);
    });
    if (is_member) {
      host.zookeeper->observer = !host.zookeeper->observer;
    } else {
      host.zookeeper.reset();
    }
  }
  return step;
}

}  // namespace kz::deploy
