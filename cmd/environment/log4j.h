// Reads the levels, files and sizes of a server's log from log4j.properties. Each setting that kz cannot apply causes a
// warning, and none stops the server.
// Source: PropertyConfigurator, RollingFileAppender @ reload4j 1.2.25; kafka-run-class.sh @ 3.9.1; zkServer.sh @ 3.7.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "cmd/process/logging.h"
#include "core/zk/config/jvm_flags.h"

namespace kz::cmd {

enum class LoggingServer : uint8_t { kBroker, kZooKeeper, kTool };

// Parses `text` into `log.log4j`, and adds to `log.warnings`. `file` is for messages. ${name} is a system property, or
// else a key of the file. A pure function.
void apply_log4j(const std::string& file, std::string_view text, const zk::SystemProperties& properties,
                 LoggingServer server, ServerLog& log);

// Applies the file that -Dlog4j.configuration names, or else log4j.properties in `config_dir` if it exists. Warns about
// the configuration files of log4j 2 and Logback. `config_dir` may be empty.
void load_log4j(const std::string& config_dir, const zk::SystemProperties& properties, LoggingServer server,
                ServerLog& log);

// load_log4j() for a server that one of Kafka's scripts starts. `script` is the path by which it was called. `log_dir`
// is the value of ${kafka.logs.dir}; if it is empty, the script's default file is not read.
void load_kafka_log4j(const std::string& script, const std::string& log_dir, LoggingServer server, ServerLog& log);

// The directory for the log files of a script in `bin_dir`: ../logs, as for Apache's, but /var/log/kz for /usr/bin.
std::string default_log_directory(const std::string& bin_dir);
// The same for one of Kafka's scripts, unless $LOG_DIR is set.
std::string kafka_log_directory(const std::string& script);

// Reads config/tools-log4j.properties of a Kafka home, if it exists, into tool_log_settings(). `script` is the path by
// which the tool was called. Only the levels apply, because a tool always logs to standard error.
void load_tools_log4j(const std::string& script);

}  // namespace kz::cmd
