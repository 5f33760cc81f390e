#include "cmd/kafka/groups/groups.h"

#include <algorithm>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/groups/group_requests.h"
#include "cmd/process/logging.h"
#include "core/text/text.h"
#include "core/text/utf8.h"

namespace kz::cmd {
namespace {

constexpr const char* kGroupTypes[] = {"Classic", "Consumer", "Share", "Streams"};
constexpr std::chrono::milliseconds kGroupsTimeout{30000};

constexpr Option kGroupsOptions[] = {
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "String: server to connect to",
     .help = "The brokers to ask, host:port, several separated by commas.",
     .required = true},
    kCommandConfigOption,
    {.name = "consumer", .help = "Only groups of consumers, of either protocol, and those that only commit offsets."},
    {.name = "group-type",
     .kind = ArgKind::kString,
     .metavar = "String: type",
     .help = "Only groups of this type: classic, consumer, share or streams."},
    {.name = "list", .help = "List the groups."},
    kOutputOption,
    {.name = "protocol",
     .kind = ArgKind::kString,
     .metavar = "String: protocol",
     .help = "Only groups of this protocol."},
    {.name = "share", .help = "Only share groups."},
    {.name = "streams", .help = "Only groups of Kafka Streams' own protocol."},
    kWatchOption,
};

void keep_asked_for(std::vector<ListedGroup>& groups, const Parsed& o) {
  const std::string type = o.has("share") ? "share" : o.has("streams") ? "streams" : o.get("group-type");
  if (!type.empty()) std::erase_if(groups, [&](const ListedGroup& g) { return !equals_ignore_case(g.type, type); });
  if (const auto protocol = o.maybe("protocol")) {
    std::erase_if(groups, [&](const ListedGroup& g) { return g.protocol != *protocol; });
  }
  if (!o.has("consumer")) return;
  std::erase_if(groups, [](const ListedGroup& g) {
    return g.protocol != "consumer" && !g.protocol.empty() && !equals_ignore_case(g.type, "consumer");
  });
}

std::expected<int, ToolError> list_all_groups(Tool& tool) {
  tool.session.set_timeout(static_cast<int32_t>(kGroupsTimeout.count()));
  auto groups = GroupRequests(tool.session, kGroupsTimeout).list_all();
  if (!groups) return std::unexpected(groups.error());
  keep_asked_for(*groups, tool.options);
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"group"}, {"type"}, {"protocol"}, {"state"}};
    Rows rows(tool.format, kColumns);
    for (const auto& g : *groups) rows.add(g.id, g.type_name(), g.protocol, g.state);
    rows.print(tool.out);
    return 0;
  }
  size_t width = 20;
  for (const auto& g : *groups) width = std::max({width, utf16_length(g.id), utf16_length(g.protocol)});
  std::string line;
  const auto row = [&](std::string_view id, std::string_view type, std::string_view protocol, bool title) {
    line.clear();
    for (const std::string_view cell : {id, type, protocol}) put_cell(line, cell, width);
    if (title) line.pop_back();  // no space behind the last title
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
    return throw_usage_error(invocation, {"--group-type must be a valid group type.",
                                          "java.lang.IllegalArgumentException", "classic, consumer, share or streams"});
  }
  for (const char* kind : {"consumer", "share", "streams"}) {
    for (const char* other : {"consumer", "group-type", "protocol", "share", "streams"}) {
      if (std::string_view(kind) == other) continue;
      if (std::string problem = conflicting_option(parsed, kind, {other}); !problem.empty()) {
        return usage_and_die(invocation, problem);
      }
    }
  }
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), list_all_groups, print_failed_command("groups"));
}

}  // namespace

const Command kGroupsCommand{
    .name = "groups",
    .aliases = {"kafka-groups", "kafka-groups.sh", "org.apache.kafka.tools.GroupsCommand"},
    .summary = "List consumer, share and streams groups",
    .synopsis = "--bootstrap-server HOSTS --list [--group-type TYPE | --consumer | --share | --streams]",
    .description =
        "Prints what kafka-groups.sh of Apache Kafka 4 prints, on brokers of any release. Brokers before 3.8 do "
        "not tell the type of a group. `kz consumer-groups` and `kz lag` say more of groups of consumers.",
    .options = kGroupsOptions,
    .grammar = Grammar::kJoptUsage,
    .run = run_groups,
    .examples =
        "kz groups --list\n"
        "kz groups --list --consumer\n"};

}  // namespace kz::cmd
