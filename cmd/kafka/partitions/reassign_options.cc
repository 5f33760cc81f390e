// The options of kz reassign-partitions and their validation. Source: validateAndParseArgs() @ 3.4.0 and 2.7.1.
#include <algorithm>

#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/partitions/reassign_partitions.h"
#include "cmd/tool/java_text.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

constexpr Option kReassignOptions[] = {
    {.name = "additional",
     .help = "With --execute: proceed even if other reassignments are in progress. Resubmit the same file with this "
             "option to change its throttle."},
    kBootstrapControllerOption,
    kBootstrapServerOption,
    {.name = "broker-list",
     .kind = ArgKind::kString,
     .metavar = "String: brokerlist",
     .help = "With --generate: brokers to assign the partitions to, such as \"0,1,2\".",
     .own_metavar = "ID,..."},
    {.name = "cancel",
     .help = "Cancel the active reassignments of the partitions in the file. They revert to their original replicas."},
    {.name = "clear-throttles",
     .help = "Remove the replication throttles that finished or canceled reassignments have left behind.",
     .own = true},
    kCommandConfigOption,
    {.name = "disable-rack-aware", .help = "With --generate: ignore the racks of the brokers."},
    {.name = "disallow-replication-factor-change",
     .help = "With --execute: fail without moving anything if the replication factor of a partition would change."},
    kDryRunOption,
    {.name = "execute", .help = "Start the reassignment in --reassignment-json-file."},
    {.name = "generate",
     .help = "Propose an assignment for the topics in --topics-to-move-json-file. Changes nothing."},
    {.name = "list", .help = "List the reassignments in progress."},
    kOutputOption,
    {.name = "preserve-throttles", .help = "With --verify and --cancel: do not remove the broker and topic throttles."},
    {.name = "reassignment-json-file",
     .kind = ArgKind::kString,
     .metavar = "String: manual assignment json file path",
     .help = "JSON file with the target replicas of each partition:\n{\"partitions\":\n  [{\"topic\": \"foo\",\n    "
             "\"partition\": 1,\n    \"replicas\": [1,2,3],\n    \"log_dirs\": [\"any\",\"any\",\"/data\"] }],\n "
             "\"version\":1\n}\n"
             "log_dirs is optional. A path there moves the replica to that log directory on its broker. The output of "
             "--generate -o json is accepted too."},
    {.name = "replica-alter-log-dirs-throttle",
     .kind = ArgKind::kLong,
     .metavar = "Long: replicaAlterLogDirsThrottle",
     .help = "With --execute: limit moves between the log directories of a broker to this many bytes per second (at "
             "least 1024).",
     .default_value = "-1",
     .unit = Unit::kBytes},
    {.name = "throttle",
     .kind = ArgKind::kLong,
     .metavar = "Long: throttle",
     .help = "With --execute: limit replication between brokers to this many bytes per second (at least 1024). Run "
             "--verify after the reassignment completes to remove the throttle.",
     .default_value = "-1",
     .unit = Unit::kBytes},
    {.name = "timeout",
     .kind = ArgKind::kLong,
     .metavar = "Long: timeout",
     .help = "Milliseconds to wait for moves between log directories to start.",
     .default_value = "10000"},
    {.name = "topics-to-move-json-file",
     .kind = ArgKind::kString,
     .metavar = "String: topics to reassign json file path",
     .help = "With --generate: JSON file that lists the topics:\n{\"topics\":\n  [{\"topic\": \"foo\"},{\"topic\": "
             "\"foo1\"}],\n \"version\":1\n}"},
    {.name = "verify",
     .help =
         "Show the status of the reassignment in --reassignment-json-file. Removes the throttles if it has completed."},
    kWatchOption,
    kYesOption,
    {.name = "zookeeper",
     .kind = ArgKind::kString,
     .metavar = "String: urls",
     .help = "Submit the reassignment through this ZooKeeper ensemble.",
     .deprecated = "--bootstrap-server"},
};

struct ActionRule {
  const char* name;
  OptionNames required;
  OptionNames allowed;  // in addition to the required options, the connection options and --yes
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
      {"clear-throttles", {}, {"dry-run"}},
  };
  const auto found =
      std::find_if(std::begin(kRules), std::end(kRules), [&](const ActionRule& rule) { return rule.name == action; });
  return found == std::end(kRules) ? nullptr : found;
}

bool is_one_of(std::string_view name, const OptionNames& names) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

}  // namespace

std::span<const Option> reassign_option_table() { return kReassignOptions; }

ReassignAction reassign_action(const Parsed& parsed) {
  const std::string action = only_one(parsed, {"generate", "execute", "verify", "cancel", "list", "clear-throttles"});
  const ActionRule* rule = find_rule(action);
  if (rule == nullptr) {
    return {"", "Command must include exactly one action: --generate, --execute, --verify, --cancel, --list"};
  }
  if (!parsed.has("bootstrap-server") && !parsed.has("zookeeper")) return {action, "Please specify --bootstrap-server"};
  if (OptionRules rules(parsed); !rules.require(rule->required).ok()) return {action, rules.problem()};
  if (!parsed.has("bootstrap-server") && parsed.has("disallow-replication-factor-change")) {
    return {action, "--disallow-replication-factor-change needs --bootstrap-server"};
  }
  if (parsed.has("bootstrap-controller") && action != "cancel" && action != "list") {
    return {action, "Option \"[bootstrap-controller]\" can't be used with action \"[" + action + "]\""};
  }
  for (const auto& [name, values] : parsed.values_) {
    if (name == action || is_one_of(name, rule->required) || is_one_of(name, rule->allowed) ||
        is_one_of(name, {"bootstrap-server", "bootstrap-controller", "command-config", "yes"})) {
      continue;
    }
    return {action, "Option \"[" + name + "]\" can't be used with action \"[" + action + "]\""};
  }
  return {action, ""};
}

std::expected<admin::ReassignmentSpec, ToolError> read_reassignment_file(const Parsed& parsed) {
  KZ_TRY(auto file, UserJson::read(parsed.get(kFile), admin_operation("The input string is not a valid JSON")));
  KZ_TRY(auto spec, parse_reassignment_file(file));
  if (spec.partitions.empty() && file.root().maybe("topics")) {
    hint(parsed.get(kFile) +
         " lists topics, not partitions; give it to --generate as --topics-to-move-json-file, and "
         "save the proposed assignment as the plan");
  }
  return spec;
}

std::expected<admin::PlacementOptions, ToolError> read_generate_options(const Parsed& parsed) {
  KZ_TRY(auto brokers, java_ints(parsed.get("broker-list")));
  if (const auto repeated = duplicates(brokers); !repeated.empty()) {
    return std::unexpected(
        admin_command_failed("Broker list contains duplicate entries: [" + join(repeated, ", ") + "]"));
  }
  KZ_TRY(auto file, UserJson::read(parsed.get(kTopicsFile), admin_operation("The input string is not a valid JSON")));
  KZ_TRY(auto topics, parse_topics_file(file));
  return admin::PlacementOptions{std::move(topics), std::move(brokers), !parsed.has("disable-rack-aware")};
}

}  // namespace kz::cmd
