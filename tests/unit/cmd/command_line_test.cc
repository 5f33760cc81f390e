// Command line parsing compatible with joptsimple, help texts, and defaults from kz.toml.
#include "cmd/cli/command_line.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <iomanip>
#include <regex>
#include <set>
#include <sstream>

#include "cmd/cli/config_toml.h"
#include "cmd/cli/help.h"
#include "cmd/cli/own_syntax.h"
#include "cmd/config_reference.h"
#include "cmd/kafka_client/client_config.h"
#include "core/text/join.h"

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

auto toml_defaults(const Command& command) { return configured_defaults(command, is_client_property); }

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

TEST_CASE("a long that is read as 32 bits is clamped and does not wrap around") {
  CHECK(parse_command_line(kTool, {"--offset", "4294967296"}).parsed.number32("offset") == INT32_MAX);
  CHECK(parse_command_line(kTool, {"--offset=-4294967296"}).parsed.number32("offset") == INT32_MIN);
  CHECK_FALSE(error_of({"--partitions", "4294967296"}).empty());
}

TEST_CASE("a required argument may look like an option; an optional one may not") {
  CHECK(parse_command_line(kTool, {"--topic", "--list"}).parsed.get("topic") == "--list");
  auto p = parse_command_line(kTool, {"--compression-codec", "--list"}).parsed;
  CHECK(p.has("compression-codec"));
  CHECK(p.get("compression-codec").empty());
  CHECK(p.has("list"));
  CHECK(parse_command_line(kTool, {"--compression-codec", "lz4"}).parsed.get("compression-codec") == "lz4");
}

TEST_CASE("invalid command lines get joptsimple's error messages") {
  CHECK(error_of({"--bogus"}) == "bogus is not a recognized option");
  CHECK(error_of({"--topic"}) == "Option topic requires an argument");
  CHECK(error_of({"--partitions", "abc"}) == "Cannot parse argument 'abc' of option partitions");
  CHECK(error_of({"--partitions", "2147483648"}) == "Cannot parse argument '2147483648' of option partitions");
  CHECK(error_of({"--offset", "2147483648"}) == "");
  CHECK(error_of({"--topic", "a", "--topic", "b"}) ==
        "Found multiple arguments for option topic, but you asked for only one");
}

TEST_CASE("a misspelled option gets a suggestion only if one is close") {
  CHECK(parse_command_line(kTool, {"--topik", "x"}).errors[0].hint == "did you mean --topic?");
  CHECK(parse_command_line(kTool, {"--versoin"}).errors[0].hint == "did you mean --version?");
  CHECK(parse_command_line(kTool, {"--xyzzyplugh"}).errors[0].hint.empty());
  CHECK(parse_command_line(kTool, {"--zookeeper192.168.30.18:2181"}).errors[0].hint ==
        "a space is missing: --zookeeper 192.168.30.18:2181");
  CHECK(parse_command_line(kTool, {"--topic-1000"}).errors[0].hint == "a space is missing: --topic -1000");
  for (const char* longer_name : {"--topic-pattern", "--topic_pattern", "--topic.pattern"})
    CHECK(parse_command_line(kTool, {longer_name}).errors[0].hint.empty());
}

TEST_CASE("options from before Kafka 2.0 get a hint to use --bootstrap-server") {
  const auto outcome = parse_command_line(*find_command("console-consumer"), {"--zookeeper", "z:2181", "--topic", "t"});
  CHECK(outcome.errors[0].hint.find("--bootstrap-server") != std::string::npos);
}

TEST_CASE("help and version are known to every command") {
  CHECK(parse_command_line(kTool, {"--help"}).help);
  CHECK(parse_command_line(kTool, {"--version"}).version);
  CHECK(command_help(kTool).find("--bootstrap-server") != std::string::npos);
}

TEST_CASE("usage errors identify their kind and option") {
  const UsageError repeated = parse_command_line(kTool, {"--topic", "a", "--topic", "b"}).errors.at(0);
  CHECK(repeated.kind == UsageError::Kind::kRepeatedOption);
  CHECK(repeated.option == "topic");
  const UsageError invalid = parse_command_line(kTool, {"--partitions", "x"}).errors.at(0);
  CHECK(invalid.kind == UsageError::Kind::kInvalidValue);
  CHECK(invalid.option == "partitions");
}

TEST_CASE("CLI11 parses options and positional arguments of kz's own commands") {
  Command dev = *find_command("dev");
  dev.verbs = {};
  const auto outcome = parse_command_line(
      dev, {"status", "--port=1", "-o", "json", "--fresh", "--data-dir", "[a,b]", "[c,d]", "-1", "--", "--host"});
  REQUIRE(outcome.errors.empty());
  CHECK(outcome.parsed.number("port") == 1);
  CHECK(outcome.parsed.get("output") == "json");
  CHECK(outcome.parsed.has("fresh"));
  CHECK(outcome.parsed.get("data-dir") == "[a,b]");
  CHECK(outcome.parsed.get("host") == "127.0.0.1");
  CHECK(outcome.parsed.words() == std::vector<std::string>{"status", "[c,d]", "-1", "--host"});
  CHECK_FALSE(parse_command_line(dev, {"--fresh=false"}).parsed.has("fresh"));
  CHECK(parse_command_line(dev, {"--data-dir", ""}).parsed.has("data-dir"));
  CHECK(parse_command_line(dev, {"-o=json"}).parsed.get("output") == "json");
  CHECK(parse_command_line(dev, {"-h"}).help);
  CHECK(parse_command_line(dev, {"--version"}).version);
}

TEST_CASE("errors of kz's own commands name the option, the value and the remedy") {
  const auto error = [](const std::vector<std::string>& args) {
    const UsageError e = parse_command_line(*find_command("dev"), args).errors.at(0);
    return e.message + " / " + e.hint;
  };
  CHECK(error({"--brokres", "3"}) == "unknown option --brokres / did you mean --brokers?");
  CHECK(error({"-port", "3"}) == "unknown option -port / did you mean --port?");
  CHECK(error({"--port", "x"}) == "invalid value 'x' for --port / expected a port number from 0 to 65535");
  CHECK(error({"--port", ""}) == "invalid value '' for --port / expected a port number from 0 to 65535");
  CHECK(error({"-o", "xml"}) == "invalid value 'xml' for --output / expected one of table|wide|json|jsonl|yaml");
  CHECK(error({"--brokers"}) == "--brokers requires a value / use --brokers N");
  CHECK(error({"--port", "1", "--port", "2"}) == "--port was given more than once / keep only one of the values");
}

TEST_CASE("verbs nest, and each has its own options and arguments") {
  const auto parse = [](const std::vector<std::string>& args) {
    const ParseOutcome outcome = parse_command_line(*find_command("deploy"), args);
    if (!outcome.errors.empty()) return outcome.errors[0].message + " / " + outcome.errors[0].hint;
    return outcome.verb + ": " + kz::join(outcome.parsed.words(), " ");
  };
  CHECK(parse({"-y", "certs", "-f", "status", "renew", "--host", "a"}) == "certs renew: ");
  CHECK(parse({"certs", "status"}) == "certs status: ");
  CHECK(parse({"replace", "replace", "status"}) == "replace: replace status");
  CHECK(parse({"exec", "-f", "--", "--", "ls", "-o=x", "--help", "--"}) == "exec: ls -o=x --help --");
  CHECK(parse({"certs"}) == "a verb is required / use one of status, renew, rotate-ca");
  CHECK(parse({"certs", "renw"}) == "unknown verb 'renw' / did you mean renew?");
  CHECK(parse({"host1", "remove"}).starts_with("unknown verb 'host1'"));
  CHECK(parse({"certs", "renew", "--prepare"}).starts_with("--prepare does not apply to certs renew"));
  CHECK(parse({"certs", "renew", "--hots"}) == "unknown option --hots / did you mean --host?");
  CHECK(parse({"replace", "a"}) == "replace requires OLD NEW / use `kz deploy replace OLD NEW`");
  CHECK(parse({"client-config", "a", "b"}).starts_with("unexpected argument 'b'"));
}

TEST_CASE("help has the usual layout under kz's names, and joptsimple's under Apache's") {
  for (const Command* c : commands()) {
    for (const char* java : {"String:", "<String", "Integer:", "Long:"}) {
      CHECK_MESSAGE(!(command_help(*c) + man_page(*c)).contains(java), std::string(c->name));
    }
  }
  const Command& topics = *find_command("topics");
  CHECK(command_help(topics).contains("\n  -b, --bootstrap-server HOSTS  Brokers"));
  CHECK(command_help(topics).contains("\nkz topics create TOPIC\n"));
  CHECK(command_help(*find_command("transactions")).contains("\nkz transactions abort\n"));
  CHECK(command_help(topics, "create").contains("-p, --partitions N"));
  CHECK_FALSE(command_help(topics, "delete").contains("--partitions"));
  CHECK(command_help(Invocation{&topics, "kafka-topics.sh"}).contains("\n--topic <String: topic>"));
}

TEST_CASE("every command is in exactly one group, and the first group is for newcomers") {
  std::set<std::string> names;
  for (const CommandGroup& group : command_groups()) {
    for (const Command* c : group.commands) CHECK(names.insert(c->name).second);
  }
  CHECK(names.size() == commands().size());
  std::vector<std::string> first;
  for (const Command* c : command_groups().front().commands) first.emplace_back(c->name);
  CHECK(first ==
        std::vector<std::string>{"dev", "ui", "topics", "produce", "consume", "status", "context", "completion"});
}

TEST_CASE("every command has examples, and each parses with the command's option table") {
  const std::regex continuation(" \\\\\n +");
  for (const Command* c : commands()) {
    CAPTURE(std::string(c->name));
    CHECK(std::string_view(c->examples).ends_with('\n'));
    CHECK(man_page(*c).contains(".SH EXAMPLES"));
    const std::string help = std::regex_replace(command_help(*c), continuation, " ");
    std::istringstream lines(c->examples);
    for (std::string line; std::getline(lines, line);) {
      CAPTURE(line);
      std::istringstream rest(line);
      std::string program, name;
      rest >> program >> name;
      REQUIRE((program == "kz" && find_command(name) == c));
      std::vector<std::string> words;
      for (std::string word; rest >> std::quoted(word, '\'') && word != "<" && word != ">";) words.push_back(word);
      const auto translated = translate_arguments({c, c->name, "kz", words});
      REQUIRE(translated);
      const auto outcome = parse_command_line(*c, translated->args, {{"bootstrap-server", "h:1"}});
      CHECK(outcome.errors.empty());
      CHECK_FALSE(unexpected_argument(*c, outcome.parsed));
      CHECK(help.contains(line));
      // A command that parses its own arguments must document the example's first option.
      if (c->grammar == Grammar::kRaw && !words.empty() && words[0].starts_with('-')) {
        CHECK((c->synopsis + option_columns(*c)).contains(words[0]));
      }
    }
  }
}

TEST_CASE("no help line is wider than a terminal of 80 columns") {
  std::istringstream summary(overview());
  for (std::string line; std::getline(summary, line);) CHECK_MESSAGE(line.size() <= 80, line);
  for (const Command* c : commands()) {
    std::istringstream help(command_help(*c));
    for (std::string line; std::getline(help, line);) {
      const size_t last_word = line.size() - line.rfind(' ') - 1;  // a word too long for its column cannot be broken
      CHECK_MESSAGE((line.size() <= 80 || last_word > 36), std::string(c->name) << ": " << line);
    }
  }
}

TEST_CASE("the configuration reference covers broker, topic and zoo.cfg keys") {
  const std::string text = markdown_config_keys();
  CHECK(text.contains("| `num.partitions` | int | `1` | no | yes | "));
  CHECK(text.contains("| `retention.ms` | long | `604800000` | yes | yes | "));
  CHECK(text.contains("| `tickTime` | "));
  CHECK(text.contains("| `ssl.quorum.keyStore.location` | "));
}

TEST_CASE("kz.toml fills in the servers that a command line leaves out, and nothing else") {
  const std::string path = std::string(std::getenv("TMPDIR") ? std::getenv("TMPDIR") : "/tmp") + "/kz-toml-test-" +
                           std::to_string(::getpid());
  auto write = [&](const char* text) { std::ofstream(path) << text; };
  setenv("KZ_CONFIG", path.c_str(), 1);
  write(
      "context = 'a'\n[contexts.a]\nbootstrap-server = 'h:1'\nzookeeper = 'z:2'\n[contexts.b]\nbootstrap-server = "
      "'i:1'\n");
  auto defaults = toml_defaults(kTool);
  REQUIRE(defaults);
  CHECK(parse_command_line(kTool, {"--list"}, *defaults).parsed.get("bootstrap-server") == "h:1");
  CHECK_FALSE(parse_command_line(kTool, {"--list"}, *defaults).parsed.has("zookeeper"));
  auto given = parse_command_line(kTool, {"--zookeeper", "y:3"}, *defaults).parsed;
  CHECK(given.get("zookeeper") == "y:3");
  CHECK_FALSE(given.has("bootstrap-server"));
  const auto zk_cli = toml_defaults(*find_command("zk-cli"));
  CHECK(parse_command_line(*find_command("zk-cli"), {"ls", "/"}, *zk_cli).parsed.get("server") == "z:2");
  // bootstrap.servers in --producer-props overrides the context.
  write("context = 'a'\n[contexts.a]\nbootstrap-server = 'h:1'\ncommand-config = 'f'\nsecurity.protocol = 'SSL'\n");
  const Command& perf = *find_command("producer-perf-test");
  const std::vector<std::string> load{"--topic", "t", "--num-records", "1", "--record-size", "1", "--throughput", "1"};
  CHECK(parse_command_line(perf, load, *toml_defaults(perf)).parsed.get("bootstrap-server") == "h:1");
  auto tuned = load;
  tuned.insert(tuned.end(), {"--producer-props", "acks=1"});
  CHECK(parse_command_line(perf, tuned, *toml_defaults(perf)).parsed.get("bootstrap-server") == "h:1");
  auto elsewhere = load;
  elsewhere.insert(elsewhere.end(), {"--producer-props", "bootstrap.servers=i:1"});
  const auto outcome = parse_command_line(perf, elsewhere, *toml_defaults(perf));
  CHECK_FALSE(outcome.uses_context);
  CHECK_FALSE(outcome.parsed.has("bootstrap-server"));
  const Command& log_dirs = *find_command("log-dirs");  // its --broker-list has ids
  CHECK(parse_command_line(log_dirs, {"--describe", "--broker-list", "0,1"}, *toml_defaults(log_dirs))
            .parsed.get("bootstrap-server") == "h:1");
  const Command& acls = *find_command("acls");
  CHECK_FALSE(
      parse_command_line(acls, {"--list", "--authorizer-properties", "zookeeper.connect=z:1"}, *toml_defaults(acls))
          .parsed.has("bootstrap-server"));
  const Command& consumer = *find_command("console-consumer");
  CHECK(parse_command_line(consumer, {"--topic", "t"}, *toml_defaults(consumer)).parsed.get("consumer.config") == "f");
  CHECK(toml_defaults(consumer)->at("security.protocol") == "SSL");
  write(
      "context = 'a'\n[contexts.a]\nbootstrap-server = 'h:1'\nzookeeper = 'z:2'\n[contexts.b]\nbootstrap-server = "
      "'i:1'\n");
  setenv("KZ_CONTEXT", "b", 1);
  CHECK(toml_defaults(kTool)->at("bootstrap-server") == "i:1");
  setenv("KZ_CONTEXT", "nope", 1);
  CHECK(toml_defaults(kTool).error().text().ends_with("there is no [contexts.nope]; available: a, b"));
  unsetenv("KZ_CONTEXT");
  write("[contexts.only]\nbootstrap-server = ['h:1', 'i:2']\nsasl.login.refresh.window.factor = 0.5\n");
  CHECK(toml_defaults(kTool)->at("bootstrap-server") == "h:1,i:2");
  CHECK(toml_defaults(kTool)->at("sasl.login.refresh.window.factor") == "0.5");
  write("[contexts.a]\nbootstrap-server = 'h:1'\n[contexts.b]\nbootstrap-server = 'i:1'\n");
  CHECK(toml_defaults(kTool)->empty());
  write("[contexts.a]\nbootstrap-server = 2026-12-24\n");
  CHECK(toml_defaults(kTool).error().text().ends_with(
      ":2: bootstrap-server must be a string, a number or a list of them"));
  write("context = 'a'\n[contexts.a]\nbootstrap = 'h:1'\n");
  auto wrong = toml_defaults(kTool);
  REQUIRE_FALSE(wrong);
  CHECK(wrong.error().text().find(":3: 'bootstrap' is not a valid key") != std::string::npos);
  write("context = 'a'\n[contexts.a]\nbootstrap.servers = 'h:1'\n");
  CHECK(toml_defaults(kTool)->at("bootstrap-server") == "h:1");
  for (const char* bare : {"h:1", "10.0.0.1:9092", "first:1"}) {
    write(("context = 'a'\n[contexts.a]\nbootstrap-server = " + std::string(bare) + "\n").c_str());
    CHECK(toml_defaults(kTool).error().text().find("strings must be quoted") != std::string::npos);
  }
  const Command& dev = *find_command("dev");
  write("[dev]\nzookeeper-port = 0\nport = 1234\nfresh = false\nverbose = true\n");
  const auto with = parse_command_line(dev, {}, *toml_defaults(dev)).parsed;
  CHECK(with.number("port") == 1234);
  CHECK(with.number("zookeeper-port") == 0);
  CHECK_FALSE(with.has("fresh"));
  CHECK(with.has("verbose"));
  write("[dev]\nport = 'x'\n");
  CHECK(toml_defaults(dev).error().text().ends_with(":2: port must be a number"));
  write("[dev]\nfresh = 'no'\n");
  CHECK(toml_defaults(dev).error().text().ends_with(":2: fresh must be true or false"));
  write("context = \n");
  CHECK_FALSE(toml_defaults(kTool));
  unsetenv("KZ_CONFIG");
  std::remove(path.c_str());
}
