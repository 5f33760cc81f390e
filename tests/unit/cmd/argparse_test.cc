// Command lines of the tools that Kafka parses with argparse4j 0.7.0. The expected texts are argparse4j's.
#include <doctest/doctest.h>

#include "cmd/cli/argparse.h"
#include "cmd/kafka/records/producer_perf.h"

namespace kz::cmd {
namespace {

constexpr const char* kUsage =
    "usage: producer-performance [-h] --topic TOPIC --num-records NUM-RECORDS\n"
    "                            [--payload-delimiter PAYLOAD-DELIMITER]\n"
    "                            --throughput THROUGHPUT\n"
    "                            [--producer-props PROP-NAME=PROP-VALUE [PROP-NAME=PROP-VALUE ...]]\n"
    "                            [--producer.config CONFIG-FILE]\n"
    "                            [--print-metrics]\n"
    "                            [--transactional-id TRANSACTIONAL-ID]\n"
    "                            [--transaction-duration-ms TRANSACTION-DURATION]\n"
    "                            (--record-size RECORD-SIZE |\n"
    "                            --payload-file PAYLOAD-FILE |\n"
    "                            --payload-monotonic)\n";

std::string error_of(const Command& command, const std::vector<std::string>& args) {
  const ParseOutcome outcome = parse_argparse(command, args, {});
  if (outcome.errors.empty()) return "none";
  const std::string text = argparse_error(command, outcome.errors[0]);
  return text.substr(text.find("error: "));
}

constexpr Option kTwoLevels[] = {
    {.name = "bootstrap-server", .kind = ArgKind::kString, .metavar = "HOSTS", .required = true},
    {.name = "topic", .kind = ArgKind::kString, .metavar = "TOPIC", .short_name = 't', .of_sub = "describe"},
    {.name = "id", .kind = ArgKind::kInt, .metavar = "ID", .required = true, .of_sub = "describe|abort"},
};
const Command kWithSubCommands{.name = "x",
                               .aliases = {},
                               .summary = "",
                               .synopsis = "",
                               .description = "",
                               .options = kTwoLevels,
                               .grammar = Grammar::kArgparse,
                               .run = nullptr,
                               .program = "x.sh",
                               .sub_commands = "list|describe|abort"};

}  // namespace

TEST_CASE("usage and errors of argparse4j, blanks included") {
  const Command& perf = kProducerPerfTestCommand;
  CHECK(argparse_usage(perf) == kUsage);
  CHECK(error_of(perf, {"--topic", "t"}) == "error: argument --throughput is required\n");
  CHECK(error_of(perf, {"--topic"}) == "error: argument --topic: expected one argument\n");
  CHECK(error_of(perf, {"foo", "bar"}) == "error: unrecognized arguments: 'foo bar'\n");
  CHECK(error_of(perf, {"--tpic", "t"}) == "error: unrecognized arguments: '--tpic'\n\nDid you mean:\n\t--topic\n");
  CHECK(error_of(perf, {"--record-size", "abc"}) ==
        "error:  argument  --record-size:  could  not  convert\n'abc' to Integer (For input string: \"abc\")\n");
  CHECK(error_of(perf, {"--record-size", "1", "--payload-file", "f"}) ==
        "error:  argument  --payload-file:  not  allowed  with\nargument --record-size\n");
  CHECK(error_of(perf, {"--topic", "t", "--num-records", "1", "--throughput", "-1"}) ==
        "error: one of  the arguments --record-size --payload-\nfile --payload-monotonic is required\n");
}

TEST_CASE("argparse: multiple values, negative numbers, abbreviations and newer option names") {
  const ParseOutcome outcome = parse_argparse(
      kProducerPerfTestCommand,
      {"--topic=t", "--num-rec", "5", "--throughput", "-1", "--command-property", "a=b", "c=d", "--record-size", "10"},
      {});
  REQUIRE(outcome.errors.empty());
  CHECK(outcome.parsed.number("num-records") == 5);
  CHECK(outcome.parsed.number("throughput") == -1);
  CHECK(outcome.parsed.all("producer-props") == std::vector<std::string>{"a=b", "c=d"});
  CHECK(parse_argparse(kProducerPerfTestCommand, {}, {}).help);
}

TEST_CASE("subcommands have their own options") {
  const ParseOutcome outcome =
      parse_argparse(kWithSubCommands, {"--bootstrap-server", "h:1", "desc", "-t", "foo", "--id", "3"}, {});
  REQUIRE(outcome.errors.empty());
  CHECK(outcome.parsed.words() == std::vector<std::string>{"describe"});
  CHECK(outcome.parsed.get("topic") == "foo");
  CHECK(parse_argparse(kWithSubCommands, {"list", "--bootstrap-server", "h:1"}, {}).parsed.get("bootstrap-server") ==
        "h:1");
  CHECK(argparse_usage(kWithSubCommands) == "usage: x.sh [-h] --bootstrap-server HOSTS {list,describe,abort} ...\n");
  CHECK(argparse_usage(kWithSubCommands, "abort") == "usage: x.sh --bootstrap-server HOSTS abort [-h] --id ID\n");
  CHECK(error_of(kWithSubCommands, {"--bootstrap-server", "h:1"}) == "error: too few arguments\n");
  CHECK(error_of(kWithSubCommands, {"abort", "--topic", "t"}) ==
        "error: unrecognized arguments: '--topic'\n\nDid you mean:\n\t--id\n");
  CHECK(error_of(kWithSubCommands, {"lst"}) ==
        "error:  invalid  choice:  'lst'  (choose  from  'list',  'describe',\n'abort')\n\nDid you mean:\n\tlist\n");
  CHECK(error_of(kWithSubCommands, {"describe", "--id", "1"}) == "error: argument --bootstrap-server is required\n");
}

}  // namespace kz::cmd
