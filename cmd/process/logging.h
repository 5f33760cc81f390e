// Log destinations and layouts. Servers log through an asynchronous sink, so that a reactor never blocks on a disk or
// terminal. The sink counts the lines that it drops. Tools write to stderr synchronously.
#pragma once
#include <string>

#include "core/base/log.h"

namespace kz::cmd {

enum class LogLayout : uint8_t {
  kKafka,      // [2023-02-07 12:00:00,000] INFO [Component id=1] message (logger.name)
  kKafkaTool,  // same layout, WARN and above only, on stderr (tools-log4j.properties)
  kZooKeeper,  // 2023-02-07 12:00:00,000 [myid:1] - INFO  [main:Class@0] - message
  kAudit,      // 2023-02-07 12:00:00,000 INFO package.Class: message
};

struct ServerLog {
  LogLayout layout = LogLayout::kKafka;
  log::Level level = log::Level::kInfo;
  bool console = true;          // standard output
  std::string file = {};        // file to append to; "" = none
  bool rolling = false;         // roll at 256 MB and keep 20 files, like ROLLINGFILE in ZooKeeper's log4j.properties
  std::string myid = {};        // shown by the ZooKeeper layout
  std::string audit_file = {};  // for start_audit_logging; "" = audit entries go to the main log
};
// Starts logging for a server. This starts a thread, so call it after any fork.
void start_server_logging(const ServerLog& to);
// Starts logging for a broker, like Kafka's config/log4j.properties. Lines go to standard output and to server.log in
// `directory`. The controller, state change, log cleaner and authorizer loggers have their own files there. Files roll
// hourly (server.log.2023-02-07-12).
// If `directory` is empty, all lines go to standard output only. The same happens if server.log cannot be opened, in
// which case this returns false.
bool start_broker_logging(log::Level level, const std::string& directory);
// Sends the lines of `logger` only to `file`, like the audit log in ZooKeeper's conf/log4j.properties. The file rolls
// at 10 MB, and ten old files are kept (file.1, ...). Writes are synchronous, so no line is dropped. Call this before
// other threads log. Returns false if the file cannot be opened.
bool start_audit_logging(const std::string& logger, const std::string& file);
// Starts logging for a tool: WARN and above on stderr.
void start_tool_logging(LogLayout layout = LogLayout::kKafkaTool, log::Level level = log::Level::kWarn);
// Flushes the queued lines. Call this before exiting.
void stop_logging();
// Returns the current local time as "2023-02-07 12:00:00,000".
std::string log_timestamp();

}  // namespace kz::cmd
