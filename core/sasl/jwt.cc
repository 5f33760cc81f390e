#include "core/sasl/jwt.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <boost/json.hpp>
#include <set>

#include "core/bytes/base64.h"
#include "core/sasl/token_parts.h"
#include "core/text/json_fields.h"
#include "core/text/text.h"

namespace kz::sasl {
namespace {

namespace json = boost::json;

template <class T, void (*Free)(T*)>
struct Deleter {
  void operator()(T* p) const { Free(p); }
};
using Number = std::unique_ptr<BIGNUM, Deleter<BIGNUM, BN_free>>;

const unsigned char* octets(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

std::string member_text(const json::object& object, std::string_view name) {
  return json_text(object, name).value_or("");
}

std::shared_ptr<EVP_PKEY> make_key(const char* type, OSSL_PARAM_BLD* parts) {
  EVP_PKEY* key = nullptr;
  OSSL_PARAM* const params = OSSL_PARAM_BLD_to_param(parts);
  EVP_PKEY_CTX* const context = EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr);
  if (params != nullptr && context != nullptr && EVP_PKEY_fromdata_init(context) == 1) {
    (void)EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, params);
  }
  EVP_PKEY_CTX_free(context);
  OSSL_PARAM_free(params);
  OSSL_PARAM_BLD_free(parts);
  ERR_clear_error();
  return key != nullptr ? std::shared_ptr<EVP_PKEY>(key, EVP_PKEY_free) : nullptr;
}

std::shared_ptr<EVP_PKEY> rsa_key(const json::object& jwk) {
  const auto n = from_base64url(member_text(jwk, "n")), e = from_base64url(member_text(jwk, "e"));
  if (!n || !e || n->size() < 256) return nullptr;  // reject keys shorter than 2048 bits
  const Number modulus(BN_bin2bn(octets(*n), static_cast<int>(n->size()), nullptr));
  const Number exponent(BN_bin2bn(octets(*e), static_cast<int>(e->size()), nullptr));
  OSSL_PARAM_BLD* const parts = OSSL_PARAM_BLD_new();
  OSSL_PARAM_BLD_push_BN(parts, OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(parts, OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return make_key("RSA", parts);
}

// Against RFC 7518, some providers write a coordinate as a number: without its leading zeros, or with a sign byte.
std::optional<std::string> ec_coordinate(const json::object& jwk, std::string_view name, size_t bytes) {
  auto number = from_base64url(member_text(jwk, name));
  if (number) number->erase(0, number->find_first_not_of('\0'));
  if (!number || number->size() > bytes) return std::nullopt;
  return std::string(bytes - number->size(), '\0') + *number;
}

std::shared_ptr<EVP_PKEY> ec_key(const json::object& jwk) {
  const std::string curve = member_text(jwk, "crv");
  const size_t bytes = curve == "P-256" ? 32 : curve == "P-384" ? 48 : curve == "P-521" ? 66 : 0;
  const auto x = ec_coordinate(jwk, "x", bytes), y = ec_coordinate(jwk, "y", bytes);
  if (bytes == 0 || !x || !y) return nullptr;
  const std::string point = "\x04" + *x + *y;
  OSSL_PARAM_BLD* const parts = OSSL_PARAM_BLD_new();
  OSSL_PARAM_BLD_push_utf8_string(parts, OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
  OSSL_PARAM_BLD_push_octet_string(parts, OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  return make_key("EC", parts);
}

std::shared_ptr<EVP_PKEY> edwards_key(const json::object& jwk) {
  const std::string curve = member_text(jwk, "crv");
  const auto x = from_base64url(member_text(jwk, "x"));
  if ((curve != "Ed25519" && curve != "Ed448") || !x) return nullptr;
  OSSL_PARAM_BLD* const parts = OSSL_PARAM_BLD_new();
  OSSL_PARAM_BLD_push_octet_string(parts, OSSL_PKEY_PARAM_PUB_KEY, x->data(), x->size());
  return make_key(curve.c_str(), parts);
}

// Converts a JWS ECDSA signature (r and s concatenated) to the ASN.1 form that OpenSSL expects.
std::string to_asn1(std::string_view signature) {
  if (signature.empty() || signature.size() % 2 != 0) return {};
  const size_t half = signature.size() / 2;
  ECDSA_SIG* const pair = ECDSA_SIG_new();
  ECDSA_SIG_set0(pair, BN_bin2bn(octets(signature), static_cast<int>(half), nullptr),
                 BN_bin2bn(octets(signature.substr(half)), static_cast<int>(half), nullptr));
  unsigned char* out = nullptr;
  const int size = i2d_ECDSA_SIG(pair, &out);
  std::string der = size > 0 ? std::string(reinterpret_cast<char*>(out), static_cast<size_t>(size)) : std::string();
  OPENSSL_free(out);
  ECDSA_SIG_free(pair);
  return der;
}

bool signed_by(EVP_PKEY* key, std::string_view algorithm, std::string_view text, std::string_view signature) {
  const std::string_view bits = algorithm.substr(2);
  const EVP_MD* hash = bits == "256"   ? EVP_sha256()
                       : bits == "384" ? EVP_sha384()
                       : bits == "512" ? EVP_sha512()
                                       : nullptr;
  const bool elliptic = algorithm.starts_with("ES"), pss = algorithm.starts_with("PS");
  const int type = EVP_PKEY_get_base_id(key);
  if (algorithm == "EdDSA") {  // takes no separate hash
    if (type != EVP_PKEY_ED25519 && type != EVP_PKEY_ED448) return false;
  } else {
    if (hash == nullptr || (!elliptic && !pss && !algorithm.starts_with("RS"))) return false;
    if (type != (elliptic ? EVP_PKEY_EC : EVP_PKEY_RSA)) return false;
  }
  // RFC 7518, 3.4: each ES algorithm has its curve.
  if (elliptic && EVP_PKEY_get_bits(key) != (bits == "512" ? 521 : EVP_MD_get_size(hash) * 8)) return false;
  const std::string bytes = elliptic ? to_asn1(signature) : std::string(signature);
  EVP_MD_CTX* const context = EVP_MD_CTX_new();
  EVP_PKEY_CTX* options = nullptr;
  bool valid = EVP_DigestVerifyInit(context, &options, hash, nullptr, key) == 1;
  if (valid && pss) {
    valid = EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) == 1 &&
            EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) == 1;
  }
  valid = valid && EVP_DigestVerify(context, octets(bytes), bytes.size(), octets(text), text.size()) == 1;
  EVP_MD_CTX_free(context);
  ERR_clear_error();
  return valid;
}

bool may_have_signed(const KeySet::Key& key, const std::string& id, const std::string& algorithm) {
  return (id.empty() || key.id == id) && (key.algorithm.empty() || key.algorithm == algorithm);
}

Fallible<TokenClaims> claims_of(const json::object& claims, const TokenRules& rules) {
  KZ_TRY(const auto expires, time_claim(claims, "exp"));
  if (!expires) return failure("the token has no exp claim");
  TokenClaims out{std::string(trim(member_text(claims, rules.subject_claim))), *expires};
  if (out.subject.empty()) return failure("the token's claim " + rules.subject_claim + " is missing or empty");
  return out;
}

// The structural checks of jose4j and Kafka, including those on claims that kz does not otherwise use.
Fallible<void> check_form(const TokenParts& token, const TokenRules& rules) {
  // RFC 7515, 4.1.11: kz supports no critical extensions.
  if (token.header.contains("crit"))
    return failure("the token's header crit requires an extension that is not supported");
  const std::string content_type = lower(member_text(token.header, "cty"));
  if (content_type == "jwt" || content_type == "application/jwt") return failure("nested tokens are not supported");
  for (const auto& [object, name] :
       {std::pair(&token.header, "kid"), {&token.claims, "iss"}, {&token.claims, "sub"}, {&token.claims, "jti"}}) {
    const json::value* value = json_member(*object, name);
    if (value && !value->is_null() && !value->is_string())
      return failure(std::string("the token's ") + name + " is not a string");
  }
  const json::value* scope = json_member(token.claims, rules.scope_claim);
  if (!scope || !(scope->is_string() || scope->is_array())) return {};
  KZ_TRY(const auto scopes, list_claim(token.claims, rules.scope_claim));
  std::set<std::string_view> seen;
  for (const std::string& item : scopes) {
    if (!trim(item).empty() && seen.insert(trim(item)).second) continue;
    return failure("the token's claim " + rules.scope_claim + " has an empty or repeated scope");
  }
  return {};
}

}  // namespace

Fallible<KeySet> KeySet::parse(std::string_view text) {
  const auto object = parse_json_object(text, "key set");
  const json::value* list = object ? object->if_contains("keys") : nullptr;
  if (list == nullptr || !list->is_array()) return failure("not a JSON web key set");
  KeySet out;
  for (const json::value& item : list->as_array()) {
    if (!item.is_object()) continue;
    const json::object& jwk = item.as_object();
    const std::string kind = member_text(jwk, "kty"), use = member_text(jwk, "use");
    if (!use.empty() && use != "sig") continue;
    const auto operations = list_claim(jwk, "key_ops").value_or(std::vector<std::string>());
    if (jwk.contains("key_ops") && std::ranges::find(operations, "verify") == operations.end()) continue;
    auto key = kind == "RSA" ? rsa_key(jwk) : kind == "EC" ? ec_key(jwk) : kind == "OKP" ? edwards_key(jwk) : nullptr;
    if (key) out.keys_.push_back({member_text(jwk, "kid"), member_text(jwk, "alg"), std::move(key)});
  }
  if (!out.keys_.empty()) return out;
  return failure("no RSA key of 2048 bits or more and no EC or EdDSA key for signatures found", "", Errc::kNotFound);
}

Fallible<TokenClaims> read_token(std::string_view token, const TokenRules& rules) {
  KZ_TRY(const auto parts, split_token(token));
  return claims_of(parts.claims, rules);
}

bool has_unknown_key_id(std::string_view token, const KeySet& keys) {
  const auto parts = split_token(token);
  const std::string id = parts ? member_text(parts->header, "kid") : "";
  return !id.empty() && std::ranges::find(keys.keys(), id, &KeySet::Key::id) == keys.keys().end();
}

Fallible<TokenClaims> check_token(std::string_view token, const KeySet& keys, const TokenRules& rules, int64_t now_ms) {
  KZ_TRY(const auto parts, split_token(token));
  const std::string algorithm = member_text(parts.header, "alg"), id = member_text(parts.header, "kid");
  const bool valid =
      algorithm.size() == 5 && std::ranges::any_of(keys.keys(), [&](const KeySet::Key& key) {
        return may_have_signed(key, id, algorithm) && signed_by(key.key.get(), algorithm, parts.text, parts.signature);
      });
  if (!valid) return failure("the token is not signed by a known key (alg=" + algorithm + ", kid=" + id + ")");
  KZ_RETURN_IF_ERROR(check_form(parts, rules));
  auto claims = claims_of(parts.claims, rules);
  if (!claims) return claims;
  if (claims->expires_ms + rules.clock_skew_ms <= now_ms) {
    return failure("the token of " + claims->subject + " expired " +
                   std::to_string((now_ms - claims->expires_ms) / 1000) + " s ago");
  }
  KZ_TRY(const auto issued, time_claim(parts.claims, "iat"));
  KZ_TRY(const auto from, time_claim(parts.claims, "nbf"));
  if (!issued) return failure("the token of " + claims->subject + " has no iat claim");
  if (from && *from - rules.clock_skew_ms > now_ms) {
    return failure("the token of " + claims->subject + " is not valid yet by this broker's clock");
  }
  if (claims->expires_ms < std::max(*issued, from.value_or(0))) {
    return failure("the token of " + claims->subject + " expires before it was issued or becomes valid");
  }
  if (!rules.issuer.empty() && member_text(parts.claims, "iss") != rules.issuer) {
    return failure("the token of " + claims->subject + " is not from " + rules.issuer);
  }
  // Reject a token whose `aud` does not list us, even if no audience is configured (RFC 7519, 4.1.3; jose4j's
  // AudValidator).
  const bool check_audience = parts.claims.contains("aud") || !rules.audiences.empty();
  KZ_TRY(const auto audiences, list_claim(parts.claims, "aud"));
  if (check_audience && std::ranges::find_first_of(audiences, rules.audiences) == audiences.end()) {
    return failure("the token of " + claims->subject +
                   " has an audience that does not match sasl.oauthbearer.expected.audience");
  }
  // The session ends when the token expires. Extend a token that is within the clock skew, or its first request would
  // fail.
  if (claims->expires_ms <= now_ms) claims->expires_ms += rules.clock_skew_ms;
  return claims;
}

}  // namespace kz::sasl
