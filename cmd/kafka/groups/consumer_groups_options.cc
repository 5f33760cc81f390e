// The option table of kz consumer-groups, and what ConsumerGroupCommandOptions.checkArgs() @ 3.4.0 says of a command
// line.
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/groups/consumer_groups.h"

namespace kz::cmd {
namespace {

constexpr Option kConsumerGroupsOptions[] = {
    {.name = "all-groups", .help = "Act on all consumer groups."},
    {.name = "all-topics", .help = "With --reset-offsets: all topics of which the group has offsets."},
    kBootstrapServerOption,
    {.name = "by-duration",
     .kind = ArgKind::kString,
     .metavar = "String: duration",
     .help = "Reset to the first record that is not older than this: PnDTnHnMnS."},
    kCommandConfigOption,
    {.name = "delete", .help = "Delete groups without members, with their offsets."},
    {.name = "delete-offsets", .help = "Delete a group's offsets of the topics that --topic names."},
    {.name = "describe", .help = "Show how far groups have read and what is left (the lag)."},
    {.name = "dry-run", .help = "Show what --reset-offsets, --delete or --delete-offsets would do, and do nothing."},
    {.name = "execute", .help = "With --reset-offsets: do it. Without, the new offsets are only shown."},
    {.name = "export", .help = "With --reset-offsets: print the new offsets as CSV, for --from-file."},
    {.name = "from-file",
     .kind = ArgKind::kString,
     .metavar = "String: path to CSV file",
     .help = "Reset to the offsets in this file."},
    {.name = "group",
     .kind = ArgKind::kString,
     .metavar = "String: consumer group",
     .help = "The group to act on; may be given several times.",
     .repeatable = true},
    {.name = "list", .help = "List the consumer groups."},
    {.name = "members", .help = "With --describe: show the members."},
    {.name = "offsets", .help = "With --describe: show offsets and lag; this is what it does by itself."},
    kOutputOption,
    {.name = "reset-offsets",
     .help = "Move the offsets of groups without members, of --topic or --all-topics, to where one of the --to-... "
             "options, --shift-by, --by-duration or --from-file says."},
    // The original looks at the numbers of these two when it comes to use them.
    {.name = "shift-by",
     .kind = ArgKind::kString,
     .metavar = "Long: number-of-offsets",
     .help = "Reset to so many records behind the current offsets; before them when negative."},
    {.name = "state",
     .kind = ArgKind::kOptional,
     .metavar = "String",
     .help = "With --describe: show the state of groups. With --list: show it too, or only groups in the states given, "
             "separated by commas."},
    {.name = "timeout",
     .kind = ArgKind::kLong,
     .metavar = "Long: timeout (ms)",
     .help = "How long each question to the brokers may take.",
     .default_value = "5000"},
    {.name = "to-current", .help = "Reset to the current offsets, and to the end where there is none."},
    {.name = "to-datetime",
     .kind = ArgKind::kString,
     .metavar = "String: datetime",
     .help = "Reset to the first record from this time on: YYYY-MM-DDTHH:mm:SS.sss, UTC unless a zone follows."},
    {.name = "to-earliest", .help = "Reset to the first record."},
    {.name = "to-latest", .help = "Reset to the end."},
    {.name = "to-offset",
     .kind = ArgKind::kString,
     .metavar = "Long: offset",
     .help = "Reset to this offset, or to the nearest that the log has."},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "String: topic",
     .help = "A topic whose offsets to reset or delete, or some of its partitions: topic:0,1,2. May be given several "
             "times.",
     .repeatable = true},
    {.name = "type",
     .kind = ArgKind::kOptional,
     .metavar = "String",
     .help = "With --list: show the type of groups too, or only groups of the types given: classic,consumer."},
    {.name = "validate-regex",
     .kind = ArgKind::kString,
     .metavar = "String: regex",
     .help = "Say whether this is a regular expression of RE2, by which consumers of Kafka 4 choose topics. Asks no "
             "broker."},
    {.name = "verbose", .help = "With --describe --members: show the partitions of each member."},
    kWatchOption,
    kYesOption,
};

// Where to reset to, in the order in which two of them are objected to.
constexpr const char* kScenarios[] = {"to-offset", "to-datetime", "by-duration", "to-earliest",
                                      "to-latest", "to-current",  "shift-by",    "from-file"};
// And as Scala prints the set of them.
constexpr const char* kScenarioSet =
    "HashSet([by-duration], [to-offset], [from-file], [to-datetime], [to-earliest], [to-current], [shift-by], "
    "[to-latest])";

}  // namespace

std::span<const Option> consumer_groups_option_table() { return kConsumerGroupsOptions; }

std::string consumer_groups_usage_problem(const Parsed& p) {
  const auto has = [&](const char* name) { return p.has(name); };
  const bool grouped = has("group") || has("all-groups");
  if (std::string problem = missing_argument(p, {"bootstrap-server"}); !problem.empty() && !has("validate-regex")) {
    return problem;
  }
  if (has("describe")) {
    if (!grouped) return "Option [describe] takes one of these options: [group], [all-groups]";
    if (has("members") + has("offsets") + has("state") > 1) {
      return "Option [describe] takes at most one of these options: [members], [offsets], [state]";
    }
    if (!p.get("state").empty()) return "Option [describe] does not take a value for [state]";
  }
  if (has("delete")) {
    if (!grouped) return "Option [delete] takes one of these options: [group], [all-groups]";
    if (has("topic")) return "The consumer does not support topic-specific offset deletion from a consumer group.";
  }
  if (has("delete-offsets") && (!has("group") || !has("topic"))) {
    return "Option [delete-offsets] takes the following options: [group], [topic]";
  }
  if (has("reset-offsets") && has("dry-run") && has("execute")) {
    return "Option [reset-offsets] only accepts one of [execute] and [dry-run]";
  }
  if (std::string problem = conflicting_option(p, "group", {"all-groups", "list"}); !problem.empty()) return problem;
  if (std::string problem = conflicting_option(p, "export", {"output"}); !problem.empty()) return problem;
  if (std::string problem = conflicting_option(p, "topic", {"list", "describe"}); !problem.empty()) return problem;
  if (only_one(p, {"list", "describe", "delete", "reset-offsets", "delete-offsets", "validate-regex"}).empty()) {
    return "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets";
  }
  return has("watch") && !has("list") && !has("describe") ? "--watch goes with --list and --describe" : "";
}

std::string reset_usage_problem(const Parsed& p) {
  if (!p.has("reset-offsets")) return {};
  if (!p.has("group") && !p.has("all-groups")) {
    return "Option [reset-offsets] takes one of these options: [group], [all-groups]";
  }
  const char* chosen = nullptr;
  for (const char* scenario : kScenarios) {
    if (!p.has(scenario)) continue;
    if (chosen != nullptr) return conflicting_option(p, chosen, {scenario});
    chosen = scenario;
  }
  if (!p.has("all-topics") && !p.has("topic") && !p.has("from-file")) {
    return "One of the reset scopes should be defined: --all-topics, --topic.";
  }
  if (chosen != nullptr) return {};
  return "Option '[reset-offsets]' requires one of the following scenarios: " + std::string(kScenarioSet);
}

std::expected<TopicArguments, ToolError> read_topic_arguments(const std::vector<std::string>& texts) {
  TopicArguments out;
  for (const std::string& text : texts) {
    const size_t colon = text.find(':');
    if (colon == std::string::npos) {
      out.topics.push_back(text);
      continue;
    }
    const std::string partitions = text.substr(colon + 1);
    if (partitions.empty() || partitions.find(':') != std::string::npos) {
      return std::unexpected(illegal_argument("Invalid topic arg '" + text + "', expected topic name and partitions"));
    }
    for (const std::string& part : java_split(partitions)) {
      const auto index = java_int(part);
      if (!index) {
        return std::unexpected(
            illegal_argument("Invalid partition '" + part + "' specified in topic arg '" + text + "''"));
      }
      out.partitions.push_back({text.substr(0, colon), *index});
    }
  }
  return out;
}

}  // namespace kz::cmd
