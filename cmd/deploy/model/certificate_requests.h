// The agent's requests for a secure cluster. None of them contains a private key; only a backup does. Those that change
// anything require LockHost.
//
// The files below tls_dir():
//
//   host.pem          the host's private key and its certificate; readable only by the user of the servers
//   trust.pem         the trusted certificate authorities (CAs): one, or several during a rotation
//   ca-N.key          on one host: the private key and certificate of CA generation N; readable only by the agent
//   admin.password    the SCRAM password of the administrator; readable only by the agent
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cmd/certificates/descriptions.h"
#include "cmd/deploy/model/agent.h"
#include "cmd/deploy/model/layout.h"

namespace kz::deploy {

using pki::Authority, pki::HostCertificate, pki::kCertificateDayMs;

inline std::string key_store_path(const HostSpec& host) { return tls_dir(host) + "/host.pem"; }
inline std::string trust_store_path(const HostSpec& host) { return tls_dir(host) + "/trust.pem"; }
inline std::string authority_key_name(int64_t generation) { return "ca-" + std::to_string(generation) + ".key"; }

// The SCRAM user that `apply` creates. ACLs allow it everything, but it is not a super user.
inline constexpr const char* kAdminUser = "admin";

// Times are in milliseconds since the Unix epoch. A corrupt file is reported like a missing one.
struct CertificateFacts {
  int64_t clock_ms = 0;
  std::vector<Authority> trusted{};  // oldest first
  std::vector<Authority> signers{};  // the CAs whose private key is on this host, oldest first
  std::optional<HostCertificate> certificate{};
  bool key_protected = true;  // host.pem belongs to the user of the servers, and no one else can read it
};
BOOST_DESCRIBE_STRUCT(CertificateFacts, (), (clock_ms, trusted, signers, certificate, key_protected))

struct GatherCertificates {
  static constexpr const char* kName = "certificates";
  using Response = CertificateFacts;
};
BOOST_DESCRIBE_STRUCT(GatherCertificates, (), ())

// Creates a CA whose key stays on this host. Fails if the host has one of that generation.
struct CreateAuthority {
  static constexpr const char* kName = "create-ca";
  using Response = Authority;
  int64_t generation = 1;
};
BOOST_DESCRIBE_STRUCT(CreateAuthority, (), (generation))

// Replaces the trust store, and deletes the keys of all CAs that are not in the list.
struct SetTrust {
  static constexpr const char* kName = "set-trust";
  using Response = Done;
  std::vector<Authority> trusted{};
};
BOOST_DESCRIBE_STRUCT(SetTrust, (), (trusted))

// Generates a key, which stays in the agent's memory until InstallCertificate. Returns a PKCS #10 request in PEM.
struct RequestCertificate {
  static constexpr const char* kName = "request-certificate";
  using Response = std::string;
};
BOOST_DESCRIBE_STRUCT(RequestCertificate, (), ())

// Returns a certificate in PEM. Only the public key is taken from the request. The certificate expires after the spec's
// certificate_days, or with the CA if that is earlier.
struct SignCertificate {
  static constexpr const char* kName = "sign-certificate";
  using Response = std::string;
  std::string issuer{};  // a CA whose key is on this host
  std::string request{};
  std::string host{};
  std::vector<std::string> names{};
};
BOOST_DESCRIBE_STRUCT(SignCertificate, (), (issuer, request, host, names))

// Replaces the key and the certificate in one step. Fails unless the certificate is for the key of the last
// RequestCertificate and passes a handshake with the host's trust store.
struct InstallCertificate {
  static constexpr const char* kName = "install-certificate";
  using Response = Done;
  std::string certificate{};
};
BOOST_DESCRIBE_STRUCT(InstallCertificate, (), (certificate))

// What a TLS handshake with an open port has shown.
struct ServedCertificate {
  uint16_t port = 0;
  std::string error{};  // empty if the server presented a certificate
  std::string serial{};
  std::vector<std::string> client_authorities{};  // the CAs that it accepts; empty if it requests no certificate
};
BOOST_DESCRIBE_STRUCT(ServedCertificate, (), (port, error, serial, client_authorities))

// Connects to each port of the host's servers. Omits the ports on which nothing listens.
struct ProbeCertificates {
  static constexpr const char* kName = "probe-certificates";
  using Response = std::vector<ServedCertificate>;
};
BOOST_DESCRIBE_STRUCT(ProbeCertificates, (), ())

// Sets a random SCRAM password for a user and returns it. kAdminUser also gets its ACLs. Without `replace`, fails if
// the user exists.
struct CreateUser {
  static constexpr const char* kName = "create-user";
  using Response = std::string;
  std::string user{};
  bool replace = false;
};
BOOST_DESCRIBE_STRUCT(CreateUser, (), (user, replace))

// Logs in on the client port of this host's broker. Fails with kUnavailable if the broker does not respond.
struct CheckLogin {
  static constexpr const char* kName = "check-login";
  using Response = bool;  // whether the broker accepted the password
  std::string user{};
  std::string password{};
};
BOOST_DESCRIBE_STRUCT(CheckLogin, (), (user, password))

// Returns an empty string if the host has none.
struct ReadAdminPassword {
  static constexpr const char* kName = "read-admin-password";
  using Response = std::string;
};
BOOST_DESCRIBE_STRUCT(ReadAdminPassword, (), ())

struct StoreAdminPassword {
  static constexpr const char* kName = "store-admin-password";
  using Response = Done;
  std::string password{};
};
BOOST_DESCRIBE_STRUCT(StoreAdminPassword, (), (password))

}  // namespace kz::deploy
