#include "cmd/kafka/records/console_producer.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <mutex>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/records/client_setup.h"
#include "cmd/kafka/records/line_reader.h"
#include "cmd/kafka_client/client_session.h"
#include "cmd/kafka_client/error_hints.h"
#include "cmd/kafka_client/grant_hint.h"
#include "cmd/kafka_client/plain_error.h"
#include "cmd/kafka_client/properties_file.h"
#include "cmd/process/end_signal.h"
#include "cmd/process/logging.h"
#include "core/base/log.h"
#include "core/client/producer/producer.h"
#include "core/text/byte_order_mark.h"
#include "core/text/properties.h"
#include "core/text/text.h"
#include "core/text/utf8.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr size_t kReadBytes = 256 * 1024;
// A line may exceed max.request.size by this much. The producer then rejects it, and the next lines are still sent.
constexpr size_t kLineExcessBytesMax = size_t{32} << 20;
constexpr int kFlushAfterSignalMs = 3000;

int g_stop = -1;  // an eventfd that is signaled to stop reading standard input

// Blocks until standard input is readable. Returns false if g_stop has been signaled.
bool input_ready() {
  pollfd fds[2] = {{.fd = g_stop, .events = POLLIN, .revents = 0}, {.fd = 0, .events = POLLIN, .revents = 0}};
  while (::poll(fds, 2, -1) < 0 && errno == EINTR) {
  }
  return fds[0].revents == 0;
}

// Parsed records that the input thread hands to the reactor. All fields refer to ranges of one buffer.
struct Chunk {
  struct Field {
    size_t at = 0;
    int64_t size = -1;  // -1 = null
  };
  struct Record {
    Field key, value;
    std::vector<std::pair<Field, Field>> headers;
  };
  std::string bytes;
  std::vector<Record> records;

  Field add(std::optional<std::string_view> text) {
    if (!text) return {};
    const Field f{bytes.size(), static_cast<int64_t>(text->size())};
    bytes += *text;
    return f;
  }
  std::optional<Bytes> get(Field f) const {
    if (f.size < 0) return std::nullopt;
    return as_bytes(std::string_view(bytes).substr(f.at, static_cast<size_t>(f.size)));
  }
};

// Passes records from the input thread to a producer on the reactor. The input thread blocks while the undelivered
// records exceed buffer.memory.
class ProducerFeed {
 public:
  ProducerFeed(const ClientConfig& config, ProducerSetup setup, std::string topic)
      : topic_(std::move(topic)),
        memory_(config.number("buffer.memory")),
        session_(connector_options(config), std::move(setup.kafka), [this](const PeerProblem& problem) {
          report_peer_problem(problem);
          if (problem.stall) print_undelivered("stopped", producer_->outstanding());
          peer_failed_ = true;
          ::eventfd_write(g_stop, 1);
        }) {
    runtime_.on_reactor([&] {
      producer_ = std::make_unique<client::Producer>(session_.kafka(), setup.producer);
      producer_->set_listener([this](const client::Delivery& d) { on_delivery(d); });
      producer_->set_drain_listener([this] { update_buffered_bytes(); });
      // Like Apache's tool, report an unreachable broker before the user types the first line.
      session_.kafka().request_metadata();
    });
  }
  ~ProducerFeed() {
    runtime_.on_reactor([&] { producer_.reset(); });
  }

  // Blocks while buffer.memory is exhausted.
  void push(Chunk chunk) {
    const auto size = static_cast<int64_t>(chunk.bytes.size() + chunk.records.size() * sizeof(Chunk::Record));
    {
      std::unique_lock lock(mutex_);
      while (posted_ + buffered_ > memory_ && !ended()) space_available_.wait_for(lock, std::chrono::milliseconds(200));
      posted_ += size;
    }
    runtime_.executor().post([this, chunk = std::move(chunk), size] {
      accept(chunk);
      std::lock_guard lock(mutex_);
      posted_ -= size;
      buffered_ = static_cast<int64_t>(producer_->buffered_bytes());
    });
  }
  // Blocks until every record has been acknowledged or has failed. After a signal it waits at most kFlushAfterSignalMs,
  // and not at all if no broker is connected.
  void flush() {
    auto done = std::make_shared<std::promise<void>>();
    auto future = done->get_future();
    runtime_.executor().post([this, done] { producer_->flush([done] { done->set_value(); }); });
    int waited_ms = 0;
    while (future.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready && !peer_failed_) {
      if (end_signal() != 0 && ((waited_ms += 100) >= kFlushAfterSignalMs || !connected())) return abandon();
    }
  }
  bool failed() const { return failed_ || peer_failed_; }
  // Whether to stop reading, because a signal arrived or the peer is not a usable broker.
  bool ended() const { return end_signal() != 0 || peer_failed_; }
  const std::string& last_error() const { return last_error_; }
  const std::string& last_hint() const { return last_hint_; }
  void suppress_error_log() { error_log_suppressed_ = true; }  // with --sync, the caller prints the error

 private:
  bool connected() {
    bool any = false;
    runtime_.on_reactor([&] { any = session_.kafka().connections().any_open(); });
    return any;
  }
  void abandon() {
    size_t records = 0;
    runtime_.on_reactor([&] { records = producer_->outstanding(); });
    failed_ = true;
    print_undelivered("interrupted", records);
  }
  static void print_undelivered(const char* why, size_t records) {
    std::fprintf(stderr, "kz console-producer: %s; %zu record%s may not have been delivered\n", why, records,
                 records == 1 ? "" : "s");
  }
  void accept(const Chunk& chunk) {
    client::ProducerRecord record;
    record.topic = topic_;
    record.timestamp_ms = runtime_.executor().now().wall_ms;
    std::vector<kafka::HeaderField> headers;
    for (const auto& r : chunk.records) {
      record.key = chunk.get(r.key);
      record.value = chunk.get(r.value);
      headers.clear();
      for (const auto& [key, value] : r.headers) headers.push_back({as_text(*chunk.get(key)), chunk.get(value)});
      record.headers = headers;
      producer_->send(record);
    }
  }
  void update_buffered_bytes() {
    std::lock_guard lock(mutex_);
    const bool was_full = posted_ + buffered_ > memory_;
    buffered_ = static_cast<int64_t>(producer_->buffered_bytes());
    if (was_full && posted_ + buffered_ <= memory_) space_available_.notify_one();
  }
  void on_delivery(const client::Delivery& d) {
    if (d.ok()) return;
    failed_ = true;
    last_error_ = d.exception + ": " + d.message;
    last_hint_ = d.error == kafka::ErrorCode::kInvalidTopicException
                     ? mistake_hint(d.error)
                     : acl_hint(d.error, {"--producer", "--topic", topic_});
    if (error_log_suppressed_) return;
    static const log::Logger logger("org.apache.kafka.clients.producer.internals.ErrorLoggingCallback");
    const auto bytes = [](int32_t n) { return n < 0 ? std::string("null") : std::to_string(n) + " bytes"; };
    for (const auto& r : d.records) {
      logger.error("Error when sending message to topic {} with key: {}, value: {} with error:", d.topic,
                   bytes(r.key_bytes), bytes(r.value_bytes));
      std::fprintf(stderr, "%s\n", last_error_.c_str());
    }
    if (!last_hint_.empty() && !std::exchange(hinted_, true)) hint(last_hint_);
  }

  std::string topic_;
  std::mutex mutex_;
  std::condition_variable space_available_;
  std::atomic<bool> peer_failed_ = false;
  int64_t memory_;
  int64_t posted_ = 0;
  int64_t buffered_ = 0;
  std::atomic<bool> failed_ = false;
  std::atomic<bool> error_log_suppressed_ = false;
  std::string last_error_;
  std::string last_hint_;
  bool hinted_ = false;  // accessed on the reactor only
  ClientSession session_;
  ToolRuntime& runtime_ = session_.runtime();
  std::unique_ptr<client::Producer> producer_;
};

// An explicit option overrides the property, which overrides the option's default. Source:
// CommandLineUtils.maybeMergeOptions.
void merge(ClientConfig& config, const Parsed& parsed, const char* key, const char* option) {
  if (parsed.has(option) || !config.has(key)) config.set(key, parsed.get(option));
}

int read_lines(const Invocation& invocation, ProducerFeed& feed, const LineReaderOptions& reader, bool sync,
               size_t line_bytes_max) {
  // Apache's tool fails at a blank line if it needs a separator.
  const bool skips_blank =
      invocation.by_own_name() && (reader.parse_key || reader.parse_headers) && !reader.ignore_error;
  const bool prompt = isatty(0) && isatty(1);
  LineSplitter splitter;
  std::vector<char> input(kReadBytes);
  Chunk chunk;
  ParsedLine line;
  std::string repaired;
  bool reported_repair = false;
  int64_t number = 0;  // of the last line that is done
  std::optional<ToolError> error;
  const auto on_line = [&](std::string_view raw) {
    if (error || (sync && feed.ended())) return;
    if (number == 0 && invocation.by_own_name() && has_utf16_mark(raw)) {
      error = message_only_error(kUtf16Error);
      return;
    }
    if (number == 0) raw = without_byte_order_mark(raw);
    const bool was_repaired = repair_utf8(raw, repaired);
    if (was_repaired && !std::exchange(reported_repair, true)) {
      hint(
          fmt::format("line {} is not UTF-8. Here and in later lines, invalid bytes become U+FFFD; convert the input "
                      "with iconv, or use `kz produce`, which keeps the bytes",
                      number + 1));
    }
    if (auto ok = parse_line(reader, was_repaired ? std::string_view(repaired) : raw, number + 1, line); !ok) {
      ++number;
      if (!skips_blank || prompt || !trim(raw).empty()) error = ok.error();
      return;
    }
    Chunk::Record r;
    r.key = chunk.add(line.key);
    r.value = chunk.add(line.value);
    for (const auto& [key, value] : line.headers) {
      const auto k = chunk.add(key);
      r.headers.emplace_back(k, chunk.add(value));
    }
    chunk.records.push_back(std::move(r));
    ++number;
    if (sync) {
      feed.push(std::exchange(chunk, {}));
      feed.flush();
      if (feed.failed() && !feed.ended()) {
        const std::string cause = feed.last_error();
        error = caused_by_text({"java.util.concurrent.ExecutionException", cause, feed.last_hint()}, cause);
      }
    }
    if (prompt && write(1, ">", 1) != 1) error = ToolError("java.io.IOException", std::strerror(errno));
  };
  if (prompt && write(1, ">", 1) != 1) return 1;
  while (!error && input_ready()) {
    const ssize_t n = read(0, input.data(), input.size());
    if (n < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (n < 0) {
      error = ToolError("java.io.IOException", std::strerror(errno), "cannot read standard input");
      break;
    }
    try {
      n == 0 ? splitter.finish(on_line) : splitter.feed({input.data(), static_cast<size_t>(n)}, on_line);
    } catch (const std::bad_alloc&) {
      error = message_only_error(fmt::format("standard input, line {}: not enough memory for it", number + 1));
    }
    if (n == 0) {
      if (prompt) std::puts("");  // so that the shell's prompt starts on a new line
      break;
    }
    if (!error && splitter.buffered_bytes() > line_bytes_max) {
      error = message_only_error(
          fmt::format("standard input, line {}: it has more than {} bytes", number + 1, line_bytes_max),
          "each line is one record, which max.request.size limits; this line and the later ones were not sent");
    }
    if (!chunk.records.empty()) feed.push(std::exchange(chunk, {}));
  }
  if (!chunk.records.empty()) feed.push(std::exchange(chunk, {}));
  if (error) {
    report_trace(invocation, *error);
    feed.flush();
    return 1;
  }
  feed.flush();
  // On a terminal, Ctrl-C is the usual way to end.
  if (end_signal() != 0 && invocation.by_own_name() && !isatty(0)) {
    std::fprintf(stderr, "kz console-producer: interrupted after line %s\n", std::to_string(number).c_str());
  }
  return status_at_end(feed.failed() ? 1 : 0);
}

int run_producer(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (!parsed.has("broker-list") && parsed.get("bootstrap-server").empty()) {
    return usage_and_die(invocation, "Missing required option(s) [bootstrap-server]");
  }
  if (!parsed.has("topic")) return usage_and_die(invocation, "Missing required argument \"[topic]\"");
  const bool bootstrap_given = parsed.has("bootstrap-server") || !parsed.has("broker-list");
  const std::string servers = parsed.get(bootstrap_given ? "bootstrap-server" : "broker-list");
  if (!check_server_list(servers)) {
    return usage_and_die(invocation, "Please provide valid host:port like host1:9091,host2:9092\n ");
  }
  if (const std::string reader = parsed.get("line-reader"); reader != "kafka.tools.ConsoleProducer$LineMessageReader" &&
                                                            reader != "org.apache.kafka.tools.LineMessageReader") {
    return report_trace(invocation, {"java.lang.ClassNotFoundException", reader,
                                     "kz only supports the reader kafka.tools.ConsoleProducer$LineMessageReader"});
  }
  std::map<std::string, std::string> reader_properties;
  if (const std::string file = parsed.get("reader-config"); !file.empty()) {
    auto loaded = read_properties_file(file);
    if (!loaded) return report_trace(invocation, loaded.error());
    reader_properties = std::move(*loaded);
  }
  auto given = key_values(parsed.all("property"));
  unescape_separators(invocation, given);
  for (auto& [key, value] : given) reader_properties[key] = value;
  std::vector<std::string> unknown;
  const auto reader = line_reader_options(reader_properties, unknown);
  if (!reader) return report_trace(invocation, reader.error());
  for (const auto& key : unknown)
    log::Logger("kafka.tools.ConsoleProducer$").warn("The reader has no property '{}'", key);

  ClientConfig config(ClientKind::kProducer);
  if (const std::string file = parsed.get("producer.config"); !file.empty()) {
    if (auto ok = config.load(file); !ok) return report_trace(invocation, ok.error());
  }
  for (auto& [key, value] : key_values(parsed.all("producer-property"))) config.set(key, value);
  config.set("bootstrap.servers", servers);
  const std::string codec = parsed.get("compression-codec");
  config.set("compression.type", !parsed.has("compression-codec") ? "none" : codec.empty() ? "gzip" : codec);
  config.set_default("client.id", "console-producer");
  merge(config, parsed, "linger.ms", "timeout");
  merge(config, parsed, "acks", "request-required-acks");
  merge(config, parsed, "request.timeout.ms", "request-timeout-ms");
  merge(config, parsed, "retries", "message-send-max-retries");
  merge(config, parsed, "retry.backoff.ms", "retry-backoff-ms");
  if (parsed.has("socket-buffer-size")) config.set("send.buffer.bytes", parsed.get("socket-buffer-size"));
  merge(config, parsed, "buffer.memory", "max-memory-bytes");
  merge(config, parsed, "batch.size", "batch-size");
  merge(config, parsed, "batch.size", "max-partition-memory-bytes");
  merge(config, parsed, "metadata.max.age.ms", "metadata-expiry-ms");
  merge(config, parsed, "max.block.ms", "max-block-ms");
  if (auto ok = config.check(); !ok) return report_trace(invocation, ok.error());
  auto setup = producer_setup(config);
  if (!setup) return report_trace(invocation, setup.error());

  g_stop = ::eventfd(0, EFD_CLOEXEC);
  catch_end_signals(g_stop);
  ProducerFeed feed(config, std::move(*setup), parsed.get("topic"));
  if (parsed.has("sync")) feed.suppress_error_log();
  return read_lines(invocation, feed, *reader, parsed.has("sync"),
                    static_cast<size_t>(config.number("max.request.size")) + kLineExcessBytesMax);
}

}  // namespace

const Command kConsoleProducerCommand{
    .name = "console-producer",
    .aliases = {"kafka-console-producer", "kafka-console-producer.sh", "kafka.tools.ConsoleProducer",
                "org.apache.kafka.tools.ConsoleProducer"},
    .summary = "Send lines from standard input to a topic",
    .synopsis = "--bootstrap-server HOSTS --topic NAME [--property parse.key=true] ...",
    .description =
        "Sends each line as one record. At the end of the input, waits until all records are acknowledged. Exits with "
        "status 1 if a record could not be delivered; Apache's tool exits with 0.",
    .options = console_producer_options(),
    .grammar = Grammar::kJoptUsage,
    .run = run_producer,
    .examples =
        "kz console-producer --topic orders < lines.txt\n"
        "kz console-producer --topic orders --property parse.key=true --property key.separator=:\n"};

}  // namespace kz::cmd
