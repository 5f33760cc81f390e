// Signed JSON web tokens, checked with the public keys of whoever issues them:
//   token := base64url(header) "." base64url(claims) "." base64url(signature)       RFC 7515, RFC 7519
//   keys  := {"keys":[{"kty":"RSA","kid":...,"n":...,"e":...} | {"kty":"EC","crv":...,"x":...,"y":...}]}   RFC 7517
// Algorithms: RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512 (RFC 7518). Which claims count:
// ValidatorAccessTokenValidator.java, ClaimValidationUtils.java @ 3.4.0; KIP-768.
// Immutable values; thread-safe.
#pragma once
#include <openssl/evp.h>

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kz::sasl {

class KeySet {
 public:
  // Keys of other kinds are left out. The error is one line; also when none is left.
  static std::expected<KeySet, std::string> parse(std::string_view json);

  struct Key {
    std::string id;         // kid; may be empty
    std::string algorithm;  // alg; empty: any that fits the key
    std::shared_ptr<EVP_PKEY> key;
  };
  const std::vector<Key>& keys() const { return keys_; }

 private:
  std::vector<Key> keys_;
};

// What a token must say beside its signature.
struct TokenRules {
  std::string issuer;  // sasl.oauthbearer.expected.issuer; empty: any
  // sasl.oauthbearer.expected.audience, one of them; empty: tokens for nobody in particular.
  std::vector<std::string> audiences;
  int64_t clock_skew_ms = 30'000;     // sasl.oauthbearer.clock.skew.seconds
  std::string subject_claim = "sub";  // sasl.oauthbearer.sub.claim.name
  std::string scope_claim = "scope";  // sasl.oauthbearer.scope.claim.name
};

struct TokenClaims {
  std::string subject;
  int64_t expires_ms = 0;
};
// The error is one line for the log: what is wrong with the token, never the token itself.
std::expected<TokenClaims, std::string> check_token(std::string_view token, const KeySet& keys, const TokenRules& rules,
                                                    int64_t now_ms);
// Does the token name a key (kid) that is not among these? Its issuer may have a new one.
bool names_other_key(std::string_view token, const KeySet& keys);
// Without a look at the signature: whose token it is and how long it lasts, for the client that shows it.
std::expected<TokenClaims, std::string> read_token(std::string_view token, const TokenRules& rules);

}  // namespace kz::sasl
