#include "cmd/kafka/partitions/replica_verification.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/leader_requests.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/process/logging.h"
#include "core/admin/cluster.h"
#include "core/admin/records.h"
#include "core/admin/topic_filter.h"
#include "core/admin/topics.h"
#include "core/kafka/message/fetch.h"
#include "core/kafka/record/batch.h"

namespace kz::cmd {
namespace {

using kafka::ErrorCode;

// Reads what followers have too: Request.DebuggingConsumerId.
constexpr int32_t kDebuggingConsumer = -2;

constexpr Option kReplicaVerificationOptions[] = {
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "String: hostname:port,...,hostname:port",
     .help = "The same as --broker-list, as other tools have it.",
     .own = true},
    {.name = "broker-list",
     .kind = ArgKind::kString,
     .metavar = "String: hostname:port,...,hostname:port",
     .help = "The brokers to ask."},
    kCommandConfigOption,
    {.name = "fetch-size",
     .kind = ArgKind::kInt,
     .metavar = "Integer: bytes",
     .help = "How much of a partition is asked for at once.",
     .default_value = "1048576"},
    {.name = "max-wait-ms",
     .kind = ArgKind::kInt,
     .metavar = "Integer: ms",
     .help = "How long a broker may wait for new records.",
     .default_value = "1000"},
    kOutputOption,
    {.name = "report-interval-ms",
     .kind = ArgKind::kLong,
     .metavar = "Long: ms",
     .help = "How often the lag is told.",
     .default_value = "30000"},
    {.name = "time",
     .kind = ArgKind::kLong,
     .metavar = "Long: timestamp/-1(latest)/-2(earliest)",
     .help = "Where to begin: a time in milliseconds, the end or the start of the logs.",
     .default_value = "-1"},
    {.name = "topic-white-list",
     .kind = ArgKind::kString,
     .metavar = "String: Java regex (String)",
     .help = "Topics to verify.",
     .default_value = ".*",
     .deprecated = "--topics-include"},
    {.name = "topics-include",
     .kind = ArgKind::kString,
     .metavar = "String: Java regex (String)",
     .help = "Topics to verify; all of them when not given.",
     .default_value = ".*"},
};

// One batch as it is compared.
struct ComparedBatch {
  BrokerId broker = -1;
  Offset last = 0, next = 0;
  uint32_t checksum = 0;
};
ComparedBatch look_at(BrokerId broker, Bytes bytes) {
  const kafka::BatchView batch(bytes);
  if (batch.magic() >= 2) return {broker, batch.last_offset(), batch.last_offset() + 1, batch.crc()};
  // A message set's entry: its offset is that of the last record in it.
  return {broker, batch.base_offset(), batch.base_offset() + 1, kafka::detail::load_be<uint32_t>(bytes.data() + 12)};
}

class ReplicaVerification {
 public:
  explicit ReplicaVerification(Tool& tool) : tool_(tool), o_(tool.options) {}

  std::expected<int, ToolError> run() {
    auto topics = tool_.session.run(admin::list_topics);
    if (!topics) return std::unexpected(execution_exception(topics.error()));
    const auto filter =
        admin::TopicFilter::parse(o_.get(o_.has("topics-include") ? "topics-include" : "topic-white-list"));
    if (!filter) return std::unexpected(filter.error());
    std::vector<TopicPartition> partitions;
    for (const auto& [name, topic] : *topics) {
      if (!filter->allows(name, false)) continue;
      ids_[name] = topic.id;
      for (const auto& [index, p] : topic.partitions) {
        partitions.push_back({name, index});
        for (const BrokerId id : p.replicas) held_[id].push_back({name, index});
      }
    }
    if (held_.empty()) {
      if (!classic()) {
        return std::unexpected(
            illegal_argument("no topic matches --topics-include", "`kz topics --list` shows those that there are"));
      }
      log::Logger("kafka.tools.ReplicaVerificationTool$")
          .error(
              "No topics found. [topics-include] if specified, is either filtering out all topics or there is no "
              "topic.");
      return 1;
    }
    for (const auto& [tp, offset] : tool_.session.run(admin::list_offsets, {partitions, o_.number("time"), *topics})) {
      if (!offset) return std::unexpected(ToolError(offset.error()));
      next_[tp] = std::max<Offset>(*offset, 0);
      found_[tp] = {};
    }
    if (classic()) say("verification process is started.");
    // A broker that goes in the middle of a round holds it up that long.
    tool_.session.set_timeout(
        static_cast<int32_t>(std::clamp<int64_t>(o_.number("max-wait-ms") + 10'000, 10'000, INT32_MAX)));
    for (auto reported = std::chrono::steady_clock::now(); !tool_.out.reader_gone();) {
      if (!round()) {
        if (!classic()) report_rows();
        return 1;
      }
      const auto now = std::chrono::steady_clock::now();
      if (now - reported < std::chrono::milliseconds(o_.number("report-interval-ms"))) continue;
      reported = now;
      classic() ? report_most_behind() : report_rows();
    }
    return 0;
  }

 private:
  struct Found {
    std::optional<int64_t> lag;         // none: no replica has answered, or they cannot be compared
    std::vector<std::string> problems;  // since the last report
  };
  bool classic() const { return tool_.format == Format::kClassic; }

  void report_most_behind() {
    const auto most = std::ranges::max_element(found_, {}, [](const auto& one) { return one.second.lag; });
    say("max lag is " + std::to_string(most->second.lag.value_or(-1)) + " for partition " + most->first.text() +
        " at offset " + std::to_string(next_[most->first]) + " among " + std::to_string(next_.size()) + " partitions");
  }

  void report_rows() {
    static constexpr Column kColumns[] = {{"topic"}, {"partition"}, {"offset"}, {"lag"}, {"problems"}};
    Rows rows(tool_.format, kColumns);
    for (auto& [tp, found] : found_) {
      rows.add(tp.topic, tp.partition, next_[tp], found.lag, std::exchange(found.problems, {}));
    }
    rows.print(tool_.out);
    tool_.out.flush();
  }

  void say(const std::string& text) {
    tool_.out.line(log_timestamp() + ": " + text);
    tool_.out.flush();
  }

  std::map<BrokerId, kafka::FetchRequest> requests() {
    std::map<BrokerId, kafka::FetchRequest> out;
    const auto cluster = tool_.session.run(admin::describe_cluster);
    for (const auto& [broker, partitions] : held_) {
      if (!cluster || std::ranges::count(cluster->nodes, broker, &client::ClusterNode::id) == 0) continue;
      kafka::FetchRequest& request = out[broker];
      request.replica_id = kDebuggingConsumer;
      request.max_wait_ms = static_cast<int32_t>(o_.number("max-wait-ms"));
      request.min_bytes = 1;
      for (const TopicPartition& tp : partitions) {
        auto& topic = topic_entry(request.topics, tp.topic);
        topic.topic_id = ids_[tp.topic];
        auto& p = topic.partitions.emplace_back();
        p.partition = tp.partition;
        p.fetch_offset = next_[tp];
        p.partition_max_bytes = static_cast<int32_t>(o_.number("fetch-size"));
      }
    }
    return out;
  }

  // Nothing is compared in their partitions, so the others would answer the next round at once.
  void note_silent(const admin::BrokerResponses<kafka::FetchResponse>& answers) {
    for (const auto& [broker, partitions] : held_) {
      if (const auto answer = answers.find(broker); answer != answers.end() && answer->second) {
        silent_.erase(broker);
      } else if (silent_.insert(broker).second) {
        hint("broker " + std::to_string(broker) +
             " does not answer; its partitions are compared further when it is back");
      }
    }
    if (!silent_.empty()) std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }

  // Reads on from where all agree. False: batches are not where they should be.
  bool round() {
    std::map<TopicPartition, std::map<BrokerId, FetchedReplica>> fetched;
    for (const auto& [broker, partitions] : held_) {  // who does not answer has nothing
      for (const TopicPartition& tp : partitions) fetched[tp][broker];
    }
    std::map<kafka::Uuid, std::string> names;
    for (const auto& [name, id] : ids_) names[id] = name;
    const auto answers = tool_.session.ask_each<kafka::FetchRequest, kafka::FetchResponse>("fetch", 4, requests());
    note_silent(answers);
    for (const auto& [broker, answer] : answers) {
      if (!answer) continue;
      for (const auto& t : answer->body.responses) {
        const std::string& name = t.topic.empty() ? names[t.topic_id] : t.topic;
        for (const auto& p : t.partitions) {
          if (p.error_code == ErrorCode::kNone) {
            fetched[{name, p.partition_index}][broker] = {p.high_watermark, p.records.slice()};
          }
        }
      }
    }
    for (const auto& [tp, replicas] : fetched) {
      const ReplicaComparison result = compare_replicas(tp, next_[tp], replicas);
      Found& found = found_[tp];
      for (const std::string& problem : result.problems) classic() ? say(problem) : found.problems.push_back(problem);
      found.lag = result.shifted || result.lag < 0 ? std::nullopt : std::optional(result.lag);
      if (result.shifted) return false;
      next_[tp] = result.next;
    }
    return true;
  }

  Tool& tool_;
  const Parsed& o_;
  std::map<std::string, kafka::Uuid> ids_;
  std::map<BrokerId, std::vector<TopicPartition>> held_;
  std::map<TopicPartition, Offset> next_;
  std::map<TopicPartition, Found> found_;
  std::set<BrokerId> silent_;
};

int run_replica_verification(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  const std::string servers = parsed.get(parsed.has("broker-list") ? "broker-list" : "bootstrap-server");
  if (invocation.args.empty() && (servers.empty() || !invocation.by_own_name())) {
    return usage_and_die(invocation, "Validate that all replicas for a set of topics have the same data.");
  }
  if (servers.empty()) return usage_and_die(invocation, missing_argument(parsed, {"broker-list"}));
  if (const std::string bad = invalid_servers(servers); !bad.empty()) return usage_and_die(invocation, bad);
  return run_tool(
      invocation, parsed, servers, [](Tool& tool) { return ReplicaVerification(tool).run(); }, print_uncaught);
}

}  // namespace

ReplicaComparison compare_replicas(const TopicPartition& tp, Offset from,
                                   const std::map<BrokerId, FetchedReplica>& replicas) {
  ReplicaComparison out;
  out.next = from;
  Offset end = -1;
  std::vector<std::pair<BrokerId, kafka::BatchIterator>> batches;
  for (const auto& [broker, replica] : replicas) {
    batches.emplace_back(broker, kafka::BatchIterator(replica.records.bytes()));
    end = std::max(end, replica.high_watermark);
  }
  for (bool all = !batches.empty(); all;) {
    std::optional<ComparedBatch> first;
    for (auto& [broker, rest] : batches) {
      const auto bytes = rest.next();
      const ComparedBatch batch = bytes ? look_at(broker, *bytes) : ComparedBatch{};
      if (!bytes || batch.last >= replicas.at(broker).high_watermark) {
        all = false;  // not yet with everybody
      } else if (!first) {
        first = batch;
      } else if (first->last != batch.last) {
        out.problems.push_back("partition " + tp.text() + ": replica " + std::to_string(first->broker) + "'s offset " +
                               std::to_string(first->last) + " doesn't match replica " + std::to_string(broker) +
                               "'s offset " + std::to_string(batch.last));
        out.shifted = true;
        return out;
      } else if (first->checksum != batch.checksum) {
        out.problems.push_back("partition " + tp.text() + " has unmatched checksum at offset " +
                               std::to_string(batch.last) + "; replica " + std::to_string(first->broker) +
                               "'s checksum " + std::to_string(first->checksum) + "; replica " +
                               std::to_string(broker) + "'s checksum " + std::to_string(batch.checksum));
      }
    }
    if (all) out.next = first->next;
  }
  out.lag = end - out.next;
  return out;
}

const Command kReplicaVerificationCommand{
    .name = "replica-verification",
    .aliases = {"kafka-replica-verification", "kafka-replica-verification.sh", "kafka.tools.ReplicaVerificationTool",
                "org.apache.kafka.tools.ReplicaVerificationTool"},
    .summary = "Check that replicas hold the same records",
    .synopsis = "--broker-list HOSTS [--topics-include REGEX] [--time TIME]",
    .description =
        "Reads all replicas side by side until interrupted and tells where they differ, and every "
        "--report-interval-ms how far behind the last one is, as Apache's kafka-replica-verification.sh does. With "
        "--output each report has all partitions: the offset up to which they were compared, the lag, and the "
        "differences found since the report before.",
    .options = kReplicaVerificationOptions,
    .grammar = Grammar::kJoptUncaught,
    .run = run_replica_verification,
    .examples = "kz replica-verification --broker-list localhost:9092 --topics-include orders\n"};

}  // namespace kz::cmd
