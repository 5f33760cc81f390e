// The option table of kz reassign-partitions, and what validateAndParseArgs() @ 3.4.0 and 2.7.1 says of a command line.
#include <algorithm>

#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/partitions/reassign_partitions.h"

namespace kz::cmd {
namespace {

constexpr Option kReassignOptions[] = {
    {.name = "additional",
     .help = "With --execute: although other partitions are being moved. Also changes the throttle of moves under way, "
             "when the same file is given again."},
    kBootstrapControllerOption,
    kBootstrapServerOption,
    {.name = "broker-list",
     .kind = ArgKind::kString,
     .metavar = "String: brokerlist",
     .help = "With --generate: the brokers that are to have the partitions, \"0,1,2\"."},
    {.name = "cancel", .help = "Take back moves under way: the partitions of the file get the replicas that they had."},
    kCommandConfigOption,
    {.name = "disable-rack-aware", .help = "With --generate: without regard to racks."},
    {.name = "disallow-replication-factor-change",
     .help = "With --execute: move nothing when a partition would have more or fewer replicas than before."},
    kDryRunOption,
    {.name = "execute", .help = "Begin to move partitions as --reassignment-json-file says."},
    {.name = "generate",
     .help = "Propose replicas for the partitions of the topics in --topics-to-move-json-file. Moves nothing."},
    {.name = "list", .help = "Show the partitions that are being moved."},
    kOutputOption,
    {.name = "preserve-throttles", .help = "With --verify and --cancel: leave the throttles of brokers and topics."},
    {.name = "reassignment-json-file",
     .kind = ArgKind::kString,
     .metavar = "String: manual assignment json file path",
     .help = "Which replicas partitions are to have:\n{\"partitions\":\n  [{\"topic\": \"foo\",\n    \"partition\": "
             "1,\n    \"replicas\": [1,2,3],\n    \"log_dirs\": [\"any\",\"any\",\"/data\"] }],\n \"version\":1\n}\n"
             "log_dirs may be left out; a path there moves the replica into that directory of its broker."},
    {.name = "replica-alter-log-dirs-throttle",
     .kind = ArgKind::kLong,
     .metavar = "Long: replicaAlterLogDirsThrottle",
     .help = "With --execute: bytes a second that a broker moves between its log directories, 1024 at least.",
     .default_value = "-1"},
    {.name = "throttle",
     .kind = ArgKind::kLong,
     .metavar = "Long: throttle",
     .help = "With --execute: bytes a second that are moved between brokers, 1024 at least. --verify takes the "
             "throttle back once all is done.",
     .default_value = "-1"},
    {.name = "timeout",
     .kind = ArgKind::kLong,
     .metavar = "Long: timeout",
     .help = "Milliseconds to wait until moves between log directories have begun.",
     .default_value = "10000"},
    {.name = "topics-to-move-json-file",
     .kind = ArgKind::kString,
     .metavar = "String: topics to reassign json file path",
     .help = "With --generate:\n{\"topics\":\n  [{\"topic\": \"foo\"},{\"topic\": \"foo1\"}],\n \"version\":1\n}"},
    {.name = "verify",
     .help = "Show how far the moves of --reassignment-json-file are, and take throttles back when all are done."},
    kWatchOption,
    kYesOption,
    {.name = "zookeeper",
     .kind = ArgKind::kString,
     .metavar = "String: urls",
     .help = "Ask the controller through ZooKeeper.",
     .deprecated = "--bootstrap-server"},
};

struct ActionRule {
  const char* name;
  OptionNames required;
  OptionNames allowed;  // beside those, the servers and what prints and asks
};

constexpr const char* kFile = "reassignment-json-file";
constexpr const char* kTopicsFile = "topics-to-move-json-file";

const ActionRule* find_rule(std::string_view action) {
  static const ActionRule kRules[] = {
      {"generate", {kTopicsFile, "broker-list"}, {"disable-rack-aware", "output", "zookeeper"}},
      {"execute",
       {kFile},
       {"additional", "disallow-replication-factor-change", "throttle", "replica-alter-log-dirs-throttle", "timeout",
        "dry-run", "zookeeper"}},
      {"verify", {kFile}, {"preserve-throttles", "output", "watch", "zookeeper"}},
      {"cancel", {kFile}, {"preserve-throttles", "timeout"}},
      {"list", {}, {"output", "watch"}},
  };
  const auto found =
      std::find_if(std::begin(kRules), std::end(kRules), [&](const ActionRule& rule) { return rule.name == action; });
  return found == std::end(kRules) ? nullptr : found;
}

bool among(std::string_view name, OptionNames names) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

}  // namespace

std::span<const Option> reassign_option_table() { return kReassignOptions; }

ReassignAction reassign_action(const Parsed& parsed) {
  const std::string action = only_one(parsed, {"generate", "execute", "verify", "cancel", "list"});
  const ActionRule* rule = find_rule(action);
  if (rule == nullptr) {
    return {"", "Command must include exactly one action: --generate, --execute, --verify, --cancel, --list"};
  }
  if (!parsed.has("bootstrap-server") && !parsed.has("zookeeper")) return {action, "Please specify --bootstrap-server"};
  if (auto missing = missing_argument(parsed, rule->required); !missing.empty()) return {action, missing};
  if (!parsed.has("bootstrap-server") && parsed.has("disallow-replication-factor-change")) {
    return {action, "--disallow-replication-factor-change needs --bootstrap-server"};
  }
  if (parsed.has("bootstrap-controller") && action != "cancel" && action != "list") {
    return {action, "Option \"[bootstrap-controller]\" can't be used with action \"[" + action + "]\""};
  }
  for (const auto& [name, values] : parsed.values_) {
    if (name == action || among(name, rule->required) || among(name, rule->allowed) ||
        among(name, {"bootstrap-server", "bootstrap-controller", "command-config", "yes"})) {
      continue;
    }
    return {action, "Option \"[" + name + "]\" can't be used with action \"[" + action + "]\""};
  }
  return {action, ""};
}

std::expected<ReassignmentFile, ToolError> read_reassignment_file(const Parsed& parsed) {
  auto file = UserJson::read(parsed.get(kFile), admin_operation("The input string is not a valid JSON"));
  if (!file) return std::unexpected(file.error());
  return parse_reassignment_file(*file);
}

std::expected<GenerateOptions, ToolError> read_generate_options(const Parsed& parsed) {
  auto brokers = java_ints(parsed.get("broker-list"));
  if (!brokers) return std::unexpected(brokers.error());
  if (const auto twice = duplicates(*brokers); !twice.empty()) {
    return std::unexpected(admin_command_failed("Broker list contains duplicate entries: " + joined(twice, ",")));
  }
  auto file = UserJson::read(parsed.get(kTopicsFile), admin_operation("The input string is not a valid JSON"));
  if (!file) return std::unexpected(file.error());
  auto topics = parse_topics_file(*file);
  if (!topics) return std::unexpected(topics.error());
  return GenerateOptions{std::move(*topics), std::move(*brokers), !parsed.has("disable-rack-aware")};
}

}  // namespace kz::cmd
