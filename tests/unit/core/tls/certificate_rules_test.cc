// Tests a few chains on which OpenSSL and Java disagree. tests/interop/test_certificate_chains.py has the whole matrix.
#include "core/tls/certificate_rules.h"

#include <doctest/doctest.h>
#include <openssl/x509v3.h>

#include "core/tls/key_store.h"

namespace kz::tls {
namespace {

struct KeyHolder {
  PrivateKey key{EVP_EC_gen("P-256")};
  Certificate certificate{X509_new()};
};

using Extensions = std::initializer_list<std::pair<const char*, const char*>>;
constexpr std::pair kIsCa{"basicConstraints", "critical,CA:TRUE"};
constexpr std::pair kServersOnly{"extendedKeyUsage", "serverAuth"};

// Without an issuer, the certificate is self-signed.
KeyHolder certify(const char* name, const KeyHolder* issuer, Extensions extensions = {}, long valid_seconds = 3600) {
  KeyHolder out;
  if (issuer == nullptr) issuer = &out;
  X509* const c = out.certificate.get();
  X509_set_version(c, X509_VERSION_3);
  X509_gmtime_adj(X509_getm_notBefore(c), -7200);
  X509_gmtime_adj(X509_getm_notAfter(c), valid_seconds);
  X509_set_pubkey(c, out.key.get());
  X509_NAME_add_entry_by_txt(X509_get_subject_name(c), "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(name), -1, -1, 0);
  X509_set_issuer_name(c, X509_get_subject_name(issuer->certificate.get()));
  for (const auto& [key, value] : extensions) {
    X509_EXTENSION* const extension = X509V3_EXT_nconf(nullptr, nullptr, key, value);
    REQUIRE(extension);
    X509_add_ext(c, extension, -1);
    X509_EXTENSION_free(extension);
  }
  REQUIRE(X509_sign(c, issuer->key.get(), EVP_sha256()) > 0);
  return out;
}

// Returns a server's verdict on a client that presents `chain`.
int client_verdict(const std::vector<const KeyHolder*>& chain, const std::vector<const KeyHolder*>& trusted) {
  const std::unique_ptr<X509_STORE, Freed<X509_STORE_free>> store(X509_STORE_new());
  for (const KeyHolder* holder : trusted) X509_STORE_add_cert(store.get(), holder->certificate.get());
  X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN);
  use_java_path_building(store.get());

  STACK_OF(X509)* const presented = sk_X509_new_null();
  for (const KeyHolder* holder : chain) sk_X509_push(presented, holder->certificate.get());
  const std::unique_ptr<X509_STORE_CTX, Freed<X509_STORE_CTX_free>> context(X509_STORE_CTX_new());
  X509_STORE_CTX_init(context.get(), store.get(), chain[0]->certificate.get(), presented);
  X509_STORE_CTX_set_default(context.get(), "ssl_client");
  X509_STORE_CTX_set_verify_cb(context.get(), [](int accepted, X509_STORE_CTX* current) -> int {
    return apply_java_rules(accepted == 1, current, PeerUsage::kClient);
  });
  const bool accepted = X509_verify_cert(context.get()) == 1;
  sk_X509_free(presented);
  const int error = X509_STORE_CTX_get_error(context.get());
  CHECK(accepted == (error == X509_V_OK));
  return error;
}

}  // namespace

TEST_CASE("a trusted certificate without basic constraints cannot sign others") {
  for (const auto& mark : {std::pair{"keyUsage", "digitalSignature,keyCertSign"}, std::pair{"nsCertType", "sslCA"}}) {
    const KeyHolder alice = certify("alice", nullptr, {mark});
    const KeyHolder admin = certify("admin", &alice), namesake = certify("alice", &alice);
    CHECK(client_verdict({&alice}, {&alice}) == X509_V_OK);
    CHECK(client_verdict({&admin}, {&alice}) == X509_V_ERR_INVALID_CA);
    CHECK(client_verdict({&namesake}, {&alice}) != X509_V_OK);
  }
}

TEST_CASE("a peer's certificate in the trust store needs only valid dates") {
  const KeyHolder ca = certify("ca", nullptr, {kIsCa});
  const KeyHolder server = certify("server", &ca, {kServersOnly}), late = certify("late", &ca, {}, -60);
  CHECK(client_verdict({&server}, {&ca}) == X509_V_ERR_INVALID_PURPOSE);
  CHECK(client_verdict({&server}, {&ca, &server}) == X509_V_OK);
  CHECK(client_verdict({&server, &ca}, {&server}) == X509_V_OK);
  CHECK(client_verdict({&late, &ca}, {&late}) == X509_V_ERR_CERT_HAS_EXPIRED);
}

TEST_CASE("the usages of issuers are ignored, and so is the path length of a trust anchor") {
  const KeyHolder root = certify("root", nullptr, {kIsCa});
  const KeyHolder upper = certify("upper", &root, {{"basicConstraints", "CA:TRUE,pathlen:0"}, kServersOnly});
  const KeyHolder lower = certify("lower", &upper, {kIsCa, kServersOnly}), client = certify("client", &lower);
  CHECK(client_verdict({&client, &lower, &upper}, {&upper}) == X509_V_OK);
  CHECK(client_verdict({&client, &lower, &upper}, {&root}) == X509_V_ERR_PATH_LENGTH_EXCEEDED);
}

TEST_CASE("the signature decides among certificates of one name") {
  const KeyHolder old = certify("ca", nullptr, {kIsCa}), renewed = certify("ca", nullptr, {kIsCa});
  const KeyHolder forged = certify("ca", nullptr, {kIsCa});
  for (const char* name : {"client", "ca"}) {
    for (const KeyHolder* issuer : {&old, &renewed, &forged}) {
      const KeyHolder client = certify(name, issuer);
      CHECK((client_verdict({&client}, {&old, &renewed}) == X509_V_OK) == (issuer != &forged));
    }
  }
}

}  // namespace kz::tls
