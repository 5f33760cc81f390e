// Authenticator implements the authentication schemes (world, auth, digest, ip, sasl, x509, ensemble, super) and ACL
// checks. A scheme is available if it has a provider (authProvider.*). Immutable after construction.
// Source: DigestAuthenticationProvider, IPAuthenticationProvider, SASLAuthenticationProvider,
// X509AuthenticationProvider, EnsembleAuthenticationProvider, ProviderRegistry, ZooKeeperServer.checkACL,
// PrepRequestProcessor.fixupACL @ 3.8.0.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/zk/config/config.h"
#include "core/zk/protocol/error.h"
#include "core/zk/protocol/proto.h"
#include "core/zk/tree/indexed_acl.h"

namespace kz::zk {

using Ids = std::vector<Id>;

// The parts of an admin server request that identify its client.
struct HttpCredentials {
  std::string_view authorization;  // the header: "digest USER:PASSWORD" or "x509"
  std::string_view subject;        // of the verified client certificate; empty without one
};

class Authenticator {
 public:
  explicit Authenticator(const ZooConfig& config);

  // Handles an auth packet and adds the resulting ids. On kAuthFailed the caller sends that error and closes the
  // connection. On kBadArguments it closes without a response, so that the client tries another server.
  KeeperCode authenticate(std::string_view scheme, const NullableBytes& auth, Ids& ids) const;
  // Adds the ids of a user who completed SASL authentication.
  void add_sasl_user(const std::string& user, Ids& ids) const;
  // Adds the ids for the subject (a distinguished name) of a verified client certificate.
  void add_certificate(const std::string& subject, Ids& ids) const;
  // Returns true if `acl` grants `ids` at least one of the permissions in `perms`.
  bool allowed(const IndexedAcl& acl, int32_t perms, const Ids& ids) const;
  // Checks that an HTTP client is a superuser. Errors: kAuthFailed, kNoAuth. Apache checks the ACL of the root instead,
  // which any client can change by default. Source: Commands.handleAuthentication, handleAuthorization @ 3.9.5.
  KeeperCode authorize_admin(const HttpCredentials& client) const;
  // Returns the ACL to store, with duplicates removed and auth: entries expanded. The size of the expansion is
  // subtracted from `room_bytes`. Returns nullopt (InvalidACL) if the ACL is invalid or does not fit.
  std::optional<AclList> fix_up(const AclList& acl, const Ids& ids, int64_t& room_bytes) const;
  // Converts an id for whoAmI. A digest id loses its hash.
  static ClientInfo client_info(const Id& id);
  // Checks enforce.auth.*. If it returns false, the caller closes the connection with error -124.
  bool enforced_schemes_met(const Ids& ids) const;
  bool sasl_required() const;

  // Returns the digest id, user:base64(hash(user:password)). `algorithm` is digestAlg: "SHA1", "SHA-256", ...
  static std::string digest_id(std::string_view user_password, const std::string& algorithm = "SHA1");

 private:
  Ids ids_of(const HttpCredentials& client) const;  // empty if authentication fails
  bool valid_id(const Id& id) const;
  int32_t granted(const IndexedAcl& acl, const Id& caller) const;  // apart from world:anyone

  bool skip_acl_;
  std::string digest_algorithm_;
  std::string super_digest_;
  std::vector<std::string> ensemble_names_;
  bool enforce_auth_;
  std::vector<std::string> enforced_schemes_;
  std::set<std::string, std::less<>> schemes_;
  std::set<std::string> sasl_super_users_;
  std::string sasl_any_user_;
  std::string x509_super_user_;
};

}  // namespace kz::zk
