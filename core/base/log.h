// Application logging. Messages are formatted here and passed to a sink, which cmd/process/logging.cc (or a test)
// installs at startup. Without a sink, messages are dropped.
// Levels:
// - error: needs operator attention; fails a simulation run
// - warn: degraded service or a rejected operation
// - info: a state change, logged once
// - debug: per-request events; never use a higher level on a per-request path
// - trace: decoded requests
#pragma once
#include <fmt/format.h>

#include <atomic>
#include <string>
#include <string_view>
#include <utility>

namespace kz::log {

enum class Level : int { kTrace, kDebug, kInfo, kWarn, kError, kFatal, kOff };

// One log message. `component` is Kafka's log prefix without the brackets, such as "KafkaServer id=0", and may be
// empty. `logger` is the Java logger name, such as "kafka.server.KafkaServer", which is printed in parentheses.
struct Line {
  Level level;
  std::string_view component;
  std::string_view logger;
  std::string_view message;
};

using Sink = void (*)(const Line&);

// Call before starting threads. The sink must be thread-safe and must not block.
void set_sink(Sink sink);
void set_level(Level level);
extern std::atomic<Level> g_level;
void write(const Line& line);
inline bool enabled(Level level) { return level >= g_level.load(std::memory_order_relaxed); }

// A named logger, usually one static or member per component. Thread-safe.
class Logger {
 public:
  explicit Logger(std::string logger, std::string component = {})
      : logger_(std::move(logger)), component_(std::move(component)) {}
  template <class... A>
  void trace(fmt::format_string<A...> f, A&&... a) const {
    put(Level::kTrace, f, std::forward<A>(a)...);
  }
  template <class... A>
  void debug(fmt::format_string<A...> f, A&&... a) const {
    put(Level::kDebug, f, std::forward<A>(a)...);
  }
  template <class... A>
  void info(fmt::format_string<A...> f, A&&... a) const {
    put(Level::kInfo, f, std::forward<A>(a)...);
  }
  template <class... A>
  void warn(fmt::format_string<A...> f, A&&... a) const {
    put(Level::kWarn, f, std::forward<A>(a)...);
  }
  template <class... A>
  void error(fmt::format_string<A...> f, A&&... a) const {
    put(Level::kError, f, std::forward<A>(a)...);
  }

 private:
  // Formatting is compiled once, in log.cc. Instantiating it here would add 0.3 s of compile time to every includer.
  template <class... A>
  void put(Level level, fmt::string_view f, A&&... a) const {
    if (enabled(level)) format(level, f, fmt::make_format_args(a...));
  }
  void format(Level level, fmt::string_view f, fmt::format_args a) const;
  std::string logger_;
  std::string component_;
};

}  // namespace kz::log
