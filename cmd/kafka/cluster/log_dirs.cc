#include "cmd/kafka/cluster/log_dirs.h"

#include <algorithm>
#include <boost/json.hpp>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/left_out.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/process/logging.h"
#include "cmd/tool/java_text.h"
#include "cmd/tool/tool.h"
#include "core/admin/cluster.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

using kafka::ErrorCode;

constexpr Option kLogDirsOptions[] = {
    kBootstrapServerOption,
    {.name = "broker-list",
     .kind = ArgKind::kString,
     .metavar = "String: Broker list",
     .help = "Comma-separated ids of the brokers to query. By default, all brokers.",
     .own_metavar = "ID,..."},
    kCommandConfigOption,
    {.name = "describe",
     .help = "Describe the log directories. Required by kafka-log-dirs.sh, optional for `kz log-dirs`."},
    kOutputOption,
    {.name = "topic-list",
     .kind = ArgKind::kString,
     .metavar = "String: Topic list",
     .help = "Comma-separated topics to show. By default, all topics."},
    kWatchOption,
};

std::vector<std::string> without_empty(std::vector<std::string> parts) {
  std::erase(parts, "");
  return parts;
}

boost::json::value exception_or_null(ErrorCode code) {
  if (code == ErrorCode::kNone) return nullptr;
  return boost::json::value(std::string(kafka::error_exception(code)));
}

void print_log_dir_rows(Tool& tool, const admin::BrokerLogDirs& brokers, const std::set<std::string>& topics) {
  static constexpr Column kColumns[] = {{"broker"},
                                        {"log_dir"},
                                        {"topic"},
                                        {"partition"},
                                        {"size_bytes"},
                                        {"offset_lag"},
                                        {"is_future"},
                                        {"error"},
                                        {.key = "total_bytes", .wide = true},
                                        {.key = "usable_bytes", .wide = true}};
  Rows rows(tool.format, kColumns);
  rows.stream_to(tool.out);
  for (const auto& [broker, dirs] : brokers) {
    for (const auto& dir : *dirs) {
      if (dir.error != ErrorCode::kNone) rows.add_object(admin::LogDirRow{broker, dir});
      for (const auto& t : dir.topics) {
        if (!topics.empty() && !topics.contains(t.name)) continue;
        for (const auto& p : t.partitions) rows.add_object(admin::LogDirRow{broker, dir, &t, &p});
      }
    }
  }
  rows.print(tool.out);
}

std::expected<int, ToolError> show_log_dirs(Tool& tool) {
  KZ_TRY(const auto cluster, or_execution_exception(tool.session.run(admin::describe_cluster)));
  std::set<BrokerId> registered;
  for (const auto& node : cluster.nodes) registered.insert(node.id);
  std::set<BrokerId> wanted;
  for (const std::string& text : without_empty(java_split(tool.options.get("broker-list")))) {
    KZ_TRY(const auto id, java_int(text));
    wanted.insert(id);
  }
  if (wanted.empty()) wanted = registered;
  const bool classic = tool.format == Format::kClassic;
  std::vector<BrokerId> missing;
  std::ranges::set_difference(wanted, registered, std::back_inserter(missing));
  if (!missing.empty()) {
    const std::string problem = "The given brokers do not exist from --broker-list: " + join(missing, ",") +
                                ". Current existent brokers: " + join(registered, ",");
    return std::unexpected(
        message_only_error(classic && !tool.invocation.by_own_name() ? "ERROR: " + problem : problem));
  }
  if (classic) tool.out.line("Querying brokers for log directories information");
  tool.out.flush();
  if (tool.invocation.by_own_name()) tool.session.set_timeout(kSilentBrokerTimeoutMs);
  admin::BrokerLogDirs brokers =
      tool.session.run(admin::describe_log_dirs, {.brokers = std::vector<BrokerId>(wanted.begin(), wanted.end())});
  LeftOut left_out;
  if (tool.invocation.by_own_name()) {
    for (const auto& [id, error] : admin::take_silent_brokers(brokers)) {
      left_out.report(tool, "the log directories", id, error);
      wanted.erase(id);
    }
  }
  for (const auto& [id, dirs] : brokers) {
    if (!dirs) return std::unexpected(execution_exception(dirs.error()));
  }
  const auto names = without_empty(java_split(tool.options.get("topic-list")));
  const std::set<std::string> topics(names.begin(), names.end());
  if (classic) {
    tool.out.line("Received log directory information from brokers " + join(wanted, ","));
    print_log_dirs_json(tool.out, brokers, topics);
  } else {
    print_log_dir_rows(tool, brokers, topics);
  }
  return left_out.any() ? 1 : 0;
}

int run_log_dirs(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty() && !invocation.by_own_name()) {
    return usage_and_die(invocation, "This tool helps to query log directory usage on the specified brokers.");
  }
  OptionRules rules(parsed);
  rules.require({"bootstrap-server"});
  if (!invocation.by_own_name()) rules.require({"describe"});
  if (!rules.ok()) return usage_and_die(invocation, rules.problem());
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), show_log_dirs, print_caught);
}

}  // namespace

void print_log_dirs_json(Output& out, const admin::BrokerLogDirs& brokers, const std::set<std::string>& topics) {
  const auto text = [](const boost::json::value& value) { return boost::json::serialize(value); };
  out.put("{\"brokers\":[");
  const char* before_broker = "";
  for (const auto& [id, dirs] : brokers) {
    KZ_ASSERT(dirs.has_value());
    out.put(std::exchange(before_broker, ",") + ("{\"broker\":" + std::to_string(id)) + ",\"logDirs\":[");
    const char* before_dir = "";
    for (const auto& dir : *dirs) {
      out.put(std::exchange(before_dir, ",") + std::string("{\"partitions\":["));
      const char* before_partition = "";
      for (const auto& t : dir.topics) {
        if (!topics.empty() && !topics.contains(t.name)) continue;
        for (const auto& p : t.partitions) {
          const std::string name = t.name + "-" + std::to_string(p.partition);
          out.put(std::exchange(before_partition, ",") + ("{\"partition\":" + text(boost::json::string(name))) +
                  ",\"size\":" + std::to_string(p.size_bytes) + ",\"offsetLag\":" + std::to_string(p.offset_lag) +
                  ",\"isFuture\":" + (p.is_future ? "true}" : "false}"));
        }
      }
      out.put("],\"error\":" + text(exception_or_null(dir.error)) +
              ",\"logDir\":" + text(boost::json::string(dir.path)) + "}");
    }
    out.put("]}");
  }
  out.line("],\"version\":1}");
}

const Command kLogDirsCommand{
    .name = "log-dirs",
    .aliases = {"kafka-log-dirs", "kafka-log-dirs.sh", "kafka.admin.LogDirsCommand",
                "org.apache.kafka.tools.LogDirsCommand"},
    .summary = "Show log directories and partition sizes",
    .synopsis = "--bootstrap-server HOSTS --describe [--broker-list IDS] [--topic-list NAMES]",
    .description =
        "Prints one JSON document, like Apache's kafka-log-dirs.sh. With --output, prints one row per replica.",
    .options = kLogDirsOptions,
    .grammar = Grammar::kJoptCaught,
    .run = run_log_dirs,
    .examples =
        "kz log-dirs --describe -o table\n"
        "kz log-dirs --describe --broker-list 0,1 --topic-list orders\n"};

}  // namespace kz::cmd
