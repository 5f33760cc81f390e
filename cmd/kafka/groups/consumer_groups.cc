#include "cmd/kafka/groups/consumer_groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/left_out.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/process/logging.h"
#include "cmd/tool/java_text.h"
#include "core/kafka/topic_regex.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

constexpr const char* kGroupStates[] = {"PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty",
                                        "Assigning",          "Reconciling"};

constexpr Verb kConsumerGroupsVerbs[] = {
    {"list", "", "List the consumer groups.", nullptr, "--list"},
    {"describe", "GROUP...", "Show the offsets and lag, the members or the state of groups.", nullptr,
     "--describe --group"},
    {"reset", "GROUP --to POSITION",
     "Move the committed offsets. It applies to all topics of the group unless --topic is "
     "given, and needs no --execute. It never creates a group.",
     nullptr, "--reset-offsets --group"},
    {"delete", "GROUP...", "Delete groups that have no members.", nullptr, "--delete --group"}};

// The verb `reset` acts unless --dry-run is given, and by default on all topics of the group.
Parsed with_reset_defaults(const Invocation& invocation, Parsed parsed) {
  if (invocation.verb != "reset") return parsed;
  if (!parsed.has("dry-run")) parsed.values_["execute"];
  if (!parsed.has("topic") && !parsed.has("from-file")) parsed.values_["all-topics"];
  return parsed;
}

std::expected<std::vector<std::string>, ToolError> read_states(const std::string& text) {
  std::vector<std::string> states;
  for (const std::string& part : text.empty() ? std::vector<std::string>{} : java_split(text)) {
    const auto* state =
        std::ranges::find(kGroupStates, lower(trim(part)), [](const char* name) { return lower(name); });
    if (state == std::end(kGroupStates)) {
      return std::unexpected(
          illegal_argument("Invalid state list '" + text + "'. Valid states are: " + join(kGroupStates, ", ")));
    }
    states.emplace_back(*state);
  }
  return states;
}

// Prints the table of --list with --type or --state.
void print_group_table(Tool& tool, const auto& groups) {
  size_t width = 15;
  for (const auto& g : groups) width = std::max(width, cell_width(g.id));

  const auto row = [&](const std::string& id, const std::string& type, const std::string& state) {
    std::string line = padded_cell(id, width + 10);
    if (tool.options.has("type")) line += fmt::format(" {:<20}", type);
    if (tool.options.has("state")) line += fmt::format(" {:<20}", state);
    tool.out.line(line);
  };
  row("GROUP", "TYPE", "STATE");
  for (const auto& g : groups) row(g.id, g.type_name(), g.state);
}

// Implements --list --type.
std::expected<int, ToolError> list_typed_groups(Tool& tool) {
  const std::string given = tool.options.get("type");
  std::vector<std::string> types;
  for (const std::string& part : given.empty() ? std::vector<std::string>{} : java_split(lower(given))) {
    types.emplace_back(trim(part));
    if (types.back() == "classic" || types.back() == "consumer") continue;
    return std::unexpected(illegal_argument("Invalid types list '" + given + "'. Valid types are: Consumer, Classic"));
  }
  KZ_TRY(const auto states, read_states(tool.options.get("state")));
  const auto groups =
      tool.session.run(admin::list_consumer_groups, {.states = states, .include_types = true, .types = types});
  if (!groups) return std::unexpected(group_listing_error(groups.error()));
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"group"}, {"type"}, {"state"}};
    return tool.print_results(kColumns, *groups);
  }
  print_group_table(tool, *groups);
  return 0;
}

std::expected<int, ToolError> list_groups(Tool& tool) {
  if (tool.options.has("type")) return list_typed_groups(tool);
  KZ_TRY(const auto states, read_states(tool.options.get("state")));
  LeftOut left_out;
  const auto groups = left_out.list_groups(tool, {.states = states});
  if (!groups) return std::unexpected(group_listing_error(groups.error()));
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"group"}, {"state"}};
    tool.print_results(kColumns, *groups);
  } else if (tool.options.has("state")) {
    print_group_table(tool, *groups);
  } else {
    for (const auto& g : *groups) tool.out.line(g.id);
  }
  return left_out.any() ? 1 : 0;
}

std::expected<int, ToolError> consumer_groups_steps(Tool& tool) {
  tool.session.set_timeout(tool.options.number32("timeout"));
  const auto act = [&] {
    if (tool.options.has("list")) return list_groups(tool);
    if (tool.options.has("describe")) return describe_groups(tool);
    if (tool.options.has("delete")) return delete_groups(tool);
    return tool.options.has("reset-offsets") ? reset_group_offsets(tool) : delete_group_offsets(tool);
  };
  auto result = act();
  if (result || tool.format != Format::kClassic || result.error().code != ToolErrc::kInvalidArgument) return result;
  tool.out.flush();
  return usage_and_die(tool.invocation, result.error().message, result.error().hint);
}

int print_group_error(Output& out, const ToolError& e, int status) {
  put_error(out, "Executing consumer group command failed due to " + e.message);
  status = finish_output(out, status);
  print_stack_trace(e);
  return status;
}

// Reports an invalid option value when run under Apache's script name. Most such errors exit with status 0.
int group_value_error(const UsageError& e) {
  const Invocation by_script{.command = &kConsumerGroupsCommand};
  if (is_client_option_error(e)) return usage_and_die(by_script, e.message, e.hint);
  const bool apache_detects = !e.cause.empty() || e.kind == UsageError::Kind::kRepeatedOption;
  if (!apache_detects) return report_value_error(e);
  return print_value_error(e, [&](Output& out, const ToolError& error) {
    return print_group_error(out, error, strict_exit(by_script) ? 1 : 0);
  });
}

int run_consumer_groups(const Invocation& invocation, const Parsed& given) {
  start_tool_logging();
  const Parsed parsed = with_reset_defaults(invocation, given);
  for (const std::string_view name : {"members", "verbose", "offsets", "state", "type"}) {
    const bool listed = name == "state" || name == "type";
    if (!parsed.has(name) || (parsed.has("list") && listed) || (parsed.has("describe") && name != "type")) continue;
    return report_usage_error(
        invocation, {"Option(s) [" + std::string(name) + "] are unavailable given other options on the command line",
                     "joptsimple.UnavailableOptionException",
                     "--" + std::string(name) + " requires " + (name == "type" ? "--list" : "--describe")});
  }
  if (const auto valid = check_consumer_groups_usage(parsed); !valid) {
    return usage_and_die(invocation, valid.error().text());
  }
  if (const auto regex = parsed.maybe("validate-regex")) {
    const auto syntax = kafka::TopicRegex::compile(*regex);
    Output out;
    out.line("The regular expression `" + *regex + "` is " +
             (syntax ? "valid." : "invalid: " + syntax.error().text() + "."));
    return finish_output(out, strict_exit(invocation) && !syntax ? 1 : 0);
  }
  if (parsed.has("reset-offsets") && !parsed.has("dry-run") && !parsed.has("execute")) {
    std::fputs(
        "WARN: No action will be performed as the --execute option is missing.In a future major release, the default "
        "behavior of this command will be to prompt the user before executing the reset rather than doing a dry run. "
        "You should add the --dry-run option explicitly if you are scripting this command and want to keep the current "
        "default behavior without prompting.\n",
        stderr);
  }
  if (const auto valid = check_reset_usage(parsed); !valid) {
    if (lacks_reset_target(parsed)) {
      return usage_and_die(invocation, invocation.by_own_name() ? "the new position is missing" : valid.error().text(),
                           std::string("add --to with ") + kResetTargets);
    }
    return usage_and_die(invocation, valid.error().text());
  }
  const int failed = strict_exit(invocation) ? 1 : 0;
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), consumer_groups_steps,
                  [failed](Output& out, const ToolError& e) { return print_group_error(out, e, failed); });
}

}  // namespace

std::expected<admin::GroupSet, ToolError> selected_groups(Tool& tool) {
  if (!tool.options.has("all-groups")) return admin::group_set(tool.options.all("group"));
  auto all = tool.session.run(admin::all_consumer_groups);
  if (!all) return std::unexpected(group_listing_error(all.error()));
  return std::move(*all);
}

void print_group_list_hint(Tool& tool) {
  tool.out.flush();
  hint(tool.with_suggestion(Missing::kGroup, kListGroupsHint));
}

ToolError group_listing_error(const admin::AdminError& error) {
  if (error.kafka_error != kafka::ErrorCode::kBrokerNotAvailable) return execution_exception(error);
  return execution_exception({"org.apache.kafka.common.KafkaException", error.message});
}

void put_error(Output& out, const std::string& message) { out.line("\nError: " + message); }

const Command kConsumerGroupsCommand{
    .name = "consumer-groups",
    .aliases = {"kafka-consumer-groups", "kafka-consumer-groups.sh", "kafka.admin.ConsumerGroupCommand",
                "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"},
    .summary = "Describe, reset and delete consumer groups",
    .synopsis =
        "--bootstrap-server HOSTS (--list | --describe | --delete | --reset-offsets | --delete-offsets) "
        "[--group NAME | --all-groups] ...",
    .description =
        "Lists, describes and deletes consumer groups, and resets or deletes their committed offsets. The output "
        "matches that of Apache's kafka-consumer-groups.sh. Under that script name, an error from a broker exits with "
        "status 0, as in Apache Kafka, unless KZ_STRICT_EXIT=1 is set. As `kz consumer-groups` or with --output, it "
        "exits with status 1.",
    .options = consumer_groups_option_table(),
    .grammar = Grammar::kJoptUncaught,
    .run = run_consumer_groups,
    .value_error = group_value_error,
    .examples =
        "kz group describe billing -o table\n"
        "kz group reset billing --to earliest --dry-run\n"
        "kz group reset billing --topic orders --to 2h\n"
        "kz consumer-groups --reset-offsets --group billing --topic orders --to-datetime 2024-12-24T00:00:00.000 "
        "--execute\n"
        "kz group delete billing\n",
    .verbs = kConsumerGroupsVerbs,
    .nickname = "group"};

}  // namespace kz::cmd
