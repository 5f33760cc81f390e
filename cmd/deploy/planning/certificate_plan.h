// Decides which certificates of a secure cluster to issue, and how to rotate its CA. Pure functions.
//
// cluster.toml has the fingerprints of the CAs to trust, and the hosts have their certificates. A rotation has three
// phases: the file and all hosts trust the old and the new CA, each host gets a certificate from the new CA, and the
// old CA is dropped, from the file last. After a run was killed, a new plan contains what is left.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <set>
#include "cmd/deploy/model/certificate_requests.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// By HostSpec::name. Lacks the hosts that are unreachable.
using ClusterCertificates = std::map<std::string, CertificateFacts>;

enum class CertificateGoal : uint8_t {
  kMaintain,         // create the first CA, and issue the certificates that are missing, wrong or about to expire
  kRenew,            // also replace valid certificates
  kPrepareRotation,  // only the first phase of a rotation, so that clients can be given the new CA before it is used
  kRotate,           // start or resume a rotation, and complete it
};

struct CertificateOptions {
  CertificateGoal goal = CertificateGoal::kMaintain;
  // For kRenew, the hosts to renew; empty means all. For a rotation, at most one host, which keeps the new CA's key.
  std::vector<std::string> hosts{};
};

struct CertificateIssue {
  std::string host{};
  std::string reason{};  // such as "expires in 12 days"
};

// The steps, in the order of the members.
struct CertificatePlan {
  std::vector<std::string> hosts{};  // the hosts that take part
  std::vector<Authority> trusted{};  // the existing CAs that they should trust, oldest first
  std::string issuer_host{};         // has the key of the issuer; empty if no host has a key
  std::string issuer{};              // the name of the CA that signs; empty if it is new
  // If set, a CA of this generation is created on issuer_host. It is added to `trusted` and is the issuer.
  std::optional<int64_t> new_generation{};
  std::vector<std::string> trust_changes{};  // the hosts whose trust store is replaced
  std::vector<CertificateIssue> issues{};
  bool drop_old = false;             // finally trust only the issuer
  std::set<std::string> unlisted{};  // the CAs that some host trusts although they are not in the file
  Findings findings{};               // a problem prevents the run

  bool empty() const { return !new_generation && trust_changes.empty() && issues.empty() && !drop_old; }
};

// Hosts without facts are left alone.
CertificatePlan plan_certificates(const ClusterSpec& spec, const ClusterCertificates& facts,
                                  const CertificateOptions& options = {});

// Describes each step in one line.
std::vector<std::string> certificate_steps(const CertificatePlan& plan);

// Reports the existing certificates that a plan of kMaintain would replace.
Findings due_certificate_findings(const CertificatePlan& plan, const ClusterCertificates& facts);

// The DNS names and IP addresses that the host's certificate must have, in the form of HostCertificate::names.
std::vector<std::string> certificate_names(const HostSpec& host);

// The whole days until `not_after_ms`. Negative from then on.
int64_t days_left(int64_t not_after_ms, int64_t now_ms);

// Describes the first port that does not yet use the host's files. Empty if all do.
std::string stale_port_text(const CertificateFacts& files, const std::vector<ServedCertificate>& ports);

}  // namespace kz::deploy
