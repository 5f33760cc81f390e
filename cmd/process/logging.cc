// The only file that includes spdlog. The layouts follow Kafka's config/log4j.properties and ZooKeeper's
// conf/log4j.properties.
#include "cmd/process/logging.h"

#include <pthread.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/dist_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <deque>
#include <filesystem>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "cmd/process/log_level_list.h"
#include "cmd/process/rolling_file.h"
#include "cmd/process/standard_streams.h"
#include "cmd/process/user_logger.h"
#include "core/base/log_levels.h"
#include "core/text/escape.h"
#include "net/audit_backlog.h"

namespace kz::cmd {
namespace {

constexpr size_t kQueuedLogBytesMax = 4 << 20;  // of the lines that may be dropped

struct LogRoute {
  std::shared_ptr<spdlog::logger> logger;
  LogLayout layout;
  bool queued = false;  // the LogQueue writes its lines, and not the thread that logs them
};
// By logger name; see find_route(). Set up before any thread logs.
std::map<std::string, LogRoute, std::less<>> g_routes;
std::string g_myid;
bool g_is_tool = false;  // tools print Apache's multi-line stack traces without indenting them

// The last `count` parts of a dotted name.
std::string_view short_name(std::string_view name, int count) {
  size_t dot = name.size();
  while (count-- > 0 && dot != std::string_view::npos && dot != 0) dot = name.rfind('.', dot - 1);
  return dot == std::string_view::npos ? name : name.substr(dot + 1);
}

// Messages contain client-chosen names. Escapes control characters and indents continuation lines, so that a client
// cannot forge a log entry or control a terminal.
std::string as_one_entry(std::string_view text) {
  std::string out;
  for (const char c : escape_controls(text)) {
    if (out.ends_with('\n') && c != '\t' && c != ' ') out += '\t';
    out += c == '\r' ? '?' : c;
  }
  return out;
}

std::string line_text(const log::Line& line, LogLayout layout) {
  const std::string time = log_timestamp();
  if (layout == LogLayout::kAudit) {
    return fmt::format("{} {} {}: {}", time, log::level_name(line.level), short_name(line.logger, 2), line.message);
  }
  if (layout == LogLayout::kZooKeeper) {
    const std::string_view name = short_name(line.logger, 1);
    return fmt::format("{} [myid:{}] - {:<5} [{}:{}] - {}", time, g_myid, log::level_name(line.level),
                       line.component.empty() ? "main" : line.component, name, line.message);
  }
  if (line.component.empty())
    return fmt::format("[{}] {} {} ({})", time, log::level_name(line.level), line.message, line.logger);
  return fmt::format("[{}] {} [{}] {} ({})", time, log::level_name(line.level), line.component, line.message,
                     line.logger);
}

spdlog::level::level_enum spdlog_level(log::Level level) {
  static_assert(static_cast<int>(log::Level::kOff) == spdlog::level::off);
  return static_cast<spdlog::level::level_enum>(level);
}

bool is_audit_logger(std::string_view name) {
  return name == "kafka.authorizer.logger" || name.starts_with("org.apache.zookeeper.audit") || name == "kz.ui.audit";
}

// Writes lines in order on a thread of its own. If they come faster than that, it drops the oldest and logs how many.
// It never drops an audit line; net::AuditBacklog bounds those. Thread-safe.
class LogQueue {
 public:
  // `root` gets the reports of dropped lines.
  explicit LogQueue(LogRoute root) : root_(std::move(root)), thread_([this] { run(); }) {
    ::pthread_setname_np(thread_.native_handle(), "logger");
  }
  ~LogQueue() { stop(); }

  void push(const LogRoute& route, const log::Line& line, std::string text) {
    const bool audit = is_audit_logger(line.logger);
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    Entry entry{++last_sequence_, route.logger, line.level, std::move(text)};
    if (audit) {
      net::AuditBacklog::add(entry.bytes());
      queued_.audit.push_back(std::move(entry));
    } else {
      queued_.make_room();
      queued_.other_bytes += entry.bytes();
      queued_.other.push_back(std::move(entry));
    }
    wake_.notify_one();
  }

  // See after_logging().
  void call_when_written(std::move_only_function<void()> function) {
    const std::lock_guard lock(mutex_);
    queued_.then.push_back(std::move(function));
    wake_.notify_one();
  }

  // Returns when the queued lines have been written.
  void stop() {
    if (const std::lock_guard lock(mutex_); std::exchange(stopped_, true)) return;
    wake_.notify_one();
    thread_.join();
  }

 private:
  struct Entry {
    uint64_t sequence;
    std::shared_ptr<spdlog::logger> logger;
    log::Level level;
    std::string text;
    size_t bytes() const { return sizeof(Entry) + text.capacity(); }
  };

  struct Batch {
    std::deque<Entry> audit, other;
    size_t other_bytes = 0;
    uint64_t dropped = 0;
    std::vector<std::move_only_function<void()>> then;

    bool empty() const { return audit.empty() && other.empty(); }
    void make_room() {
      for (; other_bytes > kQueuedLogBytesMax; other.pop_front()) {
        other_bytes -= other.front().bytes();
        ++dropped;
      }
    }
  };

  void run() {
    while (true) {
      std::unique_lock lock(mutex_);
      wake_.wait(lock, [this] { return stopped_ || !queued_.empty() || !queued_.then.empty(); });
      if (queued_.empty() && queued_.then.empty()) return;
      Batch batch = std::exchange(queued_, {});
      lock.unlock();
      write(batch);
      for (auto& function : batch.then) function();
    }
  }

  void write(Batch& batch) const {
    if (batch.dropped > 0) {
      const std::string report =
          fmt::format("{} log lines were dropped because they came faster than they could be written", batch.dropped);
      root_.logger->log(spdlog::level::warn, line_text({log::Level::kWarn, "", "kz", report}, root_.layout));
    }
    while (!batch.empty()) {
      const bool audit =
          batch.other.empty() || (!batch.audit.empty() && batch.audit.front().sequence < batch.other.front().sequence);
      std::deque<Entry>& entries = audit ? batch.audit : batch.other;
      const Entry& entry = entries.front();
      entry.logger->log(spdlog_level(entry.level), entry.text);
      if (audit) net::AuditBacklog::remove(entry.bytes());
      entries.pop_front();
    }
  }

  const LogRoute root_;
  std::mutex mutex_;
  std::condition_variable wake_;
  Batch queued_;
  uint64_t last_sequence_ = 0;
  bool stopped_ = false;
  std::thread thread_;  // last, because it uses the other members
};
std::unique_ptr<LogQueue> g_log_queue;  // null in a tool

void sink(const log::Line& line) {
  if (g_routes.empty()) return;
  const LogRoute& route = find_route(g_routes, line.logger);
  const std::string text = line_text(line, route.layout);
  if (route.queued) return g_log_queue->push(route, line, as_one_entry(text));
  // core/base/log.h has already applied the logger's level. This one is for the thresholds and for JournalSink.
  route.logger->log(spdlog_level(line.level), g_is_tool ? escape_controls(text) : as_one_entry(text));
}

// Writes to standard output with a syslog priority before each line, so that `journalctl -p warning` works.
// Source: sd-daemon(3).
class JournalSink final : public spdlog::sinks::base_sink<std::mutex> {
 protected:
  void sink_it_(const spdlog::details::log_msg& msg) override {
    const char* priority = msg.level >= spdlog::level::err ? "<3>" : msg.level == spdlog::level::warn ? "<4>" : "<6>";
    std::string text = priority;
    for (const char c : msg.payload) {
      text += c;
      if (c == '\n') text += priority;
    }
    text += '\n';
    std::fwrite(text.data(), 1, text.size(), stdout);
  }
  void flush_() override { std::fflush(stdout); }
};

// systemd sets JOURNAL_STREAM to the device and inode of the stream. The variable is inherited even if standard output
// is redirected later.
spdlog::sink_ptr console_sink() {
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat out{};
  if (stream != nullptr && ::fstat(STDOUT_FILENO, &out) == 0 &&
      fmt::format("{}:{}", out.st_dev, out.st_ino) == stream) {
    return std::make_shared<JournalSink>();
  }
  return std::make_shared<spdlog::sinks::stdout_sink_mt>();
}

// Drops the lines that it cannot write.
class SizedFile final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  SizedFile(std::string path, RollingPolicy policy) : file_(std::move(path), policy) {}
  RollingFile& file() { return file_; }  // only until the first line is logged

 protected:
  void sink_it_(const spdlog::details::log_msg& msg) override {
    (void)file_.append(std::string_view(msg.payload.data(), msg.payload.size()));
  }
  void flush_() override {}

 private:
  RollingFile file_;
};

std::shared_ptr<spdlog::logger> server_logger(std::vector<spdlog::sink_ptr> sinks) {
  auto logger = std::make_shared<spdlog::logger>("kz", sinks.begin(), sinks.end());
  logger->set_pattern("%v");
  logger->set_level(spdlog::level::trace);
  logger->flush_on(spdlog::level::trace);
  return logger;
}

// The routing without a log4j configuration.
LogRouting default_routing(const ServerLog& to) {
  LogRouting out;
  out.levels.emplace_back(log::kRootLogger, to.level);
  std::vector<LogAppender>& root = out.appenders[std::string(log::kRootLogger)];
  if (to.console) root.emplace_back();
  if (!to.file.empty()) root.push_back({.file = to.file});
  if (to.broker_directory.empty()) return out;
  root.push_back({.file = to.broker_directory + "/server.log"});
  // Kafka keeps these loggers out of server.log and standard output.
  for (const auto& [logger, name] : {std::pair{"kafka.controller", "/controller.log"},
                                     {"state.change.logger", "/state-change.log"},
                                     {"kafka.log.LogCleaner", "/log-cleaner.log"},
                                     {"kafka.authorizer.logger", "/kafka-authorizer.log"}}) {
    out.appenders[logger].push_back({.file = to.broker_directory + name});
  }
  return out;
}

// Opens each destination once, however many loggers write to it.
class LogSinks {
 public:
  explicit LogSinks(const ServerLog& to) : out_file_(to.out_file), warnings_(to.warnings) {}

  std::vector<spdlog::sink_ptr> of(const std::vector<LogAppender>& appenders) {
    // Appenders with different thresholds can share a destination. It gets each line once.
    std::map<spdlog::sink_ptr, log::Level> thresholds;
    for (const LogAppender& appender : appenders) {
      if (appender.threshold == log::Level::kOff) continue;
      log::Level& lowest = thresholds.try_emplace(open(appender), appender.threshold).first->second;
      lowest = std::min(lowest, appender.threshold);
    }
    std::vector<spdlog::sink_ptr> out;
    for (const auto& [destination, threshold] : thresholds) {
      out.push_back(std::make_shared<spdlog::sinks::dist_sink_mt>(std::vector{destination}));
      out.back()->set_level(spdlog_level(threshold));
    }
    return out;
  }
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  spdlog::sink_ptr open(const LogAppender& appender) {
    spdlog::sink_ptr& known = by_file_[appender.file];
    if (known) return known;
    if (appender.file.empty() && out_file_.empty()) {
      known = console_sink();
    } else if (appender.file.empty()) {
      auto output = std::make_shared<SizedFile>(out_file_, kServerRollingPolicy);
      output->file().hold_standard_streams();
      known = std::move(output);
    } else {
      std::error_code ignored;
      std::filesystem::create_directories(std::filesystem::path(appender.file).parent_path(), ignored);
      auto sized = std::make_shared<SizedFile>(appender.file, appender.policy);
      if (const std::error_code error = sized->file().open()) {
        warnings_.push_back(
            fmt::format("Cannot write {}: {}; logging to standard output instead", appender.file, error.message()));
        return known = open({});
      }
      known = std::move(sized);
    }
    return known;
  }

  const std::string out_file_;
  std::vector<std::string> warnings_;
  std::map<std::string, spdlog::sink_ptr> by_file_;
};

void install(const LogLevels& configured) {
  for (const auto& [name, level] : configured) log::set_logger_level(name, level);
  log::set_sink(&sink);
  if (const char* list = std::getenv(kLogLevelVariable); list != nullptr && !g_is_tool) {
    const auto levels = parse_log_levels(list);
    if (!levels) log::Logger("kz").warn("Ignoring {}: {}", kLogLevelVariable, levels.error());
    for (const auto& [name, given] : levels.value_or(LogLevels())) log::set_logger_level(name, given);
  }
}

}  // namespace

std::string log_timestamp() {
  timeval now{};
  gettimeofday(&now, nullptr);
  // localtime_r takes a process-wide lock and evaluates the time zone rules, so cache its result for a second.
  thread_local time_t cached_second = -1;
  thread_local char text[32];
  if (now.tv_sec != cached_second) {
    tm local{};
    localtime_r(&now.tv_sec, &local);
    std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &local);
    cached_second = now.tv_sec;
  }
  return fmt::format("{},{:03}", text, now.tv_usec / 1000);
}

Status create_log_directory(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return fail(Errc::kIo, "mkdir", error.value());
  return {};
}

void start_server_logging(const ServerLog& to) {
  tolerate_lost_output();
  g_myid = to.myid;
  const LogRouting routing = to.log4j ? *to.log4j : default_routing(to);
  LogSinks sinks(to);
  for (const auto& [name, appenders] : routing.appenders) {
    g_routes[name] = {server_logger(sinks.of(appenders)), to.layout, true};
  }
  g_log_queue = std::make_unique<LogQueue>(find_route(g_routes, log::kRootLogger));
  install(routing.levels);
  const log::Logger logger("kz");
#ifndef __OPTIMIZE__
  if (to.reports_slow_build)
    logger.info("This kz was built without optimization and is several times slower. Run `make` to build the fast one");
#endif
  if (to.log4j) {
    logger.info("Using the log4j configuration {}. A file without a size limit there rolls at {} MiB, with {} backups",
                routing.source, kServerRollingPolicy.bytes_max >> 20, kServerRollingPolicy.backups);
  }
  for (const std::string& warning : sinks.warnings()) logger.warn("{}", warning);
}

bool start_audit_logging(const std::string& logger, const std::string& file, RollingPolicy policy) {
  auto sink = std::make_shared<SizedFile>(file, policy);
  if (sink->file().open()) return false;
  auto dedicated = std::make_shared<spdlog::logger>("audit", std::move(sink));
  dedicated->flush_on(spdlog::level::trace);
  g_routes[logger] = {std::move(dedicated), LogLayout::kAudit, true};
  return true;
}

ToolLogSettings& tool_log_settings() {
  static ToolLogSettings settings;
  return settings;
}

void start_tool_logging(LogLayout layout, log::Level level) {
  auto logger = std::make_shared<spdlog::logger>("kz", std::make_shared<spdlog::sinks::stderr_sink_mt>());
  logger->set_pattern("%v");
  logger->set_level(spdlog::level::trace);
  g_is_tool = true;
  g_routes[std::string(log::kRootLogger)] = {std::move(logger), layout};
  install({{std::string(log::kRootLogger), level}});
  // A command that hides warnings about connections still shows those about its settings, keys and tokens.
  if (level > log::Level::kWarn) {
    for (const char* name : {kUserLogger, "org.apache.kafka.common.security.oauthbearer",
                             "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"}) {
      log::set_logger_level(name, log::Level::kWarn);
    }
  }
  if (const std::string warning = std::exchange(tool_log_settings().warning, ""); !warning.empty())
    log::Logger("kz").warn("{}", warning);
  install(tool_log_settings().levels);
}

void after_logging(std::move_only_function<void()> function) { g_log_queue->call_when_written(std::move(function)); }

void stop_logging() {
  log::set_sink(nullptr);
  if (g_log_queue) g_log_queue->stop();
  g_routes.clear();
}

}  // namespace kz::cmd
