// Shell completion of values. tests/e2e/tools/test_completion.py covers values that come from a cluster.
#include "cmd/complete.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <fstream>

namespace kz::cmd {

using Words = std::vector<std::string>;

TEST_CASE("choices and keys are offered without a cluster") {
  CHECK(complete_word({"topics", "--list", "-o", "j"}) == Words{"json", "jsonl"});
  CHECK(complete_word({"topics", "--output=y"}) == Words{"yaml"});
  CHECK(complete_word({"kafka-configs.sh", "--entity-type", "b"}) == Words{"broker-loggers", "brokers"});
  CHECK(complete_word({"configs", "--topic", "t", "--delete-config", "retention.ms,retention.b"}) ==
        Words{"retention.ms,retention.bytes"});
  CHECK(complete_word({"configs", "--broker", "0", "--add-config", "num.network"}) == Words{"num.network.threads"});
  CHECK(complete_word({"configs", "--entity-type", "brokers", "--entity-name", "0", "--add-config", "num.network"}) ==
        Words{"num.network.threads"});
  CHECK(complete_word({"configs", "--bootstrap-server", "broker1:9092", "--topic", "t", "--add-config",
                       "retention.m"}) == Words{"retention.ms"});
  CHECK(complete_word({"configs", "--client", "app", "--add-config", "prod"}) == Words{"producer_byte_rate"});
  CHECK(complete_word({"dev", "--config", ""}).empty());  // a file
  CHECK(complete_word({"config", "explain", "tickT"}) == Words{"tickTime"});
  CHECK(complete_word({"config", ""}) == Words{"explain", "get", "set", "unset"});
  CHECK(complete_word({"deploy", "certs", "r"}) == Words{"renew", "rotate-ca"});
  CHECK(complete_word({"leader-election", "--election-type", ""}) == Words{"preferred", "unclean"});
  CHECK(complete_word({"acls", "--operation", "Describe"}) == Words{"Describe", "DescribeConfigs", "DescribeTokens"});
  CHECK(complete_word({"config", "explain", "ssl.quorum.trustStore.l"}) == Words{"ssl.quorum.trustStore.location"});
  CHECK(complete_word({"config", "explain", "server."}).empty());  // no key has a star in its name
  CHECK(complete_word({"transactions", "--bootstrap-server", "h:1", "de"}) == Words{"describe", "describe-producers"});
  CHECK(complete_word({"transactions", "list", ""}).empty());
  CHECK(complete_word({"topics", "list", ""}).empty());
  CHECK(complete_word({"nosuch", ""}).empty());
}

TEST_CASE("servers of kz.toml are offered") {
  const std::string path = "/tmp/kz-complete-test-" + std::to_string(getpid()) + ".toml";
  std::ofstream(path) << "[contexts.a]\nbootstrap-server = 'localhost:9092'\n"
                         "[contexts.b]\nbootstrap-server = 'kafka1:9092'\nzookeeper = 'zk1:2181'\n";
  setenv("KZ_CONFIG", path.c_str(), 1);
  CHECK(complete_word({"topics", "--bootstrap-server", ""}) == Words{"kafka1:9092", "localhost:9092"});
  CHECK(complete_word({"topics", "--bootstrap-server", "localhost:90"}) == Words{"localhost:9092"});
  CHECK(complete_word({"zk-cli", "-server", "z"}) == Words{"zk1:2181"});
  unsetenv("KZ_CONFIG");
  std::remove(path.c_str());
}

TEST_CASE("files are offered to options that take one, and to no others") {
  const auto no_file = [](const char* command, std::string_view option) {
    const Command& c = *find_command(command);
    const auto found =
        std::find_if(c.options.begin(), c.options.end(), [&](const Option& o) { return option == o.name; });
    return takes_no_file(c, *found);
  };
  CHECK(no_file("topics", "topic"));
  CHECK(no_file("topics", "partitions"));
  CHECK(no_file("topics", "output"));
  CHECK(no_file("acls", "operation"));
  CHECK_FALSE(no_file("topics", "command-config"));
  CHECK_FALSE(no_file("dev", "config"));
  CHECK_FALSE(no_file("delete-records", "offset-json-file"));
}

TEST_CASE("options are not offered where a value is expected") {
  CHECK(is_option_value({"reassign-partitions", "--reassignment-json-file", ""}));
  CHECK(is_option_value({"topics", "--create", "--partitions", ""}));
  CHECK_FALSE(is_option_value({"topics", "--create", ""}));
  CHECK_FALSE(is_option_value({"console-producer", "--compression-codec", ""}));  // its value is optional
  CHECK_FALSE(is_option_value({"topics"}));
}

}  // namespace kz::cmd
