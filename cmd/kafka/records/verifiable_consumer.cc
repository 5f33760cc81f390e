#include <algorithm>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/process/end_signal.h"
#include "cmd/kafka/common/plain_error.h"
#include "cmd/kafka/records/client_setup.h"
#include "cmd/kafka/records/record_source.h"
#include "cmd/kafka/records/verifiable.h"
#include "cmd/process/logging.h"
#include "core/text/text.h"
#include "core/client/consumer/record_reader.h"

namespace kz::cmd {
namespace {

constexpr Option kVerifiableConsumerOptions[] = {
    {.name = "topic", .kind = ArgKind::kString, .metavar = "TOPIC", .help = "The topic to read.", .required = true},
    {.name = "group-id",
     .kind = ArgKind::kString,
     .metavar = "GROUP_ID",
     .help = "The group to read in.",
     .required = true},
    {.name = "group-instance-id",
     .kind = ArgKind::kString,
     .metavar = "GROUP_INSTANCE_ID",
     .help = "Makes the consumer a static member of its group."},
    {.name = "max-messages",
     .kind = ArgKind::kInt,
     .metavar = "MAX-MESSAGES",
     .help = "How many records to read; -1: until a signal comes.",
     .default_value = "-1"},
    {.name = "session-timeout",
     .kind = ArgKind::kInt,
     .metavar = "TIMEOUT_MS",
     .help = "After how many milliseconds of silence the group goes on without the consumer.",
     .default_value = "30000"},
    {.name = "verbose", .help = "Print each record too."},
    {.name = "enable-autocommit", .help = "Commit every few seconds and not after each portion of records."},
    {.name = "reset-policy",
     .kind = ArgKind::kString,
     .metavar = "RESETPOLICY",
     .help = "Where to begin without a committed offset: earliest, latest or none.",
     .default_value = "earliest"},
    {.name = "assignment-strategy",
     .kind = ArgKind::kString,
     .metavar = "ASSIGNMENTSTRATEGY",
     .help = "How partitions are divided among members: a class of org.apache.kafka.clients.consumer.",
     .default_value = "org.apache.kafka.clients.consumer.RangeAssignor"},
    {.name = "consumer.config",
     .kind = ArgKind::kString,
     .metavar = "CONFIG_FILE",
     .help = "A file of properties of the consumer; what the options say goes before it.",
     .also = "command-config"},
    kVerifiableServerOption,
    kVerifiableBrokerListOption,
    // Of Kafka 4.
    {.name = "close-timeout",
     .kind = ArgKind::kInt,
     .metavar = "CLOSE-TIMEOUT-MS",
     .help = "Accepted: leaving the group takes no longer than its coordinator's answer.",
     .own = true},
    {.name = "group-protocol",
     .kind = ArgKind::kString,
     .metavar = "GROUP-PROTOCOL",
     .help = "classic, which kz's consumers speak to brokers of every release.",
     .default_value = "classic",
     .own = true},
    {.name = "group-remote-assignor",
     .kind = ArgKind::kString,
     .metavar = "GROUP-REMOTE-ASSIGNOR",
     .help = "Accepted: it is for the other protocol.",
     .own = true},
};

// [{"topic":"foo","partition":0},...]
std::string partition_list(const std::vector<TopicPartition>& partitions) {
  std::string out = "[";
  for (const TopicPartition& tp : partitions) {
    out += (out == "[" ? "" : ",") + ("{\"topic\":\"" + tp.topic) + "\",\"partition\":" + std::to_string(tp.partition) +
           "}";
  }
  return out + "]";
}

class EventPrinter {
 public:
  // poll_max: max.poll.records. The original tells of each poll().
  EventPrinter(RecordSource& source, Output& out, const Parsed& parsed, int64_t poll_max)
      : source_(source),
        out_(out),
        poll_max_(poll_max),
        records_max_(parsed.number("max-messages")),
        verbose_(parsed.has("verbose")),
        auto_commit_(parsed.has("enable-autocommit")) {}

  // The exit status.
  int run() {
    Event("startup_complete").print(out_);
    out_.flush();
    while (!enough() && end_signal() == 0 && !out_.failed()) {
      client::FetchedChunk chunk;
      client::ConsumerFailure failure;
      switch (source_.next(chunk, failure, 50)) {
        case RecordSource::Got::kGroupChange:
          tell(source_.take_change());
          break;
        case RecordSource::Got::kChunk:
          read(chunk);
          break;
        case RecordSource::Got::kFailure:
          log::Logger("org.apache.kafka.tools.VerifiableConsumer")
              .error("Error during processing, terminating consumer process: ");
          report_trace({failure.exception, failure.message, {}, {}});  // log4j has it behind the logger's name
          return 0;
        case RecordSource::Got::kWrongPeer:
          hint(source_.wrong_peer());
          return 1;
        case RecordSource::Got::kNothing:
          break;
      }
    }
    return 0;
  }
  // While the consumer leaves its group.
  void tell(const RecordSource::GroupChange& change) {
    Event(change.revoked ? "partitions_revoked" : "partitions_assigned")
        .raw("partitions", partition_list(change.partitions))
        .print(out_);
    out_.flush();
    if (change.revoked) {
      std::erase_if(held_, [&](const TopicPartition& tp) {
        return std::ranges::find(change.partitions, tp) != change.partitions.end();
      });
      source_.go_on();
    } else {
      held_.insert(held_.end(), change.partitions.begin(), change.partitions.end());
    }
  }
  // A consumer that has failed leaves its group without a word; the original's tells of it.
  void end() {
    if (!held_.empty()) Event("partitions_revoked").raw("partitions", partition_list(held_)).print(out_);
    Event("shutdown_complete").print(out_);
  }

 private:
  bool enough() const { return records_max_ >= 0 && read_ >= records_max_; }

  // What one poll() of the original would have given of a chunk.
  struct Portion {
    int64_t polled = 0, count = 0;  // with and without those beyond --max-messages: the original tells of both
    Offset first = -1, last = -1;
  };

  void read(const client::FetchedChunk& chunk) {
    Portion now;
    const std::string error = reader_.read(chunk, [&](const client::ConsumedRecord& r) {
      if (now.polled == poll_max_) {
        source_.release(chunk.tp, 0, now.last + 1);
        tell(chunk.tp, std::exchange(now, {}));
        if (enough()) return false;
      }
      ++now.polled;
      if (enough()) return true;
      if (now.first < 0) now.first = r.offset;
      now.last = r.offset;
      ++now.count;
      ++read_;
      if (verbose_) {
        Event event("record_data");
        r.has_key ? event.text("key", as_text(r.key)) : event.null("key");
        r.has_value ? event.text("value", as_text(r.value)) : event.null("value");
        event.text("topic", chunk.tp.topic).number("partition", int64_t{chunk.tp.partition});
        event.number("offset", r.offset).print(out_);
      }
      return true;
    });
    if (!error.empty()) log::Logger("org.apache.kafka.tools.VerifiableConsumer").error("{}", error);
    source_.release(chunk.tp, chunk.records.size(), !enough() ? chunk.next : now.count > 0 ? now.last + 1 : -1);
    if (now.count > 0) tell(chunk.tp, now);
  }

  void tell(const TopicPartition& tp, const Portion& of_poll) {
    const std::string where = partition_list({tp});
    const std::string of = where.substr(0, where.size() - 2);  // open: more follows
    Event("records_consumed")
        .number("count", of_poll.polled)
        .raw("partitions", of + ",\"count\":" + std::to_string(of_poll.count) + ",\"minOffset\":" +
                               std::to_string(of_poll.first) + ",\"maxOffset\":" + std::to_string(of_poll.last) + "}]")
        .print(out_);
    if (!auto_commit_) {
      const bool ok = source_.runtime().wait<bool>([&](auto done) { source_.consumer().commit_released(done); });
      Event event("offsets_committed");
      event.raw("offsets", of + ",\"offset\":" + std::to_string(of_poll.last + 1) + "}]");
      if (!ok)
        event.text("error", "Offset commit failed: the group is forming anew or its coordinator does not answer.");
      event.raw("success", ok ? "true" : "false").print(out_);
    }
    out_.flush();
  }

  RecordSource& source_;
  Output& out_;
  int64_t poll_max_;
  int64_t records_max_;
  bool verbose_, auto_commit_;
  client::RecordReader reader_{true};
  std::vector<TopicPartition> held_;
  int64_t read_ = 0;
};

int run_verifiable_consumer(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (const std::string protocol = parsed.get("group-protocol"); lower(protocol) != "classic") {
    return usage_and_die(invocation, "argument --group-protocol: kz's consumers do not speak '" + protocol + "'",
                         "without it they join in the classic protocol, which brokers of Kafka 4 take as well");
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
  EventPrinter witness(source, out, parsed, config.number("max.poll.records"));
  int status = witness.run();
  source.stop([&](const RecordSource::GroupChange& change) { witness.tell(change); });
  witness.end();
  status = finish_output(out, status);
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
        "Reads a topic as a member of a group and prints a line of JSON for each portion of records, each commit and "
        "each change of the group, for tests of clusters.",
    .options = kVerifiableConsumerOptions,
    .grammar = Grammar::kArgparse,
    .run = run_verifiable_consumer,
    .program = "verifiable-consumer",
    .examples = "kz verifiable-consumer --topic test --group-id verify --max-messages 1000\n"};

}  // namespace kz::cmd
