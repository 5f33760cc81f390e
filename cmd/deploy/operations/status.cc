#include "cmd/deploy/operations/status.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/operations/apply.h"
#include "cmd/deploy/operations/certificates.h"
#include "cmd/deploy/operations/lifecycle.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/plan.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

ServerStatus observed_status(const HostSpec& host, Role role, const ClusterFacts& facts) {
  ServerStatus status{.server = {host.name, role}, .id = server_id(host, role), .state = "unreachable"};
  const ServerFacts* found = server_facts(facts, status.server);
  if (found == nullptr) return status;
  if (const std::optional<Release>& release = found->started ? found->started : found->current) {
    status.version = binary_label(*release);
  }

  // A ZooKeeper server serves if it reports a mode, and a broker if it is registered.
  bool serving = false;
  if (role == Role::kZooKeeper) {
    const std::string& mode = facts.zookeeper.at(host.name).mode;
    serving = !mode.empty();
    if (serving) status.mode = mode;
  } else if (facts.kafka && found->running()) {
    serving = std::ranges::count(facts.kafka->brokers, status.id, &BrokerState::id) > 0;
    if (facts.kafka->controller == status.id) status.mode = "controller";
  }
  if (found->running()) status.pid = found->pid;

  const bool data_missing = !missing_data_findings(host, role, facts.hosts.at(host.name)).empty();
  status.state = found->step_running ? "changing"
                 : found->running()  ? (serving ? "running" : "not serving")
                 : data_missing      ? "data missing"
                 : found->current    ? "stopped"
                                     : "not installed";
  return status;
}

// Returns the verb that would finish an interrupted run, or "". Such a run has left some servers on the revision that
// the others still have to reach or to leave.
std::string unfinished_revision(const ClusterSpec& spec, const ClusterFacts& facts, const Plan& plan) {
  const auto any_server = [&](const auto& holds) {
    return std::ranges::any_of(ServerFilter{}.servers(spec), [&](const ServerName& server) {
      const ServerFacts* found = server_facts(facts, server);
      return found != nullptr && holds(*found);
    });
  };
  const auto has_revision = [&](int64_t revision) {
    return any_server(
        [revision](const ServerFacts& other) { return other.current && other.current->revision == revision; });
  };

  // A rollback is unfinished if one server has undone a revision that another still has.
  if (any_server([&](const ServerFacts& found) {
        return found.undone_revision != 0 && has_revision(found.undone_revision);
      })) {
    return "rollback";
  }

  // An `apply` is unfinished if one server still needs a revision that another already has.
  const bool applying = std::ranges::any_of(plan.changes, [&](const ServerChange& change) {
    const ServerFacts* found = server_facts(facts, change.server);
    if (found == nullptr) return false;
    return (!found->current || found->current->id != change.target.id) && has_revision(change.target.revision);
  });
  return applying ? "apply" : "";
}

Fallible<Plan> drift_plan(const Deployment& deployment, ClusterFacts facts) {
  KZ_RETURN_IF_ERROR(select_binaries(deployment, facts));
  Plan plan = wanted_plan(deployment.spec(), facts, false);
  add_stored_overrides(deployment, facts, plan);
  return plan;
}

Fallible<void> add_certificate_status(Deployment& deployment, DeploymentStatus& status) {
  KZ_TRY(const ClusterCertificates certificates, gather_certificates(deployment));
  for (const auto& [host, files] : certificates) {
    if (!files.certificate) continue;
    const int64_t days = days_left(files.certificate->not_after_ms, files.clock_ms);
    status.certificate_days_left = std::min(days, status.certificate_days_left.value_or(days));
  }
  const CertificatePlan plan = plan_certificates(deployment.spec(), certificates);
  std::ranges::copy(plan.findings, std::back_inserter(status.findings));
  std::ranges::move(due_certificate_findings(plan, certificates), std::back_inserter(status.findings));
  return {};
}

void add_data_findings(const ClusterSpec& spec, const ServerName& server, const HostFacts& facts, Findings& out) {
  const HostSpec& host = *host_named(spec, server.host);
  std::ranges::move(missing_data_findings(host, server.role, facts), std::back_inserter(out));
  const std::optional<Release>& current = facts.server(server.role).current;
  if (!current) return;
  const std::string file = owner_file_name(spec.name);
  const bool needed = current->unit.contains(file);
  for (const std::string& dir : unclaimed_data_dirs(host, *current, facts)) {
    out.push_back(Finding::of(needed ? Level::kProblem : Level::kWarning, "owner_file_missing",
                              server_label(host.name, server.role),
                              {{"path", dir}, {"file", file}, {"needed", needed}}));
  }
}

// Reports the hosts that were removed while they were down, and whose ports accept connections again. The first host
// that has something to try makes the connections. It is only asked to try the addresses in its own record.
Fallible<void> add_returned_hosts(const Deployment& deployment, const ClusterFacts& facts, Findings& out) {
  // A removed host is watched for 30 days; kCertificateDayMs is simply one day. Its entry has ports only if it was
  // unreachable at the removal, so that its servers could not be uninstalled.
  constexpr int64_t kWatchedForMs = 30 * kCertificateDayMs;
  for (const auto& [name, host] : facts.hosts) {
    Connect request;
    for (const RemovedHost& removed : host.record.removed) {
      if (deployment.frontend().unix_ms() - removed.removed_ms > kWatchedForMs) continue;
      for (const uint16_t port : removed.ports) request.targets.push_back({name, removed.name, removed.address, port});
    }

    // A server of the spec may have taken over the address and port of a removed one.
    std::erase_if(request.targets, [&](const ConnectionFacts& target) {
      return std::ranges::any_of(ServerFilter{}.servers(deployment.spec()), [&](const ServerName& server) {
        const HostSpec& listed = deployment.host(server.host);
        return listed.address == target.address &&
               std::ranges::count(server_ports(deployment.spec(), listed, server.role), target.port,
                                  &ServerPort::port) > 0;
      });
    });
    if (request.targets.empty()) continue;

    KZ_TRY(const std::vector<ConnectionFacts> connections, deployment.call(name, request));
    for (const ConnectionFacts& connection : connections) {
      // An empty error means that the port accepted the connection. Each host is reported once.
      if (!connection.error.empty() || std::ranges::count(out, connection.to, &Finding::where) > 0) continue;
      out.push_back(Finding::problem("removed_host_running", connection.to,
                                     {{"cluster", deployment.spec().name}, {"host", connection.to}}));
    }
    break;
  }
  return {};
}

}  // namespace

bool DeploymentStatus::healthy() const {
  return std::ranges::all_of(servers, [](const ServerStatus& server) { return server.state == "running"; }) &&
         (!kafka || kafka->offline_count == 0) && !has_problem(findings);
}

Fallible<DeploymentStatus> query_status(Deployment& deployment) {
  KZ_TRY(const ClusterFacts facts, gather_facts(deployment));
  DeploymentStatus status{.kafka = facts.kafka};

  for (const auto& entry : deployment.unreachable()) {
    status.findings.push_back(error_finding(Level::kProblem, "host_unreachable", "", entry.second));
  }
  // `facts.kafka` is empty if no broker responds. Otherwise it has what `kz status` reports about offline partitions.
  if (facts.kafka) std::ranges::copy(facts.kafka->offline_findings, std::back_inserter(status.findings));
  KZ_RETURN_IF_ERROR(add_certificate_status(deployment, status));
  KZ_RETURN_IF_ERROR(add_returned_hosts(deployment, facts, status.findings));

  // If no plan can be made, the drift stays unknown, but the rest of the status is still reported. The drift is what
  // `apply` would do to a server. Unreachable hosts can be the cause of the failure and are already reported, so the
  // warning is only added without them.
  const Fallible<Plan> plan = drift_plan(deployment, facts);
  if (plan) {
    std::ranges::copy(plan->findings, std::back_inserter(status.findings));
    status.unfinished = unfinished_revision(deployment.spec(), facts, *plan);
  } else if (deployment.unreachable().empty()) {
    status.findings.push_back(error_finding(Level::kWarning, "drift_unknown", "", plan.error()));
  }

  for (const ServerName& server : ServerFilter{}.servers(deployment.spec())) {
    ServerStatus& row = status.servers.emplace_back(observed_status(deployment.host(server.host), server.role, facts));
    // A host without facts is not connected. kForeign means that it was rejected because it belongs to another cluster.
    if (!facts.hosts.contains(server.host)) {
      if (deployment.unreachable().at(server.host).code == Errc::kForeign) row.state = "foreign";
      continue;
    }
    add_data_findings(deployment.spec(), server, facts.hosts.at(server.host), status.findings);
    if (plan) {
      const auto change = std::ranges::find(plan->changes, server, &ServerChange::server);
      row.drift = change == plan->changes.end() ? "none" : action_name(change->kind);
    }
    KZ_TRY(const bool restarting, has_unfinished_restart(deployment, server));
    if (restarting && status.unfinished.empty()) status.unfinished = "restart";
    if (status.lock_owner.empty()) status.lock_owner = facts.hosts.at(server.host).lock_owner;
  }
  return status;
}

}  // namespace kz::deploy
