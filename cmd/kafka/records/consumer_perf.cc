#include "cmd/kafka/records/consumer_perf.h"

#include <fmt/format.h>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/kafka/records/client_setup.h"
#include "cmd/kafka/records/consumer_meter.h"
#include "cmd/kafka/records/java_date.h"
#include "cmd/kafka/records/metrics_table.h"
#include "cmd/kafka/records/shared_options.h"
#include "cmd/kafka_client/plain_error.h"
#include "cmd/process/logging.h"
#include "cmd/tool/tool.h"
#include "core/text/java_regex.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

constexpr Option kConsumerPerfOptions[] = {
    kRequiredServerOption,
    kBrokerListOption,
    {.name = "command-property",
     .kind = ArgKind::kString,
     .metavar = "String: prop1=val1",
     .help = "A consumer property, as key=value.",
     .repeatable = true,
     .own = true},
    {.name = "consumer.config",
     .kind = ArgKind::kString,
     .metavar = "String: config file",
     .help = "Consumer properties file.",
     .also = "command-config"},
    {.name = "date-format",
     .kind = ArgKind::kString,
     .metavar = "String: date format",
     .help = "Format of the printed times, as a java.text.SimpleDateFormat pattern.",
     .default_value = "yyyy-MM-dd HH:mm:ss:SSS"},
    {.name = "fetch-size",
     .kind = ArgKind::kInt,
     .metavar = "Integer: size",
     .help = "Maximum bytes to fetch per partition and request (max.partition.fetch.bytes).",
     .default_value = "1048576",
     .unit = Unit::kBytes},
    {.name = "from-latest",
     .help =
         "Start at the log end instead of the log start in partitions for which the group has no committed offset."},
    {.name = "group",
     .kind = ArgKind::kString,
     .metavar = "String: gid",
     .help = "The consumer group to join. By default, a new group named perf-consumer-NUMBER."},
    {.name = "hide-header", .help = "Do not print the header line."},
    {.name = "include",
     .kind = ArgKind::kString,
     .metavar = "String: Java regex (String)",
     .help = "Instead of --topic: consume all topics whose names fully match this regular expression."},
    {.name = "messages",
     .kind = ArgKind::kLong,
     .metavar = "Long: count",
     .help = "REQUIRED: the number of records to consume.",
     .also = "num-records"},
    {.name = "num-fetch-threads",
     .kind = ArgKind::kInt,
     .metavar = "Integer: count",
     .help = "Ignored.",
     .default_value = "1",
     .deprecated = "nothing"},
    kOutputOption,
    {.name = "print-metrics", .help = "Print the client's metrics at the end of the test."},
    {.name = "reporting-interval",
     .kind = ArgKind::kLong,
     .metavar = "Long: interval_ms",
     .help = "Interval between the lines of --show-detailed-stats, in milliseconds.",
     .default_value = "5000",
     .unit = Unit::kMilliseconds},
    {.name = "show-detailed-stats", .help = "Print statistics for each --reporting-interval instead of a summary."},
    {.name = "socket-buffer-size",
     .kind = ArgKind::kInt,
     .metavar = "Integer: size",
     .help = "Size of the socket receive buffer in bytes (receive.buffer.bytes).",
     .default_value = "2097152",
     .unit = Unit::kBytes},
    {.name = "threads",
     .kind = ArgKind::kInt,
     .metavar = "Integer: count",
     .help = "Ignored.",
     .default_value = "10",
     .deprecated = "nothing"},
    {.name = "timeout",
     .kind = ArgKind::kOptional,
     .metavar = "Long: milliseconds",
     .help = "Stop if no record arrives for this many milliseconds.",
     .default_value = "10000",
     .unit = Unit::kMilliseconds},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "String: topic",
     .help = "REQUIRED unless --include is given: the topic to consume."},
};

std::expected<ClientConfig, ToolError> consumer_perf_properties(const Parsed& parsed) {
  ClientConfig config(ClientKind::kConsumer);
  if (const std::string file = parsed.get("consumer.config"); !file.empty()) {
    KZ_RETURN_IF_ERROR(config.load(file));
  }
  for (auto& [key, value] : key_values(parsed.all("command-property"))) config.set(key, value);
  Rng rng(random_seed());
  config.set("bootstrap.servers", parsed.get(parsed.has("bootstrap-server") ? "bootstrap-server" : "broker-list"));
  config.set("group.id",
             parsed.has("group") ? parsed.get("group") : "perf-consumer-" + std::to_string(rng.below(100000)));
  config.set("receive.buffer.bytes", parsed.get("socket-buffer-size"));
  config.set("max.partition.fetch.bytes", parsed.get("fetch-size"));
  config.set("auto.offset.reset", parsed.has("from-latest") ? "latest" : "earliest");
  config.set_default("client.id", "perf-consumer-client");
  KZ_RETURN_IF_ERROR(config.check());
  return config;
}

int report_caught(const Invocation& invocation, const ToolError& error) {
  Output out;
  return end_with_error(invocation, out, Format::kClassic, error, print_caught);
}

// Reads the test parameters from the options. For an invalid option, prints the error and returns the exit status.
std::expected<ConsumerPerfPlan, int> consumer_perf_plan(const Invocation& invocation, const Parsed& parsed) {
  const auto illegal = [&](std::string message, std::string hint_text) {
    return std::unexpected(report_caught(invocation, illegal_argument(std::move(message), std::move(hint_text))));
  };
  ConsumerPerfPlan plan;
  plan.format = format_of(parsed.get("output"));
  plan.records = parsed.number("messages");
  plan.interval_ms = parsed.number("reporting-interval");
  const std::string timeout = parsed.get("timeout");
  const auto timeout_ms = parse_integer_in<int64_t>(timeout.empty() ? "10000" : timeout, 0);
  if (!timeout_ms) {
    return std::unexpected(report_usage_error(invocation, {"Cannot parse argument '" + timeout + "' of option timeout",
                                                           "joptsimple.OptionArgumentConversionException",
                                                           "--timeout takes a number of milliseconds",
                                                           UsageError::Kind::kInvalidValue,
                                                           "timeout",
                                                           {},
                                                           number_format_cause(timeout)}));
  }
  plan.timeout_ms = *timeout_ms;
  plan.date_format = parsed.get("date-format");
  plan.detailed = parsed.has("show-detailed-stats");
  if (const auto include = JavaRegex::compile(parsed.get("include")); !include) {
    return std::unexpected(report(
        invocation,
        {"java.util.regex.PatternSyntaxException", parsed.get("include") + ": " + include.error().text(), {}, {}}));
  }
  if (plan.interval_ms <= 0) return illegal("Reporting interval must be greater than 0.", {});
  if (const auto date = java_date(plan.date_format, 0); !date) {
    return illegal(date.error().text(), "--date-format is a pattern such as yyyy-MM-dd HH:mm:ss");
  }
  return plan;
}

void print_header(Output& out, const ConsumerPerfPlan& plan) {
  out.line(std::string(plan.detailed ? "time, threadId" : "start.time, end.time") +
           ", data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, "
           "fetch.MB.sec, fetch.nMsg.sec");
  out.flush();
}

Metrics read_metrics(const ReadCount& total, double seconds, const std::string& client_id) {
  const std::string group = "consumer-fetch-manager-metrics:", tags = ":{client-id=" + client_id + "}";
  const auto records = static_cast<double>(total.records), bytes = static_cast<double>(total.bytes);
  return {{group + "records-consumed-total" + tags, records},
          {group + "records-consumed-rate" + tags, records / seconds},
          {group + "bytes-consumed-total" + tags, bytes},
          {group + "bytes-consumed-rate" + tags, bytes / seconds}};
}

int run_consumer_perf(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (!parsed.has("bootstrap-server") && !parsed.has("broker-list")) {
    return usage_and_die(invocation, "Missing required option(s) [bootstrap-server]");
  }
  Output out;
  if (parsed.has("threads") || parsed.has("num-fetch-threads")) {
    out.line("WARNING: option [threads] and [num-fetch-threads] have been deprecated and will be ignored by the test");
    out.flush();
  }
  if (parsed.has("topic") && parsed.has("include")) {
    return usage_and_die(invocation, "Exactly one of --include/--topic is required.");
  }
  for (const char* needed : {"topic", "messages"}) {
    if (!parsed.has(needed) && !(std::string_view(needed) == "topic" && parsed.has("include"))) {
      return usage_and_die(invocation, "Missing required argument \"[" + std::string(needed) + "]\"");
    }
  }
  const auto config = consumer_perf_properties(parsed);
  if (!config) return report_caught(invocation, config.error());
  const auto plan = consumer_perf_plan(invocation, parsed);
  if (!plan) return plan.error();
  const bool classic = plan->format == Format::kClassic;
  if (!parsed.has("hide-header") && classic) print_header(out, *plan);
  auto setup = consumer_setup(*config);
  if (!setup) return report_caught(invocation, setup.error());
  const int64_t start = wall_ms();
  JoinTime join;
  RecordSource source(
      connector_options(*config), std::move(setup->kafka), setup->consumer,
      [&](client::Consumer& c, client::KafkaClient&) {
        if (parsed.has("topic")) return c.subscribe({parsed.get("topic")});
        c.subscribe_matching([include = *JavaRegex::compile(parsed.get("include"))](const std::string& name) {
          return include.matches(name);
        });
      },
      true);
  ConsumerMeter meter(source, join, *plan, out);
  const bool ok = meter.run();
  const int64_t end = wall_ms();
  const bool all = meter.total().records >= plan->records;
  if (ok && !all) {
    const std::string warning = fmt::format(
        "WARNING: Exiting before consuming the expected number of messages: timeout ({} ms) exceeded. You can use the "
        "--timeout option to increase the timeout.",
        plan->timeout_ms);
    if (classic) {
      out.line(warning);
    } else {
      std::fprintf(stderr, "%s\n", warning.c_str());
    }
  }
  source.stop();
  if (!ok) return finish_output(out, 1);
  if (!plan->detailed || !classic) meter.print(start, end);
  if (parsed.has("print-metrics") && classic) {
    const double seconds = static_cast<double>(end - start) / 1000;
    Metrics metrics = read_metrics(meter.total(), seconds, config->text("client.id"));
    add_traffic(metrics, "consumer", config->text("client.id"), source.traffic(), seconds);
    print_metrics(out, metrics);
  }
  return finish_output(out, !all && (!classic || invocation.by_own_name()) ? 1 : 0);
}

}  // namespace

const Command kConsumerPerfTestCommand{
    .name = "consumer-perf-test",
    .aliases = {"kafka-consumer-perf-test", "kafka-consumer-perf-test.sh", "kafka.tools.ConsumerPerformance",
                "org.apache.kafka.tools.ConsumerPerformance"},
    .summary = "Measure consumer throughput",
    .synopsis = "--bootstrap-server HOSTS --topic NAME --messages N ...",
    .description =
        "Consumes a topic as a member of a consumer group and prints the throughput, both including and excluding the "
        "rebalance time. With -o json it also reports the age of the records on arrival (record_age_*), based on their "
        "timestamps. While a producer is writing, that age is the end-to-end latency.",
    .options = kConsumerPerfOptions,
    .grammar = Grammar::kJoptUsage,
    .run = run_consumer_perf,
    .value_error = [](const UsageError& e) { return print_value_error(e, print_caught); },
    .examples = "kz consumer-perf-test --topic load --messages 1000000\n"};

}  // namespace kz::cmd
