// `kz deploy start`, `stop`, `restart` and `destroy`: the operations on the installed servers as they are.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "cmd/deploy/operations/run_plan.h"

namespace kz::deploy {

// The servers that --host, --except and --role select.
struct ServerFilter {
  HostNames hosts{};  // empty: all
  HostNames except{};
  std::optional<Role> role{};

  bool has_host(const std::string& name) const;
  // ZooKeeper first, and within a role in the order of the spec.
  std::vector<ServerName> servers(const ClusterSpec& spec) const;
};

// Starts the stopped servers, ZooKeeper first, and waits for their recovery. If a host is unreachable, this starts the
// others and then fails.
Fallible<void> start_servers(Deployment& deployment, const std::string& lock_owner, const ServerFilter& selection,
                             const RunOptions& options);

// Stops the brokers, and ZooKeeper only after they have exited. If the host of any broker is unreachable, ZooKeeper
// keeps running. Stopping a part of the cluster requires that the rest can do without it, or accept_outage.
Fallible<void> stop_servers(Deployment& deployment, const std::string& lock_owner, const ServerFilter& selection,
                            const RunOptions& options);

// A rolling restart, which also starts the stopped servers. Omits the servers that an interrupted restart of the same
// servers has restarted in the last hours. Only the hosts in ServerFilter::except may be unreachable.
Fallible<void> restart_servers(Deployment& deployment, const std::string& lock_owner, const ServerFilter& selection,
                               const RunOptions& options);
// Whether a `kz deploy restart` whose first server is this one has not finished.
Fallible<bool> has_unfinished_restart(const Deployment& deployment, const ServerName& server);

// Stops and uninstalls all servers, after the operator has typed the cluster's name. `dead` must name exactly the
// hosts that are unreachable.
Fallible<void> destroy_cluster(Deployment& deployment, const std::string& lock_owner, bool delete_data,
                               const RunOptions& options, const HostNames& dead = {});

// Stops servers of one role together.
Fallible<void> stop_hosts(const Deployment& deployment, const HostNames& hosts, Role role, Outage accepted,
                          const RunOptions& options);

}  // namespace kz::deploy
