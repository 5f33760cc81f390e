#include "cmd/kafka/topics/get_offsets.h"

#include <algorithm>
#include <cstdio>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/common/partition_filter.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/process/logging.h"
#include "cmd/tool/java_text.h"
#include "cmd/tool/tool.h"
#include "core/admin/records.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

constexpr Option kGetOffsetsOptions[] = {
    kBootstrapServerOption,
    {.name = "broker-list",
     .kind = ArgKind::kString,
     .metavar = "String: HOST1:PORT1,...,HOST3:PORT3",
     .help = "Brokers to connect to.",
     .deprecated = "--bootstrap-server"},
    kCommandConfigOption,
    {.name = "exclude-internal-topics", .help = "Exclude internal topics."},
    {.name = "max-wait-ms",
     .kind = ArgKind::kInt,
     .metavar = "Integer: ms",
     .help = "Ignored, as in Kafka 2.",
     .deprecated = "request.timeout.ms in --command-config"},
    {.name = "offsets",
     .kind = ArgKind::kInt,
     .metavar = "Integer: count",
     .help = "Ignored, as in Kafka 2.",
     .deprecated = "nothing: each partition has one offset"},
    kOutputOption,
    {.name = "partitions",
     .kind = ArgKind::kString,
     .metavar = "String: partition ids",
     .help = "Comma-separated partition ids (default: all). Cannot be combined with --topic-partitions."},
    {.name = "time",
     .kind = ArgKind::kString,
     .metavar = "String: <timestamp> / -1 or latest / -2 or earliest / -3 or max-timestamp",
     .help =
         "A timestamp in milliseconds, to get the offset of the first record at or after it; or latest (-1), "
         "earliest (-2) or max-timestamp (-3, requires Kafka 3.0). With tiered storage also earliest-local (-4), the "
         "first offset on the broker's disks; latest-tiered (-5), the last offset in remote storage; and "
         "earliest-pending-upload (-6), the first offset not yet copied there.",
     .default_value = "latest"},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "String: topic",
     .help = "A regular expression that must match the whole topic name (default: all topics). Cannot be combined with "
             "--topic-partitions."},
    {.name = "topic-partitions",
     .kind = ArgKind::kString,
     .metavar = "String: topic1:1,topic2:0-3,topic3",
     .help = "Comma-separated rules. TOPIC:N selects one partition. TOPIC:N-M selects N up to but excluding M; either "
             "bound is optional. TOPIC is a regular expression, or empty for all topics."},
    kWatchOption,
};

int print_get_offsets_error(Output& out, const ToolError& e) {
  ToolError shown = e;
  if (e.code == ToolErrc::kInvalidArgument) shown.code = ToolErrc::kTerse;
  out.flush();
  std::fputs("Error occurred: ", stderr);
  return print_caught(out, shown);
}

int get_offsets_usage_error(const UsageError& e) {
  return print_value_error(e, [](Output& out, const ToolError& error) {
    return print_get_offsets_error(out, message_only_error(error.message));
  });
}

struct NamedTime {
  const char* name;
  const char* constant;  // as Java's error messages spell it
  int64_t time;
};
constexpr NamedTime kNamedTimes[] = {
    {"latest", "LATEST", admin::offset_spec::kLatest},
    {"earliest", "EARLIEST", admin::offset_spec::kEarliest},
    {"max-timestamp", "MAX_TIMESTAMP", admin::offset_spec::kMaxTimestamp},
    {"earliest-local", "EARLIEST_LOCAL", admin::offset_spec::kEarliestLocal},
    {"latest-tiered", "LATEST_TIERED", admin::offset_spec::kLatestTiered},
    {"earliest-pending-upload", "EARLIEST_PENDING_UPLOAD", admin::offset_spec::kEarliestPendingUpload},
};

std::string offset_failure_text(const admin::PartitionOffset& result, int64_t time) {
  if (result.error->code != admin::AdminErrc::kUnsupportedApi) return result.error->message;
  const auto* named = std::ranges::find(kNamedTimes, time, &NamedTime::time);
  return "Broker " + std::to_string(result.leader) + " does not support " +
         (named == std::end(kNamedTimes) ? "this" : named->constant) + " offset spec";
}

struct OffsetQuery {
  admin::PartitionFilter filter;
  int64_t time = 0;
};

std::expected<OffsetQuery, ToolError> read_offset_query(const Parsed& parsed) {
  if (parsed.has("topic-partitions") && (parsed.has("topic") || parsed.has("partitions"))) {
    return std::unexpected(illegal_argument("--topic-partitions cannot be used with --topic or --partitions"));
  }
  KZ_TRY(const int64_t time, parse_offset_time(parsed.get("time")));
  KZ_TRY(auto filter, parsed.has("topic-partitions")
                          ? parse_partition_rules(parsed.get("topic-partitions"))
                          : parse_partition_filter(parsed.maybe("topic"), parsed.get("partitions")));
  return OffsetQuery{std::move(filter), time};
}

std::expected<int, ToolError> get_offsets(Tool& tool) {
  KZ_TRY(const auto query, read_offset_query(tool.options));
  KZ_TRY(auto topics, or_execution_exception(tool.session.run(admin::list_topics)));
  auto wanted = admin::select_partitions(topics, query.filter, tool.options.has("exclude-internal-topics"));
  if (wanted.empty()) {
    return std::unexpected(about_missing(
        Missing::kTopic, illegal_argument("Could not match any topic-partitions with the specified filters")));
  }
  static constexpr Column kColumns[] = {{"topic"}, {"partition"}, {"offset"}};
  Rows rows(tool.format, kColumns);
  int failed = 0;
  const admin::TopicOffsets found =
      tool.session.run(admin::list_topic_offsets, {std::move(wanted), query.time, std::move(topics)});
  rows.stream_to(tool.out);
  for (const auto& [topic, offsets] : found) {
    for (const admin::PartitionOffset& p : offsets) {
      if (p.error) {
        tool.out.flush();
        std::fprintf(stderr, "Skip getting offsets for topic-partition %s-%d due to error: %s: %s\n", topic.c_str(),
                     p.partition, java_class_name(*p.error).c_str(), offset_failure_text(p, query.time).c_str());
        ++failed;
      } else if (tool.format != Format::kClassic) {
        rows.add(topic, p.partition, p.offset < 0 ? std::nullopt : std::optional(p.offset));
      } else if (p.offset >= 0) {
        tool.out.line(topic + ":" + std::to_string(p.partition) + ":" + std::to_string(p.offset));
      }
    }
  }
  if (tool.format != Format::kClassic) rows.print(tool.out);
  return failed > 0 && tool.strict() ? 1 : 0;
}

int run_get_offsets(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty() && !invocation.by_own_name()) {
    return usage_and_die(invocation, "An interactive shell for getting topic-partition offsets.");
  }
  const std::string servers = parsed.get(parsed.has("bootstrap-server") ? "bootstrap-server" : "broker-list");
  if (servers.empty()) {
    return report_usage_error(
        invocation, {"Missing required option(s) [bootstrap-server]", "joptsimple.MissingRequiredOptionsException",
                     "for example --bootstrap-server localhost:9092"});
  }
  if (const auto valid = check_server_list(servers); !valid) return usage_and_die(invocation, valid.error().text());
  return run_caught_tool(invocation, parsed, servers, get_offsets, print_get_offsets_error);
}

}  // namespace

std::expected<int64_t, ToolError> parse_offset_time(const std::string& text) {
  for (const NamedTime& named : kNamedTimes) {
    if (text == named.name) return named.time;
  }
  if (const auto value = parse_integer<int64_t>(text)) return *value;
  return std::unexpected(
      illegal_argument("Malformed time argument " + text +
                       ". Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or earliest-local / -5 "
                       "or latest-tiered, or a specified long format timestamp"));
}

const Command kGetOffsetsCommand{
    .name = "get-offsets",
    .aliases = {"kafka-get-offsets", "kafka-get-offsets.sh", "kafka.tools.GetOffsetShell",
                "org.apache.kafka.tools.GetOffsetShell"},
    .summary = "Show partition offsets, optionally by timestamp",
    .synopsis = "--bootstrap-server HOSTS [--topic REGEX] [--partitions IDS | --topic-partitions LIST] [--time TIME]",
    .description =
        "Prints TOPIC:PARTITION:OFFSET for each selected partition, like Apache's kafka-get-offsets.sh. The offset is "
        "the end of the log, its start, or the first record at or after a timestamp. Partitions without a matching "
        "record are omitted.",
    .options = kGetOffsetsOptions,
    .grammar = Grammar::kJoptCaught,
    .run = run_get_offsets,
    .value_error = get_offsets_usage_error,
    .examples =
        "kz get-offsets --topic orders\n"
        "kz get-offsets --topic orders --time earliest -o json\n"};

}  // namespace kz::cmd
