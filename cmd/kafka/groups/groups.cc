#include "cmd/kafka/groups/groups.h"

#include <algorithm>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/process/logging.h"
#include "cmd/tool/java_text.h"
#include "core/text/text.h"
#include "core/text/utf8.h"

namespace kz::cmd {
namespace {

constexpr const char* kGroupTypes[] = {"Classic", "Consumer", "Share", "Streams"};
constexpr int32_t kGroupsTimeoutMs = 30000;

constexpr Verb kGroupsVerbs[] = {{"list", "", "List the groups of all types.", nullptr, "--list"}};

constexpr Option kGroupsOptions[] = {
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "String: server to connect to",
     .help = "Brokers to connect to, as a comma-separated list of host:port.",
     .required = true,
     .of_sub = kEveryVerb},
    kCommandConfigOption.for_verbs(kEveryVerb),
    {.name = "consumer",
     .help = "List only consumer groups, including groups that only commit offsets.",
     .of_sub = "list"},
    {.name = "group-type",
     .kind = ArgKind::kString,
     .metavar = "String: type",
     .help = "List only groups of this type: classic, consumer, share or streams.",
     .of_sub = "list"},
    {.name = "list", .help = "List the groups."},
    kOutputOption.for_verbs("list"),
    {.name = "protocol",
     .kind = ArgKind::kString,
     .metavar = "String: protocol",
     .help = "List only groups with this protocol type.",
     .of_sub = "list"},
    {.name = "share", .help = "List only share groups.", .of_sub = "list"},
    {.name = "streams", .help = "List only streams groups.", .of_sub = "list"},
    kWatchOption.for_verbs("list"),
};

void apply_group_filters(std::vector<admin::ListedGroup>& groups, const Parsed& o) {
  const std::string type = o.has("share") ? "share" : o.has("streams") ? "streams" : o.get("group-type");
  if (!type.empty())
    std::erase_if(groups, [&](const admin::ListedGroup& g) { return !equals_ignore_case(g.type, type); });
  if (const auto protocol = o.maybe("protocol")) {
    std::erase_if(groups, [&](const admin::ListedGroup& g) { return g.protocol != *protocol; });
  }
  if (!o.has("consumer")) return;
  std::erase_if(groups, [](const admin::ListedGroup& g) {
    return g.protocol != "consumer" && !g.protocol.empty() && !equals_ignore_case(g.type, "consumer");
  });
}

std::expected<int, ToolError> list_all_groups(Tool& tool) {
  tool.session.set_timeout(kGroupsTimeoutMs);
  auto groups = tool.session.run(admin::list_groups);
  if (!groups) return std::unexpected(group_listing_error(groups.error()));
  apply_group_filters(*groups, tool.options);
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"group"}, {"type"}, {"protocol"}, {"state"}};
    return tool.print_results(kColumns, *groups);
  }
  size_t width = 20;
  for (const auto& g : *groups) width = std::max({width, cell_width(g.id), cell_width(g.protocol)});
  std::string line;
  const auto row = [&](std::string_view id, std::string_view type, std::string_view protocol, bool title) {
    line.clear();
    for (const std::string_view cell : {id, type, protocol}) put_cell(line, cell, width);
    if (title) line.pop_back();  // Apache's header has no space after its last cell
    tool.out.line(line);
  };
  row("GROUP", "TYPE", "PROTOCOL", true);
  for (const auto& g : *groups) row(g.id, g.type_name(), g.protocol, false);
  return 0;
}

int run_groups(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (!parsed.has("list")) return usage_and_die(invocation, "Command must include exactly one action: --list.");
  const std::string type = lower(parsed.get("group-type"));
  if (parsed.has("group-type") && std::none_of(std::begin(kGroupTypes), std::end(kGroupTypes),
                                               [&](const char* name) { return lower(name) == type; })) {
    return throw_usage_error(invocation,
                             {"--group-type must be a valid group type.", "java.lang.IllegalArgumentException",
                              "the valid types are classic, consumer, share and streams"});
  }
  OptionRules rules(parsed);
  for (const char* kind : {"consumer", "share", "streams"}) {
    rules.exclude(kind, {"consumer", "group-type", "protocol", "share", "streams"});
  }
  if (!rules.ok()) return usage_and_die(invocation, rules.problem());
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), list_all_groups,
                  print_failed_command("groups", "org.apache.kafka.tools.GroupsCommand"));
}

}  // namespace

const Command kGroupsCommand{
    .name = "groups",
    .aliases = {"kafka-groups", "kafka-groups.sh", "org.apache.kafka.tools.GroupsCommand"},
    .summary = "List consumer, share and streams groups",
    .synopsis = "--bootstrap-server HOSTS --list [--group-type TYPE | --consumer | --share | --streams]",
    .description =
        "Lists groups of all types. The output matches that of kafka-groups.sh in Apache Kafka 4. Older brokers are "
        "supported, but those before Kafka 3.8 do not report group types. For details about consumer groups, use `kz "
        "consumer-groups` or `kz lag`.",
    .options = kGroupsOptions,
    .grammar = Grammar::kJoptUsage,
    .run = run_groups,
    .examples =
        "kz groups --list\n"
        "kz groups --list --consumer\n",
    .verbs = kGroupsVerbs};

}  // namespace kz::cmd
