#include "cmd/deploy/secure_verbs.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <optional>
#include <utility>

#include "cmd/deploy/operations/certificates.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/secure_settings.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "core/text/escape.h"
#include "core/text/host_port.h"
#include "core/text/join.h"

namespace kz::deploy {
namespace {

constexpr FileMode kClientFileMode{.permissions = 0600};

// Several clusters may have their files in one directory: prod.toml gets prod-client.properties and prod-ca.pem.
std::string client_file_path(const VerbCall& call, const std::string& user) {
  std::filesystem::path path = call.spec_path();
  const std::string prefix = path.stem() == "cluster" ? "" : path.stem().string() + "-";
  return path.replace_filename(prefix + (user == kAdminUser ? "client" : user) + ".properties");
}

std::string authority_file_path(const VerbCall& call) {
  std::filesystem::path path = call.spec_path();
  return path.replace_filename(path.stem().string() + "-ca.pem");
}

// Whether the path has something other than an empty file or a client file of kz deploy. That includes a link, a device
// and a file that cannot be read.
bool is_foreign_file(const std::string& path) {
  if (!path_exists(path)) return false;
  const std::optional<std::string> text = read_link(path).empty() ? read_text(path) : std::nullopt;
  return !text || (!text->empty() && !is_client_file(*text));
}

Fallible<void> update_client_trust(const VerbCall& call, const std::vector<Authority>& trusted) {
  KZ_RETURN_IF_ERROR(write_text(authority_file_path(call), trust_store_text(trusted)));
  std::error_code ignored;  // a link to the client file stays a link
  const std::string path = std::filesystem::canonical(client_file_path(call, kAdminUser), ignored);
  if (const auto text = read_text(path); text && is_client_file(*text)) {
    KZ_RETURN_IF_ERROR(write_text(path, with_client_trust(*text, trusted), kClientFileMode));
  }
  return {};
}

Fallible<std::vector<Authority>> trusted_authorities(Deployment& deployment) {
  KZ_TRY(const ClusterCertificates facts, gather_certificates(deployment));
  KZ_RETURN_IF_ERROR(deployment.require_no_foreign_host());
  CertificatePlan plan = plan_certificates(deployment.spec(), facts);
  if (!plan.trusted.empty()) return std::move(plan.trusted);
  KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
  if (!plan.findings.empty()) return failure(plan.findings.front().message(), plan.findings.front().remedy());
  return failure("the cluster has no CA yet", "run `kz deploy apply`");
}

std::string grant_command_text(const VerbCall& call, const ClusterSpec& spec, const std::string& user) {
  const HostSpec& host = *hosts_with(spec, Role::kBroker).front();
  return fmt::format(
      "  kz acls -b {}{} \\\n    --add --allow-principal User:{} --producer --consumer --topic TOPIC --group GROUP\n",
      shell_quote_for_display(host_port_text(host.address, host.broker->port)), client_file_option(call, spec),
      shell_quote_for_display(user));
}

Fallible<ClusterSpec> load_secure_spec(const VerbCall& call) {
  KZ_TRY(ClusterSpec spec, call.load_spec());
  if (spec.secure) return spec;
  return failure(fmt::format("the cluster {} has no certificates or users, because it is not secure", spec.name),
                 "set `secure = true` in " + call.spec_path() + ", then run `kz deploy stop` and `kz deploy apply`");
}

// Also adds a finding if a port does not use the host's files.
Fallible<void> add_certificate_row(cmd::Rows& rows, Deployment& deployment, const std::string& host,
                                   const CertificateFacts& files, Findings& findings) {
  std::vector<std::string> keys;
  keys.reserve(files.signers.size());
  for (const Authority& signer : files.signers) keys.push_back(signer.name);
  if (!files.certificate) {
    rows.add(host, nullptr, nullptr, nullptr, nullptr, keys, std::vector<uint16_t>(), std::vector<std::string>());
    return {};
  }
  KZ_TRY(const std::vector<ServedCertificate> served, deployment.call(host, ProbeCertificates{}));
  const HostCertificate& certificate = *files.certificate;
  std::vector<uint16_t> ports;
  for (const ServedCertificate& one : served) {
    if (one.serial == certificate.serial) ports.push_back(one.port);
  }
  rows.add(host, days_left(certificate.not_after_ms, files.clock_ms),
           fmt::format("{:%F}", fmt::gmtime(certificate.not_after_ms / 1000)), certificate.serial, certificate.issuer,
           keys, ports, certificate.names);
  const std::string stale = stale_port_text(files, served);
  if (stale.empty()) return {};
  findings.push_back(Finding::problem("certificate_not_served", host, {{"error", stale}, {"host", host}}));
  return {};
}

Fallible<int> show_certificates(const VerbCall& call, Deployment& deployment) {
  static constexpr cmd::Column kColumns[] = {{"host"},
                                             {"days_left"},
                                             {"expires"},
                                             {"serial"},
                                             {"issuer"},
                                             {"ca_keys"},
                                             {.key = "ports", .wide = true},
                                             {.key = "names", .wide = true}};
  KZ_TRY(const ClusterCertificates facts, gather_certificates(deployment));
  CertificatePlan plan = plan_certificates(deployment.spec(), facts);
  cmd::Rows rows(call.format == cmd::Format::kClassic ? cmd::Format::kTable : call.format, kColumns);
  for (const std::string& host : deployment.reachable()) {
    KZ_RETURN_IF_ERROR(add_certificate_row(rows, deployment, host, facts.at(host), plan.findings));
  }
  rows.print(call.out);
  call.out.flush();
  std::ranges::move(due_certificate_findings(plan, facts), std::back_inserter(plan.findings));
  call.frontend.print_findings(plan.findings);
  KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
  return std::ranges::count(plan.findings, Level::kProblem, &Finding::level) == 0 ? 0 : 1;
}

Fallible<void> confirm_rotation(const VerbCall& call, const CertificatePlan& plan) {
  call.frontend.print(join(certificate_steps(plan), "\n"));
  if (plan.issues.empty()) return {};
  call.frontend.print(
      plan.new_generation
          ? "Clients cannot open new connections until they trust the new CA. To avoid that, run `kz deploy certs\n"
            "rotate-ca --prepare` first, and give the clients both CAs."
          : fmt::format("Clients must trust \"{}\" from now on. It is in {}.", plan.issuer, authority_file_path(call)));
  return call.frontend.confirm("Replace the CA?", "");
}

Fallible<int> change_certificates(const VerbCall& call, Deployment& deployment, CertificateGoal goal) {
  const CertificateOptions options{goal, call.selection().hosts};
  KZ_RETURN_IF_ERROR(deployment.lock(call.lock_owner()));
  if (goal != CertificateGoal::kRenew) {
    if (options.hosts.size() > 1) return failure("only one host can keep the key of the CA", "give --host once");
    if (!deployment.unreachable().empty()) {
      const auto& [host, reason] = *deployment.unreachable().begin();
      return failure(
          reason.what(),
          "a host that misses the rotation is cut off; bring it back, or if it is lost, add --except " + host);
    }
  }
  KZ_TRY(const ClusterCertificates facts, gather_certificates(deployment));
  KZ_TRY(const CertificatePlan plan, plan_live_certificates(deployment, facts, options));
  if (plan.issuer_host.empty()) KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
  KZ_RETURN_IF_ERROR(reject_problems(call.frontend, plan.findings));
  if (!plan.unlisted.empty()) {
    KZ_RETURN_IF_ERROR(
        call.frontend.confirm(fmt::format("{} does not list \"{}\". Stop trusting that, and delete its key?",
                                          call.spec_path(), join(plan.unlisted, "\", \"")),
                              ""));
  }
  if (goal == CertificateGoal::kRotate) KZ_RETURN_IF_ERROR(confirm_rotation(call, plan));

  const OnTrustChange update = [&call](const std::vector<Authority>& trusted) {
    return update_client_trust(call, trusted);
  };
  KZ_RETURN_IF_ERROR(run_certificate_plan(deployment, plan, update));
  if (goal == CertificateGoal::kPrepareRotation) {
    if (plan.empty()) KZ_RETURN_IF_ERROR(update(plan.trusted));
    call.frontend.print(fmt::format("Give all clients the CAs in {}, then run `{}`.", authority_file_path(call),
                                    call.command_line("certs rotate-ca")));
  } else if (goal == CertificateGoal::kRotate) {
    call.frontend.print(fmt::format("The new CA is in {}.", authority_file_path(call)));
  }
  // A renewal does what it can, because the certificates of the other hosts may be about to expire.
  if (goal == CertificateGoal::kRenew) KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
  return 0;
}

Fallible<std::string> current_admin_password(Deployment& deployment) {
  KZ_TRY(std::string password, read_admin_password(deployment));
  if (password.empty()) return failure("no host has the password of the administrator", "run `kz deploy apply`");
  const CheckLogin login{kAdminUser, password};
  // The file is also useful while the brokers are stopped.
  if (deployment.call_kafka(login).value_or(true)) return password;
  return failure(fmt::format("the brokers reject the stored password of the user {}", kAdminUser),
                 "run `kz deploy client-config --reset-password`");
}

Fallible<std::string> secure_client_file(const VerbCall& call, const std::string& user) {
  KZ_RETURN_IF_ERROR(check_user_name(user));
  KZ_TRY(ClusterSpec spec, load_secure_spec(call));
  const std::unique_ptr<Deployment> deployment = call.connect(std::move(spec));
  KZ_TRY(const std::vector<Authority> trusted, trusted_authorities(*deployment));
  const bool reset = call.options.has("reset-password");
  std::string password;
  if (user == kAdminUser && !reset) {
    KZ_TRY(password, current_admin_password(*deployment));
  } else {
    if (user == kAdminUser) KZ_RETURN_IF_ERROR(deployment->require_all_hosts());  // each host stores this password
    KZ_RETURN_IF_ERROR(deployment->lock(call.lock_owner()));
    KZ_TRY(password, create_user(*deployment, user, reset));
  }
  return client_file_text(deployment->spec(), trusted, user, password);
}

}  // namespace

Fallible<int> run_certs(const VerbCall& call) {
  KZ_TRY(ClusterSpec spec, load_secure_spec(call));
  // Such a host may be compromised, so it gets no certificate even if it is reachable.
  const HostNames excepted = call.selection().except;
  std::erase_if(spec.hosts, [&](const HostSpec& host) { return std::ranges::count(excepted, host.name) > 0; });
  const std::unique_ptr<Deployment> deployment = call.connect(std::move(spec));
  if (call.verb == "certs status") return show_certificates(call, *deployment);
  if (call.verb == "certs renew") return change_certificates(call, *deployment, CertificateGoal::kRenew);
  return change_certificates(
      call, *deployment, call.options.has("prepare") ? CertificateGoal::kPrepareRotation : CertificateGoal::kRotate);
}

Fallible<int> run_client_config(const VerbCall& call) {
  KZ_TRY(const ClusterSpec spec, call.load_spec());
  if (hosts_with(spec, Role::kBroker).empty()) return failure(fmt::format("the cluster {} has no broker", spec.name));
  const std::string user = call.options.maybe("user").value_or(kAdminUser);
  const std::string path = call.arguments.empty() ? client_file_path(call, user) : call.arguments.front();
  if (path != "-" && is_foreign_file(path)) {
    return failure(path + " exists and was not written by kz deploy", "name another file, or - for standard output");
  }
  std::string text = client_file_text(spec, {}, user, "");
  if (spec.secure || call.options.has("user") || call.options.has("reset-password")) {
    KZ_TRY(text, secure_client_file(call, user));
  }
  if (path == "-") {
    call.out.put_verbatim(text);
    return 0;
  }
  KZ_RETURN_IF_ERROR(write_text(path, text, kClientFileMode));
  call.frontend.completed("Wrote " + path);
  if (user != kAdminUser && !call.options.has("reset-password")) {
    call.frontend.print(
        fmt::format("{} can log in, but needs ACLs. For example:\n{}", user, grant_command_text(call, spec, user)));
  }
  return 0;
}

std::string client_file_option(const VerbCall& call, const ClusterSpec& spec) {
  return spec.secure ? " --command-config " + shell_quote_for_display(client_file_path(call, kAdminUser)) : "";
}

Fallible<void> provide_client_access(const VerbCall& call, Deployment& deployment) {
  const ClusterSpec& spec = deployment.spec();
  if (!spec.secure || hosts_with(spec, Role::kBroker).empty()) return {};
  KZ_TRY(const bool created, ensure_admin(deployment));
  KZ_TRY(const std::vector<Authority> trusted, trusted_authorities(deployment));
  const std::string path = client_file_path(call, kAdminUser);
  const std::optional<std::string> existing = read_text(path);
  if (is_foreign_file(path)) {
    if (created) call.frontend.print(path + " exists. Write a client file with `kz deploy client-config FILE`.");
  } else if (!existing || created || !client_file_trusts(*existing, trusted)) {
    KZ_TRY(const std::string password, read_admin_password(deployment));
    KZ_RETURN_IF_ERROR(write_text(path, client_file_text(spec, trusted, kAdminUser, password), kClientFileMode));
    call.frontend.print(
        fmt::format("Wrote {0}, which logs in as {1}. Pass it to any tool with --command-config.\n"
                    "To add a user with its own client file, and let it use a topic, run:\n  {2} --user alice\n{3}",
                    path, kAdminUser, call.command_line("client-config"), grant_command_text(call, spec, "alice")));
  }
  return update_client_trust(call, trusted);
}

}  // namespace kz::deploy
