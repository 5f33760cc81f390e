#include "cmd/kafka/cluster/log_dirs.h"

#include <algorithm>
#include <boost/json.hpp>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/common/tool.h"
#include "cmd/process/logging.h"
#include "core/admin/cluster.h"

namespace kz::cmd {
namespace {

using kafka::DescribeLogDirsRequest;
using kafka::DescribeLogDirsResponse;
using kafka::ErrorCode;

constexpr Option kLogDirsOptions[] = {
    kBootstrapServerOption,
    {.name = "broker-list",
     .kind = ArgKind::kString,
     .metavar = "String: Broker list",
     .help = "The ids of the brokers to ask, separated by commas; all of them when not given."},
    kCommandConfigOption,
    {.name = "describe", .help = "Show the log directories; must be given (`kz log-dirs` does without)."},
    kOutputOption,
    {.name = "topic-list",
     .kind = ArgKind::kString,
     .metavar = "String: Topic list",
     .help = "The topics to show, separated by commas; all of them when not given."},
    kWatchOption,
};

std::vector<std::string> without_empty(std::vector<std::string> parts) {
  std::erase(parts, "");
  return parts;
}

boost::json::value null_if_none(ErrorCode code) {
  if (code == ErrorCode::kNone) return nullptr;
  return boost::json::value(std::string(kafka::error_exception(code)));
}

// Sizes of the volume are known from Kafka 3.3 on.
boost::json::value null_if_unknown(int64_t bytes) {
  return bytes < 0 ? boost::json::value() : boost::json::value(bytes);
}

void print_log_dir_rows(Tool& tool, const std::map<BrokerId, DescribeLogDirsResponse>& brokers,
                        const std::set<std::string>& topics) {
  static constexpr Column kColumns[] = {
      {"broker"},     {"log_dir"},   {"topic"}, {"partition"},         {"size"},
      {"offset_lag"}, {"is_future"}, {"error"}, {"total_bytes", true}, {"usable_bytes", true}};
  Rows rows(tool.format, kColumns);
  rows.stream_to(tool.out);
  for (const auto& [broker, answer] : brokers) {
    for (const auto& dir : answer.results) {
      const auto total = null_if_unknown(dir.total_bytes), usable = null_if_unknown(dir.usable_bytes);
      const boost::json::value none;
      if (dir.error_code != ErrorCode::kNone) {
        rows.add(broker, dir.log_dir, none, none, none, none, none, null_if_none(dir.error_code), total, usable);
      }
      for (const auto& t : dir.topics) {
        if (!topics.empty() && !topics.contains(t.name)) continue;
        for (const auto& p : t.partitions) {
          rows.add(broker, dir.log_dir, t.name, p.partition_index, p.partition_size, p.offset_lag, p.is_future_key,
                   none, total, usable);
        }
      }
    }
  }
  rows.print(tool.out);
}

std::expected<int, ToolError> describe_log_dirs(Tool& tool) {
  const auto cluster = tool.session.run(admin::describe_cluster);
  if (!cluster) return std::unexpected(execution_exception(cluster.error()));
  std::set<BrokerId> there;
  for (const auto& node : cluster->nodes) there.insert(node.id);
  std::set<BrokerId> wanted = there;
  if (tool.options.has("broker-list")) {
    wanted.clear();
    for (const std::string& text : without_empty(java_split(tool.options.get("broker-list")))) {
      const auto id = java_int(text);
      if (!id) return std::unexpected(id.error());
      wanted.insert(*id);
    }
  }
  const bool classic = tool.format == Format::kClassic;
  std::vector<BrokerId> missing;
  std::set_difference(wanted.begin(), wanted.end(), there.begin(), there.end(), std::back_inserter(missing));
  if (!missing.empty()) {
    const std::string problem = "The given brokers do not exist from --broker-list: " + joined(missing, ",") +
                                ". Current existent brokers: " + joined(there, ",");
    if (!classic) return std::unexpected(illegal_argument(problem));
    tool.out.line("ERROR: " + problem);
    return tool.strict() ? 1 : 0;
  }
  if (classic) tool.out.line("Querying brokers for log directories information");
  tool.out.flush();
  DescribeLogDirsRequest all;
  all.topics.reset();
  std::map<BrokerId, DescribeLogDirsRequest> requests;
  for (const BrokerId id : wanted) requests.emplace(id, all);
  std::map<BrokerId, DescribeLogDirsResponse> brokers;
  for (auto& [id, answer] : tool.session.ask_each<DescribeLogDirsRequest, DescribeLogDirsResponse>(
           "describeLogDirs", 0, std::move(requests))) {
    if (!answer) return std::unexpected(execution_exception(answer.error()));
    if (answer->body.results.empty()) {  // before 3.2 the only sign of missing rights
      const ErrorCode code = answer->body.error_code;
      return std::unexpected(execution_exception(
          admin::AdminError::of(code == ErrorCode::kNone ? ErrorCode::kClusterAuthorizationFailed : code)));
    }
    for (auto& dir : answer->body.results) {
      std::ranges::sort(dir.topics, {}, &DescribeLogDirsResponse::DescribeLogDirsTopic::name);
      for (auto& t : dir.topics) {
        std::ranges::sort(t.partitions, {}, &DescribeLogDirsResponse::DescribeLogDirsPartition::partition_index);
      }
    }
    brokers.emplace(id, std::move(answer->body));
  }
  const auto names = without_empty(java_split(tool.options.get("topic-list")));
  const std::set<std::string> topics(names.begin(), names.end());
  if (classic) {
    tool.out.line("Received log directory information from brokers " + joined(wanted, ","));
    print_log_dirs_json(tool.out, brokers, topics);
  } else {
    print_log_dir_rows(tool, brokers, topics);
  }
  return 0;
}

int run_log_dirs(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty() && !invocation.by_own_name()) {
    return usage_and_die(invocation, "This tool helps to query log directory usage on the specified brokers.");
  }
  std::string problem = missing_argument(parsed, {"bootstrap-server"});
  if (problem.empty() && !invocation.by_own_name()) problem = missing_argument(parsed, {"describe"});
  if (!problem.empty()) return usage_and_die(invocation, problem);
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), describe_log_dirs, print_uncaught);
}

}  // namespace

void print_log_dirs_json(Output& out, const std::map<BrokerId, DescribeLogDirsResponse>& brokers,
                         const std::set<std::string>& topics) {
  const auto text = [](const boost::json::value& value) { return boost::json::serialize(value); };
  out.put("{\"version\":1,\"brokers\":[");
  const char* before_broker = "";
  for (const auto& [id, answer] : brokers) {
    out.put(std::exchange(before_broker, ",") + ("{\"broker\":" + std::to_string(id)) + ",\"logDirs\":[");
    const char* before_dir = "";
    for (const auto& dir : answer.results) {
      out.put(std::exchange(before_dir, ",") + ("{\"logDir\":" + text(boost::json::string(dir.log_dir))) +
              ",\"error\":" + text(null_if_none(dir.error_code)) + ",\"partitions\":[");
      const char* before_partition = "";
      for (const auto& t : dir.topics) {
        if (!topics.empty() && !topics.contains(t.name)) continue;
        for (const auto& p : t.partitions) {
          const std::string name = t.name + "-" + std::to_string(p.partition_index);
          out.put(std::exchange(before_partition, ",") + ("{\"partition\":" + text(boost::json::string(name))) +
                  ",\"size\":" + std::to_string(p.partition_size) + ",\"offsetLag\":" + std::to_string(p.offset_lag) +
                  ",\"isFuture\":" + (p.is_future_key ? "true}" : "false}"));
        }
      }
      out.put("]}");
    }
    out.put("]}");
  }
  out.line("]}");
}

const Command kLogDirsCommand{
    .name = "log-dirs",
    .aliases = {"kafka-log-dirs", "kafka-log-dirs.sh", "kafka.admin.LogDirsCommand",
                "org.apache.kafka.tools.LogDirsCommand"},
    .summary = "Show log directories and partition sizes",
    .synopsis = "--bootstrap-server HOSTS --describe [--broker-list IDS] [--topic-list NAMES]",
    .description = "Prints one JSON document as Apache's kafka-log-dirs.sh does; with --output a row for each replica.",
    .options = kLogDirsOptions,
    .grammar = Grammar::kJoptUncaught,
    .run = run_log_dirs,
    .examples =
        "kz log-dirs --describe -o table\n"
        "kz log-dirs --describe --broker-list 0,1 --topic-list orders\n"};

}  // namespace kz::cmd
