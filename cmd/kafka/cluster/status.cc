#include "cmd/kafka/cluster/status.h"

#include <algorithm>
#include <utility>

#include "cmd/checks/health_check.h"
#include "cmd/cli/command_line.h"
#include "cmd/cli/command_target.h"
#include "cmd/process/logging.h"
#include "core/admin/diagnosis.h"

namespace kz::cmd {
namespace {

namespace json = boost::json;

constexpr Option kStatusOptions[] = {kLocalServerOption,  kCommandConfigOption,
                                     kOutputOption,       kWatchOption,
                                     kStalledAfterOption, {.name = "internal", .help = "Count internal topics too."}};
constexpr size_t kGroupsShown = 5;

Tone mode_tone(const json::value& mode) {
  const admin::ZooKeeperHealth server{.mode = mode.is_string() ? std::string(mode.get_string()) : ""};
  return server.has_quorum() ? Tone::kPlain : Tone::kBad;
}
Tone broker_state_tone(const json::value& state) {
  return state == "down" || state == "lost" ? Tone::kBad : Tone::kPlain;
}
Tone used_tone(const json::value& used) {
  if (!used.is_int64() || used.get_int64() < admin::kDiskNearlyFullPercent) return Tone::kPlain;
  return used.get_int64() < admin::kDiskFullPercent ? Tone::kWarning : Tone::kBad;
}

std::string status_count(size_t n, const char* what) { return std::to_string(n) + what + (n == 1 ? "" : "s"); }

// The numbers of topics and partitions to show. Problems of internal topics are always reported.
std::pair<size_t, size_t> shown_counts(const Tool& tool, const admin::ClusterStatus& status) {
  size_t topics = 0, partitions = 0;
  for (const auto& [name, topic] : status.topics) {
    if (topic.internal && !tool.options.has("internal")) continue;
    ++topics;
    partitions += topic.partitions.size();
  }
  return {topics, partitions};
}

// Shows what each replica of an offline partition has. With one replica there is nothing to compare.
void print_offline_replicas(Tool& tool, const admin::ClusterStatus& s) {
  constexpr size_t kPartitionsShown = 10;
  static constexpr Column kReplicas[] = {
      {"partition"},    {"broker"},         {"in_sync"}, {.key = "state", .tone = broker_state_tone},
      {"leader_epoch"}, {"log_end_offset"}, {"awaited"}};
  Rows replicas(tool.format, kReplicas);
  size_t replicated = 0;
  for (const admin::OfflinePartition& partition : s.offline_partitions) {
    if (partition.size() == 1 || ++replicated > kPartitionsShown) continue;
    for (const admin::OfflineReplica& replica : partition) replicas.add_object(replica);
  }
  if (replicated == 0) return;
  tool.out.line("\nreplicas of offline partitions:");
  replicas.print(tool.out);
  if (replicated > kPartitionsShown)
    tool.out.line(std::to_string(replicated - kPartitionsShown) + " more partitions; " +
                  suggest({"kz", "status", "-o", "json"}) + " lists all");
}

void print_status_tables(Tool& tool, const admin::ClusterStatus& s) {
  static constexpr Column kBrokers[] = {{"broker"},
                                        {"address"},
                                        {"rack"},
                                        {"controller"},
                                        {"leaders"},
                                        {"replicas"},
                                        {.key = "disk_percent", .tone = used_tone},
                                        {.key = "state", .tone = broker_state_tone}};
  static constexpr Column kZooKeeper[] = {{"zookeeper"}, {.key = "mode", .tone = mode_tone}};
  static constexpr Column kGroups[] = {{"group"}, {"state"}, {"lag"}};
  const auto [topics, partitions] = shown_counts(tool, s);
  tool.out.line("cluster " + s.id + ": " + status_count(topics, " topic") + ", " +
                status_count(partitions, " partition") + "\n");
  Rows brokers(tool.format, kBrokers);
  auto loads = admin::broker_loads(s);
  for (const auto& [id, node] : s.brokers) {
    std::optional<int> used;
    for (const auto& dir : s.log_dirs) {
      if (dir.broker == id && dir.used_percent) used = std::max(used.value_or(0), *dir.used_percent);
    }
    brokers.add(id, node.host + ":" + std::to_string(node.port), node.rack, id == s.controller ? "yes" : "",
                loads[id].leaders, loads[id].replicas, used, "up");
  }
  for (const BrokerId id : s.down_brokers()) {
    const std::optional<std::string> unknown;
    brokers.add(id, unknown, unknown, "", loads[id].leaders, loads[id].replicas, unknown, "down");
  }
  brokers.print(tool.out);
  if (!s.zookeeper.empty()) {
    tool.out.line("");
    Rows servers(tool.format, kZooKeeper);
    for (const auto& z : s.zookeeper) {
      servers.add(z.address, z.mode.empty() ? std::nullopt : std::optional(z.mode));
    }
    servers.print(tool.out);
  }
  print_offline_replicas(tool, s);
  Rows groups(tool.format, kGroups);
  size_t shown = 0;
  for (const auto& g : s.groups) {
    if (g.lag.records == 0 || g.topics.empty() || ++shown > kGroupsShown) continue;
    groups.add(g.group, g.description.state, g.lag.table_cell());
  }
  if (shown > 0) {
    tool.out.line("");
    groups.print(tool.out);
    if (shown > kGroupsShown)
      tool.out.line(std::to_string(shown - kGroupsShown) + " more groups have lag; " + suggest({"kz", "lag"}) +
                    " lists all");
  }
}

void print_status_findings(Tool& tool, const admin::ClusterStatus& s, const Findings& problems) {
  if (!s.reassigning.empty()) {
    tool.out.line("reassigning " + status_count(s.reassigning.size(), " partition") + ": " +
                  suggest({"kz", "reassign-partitions", "--list"}));
  }
  const auto print = [&](const Finding& finding, Tone tone, const char* prefix) {
    const RenderedFinding text = finding.render(for_target(target_words(tool.invocation, tool.options)));
    put_toned(tool.out, tone, prefix + text.message);
    tool.out.line(text.remedy.empty() ? "" : "\n  " + text.remedy);
  };
  const Findings warnings = admin::find_warnings_and_skipped_checks(s);
  for (const Finding& problem : problems) print(problem, Tone::kBad, "");
  for (const Finding& warning : warnings) print(warning, Tone::kWarning, "warning: ");
  if (problems.empty() && warnings.empty()) {
    put_toned(tool.out, Tone::kGood, "no problems found");
    tool.out.put("\n");
  }
}

std::expected<int, ToolError> show_status(Tool& tool) {
  KZ_TRY(auto status, query_cluster_status(tool.session, stalled_after(tool.options)));
  const auto problems = admin::find_problems(status);
  if (tool.format <= Format::kWide) {
    // The findings go where they stay in sight: --watch cuts off the bottom, and other output scrolls off the top.
    const bool findings_first = tool.options.has("watch");
    findings_first ? print_status_findings(tool, status, problems) : print_status_tables(tool, status);
    tool.out.line("");
    findings_first ? print_status_tables(tool, status) : print_status_findings(tool, status, problems);
  } else {
    json::value document = admin::status_json(status, for_target(target_words(tool.invocation, tool.options)));
    const auto [topics, partitions] = shown_counts(tool, status);
    document.as_object()["topics"] = topics;
    document.as_object()["partitions"] = partitions;
    print_document(tool.out, tool.format, document);
  }
  return problems.empty() ? 0 : 1;
}

int run_status(const Invocation& invocation, const Parsed& parsed) {
  if (!parsed.words().empty()) {
    return report_usage_error(invocation, {"unexpected argument '" + parsed.words()[0] + "'", "",
                                           "use --bootstrap-server to select a cluster"});
  }
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);  // connection warnings would repeat the hint
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), show_status, print_uncaught);
}

}  // namespace

const Command kStatusCommand{
    .name = "status",
    .aliases = {},
    .summary = "Show cluster health and suggest next steps",
    .synopsis = "[-b HOSTS] [--watch] [-o FORMAT]",
    .description =
        "Shows the brokers, ZooKeeper servers, disk usage and consumer lag. Reports problems such as offline, "
        "under-replicated and under-min-ISR partitions, each with a suggested fix. Exits with status 1 if there is a "
        "problem. Warnings and reassignments in progress do not affect the exit status.",
    .options = kStatusOptions,
    .grammar = Grammar::kPlain,
    .run = run_status,
    .examples =
        "kz status\n"
        "kz status -b kafka1:9092 --watch\n"
        "kz status -o json\n"};

}  // namespace kz::cmd
