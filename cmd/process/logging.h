// Log destinations and layouts. Servers log through an asynchronous sink, so that a reactor never blocks on a disk or
// terminal. The sink counts the lines that it drops. Tools write to stderr synchronously.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/process/log_level_list.h"
#include "cmd/process/rolling_file.h"
#include "core/base/log.h"
#include "core/base/log_levels.h"
#include "core/base/result.h"

namespace kz::cmd {

enum class LogLayout : uint8_t {
  kKafka,      // [2023-02-07 12:00:00,000] INFO [Component id=1] message (logger.name)
  kKafkaTool,  // same layout, WARN and above only, on stderr (tools-log4j.properties)
  kZooKeeper,  // 2023-02-07 12:00:00,000 [myid:1] - INFO  [main:Class@0] - message
  kAudit,      // 2023-02-07 12:00:00,000 INFO package.Class: message
};

// A destination of log lines. Every file rolls by size.
struct LogAppender {
  std::string file = {};  // "" = standard output
  RollingPolicy policy = kServerRollingPolicy;
  log::Level threshold = log::Level::kTrace;  // lines below it are dropped
};

// What a log4j configuration says.
struct LogRouting {
  std::string source;  // the configuration file
  LogLevels levels;
  // By logger name, with the inherited appenders. The root logger has an entry.
  std::map<std::string, std::vector<LogAppender>, std::less<>> appenders;
};

// Returns the entry of `logger` or of its nearest ancestor. `routes` has an entry for the root logger.
template <class Route>
const Route& find_route(const std::map<std::string, Route, std::less<>>& routes, std::string_view logger) {
  for (size_t end = logger.size(); end != std::string_view::npos; end = logger.rfind('.')) {
    logger = logger.substr(0, end);
    if (const auto found = routes.find(logger); found != routes.end()) return found->second;
  }
  return routes.find(log::kRootLogger)->second;
}

struct ServerLog {
  LogLayout layout = LogLayout::kKafka;
  log::Level level = log::Level::kInfo;
  bool console = true;                   // standard output
  std::string file = {};                 // file to append to; "" = none
  std::string broker_directory = {};     // for the files of Kafka's config/log4j.properties; "" = none
  std::optional<LogRouting> log4j = {};  // overrides the four fields above
  std::string out_file = {};             // Daemon::out_file(), which standard output is; it rolls too
  std::string myid = {};                 // shown by the ZooKeeper layout
  std::string audit_file = {};           // for start_audit_logging; "" = audit entries go to the main log
  RollingPolicy audit_policy = kAuditRollingPolicy;
  bool reports_slow_build = true;          // in a build without optimization, the first line says so
  std::vector<std::string> warnings = {};  // about these settings; they are the first lines of the log
};
// Creates a directory for log files. Unlike a data directory, it is as open as the umask allows, for log collectors.
Status create_log_directory(const std::string& path);
// Starts logging for a server. Standard output replaces a file that cannot be opened. This starts a thread, so call it
// after any fork.
void start_server_logging(const ServerLog& to);
// Sends the lines of `logger` only to `file`, like the audit log in ZooKeeper's conf/log4j.properties. Call this
// after start_server_logging(), and before other threads log. Returns false if the file cannot be opened.
bool start_audit_logging(const std::string& logger, const std::string& file, RollingPolicy policy);
// Starts logging for a tool: WARN and above on stderr.
void start_tool_logging(LogLayout layout = LogLayout::kKafkaTool, log::Level level = log::Level::kWarn);
// What start_tool_logging() applies over the tool's own level, and what it logs first.
struct ToolLogSettings {
  LogLevels levels;
  std::string warning;
};
ToolLogSettings& tool_log_settings();
// Calls the function on the logger's thread once the lines logged so far are written. Requires start_server_logging().
void after_logging(std::move_only_function<void()> function);
// Flushes the queued lines. Call this before exiting.
void stop_logging();
// Returns the current local time as "2023-02-07 12:00:00,000".
std::string log_timestamp();

}  // namespace kz::cmd
