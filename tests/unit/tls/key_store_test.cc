// Key stores that Java wrote (tests/golden/tls, renewed by tests/tools/renew_tls_stores.sh), and settings by ssl.*
// keys.
#include "core/tls/key_store.h"

#include <doctest/doctest.h>
#include <openssl/pem.h>

#include <fstream>
#include <map>

#include "core/tls/jks.h"
#include "core/tls/settings.h"

using namespace kz;
using namespace kz::tls;

namespace {

constexpr const char* kUmlauts = "p\xc3\xa4$$w\xc3\xb6rd1";

std::string golden(const std::string& name) {
  std::ifstream in(std::string(KZ_SOURCE_DIR) + "/tests/golden/tls/" + name, std::ios::binary);
  REQUIRE_MESSAGE(in, name);
  return {std::istreambuf_iterator<char>(in), {}};
}

std::expected<std::vector<KeyEntry>, std::string> read(const std::string& name, const std::string& password) {
  return read_key_store(as_bytes(golden(name)), store_type(name), password);
}

std::expected<Settings, std::string> settings(const std::string& prefix, std::map<std::string, std::string> keys) {
  return read_settings(prefix, [&keys](const std::string& key) {
    const auto it = keys.find(key);
    return it == keys.end() ? std::nullopt : std::optional(it->second);
  });
}

}  // namespace

TEST_CASE("Java's key stores open: JKS, PKCS12 of today and of Java 8") {
  for (const auto& [name, password] : {std::pair<std::string, std::string>{"key.jks", kUmlauts},
                                       {"key.p12", "changeit"},
                                       {"legacy.p12", "changeit"}}) {
    CAPTURE(name);
    const auto store = read(name, password);
    REQUIRE_MESSAGE(store, store.error());
    REQUIRE(store->size() == 1);
    REQUIRE(store->front().chain.size() == 1);
    CHECK(X509_check_private_key(store->front().chain[0].get(), store->front().key.get()) == 1);
    CHECK(read_trust_store(as_bytes(golden(name)), "JKS", password).value().size() == 1);
  }
  for (const char* name : {"trust.jks", "trust.p12"}) {
    CAPTURE(name);
    CHECK(read(name, "changeit").value().empty());
    CHECK(read_trust_store(as_bytes(golden(name)), "JKS", "changeit").value().size() == 1);
    CHECK(read_trust_store(as_bytes(golden(name)), "JKS", "guess").error().contains("the password is wrong"));
  }
  CHECK(read_trust_store(as_bytes(golden("trust.jks")), "JKS", "").value().size() == 1);
  CHECK(read_trust_store(as_bytes(golden("trust.p12")), "JKS", "").error().ends_with("it needs its password"));
  // As Java: either type opens files of both.
  CHECK(read_key_store(as_bytes(golden("key.p12")), "JKS", "changeit"));
  // Unlike Java's: PEM too, which a type that was left out does not name.
  const auto trusted = read_trust_store(as_bytes(golden("trust.p12")), "PKCS12", "changeit");
  BIO* const text = BIO_new(BIO_s_mem());
  PEM_write_bio_X509(text, trusted->front().get());
  char* data = nullptr;
  const auto size = static_cast<size_t>(BIO_get_mem_data(text, &data));
  const auto pem = read_trust_store(as_bytes(std::string_view(data, size)), "JKS", "");
  REQUIRE_MESSAGE(pem, pem.error());
  CHECK(pem->size() == 1);
  // What a properties file makes of continued lines.
  std::string one_line(data, size);
  std::ranges::replace(one_line, '\n', ' ');
  CHECK(read_trust_store(as_bytes(one_line + one_line), "PEM", "").value().size() == 2);
  CHECK(read_trust_store(as_bytes(one_line + "-----BEGIN CERTIFICATE----- AAAA -----END CERTIFICATE-----"), "PEM", "")
            .error() == "PEM certificate number 2 is malformed");
  BIO_free(text);
}

TEST_CASE("A wrong password and a damaged store are told from each other") {
  CHECK(read("key.jks", "changeit").error() == "JKS key store: the password is wrong or the file was changed");
  CHECK(read("key.p12", "").error() == "PKCS12 key store: the password is wrong");
  CHECK(read_key_store(as_bytes(golden("key.p12")), "PKCS12", "changeit", "guess").error().contains("key's password"));
  CHECK(read_key_store(as_bytes("no store"), "JKS", "").error() == "neither a PKCS12 nor a JKS key store");
  CHECK(read_key_store(as_bytes("no store"), "PEM", "").error() == "no PEM certificate in it");
  const std::string whole = golden("key.jks");
  for (size_t size = 0; size < whole.size(); ++size) {
    CHECK(!read_jks(as_bytes(std::string_view(whole).substr(0, size)), kUmlauts));
  }
  for (size_t i = 0; i < whole.size(); ++i) {
    std::string other = whole;
    other[i] = static_cast<char>(other[i] ^ 1);
    CHECK(!read_jks(as_bytes(other), kUmlauts));
  }
}

TEST_CASE("ssl.* keys become settings, with Java's defaults") {
  const auto none = settings("ssl.", {});
  REQUIRE(none);
  CHECK(none->protocol == "TLSv1.2");
  CHECK(none->client_auth == ClientAuth::kNeed);
  CHECK(none->verify_server_name);
  CHECK(!none->verify_client_name);
  CHECK(none->detection_timeout == ms(5000));
  const auto quorum = settings("ssl.quorum.", {{"ssl.quorum.keyStore.location", "/k.jks"},
                                               {"ssl.quorum.keyStore.type", "pkcs12"},
                                               {"ssl.quorum.enabledProtocols", "TLSv1.2, TLSv1.3"},
                                               {"ssl.quorum.clientAuth", "want"},
                                               {"ssl.keyStore.location", "/other.jks"}});
  REQUIRE(quorum);
  CHECK(quorum->key_store.location == "/k.jks");
  CHECK(quorum->key_store.type == "PKCS12");
  CHECK(quorum->enabled_protocols == std::vector<std::string>{"TLSv1.2", "TLSv1.3"});
  CHECK(quorum->client_auth == ClientAuth::kWant);
  CHECK(quorum->verify_client_name);
  CHECK(settings("ssl.", {{"ssl.ocsp", "true"}}).error().starts_with("ssl.ocsp=true: kz does not check"));
  CHECK(settings("ssl.", {{"ssl.clientHostnameVerification", "true"}})->verify_client_name);
  CHECK(!settings("ssl.quorum.", {{"ssl.quorum.hostnameVerification", "false"}})->verify_client_name);
  CHECK(settings("ssl.", {{"ssl.clientAuth", "maybe"}}).error() == "ssl.clientAuth=maybe: it is none, want or need");
  CHECK(settings("ssl.", {{"ssl.trustStore.type", "bcfks"}}).error() ==
        "ssl.trustStore.type=BCFKS: not a type that kz reads; it is JKS, PKCS12 or PEM");
}

TEST_CASE("ssl.client.auth: blanks around it do not count, and no other word lets everybody in") {
  const auto with = [](const std::string& value) {
    return read_kafka_settings("", [&value](const std::string& key) {
      return key == "ssl.client.auth" ? std::optional(value) : std::nullopt;
    });
  };
  REQUIRE(with("required "));
  CHECK(with("required ")->client_auth == ClientAuth::kNeed);
  CHECK(with("requested")->client_auth == ClientAuth::kWant);
  CHECK(with("none")->client_auth == ClientAuth::kNone);
  for (const std::string word : {"REQUIRED", "require", "true"}) {
    const auto refused = with(word);
    REQUIRE_FALSE(refused);
    CHECK(refused.error() == "ssl.client.auth=" + word + ": it is none, requested or required");
  }
}
