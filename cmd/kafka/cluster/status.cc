// kz status: how a cluster is, and what to do next.
#include <algorithm>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/cluster/cluster_status.h"
#include "cmd/kafka/cluster/daily.h"
#include "cmd/process/logging.h"

namespace kz::cmd {
namespace {

namespace json = boost::json;

constexpr Option kStatusOptions[] = {kLocalServerOption, kCommandConfigOption, kOutputOption, kWatchOption,
                                     kStalledAfterOption};
constexpr size_t kGroupsShown = 5;

// What a broker does for the partitions.
struct BrokerLoad {
  size_t leads = 0;
  size_t replicas = 0;
};
std::map<BrokerId, BrokerLoad> loads_of(const ClusterStatus& s) {
  std::map<BrokerId, BrokerLoad> out;
  for (const auto& [name, topic] : s.topics) {
    for (const auto& [index, p] : topic.partitions) {
      if (p.leader >= 0) ++out[p.leader].leads;
      for (const BrokerId id : p.replicas) ++out[id].replicas;
    }
  }
  return out;
}

size_t partition_count(const ClusterStatus& s) {
  size_t count = 0;
  for (const auto& [name, topic] : s.topics) count += topic.partitions.size();
  return count;
}

std::vector<Problem> status_warnings(const ClusterStatus& s) {
  std::vector<Problem> out = warnings_of(s);
  for (const std::string& what : s.unchecked) out.push_back({"could not check " + what, ""});
  return out;
}

json::value status_document(const ClusterStatus& s, const std::vector<Problem>& problems) {
  json::array brokers, zookeeper, groups, log_dirs, wrong, warnings;
  auto loads = loads_of(s);
  for (const auto& [id, node] : s.brokers) {
    brokers.push_back({{"broker", id},
                       {"address", node.host + ":" + std::to_string(node.port)},
                       {"rack", json::value_from(node.rack)},
                       {"controller", id == s.controller},
                       {"leads", loads[id].leads},
                       {"replicas", loads[id].replicas},
                       {"state", "up"}});
  }
  for (const BrokerId id : down_brokers(s)) {
    brokers.push_back({{"broker", id},
                       {"address", nullptr},
                       {"rack", nullptr},
                       {"controller", false},
                       {"leads", loads[id].leads},
                       {"replicas", loads[id].replicas},
                       {"state", "down"}});
  }
  for (const auto& server : s.zookeeper) {
    zookeeper.push_back(
        {{"address", server.address}, {"mode", server.mode.empty() ? json::value() : json::value(server.mode)}});
  }
  for (const auto& g : s.groups)
    groups.push_back({{"group", g.group}, {"state", g.state}, {"lag", json::value_from(g.lag)}});
  for (const auto& dir : s.log_dirs) {
    log_dirs.push_back({{"broker", dir.broker},
                        {"log_dir", dir.path},
                        {"offline", dir.offline},
                        {"used_percent", json::value_from(dir.used_percent)}});
  }
  for (const auto& p : problems) wrong.push_back({{"problem", p.what}, {"advice", p.advice}});
  for (const auto& w : status_warnings(s)) warnings.push_back({{"warning", w.what}, {"advice", w.advice}});
  return {{"cluster_id", s.id},
          {"healthy", problems.empty()},
          {"topics", s.topics.size()},
          {"partitions", partition_count(s)},
          {"brokers", brokers},
          {"zookeeper", zookeeper},
          {"log_dirs", log_dirs},
          {"groups", groups},
          {"problems", wrong},
          {"warnings", warnings},
          {"reassigning_partitions", s.reassigning.size()}};
}

Tone mode_tone(const json::value& mode) {
  return mode.is_null() || mode == json::value(kNoQuorumMode) ? Tone::kBad : Tone::kPlain;
}
Tone broker_state_tone(const json::value& state) { return state == "down" ? Tone::kBad : Tone::kPlain; }
Tone used_tone(const json::value& used) {
  return used.is_int64() && used.get_int64() >= 90 ? Tone::kBad : Tone::kPlain;
}

void print_status(Tool& tool, const ClusterStatus& s, const std::vector<Problem>& problems) {
  static constexpr Column kBrokers[] = {{"broker"},
                                        {"address"},
                                        {"rack"},
                                        {"controller"},
                                        {"leads"},
                                        {"replicas"},
                                        {"disk_percent", false, used_tone},
                                        {"state", false, broker_state_tone}};
  static constexpr Column kZooKeeper[] = {{"zookeeper"}, {"mode", false, mode_tone}};
  static constexpr Column kGroups[] = {{"group"}, {"state"}, {"lag"}};
  const auto counted = [](size_t n, const char* what) { return std::to_string(n) + what + (n == 1 ? "" : "s"); };
  tool.out.line("cluster " + s.id + ": " + counted(s.topics.size(), " topic") + ", " +
                counted(partition_count(s), " partition") + "\n");
  Rows brokers(tool.format, kBrokers);
  auto loads = loads_of(s);
  for (const auto& [id, node] : s.brokers) {
    std::optional<int> used;
    for (const auto& dir : s.log_dirs) {
      if (dir.broker == id && dir.used_percent) used = std::max(used.value_or(0), *dir.used_percent);
    }
    brokers.add(id, node.host + ":" + std::to_string(node.port), node.rack, id == s.controller ? "yes" : "",
                loads[id].leads, loads[id].replicas, used, "up");
  }
  for (const BrokerId id : down_brokers(s)) {
    const std::optional<std::string> unknown;
    brokers.add(id, unknown, unknown, "", loads[id].leads, loads[id].replicas, unknown, "down");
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
  Rows groups(tool.format, kGroups);
  size_t shown = 0;
  for (const auto& g : s.groups) {
    if ((!g.lag || *g.lag > 0) && ++shown <= kGroupsShown) groups.add(g.group, g.state, g.lag);
  }
  if (shown > 0) {
    tool.out.line("");
    groups.print(tool.out);
    if (shown > kGroupsShown) tool.out.line(std::to_string(shown - kGroupsShown) + " more groups are behind: `kz lag`");
  }
  tool.out.line("");
  if (!s.reassigning.empty()) {
    tool.out.line("reassigning " + counted(s.reassigning.size(), " partition") + ": `kz reassign-partitions --list`");
  }
  for (const auto& p : problems) {
    put_toned(tool.out, Tone::kBad, p.what);
    tool.out.line("\n  " + p.advice);
  }
  const std::vector<Problem> warnings = status_warnings(s);
  for (const auto& w : warnings) {
    put_toned(tool.out, Tone::kWarning, "warning: " + w.what);
    tool.out.line(w.advice.empty() ? "" : "\n  " + w.advice);
  }
  if (problems.empty() && warnings.empty()) {
    put_toned(tool.out, Tone::kGood, "nothing is wrong");
    tool.out.put("\n");
  }
}

std::expected<int, ToolError> show_status(Tool& tool) {
  const auto status = ask_cluster_status(tool.session, stalled_after(tool.options));
  if (!status) return std::unexpected(status.error());
  const auto problems = problems_of(*status);
  if (tool.format <= Format::kWide) {
    print_status(tool, *status, problems);
  } else {
    print_document(tool.out, tool.format, status_document(*status, problems));
  }
  return problems.empty() ? 0 : 1;
}

int run_status(const Invocation& invocation, const Parsed& parsed) {
  if (!parsed.words().empty()) {
    return report_usage_error(invocation, {"what is '" + parsed.words()[0] + "'? It takes options alone", "",
                                           "--bootstrap-server names another cluster"});
  }
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);  // the hint says it
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), show_status, print_uncaught);
}

}  // namespace

const Command kStatusCommand{
    .name = "status",
    .aliases = {},
    .summary = "Show cluster health and suggest next steps",
    .synopsis = "[--bootstrap-server HOSTS] [--watch] [-o FORMAT]",
    .description =
        "Brokers, ZooKeeper servers, disks, partitions without a leader or with replicas behind, groups with "
        "lag. Status 1 when something is wrong; warnings and running reassignments do not change the status.",
    .options = kStatusOptions,
    .grammar = Grammar::kPlain,
    .run = run_status,
    .examples =
        "kz status\n"
        "kz status --bootstrap-server kafka1:9092 --watch\n"
        "kz status -o json\n"};

}  // namespace kz::cmd
