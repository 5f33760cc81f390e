// Option parsing of kz configs, and the credentials that it generates.
#include "cmd/kafka/configs/configs.h"

#include <doctest/doctest.h>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/configs/stored_secrets.h"
#include "tests/unit/cmd/printed.h"

namespace kz::cmd {
namespace {

std::expected<ConfigRequest, ToolError> config_request(std::vector<std::string> args) {
  args.insert(args.begin(), {"--bootstrap-server", "b:1"});
  const auto outcome = parse_command_line(kConfigsCommand, args);
  REQUIRE(outcome.errors.empty());
  std::expected<ConfigRequest, ToolError> request;
  printed([&](Output& out) { request = read_config_request(outcome.parsed, args, out); });
  return request;
}
std::string config_error_of(std::vector<std::string> args) { return config_request(std::move(args)).error().message; }

using Configs = std::map<std::string, std::string>;

TEST_CASE("--add-config accepts brackets around values with commas") {
  CHECK(read_added_configs("a=1,b=[x,y], c = ") == Configs{{"a", "1"}, {"b", "x,y"}, {"c", ""}});
  CHECK(read_added_configs("SCRAM-SHA-256=[iterations=8192,password=a=b]") ==
        Configs{{"SCRAM-SHA-256", "iterations=8192,password=a=b"}});
  CHECK(!read_added_configs("a"));
  CHECK(!read_added_configs("a=b=c"));
}

TEST_CASE("names and defaults keep their order") {
  const auto r =
      config_request({"--alter", "--entity-type", "users", "--entity-default", "--entity-type", "clients",
                      "--entity-name", "app", "--add-config", "producer_byte_rate=1", "--delete-config", "a,b"});
  REQUIRE(r);
  CHECK(r->types == std::vector<std::string>{"users", "clients"});
  CHECK(r->names == std::vector<std::string>{"", "app"});
  CHECK(r->remove == std::vector<std::string>{"a", "b"});
  CHECK(config_request({"--describe", "--broker-defaults"})->names == std::vector<std::string>{""});
}

TEST_CASE("configs: invalid options are rejected") {
  CHECK(config_error_of({"--describe"}) == "At least one entity type must be specified");
  CHECK(config_error_of({"--describe", "--entity-type", "x"}) ==
        "Invalid entity type x, the entity type must be one of topics, clients, users, brokers, ips, broker-loggers, "
        "client-metrics with a --bootstrap-server or --bootstrap-controller argument");
  CHECK(config_error_of({"--alter", "--topic", "t"}).starts_with("At least one of --add-config"));
  CHECK(config_error_of({"--alter", "--entity-type", "topics", "--add-config", "a=b"}) ==
        "an entity name must be specified with --alter of topics");
  CHECK(config_error_of({"--describe", "--broker", "x"}) ==
        "The entity name for brokers must be a valid integer broker id, but it is: x");
}

TEST_CASE("a dry run says what would change, without secrets") {
  const auto planned = [](std::vector<std::string> args, const Configs& now) {
    args.insert(args.begin(), {"--alter", "--dry-run"});
    return planned_changes(*config_request(std::move(args)), now);
  };
  CHECK(planned({"--topic", "t", "--add-config", "a=1,b=2", "--delete-config", "c"}, {{"a", "0"}, {"c", "3"}}) ==
        "change topic t: a=1 (currently 0), b=2, c deleted (currently 3)");
  CHECK(planned({"--broker-defaults", "--add-config", "ssl.key.password=x"}, {}) ==
        "change the defaults for brokers: ssl.key.password");
  CHECK(planned({"--user", "u", "--client", "c", "--add-config", "producer_byte_rate=1"}, {}).starts_with("change "));
  CHECK(planned({"--user", "u", "--add-config", "SCRAM-SHA-256=[password=x]"}, {}) == "change user u: SCRAM-SHA-256");
}

TEST_CASE("SCRAM passwords are parsed with their iteration count") {
  CHECK(read_scram_password("SCRAM-SHA-256", "iterations=8192,password=a,b")->password == "a,b");
  CHECK(!read_scram_password("SCRAM-SHA-256", "iterations=1,password=a"));
  CHECK(!read_scram_password("SCRAM-SHA-256", "secret"));
}

TEST_CASE("an encrypted password includes its encryption parameters") {
  const auto text = encrypted_password("secret", {{"password.encoder.secret", "s"}});
  REQUIRE(text);
  CHECK(text->starts_with(
      "keyFactoryAlgorithm:PBKDF2WithHmacSHA512,cipherAlgorithm:AES/CBC/PKCS5Padding,keyLength:128,"));
  CHECK(text->find(",passwordLength:6,") != std::string::npos);
  CHECK(!encrypted_password("secret", {{"password.encoder.secret", "s"}, {"password.encoder.key.length", "7"}}));
}

}  // namespace
}  // namespace kz::cmd
