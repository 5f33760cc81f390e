// The settings of the servers and clients of a secure cluster. Pure functions.
//
// A broker has two listeners. CLIENT requires TLS and SCRAM. INTERNAL requires a host certificate, and maps it to the
// only super user. ZooKeeper requires a host certificate on all of its ports.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "cmd/deploy/model/certificate_requests.h"
#include "cmd/deploy/model/facts.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// Turns the settings of a plaintext server into those of a secure one.
void make_secure(const HostSpec& host, Role role, Settings& settings);

// Reports the keys of a secure spec that make_secure() would override, or that would weaken it.
Findings check_secure_spec(const ClusterSpec& spec);

// Whether the release was rendered with secure = true.
bool is_secure_release(const HostSpec& host, const Release& release);

// Reports a change of `secure` for an installed server. Secure and plaintext servers cannot talk to each other, so all
// must be stopped first.
void check_secure_change(const ClusterSpec& spec, const HostSpec& host, const ServerFacts& server,
                         const Release& target, Findings& findings);

// The properties with which a host's agent connects to the INTERNAL listeners.
Settings host_client_settings(const ClusterSpec& spec, const HostSpec& host);
// The properties with which a user connects to the CLIENT listener, without bootstrap.servers and the trust store.
Settings scram_client_settings(const std::string& user, const std::string& password);

// Fails unless the name is safe in a JAAS string, an ACL, a file name and a shell command, and is not reserved.
Fallible<void> check_user_name(std::string_view user);

// The concatenated certificates.
std::string trust_store_text(const std::vector<Authority>& trusted);

// A self-contained properties file for kz's and Apache's clients. If the cluster is not secure, only `spec` is used.
std::string client_file_text(const ClusterSpec& spec, const std::vector<Authority>& trusted, const std::string& user,
                             const std::string& password);
// Returns whether the text starts like a result of client_file_text().
bool is_client_file(std::string_view text);
// Returns whether a client file trusts one of the CAs.
bool client_file_trusts(const std::string& text, const std::vector<Authority>& trusted);
// Replaces the CAs in a result of client_file_text(), and keeps what the user has added or changed.
std::string with_client_trust(const std::string& text, const std::vector<Authority>& trusted);

}  // namespace kz::deploy
