#include "cmd/kafka/cluster/cluster_tools.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/cluster/broker_api_versions.h"
#include "cmd/kafka/cluster/quorum_voters.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/common/plain_error.h"
#include "cmd/kafka/common/tool.h"
#include "cmd/kafka/transactions/transactions.h"
#include "cmd/process/logging.h"
#include "cmd/process/wall_clock.h"
#include "core/admin/cluster.h"
#include "core/kafka/kraft/describe_endpoints.h"
#include "core/kafka/kraft/describe_quorum.h"
#include "core/kafka/kraft/unregister_broker.h"

namespace kz::cmd {
namespace {

using kafka::ErrorCode;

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
     .help = "The brokers to ask, host:port, several separated by commas.",
     .short_name = 'b',
     .of_sub = kClusterSubs},
    {.name = "config",
     .kind = ArgKind::kString,
     .metavar = "CONFIG",
     .help = "A file of properties for the admin client; bootstrap.servers may be there.",
     .short_name = 'c',
     .of_sub = kClusterSubs},
    {.name = "command-config",
     .kind = ArgKind::kString,
     .metavar = "CONFIG",
     .help = "The same, as Kafka 4 has it.",
     .own = true},
    kDryRunOption,
    {.name = "id",
     .kind = ArgKind::kInt,
     .metavar = "ID",
     .help = "The broker that will not come back; with unregister-controller the controller.",
     .required = true,
     .short_name = 'i',
     .of_sub = "unregister|unregister-controller"},
    {.name = "include-fenced-brokers",
     .help = "With list-endpoints: also brokers that may not serve yet or no longer (Kafka 4).",
     .of_sub = "list-endpoints"},
    kOutputOption,
    kYesOption,
};

constexpr Option kMetadataQuorumOptions[] = {
    kBootstrapControllerOption,
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "BOOTSTRAP_SERVER",
     .help = "The brokers to ask, host:port, several separated by commas.",
     .required = true},
    {.name = "command-config",
     .kind = ArgKind::kString,
     .metavar = "COMMAND_CONFIG",
     .help = "A file of properties for the admin client; with add-controller the new controller's own."},
    {.name = "controller-directory-id",
     .kind = ArgKind::kString,
     .metavar = "CONTROLLER_DIRECTORY_ID",
     .help = "With remove-controller: the id of its directory, as `describe` and its meta.properties have it.",
     .required = true,
     .short_name = 'd',
     .of_sub = "remove-controller"},
    {.name = "controller-id",
     .kind = ArgKind::kInt,
     .metavar = "CONTROLLER_ID",
     .help = "With remove-controller: which one is to leave the quorum.",
     .required = true,
     .short_name = 'i',
     .of_sub = "remove-controller"},
    {.name = "dry-run",
     .help = "Say what would be done, and do nothing.",
     .of_sub = "add-controller|remove-controller"},
    {.name = "unregister",
     .help = "With remove-controller: take it off the list of registered controllers too (Kafka 4.4).",
     .of_sub = "remove-controller"},
    {.name = "status", .help = "Show who leads, who votes and how far behind the last one is.", .of_sub = "describe"},
    {.name = "replication", .help = "Show how far each replica of the metadata is.", .of_sub = "describe"},
    {.name = "human-readable", .help = "With --replication: how long ago, not when.", .of_sub = "describe"},
    kOutputOption,
    kWatchOption,
};

// The original's main() catches everything and tells it twice.
int print_quorum_error(Output& out, const ToolError& e) {
  const int status = finish_output(out, 1);
  std::fprintf(stderr, "%s\n%s\n%s\n", e.message.c_str(), e.to_string().c_str(), e.trace.c_str());
  return status;
}

// The message on standard error, and with it the exception where the original lets it pass.
int print_terse(Output& out, const ToolError& e) {
  const int status = finish_output(out, 1);
  if (!e.exception.empty()) return print_uncaught(out, e);
  std::fprintf(stderr, "%s\n", e.message.c_str());
  return status;
}

std::expected<int, ToolError> show_cluster_id(Tool& tool) {
  const auto cluster = tool.session.run(admin::describe_cluster);
  if (!cluster) return std::unexpected(execution_exception(cluster.error()));
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"cluster_id"}, {"controller"}, {"brokers"}};
    Rows rows(tool.format, kColumns);
    rows.add_object(*cluster);
    rows.print(tool.out);
  } else if (cluster->id.empty()) {
    tool.out.line("No cluster ID found. The Kafka version is probably too old.");
  } else {
    tool.out.line("Cluster ID: " + cluster->id);
  }
  return 0;
}

using Endpoint = kafka::DescribeEndpointsResponse::Endpoint;

// Only Kafka 4 tells of fenced brokers; the others are known everywhere.
std::expected<std::vector<Endpoint>, ToolError> find_endpoints(Tool& tool) {
  if (tool.options.has("bootstrap-controller") && tool.options.has("include-fenced-brokers")) {
    return std::unexpected(
        ToolError("", "The option --include-fenced-brokers is only supported with --bootstrap-server option"));
  }
  std::vector<Endpoint> out;
  if (!tool.options.has("include-fenced-brokers")) {
    const auto cluster = tool.session.run(admin::describe_cluster);
    if (!cluster) return std::unexpected(execution_exception(cluster.error()));
    for (const auto& node : cluster->nodes) out.push_back({node.id, node.host, node.port, node.rack, false});
  } else {
    using Request = kafka::DescribeEndpointsRequest;
    auto answer = tool.session.ask<Request, kafka::DescribeEndpointsResponse>(
        "listNodes", admin::Route::any(), 2, [](int16_t) { return Request{false, Request::kBrokers, true}; });
    if (!answer) return std::unexpected(execution_exception(answer.error()));
    if (answer->body.error_code != ErrorCode::kNone) {
      return std::unexpected(
          execution_exception(admin::AdminError::of(answer->body.error_code, answer->body.error_message)));
    }
    out = std::move(answer->body.brokers);
  }
  std::ranges::sort(out, {}, &Endpoint::broker_id);
  return out;
}

std::expected<int, ToolError> list_endpoints(Tool& tool) {
  const auto endpoints = find_endpoints(tool);
  if (!endpoints) return std::unexpected(endpoints.error());
  const bool controllers = tool.options.has("bootstrap-controller");
  const char* type = controllers ? "controller" : "broker";
  const auto state = [](const Endpoint& e) { return e.is_fenced ? "fenced" : "unfenced"; };
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"id"}, {"host"}, {"port"}, {"rack"}, {"state"}, {"endpoint_type"}};
    Rows rows(tool.format, kColumns);
    for (const Endpoint& e : *endpoints) rows.add(e.broker_id, e.host, e.port, e.rack, state(e), type);
    return rows.print(tool.out), 0;
  }
  size_t host = 0, rack = 0;
  for (const Endpoint& e : *endpoints) {
    host = std::max(host, e.host.size());
    rack = std::max(rack, e.rack ? e.rack->size() : 0);
  }
  if (rack == 0) rack = 10;
  const auto line = [&](auto id, const std::string& name, auto port, const std::string& where, const char* fenced,
                        const char* kind) {
    std::string text = fmt::format("{:<10} {:<{}} {:<10} {:<{}} ", id, name, host, port, where, rack);
    if (!controllers) text += fmt::format("{:<10} ", fenced);
    tool.out.line(text + fmt::format("{:<15}", kind));
  };
  line("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE");
  for (const Endpoint& e : *endpoints) line(e.broker_id, e.host, e.port, e.rack.value_or("null"), state(e), type);
  return 0;
}

std::expected<int, ToolError> unregister_broker(Tool& tool) {
  const auto id = static_cast<int32_t>(tool.options.number("id"));
  if (const auto status = tool.confirm("unregister broker " + std::to_string(id))) return *status;
  const auto answer = tool.session.ask<kafka::UnregisterBrokerRequest, kafka::UnregisterBrokerResponse>(
      "unregisterBroker", admin::Route::any(), 0, [&](int16_t) { return kafka::UnregisterBrokerRequest{id}; });
  if (!answer && answer.error().kafka_error == ErrorCode::kUnsupportedVersion) {
    if (tool.format != Format::kClassic) return std::unexpected(ToolError(answer.error()));
    tool.out.line("The target cluster does not support the broker unregistration API.");
    return tool.strict() ? 1 : 0;
  }
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  if (answer->body.error_code != ErrorCode::kNone) {
    return std::unexpected(execution_exception(admin::AdminError::of(answer->body.error_code)));
  }
  tool.out.line("Broker " + std::to_string(id) + " is no longer registered.");
  return 0;
}

std::expected<int, ToolError> unregister_listed_controller(Tool& tool) {
  const auto id = static_cast<BrokerId>(tool.options.number("id"));
  if (const auto status = tool.confirm("unregister controller " + std::to_string(id))) return *status;
  const auto done = unregister_controller(tool.session, id);
  if (!done && done.error().kafka_error == ErrorCode::kUnsupportedVersion && tool.format == Format::kClassic) {
    tool.out.line("The target cluster does not support the controller unregistration API.");
    return tool.strict() ? 1 : 0;
  }
  if (!done) return std::unexpected(execution_exception(done.error()));
  tool.out.line("Controller " + std::to_string(id) + " is no longer registered.");
  return 0;
}

std::expected<int, ToolError> show_node_api_versions(Tool& tool) { return show_api_versions(tool, ClientRelease::k44); }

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
  if (command == "unregister-controller") {
    return run_tool(invocation, parsed, servers, unregister_listed_controller, print_quorum_error);
  }
  if (command == "api-versions") {
    return run_tool(invocation, parsed, servers, show_node_api_versions, print_quorum_error);
  }
  const Steps steps = command == "unregister"       ? unregister_broker
                      : command == "list-endpoints" ? list_endpoints
                                                    : show_cluster_id;
  return run_tool(invocation, parsed, servers, steps, print_terse);
}

using QuorumReplica = kafka::DescribeQuorumResponse::ReplicaState;
using Quorum = kafka::DescribeQuorumResponse::PartitionData;

std::expected<Quorum, ToolError> describe_quorum(AdminSession& session) {
  const auto answer = session.ask<kafka::DescribeQuorumRequest, kafka::DescribeQuorumResponse>(
      "describeMetadataQuorum", admin::Route::any(), 0, [](int16_t) {
        kafka::DescribeQuorumRequest request;
        request.topics.push_back({"__cluster_metadata", {{0}}});
        return request;
      });
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  ErrorCode code = answer->body.error_code;
  const bool there = !answer->body.topics.empty() && !answer->body.topics[0].partitions.empty();
  if (code == ErrorCode::kNone && there) code = answer->body.topics[0].partitions[0].error_code;
  if (code == ErrorCode::kNone && !there) code = ErrorCode::kUnknownServerError;
  if (code != ErrorCode::kNone) return std::unexpected(execution_exception(admin::AdminError::of(code)));
  return answer->body.topics[0].partitions[0];
}

std::vector<BrokerId> replica_ids(const std::vector<QuorumReplica>& replicas) {
  std::vector<BrokerId> out;
  for (const auto& r : replicas) out.push_back(r.replica_id);
  return out;
}

const QuorumReplica* leader_of(const Quorum& quorum) {
  const auto found = std::find_if(quorum.current_voters.begin(), quorum.current_voters.end(),
                                  [&](const QuorumReplica& r) { return r.replica_id == quorum.leader_id; });
  return found == quorum.current_voters.end() ? nullptr : &*found;
}

std::expected<int, ToolError> show_quorum_status(Tool& tool, const Quorum& q, const QuorumReplica& leader) {
  const auto last = std::min_element(q.current_voters.begin(), q.current_voters.end(),
                                     [](const auto& a, const auto& b) { return a.log_end_offset < b.log_end_offset; });
  const int64_t lag = leader.log_end_offset - last->log_end_offset;
  const bool known = leader.last_caught_up_timestamp >= 0 && last->last_caught_up_timestamp >= 0;
  const int64_t lag_ms = &*last == &leader ? 0
                         : known           ? leader.last_caught_up_timestamp - last->last_caught_up_timestamp
                                           : -1;
  const auto cluster = tool.session.run(admin::describe_cluster);
  if (!cluster) return std::unexpected(execution_exception(cluster.error()));
  const auto voters = replica_ids(q.current_voters), observers = replica_ids(q.observers);
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"cluster_id"},     {"leader"},           {"leader_epoch"},
                                          {"high_watermark"}, {"max_follower_lag"}, {"max_follower_lag_ms"},
                                          {"voters"},         {"observers"}};
    Rows rows(tool.format, kColumns);
    rows.add(cluster->id, q.leader_id, q.leader_epoch, q.high_watermark, lag, lag_ms, voters, observers);
    rows.print(tool.out);
    return 0;
  }
  tool.out.line("ClusterId:              " + cluster->id);
  tool.out.line("LeaderId:               " + std::to_string(q.leader_id));
  tool.out.line("LeaderEpoch:            " + std::to_string(q.leader_epoch));
  tool.out.line("HighWatermark:          " + std::to_string(q.high_watermark));
  tool.out.line("MaxFollowerLag:         " + std::to_string(lag));
  tool.out.line("MaxFollowerLagTimeMs:   " + std::to_string(lag_ms));
  tool.out.line("CurrentVoters:          [" + joined(voters, ",") + "]");
  tool.out.line("CurrentObservers:       [" + joined(observers, ",") + "]");
  return 0;
}

std::expected<int, ToolError> show_quorum_replication(Tool& tool, const Quorum& q, const QuorumReplica& leader) {
  static constexpr Column kColumns[] = {
      {"node"}, {"log_end_offset"}, {"lag"}, {"last_fetch_timestamp"}, {"last_caught_up_timestamp"}, {"status"}};
  Rows rows(tool.format, kColumns);
  std::vector<std::vector<std::string>> classic;
  const int64_t now = wall_ms();
  const auto time = [&](int64_t at) {
    if (at < 0 || !tool.options.has("human-readable")) return std::to_string(at);
    return std::to_string(std::max<int64_t>(0, now - at)) + " ms ago";
  };
  const auto add = [&](const QuorumReplica& r, const char* status) {
    const int64_t lag = leader.log_end_offset - r.log_end_offset;
    if (tool.options.has("human-readable")) {
      rows.add(r.replica_id, r.log_end_offset, lag, time(r.last_fetch_timestamp), time(r.last_caught_up_timestamp),
               status);
    } else {
      rows.add(r.replica_id, r.log_end_offset, lag, r.last_fetch_timestamp, r.last_caught_up_timestamp, status);
    }
    classic.push_back({std::to_string(r.replica_id), std::to_string(r.log_end_offset), std::to_string(lag),
                       time(r.last_fetch_timestamp), time(r.last_caught_up_timestamp), status});
  };
  add(leader, "Leader");
  for (const auto& r : q.current_voters) {
    if (r.replica_id != q.leader_id) add(r, "Follower");
  }
  for (const auto& r : q.observers) add(r, "Observer");
  if (tool.format != Format::kClassic) return rows.print(tool.out), 0;
  put_java_table(tool.out, {"NodeId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"},
                 classic);
  return 0;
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
    return run_tool(invocation, parsed, parsed.get("bootstrap-server"), add ? add_controller : remove_controller,
                    print_terse);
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
  const auto steps = [](Tool& tool) -> std::expected<int, ToolError> {
    const auto quorum = describe_quorum(tool.session);
    if (!quorum) return std::unexpected(quorum.error());
    const QuorumReplica* leader = leader_of(*quorum);
    if (leader == nullptr) {
      return std::unexpected(ToolError("java.util.NoSuchElementException", "No value present",
                                       "the controllers have no leader now; ask again"));
    }
    return tool.options.has("status") ? show_quorum_status(tool, *quorum, *leader)
                                      : show_quorum_replication(tool, *quorum, *leader);
  };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_quorum_error);
}

}  // namespace

const Command kClusterCommand{
    .name = "cluster",
    .aliases = {"kafka-cluster", "kafka-cluster.sh", "kafka.tools.ClusterTool", "org.apache.kafka.tools.ClusterTool"},
    .summary = "Show the cluster id and broker endpoints",
    .synopsis =
        "(cluster-id | list-endpoints | api-versions | unregister --id N | unregister-controller --id N) "
        "--bootstrap-server HOSTS",
    .description = "As Apache's kafka-cluster.sh does.",
    .options = kClusterOptions,
    .grammar = Grammar::kArgparse,
    .run = run_cluster,
    .program = "kafka-cluster",
    .sub_commands = kOldClusterSubs,
    .newer_sub_commands = kNewerClusterSubs,
    .examples =
        "kz cluster cluster-id\n"
        "kz cluster list-endpoints\n"};

const Command kMetadataQuorumCommand{
    .name = "metadata-quorum",
    .aliases = {"kafka-metadata-quorum", "kafka-metadata-quorum.sh", "org.apache.kafka.tools.MetadataQuorumCommand",
                "kafka.admin.MetadataQuorumCommand"},
    .summary = "Manage the controller quorum of a KRaft cluster",
    .synopsis = "--bootstrap-server HOSTS (describe (--status | --replication) | add-controller | remove-controller)",
    .description = "As Apache's kafka-metadata-quorum.sh does, for clusters of Kafka 3.3 and later without ZooKeeper.",
    .options = kMetadataQuorumOptions,
    .grammar = Grammar::kArgparse,
    .run = run_metadata_quorum,
    .program = "kafka-metadata-quorum",
    .sub_commands = "describe",
    .newer_sub_commands = "add-controller|remove-controller",
    .examples =
        "kz metadata-quorum describe --status\n"
        "kz metadata-quorum describe --replication\n"};

}  // namespace kz::cmd
