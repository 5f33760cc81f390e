// Admin operations on SCRAM credentials (KIP-554) and delegation tokens (KIP-48, KIP-373).
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/sasl/scram.h"

namespace kz::admin {

// ---- SCRAM ----

struct ScramCredentialInfo {
  std::string mechanism;  // "SCRAM-SHA-256", "SCRAM-SHA-512" or "UNKNOWN"
  int32_t iterations = 0;
};
struct ScramUser {
  std::string name;
  std::vector<ScramCredentialInfo> credentials{};
  std::optional<AdminError> error{};  // set if the broker could not describe this user
};

// A view of one credential of a user.
struct ScramRow {
  const std::string& user;
  const ScramCredentialInfo& credential;
};
// The keys of QuotaRow, with the mechanism as "key" and "iterations=N" as "value".
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ScramRow& row);

// Describes these users, or all users if the list is empty. Users without credentials are omitted.
Task<AdminResult<std::vector<ScramUser>>> describe_scram_users(Client& client, std::vector<std::string> names);

struct NewScramCredential {
  sasl::ScramMechanism mechanism = sasl::ScramMechanism::kSha256;
  int32_t iterations = sasl::kScramIterationsMin;
  std::string password{};  // only the salted password is sent
  std::string salt{};      // the caller must take it from a secure random source
};
struct AlterScramOptions {
  std::string user{};
  std::vector<NewScramCredential> set{};
  std::vector<sasl::ScramMechanism> remove{};
};
// Adds, replaces or deletes credentials of one user. The request has no validate-only mode.
Task<AdminResult<void>> alter_scram_credentials(Client& client, AlterScramOptions options);

// ---- Delegation tokens ----

struct TokenPrincipal {
  std::string type, name;
  std::string text() const { return type + ":" + name; }
};

struct DelegationToken {
  std::string id;
  std::string hmac;  // raw bytes; this is the token's secret
  TokenPrincipal owner;
  TokenPrincipal requester;  // equal to the owner for brokers before Kafka 3.3
  std::vector<TokenPrincipal> renewers;
  // Milliseconds since the epoch. A renewal cannot extend the token beyond max_ms.
  int64_t issue_ms = 0, expiry_ms = 0, max_ms = 0;
};

struct CreateTokenOptions {
  std::optional<TokenPrincipal> owner{};  // nullopt: the authenticated user. Another owner requires Kafka 3.3.
  std::vector<TokenPrincipal> renewers{};
  int64_t max_lifetime_ms = -1;  // -1: the broker's delegation.token.max.lifetime.ms
};
Task<AdminResult<DelegationToken>> create_delegation_token(Client& client, CreateTokenOptions options);

// Returns the tokens of these owners. For an empty list, returns all tokens that the user may describe.
Task<AdminResult<std::vector<DelegationToken>>> describe_delegation_tokens(Client& client,
                                                                           std::vector<TokenPrincipal> owners);

struct TokenExpiryOptions {
  std::string hmac{};      // raw bytes
  int64_t period_ms = -1;  // the new expiry time, relative to now
};
// Returns the new expiry time. A period of -1 selects the broker's delegation.token.expiry.time.ms.
Task<AdminResult<int64_t>> renew_delegation_token(Client& client, TokenExpiryOptions options);
// Returns the new expiry time. A negative period expires the token immediately.
Task<AdminResult<int64_t>> expire_delegation_token(Client& client, TokenExpiryOptions options);

}  // namespace kz::admin
