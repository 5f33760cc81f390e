#include "cmd/cli/command_line.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <iomanip>
#include <sstream>

#include "cmd/cli/config_toml.h"
#include "cmd/cli/help.h"

using namespace kz::cmd;

namespace {

constexpr Option kOptions[] = {
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "String: server to connect to",
     .help = "Brokers."},
    {.name = "zookeeper", .kind = ArgKind::kString},
    {.name = "topic", .kind = ArgKind::kString},
    {.name = "partitions", .kind = ArgKind::kInt},
    {.name = "offset", .kind = ArgKind::kLong},
    {.name = "config", .kind = ArgKind::kString, .repeatable = true},
    {.name = "compression-codec", .kind = ArgKind::kOptional},
    {.name = "list"},
};

const Command kTool{.name = "tool",
                    .aliases = {"kafka-tool.sh"},
                    .summary = "a tool",
                    .synopsis = "--list",
                    .description = "It lists.",
                    .options = kOptions,
                    .grammar = Grammar::kJoptUncaught,
                    .run = nullptr};

std::string error_of(const std::vector<std::string>& args) {
  auto outcome = parse_command_line(kTool, args);
  return outcome.errors.empty() ? "" : outcome.errors[0].message;
}

}  // namespace

TEST_CASE("joptsimple's spellings: two dashes, one dash, '=', separate words, end of options") {
  auto p = parse_command_line(kTool, {"-topic", "a", "--partitions=3", "--config", "k=v", "-config=x=y", "--list",
                                      "word", "--", "--list"})
               .parsed;
  CHECK(p.get("topic") == "a");
  CHECK(p.number("partitions") == 3);
  CHECK(p.all("config") == std::vector<std::string>{"k=v", "x=y"});
  CHECK(p.has("list"));
  CHECK(p.words() == std::vector<std::string>{"word", "--list"});
  CHECK_FALSE(p.has("zookeeper"));
}

TEST_CASE("a required argument may look like an option; an optional one may not") {
  CHECK(parse_command_line(kTool, {"--topic", "--list"}).parsed.get("topic") == "--list");
  auto p = parse_command_line(kTool, {"--compression-codec", "--list"}).parsed;
  CHECK(p.has("compression-codec"));
  CHECK(p.get("compression-codec").empty());
  CHECK(p.has("list"));
  CHECK(parse_command_line(kTool, {"--compression-codec", "lz4"}).parsed.get("compression-codec") == "lz4");
}

TEST_CASE("the original's texts for wrong command lines") {
  CHECK(error_of({"--bogus"}) == "bogus is not a recognized option");
  CHECK(error_of({"--topic"}) == "Option topic requires an argument");
  CHECK(error_of({"--partitions", "abc"}) == "Cannot parse argument 'abc' of option partitions");
  CHECK(error_of({"--partitions", "2147483648"}) == "Cannot parse argument '2147483648' of option partitions");
  CHECK(error_of({"--offset", "2147483648"}) == "");
  CHECK(error_of({"--topic", "a", "--topic", "b"}) ==
        "Found multiple arguments for option topic, but you asked for only one");
}

TEST_CASE("the nearest option is named, a far one is not") {
  CHECK(parse_command_line(kTool, {"--topik", "x"}).errors[0].hint == "did you mean --topic?");
  CHECK(parse_command_line(kTool, {"--versoin"}).errors[0].hint == "did you mean --version?");
  CHECK(parse_command_line(kTool, {"--xyzzyplugh"}).errors[0].hint.empty());
  CHECK(parse_command_line(kTool, {"--zookeeper192.168.30.18:2181"}).errors[0].hint ==
        "a space is missing: --zookeeper 192.168.30.18:2181");
}

TEST_CASE("options of Kafka before 2.0 are led to the brokers") {
  const auto outcome = parse_command_line(*find_command("console-consumer"), {"--zookeeper", "z:2181", "--topic", "t"});
  CHECK(outcome.errors[0].hint.find("--bootstrap-server") != std::string::npos);
}

TEST_CASE("help and version are known to every command") {
  CHECK(parse_command_line(kTool, {"--help"}).help);
  CHECK(parse_command_line(kTool, {"--version"}).version);
  CHECK(command_help(kTool).find("--bootstrap-server") != std::string::npos);
}

TEST_CASE("the examples of every command are command lines that it takes") {
  for (const Command* c : commands()) {
    std::istringstream lines(c->examples);
    for (std::string line; std::getline(lines, line);) {
      CAPTURE(line);
      REQUIRE(line.starts_with("kz " + std::string(c->name)));
      std::vector<std::string> words;
      std::istringstream rest(line.substr(3 + std::string_view(c->name).size()));
      for (std::string word; rest >> std::quoted(word, '\'') && word != "<";) words.push_back(word);
      const auto outcome = parse_command_line(*c, words, {{"bootstrap-server", "h:1"}});
      CHECK(outcome.errors.empty());
      CHECK(command_help(*c).find(line) != std::string::npos);
    }
  }
}

TEST_CASE("no help line is wider than a terminal of 80 columns") {
  for (const Command* c : commands()) {
    std::string text = option_columns(*c);
    size_t start = 0;
    while (start < text.size()) {
      const size_t end = text.find('\n', start);
      const std::string line = text.substr(start, end - start);
      const size_t last_word = line.size() - line.rfind(' ') - 1;  // a word too long for its column cannot be broken
      CHECK_MESSAGE((line.size() <= 80 || last_word > 36), c->name << ": " << line);
      start = end + 1;
    }
  }
}

TEST_CASE("kz.toml fills in the servers that a command line leaves out, and nothing else") {
  const std::string path = std::string(std::getenv("TMPDIR") ? std::getenv("TMPDIR") : "/tmp") + "/kz-toml-test-" +
                           std::to_string(::getpid());
  auto write = [&](const char* text) { std::ofstream(path) << text; };
  setenv("KZ_CONFIG", path.c_str(), 1);
  write(
      "context = 'a'\n[contexts.a]\nbootstrap-server = 'h:1'\nzookeeper = 'z:2'\n[contexts.b]\nbootstrap-server = "
      "'i:1'\n");
  auto defaults = configured_defaults(kTool);
  REQUIRE(defaults);
  CHECK(parse_command_line(kTool, {"--list"}, *defaults).parsed.get("bootstrap-server") == "h:1");
  CHECK_FALSE(parse_command_line(kTool, {"--list"}, *defaults).parsed.has("zookeeper"));
  auto given = parse_command_line(kTool, {"--zookeeper", "y:3"}, *defaults).parsed;
  CHECK(given.get("zookeeper") == "y:3");
  CHECK_FALSE(given.has("bootstrap-server"));
  const auto zk_cli = configured_defaults(*find_command("zk-cli"));
  CHECK(parse_command_line(*find_command("zk-cli"), {"ls", "/"}, *zk_cli).parsed.get("server") == "z:2");
  // A load test goes where its properties say.
  write("context = 'a'\n[contexts.a]\nbootstrap-server = 'h:1'\ncommand-config = 'f'\nsecurity.protocol = 'SSL'\n");
  const Command& perf = *find_command("producer-perf-test");
  const std::vector<std::string> load{"--topic", "t", "--num-records", "1", "--record-size", "1", "--throughput", "1"};
  CHECK(parse_command_line(perf, load, *configured_defaults(perf)).parsed.get("bootstrap-server") == "h:1");
  auto tuned = load;
  tuned.insert(tuned.end(), {"--producer-props", "acks=1"});
  CHECK(parse_command_line(perf, tuned, *configured_defaults(perf)).parsed.get("bootstrap-server") == "h:1");
  auto elsewhere = load;
  elsewhere.insert(elsewhere.end(), {"--producer-props", "bootstrap.servers=i:1"});
  const auto outcome = parse_command_line(perf, elsewhere, *configured_defaults(perf));
  CHECK_FALSE(outcome.uses_context);
  CHECK_FALSE(outcome.parsed.has("bootstrap-server"));
  const Command& log_dirs = *find_command("log-dirs");  // its --broker-list has ids
  CHECK(parse_command_line(log_dirs, {"--describe", "--broker-list", "0,1"}, *configured_defaults(log_dirs))
            .parsed.get("bootstrap-server") == "h:1");
  const Command& acls = *find_command("acls");
  CHECK_FALSE(parse_command_line(acls, {"--list", "--authorizer-properties", "zookeeper.connect=z:1"},
                                 *configured_defaults(acls))
                  .parsed.has("bootstrap-server"));
  const Command& consumer = *find_command("console-consumer");
  CHECK(parse_command_line(consumer, {"--topic", "t"}, *configured_defaults(consumer)).parsed.get("consumer.config") ==
        "f");
  CHECK(configured_defaults(consumer)->at("security.protocol") == "SSL");
  write(
      "context = 'a'\n[contexts.a]\nbootstrap-server = 'h:1'\nzookeeper = 'z:2'\n[contexts.b]\nbootstrap-server = "
      "'i:1'\n");
  setenv("KZ_CONTEXT", "b", 1);
  CHECK(configured_defaults(kTool)->at("bootstrap-server") == "i:1");
  setenv("KZ_CONTEXT", "nope", 1);
  CHECK(configured_defaults(kTool).error().ends_with("there is no [contexts.nope]; it has a, b"));
  unsetenv("KZ_CONTEXT");
  write("[contexts.only]\nbootstrap-server = ['h:1', 'i:2']\nsasl.login.refresh.window.factor = 0.5\n");
  CHECK(configured_defaults(kTool)->at("bootstrap-server") == "h:1,i:2");
  CHECK(configured_defaults(kTool)->at("sasl.login.refresh.window.factor") == "0.5");
  write("[contexts.a]\nbootstrap-server = 'h:1'\n[contexts.b]\nbootstrap-server = 'i:1'\n");
  CHECK(configured_defaults(kTool)->empty());
  write("[contexts.a]\nbootstrap-server = 2026-12-24\n");
  CHECK(configured_defaults(kTool).error().ends_with(":2: bootstrap-server is text, a number, or a list of them"));
  write("context = 'a'\n[contexts.a]\nbootstrap = 'h:1'\n");
  auto wrong = configured_defaults(kTool);
  REQUIRE_FALSE(wrong);
  CHECK(wrong.error().find(":3: 'bootstrap' is none of") != std::string::npos);
  write("context = 'a'\n[contexts.a]\nbootstrap.servers = 'h:1'\n");
  CHECK(configured_defaults(kTool)->at("bootstrap-server") == "h:1");
  for (const char* bare : {"h:1", "10.0.0.1:9092", "first:1"}) {
    write(("context = 'a'\n[contexts.a]\nbootstrap-server = " + std::string(bare) + "\n").c_str());
    CHECK(configured_defaults(kTool).error().find("text stands in quotes") != std::string::npos);
  }
  const Command& dev = *find_command("dev");
  write("[dev]\nzookeeper-port = 0\nport = 1234\nfresh = false\nverbose = true\n");
  const auto with = parse_command_line(dev, {}, *configured_defaults(dev)).parsed;
  CHECK(with.number("port") == 1234);
  CHECK(with.number("zookeeper-port") == 0);
  CHECK_FALSE(with.has("fresh"));
  CHECK(with.has("verbose"));
  write("[dev]\nport = 'x'\n");
  CHECK(configured_defaults(dev).error().ends_with(":2: port is a number"));
  write("[dev]\nfresh = 'no'\n");
  CHECK(configured_defaults(dev).error().ends_with(":2: fresh is true or false"));
  write("context = \n");
  CHECK_FALSE(configured_defaults(kTool));
  unsetenv("KZ_CONFIG");
  std::remove(path.c_str());
}
