// Tests JWT validation (keys, claims and expiry) and the OAUTHBEARER exchange.
// Source: RFC 7515, RFC 7628; ValidatorAccessTokenValidator.java @ 3.4.0.
#include "core/sasl/jwt.h"

#include <doctest/doctest.h>
#include <openssl/ec.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>

#include "core/bytes/base64.h"
#include "core/sasl/oauth.h"
#include "core/sasl/unsecured_token.h"

namespace kz::sasl {
namespace {

constexpr int64_t kNow = 1'700'000'000'000;

std::string url64(std::string_view bytes) {
  std::string out = to_base64(bytes);
  while (out.ends_with('=')) out.pop_back();
  for (char& c : out) c = c == '+' ? '-' : c == '/' ? '_' : c;
  return out;
}

// Issues tokens that are signed with ES256.
struct Issuer {
  EVP_PKEY* key = EVP_EC_gen("P-256");
  ~Issuer() { EVP_PKEY_free(key); }

  std::string keys(const std::string& id) const {
    unsigned char* point = nullptr;
    const size_t size = EVP_PKEY_get1_encoded_public_key(key, &point);
    const std::string text(reinterpret_cast<char*>(point), size);
    OPENSSL_free(point);
    REQUIRE(size == 65);
    return R"({"keys":[{"kty":"oct","k":"x"},{"kty":"EC","crv":"P-256","use":"sig","kid":")" + id + R"(","x":")" +
           url64(text.substr(1, 32)) + R"(","y":")" + url64(text.substr(33)) + R"("}]})";
  }
  std::string token(const std::string& claims, const std::string& id = "k1") const {
    const std::string text = url64(R"({"alg":"ES256","kid":")" + id + R"("})") + "." + url64(claims);
    EVP_MD_CTX* const context = EVP_MD_CTX_new();
    unsigned char der[80];
    size_t size = sizeof der;
    REQUIRE(EVP_DigestSignInit(context, nullptr, EVP_sha256(), nullptr, key) == 1);
    REQUIRE(EVP_DigestSign(context, der, &size, reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1);
    EVP_MD_CTX_free(context);
    const unsigned char* at = der;
    ECDSA_SIG* const pair = d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(size));
    std::string signature(64, '\0');
    auto* const out = reinterpret_cast<unsigned char*>(signature.data());
    BN_bn2binpad(ECDSA_SIG_get0_r(pair), out, 32);
    BN_bn2binpad(ECDSA_SIG_get0_s(pair), out + 32, 32);
    ECDSA_SIG_free(pair);
    return text + "." + url64(signature);
  }
};

const std::string kClaims =
    R"({"sub":"alice","iss":"https://idp","aud":["kafka","x"],"iat":1699999000,"exp":1700000100})";

TEST_CASE("an EC coordinate may lack its leading zero, or have a sign byte") {
  for (bool found = false; !found;) {
    const Issuer issuer;
    const std::string keys = issuer.keys("k1");
    constexpr size_t kCoordinateCharacters = 43;
    const size_t at = keys.find(R"("x":")") + 5;
    const std::string x = from_base64url(keys.substr(at, kCoordinateCharacters)).value();
    found = x[0] == 0;
    if (!found) continue;
    const auto with_x = [&](const std::string& bytes) {
      return KeySet::parse(std::string(keys).replace(at, kCoordinateCharacters, url64(bytes)));
    };
    for (const std::string& bytes : {x.substr(1), '\0' + x}) {
      CHECK(check_token(issuer.token(kClaims), with_x(bytes).value(), {"", {"kafka"}}, kNow)->subject == "alice");
    }
    CHECK_FALSE(with_x('\1' + x));
  }
}

TEST_CASE("a token is accepted if a known key signed it and its claims are valid") {
  const Issuer issuer, untrusted;
  const auto keys = KeySet::parse(issuer.keys("k1"));
  REQUIRE(keys);
  const TokenRules usual{"", {"kafka"}, 30'000, "sub"};
  const auto problem = [&](const std::string& token, const TokenRules& rules, int64_t now = kNow) {
    const auto claims = check_token(token, *keys, rules, now);
    return claims ? "" : claims.error().text();
  };
  const std::string token = issuer.token(kClaims);
  CHECK(problem(token, usual).empty());
  CHECK(check_token(token, *keys, usual, kNow)->subject == "alice");
  CHECK(check_token(token, *keys, usual, kNow)->expires_ms == 1'700'000'100'000);
  TokenRules rules{"https://idp", {"kafka"}, 30'000, "sub"};
  CHECK(problem(token, rules).empty());
  rules.audiences = {"y"};
  CHECK(problem(token, rules) ==
        "the token of alice has an audience that does not match sasl.oauthbearer.expected.audience");
  CHECK(problem(token, {}).starts_with("the token of alice has an audience that does not match"));
  CHECK(problem(issuer.token(R"({"sub":"a","iat":1699999000,"exp":1700000100})"), {}).empty());
  rules.issuer = "https://other";
  CHECK(problem(token, rules) == "the token of alice is not from https://other");
  CHECK(problem(token, usual, kNow + 129'000).empty());
  CHECK(problem(token, usual, kNow + 131'000) == "the token of alice expired 31 s ago");
  CHECK(problem(untrusted.token(kClaims), usual) == "the token is not signed by a known key (alg=ES256, kid=k1)");
  CHECK(problem(issuer.token(kClaims, "k2"), usual) == "the token is not signed by a known key (alg=ES256, kid=k2)");
  CHECK(has_unknown_key_id(issuer.token(kClaims, "k2"), *keys));
  CHECK_FALSE(has_unknown_key_id(untrusted.token(kClaims), *keys));
  CHECK_FALSE(has_unknown_key_id("a.b", *keys));
  CHECK(problem(url64(R"({"alg":"none"})") + "." + url64(kClaims) + ".", usual)
            .starts_with("the token is not signed by a known key"));
  std::string changed = token;
  changed[token.find('.') + 5] ^= 1;
  CHECK_FALSE(problem(changed, usual).empty());
  CHECK(problem("a.b", usual) == "the token is not a well-formed JSON web token");
  CHECK(problem(issuer.token(R"({"sub":"a"})"), usual) == "the token has no exp claim");
}

TEST_CASE("a signed token with a malformed claim is rejected") {
  const Issuer issuer;
  const auto problem = [&](const std::string& more, const std::string& key_id = "k1") {
    const auto claims = check_token(issuer.token(R"({"sub":"a","iat":1699999000,"exp":1700000100)" + more + "}"),
                                    KeySet::parse(issuer.keys(key_id)).value(), {}, kNow);
    return claims ? "" : claims.error().text();
  };
  CHECK(problem(R"(,"x":{"sub":"\":{"})").empty());
  CHECK(problem(R"(,"nbf":"1")") == "the token's claim nbf is not a number of seconds since 1970");
  CHECK(problem(R"(,"nbf":1700000000000)") == "the token's claim nbf is not a number of seconds since 1970");
  CHECK(problem(R"(,"sub":"b")") == "a header or a claim occurs twice in the token");
  CHECK(problem("", "").starts_with("the token is not signed by a known key"));
  CHECK(problem("", R"(k1","alg":"ES384)").starts_with("the token is not signed by a known key"));
}

TEST_CASE("an unsecured token carries the claims of the login module, and the client sends extensions") {
  const LoginOptions options{{"unsecuredLoginStringClaim_sub", "a"},
                             {"unsecuredLoginListClaim_scope", "|r|w"},
                             {"unsecuredLoginLifetimeSeconds", "10"},
                             {"unsecuredValidatorRequiredScope", "w r"}};
  const std::string token = make_unsecured_token(options, kNow).value();
  const UnsecuredTokenRules rules = unsecured_token_rules(options).value();
  CHECK(check_unsecured_token(token, rules, kNow + 9'999).value().subject == "a");
  CHECK_FALSE(check_unsecured_token(token, rules, kNow + 10'000));
  CHECK_FALSE(make_unsecured_token({{"unsecuredLoginStringClaim_name", "a"}}, kNow));
  CHECK(OauthClient("t", {{"k", "v"}}).step("").token == "n,,\1auth=Bearer t\1k=v\1\1");
}

TEST_CASE("OAUTHBEARER: a rejected token gets an error response, which the client acknowledges") {
  const auto check = [](std::string_view token) -> Fallible<TokenClaims> {
    if (token != "good") return failure("bad");
    return TokenClaims{"alice", 5};
  };
  const auto run = [&](const std::string& token) {
    OauthServer server(check);
    OauthClient client(token);
    Step step = server.step(client.step("").token);
    if (step.kind == Step::Kind::kContinue) step = server.step(client.step(step.token).token);
    return std::pair(std::move(step), server.identity().user);
  };
  CHECK(run("good").first.kind == Step::Kind::kDone);
  CHECK(run("good").second == "alice");
  CHECK(run("other").first.why == "bad");
  CHECK(run("other").first.client_message == R"({"status":"invalid_token"})");
  CHECK(OauthServer(check)
            .step("n,a=bob,\x01"
                  "auth=Bearer good\x01\x01")
            .kind == Step::Kind::kFailed);
  for (const char* broken : {"", "n,", "n,,", "y,,\x01", "n,,\x01\x01"}) {
    CHECK(OauthServer(check).step(broken).kind == Step::Kind::kFailed);
  }
}

}  // namespace
}  // namespace kz::sasl
