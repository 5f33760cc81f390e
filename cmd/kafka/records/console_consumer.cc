#include "cmd/kafka/records/console_consumer.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/kafka/records/client_setup.h"
#include "cmd/kafka/records/line_reader.h"
#include "cmd/kafka/records/message_formatter.h"
#include "cmd/kafka/records/record_source.h"
#include "cmd/kafka_client/grant_hint.h"
#include "cmd/kafka_client/plain_error.h"
#include "cmd/kafka_client/properties_file.h"
#include "cmd/process/end_signal.h"
#include "cmd/process/logging.h"
#include "cmd/terminal/output.h"
#include "cmd/tool/tool.h"
#include "core/admin/records.h"
#include "core/base/failure.h"
#include "core/client/consumer/consumer.h"
#include "core/kafka/internal_topics.h"

namespace kz::cmd {
namespace {

const log::Logger& logger() {
  static const log::Logger l("org.apache.kafka.tools.consumer.ConsoleConsumer");
  return l;
}

void log_exception(const char* text, const std::string& exception, const std::string& message) {
  logger().error("{}", text);
  std::fprintf(stderr, "%s%s%s\n", exception.c_str(), message.empty() ? "" : ": ", message.c_str());
}

// Assigns the partition given by --partition, or else subscribes to --topic or --include.
void start_reading(client::Consumer& consumer, client::KafkaClient& kafka, const ConsumePlan& plan,
                   bool exclude_internal) {
  if (plan.partition) {
    consumer.assign({{{*plan.topic, *plan.partition}, plan.start}});
    kafka.request_metadata();
  } else if (plan.topic) {
    consumer.subscribe({*plan.topic});
  } else {
    consumer.subscribe_matching([regex = *plan.regex, exclude_internal](const std::string& name) {
      return !(exclude_internal && kafka::is_internal_topic(name)) && regex.matches(name);
    });
  }
}

// Tells a user at a terminal, once, why no record has arrived. Says nothing unless it has checked the cause.
class SilenceHint {
 public:
  // `group` is the group that the user has named, if any. `kafka` is the client of `source`.
  SilenceHint(RecordSource& source, const client::KafkaClient& kafka, net::ConnectorOptions connector,
              const ConsumePlan& plan, std::optional<std::string> group)
      : source_(source), kafka_(kafka), connector_(std::move(connector)), plan_(plan), group_(std::move(group)) {}

  void on_records() { enabled_ = false; }

  // Call this after each empty poll.
  void on_silence() {
    if (!enabled_ || std::chrono::steady_clock::now() < not_before_) return;
    std::string reason;
    Positions ends;
    source_.runtime().on_reactor([&] {
      reason = no_partition_reason();
      ends = positions_at_end();
    });
    if (reason.empty() && ends.empty()) return;

    enabled_ = false;
    if (!reason.empty()) return hint(reason);

    // Retention may have deleted all earlier records, and an open transaction may hold back later ones.
    if (distance_to(admin::offset_spec::kEarliest, ends).value_or(0) == 0) return;
    if (distance_to(admin::offset_spec::kLatest, ends) != 0 || !source_.empty()) return;
    if (group_) {
      return hint("group " + *group_ +
                  " has no unread records in this consumer's partitions; to see the earlier ones, use --from-beginning "
                  "without a group");
    }
    hint(std::string("the consumer started at the end and waits for new records; to see the earlier ones, use ") +
         (plan_.partition ? "--offset earliest" : "--from-beginning"));
  }

 private:
  using Positions = std::map<TopicPartition, Offset>;

  // Runs on the reactor. Returns an empty string if the consumer has partitions, or may be about to get some.
  std::string no_partition_reason() const {
    if (!kafka_.has_metadata() || !source_.consumer().assignment().empty()) return {};
    const bool exists = std::ranges::any_of(kafka_.cluster().topics, [&](const auto& topic) {
      const bool wanted = plan_.topic ? topic.first == *plan_.topic : plan_.regex->matches(topic.first);
      return wanted && !topic.second.partitions.empty();
    });
    if (!exists) return plan_.include ? "no topic matches " + *plan_.include + " yet" : "";
    if (!group_ || !source_.consumer().stable()) return {};
    return "group " + *group_ + " has assigned no partition to this consumer; " +
           suggest({"kz", "consumer-groups", "--describe", "--group", *group_}) + " shows which members have them";
  }

  // Runs on the reactor. Returns nothing unless the consumer is at the end of all its partitions.
  Positions positions_at_end() const {
    Positions out;
    for (const TopicPartition& tp : source_.consumer().assignment()) {
      const auto position = source_.consumer().position(tp);
      if (!position || !source_.consumer().drained(tp)) return {};
      out[tp] = *position;
    }
    return out;
  }

  // Returns the number of offsets between the positions and `spec`, an offset_spec constant, or nullopt if a lookup
  // fails. Uses its own connections, so that the request does not wait behind a fetch.
  std::optional<int64_t> distance_to(int64_t spec, const Positions& positions) const {
    constexpr int32_t kTimeoutMs = 2000;  // no record is printed meanwhile
    admin::ListOffsetsOptions options{.timestamp = spec};
    for (const auto& [tp, position] : positions) options.partitions.push_back(tp);

    ClientSession session(connector_, kafka_.config(), [](const PeerProblem&) {});
    std::optional<admin::Client> client;
    const auto offsets = session.runtime().run(
        [&] { return admin::list_offsets(client.emplace(session.kafka(), kTimeoutMs), options); });
    session.runtime().on_reactor([&] { client.reset(); });

    int64_t total = 0;
    for (const auto& [tp, offset] : offsets) {
      if (!offset || *offset < 0) return std::nullopt;
      total += std::abs(*offset - positions.at(tp));
    }
    return total;
  }

  RecordSource& source_;
  const client::KafkaClient& kafka_;
  const net::ConnectorOptions connector_;
  const ConsumePlan& plan_;
  const std::optional<std::string> group_;
  const std::chrono::steady_clock::time_point not_before_ = std::chrono::steady_clock::now() + std::chrono::seconds(3);
  bool enabled_ = isatty(STDERR_FILENO) != 0;
};

// Prints records until --max-messages or --timeout-ms is reached, a signal arrives, the output is closed or an error
// occurs.
class Printer {
 public:
  // `acl_options` are the `kz acls` options that grant this consumer access, for use in a hint. `failure_status` is the
  // exit status after a fatal consumer error or a failed write.
  Printer(RecordSource& source, MessageFormatter& formatter, const ConsumePlan& plan, bool check_crcs,
          CommandWords acl_options, int failure_status)
      : source_(source),
        formatter_(formatter),
        plan_(plan),
        acl_options_(std::move(acl_options)),
        failure_status_(failure_status),
        reader_(check_crcs) {}

  int run(SilenceHint& silence) {
    auto last = std::chrono::steady_clock::now();
    while (!done()) {
      if (source_.empty()) {
        out_.flush();
        if (out_.reader_gone()) break;
      }
      client::FetchedChunk chunk;
      client::ConsumerFailure failure;
      switch (source_.next(chunk, failure, 50)) {
        case RecordSource::PollStatus::kFailure:
          out_.flush();
          log_exception("Error processing message, terminating consumer process: ", failure.exception, failure.message);
          if (const std::string missing = acl_hint(failure.error, acl_options_); !missing.empty()) hint(missing);
          status_ = failure_status_;
          return finish();
        case RecordSource::PollStatus::kWrongPeer:
          report_peer_problem(source_.wrong_peer());
          status_ = 1;
          return finish();
        case RecordSource::PollStatus::kGroupChange:
          continue;  // not requested from this source
        case RecordSource::PollStatus::kNothing:
          if (plan_.timeout_ms >= 0 &&
              std::chrono::steady_clock::now() - last >= std::chrono::milliseconds(plan_.timeout_ms)) {
            out_.flush();
            log_exception("Error processing message, terminating consumer process: ",
                          "org.apache.kafka.common.errors.TimeoutException", "");
            return finish();
          }
          silence.on_silence();
          continue;
        case RecordSource::PollStatus::kChunk:
          silence.on_records();
          break;
      }
      const int64_t before = count_;
      if (!print(chunk)) return finish();
      if (count_ != before) last = std::chrono::steady_clock::now();
    }
    return finish();
  }
  int64_t count() const { return count_; }

 private:
  bool done() const {
    const bool reached_limit = plan_.max_messages >= 0 && count_ >= plan_.max_messages;
    return reached_limit || end_signal() != 0 || out_.failed() || status_ != 0;
  }

  // As with Apache's tool, a record that the formatter rejects counts as consumed.
  void print(const TopicPartition& tp, const client::ConsumedRecord& record) {
    ++count_;
    line_.clear();
    const auto ok = formatter_.write(tp.topic, tp.partition, record, line_);
    out_.put(line_);
    if (ok) return;

    out_.flush();
    const bool skip = plan_.skip_on_error;
    log_exception(skip ? "Error processing message, skipping this message: " : "Unknown error when running consumer: ",
                  ok.error().exception, ok.error().message);
    if (!skip) status_ = 1;
  }

  // Returns false if the chunk is corrupt.
  bool print(const client::FetchedChunk& chunk) {
    const auto write = [&](const client::ConsumedRecord& record) {
      if (done()) return false;
      print(chunk.tp, record);
      return true;
    };
    const auto flush = [&] {
      out_.flush();
      return !out_.failed();
    };
    const auto intact = source_.read(chunk, reader_, {write, flush});
    if (!intact) {
      log_exception(
          "Error processing message, terminating consumer process: ", "org.apache.kafka.common.KafkaException",
          "Received exception when fetching the next record from " + chunk.tp.text() +
              ". If needed, please seek past the record to continue consumption.");
      std::fprintf(stderr, "Caused by: org.apache.kafka.common.KafkaException: %s\n", intact.error().text().c_str());
      if (status_ == 0) status_ = failure_status_;
    }
    return intact.has_value();
  }

  int finish() {
    out_.flush();
    if (!out_.failed()) return status_;
    std::fputs("Unable to write to standard out, closing consumer.\n", stderr);
    return status_ != 0 ? status_ : failure_status_;
  }

  RecordSource& source_;
  MessageFormatter& formatter_;
  const ConsumePlan& plan_;
  CommandWords acl_options_;
  int failure_status_;
  client::RecordReader reader_;
  Output out_;
  std::string line_;
  int64_t count_ = 0;
  int status_ = 0;
};

using Properties = std::map<std::string, std::string>;

std::expected<std::unique_ptr<MessageFormatter>, ToolError> create_formatter(const Invocation& invocation,
                                                                             const Parsed& parsed) {
  Properties properties;
  if (const std::string path = parsed.get("formatter-config"); !path.empty()) {
    KZ_TRY(properties, read_properties_file(path));
  }
  Properties given = key_values(parsed.all("property"));
  unescape_separators(invocation, given);
  for (auto& [key, value] : given) properties[key] = value;
  if (auto d = parsed.get("key-deserializer"); !d.empty()) properties["key.deserializer"] = d;
  if (auto d = parsed.get("value-deserializer"); !d.empty()) properties["value.deserializer"] = d;
  std::vector<std::string> unknown;
  KZ_TRY(auto formatter, make_formatter(parsed.get("formatter"), properties, unknown));
  for (const auto& key : unknown) logger().warn("The formatter has no property '{}'", key);
  return formatter;
}

// Returns the group id if the user specified one, or a usage error if the options and the file disagree.
Fallible<std::optional<std::string>> explicit_group_id(const Parsed& parsed, const ClientConfig& file,
                                                       const Properties& extra) {
  std::vector<std::string> groups;
  const auto add = [&](const std::string& id) {
    if (std::find(groups.begin(), groups.end(), id) == groups.end()) groups.push_back(id);
  };
  if (parsed.has("group")) add(parsed.get("group"));
  if (file.has("group.id")) add(file.text("group.id"));
  if (auto it = extra.find("group.id"); it != extra.end()) add(it->second);
  if (groups.empty()) return std::nullopt;
  if (groups.size() == 1) return groups[0];
  std::string list;
  for (const auto& g : groups) list += (list.empty() ? "'" : ", '") + g + "'";
  return failure(
      "The group ids provided in different places (directly using '--group', via '--consumer-property', or via "
      "'--consumer.config') do not match. Detected group ids: " +
      list);
}

// Merges the options into the configuration from the file. Returns an error message if they conflict.
Fallible<ClientConfig> console_properties(const Parsed& parsed, ClientConfig config, const Properties& extra,
                                          const std::optional<std::string>& group) {
  if (group) {
    config.set("group.id", *group);
  } else {
    Rng rng(random_seed());
    config.set("group.id", "console-consumer-" + std::to_string(rng.below(100000)));
    config.set_default("enable.auto.commit", "false");
  }
  for (const auto& [key, value] : extra) config.set(key, value);
  const bool from_beginning = parsed.has("from-beginning");
  if (!config.has("auto.offset.reset")) {
    config.set("auto.offset.reset", from_beginning ? "earliest" : "latest");
  } else if (const std::string reset = config.text("auto.offset.reset"); from_beginning && reset != "earliest") {
    return failure("Can't simultaneously specify --from-beginning and 'auto.offset.reset=" + reset +
                   "', please remove one option");
  }
  config.set("bootstrap.servers", parsed.get("bootstrap-server"));
  config.set_default("client.id", "console-consumer");
  if (parsed.has("isolation-level") || !config.has("isolation.level")) {
    config.set("isolation.level", parsed.get("isolation-level"));
  }
  return config;
}

int consumer_start_error(const Invocation& invocation, const ToolError& e) {
  if (invocation.by_own_name()) return report_plain_error(invocation, e);
  log_exception("Unknown error when running consumer: ", e.exception, e.message);
  std::fputs(e.trace.c_str(), stderr);
  if (!e.hint.empty()) hint(e.hint);
  return 1;
}

int run_consumer(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty()) {
    return usage_and_die(invocation,
                         "This tool helps to read data from Kafka topics and outputs it to standard output.");
  }
  ConsumePlan plan;
  // Apache's tool loads files and classes before it validates the other options, so those errors come first.
  ClientConfig file(ClientKind::kConsumer);
  if (const std::string path = parsed.get("consumer.config"); !path.empty()) {
    if (auto ok = file.load(path); !ok) return report(invocation, ok.error());
  }
  const auto formatter = create_formatter(invocation, parsed);
  if (!formatter && invocation.by_own_name()) return report(invocation, formatter.error());
  if (!formatter) return usage_and_die(invocation, formatter.error().message, formatter.error().hint);
  if (const auto done = read_consume_plan(parsed, plan); !done) return usage_and_die(invocation, done.error().text());
  const Properties extra = key_values(parsed.all("consumer-property"));
  const auto group = explicit_group_id(parsed, file, extra);
  if (!group) return usage_and_die(invocation, group.error().text());
  if (*group && plan.partition) {
    return usage_and_die(invocation, "Options group and partition cannot be specified together.");
  }
  const auto config = console_properties(parsed, std::move(file), extra, *group);
  if (!config) {
    std::fprintf(stderr, "%s\n", config.error().text().c_str());
    return 1;
  }
  if (auto ok = config->check(); !ok) return consumer_start_error(invocation, ok.error());
  auto setup = consumer_setup(*config);
  if (!setup) return consumer_start_error(invocation, setup.error());
  if (plan.include) {
    auto regex = JavaRegex::compile(*plan.include);
    if (!regex) {
      return consumer_start_error(
          invocation, {"java.util.regex.PatternSyntaxException", *plan.include + ": " + regex.error().text(), {}, {}});
    }
    plan.regex = std::move(*regex);
  }

  catch_end_signals();
  setup->kafka.allow_auto_topic_creation = config->boolean("allow.auto.create.topics");
  client::KafkaClient* kafka_client = nullptr;
  RecordSource source(connector_options(*config), std::move(setup->kafka), setup->consumer,
                      [&](client::Consumer& c, client::KafkaClient& kafka) {
                        kafka_client = &kafka;
                        start_reading(c, kafka, plan, config->boolean("exclude.internal.topics"));
                      });
  // A generated group id changes with each run, so the ACL hint uses a wildcard for it.
  Printer printer(source, **formatter, plan, config->boolean("check.crcs"),
                  {"--consumer", "--topic", plan.topic.value_or("TOPIC"), "--group", group->value_or("*")},
                  strict_exit(invocation) ? 1 : 0);
  SilenceHint silence(source, *kafka_client, connector_options(*config), plan, *group);
  int status = printer.run(silence);
  source.runtime().on_reactor([&] {
    if (source.consumer().has_skipped() && strict_exit(invocation)) status = 1;
  });
  source.stop();
  if (const auto commit = source.last_commit(); !commit) {
    logger().error("{}", commit.error().text());
    if (strict_exit(invocation)) status = 1;
  }
  std::fprintf(stderr, "Processed a total of %lld messages\n", static_cast<long long>(printer.count()));
  if (plan.systest) std::puts("shutdown_complete");
  return status_at_end(status);
}

}  // namespace

const Command kConsoleConsumerCommand{
    .name = "console-consumer",
    .aliases = {"kafka-console-consumer", "kafka-console-consumer.sh", "kafka.tools.ConsoleConsumer",
                "org.apache.kafka.tools.consumer.ConsoleConsumer"},
    .summary = "Print records from a topic",
    .synopsis = "--bootstrap-server HOSTS (--topic NAME | --include REGEX) [--from-beginning] ...",
    .description =
        "Prints records until interrupted. Joins a consumer group unless --partition is given. The last line on "
        "standard error is `Processed a total of N messages`. If standard error is a terminal and no record arrives in "
        "the first seconds, a hint says why.",
    .options = console_consumer_options(),
    .grammar = Grammar::kJoptUsage,
    .run = run_consumer,
    .value_error = report_value_error,
    .examples =
        "kz console-consumer --topic orders --from-beginning\n"
        "kz console-consumer --topic orders --group billing\n"
        "kz console-consumer --topic orders --partition 0 --offset 100 --max-messages 1 --property print.key=true\n"};

}  // namespace kz::cmd
