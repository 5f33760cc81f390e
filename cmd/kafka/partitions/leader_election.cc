#include "cmd/kafka/partitions/leader_election.h"

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/leader_requests.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/common/znodes.h"
#include "cmd/process/logging.h"
#include "core/admin/topics.h"
#include "core/broker/zk/paths.h"
#include "core/kafka/message/elect_leaders.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

using kafka::ElectLeadersRequest;
using kafka::ElectLeadersResponse;
using kafka::ErrorCode;

constexpr const char* kElectionFileHelp =
    "The partitions:\n{\"partitions\":\n  [{\"topic\": \"foo\", \"partition\": 1},\n   {\"topic\": \"foobar\", "
    "\"partition\": 2}]\n}";

constexpr Option kAdminConfigOption{.name = "admin.config",
                                    .kind = ArgKind::kString,
                                    .metavar = "String: config file",
                                    .help = "A file of properties for the admin client."};

constexpr Option kLeaderElectionOptions[] = {
    kAdminConfigOption,
    {.name = "all-topic-partitions", .help = "All partitions that such an election can help."},
    kBootstrapServerOption,
    kCommandConfigOption,
    kDryRunOption,
    {.name = "election-type",
     .kind = ArgKind::kString,
     .metavar = "String: election type",
     .help = "preferred: the first replica of each partition is to lead. unclean: where no in-sync replica is left, "
             "another one is to lead, and records that it lacks are lost."},
    kOutputOption,
    {.name = "partition",
     .kind = ArgKind::kInt,
     .metavar = "Integer: partition id",
     .help = "With --topic, and required there: the partition."},
    {.name = "path-to-json-file",
     .kind = ArgKind::kString,
     .metavar = "String: Path to JSON file",
     .help = kElectionFileHelp},
    {.name = "topic", .kind = ArgKind::kString, .metavar = "String: topic name", .help = "The topic of one partition."},
    kYesOption,
};

constexpr Option kPreferredElectionOptions[] = {
    kAdminConfigOption,
    kBootstrapServerOption,
    kOutputOption,
    {.name = "path-to-json-file",
     .kind = ArgKind::kString,
     .metavar = "String: list of partitions for which preferred replica leader election needs to be triggered",
     .help = kElectionFileHelp},
    {.name = "zookeeper",
     .kind = ArgKind::kString,
     .metavar = "String: urls",
     .help = "Ask the controller through ZooKeeper.",
     .deprecated = "--bootstrap-server"},
};

// validate() of the original: the message of the exception, or "".
std::string leader_election_problem(const Parsed& p) {
  std::string missing;
  for (const char* name : {"election-type", "bootstrap-server"}) {
    if (!p.has(name)) missing += (missing.empty() ? "" : ", ") + std::string(name);
  }
  if (!missing.empty()) return "Missing required option(s): " + missing;
  if (only_one(p, {"topic", "all-topic-partitions", "path-to-json-file"}).empty()) {
    return "One and only one of the following options is required: topic, all-topic-partitions, path-to-json-file";
  }
  if (p.has("topic") && !p.has("partition")) return "Missing required option(s): partition";
  if (p.has("partition") && !p.has("topic")) return "Option partition is only allowed if topic is used";
  return {};
}

// The words in which the two tools differ.
struct ElectionWords {
  std::string done, needless, failed, could_not;
};

// What Kafka's texts leave open: what is to be done.
std::string election_hint(ErrorCode code) {
  switch (code) {
    case ErrorCode::kPreferredLeaderNotAvailable:
      return "the first of a partition's replicas is its preferred leader, and has to run and be in sync: `kz topics "
             "--describe` shows both";
    case ErrorCode::kEligibleLeadersNotAvailable:
      return "no broker with a replica of the partition runs: start one (`kz topics --describe` names them)";
    default:
      return {};
  }
}

// What came of it, and the exception where a partition was refused.
std::expected<int, ToolError> report_elections(Tool& tool, const Elections& elections, const ElectionWords& words) {
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"topic"}, {"partition"}, {"result"}, {"error"}};
    Rows rows(tool.format, kColumns);
    bool failed = false;
    for (const auto& [tp, error] : elections) {
      const bool needless = error && error->kafka_error == ErrorCode::kElectionNotNeeded;
      failed = failed || (error && !needless);
      rows.add(tp.topic, tp.partition,
               !error     ? "elected"
               : needless ? "not needed"
                          : "failed",
               error && !needless ? boost::json::value(ToolError(*error).to_string()) : boost::json::value());
    }
    rows.print(tool.out);
    return failed ? 1 : 0;
  }
  std::vector<TopicPartition> succeeded, needless;
  std::vector<std::pair<TopicPartition, std::string>> failed;
  std::string advice;
  for (const auto& [tp, error] : elections) {
    if (!error) {
      succeeded.push_back(tp);
    } else if (error->kafka_error == ErrorCode::kElectionNotNeeded) {
      needless.push_back(tp);
    } else {
      failed.emplace_back(tp, ToolError(*error).to_string());
      if (advice.empty()) advice = election_hint(error->kafka_error);
    }
  }
  if (!succeeded.empty()) tool.out.line(words.done + joined(succeeded, ", "));
  if (!needless.empty()) tool.out.line(words.needless + joined(needless, ", "));
  for (const auto& [tp, error] : failed) tool.out.line(words.failed + tp.text() + ": " + error);
  if (failed.empty()) return 0;
  ToolError error = admin_command_failed(std::to_string(failed.size()) + words.could_not);
  for (const auto& [tp, why] : failed) error.trace += "\tSuppressed: " + why + "\n";
  error.hint = std::move(advice);
  return std::unexpected(std::move(error));
}

// What the original says when the whole request failed, before it throws.
std::unexpected<ToolError> whole_failure(Tool& tool, const admin::AdminError& error) {
  const std::string message = error.kafka_error == ErrorCode::kRequestTimedOut ? "Timeout waiting for election results"
                              : error.kafka_error == ErrorCode::kClusterAuthorizationFailed
                                  ? "Not authorized to perform leader election"
                                  : "";
  if (message.empty()) return std::unexpected(execution_exception(error));
  if (tool.format == Format::kClassic) tool.out.line(message);
  return std::unexpected(caused_by(admin_command_failed(message), error));
}

std::expected<int, ToolError> elect(Tool& tool, ElectionType type) {
  std::optional<std::set<TopicPartition>> partitions;
  if (tool.options.has("path-to-json-file")) {
    auto file =
        UserJson::read(tool.options.get("path-to-json-file"), admin_operation("Replica election data is empty"));
    if (!file) return std::unexpected(file.error());
    auto parsed = parse_election_file(*file, "Replica election data is missing \"partitions\" field",
                                      "Replica election data contains duplicate partitions: ");
    if (!parsed) return std::unexpected(parsed.error());
    partitions = std::move(*parsed);
  } else if (tool.options.has("topic")) {
    partitions = {{tool.options.get("topic"), static_cast<int32_t>(tool.options.number("partition"))}};
  }
  if (partitions && tool.options.has("dry-run"))
    KZ_CHECK(tool.session.run(admin::verify_partitions, {partitions->begin(), partitions->end()}));
  const std::string which = partitions ? joined(*partitions, ", ") : "all partitions that need it";
  if (type == ElectionType::kUnclean || tool.options.has("dry-run")) {
    const std::string cost =
        type == ElectionType::kUnclean ? ", among replicas that may lack records, which are lost" : "";
    if (const auto status = tool.confirm("elect leaders of " + which + cost)) return *status;
  }
  const auto elections = elect_leaders(tool.session, type, partitions);
  if (!elections) return whole_failure(tool, elections.error());
  const std::string kind = type == ElectionType::kPreferred ? "(PREFERRED)" : "(UNCLEAN)";
  return report_elections(
      tool, *elections,
      {"Successfully completed leader election " + kind + " for partitions ",
       "Valid replica already elected for partitions ",
       "Error completing leader election " + kind + " for partition: ", " replica(s) could not be elected"});
}

int run_leader_election(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty()) {
    return usage_and_die(
        invocation,
        "This tool attempts to elect a new leader for a set of topic partitions. The type of elections "
        "supported are preferred replicas and unclean replicas.");
  }
  const std::string type = lower(parsed.get("election-type"));
  if (parsed.has("election-type") && type != "preferred" && type != "unclean") {
    const std::string given = parsed.get("election-type");
    if (invocation.by_own_name()) {
      return usage_and_die(invocation, "Cannot parse argument '" + given + "' of option election-type",
                           "it is preferred or unclean");
    }
    Output out;
    return end_with_error(
        invocation, out, Format::kClassic,
        caused_by({"joptsimple.OptionArgumentConversionException",
                   "Cannot parse argument '" + given + "' of option election-type", "it is preferred or unclean"},
                  {"joptsimple.ValueConversionException", "Value [" + given + "] is not one of [[PREFERRED,UNCLEAN]]"}),
        print_uncaught);
  }
  if (const std::string problem = leader_election_problem(parsed); !problem.empty()) {
    return throw_usage_error(invocation, {problem, admin_command_failed(problem).exception, ""});
  }
  return run_tool(
      invocation, with_command_config(parsed, "admin.config"), parsed.get("bootstrap-server"),
      [&](Tool& tool) { return elect(tool, type == "unclean" ? ElectionType::kUnclean : ElectionType::kPreferred); },
      print_uncaught);
}

constexpr const char* kNoElectionData = "Preferred replica election data is empty";

std::expected<std::optional<std::set<TopicPartition>>, ToolError> preferred_partitions(const Parsed& parsed) {
  if (!parsed.has("path-to-json-file")) return std::nullopt;
  auto file = UserJson::read(parsed.get("path-to-json-file"), admin_operation(kNoElectionData));
  if (!file) return std::unexpected(file.error());
  return parse_election_file(*file, kNoElectionData, "Preferred replica election data contains duplicate partitions: ");
}

std::expected<int, ToolError> elect_preferred(Tool& tool) {
  const auto partitions = preferred_partitions(tool.options);
  if (!partitions) return std::unexpected(partitions.error());
  const auto elections = elect_leaders(tool.session, ElectionType::kPreferred, *partitions);
  if (!elections) return whole_failure(tool, elections.error());
  return report_elections(
      tool, *elections,
      {"Successfully completed preferred leader election for partitions ",
       "Preferred replica already elected for partitions ",
       "Error completing preferred leader election for partition: ", " preferred replica(s) could not be elected"});
}

// The controller watches the znode.
Done elect_preferred_through_zookeeper(const Parsed& parsed, Output& out) {
  if (parsed.has("output")) {
    return std::unexpected(
        illegal_argument("--output needs --bootstrap-server", "ZooKeeper does not tell how elections end"));
  }
  out.line("Warning: --zookeeper is deprecated and will be removed in a future version of Kafka.");
  out.line("Use --bootstrap-server instead to specify a broker to connect to.");
  const auto named = preferred_partitions(parsed);
  if (!named) return std::unexpected(named.error());
  auto znodes = Znodes::open(parsed.get("zookeeper"));
  if (!znodes) return std::unexpected(znodes.error());
  std::vector<TopicPartition> there;
  KZ_TRY(const auto names, (*znodes)->children(broker::zkpath::kTopics));
  for (const auto& name : names) {
    KZ_TRY(const auto topic, (*znodes)->topic(name));
    if (!topic) continue;
    for (const auto& [index, replicas] : topic->partitions) there.push_back({name, index});
  }
  std::sort(there.begin(), there.end());
  std::vector<TopicPartition> missing;
  if (*named) {
    std::set_difference((*named)->begin(), (*named)->end(), there.begin(), there.end(), std::back_inserter(missing));
    std::erase_if(there, [&](const TopicPartition& tp) { return !(*named)->contains(tp); });
  }
  const auto code = (*znodes)->create(broker::zkpath::kPreferredElection, broker::encode_partition_list(there));
  if (code == zk::KeeperCode::kNodeExists) {
    return std::unexpected(admin_command_failed(
        "Admin command failed", "a preferred replica election is under way; it ends when the controller has done it"));
  }
  if (code != zk::KeeperCode::kOk) {
    return std::unexpected(
        admin_command_failed("Admin command failed", keeper_error(code, broker::zkpath::kPreferredElection).message));
  }
  out.line("Created preferred replica election path with " + joined(there, ","));
  out.line("Successfully started preferred replica election for partitions " +
           std::string(there.size() > 4 ? "HashSet(" : "Set(") + joined(there, ", ") + ")");
  for (const auto& tp : missing) {
    out.line("Skipping preferred replica leader election for partition " + tp.text() + " since it doesn't exist.");
  }
  return {};
}

int run_preferred_election(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  Output out;
  if (!parsed.has("output")) {
    out.line("This tool is deprecated. Please use kafka-leader-election tool. Tracking issue: KAFKA-8405");
    out.flush();
  }
  if (invocation.args.empty() && !(invocation.by_own_name() && parsed.has("bootstrap-server"))) {
    return usage_and_die(invocation,
                         "This tool helps to causes leadership for each partition to be transferred back to the "
                         "'preferred replica', it can be used to balance leadership among the servers.");
  }
  if (only_one(parsed, {"bootstrap-server", "zookeeper"}).empty()) {
    return usage_and_die(invocation, "Exactly one of '[bootstrap-server]' or '[zookeeper]' must be provided");
  }
  if (parsed.has("bootstrap-server")) {
    return run_tool(invocation, with_command_config(parsed, "admin.config"), parsed.get("bootstrap-server"),
                    elect_preferred, print_uncaught);
  }
  const Done done = elect_preferred_through_zookeeper(parsed, out);
  return done ? finish_output(out, 0) : end_with_error(invocation, out, Format::kClassic, done.error(), print_uncaught);
}

}  // namespace

std::expected<std::set<TopicPartition>, ToolError> parse_election_file(const UserJson& file, const std::string& missing,
                                                                       const std::string& duplicated) {
  const auto list = file.root().maybe("partitions");
  if (!list && !file.error()) return std::unexpected(admin_operation(missing));
  std::vector<TopicPartition> partitions;
  if (list) {
    for (const auto& p : list->items()) partitions.push_back({p.field("topic").text(), p.field("partition").int32()});
  }
  if (file.error()) return std::unexpected(*file.error());
  if (const auto twice = duplicates(partitions); !twice.empty()) {
    return std::unexpected(admin_operation(duplicated + joined(twice, ",")));
  }
  return std::set<TopicPartition>(partitions.begin(), partitions.end());
}

admin::AdminResult<Elections> elect_leaders(AdminSession& session, ElectionType type,
                                            const std::optional<std::set<TopicPartition>>& partitions) {
  const auto answer = session.ask<ElectLeadersRequest, ElectLeadersResponse>(
      "electLeaders", admin::Route::controller(), type == ElectionType::kUnclean ? 1 : 0, [&](int16_t) {
        ElectLeadersRequest request;
        request.election_type = static_cast<int8_t>(type);
        if (partitions) {
          for (const auto& tp : *partitions) {
            topic_entry(*request.topic_partitions, tp.topic).partitions.push_back(tp.partition);
          }
        } else {
          request.topic_partitions.reset();
        }
        return request;
      });
  if (!answer) return std::unexpected(answer.error());
  if (answer->body.error_code != ErrorCode::kNone) {
    return std::unexpected(admin::AdminError::of(answer->body.error_code));
  }
  Elections out;
  for (const auto& t : answer->body.replica_election_results) {
    for (const auto& p : t.partition_result) {
      auto& error = out[{t.topic, p.partition_id}];
      if (p.error_code != ErrorCode::kNone) error = admin::AdminError::of(p.error_code, p.error_message);
    }
  }
  return out;
}

const Command kLeaderElectionCommand{
    .name = "leader-election",
    .aliases = {"kafka-leader-election", "kafka-leader-election.sh", "kafka.admin.LeaderElectionCommand",
                "org.apache.kafka.tools.LeaderElectionCommand"},
    .summary = "Trigger preferred or unclean leader election",
    .synopsis =
        "--bootstrap-server HOSTS --election-type preferred|unclean (--topic NAME --partition N | "
        "--all-topic-partitions | --path-to-json-file FILE)",
    .description =
        "Hands partitions back to their preferred leaders, or gives partitions without an in-sync replica a "
        "leader that may lack records, as Apache's kafka-leader-election.sh does.",
    .options = kLeaderElectionOptions,
    .grammar = Grammar::kJoptUncaught,
    .run = run_leader_election,
    .examples =
        "kz leader-election --election-type preferred --all-topic-partitions\n"
        "kz leader-election --election-type preferred --topic orders --partition 0\n"};

const Command kPreferredReplicaElectionCommand{
    .name = "preferred-replica-election",
    .aliases = {"kafka-preferred-replica-election", "kafka-preferred-replica-election.sh",
                "kafka.admin.PreferredReplicaLeaderElectionCommand"},
    .summary = "Elect preferred leaders (Kafka 2 syntax)",
    .synopsis = "(--bootstrap-server HOSTS | --zookeeper HOSTS) [--path-to-json-file FILE]",
    .description = "As Apache's kafka-preferred-replica-election.sh of Kafka 2.7 did, for scripts that still call it.",
    .options = kPreferredElectionOptions,
    .grammar = Grammar::kJoptUncaught,
    .run = run_preferred_election,
    .examples =
        "kz preferred-replica-election\n"
        "kz preferred-replica-election --path-to-json-file partitions.json\n"};

}  // namespace kz::cmd
