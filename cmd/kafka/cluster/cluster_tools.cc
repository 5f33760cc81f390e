#include "cmd/kafka/cluster/cluster_tools.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <span>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/cluster/broker_api_versions.h"
#include "cmd/kafka/cluster/quorum_voters.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka_client/plain_error.h"
#include "cmd/process/logging.h"
#include "cmd/process/wall_clock.h"
#include "cmd/tool/java_text.h"
#include "cmd/tool/tool.h"
#include "core/admin/brokers.h"
#include "core/admin/cluster.h"
#include "core/admin/quorum.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

constexpr const char* kOldClusterSubs = "cluster-id|unregister";
constexpr const char* kNewerClusterSubs = "unregister-controller|list-endpoints|api-versions";
constexpr const char* kClusterSubs = "cluster-id|unregister|unregister-controller|list-endpoints|api-versions";

constexpr Option controller_option_of_cluster() {
  Option option = kBootstrapControllerOption;
  option.short_name = 'C';
  return option;
}

constexpr Option kClusterOptions[] = {
    controller_option_of_cluster(),
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "BOOTSTRAP_SERVER",
     .help = "Brokers to connect to, as a comma-separated list of host:port.",
     .short_name = 'b',
     .of_sub = kClusterSubs},
    {.name = "config",
     .kind = ArgKind::kString,
     .metavar = "CONFIG",
     .help = "Properties file with admin client settings. It may set bootstrap.servers.",
     .short_name = 'c',
     .of_sub = kClusterSubs},
    {.name = "command-config",
     .kind = ArgKind::kString,
     .metavar = "CONFIG",
     .help = "The name of --config in Kafka 4.",
     .own = true},
    kDryRunOption,
    {.name = "id",
     .kind = ArgKind::kInt,
     .metavar = "ID",
     .help = "The id of the broker or controller to unregister.",
     .required = true,
     .short_name = 'i',
     .of_sub = "unregister|unregister-controller"},
    {.name = "include-fenced-brokers",
     .help = "With list-endpoints: include fenced brokers. Requires Kafka 4.0 or later.",
     .of_sub = "list-endpoints"},
    kOutputOption,
    kWatchOption,
    kYesOption,
};

constexpr Option kMetadataQuorumOptions[] = {
    kBootstrapControllerOption,
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "BOOTSTRAP_SERVER",
     .help = "Brokers to connect to, as a comma-separated list of host:port.",
     .required = true},
    {.name = "command-config",
     .kind = ArgKind::kString,
     .metavar = "COMMAND_CONFIG",
     .help = "Properties file with admin client settings. With add-controller: the configuration file of the new "
             "controller."},
    {.name = "controller-directory-id",
     .kind = ArgKind::kString,
     .metavar = "CONTROLLER_DIRECTORY_ID",
     .help = "With remove-controller: the controller's directory id (directory.id in its meta.properties).",
     .required = true,
     .short_name = 'd',
     .of_sub = "remove-controller"},
    {.name = "controller-id",
     .kind = ArgKind::kInt,
     .metavar = "CONTROLLER_ID",
     .help = "With remove-controller: the id of the controller to remove from the quorum.",
     .required = true,
     .short_name = 'i',
     .of_sub = "remove-controller"},
    {.name = "dry-run",
     .help = "Show what would be done without changing anything.",
     .of_sub = "add-controller|remove-controller"},
    {.name = "unregister",
     .help = "With remove-controller: also unregister the controller. Requires Kafka 4.4 or later.",
     .of_sub = "remove-controller"},
    {.name = "status",
     .help = "Show the leader, the voters, the observers and the maximum follower lag.",
     .of_sub = "describe"},
    {.name = "replication",
     .help = "Show the log end offset and lag of each replica of the metadata log.",
     .of_sub = "describe"},
    {.name = "human-readable",
     .help = "With --replication: show elapsed times instead of timestamps.",
     .of_sub = "describe"},
    kOutputOption,
    kWatchOption,
};

std::expected<int, ToolError> show_cluster_id(Tool& tool) {
  KZ_TRY(const auto cluster, or_execution_exception(tool.session.run(admin::describe_cluster)));
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"cluster_id"}, {"controller"}, {"brokers"}};
    tool.print_results(kColumns, std::span(&cluster, 1));
  } else if (cluster.id.empty()) {
    tool.out.line("No cluster ID found. The Kafka version is probably too old.");
  } else {
    tool.out.line("Cluster ID: " + cluster.id);
  }
  return 0;
}

std::expected<int, ToolError> show_endpoints(Tool& tool) {
  const bool controllers = tool.options.has("bootstrap-controller");
  const bool include_fenced = tool.options.has("include-fenced-brokers");
  if (controllers && include_fenced) {
    return std::unexpected(
        message_only_error("The option --include-fenced-brokers is only supported with --bootstrap-server option"));
  }
  KZ_TRY(const auto endpoints,
         or_execution_exception(tool.session.run(admin::list_endpoints, {.include_fenced = include_fenced})));
  const char* role = controllers ? "controller" : "broker";
  const auto state_of = [](const admin::NodeEndpoint& e) { return e.fenced ? "fenced" : "unfenced"; };
  if (tool.format != Format::kClassic) {
    const Column columns[] = {{role}, {"host"}, {"port"}, {"rack"}, {"state"}, {"endpoint_type"}};
    Rows rows(tool.format, columns);
    for (const auto& e : endpoints) rows.add(e.id, e.host, e.port, e.rack, state_of(e), role);
    rows.print(tool.out);
    return 0;
  }
  size_t host_width = 0, rack_width = 0;
  for (const auto& e : endpoints) {
    host_width = std::max(host_width, e.host.size());
    rack_width = std::max(rack_width, e.rack ? cell_width(*e.rack) : 0);
  }
  if (rack_width == 0) rack_width = 10;
  const auto line = [&](auto id, const std::string& host, auto port, const std::string& rack, const char* state,
                        const char* type) {
    std::string text =
        fmt::format("{:<10} {:<{}} {:<10} {} ", id, host, host_width, port, padded_cell(rack, rack_width));
    if (!controllers) text += fmt::format("{:<10} ", state);
    tool.out.line(text + fmt::format("{:<15}", type));
  };
  line("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE");
  for (const auto& e : endpoints) line(e.id, e.host, e.port, e.rack.value_or("null"), state_of(e), role);
  return 0;
}

std::expected<int, ToolError> run_unregister_broker(Tool& tool) {
  const auto id = tool.options.number32("id");
  if (const auto status = tool.confirm("unregister broker " + std::to_string(id))) return *status;
  const auto done = tool.session.run(admin::unregister_broker, id);
  if (!done && done.error().code == admin::AdminErrc::kUnsupportedApi) {
    if (tool.format != Format::kClassic) return std::unexpected(ToolError(done.error()));
    tool.out.line("The target cluster does not support the broker unregistration API.");
    return tool.strict() ? 1 : 0;
  }
  if (!done) return std::unexpected(execution_exception(done.error()));
  tool.out.line("Broker " + std::to_string(id) + " is no longer registered.");
  return 0;
}

std::expected<int, ToolError> run_unregister_controller(Tool& tool) {
  const auto id = tool.options.number32("id");
  if (const auto status = tool.confirm("unregister controller " + std::to_string(id))) return *status;
  const auto done = tool.session.run(admin::unregister_controller, id);
  if (!done && done.error().code == admin::AdminErrc::kUnsupportedApi && tool.format == Format::kClassic) {
    tool.out.line("The target cluster does not support the controller unregistration API.");
    return tool.strict() ? 1 : 0;
  }
  if (!done) return std::unexpected(execution_exception(done.error()));
  tool.out.line("Controller " + std::to_string(id) + " is no longer registered.");
  return 0;
}

int run_cluster(const Invocation& invocation, const Parsed& given) {
  start_tool_logging();
  const Parsed parsed = with_command_config(given, "config");
  std::string servers = parsed.get("bootstrap-server");
  if (const std::string file = parsed.get("command-config"); servers.empty() && !file.empty()) {
    ClientConfig config(ClientKind::kAdmin);
    if (auto loaded = config.load(file); !loaded) return report(invocation, loaded.error());
    servers = config.text("bootstrap.servers");
  }
  if (servers.empty()) {
    if (invocation.by_own_name()) return usage_and_die(invocation, "Please specify --bootstrap-server.");
    std::fputs("Please specify --bootstrap-server.\n", stderr);
    return 1;
  }
  const std::string& command = parsed.words().front();
  Steps steps = show_cluster_id;
  if (command == "unregister") steps = run_unregister_broker;
  if (command == "unregister-controller") steps = run_unregister_controller;
  if (command == "list-endpoints") steps = show_endpoints;
  if (command == "api-versions") steps = [](Tool& tool) { return show_api_versions(tool, kafka::k44); };
  return run_caught_tool(invocation, parsed, servers, steps, print_caught);
}

// Formats [{"id": 0, "directoryId": null, "endpoints": ["CONTROLLER://host:9093"]}, ...].
std::string quorum_nodes_text(const admin::QuorumDescription& quorum, bool observers) {
  std::map<BrokerId, std::string> nodes;
  for (const admin::QuorumReplica& r : quorum.replicas) {
    if ((std::string_view(r.status) == "Observer") != observers) continue;

    const std::string directory = r.directory_id.is_zero() ? "null" : "\"" + r.directory_id.to_string() + "\"";
    const std::string endpoints =
        r.endpoints.empty() ? "" : ", \"endpoints\": [\"" + join(r.endpoints, "\", \"") + "\"]";
    append_separated(nodes[r.id], ", ",
                     fmt::format(R"({{"id": {}, "directoryId": {}{}}})", r.id, directory, endpoints));
  }
  return "[" + join(nodes, ", ", [](const auto& node) { return node.second; }) + "]";
}

std::expected<int, ToolError> show_quorum_status(Tool& tool, const admin::QuorumDescription& quorum) {
  KZ_TRY(const auto cluster, or_execution_exception(tool.session.run(admin::describe_cluster)));
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"cluster_id"},     {"leader"},           {"leader_epoch"},
                                          {"high_watermark"}, {"max_follower_lag"}, {"max_follower_lag_ms"},
                                          {"voters"},         {"observers"}};
    Rows rows(tool.format, kColumns);
    rows.add(cluster.id, quorum.leader, quorum.leader_epoch, quorum.high_watermark, quorum.max_follower_lag,
             quorum.max_follower_lag_ms, quorum.voters, quorum.observers);
    rows.print(tool.out);
    return 0;
  }
  tool.out.line("ClusterId:              " + cluster.id);
  tool.out.line("LeaderId:               " + std::to_string(quorum.leader));
  tool.out.line("LeaderEpoch:            " + std::to_string(quorum.leader_epoch));
  tool.out.line("HighWatermark:          " + std::to_string(quorum.high_watermark));
  tool.out.line("MaxFollowerLag:         " + std::to_string(quorum.max_follower_lag));
  tool.out.line("MaxFollowerLagTimeMs:   " + std::to_string(quorum.max_follower_lag_ms));
  tool.out.line("CurrentVoters:          " + quorum_nodes_text(quorum, /*observers=*/false));
  tool.out.line("CurrentObservers:       " + quorum_nodes_text(quorum, /*observers=*/true));
  return 0;
}

std::expected<int, ToolError> show_quorum_replication(Tool& tool, const admin::QuorumDescription& quorum) {
  static constexpr Column kColumns[] = {
      {"node"}, {"log_end_offset"}, {"lag"}, {"last_fetch_timestamp"}, {"last_caught_up_timestamp"}, {"status"}};
  Rows rows(tool.format, kColumns);
  std::vector<std::vector<std::string>> table;
  const bool human_readable = tool.options.has("human-readable");
  const int64_t now = wall_ms();
  const auto time = [&](int64_t at) {
    if (at < 0 || !human_readable) return std::to_string(at);
    return std::to_string(std::max<int64_t>(0, now - at)) + " ms ago";
  };
  for (const admin::QuorumReplica& r : quorum.replicas) {
    const std::string fetched = time(r.last_fetch_timestamp), caught_up = time(r.last_caught_up_timestamp);
    if (human_readable) {
      rows.add(r.id, r.log_end_offset, r.lag, fetched, caught_up, r.status);
    } else {
      rows.add(r.id, r.log_end_offset, r.lag, r.last_fetch_timestamp, r.last_caught_up_timestamp, r.status);
    }
    table.push_back({std::to_string(r.id), r.directory_id.to_string(), std::to_string(r.log_end_offset),
                     std::to_string(r.lag), fetched, caught_up, r.status});
  }
  if (tool.format != Format::kClassic) return rows.print(tool.out), 0;
  put_java_table(
      tool.out,
      {"NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"}, table);
  return 0;
}

std::expected<int, ToolError> show_quorum(Tool& tool) {
  const auto quorum = tool.session.run(admin::describe_quorum);
  if (!quorum && quorum.error().code == admin::AdminErrc::kIllegalState) {
    return std::unexpected(ToolError("java.util.NoSuchElementException", "No value present",
                                     "the controller quorum currently has no leader; try again"));
  }
  if (!quorum) return std::unexpected(execution_exception(quorum.error()));
  return tool.options.has("status") ? show_quorum_status(tool, *quorum) : show_quorum_replication(tool, *quorum);
}

int run_metadata_quorum(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (const std::string& command = parsed.words().front(); command != "describe") {
    const bool add = command == "add-controller";
    if (add && !parsed.has("command-config")) {
      std::fputs("You must supply the configuration file of the controller you are adding when using add-controller.\n",
                 stderr);
      return 1;
    }
    return run_caught_tool(invocation, parsed, parsed.get("bootstrap-server"), add ? add_controller : remove_controller,
                           print_caught);
  }
  if (parsed.has("status") == parsed.has("replication")) {
    std::fputs(parsed.has("status")
                   ? "Only one of --status or --replication should be specified with describe sub-command\n"
                   : "One of --status or --replication must be specified with describe sub-command\n",
               stderr);
    return 1;
  }
  if (parsed.has("human-readable") && parsed.has("status")) {
    std::fputs("The option --human-readable is only supported along with --replication\n", stderr);
    return 1;
  }
  return run_caught_tool(invocation, parsed, parsed.get("bootstrap-server"), show_quorum, print_caught);
}

}  // namespace

const Command kClusterCommand{
    .name = "cluster",
    .aliases = {"kafka-cluster", "kafka-cluster.sh", "kafka.tools.ClusterTool", "org.apache.kafka.tools.ClusterTool"},
    .summary = "Show the cluster id and broker endpoints",
    .synopsis =
        "(cluster-id | list-endpoints | api-versions | unregister --id N | unregister-controller --id N) "
        "--bootstrap-server HOSTS",
    .description =
        "Prints the cluster id, the endpoints or the API versions of the brokers, or unregisters a node of a KRaft "
        "cluster, like Apache's kafka-cluster.sh.",
    .options = kClusterOptions,
    .grammar = Grammar::kArgparse,
    .run = run_cluster,
    .program = "kafka-cluster",
    .sub_commands = kOldClusterSubs,
    .newer_sub_commands = kNewerClusterSubs,
    .examples =
        "kz cluster cluster-id\n"
        "kz cluster list-endpoints\n",
    .watchable = "cluster-id|list-endpoints"};

const Command kMetadataQuorumCommand{
    .name = "metadata-quorum",
    .aliases = {"kafka-metadata-quorum", "kafka-metadata-quorum.sh", "org.apache.kafka.tools.MetadataQuorumCommand",
                "kafka.admin.MetadataQuorumCommand"},
    .summary = "Manage the controller quorum of a KRaft cluster",
    .synopsis = "--bootstrap-server HOSTS (describe (--status | --replication) | add-controller | remove-controller)",
    .description =
        "Describes the controller quorum and adds or removes controllers, like Apache's kafka-metadata-quorum.sh. "
        "Requires a KRaft cluster (Kafka 3.3 or later).",
    .options = kMetadataQuorumOptions,
    .grammar = Grammar::kArgparse,
    .run = run_metadata_quorum,
    .program = "kafka-metadata-quorum",
    .sub_commands = "describe|add-controller|remove-controller",
    .examples =
        "kz metadata-quorum describe --status\n"
        "kz metadata-quorum describe --replication\n"};

}  // namespace kz::cmd
