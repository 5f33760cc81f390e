#include "cmd/kafka/records/e2e_latency.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <deque>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_random.h"
#include "cmd/kafka/records/client_setup.h"
#include "cmd/kafka/records/load_stats.h"
#include "cmd/kafka/records/record_source.h"
#include "cmd/kafka_client/grant_hint.h"
#include "cmd/process/logging.h"
#include "cmd/process/wall_clock.h"
#include "cmd/tool/java_text.h"
#include "cmd/tool/tool.h"
#include "core/admin/records.h"
#include "core/admin/topics.h"
#include "core/text/java_number.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

constexpr Option latency_number(const char* name, const char* help, const char* default_value, Unit unit) {
  return {.name = name,
          .kind = ArgKind::kInt,
          .metavar = unit == Unit::kBytes ? "BYTES" : "N",
          .help = help,
          .default_value = default_value,
          .unit = unit};
}

constexpr Option kLatencyOptions[] = {
    kLocalServerOption,
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "TOPIC",
     .help = "The topic to use. If it does not exist, it is created with one partition and one replica."},
    latency_number("num-records", "Number of records to send.", "10000", Unit::kNone),
    {.name = "producer-acks",
     .kind = ArgKind::kString,
     .metavar = "ACKS",
     .help = "The producer's acks: 1 or all.",
     .default_value = "all"},
    latency_number("record-size", "Size of each value.", "100", Unit::kBytes),
    latency_number("record-key-size", "Size of each key. With 0, the keys are null.", "0", Unit::kBytes),
    latency_number("num-headers", "Number of headers in each record.", "0", Unit::kNone),
    latency_number("record-header-key-size", "Size of each header's key.", "0", Unit::kBytes),
    latency_number("record-header-size", "Size of each header's value, or -1 for null.", "0", Unit::kBytes),
    {.name = "command-config",
     .kind = ArgKind::kString,
     .metavar = "FILE",
     .help = "Properties file for the producer, the consumer and the admin client."},
};
// The options that the positional arguments stand for. The last one may be missing.
constexpr const char* kLatencyArguments[] = {"bootstrap-server", "topic",       "num-records",
                                             "producer-acks",    "record-size", "command-config"};
constexpr int64_t kLatencyPollMs = 60'000;

ToolError latency_failure(std::string message, std::string hint_text) {
  return {"java.lang.RuntimeException", std::move(message), std::move(hint_text)};
}

ToolError client_failure(const PeerProblem& problem) {
  if (problem.stall) return message_only_error(problem.stall->failure_text(), problem.stall->remedy);
  return message_only_error(problem.rejection ? problem.rejection->message : problem.hint);
}

Done check_latency_options(const Parsed& options) {
  for (const Option& option : kLatencyOptions) {
    if (option.kind != ArgKind::kInt) continue;
    const std::string name = option.name, text = options.get(name);
    const auto value = parse_java_integer<int32_t>(text);
    if (!value) {
      return std::unexpected(ToolError("java.lang.NumberFormatException", "For input string: \"" + text + "\"",
                                       name + " must be an integer"));
    }
    const int32_t least = name == "num-records" ? 1 : name == "record-header-size" ? -1 : 0;
    if (*value < least)
      return std::unexpected(illegal_argument(fmt::format("{} must be at least {}: {}", name, least, text)));
  }
  if (const std::string acks = options.get("producer-acks"); acks == "1" || acks == "all") return {};
  return std::unexpected(illegal_argument("Latency testing requires synchronous acknowledgement. Please use 1 or all"));
}

// Creates the topic if necessary, and returns the end offset of each partition.
std::expected<std::map<TopicPartition, std::optional<Offset>>, ToolError> prepare_latency_topic(Tool& tool) {
  const std::string topic = tool.options.get("topic");
  KZ_TRY(admin::Topics topics, tool.session.run(admin::list_topics));
  std::map<TopicPartition, std::optional<Offset>> ends;
  if (!topics.contains(topic)) {
    tool.out.line("Topic \"" + topic +
                  "\" does not exist. Will create topic with 1 partition(s) and replication factor = 1");
    tool.out.flush();
    if (const auto created = tool.session.run(admin::create_topic, {topic, 1, 1}); !created) {
      tool.out.line("Creation of topic " + topic + " failed");
      return std::unexpected(created.error());
    }
    ends[TopicPartition{topic, 0}] = 0;
    return ends;
  }
  admin::ListOffsetsOptions lookup;
  for (const auto& p : topics[topic].partitions) lookup.partitions.push_back({topic, p.first});
  for (const auto& [tp, end] : tool.session.run(admin::list_offsets, std::move(lookup))) {
    KZ_TRY(ends[tp], end);
  }
  return ends;
}

std::expected<ClientConfig, ToolError> latency_config(ClientKind kind, const Parsed& options) {
  KZ_TRY(ClientConfig config, command_client_config(kind, options));
  if (kind == ClientKind::kProducer) {
    config.set("linger.ms", "0");
    config.set("acks", options.get("producer-acks"));
  } else {
    config.take("group.id");
    config.set("enable.auto.commit", "false");
    config.set("fetch.max.wait.ms", "0");
  }
  if (const auto checked = config.check(); !checked) return std::unexpected(checked.error());
  return config;
}

// Sends one record at a time. Call it from the tool's thread.
class BlockingProducer {
 public:
  BlockingProducer(const ClientConfig& config, ProducerSetup setup)
      : session_(connector_options(config), std::move(setup.kafka), [this](const PeerProblem& problem) {
          failure_ = client_failure(problem);
          complete();
        }) {
    session_.runtime().on_reactor([&] {
      producer_.emplace(session_.kafka(), setup.producer);
      producer_->set_listener([this](const client::Delivery& d) {
        if (!d.ok() && !failure_) failure_ = ToolError(d.exception, d.message, acl_hint(d.error));
        complete();
      });
    });
  }
  ~BlockingProducer() {
    session_.runtime().on_reactor([&] { producer_.reset(); });
  }

  // Returns when the broker has acknowledged the record.
  Done send(const client::ProducerRecord& record) {
    return session_.runtime().wait<Done>([&](auto done) {
      done_ = std::move(done);
      if (failure_) return complete();
      producer_->send(record);
    });
  }

 private:
  void complete() {
    if (done_) std::exchange(done_, nullptr)(failure_ ? Done(std::unexpected(*failure_)) : Done());
  }

  // These three are accessed on the reactor only.
  std::function<void(Done)> done_;
  std::optional<ToolError> failure_;
  std::optional<client::Producer> producer_;
  ClientSession session_;
};

// Waits for the next records, and returns their values.
std::expected<std::vector<std::string>, ToolError> poll_values(RecordSource& source, client::RecordReader& reader) {
  std::vector<std::string> values;
  while (values.empty()) {
    client::FetchedChunk chunk;
    client::ConsumerFailure failure;
    const RecordSource::PollStatus got = source.next(chunk, failure, kLatencyPollMs);
    if (got == RecordSource::PollStatus::kWrongPeer) return std::unexpected(client_failure(source.wrong_peer()));
    if (got == RecordSource::PollStatus::kFailure)
      return std::unexpected(ToolError(failure.exception, failure.message, acl_hint(failure.error)));
    if (got != RecordSource::PollStatus::kChunk) {
      return std::unexpected(latency_failure(
          fmt::format("poll() timed out before finding a result (timeout:[{}])", kLatencyPollMs),
          "consumers see a record only when all in-sync replicas have it; check " + suggest({"kz", "status"})));
    }
    const auto intact = reader.read(chunk, [&](const client::ConsumedRecord& record) {
      values.emplace_back(as_text(record.value));
      return true;
    });
    if (!intact) return std::unexpected(ToolError("org.apache.kafka.common.KafkaException", intact.error().text()));
    source.release(chunk.tp, chunk.records.size(), -1);
  }
  return values;
}

// Sends a record of repeated random letters, consumes it, and returns the time that both took.
std::expected<std::chrono::nanoseconds, ToolError> round_trip(const Parsed& options, JavaRandom& random,
                                                              BlockingProducer& producer, RecordSource& source,
                                                              client::RecordReader& reader) {
  std::deque<std::string> texts;
  const auto letters = [&](const char* size) {
    const auto letter = static_cast<char>('A' + random.next_int(26));
    return std::string_view(texts.emplace_back(static_cast<size_t>(options.number(size)), letter));
  };
  const std::string topic = options.get("topic");
  client::ProducerRecord record;
  record.topic = topic;
  if (options.number("record-key-size") > 0) record.key = as_bytes(letters("record-key-size"));
  const std::string_view value = letters("record-size");
  record.value = as_bytes(value);
  std::vector<kafka::HeaderField> headers(static_cast<size_t>(options.number("num-headers")));
  for (kafka::HeaderField& header : headers) {
    header.key = letters("record-header-key-size");
    if (options.number("record-header-size") >= 0) header.value = as_bytes(letters("record-header-size"));
  }
  record.headers = headers;
  record.timestamp_ms = wall_ms();

  const auto begin = std::chrono::steady_clock::now();
  KZ_RETURN_IF_ERROR(producer.send(record));
  KZ_TRY(const auto values, poll_values(source, reader));
  const auto elapsed = std::chrono::steady_clock::now() - begin;
  if (values.size() == 1 && values[0] == value) return elapsed;
  return std::unexpected(latency_failure(
      values[0] != value ? fmt::format("The message read [{}] did not match the message sent [{}]", values[0], value)
                         : fmt::format("Only one result was expected during this test. We found [{}]", values.size()),
      "use a topic that no other producer writes to"));
}

std::expected<int, ToolError> measure_latency(Tool& tool) {
  KZ_TRY(const ClientConfig producing, latency_config(ClientKind::kProducer, tool.options));
  KZ_TRY(const ClientConfig consuming, latency_config(ClientKind::kConsumer, tool.options));
  KZ_TRY(auto sender, producer_setup(producing));
  KZ_TRY(auto receiver, consumer_setup(consuming));
  KZ_TRY(const auto ends, prepare_latency_topic(tool));
  RecordSource source(connector_options(consuming), std::move(receiver.kafka), receiver.consumer,
                      [&](client::Consumer& consumer, client::KafkaClient&) { consumer.assign(ends); });
  BlockingProducer producer(producing, std::move(sender));
  client::RecordReader reader(true);
  JavaRandom random(0);
  LatencyHistogram latency;
  for (int64_t i = 0; i < tool.options.number("num-records"); ++i) {
    KZ_TRY(const auto elapsed, round_trip(tool.options, random, producer, source, reader));
    latency.add(std::chrono::round<std::chrono::microseconds>(elapsed).count());
    if (i % 1000 != 0) continue;
    tool.out.line(fmt::format("{}\t{}", i, java_double(static_cast<double>(elapsed.count()) / 1e6)));
    tool.out.flush();
  }
  const auto percentile = [&](double quantile) { return static_cast<int64_t>(latency.quantile_ms(quantile)); };
  tool.out.line(fmt::format("Avg latency: {:.4f} ms", latency.mean_ms()));
  tool.out.line(fmt::format("Percentiles: 50th = {}, 99th = {}, 99.9th = {}", percentile(0.5), percentile(0.99),
                            percentile(0.999)));
  return 0;
}

int print_latency_error(Output& out, const ToolError& error) {
  const int status = finish_output(out, 1);
  std::fprintf(stderr, "%s\n", error.message.c_str());
  if (error.code != ToolErrc::kTerse) print_stack_trace(error);
  return status;
}

int run_e2e_latency(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  Parsed options = parsed;
  const std::vector<std::string>& words = parsed.words();
  // `kz e2e-latency` takes no positional address, because the context's credentials would be sent to it.
  if (invocation.by_own_name() && (!words.empty() || !parsed.has("topic"))) {
    return usage_and_die(invocation,
                         words.empty() ? "missing required option --topic" : "'" + words[0] + "' is not an option");
  }
  Done valid;
  if (words.size() == std::size(kLatencyArguments) || words.size() + 1 == std::size(kLatencyArguments)) {
    for (size_t i = 0; i < words.size(); ++i) options.values_[kLatencyArguments[i]] = {words[i]};
  } else if (!invocation.by_own_name() && (!words.empty() || !parsed.has("topic") || !parsed.has("bootstrap-server"))) {
    valid = std::unexpected(message_only_error(
        "USAGE: java org.apache.kafka.tools.EndToEndLatency broker_list topic num_messages producer_acks "
        "message_size_bytes [optional] properties_file",
        "`kz help e2e-latency` lists the equivalent options"));
  }
  if (valid) valid = check_latency_options(options);
  if (valid)
    return run_caught_tool(invocation, options, options.get("bootstrap-server"), measure_latency, print_latency_error);
  Output out;
  return end_with_error(invocation, out, Format::kClassic, valid.error(), print_latency_error);
}

}  // namespace

const Command kE2eLatencyCommand{
    .name = "e2e-latency",
    .aliases = {"kafka-e2e-latency", "kafka-e2e-latency.sh", "kafka.tools.EndToEndLatency",
                "org.apache.kafka.tools.EndToEndLatency"},
    .summary = "Measure the latency from producer to consumer",
    .synopsis = "--topic NAME [--num-records N] [--record-size BYTES] ...",
    .description =
        "Sends one record at a time and waits until it has consumed it. Prints every 1000th latency, and then the "
        "average and percentiles, in milliseconds. No other producer may write to the topic meanwhile.\n\n"
        "kafka-e2e-latency.sh also takes the arguments of Kafka 3: HOSTS TOPIC NUM-RECORDS ACKS BYTES [FILE].",
    .options = kLatencyOptions,
    .run = run_e2e_latency,
    .examples = "kz e2e-latency --topic latency --num-records 1000\n"};

}  // namespace kz::cmd
