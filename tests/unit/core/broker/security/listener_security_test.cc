// A listener's security settings and their validation.
#include "core/broker/security/listener_security.h"

#include <doctest/doctest.h>

#include "tests/unit/failure_text.h"

namespace kz::broker::test {

TEST_CASE("per-listener configs are dynamic even if the broker-wide key is read-only, and values are trimmed") {
  BrokerConfigs configs(
      ConfigMap{{"sasl.enabled.mechanisms", "OAUTHBEARER"}, {"sasl.oauthbearer.jwks.endpoint.url", "file:///keys "}});
  const ConfigMap own{{"listener.name.in.oauthbearer.sasl.oauthbearer.expected.issuer", "us "},
                      {"listener.name.in.connections.max.reauth.ms", "7"},
                      {"listener.name.in.sasl.server.max.receive.size", "9000"}};
  REQUIRE(BrokerConfigs::validate_dynamic(own, true));
  CHECK(configs.set_dynamic(true, own).empty());
  const ListenerSecurity in = listener_security(configs, {}, {"IN", "SASL_PLAINTEXT", "", 1}).value();
  CHECK(in.issuer.value().keys_url == "file:///keys");
  CHECK(in.issuer.value().rules.issuer == "us");
  CHECK(in.mechanisms.at(0).max_reauth_ms == 7);
  CHECK(in.login_bytes_max == 9000);
  CHECK(configs.set_dynamic(true, {{"connections.max.reauth.ms", "7"}}).size() == 1);
}

TEST_CASE("a PLAINTEXT listener rejects a custom principal builder but ignores SASL classes") {
  const auto with = [](const char* key) {
    return check_listener_security(BrokerConfigs(ConfigMap{{key, "my.Own"}}), {});
  };
  CHECK(failure_text(with("principal.builder.class")).starts_with("principal.builder.class=my.Own: Java classes"));
  CHECK(with("sasl.login.class"));
}

TEST_CASE("a listener with its own JAAS section does not inherit users from KafkaServer") {
  const BrokerConfigs configs(ConfigMap{{"sasl.enabled.mechanisms", "PLAIN"}});
  const auto jaas = zk::parse_jaas(
      "KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_a=\"b\"; }; "
      "out.KafkaServer { org.apache.kafka.common.security.scram.ScramLoginModule required; };");
  REQUIRE(jaas);
  const ListenerSecurity in = listener_security(configs, *jaas, {"IN", "SASL_PLAINTEXT", "", 1}).value();
  CHECK(in.mechanisms.at(0).login.options.contains("user_a"));
  const ListenerSecurity out = listener_security(configs, *jaas, {"OUT", "SASL_PLAINTEXT", "", 2}).value();
  CHECK(out.mechanisms.at(0).login.options.empty());
}

}  // namespace kz::broker::test
