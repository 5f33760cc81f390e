#include "cmd/deploy/operations/certificates.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "cmd/deploy/operations/wait.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

// Longer than a broker's longest interval between two checks of its key files.
constexpr int64_t kSecurityChangeTimeoutMs = 45'000;

// Calls `pending` for each host until it returns an empty string instead of what the host is still waiting for.
Fallible<void> await_security_change(Deployment& deployment, const HostNames& hosts,
                                     const std::function<Fallible<std::string>(const HostSpec&)>& pending) {
  return deployment.for_each(hosts, [&](const HostSpec& host) {
    const WaitOptions options{
        .stall_timeout_ms = kSecurityChangeTimeoutMs,
        .remedy = fmt::format("check `kz deploy logs --host {}`, then run the same command again", host.name)};
    return wait_until(deployment.frontend(), options, [&]() -> Fallible<Poll> {
      KZ_TRY(const std::string reason, pending(host));
      return Poll{reason.empty(), 0, host.name + ": " + reason};
    });
  });
}

Fallible<void> await_reload(Deployment& deployment, const HostNames& hosts) {
  return await_security_change(deployment, hosts, [&](const HostSpec& host) -> Fallible<std::string> {
    KZ_TRY(const CertificateFacts files, deployment.call(host.name, GatherCertificates{}));
    KZ_TRY(const std::vector<ServedCertificate> ports, deployment.call(host.name, ProbeCertificates{}));
    return stale_port_text(files, ports);
  });
}

Fallible<void> create_planned_authority(Deployment& deployment, CertificatePlan& plan) {
  // A killed run may have created a CA without saving it in the file. Setting the trusted CAs deletes that CA's key.
  if (!plan.trusted.empty()) KZ_RETURN_IF_ERROR(deployment.call(plan.issuer_host, SetTrust{plan.trusted}));
  KZ_TRY(Authority created, deployment.call(plan.issuer_host, CreateAuthority{*plan.new_generation}));
  deployment.frontend().completed(fmt::format("Created \"{}\"; its key stays on {}", created.name, plan.issuer_host));
  plan.issuer = created.name;
  plan.trusted.push_back(std::move(created));
  return deployment.save_trust(plan.trusted);
}

Fallible<void> issue_certificates(Deployment& deployment, const CertificatePlan& plan, const HostNames& hosts) {
  KZ_TRY(const auto requests, deployment.call_all(hosts, RequestCertificate{}));
  std::map<std::string, std::string> certificates;
  for (const auto& [host, request] : requests) {
    const SignCertificate order{plan.issuer, request, host, certificate_names(deployment.host(host))};
    KZ_TRY(certificates[host], deployment.call(plan.issuer_host, order));
  }
  return deployment.for_each(hosts, [&](const HostSpec& host) -> Fallible<void> {
    KZ_RETURN_IF_ERROR(deployment.call(host.name, InstallCertificate{certificates.at(host.name)}));
    return {};
  });
}

Fallible<void> drop_old_authorities(Deployment& deployment, const CertificatePlan& plan) {
  const SetTrust only_new{{plan.trusted.back()}};
  KZ_RETURN_IF_ERROR(deployment.call_all(plan.hosts, only_new));
  KZ_RETURN_IF_ERROR(await_reload(deployment, plan.hosts));
  KZ_RETURN_IF_ERROR(deployment.save_trust(only_new.trusted));
  deployment.frontend().completed("No host trusts the old CA any more, and its key is deleted");
  return {};
}

// One host with a wrong password must not lock the operator out.
std::string most_common_password(const std::map<std::string, std::string>& by_host) {
  std::map<std::string, int> counts{{"", 0}};
  for (const auto& [host, password] : by_host) counts[password] += password.empty() ? 0 : 1;
  return std::ranges::max_element(counts, {}, [](const auto& entry) { return entry.second; })->first;
}

}  // namespace

Fallible<ClusterCertificates> gather_certificates(Deployment& deployment) {
  if (!deployment.spec().secure) return ClusterCertificates{};
  return deployment.call_all(deployment.reachable(), GatherCertificates{});
}

Fallible<CertificatePlan> plan_live_certificates(Deployment& deployment, const ClusterCertificates& certificates,
                                                 const CertificateOptions& options) {
  CertificatePlan plan = plan_certificates(deployment.spec(), certificates, options);
  for (const CertificateIssue& issue : plan.issues) {
    const std::optional<HostCertificate>& old = certificates.at(issue.host).certificate;
    if (!old || std::ranges::count(old->names, certificate_names(deployment.host(issue.host)).front()) > 0) continue;
    KZ_TRY(const HostFacts host, deployment.call(issue.host, GatherFacts{.resolve_names = false}));
    if (!host.broker.running() && !host.zookeeper.running()) continue;
    plan.findings.push_back(Finding::problem("secure_address_changes", issue.host));
  }
  return plan;
}

Fallible<void> run_certificate_plan(Deployment& deployment, CertificatePlan plan,
                                    const OnTrustChange& on_trust_change) {
  // cluster.toml pins the trusted CAs by their fingerprints. If it has none yet, the planner has taken the CAs that the
  // hosts agree on. They are saved even if there is nothing else to do.
  if (deployment.spec().ca_fingerprints.empty() && !plan.trusted.empty()) {
    KZ_RETURN_IF_ERROR(deployment.save_trust(plan.trusted));
  }
  if (plan.empty()) return {};

  // All hosts trust a new CA before any certificate is signed by it. The old CA is dropped last. `new_generation` is
  // set if the plan creates a CA, and `trust_changes` names the hosts whose trust store must be replaced.
  Frontend& frontend = deployment.frontend();
  if (plan.new_generation) KZ_RETURN_IF_ERROR(create_planned_authority(deployment, plan));
  KZ_RETURN_IF_ERROR(deployment.call_all(plan.trust_changes, SetTrust{plan.trusted}));
  if (on_trust_change) KZ_RETURN_IF_ERROR(on_trust_change(plan.trusted));

  // During a rotation, each phase waits for all hosts, because a killed run may have left some of them waiting.
  const bool rotating = plan.trusted.size() > 1;
  if (rotating) {
    KZ_RETURN_IF_ERROR(await_reload(deployment, plan.hosts));
    frontend.completed("All hosts trust the old and the new CA");
  }

  KZ_RETURN_IF_ERROR(check_interrupt(frontend));
  HostNames issued;
  for (const CertificateIssue& issue : plan.issues) issued.push_back(issue.host);
  KZ_RETURN_IF_ERROR(issue_certificates(deployment, plan, issued));
  KZ_RETURN_IF_ERROR(await_reload(deployment, rotating ? plan.hosts : issued));
  if (!issued.empty()) frontend.completed(fmt::format("Issued certificates for {}", fmt::join(issued, ", ")));

  // The last phase of a rotation leaves only the newest CA, which is the last one in `trusted`.
  if (!plan.drop_old) return {};
  KZ_RETURN_IF_ERROR(check_interrupt(frontend));
  KZ_RETURN_IF_ERROR(drop_old_authorities(deployment, plan));
  if (on_trust_change) KZ_RETURN_IF_ERROR(on_trust_change({plan.trusted.back()}));
  return {};
}

Fallible<void> check_keeps_authority(Deployment& deployment, const std::string& removed_host) {
  if (!deployment.spec().secure) return {};
  KZ_TRY(const CertificateFacts files, deployment.call(removed_host, GatherCertificates{}));
  if (files.signers.empty()) return {};
  return failure(fmt::format("{} has the key of the cluster's CA", removed_host),
                 "first create a new CA on another host: `kz deploy certs rotate-ca --host HOST`");
}

Fallible<std::string> read_admin_password(Deployment& deployment) {
  KZ_TRY(const auto stored, deployment.call_all(deployment.reachable(), ReadAdminPassword{}));
  return most_common_password(stored);
}

Fallible<std::string> create_user(Deployment& deployment, const std::string& user, bool replace) {
  const CreateUser request{user, replace};
  KZ_TRY(const std::string password, deployment.call_kafka(request));
  const CheckLogin login{user, password};
  const auto pending = [&](const HostSpec& host) -> Fallible<std::string> {
    const Fallible<bool> accepted = deployment.call(host.name, login);
    // A stopped broker reads the credentials when it starts.
    if (!accepted && accepted.error().code != Errc::kUnavailable) return std::unexpected(accepted.error());
    return accepted.value_or(true) ? std::string() : "the broker does not accept the new password of " + user;
  };
  KZ_RETURN_IF_ERROR(await_security_change(deployment, deployment.reachable(Role::kBroker), pending));
  // Stored last, so that a stored password implies that the user and its ACLs exist.
  if (user == kAdminUser) KZ_RETURN_IF_ERROR(deployment.call_all(deployment.reachable(), StoreAdminPassword{password}));
  return password;
}

Fallible<bool> ensure_admin(Deployment& deployment) {
  KZ_TRY(const auto stored, deployment.call_all(deployment.reachable(), ReadAdminPassword{}));
  const std::string password = most_common_password(stored);
  if (password.empty()) {
    KZ_RETURN_IF_ERROR(create_user(deployment, kAdminUser, true));
    deployment.frontend().completed(fmt::format("Created the SCRAM user {}, with ACLs for all operations", kAdminUser));
    return true;
  }
  for (const auto& [host, own] : stored) {
    if (own.empty()) KZ_RETURN_IF_ERROR(deployment.call(host, StoreAdminPassword{password}));
  }
  return false;
}

}  // namespace kz::deploy
