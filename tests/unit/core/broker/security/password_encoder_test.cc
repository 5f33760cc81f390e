// Encryption of dynamic password configs: compatibility with Kafka, storage, and rotation of the secret.
#include "core/broker/security/password_encoder.h"

#include <fstream>

#include "tests/unit/core/broker/member_node.h"

namespace kz::broker::test {
namespace {

constexpr const char* kPasswordKey = "listener.name.plaintext.ssl.keystore.password";

std::string counted_bytes(size_t n) {
  std::string out;
  for (size_t i = 0; i < n; ++i) out += static_cast<char>(i);
  return out;
}
PasswordEncoder encoder_of(std::string secret, PasswordEncoding encoding = {}) {
  auto out = PasswordEncoder::make(std::move(secret), std::move(encoding));
  REQUIRE(out.has_value());
  return std::move(*out);
}

ConfigMap with_secret(const char* secret, const char* old_secret = nullptr) {
  ConfigMap out = kSmall;
  out["password.encoder.secret"] = secret;
  if (old_secret) out["password.encoder.old.secret"] = old_secret;
  return out;
}
std::string stored_password(Node& n) {
  std::string out;
  n.session->get("/config/brokers/7", false, [&](const ZkResult& r) {
    const auto config = zkdata::decode_config(r.data);
    if (config && config->contains(kPasswordKey)) out = config->at(kPasswordKey);
  });
  n.data.reactor.run();
  return out;
}

}  // namespace

TEST_CASE("passwords that Apache's broker has stored are read") {
  std::ifstream file(std::string(KZ_SOURCE_DIR) + "/tests/golden/kafka_config/passwords.txt");
  const PasswordEncoder encoder = encoder_of("encoder-secret");
  int lines = 0;
  for (std::string line; std::getline(file, line); ++lines) {
    CHECK(encoder.decode(line) == "dynamic-p\u00e4ssword");
    CHECK_FALSE(encoder_of("another").decode(line).has_value());
    CHECK_FALSE(encoder.decode(line.substr(10)).has_value());
  }
  CHECK(lines == 3);
}

TEST_CASE("only the secret is needed to decrypt a password, whichever algorithm encrypted it") {
  for (const PasswordEncoding& encoding :
       {PasswordEncoding{}, PasswordEncoding{"PBKDF2WithHmacSHA256", "AES/GCM/NoPadding", 192, 1024}}) {
    for (const std::string& password : {std::string(), std::string("x"), std::string(1000, 'y')}) {
      const std::string encoded = encoder_of("s", encoding).encode(password, counted_bytes);
      CHECK(encoder_of("s").decode(encoded) == password);
      CHECK_FALSE(encoder_of("t").decode(encoded).has_value());
    }
  }
  CHECK_FALSE(encoder_of("s").decode("plain").has_value());
  CHECK_FALSE(PasswordEncoder::make("s", {"PBKDF2WithHmacSHA512", "DES/CBC/PKCS5Padding", 64, 4096}).has_value());
  CHECK_FALSE(PasswordEncoder::make("s", {"Argon2", "AES/CBC/PKCS5Padding", 128, 4096}).has_value());
}

TEST_CASE("a dynamic password is stored encrypted, applied, and hidden from DescribeConfigs") {
  Node n(with_secret("one"));
  const auto alter = [&](std::optional<std::string> value) {
    kafka::IncrementalAlterConfigsRequest request;
    request.resources.push_back({4, "7", {{kPasswordKey, static_cast<int8_t>(value ? 0 : 1), std::move(value)}}});
    return n.call<kafka::IncrementalAlterConfigsResponse>(request).responses.at(0).error_code;
  };
  CHECK(alter("keystore-password") == ErrorCode::kNone);
  const std::string stored = stored_password(n);
  CHECK(encoder_of("one").decode(stored) == "keystore-password");
  CHECK(n.data.broker->configs().listener_value("PLAINTEXT", "ssl.keystore.password") == "keystore-password");
  kafka::DescribeConfigsRequest describe;
  auto& resource = describe.resources.emplace_back();
  resource.resource_type = 4;
  resource.resource_name = "7";
  resource.configuration_keys->push_back(kPasswordKey);
  const auto described = n.call<kafka::DescribeConfigsResponse>(describe);
  CHECK_FALSE(described.results.at(0).configs.at(0).value.has_value());
  CHECK(described.results[0].configs[0].is_sensitive);
  // Another key changes; the password stays as it was stored.
  kafka::IncrementalAlterConfigsRequest other;
  other.resources.push_back({4, "7", {{"log.cleaner.backoff.ms", 0, "5"}}});
  CHECK(n.call<kafka::IncrementalAlterConfigsResponse>(other).responses.at(0).error_code == ErrorCode::kNone);
  CHECK(stored_password(n) == stored);
  CHECK(alter(std::nullopt) == ErrorCode::kNone);
  CHECK(stored_password(n).empty());

  Node without;
  kafka::IncrementalAlterConfigsRequest request;
  request.resources.push_back({4, "7", {{kPasswordKey, 0, "x"}}});
  const auto refused = without.call<kafka::IncrementalAlterConfigsResponse>(request).responses.at(0);
  CHECK(refused.error_code == ErrorCode::kInvalidConfig);
  CHECK(text(refused.error_message).find("Password encoder secret not configured") != std::string::npos);
}

TEST_CASE("passwords encrypted with the old secret are re-encrypted with the new one") {
  const auto config = KafkaConfig::from(with_secret("new", "old"));
  REQUIRE(config.has_value());
  const ConfigPasswords passwords = *ConfigPasswords::make(*config);
  const ConfigMap stored = {{kPasswordKey, encoder_of("old").encode("p", counted_bytes)},
                            {"listener.name.x.ssl.key.password", encoder_of("lost").encode("q", counted_bytes)},
                            {"log.cleaner.backoff.ms", "5"}};
  const auto opened = passwords.open(stored);
  CHECK(opened.old_secret);
  CHECK(opened.config == ConfigMap{{kPasswordKey, "p"}, {"log.cleaner.backoff.ms", "5"}});
  CHECK(opened.unreadable == std::vector<std::string>{"listener.name.x.ssl.key.password"});
  const auto closed = passwords.close(opened.config, stored, counted_bytes);
  REQUIRE(closed.has_value());
  CHECK(encoder_of("new").decode(closed->at(kPasswordKey)) == "p");
  CHECK_FALSE(passwords.open(*closed).old_secret);
  CHECK(without_passwords(*closed).at(kPasswordKey) == "[hidden]");
}

TEST_CASE("a broker that starts with a new secret rewrites its stored passwords") {
  Node n(with_secret("new", "old"));
  n.session->create("/config/brokers/7",
                    zkdata::encode_config({{kPasswordKey, encoder_of("old").encode("p", counted_bytes)}}),
                    ZkMode::kPersistent, [](const ZkResult&) {});
  n.data.reactor.run();
  n.crash_and_restart();
  CHECK(encoder_of("new").decode(stored_password(n)) == "p");
  CHECK(n.data.broker->configs().listener_value("PLAINTEXT", "ssl.keystore.password") == "p");
}

TEST_CASE("a stored password with an unsupported digest cannot be decoded") {
  for (const char* digest : {"MD4", "SHAKE128", "whirlpool"}) {
    std::string stored = encoder_of("s").encode("p", counted_bytes);
    stored.replace(stored.find("SHA512"), 6, digest);
    CHECK_FALSE(encoder_of("s").decode(stored).has_value());
  }
}

TEST_CASE("values of unknown config keys are hidden in the log") {
  CHECK(without_passwords({{"plugin.secret", "s"}, {"retention.ms", "1"}, {"num.io.threads", "2"}}) ==
        ConfigMap{{"plugin.secret", "[hidden]"}, {"retention.ms", "1"}, {"num.io.threads", "2"}});
}

}  // namespace kz::broker::test
