#include "cmd/kafka/topics/get_offsets.h"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <functional>
#include <memory>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/leader_requests.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/common/partition_filter.h"
#include "cmd/process/logging.h"
#include "core/kafka/kraft/list_tiered_offsets.h"

namespace kz::cmd {
namespace {

using kafka::ListOffsetsRequest;
using kafka::ListOffsetsResponse;
using kafka::ListTieredOffsetsRequest;
using kafka::ListTieredOffsetsResponse;

constexpr Option kGetOffsetsOptions[] = {
    kBootstrapServerOption,
    {.name = "broker-list",
     .kind = ArgKind::kString,
     .metavar = "String: HOST1:PORT1,...,HOST3:PORT3",
     .help = "The brokers to ask.",
     .deprecated = "--bootstrap-server"},
    kCommandConfigOption,
    {.name = "exclude-internal-topics", .help = "Leave internal topics out."},
    {.name = "max-wait-ms",
     .kind = ArgKind::kInt,
     .metavar = "Integer: ms",
     .help = "Of Kafka 2; had no effect there either.",
     .deprecated = "request.timeout.ms in --command-config"},
    {.name = "offsets",
     .kind = ArgKind::kInt,
     .metavar = "Integer: count",
     .help = "Of Kafka 2; had no effect there either.",
     .deprecated = "nothing: each partition has one offset"},
    kOutputOption,
    {.name = "partitions",
     .kind = ArgKind::kString,
     .metavar = "String: partition ids",
     .help = "Partitions to look at, separated by commas; all of them when not given. Not with --topic-partitions."},
    {.name = "time",
     .kind = ArgKind::kString,
     .metavar = "String: <timestamp> / -1 or latest / -2 or earliest / -3 or max-timestamp",
     .help = "The offset of the first record that is not older than this time in milliseconds, of the log's end or "
             "start, or of the record with the largest timestamp (brokers from 3.0). With tiered storage also "
             "earliest-local (-4), the first record on the broker's own disks, latest-tiered (-5), the last one in "
             "remote storage, and earliest-pending-upload (-6), the first one still to be copied there.",
     .default_value = "latest"},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "String: topic",
     .help = "A regular expression that must match the whole name; all topics when not given. Not with "
             "--topic-partitions."},
    {.name = "topic-partitions",
     .kind = ArgKind::kString,
     .metavar = "String: topic1:1,topic2:0-3,topic3",
     .help = "Partitions of several topics: TOPIC:N for one, TOPIC:N-M for those from N to before M, where either may "
             "be left out. TOPIC is a regular expression, or empty for all."},
    kWatchOption,
};

int print_get_offsets_error(Output& out, const ToolError& e) {
  out.line("Error occurred: " + e.message);
  return finish_output(out, 1);
}

int get_offsets_usage_error(const UsageError& e) {
  Output out;
  const int status = print_get_offsets_error(out, {e.exception, e.message});
  if (!e.hint.empty()) hint(e.hint);
  return status;
}

struct NamedTime {
  const char* name;
  const char* constant;  // the original's
  int64_t time;
  int16_t min_version;
};
constexpr NamedTime kNamedTimes[] = {
    {"latest", "LATEST", ListOffsetsRequest::kLatest, 1},
    {"earliest", "EARLIEST", ListOffsetsRequest::kEarliest, 1},
    {"max-timestamp", "MAX_TIMESTAMP", ListOffsetsRequest::kMaxTimestamp, 7},
    {"earliest-local", "EARLIEST_LOCAL", ListTieredOffsetsRequest::kEarliestLocal, 8},
    {"latest-tiered", "LATEST_TIERED", ListTieredOffsetsRequest::kLatestTiered, 9},
    {"earliest-pending-upload", "EARLIEST_PENDING_UPLOAD", ListTieredOffsetsRequest::kEarliestPendingUpload, 11},
};

const NamedTime* find_named(int64_t time) {
  const auto* found = std::ranges::find(kNamedTimes, time, &NamedTime::time);
  return found == std::end(kNamedTimes) ? nullptr : found;
}

using TakeOffset = std::function<void(const TopicPartition&, client::AdminResult<int64_t>, BrokerId leader)>;

template <class Request, class Response>
void ask_offsets_by(AdminSession& session, LeaderSearch search, int64_t time, int16_t min_version,
                    const TakeOffset& take) {
  ask_leaders<int64_t, Request, Response>(
      session, "listOffsets", min_version, std::move(search),
      [time](Request& request, const TopicPartition& tp) {
        request.replica_id = -1;
        auto& p = topic_entry(request.topics, tp.topic).partitions.emplace_back();
        p.partition_index = tp.partition;
        p.timestamp = time;
      },
      [](const Response& response, const auto& tell) {
        for (const auto& t : response.topics) {
          for (const auto& p : t.partitions) tell({t.name, p.partition_index}, p.error_code, p.offset);
        }
      },
      take);
}

void ask_offsets(AdminSession& session, LeaderSearch search, int64_t time, const TakeOffset& take) {
  const NamedTime* named = find_named(time);
  const int16_t min_version = named == nullptr ? int16_t{1} : named->min_version;
  if (min_version >= ListTieredOffsetsRequest::kMinVersion) {
    ask_offsets_by<ListTieredOffsetsRequest, ListTieredOffsetsResponse>(session, std::move(search), time, min_version,
                                                                        take);
  } else {
    ask_offsets_by<ListOffsetsRequest, ListOffsetsResponse>(session, std::move(search), time, min_version, take);
  }
}

// The answer for one partition, small: there may be ten thousands of them.
struct PartitionOffset {
  int32_t partition = 0;
  int64_t offset = -1;                     // -1: there is no such record
  std::shared_ptr<const std::string> why;  // why there is no answer
};
using FoundOffsets = std::map<std::string, std::vector<PartitionOffset>>;

FoundOffsets find_offsets(AdminSession& session, LeaderSearch search, int64_t time) {
  FoundOffsets found;
  ask_offsets(session, std::move(search), time,
              [&](const TopicPartition& tp, const client::AdminResult<int64_t>& offset, BrokerId leader) {
                PartitionOffset& p = found[tp.topic].emplace_back();
                p.partition = tp.partition;
                if (offset) {
                  p.offset = *offset;
                  return;
                }
                std::string why = offset.error().message;
                if (offset.error().code == kafka::ErrorCode::kUnsupportedVersion) {
                  const NamedTime* named = find_named(time);
                  why = "Broker " + std::to_string(leader) + " does not support " +
                        (named == nullptr ? "this" : named->constant) + " offset spec";
                }
                p.why = std::make_shared<const std::string>(std::move(why));
              });
  for (auto& [topic, offsets] : found) std::ranges::sort(offsets, {}, &PartitionOffset::partition);
  return found;
}

struct OffsetQuery {
  PartitionFilter filter;
  int64_t time = 0;
};

std::expected<OffsetQuery, ToolError> read_offset_query(const Parsed& parsed) {
  if (parsed.has("topic-partitions") && (parsed.has("topic") || parsed.has("partitions"))) {
    return std::unexpected(illegal_argument("--topic-partitions cannot be used with --topic or --partitions"));
  }
  const auto time = parse_offset_time(parsed.get("time"));
  if (!time) return std::unexpected(time.error());
  auto filter = parsed.has("topic-partitions")
                    ? PartitionFilter::of_list(parsed.get("topic-partitions"))
                    : PartitionFilter::of_topic(parsed.maybe("topic"), parsed.get("partitions"));
  if (!filter) return std::unexpected(filter.error());
  return OffsetQuery{std::move(*filter), *time};
}

std::expected<int, ToolError> get_offsets(Tool& tool) {
  const auto query = read_offset_query(tool.options);
  if (!query) return std::unexpected(query.error());
  auto topics = tool.session.call(&client::Admin::list_topics);
  if (!topics) return std::unexpected(execution_exception(topics.error()));
  std::vector<TopicPartition> wanted;
  for (const auto& [name, info] : *topics) {
    if ((tool.options.has("exclude-internal-topics") && info.internal) || !query->filter.allows_topic(name)) continue;
    for (const auto& [index, p] : info.partitions) {
      if (query->filter.allows(name, index)) wanted.push_back({name, index});
    }
  }
  if (wanted.empty()) {
    return std::unexpected(
        illegal_argument("Could not match any topic-partitions with the specified filters", kShowTopics));
  }
  static constexpr Column kColumns[] = {{"topic"}, {"partition"}, {"offset"}};
  Rows rows(tool.format, kColumns);
  int failed = 0;
  LeaderSearch search(tool.session, std::move(wanted), std::move(*topics));
  const FoundOffsets found = find_offsets(tool.session, std::move(search), query->time);
  rows.stream_to(tool.out);
  for (const auto& [topic, offsets] : found) {
    for (const PartitionOffset& p : offsets) {
      if (p.why) {
        tool.out.flush();
        std::fprintf(stderr, "Skip getting offsets for topic-partition %s:%d due to error: %s\n", topic.c_str(),
                     p.partition, p.why->c_str());
        ++failed;
      } else if (tool.format != Format::kClassic) {
        rows.add(topic, p.partition, p.offset < 0 ? boost::json::value() : boost::json::value(p.offset));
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
  if (const std::string bad = bad_servers(servers); !bad.empty()) return usage_and_die(invocation, bad);
  return run_caught_tool(invocation, parsed, servers, get_offsets, print_get_offsets_error);
}

}  // namespace

std::expected<int64_t, ToolError> parse_offset_time(const std::string& text) {
  for (const NamedTime& named : kNamedTimes) {
    if (text == named.name) return named.time;
  }
  int64_t value = 0;
  const char* last = text.c_str() + text.size();
  const auto [end, bad] = std::from_chars(text.c_str(), last, value);
  if (bad == std::errc{} && end == last) return value;
  return std::unexpected(illegal_argument(
      "Malformed time argument " + text +
      ", please use -1 or latest / -2 or earliest / -3 or max-timestamp, or a specified long format timestamp"));
}

ByPartition<int64_t> ask_offsets(AdminSession& session, LeaderSearch search, int64_t time) {
  ByPartition<int64_t> results;
  ask_offsets(session, std::move(search), time,
              [&](const TopicPartition& tp, client::AdminResult<int64_t> offset, BrokerId) {
                results.insert_or_assign(tp, std::move(offset));
              });
  return results;
}

const Command kGetOffsetsCommand{
    .name = "get-offsets",
    .aliases = {"kafka-get-offsets", "kafka-get-offsets.sh", "kafka.tools.GetOffsetShell",
                "org.apache.kafka.tools.GetOffsetShell"},
    .summary = "Show partition offsets, optionally by timestamp",
    .synopsis = "--bootstrap-server HOSTS [--topic REGEX] [--partitions IDS | --topic-partitions LIST] [--time TIME]",
    .description =
        "Prints TOPIC:PARTITION:OFFSET for each partition that was chosen, as Apache's kafka-get-offsets.sh does: the "
        "end of the log, its start, or the first record from a time on. Partitions without such a record are left out.",
    .options = kGetOffsetsOptions,
    .grammar = Grammar::kJoptCaught,
    .run = run_get_offsets,
    .value_error = get_offsets_usage_error,
    .examples =
        "kz get-offsets --topic orders\n"
        "kz get-offsets --topic orders --time earliest -o json\n"};

}  // namespace kz::cmd
