#include "cmd/deploy/planning/certificate_plan.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "cmd/deploy/planning/extra_listeners.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr int64_t kRenewalWindowMs = 30 * kCertificateDayMs;
const Authority* authority_named(const std::vector<Authority>& authorities, const std::string& name) {
  const auto found = std::ranges::find(authorities, name, &Authority::name);
  return found == authorities.end() ? nullptr : &*found;
}

// Returns the form in which inet_ntop prints an IP address, or else the name in lower case.
std::string canonical_certificate_name(const std::string& name) {
  for (const int family : {AF_INET, AF_INET6}) {
    in6_addr address{};
    std::array<char, INET6_ADDRSTRLEN> text{};
    if (::inet_pton(family, name.c_str(), &address) == 1)
      return ::inet_ntop(family, &address, text.data(), text.size());
  }
  return lower(name.ends_with('.') ? name.substr(0, name.size() - 1) : name);
}

std::string expiry_text(int64_t not_after_ms, int64_t now_ms) {
  const int64_t days = days_left(not_after_ms, now_ms);
  return days < 0 ? "has expired" : fmt::format("expires in {} day{}", days, days == 1 ? "" : "s");
}

class CertificatePlanner {
 public:
  CertificatePlanner(const ClusterSpec& spec, const ClusterCertificates& facts, const CertificateOptions& options)
      : spec_(spec), facts_(facts), options_(options) {}

  CertificatePlan run() && {
    select_hosts();
    if (!find_trusted() || !check_authority_exists()) return std::move(plan_);
    if (rotating()) {
      choose_new_issuer();
    } else {
      choose_current_issuer();
    }
    for (const HostSpec& host : spec_.hosts) {
      if (std::ranges::find(plan_.hosts, host.name) != plan_.hosts.end()) plan_host(host, facts_.at(host.name));
    }
    if (!rotating()) check_issuer();
    return std::move(plan_);
  }

 private:
  bool rotating() const {
    return options_.goal == CertificateGoal::kRotate || options_.goal == CertificateGoal::kPrepareRotation;
  }

  void add_finding(Level level, const char* code, boost::json::object arguments = {}) {
    plan_.findings.push_back(Finding::of(level, code, "certificates", std::move(arguments)));
  }

  // Only `apply` sets up a new host, because its user and directories may not exist yet.
  void select_hosts() {
    for (const HostSpec& host : spec_.hosts) {
      const auto found = facts_.find(host.name);
      if (found == facts_.end()) continue;
      const CertificateFacts& files = found->second;
      const bool is_new = files.trusted.empty() && files.signers.empty() && !files.certificate;
      if (!is_new || options_.goal == CertificateGoal::kMaintain) plan_.hosts.push_back(host.name);
    }
  }

  const Authority* find_pinned(const std::string& sha256) const {
    for (const std::string& name : plan_.hosts) {
      for (const std::vector<Authority>* list : {&facts_.at(name).trusted, &facts_.at(name).signers}) {
        const auto found = std::ranges::find(*list, sha256, &Authority::sha256);
        if (found != list->end()) return &*found;
      }
    }
    return nullptr;
  }

  // The hosts only supply the certificates whose fingerprints are in the file.
  bool find_pinned_authorities() {
    for (const std::string& sha256 : spec_.ca_fingerprints) {
      if (const Authority* authority = find_pinned(sha256)) plan_.trusted.push_back(*authority);
    }
    if (plan_.trusted.empty()) {
      add_finding(Level::kProblem, "pinned_ca_missing");
      return false;
    }
    for (const std::string& name : plan_.hosts) {
      for (const Authority& authority : facts_.at(name).trusted) {
        if (std::ranges::count(plan_.trusted, authority) > 0) continue;
        plan_.unlisted.insert(authority.name);
        if (options_.goal != CertificateGoal::kMaintain) continue;
        add_finding(Level::kProblem, "ca_unlisted", {{"host", name}, {"ca", authority.name}});
      }
    }
    return true;
  }

  // Before the file has fingerprints, no host's word counts against another's.
  bool find_agreed_authorities() {
    std::string first;
    for (const std::string& name : plan_.hosts) {
      const std::vector<Authority>& trusted = facts_.at(name).trusted;
      if (trusted.empty() || trusted == plan_.trusted) continue;
      if (first.empty()) {
        first = name;
        plan_.trusted = trusted;
        continue;
      }
      plan_.trusted.clear();
      add_finding(Level::kProblem, "cas_differ", {{"first", first}, {"second", name}});
      return false;
    }
    // A first run may have been killed right after it created the CA.
    if (first.empty() && !plan_.hosts.empty()) plan_.trusted = facts_.at(plan_.hosts.front()).signers;
    return true;
  }

  bool find_trusted() {
    for (const std::string& name : plan_.hosts) now_ms_ = std::max(now_ms_, facts_.at(name).clock_ms);
    if (!(spec_.ca_fingerprints.empty() ? find_agreed_authorities() : find_pinned_authorities())) return false;
    for (const Authority& authority : plan_.trusted) {
      std::vector<std::string> holders = plan_.hosts;
      std::erase_if(holders, [&](const std::string& name) {
        return std::ranges::count(facts_.at(name).signers, authority) == 0;
      });
      // A host that only claims to have the key must not become the keeper of the next one.
      if (holders.size() < 2 || (rotating() && !options_.hosts.empty())) continue;
      add_finding(Level::kProblem, "ca_key_ambiguous", {{"hosts", join(holders, " and ")}});
    }
    return true;
  }

  // Without any CA, a new one would cut off all clients.
  bool check_authority_exists() {
    const auto has_certificate = [this](const std::string& name) { return facts_.at(name).certificate.has_value(); };
    if (!plan_.trusted.empty() || std::ranges::none_of(plan_.hosts, has_certificate)) return true;
    add_finding(Level::kProblem, "issuing_ca_missing");
    return false;
  }

  // Returns an empty string if no host has the key.
  std::string key_holder(const Authority& authority) const {
    for (const std::string& name : plan_.hosts) {
      if (std::ranges::count(facts_.at(name).signers, authority) > 0) return name;
    }
    return {};
  }

  bool has_issued(const Authority& authority) const {
    return std::ranges::any_of(plan_.hosts, [&](const std::string& name) {
      const auto& certificate = facts_.at(name).certificate;
      return certificate && certificate->issuer == authority.name;
    });
  }

  bool rotation_in_progress() const {
    const std::vector<std::string>& pinned = spec_.ca_fingerprints;
    return pinned.empty() ? plan_.trusted.size() > 1
                          : pinned.size() > 1 && pinned.back() == plan_.trusted.back().sha256;
  }

  // Prefers a CA that is in use, because clients may not trust the CA of a prepared rotation yet.
  void choose_current_issuer() {
    if (plan_.trusted.empty() && !plan_.hosts.empty()) {
      plan_.new_generation = 1;
      plan_.issuer_host = plan_.hosts.front();
    }
    bool in_use = false;
    for (const Authority& authority : plan_.trusted) {
      std::string holder = key_holder(authority);
      if (holder.empty() || (in_use && !has_issued(authority))) continue;
      in_use = has_issued(authority);
      plan_.issuer = authority.name;
      plan_.issuer_host = std::move(holder);
    }
  }

  void choose_new_issuer() {
    if (plan_.trusted.empty()) {
      return add_finding(Level::kProblem, "no_ca");
    }
    const Authority& newest = plan_.trusted.back();
    const std::string holder = key_holder(newest);
    plan_.issuer_host = !options_.hosts.empty() ? options_.hosts.front()
                        : holder.empty()        ? plan_.hosts.front()
                                                : holder;
    plan_.drop_old = options_.goal == CertificateGoal::kRotate;
    if (plan_.issuer_host == holder && rotation_in_progress()) {
      plan_.issuer = newest.name;
    } else {
      plan_.new_generation = newest.generation + 1;
    }
    if (std::ranges::find(plan_.hosts, plan_.issuer_host) == plan_.hosts.end()) {
      add_finding(Level::kProblem, "ca_host_not_installed", {{"host", plan_.issuer_host}});
    }
  }

  void plan_host(const HostSpec& host, const CertificateFacts& files) {
    const bool has_dropped_key = std::ranges::any_of(
        files.signers, [&](const Authority& signer) { return std::ranges::count(plan_.trusted, signer) == 0; });
    if (plan_.new_generation || files.trusted != plan_.trusted || has_dropped_key) {
      plan_.trust_changes.push_back(host.name);
    }
    if (options_.goal == CertificateGoal::kPrepareRotation) return;
    if (std::string reason = issue_reason(host, files); !reason.empty()) {
      plan_.issues.push_back({host.name, std::move(reason)});
    }
  }

  // Returns an empty string if the host keeps its certificate.
  std::string issue_reason(const HostSpec& host, const CertificateFacts& files) const {
    if (!files.certificate) return "it has none";
    const HostCertificate& certificate = *files.certificate;
    if (!authority_named(plan_.trusted, certificate.issuer)) return "its CA is no longer trusted";
    if (rotating() && certificate.issuer != plan_.issuer) return "its CA is being replaced";
    if (!files.key_protected) return "its key file has the wrong owner or mode";
    for (const std::string& name : certificate_names(host)) {
      if (std::ranges::find(certificate.names, name) == certificate.names.end()) return "it lacks the name " + name;
    }
    const int64_t window_ms = std::min(kRenewalWindowMs, (certificate.not_after_ms - certificate.not_before_ms) / 3);
    // No certificate outlives its CA, so renewing one that expires with the CA would gain nothing.
    const Authority* const issuer = authority_named(plan_.trusted, plan_.issuer);
    const bool extensible = issuer == nullptr || issuer->not_after_ms > certificate.not_after_ms;
    if (extensible && certificate.not_after_ms - files.clock_ms <= window_ms) {
      return "it " + expiry_text(certificate.not_after_ms, files.clock_ms);
    }
    const bool selected =
        options_.hosts.empty() || std::ranges::find(options_.hosts, host.name) != options_.hosts.end();
    return options_.goal == CertificateGoal::kRenew && selected ? "renewal was requested" : "";
  }

  void check_issuer() {
    if (plan_.new_generation) return;
    if (plan_.trusted.empty()) {
      if (options_.goal == CertificateGoal::kRenew) {
        add_finding(Level::kProblem, "no_ca");
      }
      return;
    }
    const Level if_needed = plan_.issues.empty() ? Level::kWarning : Level::kProblem;
    const Authority* const issuer = authority_named(plan_.trusted, plan_.issuer);
    if (issuer == nullptr) {
      add_finding(if_needed, "ca_key_missing");
    } else if (issuer->not_after_ms - now_ms_ < 3 * kRenewalWindowMs) {
      add_finding(issuer->not_after_ms <= now_ms_ ? if_needed : Level::kWarning, "ca_expires",
                  {{"days", days_left(issuer->not_after_ms, now_ms_)}, {"expired", issuer->not_after_ms < now_ms_}});
    }
    if (plan_.trusted.size() > 1) {
      add_finding(Level::kWarning, "rotation_unfinished");
    }
  }

  const ClusterSpec& spec_;
  const ClusterCertificates& facts_;
  const CertificateOptions& options_;
  CertificatePlan plan_;
  int64_t now_ms_ = 0;
};

}  // namespace

CertificatePlan plan_certificates(const ClusterSpec& spec, const ClusterCertificates& facts,
                                  const CertificateOptions& options) {
  return spec.secure ? CertificatePlanner(spec, facts, options).run() : CertificatePlan{};
}

std::vector<std::string> certificate_steps(const CertificatePlan& plan) {
  std::vector<std::string> steps;
  if (plan.new_generation) steps.push_back(plan.issuer_host + ": create a CA, whose key stays on this host");
  for (const std::string& host : plan.trust_changes) {
    // The first trust store of a host is part of its first certificate.
    const bool gets_certificate = std::ranges::find(plan.issues, host, &CertificateIssue::host) != plan.issues.end();
    if (plan.drop_old || !gets_certificate) steps.push_back(host + ": update the trusted CAs");
  }
  for (const CertificateIssue& issue : plan.issues) {
    steps.push_back(fmt::format("{}: issue a certificate ({})", issue.host, issue.reason));
  }
  if (plan.drop_old) steps.emplace_back("all hosts: stop trusting the old CA, and delete its key");
  return steps;
}

Findings due_certificate_findings(const CertificatePlan& plan, const ClusterCertificates& facts) {
  Findings findings;
  for (const CertificateIssue& issue : plan.issues) {
    const CertificateFacts& files = facts.at(issue.host);
    if (!files.certificate) continue;
    const bool expired = files.certificate->not_after_ms <= files.clock_ms;
    findings.push_back(Finding::of(expired ? Level::kProblem : Level::kWarning, "renewal_due", issue.host,
                                   {{"reason", issue.reason}}));
  }
  return findings;
}

std::vector<std::string> certificate_names(const HostSpec& host) {
  // The other names let an operator bootstrap by the name in cluster.toml, or from the host itself.
  std::vector<std::string> names{canonical_certificate_name(host.address)};
  const std::string own = canonical_certificate_name(host.name);
  const bool valid = own.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string::npos;
  std::vector<std::string> others{valid ? own : names.front(), "localhost", "127.0.0.1"};
  for (const ExtraListener& extra : extra_listeners(host))
    others.push_back(canonical_certificate_name(extra.advertised.host));
  for (const std::string& name : others) {
    if (std::ranges::find(names, name) == names.end()) names.push_back(name);
  }
  return names;
}

int64_t days_left(int64_t not_after_ms, int64_t now_ms) {
  const int64_t left_ms = not_after_ms - now_ms;
  return left_ms > 0 ? left_ms / kCertificateDayMs : left_ms / kCertificateDayMs - 1;
}

std::string stale_port_text(const CertificateFacts& files, const std::vector<ServedCertificate>& ports) {
  std::set<std::string> trusted;
  for (const Authority& authority : files.trusted) trusted.insert(authority.name);
  for (const ServedCertificate& served : ports) {
    if (!served.error.empty()) return fmt::format("the TLS handshake on port {} failed: {}", served.port, served.error);
    if (files.certificate && served.serial != files.certificate->serial) {
      return fmt::format("port {} presents certificate {} instead of {}", served.port, served.serial,
                         files.certificate->serial);
    }
    const std::set<std::string> accepted(served.client_authorities.begin(), served.client_authorities.end());
    if (!accepted.empty() && accepted != trusted) {
      return fmt::format("port {} trusts [{}] instead of [{}]", served.port, fmt::join(accepted, ", "),
                         fmt::join(trusted, ", "));
    }
  }
  return {};
}

}  // namespace kz::deploy
