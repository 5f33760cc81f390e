#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/records/client_setup.h"
#include "cmd/kafka/records/record_source.h"
#include "cmd/kafka/records/verifiable.h"
#include "cmd/kafka_client/plain_error.h"
#include "cmd/process/end_signal.h"
#include "cmd/process/logging.h"
#include "cmd/process/wait_policy.h"
#include "cmd/tool/command_context.h"
#include "core/client/consumer/record_reader.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

constexpr Option kVerifiableConsumerOptions[] = {
    {.name = "topic", .kind = ArgKind::kString, .metavar = "TOPIC", .help = "The topic to consume.", .required = true},
    {.name = "group-protocol",
     .kind = ArgKind::kString,
     .metavar = "GROUP_PROTOCOL",
     .help = "The group protocol. Only classic is supported; it works with all broker versions.",
     .default_value = "classic"},
    {.name = "group-remote-assignor",
     .kind = ArgKind::kString,
     .metavar = "GROUP_REMOTE_ASSIGNOR",
     .help = "Ignored, because it only applies to the consumer group protocol (KIP-848)."},
    {.name = "group-id",
     .kind = ArgKind::kString,
     .metavar = "GROUP_ID",
     .help = "The consumer group to join.",
     .required = true},
    {.name = "group-instance-id",
     .kind = ArgKind::kString,
     .metavar = "GROUP_INSTANCE_ID",
     .help = "Join the group as a static member with this group.instance.id."},
    {.name = "max-messages",
     .kind = ArgKind::kInt,
     .metavar = "MAX-MESSAGES",
     .help = "Number of records to consume, or -1 to run until interrupted.",
     .default_value = "-1"},
    {.name = "session-timeout",
     .kind = ArgKind::kInt,
     .metavar = "TIMEOUT_MS",
     .help = "Session timeout in milliseconds (session.timeout.ms).",
     .default_value = "30000",
     .unit = Unit::kMilliseconds},
    {.name = "verbose", .help = "Also print an event for each record."},
    {.name = "enable-autocommit", .help = "Commit offsets periodically instead of after each poll."},
    {.name = "reset-policy",
     .kind = ArgKind::kString,
     .metavar = "RESETPOLICY",
     .help = "Where to start if there is no committed offset: earliest, latest or none (auto.offset.reset).",
     .default_value = "earliest"},
    {.name = "assignment-strategy",
     .kind = ArgKind::kString,
     .metavar = "ASSIGNMENTSTRATEGY",
     .help = "The partition assignor: a class in org.apache.kafka.clients.consumer.",
     .default_value = "org.apache.kafka.clients.consumer.RangeAssignor"},
    {.name = "consumer.config",
     .kind = ArgKind::kString,
     .metavar = "CONFIG_FILE",
     .help = "Consumer properties file. The other options override it.",
     .also = "command-config"},
    kVerifiableServerOption,
    kVerifiableBrokerListOption,
    // Added in Kafka 4.
    {.name = "close-timeout",
     .kind = ArgKind::kInt,
     .metavar = "CLOSE-TIMEOUT-MS",
     .help = "Ignored. Closing only waits for the coordinator's response.",
     .own = true},
};

// [{"topic":"foo","partition":0},...]
std::string partition_list(const std::vector<TopicPartition>& partitions) {
  const auto to_object = [](const TopicPartition& tp) {
    return "{\"topic\":\"" + tp.topic + "\",\"partition\":" + std::to_string(tp.partition) + "}";
  };
  return "[" + join(partitions, ",", to_object) + "]";
}

class EventPrinter {
 public:
  EventPrinter(RecordSource& source, Output& out, const Parsed& parsed)
      : source_(source),
        out_(out),
        records_max_(parsed.number("max-messages")),
        verbose_(parsed.has("verbose")),
        auto_commit_(parsed.has("enable-autocommit")) {}

  // Returns the exit status.
  int run() {
    Event("startup_complete").print(out_);
    out_.flush();
    while (!reached_limit() && end_signal() == 0 && !out_.failed()) {
      client::FetchedChunk chunk;
      client::ConsumerFailure failure;
      switch (source_.next(chunk, failure, 50)) {
        case RecordSource::PollStatus::kGroupChange:
          print_event(source_.take_change());
          break;
        case RecordSource::PollStatus::kChunk:
          if (const auto intact = read(chunk); !intact)
            return fail({"org.apache.kafka.common.KafkaException", intact.error().text()});
          break;
        case RecordSource::PollStatus::kFailure:
          return fail({failure.exception, failure.message});
        case RecordSource::PollStatus::kWrongPeer:
          report_peer_problem(source_.wrong_peer());
          return 1;
        case RecordSource::PollStatus::kNothing:
          break;
      }
    }
    return 0;
  }
  // Public because rebalance events also occur while the consumer leaves its group.
  void print_event(const RecordSource::GroupChange& change) {
    Event(change.revoked ? "partitions_revoked" : "partitions_assigned")
        .raw("partitions", partition_list(change.partitions))
        .print(out_);
    out_.flush();
    if (change.revoked) {
      std::erase_if(assigned_, [&](const TopicPartition& tp) {
        return std::ranges::find(change.partitions, tp) != change.partitions.end();
      });
      source_.resume_rebalance();
    } else {
      assigned_.insert(assigned_.end(), change.partitions.begin(), change.partitions.end());
    }
  }
  // A failed consumer leaves its group without a revocation event. Apache's tool prints one, so it is added here.
  void end() {
    if (!assigned_.empty()) Event("partitions_revoked").raw("partitions", partition_list(assigned_)).print(out_);
    Event("shutdown_complete").print(out_);
  }

 private:
  bool reached_limit() const { return records_max_ >= 0 && read_ >= records_max_; }

  // The part of a chunk that one poll() of Java's consumer would return.
  struct PollResult {
    int64_t polled = 0, count = 0;  // `polled` includes records beyond --max-messages and `count` does not
    Offset first = -1, last = -1;
  };

  static int fail(const ToolError& error) {
    log::Logger("org.apache.kafka.tools.VerifiableConsumer")
        .error("Error during processing, terminating consumer process: ");
    report_trace(error);  // log4j prints it after the logger's name
    return wait_policy().apache_messages ? 0 : 1;
  }

  Fallible<void> read(const client::FetchedChunk& chunk) {
    PollResult current;
    const auto write = [&](const client::ConsumedRecord& r) {
      ++current.polled;
      if (reached_limit()) return false;
      if (current.first < 0) current.first = r.offset;
      current.last = r.offset;
      ++current.count;
      ++read_;
      if (verbose_) {
        Event event("record_data");
        r.has_key ? event.text("key", as_text(r.key)) : event.null("key");
        r.has_value ? event.text("value", as_text(r.value)) : event.null("value");
        event.text("topic", chunk.tp.topic).number("partition", int64_t{chunk.tp.partition});
        event.number("offset", r.offset).print(out_);
      }
      return true;
    };
    const auto flush = [&] {
      if (current.count > 0) print_consumed(chunk.tp, current);
      out_.flush();
      return !out_.failed();
    };
    const auto released = [&] {
      if (current.count > 0 && !auto_commit_) commit(chunk.tp, current.last + 1);
      current = {};
    };
    return source_.read(chunk, reader_, {write, flush, released});
  }

  // [{"topic":"foo","partition":0,FIELDS}]
  static std::string partition_with(const TopicPartition& tp, const std::string& fields) {
    const std::string list = partition_list({tp});
    return list.substr(0, list.size() - 2) + "," + fields + "}]";
  }

  void print_consumed(const TopicPartition& tp, const PollResult& result) {
    const std::string fields = "\"count\":" + std::to_string(result.count) +
                               ",\"minOffset\":" + std::to_string(result.first) +
                               ",\"maxOffset\":" + std::to_string(result.last);
    Event("records_consumed").number("count", result.polled).raw("partitions", partition_with(tp, fields)).print(out_);
  }

  void commit(const TopicPartition& tp, Offset offset) {
    const bool ok = source_.runtime().wait<bool>([&](auto done) { source_.consumer().commit_released(done); });
    Event event("offsets_committed");
    event.raw("offsets", partition_with(tp, "\"offset\":" + std::to_string(offset)));
    if (!ok)
      event.text("error", "Offset commit failed: the group is rebalancing or its coordinator is not responding.");
    event.raw("success", ok ? "true" : "false").print(out_);
    out_.flush();
  }

  RecordSource& source_;
  Output& out_;
  int64_t records_max_;
  bool verbose_, auto_commit_;
  client::RecordReader reader_{true};
  std::vector<TopicPartition> assigned_;
  int64_t read_ = 0;
};

int run_verifiable_consumer(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (const std::string protocol = parsed.get("group-protocol"); lower(protocol) != "classic") {
    return usage_and_die(invocation, "argument --group-protocol: kz's consumers do not support '" + protocol + "'",
                         "omit the option to use the classic protocol, which Kafka 4 brokers also support");
  }
  ClientConfig config(ClientKind::kConsumer);
  if (const std::string file = parsed.get("consumer.config"); !file.empty()) {
    if (auto ok = config.load(file); !ok) return usage_and_die(invocation, ok.error().message, ok.error().hint);
  }
  const std::string group = parsed.get("group-id"), strategy = parsed.get("assignment-strategy");
  config.set("group.id", group);
  if (parsed.has("group-instance-id")) config.set("group.instance.id", parsed.get("group-instance-id"));
  config.set("bootstrap.servers", parsed.get(parsed.has("bootstrap-server") ? "bootstrap-server" : "broker-list"));
  config.set("enable.auto.commit", parsed.has("enable-autocommit") ? "true" : "false");
  config.set("auto.offset.reset", parsed.get("reset-policy"));
  config.set("session.timeout.ms", parsed.get("session-timeout"));
  config.set("partition.assignment.strategy", strategy);
  config.set_default("client.id", "consumer-" + group + "-1");
  if (auto ok = config.check(); !ok) return report(invocation, ok.error());
  auto setup = consumer_setup(config);
  if (!setup) return report(invocation, setup.error());
  catch_end_signals();
  Output out;
  RecordSource source(
      connector_options(config), std::move(setup->kafka), setup->consumer,
      [&](client::Consumer& c, client::KafkaClient&) { c.subscribe({parsed.get("topic")}); }, true);
  EventPrinter printer(source, out, parsed);
  int status = printer.run();
  source.stop([&](const RecordSource::GroupChange& change) { printer.print_event(change); });
  printer.end();
  if (const auto commit = source.last_commit(); !commit) {
    log::Logger("org.apache.kafka.tools.VerifiableConsumer").error("{}", commit.error().text());
    if (strict_exit(invocation)) status = 1;
  }
  status = finish_output(out, status);
  if (out.error() == EPIPE && strict_exit(invocation)) {
    std::fputs("Unable to write to standard out, closing consumer.\n", stderr);
    status = 1;
  }
  return status_at_end(status);
}

}  // namespace

const Command kVerifiableConsumerCommand{
    .name = "verifiable-consumer",
    .aliases = {"kafka-verifiable-consumer", "kafka-verifiable-consumer.sh",
                "org.apache.kafka.tools.VerifiableConsumer"},
    .summary = "Consume records and print events as JSON",
    .synopsis = "--topic NAME --group-id GROUP --bootstrap-server HOSTS [--max-messages N] [--verbose] ...",
    .description =
        "Consumes a topic as a member of a consumer group and prints a line of JSON for each poll, commit and "
        "rebalance. Intended for system tests.",
    .options = kVerifiableConsumerOptions,
    .grammar = Grammar::kArgparse,
    .run = run_verifiable_consumer,
    .program = "verifiable-consumer",
    .examples = "kz verifiable-consumer --topic test --group-id verify --max-messages 1000\n"};

}  // namespace kz::cmd
