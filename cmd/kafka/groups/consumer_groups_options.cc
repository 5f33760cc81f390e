// The option table of `kz consumer-groups` and the validation of its command line.
// Source: ConsumerGroupCommandOptions.checkArgs() @ 3.4.0.
#include <algorithm>

#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/tool/java_text.h"
#include "core/base/failure.h"

namespace kz::cmd {
namespace {

constexpr Option kConsumerGroupsOptions[] = {
    {.name = "all-groups", .help = "Apply the action to all consumer groups.", .of_sub = "describe|reset|delete"},
    {.name = "all-topics",
     .help = "With --reset-offsets: select all partitions for which the group has committed offsets."},
    kBootstrapServerOption.for_verbs(kEveryVerb),
    {.name = "by-duration",
     .kind = ArgKind::kString,
     .metavar = "String: duration",
     .help = "Reset to the first record that is at most this old. Format: PnDTnHnMnS, such as PT2H.",
     .of_sub = "reset",
     .unit = Unit::kIsoDuration},
    kCommandConfigOption.for_verbs(kEveryVerb),
    {.name = "delete", .help = "Delete groups and their committed offsets. The groups must have no members."},
    {.name = "delete-offsets", .help = "Delete a group's committed offsets for the topics given with --topic."},
    {.name = "describe", .help = "Show the committed offset, log end offset and lag of each partition."},
    {.name = "dry-run",
     .help = "Show what --reset-offsets, --delete or --delete-offsets would do without changing anything.",
     .of_sub = "reset|delete"},
    {.name = "execute",
     .help = "With --reset-offsets: commit the new offsets. Without this option they are only shown."},
    {.name = "export",
     .help = "With --reset-offsets: print the new offsets as CSV, in the format that --from-file reads.",
     .of_sub = "reset"},
    {.name = "from-file",
     .kind = ArgKind::kString,
     .metavar = "String: path to CSV file",
     .help =
         "Reset to the offsets in this CSV file: GROUP,TOPIC,PARTITION,OFFSET. For a single group, GROUP is optional.",
     .of_sub = "reset"},
    {.name = "group",
     .kind = ArgKind::kString,
     .metavar = "String: consumer group",
     .help = "The consumer group to act on. May be repeated.",
     .repeatable = true,
     .own_short_name = 'g'},
    {.name = "list", .help = "List the consumer groups."},
    {.name = "members", .help = "With --describe: show the members of the group.", .of_sub = "describe"},
    {.name = "offsets", .help = "With --describe: show offsets and lag (the default).", .of_sub = "describe"},
    kOutputOption.for_verbs(kEveryVerb),
    {.name = "reset-offsets",
     .help = "Reset the committed offsets of groups that have no members. Select partitions with --topic or "
             "--all-topics, and the target with a --to-* option, --shift-by, --by-duration or --from-file. Nothing "
             "changes without --execute."},
    // --shift-by and --to-offset are strings because Apache's tool parses them only when it needs the value.
    {.name = "shift-by",
     .kind = ArgKind::kString,
     .metavar = "Long: number-of-offsets",
     .help = "Add this number to the committed offsets. A positive number skips records; a negative number rewinds, so "
             "that records are consumed again.",
     .of_sub = "reset"},
    {.name = "state",
     .kind = ArgKind::kOptional,
     .help = "With --describe: show the state of the group. With --list: add a state column, optionally filtered by a "
             "comma-separated list of states: Stable, Empty, Dead, PreparingRebalance and CompletingRebalance, and "
             "for the consumer protocol Assigning and Reconciling.",
     .of_sub = "list|describe"},
    {.name = "timeout",
     .kind = ArgKind::kLong,
     .metavar = "Long: timeout (ms)",
     .help = "Timeout for each request, including its retries, in milliseconds.",
     .default_value = "5000",
     .of_sub = kEveryVerb},
    {.name = "to",
     .kind = ArgKind::kString,
     .metavar = "String: position",
     .help = "Reset to earliest (or start), latest (or end), an offset, a shift such as +10 or -10, an age such as 2h, "
             "or a time such as 2024-05-01T12:00, which is local unless a zone follows.",
     .of_sub = "reset",
     .own = true,
     .own_metavar = "POSITION"},
    {.name = "to-current",
     .help = "Keep the committed offsets, and reset partitions without one to the log end offset.",
     .of_sub = "reset"},
    {.name = "to-datetime",
     .kind = ArgKind::kString,
     .metavar = "String: datetime",
     .help = "Reset to the first record at or after this time. Format: YYYY-MM-DDTHH:mm:SS.sss, in UTC unless a zone "
             "offset follows.",
     .of_sub = "reset"},
    {.name = "to-earliest",
     .help = "Reset to the log start offset, so that all retained records are consumed again.",
     .of_sub = "reset"},
    {.name = "to-latest",
     .help = "Reset to the log end offset, which skips all unconsumed records.",
     .of_sub = "reset"},
    {.name = "to-offset",
     .kind = ArgKind::kString,
     .metavar = "Long: offset",
     .help = "Reset to this offset. An offset outside the log is replaced by the log start or end offset.",
     .of_sub = "reset"},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "String: topic",
     .help = "The topic whose offsets are reset or deleted. Use TOPIC:0,1,2 to select partitions. May be repeated.",
     .repeatable = true,
     .of_sub = "reset",
     .own_short_name = 't'},
    {.name = "type",
     .kind = ArgKind::kOptional,
     .help =
         "With --list: add a type column, optionally filtered by a comma-separated list of types (classic, consumer).",
     .of_sub = "list"},
    {.name = "validate-regex",
     .kind = ArgKind::kString,
     .metavar = "String: regex",
     .help = "Check the syntax of an RE2 regular expression, as used for topic subscriptions in Kafka 4. No broker "
             "is contacted."},
    {.name = "verbose",
     .help = "With --describe --members: show the partitions assigned to each member.",
     .of_sub = "describe"},
    kWatchOption.for_verbs("list|describe"),
    kYesOption.for_verbs("reset|delete"),
};

// The mutually exclusive reset targets, in the order in which Apache's tool reports conflicts.
constexpr const char* kScenarios[] = {"to-offset",  "to-datetime", "by-duration", "to-earliest", "to-latest",
                                      "to-current", "shift-by",    "from-file",   "to"};

void require_group(OptionRules& rules, const Parsed& p, const std::string& action) {
  rules.reject_if(p.has(action) && !p.has("group") && !p.has("all-groups"),
                  "Option [" + action + "] takes one of these options: [group], [all-groups]");
}

}  // namespace

std::span<const Option> consumer_groups_option_table() { return kConsumerGroupsOptions; }

Fallible<void> check_consumer_groups_usage(const Parsed& p) {
  OptionRules rules(p);
  if (!p.has("validate-regex")) rules.require({"bootstrap-server"});
  require_group(rules, p, "describe");
  rules.reject_if(p.has("describe") && p.has("members") + p.has("offsets") + p.has("state") > 1,
                  "Option [describe] takes at most one of these options: [members], [offsets], [state]");
  rules.reject_if(p.has("describe") && !p.get("state").empty(), "Option [describe] does not take a value for [state]");
  require_group(rules, p, "delete");
  rules.reject_if(p.has("delete") && p.has("topic"),
                  "The consumer does not support topic-specific offset deletion from a consumer group.");
  rules.reject_if(p.has("delete-offsets") && (!p.has("group") || !p.has("topic")),
                  "Option [delete-offsets] takes the following options: [group], [topic]");
  rules.reject_if(p.has("reset-offsets") && p.has("dry-run") && p.has("execute"),
                  "Option [reset-offsets] only accepts one of [execute] and [dry-run]");
  rules.exclude("group", {"all-groups", "list"});
  rules.exclude("export", {"output"});
  rules.exclude("topic", {"list", "describe"});
  rules.reject_if(
      only_one(p, {"list", "describe", "delete", "reset-offsets", "delete-offsets", "validate-regex"}).empty(),
      "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets");
  // Apache's tool ignores --topic here.
  rules.exclude("topic", {"all-topics"});
  rules.reject_if(p.has("delete-offsets") && p.all("group").size() > 1,
                  "Option [delete-offsets] takes only one [group]");
  rules.reject_if(p.has("watch") && !p.has("list") && !p.has("describe"), "--watch requires --list or --describe");
  return rules.result();
}

bool lacks_reset_target(const Parsed& p) {
  return std::ranges::none_of(kScenarios, [&](const char* scenario) { return p.has(scenario); });
}

Fallible<void> check_reset_usage(const Parsed& p) {
  if (!p.has("reset-offsets")) return {};
  OptionRules rules(p);
  require_group(rules, p, "reset-offsets");
  for (const char* used : kScenarios) rules.exclude(used, OptionNames(std::begin(kScenarios), std::end(kScenarios)));
  rules.reject_if(!p.has("all-topics") && !p.has("topic") && !p.has("from-file"),
                  "One of the reset scopes should be defined: --all-topics, --topic.");
  rules.reject_if(lacks_reset_target(p),
                  "Option '[reset-offsets]' requires one of the following scenarios: HashSet([by-duration], "
                  "[to-offset], [from-file], [to-datetime], [to-earliest], [to-current], [shift-by], [to-latest])");
  return rules.result();
}

std::expected<admin::TopicsAndPartitions, ToolError> read_topic_arguments(const std::vector<std::string>& texts) {
  admin::TopicsAndPartitions out;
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
      if (!index) {  // Apache's message has the extra quote too
        return std::unexpected(
            illegal_argument("Invalid partition '" + part + "' specified in topic arg '" + text + "''"));
      }
      out.partitions.push_back({text.substr(0, colon), *index});
    }
  }
  return out;
}

}  // namespace kz::cmd
