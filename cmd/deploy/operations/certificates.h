// Issues and renews the certificates of a secure cluster, rotates its CA, and manages the password of its
// administrator. No server is restarted: each step waits until TLS handshakes show that the servers use the new files.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "cmd/deploy/operations/deployment.h"
#include "cmd/deploy/planning/certificate_plan.h"

namespace kz::deploy {

// Returns the facts of the connected hosts. Empty if the cluster is not secure.
Fallible<ClusterCertificates> gather_certificates(Deployment& deployment);

// Called with the CAs that clients should trust, before any server depends on that.
using OnTrustChange = std::function<Fallible<void>(const std::vector<Authority>&)>;

// The hosts must be locked and prepared (PrepareHost), and the plan must have no problem. `on_trust_change` may be
// null.
Fallible<void> run_certificate_plan(Deployment& deployment, CertificatePlan plan, const OnTrustChange& on_trust_change);

// Fails if the host has the key of a CA, which removing the host would delete.
Fallible<void> check_keeps_authority(Deployment& deployment, const std::string& removed_host);

// Returns an empty string if no connected host has the password.
Fallible<std::string> read_admin_password(Deployment& deployment);

// Creates a SCRAM user with a random password, and returns the password once all running brokers accept it. The
// password of kAdminUser is also stored on the hosts. The hosts must be locked.
Fallible<std::string> create_user(Deployment& deployment, const std::string& user, bool replace);

// Creates kAdminUser unless a host has its password, and copies the password to the hosts that lack it. Returns whether
// it created the user. The hosts must be locked, and the brokers must be running.
Fallible<bool> ensure_admin(Deployment& deployment);

// Calls plan_certificates(). Adds a problem for each host that gets a certificate for a new address while a server runs
// on it: the server would load it at once, while everyone still connects to the old address.
Fallible<CertificatePlan> plan_live_certificates(Deployment& deployment, const ClusterCertificates& certificates,
                                                 const CertificateOptions& options = {});

}  // namespace kz::deploy
