// Finds the differences between cluster.toml and the cluster that `apply` must not act on. Pure functions.
#pragma once
#include "cmd/deploy/model/facts.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// Reports another cluster id, and the hosts and servers that belong to the cluster but are missing from the spec.
void check_membership(const ClusterSpec& spec, const ClusterFacts& facts, Findings& out);

// Reports the servers of a host that are installed with another id than the spec has.
void check_installed_ids(const HostSpec& host, const HostFacts& facts, Findings& out);

// Reports a target that would separate the server from its data, or that changes the ensemble unsafely.
void check_target(const ClusterSpec& spec, const HostSpec& host, const ServerFacts& server, const Release& target,
                  Findings& out);

// Reports the running brokers that can reach a ZooKeeper server now, but none after the change. Such a broker keeps
// leading without a session, and loses those records later. While the host of a broker is unreachable, every change
// of an address is a problem. `leaving` names a host whose ZooKeeper server is removed.
void check_zookeeper_addresses(const ClusterSpec& spec, const ClusterFacts& facts,
                               const std::map<ServerName, Release>& targets, const std::string& leaving, Findings& out);

}  // namespace kz::deploy
