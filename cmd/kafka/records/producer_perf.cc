#include "cmd/kafka/records/producer_perf.h"

#include <algorithm>
#include <cstdio>
#include <future>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/records/client_setup.h"
#include "cmd/kafka/records/metrics_table.h"
#include "cmd/kafka/records/producer_load.h"
#include "cmd/kafka_client/plain_error.h"
#include "cmd/process/end_signal.h"
#include "cmd/process/logging.h"
#include "cmd/tool/tool.h"
#include "core/text/number.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr Option kProducerPerfOptions[] = {
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "TOPIC",
     .help = "The topic to produce to.",
     .required = true},
    {.name = "num-records",
     .kind = ArgKind::kLong,
     .metavar = "NUM-RECORDS",
     .help = "Number of records to send.",
     .required = true},
    {.name = "payload-delimiter",
     .kind = ArgKind::kString,
     .metavar = "PAYLOAD-DELIMITER",
     .help = "Regular expression that separates the records in --payload-file.",
     .default_value = "\\n"},
    {.name = "throughput",
     .kind = ArgKind::kString,
     .metavar = "THROUGHPUT",
     .help = "Maximum number of records per second, such as 1000 or 0.5, or -1 for no limit.",
     .required = true},
    {.name = "producer-props",
     .kind = ArgKind::kWords,
     .metavar = "PROP-NAME=PROP-VALUE",
     .help = "Producer properties, such as bootstrap.servers=HOST:PORT. They override --producer.config.",
     .also = "command-property"},
    {.name = "producer.config",
     .kind = ArgKind::kString,
     .metavar = "CONFIG-FILE",
     .help = "Producer properties file.",
     .also = "command-config"},
    {.name = "print-metrics", .help = "Print the client's metrics at the end of the test."},
    {.name = "transactional-id",
     .kind = ArgKind::kString,
     .metavar = "TRANSACTIONAL-ID",
     .help = "The transactional id to use with --transaction-duration-ms.",
     .default_value = "performance-producer-default-transactional-id"},
    {.name = "transaction-duration-ms",
     .kind = ArgKind::kLong,
     .metavar = "TRANSACTION-DURATION",
     .help = "Use transactions and commit each after this many milliseconds. 0 disables transactions.",
     .default_value = "0",
     .unit = Unit::kMilliseconds},
    {.name = "record-size",
     .kind = ArgKind::kInt,
     .metavar = "RECORD-SIZE",
     .help = "Size of each record in bytes.",
     .one_of = "payload",
     .unit = Unit::kBytes},
    {.name = "payload-file",
     .kind = ArgKind::kString,
     .metavar = "PAYLOAD-FILE",
     .help = "Text file with the payloads. Each record uses a randomly chosen one.",
     .one_of = "payload"},
    {.name = "payload-monotonic", .help = "Send ascending numbers as text, starting at 0.", .one_of = "payload"},
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "BOOTSTRAP-SERVER",
     .help = "Brokers to connect to. Overrides the bootstrap.servers property.",
     .own = true},
    {.name = "reporting-interval",
     .kind = ArgKind::kInt,
     .metavar = "INTERVAL-MS",
     .help = "Interval between progress lines, in milliseconds.",
     .default_value = "5000",
     .own = true,
     .unit = Unit::kMilliseconds},
    {.name = "warmup-records",
     .kind = ArgKind::kLong,
     .metavar = "WARMUP-RECORDS",
     .help = "Print a second, steady-state summary that excludes this many initial records.",
     .default_value = "0",
     .own = true},
    {.name = "key-distribution",
     .kind = ArgKind::kString,
     .metavar = "KEY-DISTRIBUTION",
     .help = "How keys are chosen: none (null keys), range (round-robin) or random. Keys are numbers from 0 to "
             "--record-key-range minus 1.",
     .default_value = "none",
     .choices = "none|range|random",
     .own = true},
    {.name = "record-key-range",
     .kind = ArgKind::kInt,
     .metavar = "KEY-RANGE",
     .help = "With --key-distribution: the number of distinct keys.",
     .own = true},
    {.name = "random-seed",
     .kind = ArgKind::kLong,
     .metavar = "RANDOM-SEED",
     .help = "Seed for random payloads and keys. The same seed produces the same records.",
     .default_value = "0",
     .own = true},
    kOutputOption,
};

constexpr Column kLoadColumns[] = {{"records"},         {"seconds"},        {"records_per_sec"}, {"mb_per_sec"},
                                   {"latency_avg_ms"},  {"latency_p50_ms"}, {"latency_p95_ms"},  {"latency_p99_ms"},
                                   {"latency_p999_ms"}, {"latency_max_ms"}, {"failed"}};

void print_load(Output& out, Format format, const LoadStats& part) {
  Rows rows(format, kLoadColumns);
  const LatencyHistogram& l = part.latency;
  rows.add(part.records, rounded(part.seconds), rounded(part.records_per_second()), rounded(part.mb_per_second()),
           rounded(l.mean_ms()), l.quantile_ms(0.5), l.quantile_ms(0.95), l.quantile_ms(0.99), l.quantile_ms(0.999),
           l.max_ms(), part.failed);
  rows.print(out);
  out.flush();
}

// The test uses a single topic, so the topic's metrics equal the producer's totals.
Metrics load_metrics(const LoadStats& total, const std::string& client_id, const std::string& topic) {
  Metrics out;
  for (const std::string group : {"producer-metrics:", "producer-topic-metrics:"}) {
    const std::string tags =
        ":{client-id=" + client_id + (group == "producer-metrics:" ? "" : ", topic=" + topic) + "}";
    out[group + "record-send-total" + tags] = static_cast<double>(total.records);
    out[group + "record-send-rate" + tags] = total.records_per_second();
    out[group + "record-error-total" + tags] = static_cast<double>(total.failed);
    out[group + "record-error-rate" + tags] = static_cast<double>(total.failed) / total.seconds;
  }
  return out;
}

std::expected<ClientConfig, ToolError> perf_properties(const Parsed& parsed) {
  ClientConfig config(ClientKind::kProducer);
  if (const std::string file = parsed.get("producer.config"); !file.empty()) {
    KZ_RETURN_IF_ERROR(config.load(file));
  }
  for (const std::string& item : parsed.all("producer-props")) {
    const size_t eq = item.find('=');
    if (eq == std::string::npos || eq + 1 == item.size() || item.find('=', eq + 1) != std::string::npos) {
      return std::unexpected(ToolError("java.lang.IllegalArgumentException", "Invalid property: " + item,
                                       "specify each property as name=value"));
    }
    config.set(item.substr(0, eq), item.substr(eq + 1));
  }
  if (parsed.has("bootstrap-server")) config.set("bootstrap.servers", parsed.get("bootstrap-server"));
  config.set_default("client.id", "perf-producer-client");
  KZ_RETURN_IF_ERROR(config.check());
  return config;
}

std::expected<Payloads, ToolError> make_payloads(const Invocation& invocation, const Parsed& parsed, Output& out) try {
  const int64_t seed = parsed.number("random-seed");
  if (parsed.has("payload-monotonic")) return Payloads::of_numbers();
  if (!parsed.has("payload-file")) {
    const int64_t bytes = parsed.number("record-size");
    if (bytes > Payloads::kBytesMax) {
      return std::unexpected(
          illegal_argument(fmt::format("--record-size {} is above the limit of {} bytes", bytes, Payloads::kBytesMax)));
    }
    if (bytes >= 0) return Payloads::of_size(static_cast<size_t>(bytes), seed);
    return std::unexpected(
        ToolError("java.lang.NegativeArraySizeException", std::to_string(bytes), "--record-size is a number of bytes"));
  }
  const std::string path = parsed.get("payload-file");
  const std::string delimiter = parsed.get("payload-delimiter");
  out.line("Reading payloads from: " + storage::absolute_path(path));
  out.flush();
  const std::string line_end = invocation.by_own_name() ? "\r?\n" : "\n";  // Apache's tool sends the CR
  auto payloads = Payloads::of_file(path, delimiter == "\\n" ? line_end : delimiter, seed);
  if (payloads) out.line("Number of messages read: " + std::to_string(payloads->count()));
  return payloads;
} catch (const std::bad_alloc&) {
  const std::string option = parsed.has("payload-file") ? "payload-file" : "record-size";
  return std::unexpected(
      message_only_error(fmt::format("--{} {}: not enough memory for it", option, parsed.get(option))));
}

LoadPlan load_plan(const Parsed& parsed, const ClientConfig& config, double throughput) {
  const std::string keys = parsed.get("key-distribution");
  return {parsed.get("topic"),
          parsed.number("num-records"),
          throughput,
          config.number("buffer.memory"),
          std::max<int64_t>(1, parsed.number("reporting-interval")),
          std::max<int64_t>(0, parsed.number("transaction-duration-ms")),
          std::max<int64_t>(0, parsed.number("warmup-records")),
          keys == "none" ? 0 : parsed.number32("record-key-range"),
          keys == "random",
          parsed.number("random-seed")};
}

int run_producer_perf(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  keep_freed_memory();
  const std::optional<double> throughput = parse_java_double(parsed.get("throughput"));
  if (!throughput) {
    return usage_and_die(
        invocation, fmt::format("argument --throughput: could not convert '{0}' to Double (For input string: \"{0}\")",
                                parsed.get("throughput")));
  }
  if (!parsed.has("producer-props") && !parsed.has("producer.config") && !parsed.has("bootstrap-server")) {
    return usage_and_die(invocation, "Either --producer-props or --producer.config must be specified.");
  }
  if (parsed.get("key-distribution") != "none" && parsed.number("record-key-range") <= 0) {
    return usage_and_die(invocation, "--key-distribution needs a --record-key-range above 0");
  }
  if (parsed.number("warmup-records") > 0 && parsed.number("warmup-records") >= parsed.number("num-records")) {
    return usage_and_die(invocation,
                         "The value for --warmup-records must be strictly fewer than the number of records in the "
                         "test, --num-records.");
  }
  const Format format = format_of(parsed.get("output"));
  Output out;
  auto payloads = make_payloads(invocation, parsed, out);
  if (!payloads) return report(invocation, payloads.error());
  const auto config = perf_properties(parsed);
  if (!config) return report(invocation, config.error());
  auto setup = producer_setup(*config);
  if (!setup) return report(invocation, setup.error());

  catch_end_signals();
  std::promise<bool> finished;  // false if the peer is not a usable broker, or a transaction has failed
  std::atomic<bool> finish_called = false;
  const auto finish = [&](bool ok) {
    if (!finish_called.exchange(true)) finished.set_value(ok);
  };
  ClientSession session(connector_options(*config), std::move(setup->kafka), [&](const PeerProblem& problem) {
    report_peer_problem(problem);
    finish(false);
  });
  std::unique_ptr<ProducerLoad> load;
  const auto on_window = [&](const LoadStats& window) {
    if (format == Format::kClassic) {
      out.line(window_line(window));
      out.flush();
    } else if (format == Format::kJsonLines) {
      print_load(out, format, window);
    }
  };
  const LoadPlan plan = load_plan(parsed, *config, *throughput);
  if (plan.transaction_ms > 0) {
    if (!setup->producer.idempotence) {
      return report(invocation, config_exception("Cannot set a transactional.id without also enabling idempotence.",
                                                 "transactions need acks=all, retries and enable.idempotence=true"));
    }
    setup->producer.transactional_id = parsed.get("transactional-id");
  }
  session.runtime().on_reactor([&] {
    load = std::make_unique<ProducerLoad>(session, setup->producer, plan, std::move(*payloads), on_window);
    load->run(finish);
  });
  auto future = finished.get_future();
  while (future.wait_for(std::chrono::milliseconds(50)) != std::future_status::ready) {
    if (end_signal() != 0) break;
  }
  LoadStats total, steady_state;
  int64_t stored = 0;
  std::map<BrokerId, client::NodeTraffic> traffic;
  session.runtime().on_reactor([&] {
    traffic = session.kafka().connections().traffic();
    total = load->total();
    stored = load->stored();
    steady_state = load->steady_state();
    load.reset();
  });
  if (end_signal() == 0 && !future.get()) {
    fmt::print(stderr, "kz producer-perf-test: stopped after {} of {} records\n", stored, parsed.get("num-records"));
    return 1;
  }
  if (format == Format::kClassic) {
    out.line(total_line(total));
    if (steady_state.records > 0) out.line(total_line(steady_state, " steady state"));
    if (parsed.has("print-metrics")) {
      const std::string client_id = config->text("client.id");
      Metrics metrics = load_metrics(total, client_id, parsed.get("topic"));
      add_traffic(metrics, "producer", client_id, traffic, total.seconds);
      print_metrics(out, metrics);
    }
  } else {
    print_load(out, format, steady_state.records > 0 ? steady_state : total);
  }
  const int status =
      finish_output(out, (format != Format::kClassic || strict_exit(invocation)) && total.failed > 0 ? 1 : 0);
  return status_at_end(status);
}

}  // namespace

const Command kProducerPerfTestCommand{
    .name = "producer-perf-test",
    .aliases = {"kafka-producer-perf-test", "kafka-producer-perf-test.sh",
                "org.apache.kafka.tools.ProducerPerformance"},
    .summary = "Measure producer throughput and latency",
    .synopsis =
        "--topic NAME --num-records N --record-size BYTES --throughput N --producer-props bootstrap.servers=HOSTS",
    .description =
        "Sends records as fast as possible or at a given rate. Prints throughput and latency every five seconds, and a "
        "summary at the end.",
    .options = kProducerPerfOptions,
    .grammar = Grammar::kArgparse,
    .run = run_producer_perf,
    .program = "producer-performance",
    .examples = "kz producer-perf-test --topic load --num-records 1000000 --record-size 100 --throughput -1\n"};

}  // namespace kz::cmd
