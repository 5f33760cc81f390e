#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <future>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/records/client_setup.h"
#include "cmd/kafka/records/verifiable.h"
#include "cmd/kafka_client/client_session.h"
#include "cmd/kafka_client/plain_error.h"
#include "cmd/process/end_signal.h"
#include "cmd/process/logging.h"
#include "cmd/process/wall_clock.h"
#include "core/client/producer/producer.h"
#include "core/kafka/json_text.h"
#include "core/text/java_number.h"

namespace kz::cmd {

void Event::key(const char* name) { json_ += ",\"" + std::string(name) + "\":"; }
Event::Event(std::string_view name) {
  json_ = "{\"timestamp\":" + std::to_string(wall_ms()) + ",\"name\":\"" + std::string(name) + "\"";
}
Event& Event::text(const char* name, std::string_view value) {
  key(name);
  kafka::json_string(json_, value);
  return *this;
}
Event& Event::null(const char* name) { return raw(name, "null"); }
Event& Event::number(const char* name, int64_t value) { return raw(name, std::to_string(value)); }
Event& Event::number(const char* name, double value) { return raw(name, java_double(value)); }
Event& Event::raw(const char* name, std::string_view json) {
  key(name);
  json_ += json;
  return *this;
}

namespace {

constexpr Option kVerifiableProducerOptions[] = {
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "TOPIC",
     .help = "The topic to produce to.",
     .required = true},
    {.name = "max-messages",
     .kind = ArgKind::kInt,
     .metavar = "MAX-MESSAGES",
     .help = "Number of records to send, or -1 to run until interrupted.",
     .default_value = "-1"},
    {.name = "throughput",
     .kind = ArgKind::kInt,
     .metavar = "THROUGHPUT",
     .help = "Maximum number of records per second, or -1 for no limit.",
     .default_value = "-1"},
    {.name = "acks",
     .kind = ArgKind::kInt,
     .metavar = "ACKS",
     .help = "Required acknowledgments: 0 for none, 1 for the leader, -1 for all in-sync replicas.",
     .default_value = "-1",
     .choices = "0|1|-1"},
    {.name = "producer.config",
     .kind = ArgKind::kString,
     .metavar = "CONFIG_FILE",
     .help = "Producer properties file.",
     .also = "command-config"},
    {.name = "message-create-time",
     .kind = ArgKind::kLong,
     .metavar = "CREATETIME",
     .help = "Timestamp of the first record, in milliseconds since the epoch, or -1 to use the current time.",
     .default_value = "-1"},
    {.name = "value-prefix",
     .kind = ArgKind::kInt,
     .metavar = "VALUE-PREFIX",
     .help = "Prefix each value with this number and a dot."},
    {.name = "repeating-keys",
     .kind = ArgKind::kInt,
     .metavar = "REPEATING-KEYS",
     .help = "Cycle through the keys from 0 to this number minus 1. By default, keys are null."},
    kVerifiableServerOption,
    kVerifiableBrokerListOption,
};

struct SendPlan {
  std::string topic;
  int64_t records = -1;
  int64_t per_second = -1;
  std::optional<int64_t> create_time;
  std::string prefix;  // such as "1."
  std::optional<int64_t> keys;
  bool needs_output = true;  // whether to stop when the events cannot be printed
};

// Sends ascending numbers and prints the outcome of each. The number is also the record's delivery token, so no other
// state is kept per record. Runs on the producer's reactor.
class NumberSender {
 public:
  NumberSender(ClientSession& session, const client::ProducerConfig& config, SendPlan plan, int64_t memory, Output& out)
      : executor_(session.runtime().executor()),
        producer_(session.kafka(), config),
        plan_(std::move(plan)),
        memory_(memory),
        out_(out),
        started_(executor_.now()) {
    producer_.set_listener([this](const client::Delivery& d) { on_delivery(d); });
  }
  ~NumberSender() { executor_.cancel(timer_); }

  void run(std::function<void()> done) {
    done_ = std::move(done);
    send_burst();
  }
  // Stops sending. The `done` callback runs when all outstanding records have completed.
  void stop() {
    if (std::exchange(stopped_, true)) return;
    producer_.flush([this] { done_(); });
  }
  int64_t sent() const { return sent_; }
  int64_t acknowledged() const { return acknowledged_; }
  double seconds() const { return std::chrono::duration<double>(executor_.now().mono - started_.mono).count(); }

 private:
  std::string key_of(int64_t n) const { return std::to_string(n % std::max<int64_t>(1, *plan_.keys)); }
  std::string value_of(int64_t n) const { return plan_.prefix + std::to_string(n); }

  void send_burst() {
    timer_ = 0;
    if (stopped_) return;
    if (plan_.needs_output && out_.failed()) return stop();
    constexpr int64_t kBurst = 200;
    const auto due = static_cast<int64_t>(seconds() * static_cast<double>(plan_.per_second)) + 1;
    const int64_t allowed = plan_.per_second < 0 ? kBurst : std::min(kBurst, due - sent_);
    bool full = false;
    for (int64_t i = 0; i < allowed && sent_ != plan_.records && !full; ++i) {
      send(sent_++);
      full = static_cast<int64_t>(producer_.buffered_bytes()) >= memory_;
    }
    if (sent_ == plan_.records) return stop();
    timer_ = executor_.after(allowed == kBurst && !full ? ms(0) : ms(1), [this] { send_burst(); });
  }

  void send(int64_t number) {
    const std::string key = plan_.keys ? key_of(number) : "", value = value_of(number);
    client::ProducerRecord record;
    record.topic = plan_.topic;
    if (plan_.keys) record.key = as_bytes(key);
    record.value = as_bytes(value);
    record.timestamp_ms = executor_.now().wall_ms;
    if (plan_.create_time) {
      // As in Apache's tool, each record advances the timestamp by the total time since the start.
      record.timestamp_ms = *plan_.create_time;
      *plan_.create_time += executor_.now().wall_ms - started_.wall_ms;
    }
    record.token = static_cast<uint64_t>(number);
    producer_.send(record);
  }

  void on_delivery(const client::Delivery& d) {
    for (size_t i = 0; i < d.records.size(); ++i) {
      const auto number = static_cast<int64_t>(d.records[i].token);
      // The field order matches Jackson's output for each event type.
      Event event(d.ok() ? "producer_send_success" : "producer_send_error");
      if (!d.ok()) event.text("topic", plan_.topic);
      plan_.keys ? event.text("key", key_of(number)) : event.null("key");
      event.text("value", value_of(number));
      if (d.ok()) {
        ++acknowledged_;
        event.number("offset", d.base_offset < 0 ? -1 : d.base_offset + static_cast<int64_t>(i));
        event.text("topic", plan_.topic).number("partition", int64_t{d.partition});
      } else {
        event.text("exception", "class " + d.exception).text("message", d.message);
      }
      event.print(out_);
    }
    out_.flush();
  }

  Executor& executor_;
  client::Producer producer_;
  SendPlan plan_;
  int64_t memory_;
  Output& out_;
  std::function<void()> done_;
  Now started_;
  int64_t sent_ = 0;
  int64_t acknowledged_ = 0;
  bool stopped_ = false;
  TimerId timer_ = 0;
};

int run_verifiable_producer(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  ClientConfig config(ClientKind::kProducer);
  config.set("acks", parsed.get("acks"));
  config.set("retries", "0");
  config.set("bootstrap.servers", parsed.get(parsed.has("bootstrap-server") ? "bootstrap-server" : "broker-list"));
  if (const std::string file = parsed.get("producer.config"); !file.empty()) {
    if (auto ok = config.load(file); !ok) return usage_and_die(invocation, ok.error().message, ok.error().hint);
  }
  config.set_default("client.id", "producer-1");
  if (auto ok = config.check(); !ok) return report(invocation, ok.error());
  auto setup = producer_setup(config);
  if (!setup) return report(invocation, setup.error());
  SendPlan plan;
  plan.topic = parsed.get("topic");
  plan.records = std::max<int64_t>(parsed.number("max-messages"), -1);
  plan.per_second = parsed.number("throughput");
  if (const int64_t time = parsed.number("message-create-time"); time != -1) plan.create_time = time;
  if (parsed.has("value-prefix")) plan.prefix = std::to_string(parsed.number("value-prefix")) + ".";
  if (parsed.has("repeating-keys")) plan.keys = parsed.number("repeating-keys");
  // Apache's tool ignores a closed pipe, so a script may rely on getting all of --max-messages.
  plan.needs_output = invocation.by_own_name() || plan.records < 0;

  catch_end_signals();
  Output out;
  std::promise<void> finished;
  std::atomic<bool> finish_called = false, peer_failed = false;
  const auto finish = [&] {
    if (!finish_called.exchange(true)) finished.set_value();
  };
  ClientSession session(connector_options(config), std::move(setup->kafka), [&](const PeerProblem& problem) {
    report_peer_problem(problem);
    peer_failed = true;
    finish();
  });
  std::unique_ptr<NumberSender> sender;
  Event("startup_complete").print(out);
  out.flush();
  session.runtime().on_reactor([&] {
    sender = std::make_unique<NumberSender>(session, setup->producer, plan, config.number("buffer.memory"), out);
    sender->run(finish);
  });
  auto future = finished.get_future();
  while (future.wait_for(std::chrono::milliseconds(50)) != std::future_status::ready) {
    if (end_signal() == 0) continue;
    session.runtime().on_reactor([&] {
      sender->stop();
      if (!session.kafka().has_metadata()) finish();  // no broker was reached, so do not wait
    });
  }
  bool lost_records = false;
  session.runtime().on_reactor([&] {
    Event("shutdown_complete").print(out);
    Event("tool_data")
        .number("sent", sender->sent())
        .number("acked", sender->acknowledged())
        .number("target_throughput", plan.per_second)
        .number("avg_throughput", static_cast<double>(sender->acknowledged()) / std::max(1e-9, sender->seconds()))
        .print(out);
    lost_records = sender->acknowledged() < sender->sent();
    if (out.failed() && sender->sent() < plan.records) {
      std::fprintf(stderr, "kz verifiable-producer: stopped after %s of %s records, because the output is closed\n",
                   std::to_string(sender->sent()).c_str(), std::to_string(plan.records).c_str());
      lost_records = true;
    }
    sender.reset();
  });
  const int status = finish_output(out, peer_failed || (lost_records && invocation.by_own_name()) ? 1 : 0);
  return status_at_end(status);
}

}  // namespace

const Command kVerifiableProducerCommand{
    .name = "verifiable-producer",
    .aliases = {"kafka-verifiable-producer", "kafka-verifiable-producer.sh",
                "org.apache.kafka.tools.VerifiableProducer"},
    .summary = "Produce integers and print the acks as JSON",
    .synopsis = "--topic NAME --bootstrap-server HOSTS [--max-messages N] [--throughput N] ...",
    .description =
        "Sends ascending numbers and prints a line of JSON for each acknowledged or failed record. Intended for system "
        "tests.",
    .options = kVerifiableProducerOptions,
    .grammar = Grammar::kArgparse,
    .run = run_verifiable_producer,
    .program = "verifiable-producer",
    .examples = "kz verifiable-producer --topic test --max-messages 1000 --throughput 100\n"};

}  // namespace kz::cmd
