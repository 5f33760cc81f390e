// Validates signed JSON Web Tokens against the issuer's public keys.
//   token := base64url(header) "." base64url(claims) "." base64url(signature)       RFC 7515, RFC 7519
//   keys  := {"keys":[{"kty":"RSA","kid":...,"n":...,"e":...} | {"kty":"EC","crv":...,"x":...,"y":...}]}   RFC 7517
// Algorithms: RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512 (RFC 7518); EdDSA with a key of type OKP
// (RFC 8037). Claim validation: ValidatorAccessTokenValidator.java, ClaimValidationUtils.java @ 3.4.0; KIP-768.
// Immutable values; thread-safe.
#pragma once
#include <openssl/evp.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"

namespace kz::sasl {

class KeySet {
 public:
  // Parses a JWKS document and skips unsupported keys. Fails with kNotFound if no usable key remains.
  static Fallible<KeySet> parse(std::string_view json);

  struct Key {
    std::string id;         // kid; may be empty
    std::string algorithm;  // alg; if empty, any algorithm for this key type
    std::shared_ptr<EVP_PKEY> key;
  };
  const std::vector<Key>& keys() const { return keys_; }

 private:
  std::vector<Key> keys_;
};

// The claims that a token must have in addition to a valid signature.
struct TokenRules {
  std::string issuer;  // sasl.oauthbearer.expected.issuer; if empty, any issuer is accepted
  // sasl.oauthbearer.expected.audience. The token must list one of these. If empty, the token must have no `aud`.
  std::vector<std::string> audiences;
  int64_t clock_skew_ms = 30'000;     // sasl.oauthbearer.clock.skew.seconds
  std::string subject_claim = "sub";  // sasl.oauthbearer.sub.claim.name
  std::string scope_claim = "scope";  // sasl.oauthbearer.scope.claim.name
};

struct TokenClaims {
  std::string subject;
  int64_t expires_ms = 0;
};
// Verifies the signature and the claims. The error is a one-line log message that never contains the token.
Fallible<TokenClaims> check_token(std::string_view token, const KeySet& keys, const TokenRules& rules, int64_t now_ms);
// Whether the token's key id (kid) is missing from `keys`. The issuer may have rotated its keys.
bool has_unknown_key_id(std::string_view token, const KeySet& keys);
// Extracts the subject and expiration time without verifying the signature. For clients that inspect their own token.
Fallible<TokenClaims> read_token(std::string_view token, const TokenRules& rules);

}  // namespace kz::sasl
