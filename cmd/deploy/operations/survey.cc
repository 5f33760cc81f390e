#include "cmd/deploy/operations/survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/deploy/model/host_requests.h"
#include "cmd/deploy/operations/steps.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

Fallible<HostFacts> gather_host_facts(const Deployment& deployment, const std::string& host) {
  const int64_t sent_ms = deployment.frontend().unix_ms();
  KZ_TRY(HostFacts facts, deployment.call(host, GatherFacts{}));
  const int64_t received_ms = std::max(sent_ms, deployment.frontend().unix_ms());
  // The host read its clock at some time in between, so only the distance from that interval is certain.
  facts.clock_offset_ms = facts.clock_ms - std::clamp(facts.clock_ms, sent_ms, received_ms);
  facts.new_disk = std::ranges::count(deployment.new_disks, host) > 0;
  return facts;
}

Fallible<void> add_kafka_state(const Deployment& deployment, ClusterFacts& facts) {
  Fallible<KafkaState> kafka = deployment.call_kafka(QueryKafka{});
  if (kafka) {
    facts.kafka = std::move(*kafka);
  } else if (kafka.error().code == Errc::kUnreachable) {
    return std::unexpected(kafka.error());
  } else {
    deployment.frontend().print_findings({error_finding(Level::kWarning, "kafka_unavailable", "", kafka.error())});
  }
  return {};
}

Fallible<void> listen_on_all_ports(const Deployment& deployment, ClusterFacts& facts) {
  // The entries are created first, because the hosts fill them concurrently.
  for (const std::string& name : deployment.reachable()) facts.listen_failures[name];
  return deployment.for_each(deployment.reachable(), [&](const HostSpec& host) -> Fallible<void> {
    Listen request;
    for (const Role role : kRoles) {
      if (!host.has(role)) continue;
      for (const ServerPort& port : server_ports(deployment.spec(), host, role)) request.ports.push_back(port.port);
    }
    KZ_TRY(facts.listen_failures.at(host.name), deployment.call(host.name, request));
    return {};
  });
}

Fallible<std::vector<ConnectionFacts>> try_connections(const Deployment& deployment) {
  std::map<std::string, std::vector<ConnectionFacts>> by_origin;
  for (const std::string& name : deployment.reachable()) by_origin[name];
  for (ConnectionFacts& connection : required_connections(deployment.spec())) {
    if (!by_origin.contains(connection.from) || !by_origin.contains(connection.to)) continue;
    std::vector<ConnectionFacts>& targets = by_origin.at(connection.from);
    targets.push_back(std::move(connection));
  }
  KZ_RETURN_IF_ERROR(deployment.for_each(deployment.reachable(), [&](const HostSpec& host) -> Fallible<void> {
    std::vector<ConnectionFacts>& targets = by_origin.at(host.name);
    KZ_TRY(targets, deployment.call(host.name, Connect{targets}));
    return {};
  }));
  std::vector<ConnectionFacts> connections;
  for (auto& entry : by_origin) std::ranges::move(entry.second, std::back_inserter(connections));
  return connections;
}

Fallible<void> check_cluster_identity(const ClusterSpec& spec, const ClusterFacts& facts) {
  const auto check = [&spec](const std::string& id, const std::string& subject) -> Fallible<void> {
    if (spec.cluster_id.empty() || id.empty() || id == spec.cluster_id) return {};
    return failure(
        fmt::format("{} to the cluster {}, but the file has cluster-id = \"{}\"", subject, id, spec.cluster_id),
        "check that the file names the right hosts; if the cluster was replaced, delete the cluster-id line");
  };
  if (facts.kafka) KZ_RETURN_IF_ERROR(check(facts.kafka->cluster_id, "the running brokers belong"));
  for (const auto& [name, host] : facts.hosts) {
    for (const DataDirFacts& dir : host.broker.dirs) {
      KZ_RETURN_IF_ERROR(check(dir.stored_cluster_id, fmt::format("{} on {} belongs", dir.path, name)));
    }
  }
  return {};
}

}  // namespace

const ServerFacts* server_facts(const ClusterFacts& facts, const ServerName& server) {
  const auto host = facts.hosts.find(server.host);
  return host == facts.hosts.end() ? nullptr : &host->second.server(server.role);
}

HostNames running_hosts(const ClusterSpec& spec, const ClusterFacts& facts, Role role) {
  HostNames names;
  for (const HostSpec* host : hosts_with(spec, role)) {
    const ServerFacts* server = server_facts(facts, {host->name, role});
    if (server != nullptr && server->running()) names.push_back(host->name);
  }
  return names;
}

Fallible<ClusterFacts> gather_facts(Deployment& deployment) {
  // The entries are created first, because the hosts fill them concurrently.
  ClusterFacts facts;
  for (const std::string& name : deployment.reachable()) facts.hosts[name];
  for (const std::string& name : deployment.reachable(Role::kZooKeeper)) facts.zookeeper[name];
  KZ_RETURN_IF_ERROR(deployment.for_each(deployment.reachable(), [&](const HostSpec& host) -> Fallible<void> {
    HostFacts& found = facts.hosts.at(host.name);
    KZ_TRY(found, gather_host_facts(deployment, host.name));
    if (host.zookeeper && found.zookeeper.running()) {
      KZ_TRY(facts.zookeeper.at(host.name), deployment.call(host.name, QueryZooKeeper{}));
    }
    return {};
  }));

  // A host that has lost its disk has lost its record too, so the records of all hosts say whether it had data.
  for (auto& [name, host] : facts.hosts) {
    host.had_data = std::ranges::any_of(facts.hosts, [&own = name](const auto& other) {
      return std::ranges::count(other.second.record.hosts_with_data, own) > 0;
    });
  }

  const HostNames brokers = running_hosts(deployment.spec(), facts, Role::kBroker);
  deployment.prefer_for_kafka(brokers);
  if (!brokers.empty()) KZ_RETURN_IF_ERROR(add_kafka_state(deployment, facts));
  for (auto& [name, host] : facts.hosts) host.returned = has_returned(name, facts);
  return facts;
}

Fallible<void> refresh_server(const Deployment& deployment, const ServerName& server, ClusterFacts& facts) {
  KZ_TRY(HostFacts fresh, deployment.call(server.host, GatherFacts{.resolve_names = false}));
  HostFacts& host = facts.hosts.at(server.host);
  if (server.role == Role::kBroker) {
    host.broker = std::move(fresh.broker);
  } else {
    host.zookeeper = std::move(fresh.zookeeper);
  }
  return {};
}

Fallible<void> select_binaries(const Deployment& deployment, ClusterFacts& facts) {
  for (const auto& [name, host] : facts.hosts) {
    KZ_TRY(facts.binaries[name],
           with_context(deployment.transport().select_binary(deployment.spec(), host.processor), name));
  }
  return {};
}

Fallible<Findings> run_preflight(Deployment& deployment, ClusterFacts& facts) {
  deployment.frontend().progress("checking the connections between the hosts");
  KZ_RETURN_IF_ERROR(listen_on_all_ports(deployment, facts));
  KZ_TRY(facts.connections, try_connections(deployment));
  KZ_RETURN_IF_ERROR(deployment.call_all(deployment.reachable(), Listen{}));
  Findings findings = check_spec(deployment.spec());
  std::ranges::move(check_hosts(deployment.spec(), facts), std::back_inserter(findings));
  return findings;
}

bool has_problem(const Findings& findings) {
  return std::ranges::count(findings, Level::kProblem, &Finding::level) > 0;
}

Fallible<void> reject_only_problems(Frontend& frontend, const Findings& findings) {
  return has_problem(findings) ? reject_problems(frontend, findings) : Fallible<void>();
}

Fallible<void> reject_problems(Frontend& frontend, const Findings& findings) {
  frontend.print_findings(findings);
  const int64_t problems = std::ranges::count(findings, Level::kProblem, &Finding::level);
  if (problems == 0) return {};
  return failure(fmt::format("stopped because of {}", count_text(problems, "problem")));
}

Fallible<ClusterFacts> lock_and_gather_facts(Deployment& deployment, const std::string& lock_owner,
                                             int64_t stall_timeout_ms, bool await_steps) {
  KZ_RETURN_IF_ERROR(deployment.lock(lock_owner));
  KZ_TRY(ClusterFacts facts, gather_facts(deployment));

  // The steps of a killed run continue on the hosts. Wait for them, and then gather the facts that they have changed.
  bool waited = false;
  for (const auto& [name, host] : facts.hosts) {
    for (const Role role : kRoles) {
      if (!await_steps || !host.server(role).step_running) continue;
      const ServerName server{name, role};
      KZ_RETURN_IF_ERROR(await_step(deployment, server, stall_timeout_ms));
      deployment.frontend().completed("An earlier run has finished its step for " +
                                      server_text(deployment.spec(), server));
      waited = true;
    }
  }
  if (waited) {
    KZ_TRY(facts, gather_facts(deployment));
  }

  KZ_RETURN_IF_ERROR(check_cluster_identity(deployment.spec(), facts));
  // A file without an id describes a cluster that was deployed before hosts had records.
  if (deployment.may_claim || deployment.spec().deploy_id.empty()) return facts;
  for (const auto& [name, host] : facts.hosts) KZ_RETURN_IF_ERROR(require_claimed(name, host));
  return facts;
}

}  // namespace kz::deploy
