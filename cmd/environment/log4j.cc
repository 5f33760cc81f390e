#include "cmd/environment/log4j.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <set>

#include "cmd/environment/issuer_keys.h"
#include "cmd/environment/system_properties.h"
#include "core/base/error_text.h"
#include "core/base/log_levels.h"
#include "core/text/byte_size.h"
#include "core/text/number.h"
#include "core/text/properties.h"
#include "core/text/text.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr std::string_view kLog4jLoggerPrefix = "log4j.logger.";
constexpr RollingPolicy kLog4jRollingDefaults{.bytes_max = 10 << 20, .backups = 1};
constexpr int kLog4jBackupsMax = 1000;  // each roll renames them all
// The layouts that kz writes; see LogLayout.
constexpr std::string_view kLog4jPatterns[] = {"[%d] %p %m (%c)%n", "%d{ISO8601} %p %c{2}: %m%n",
                                               "%d{ISO8601} [myid:%X{myid}] - %-5p [%t:%C{1}@%L] - %m%n"};

std::optional<log::Level> log4j_level(std::string_view text) {
  if (equals_ignore_case(text, "ALL")) return log::Level::kTrace;
  const auto levels = parse_log_levels(text);
  return levels && levels->size() == 1 ? std::optional(levels->front().second) : std::nullopt;
}

// In log4j, KB, MB and GB are powers of 1024.
std::optional<int64_t> log4j_size(std::string text) {
  if (upper(text).ends_with('B')) text.insert(text.size() - 1, "i");
  const auto bytes = parse_byte_size(text);
  return bytes > 0 ? bytes : std::nullopt;
}

class Log4jReader {
 public:
  Log4jReader(std::map<std::string, std::string> keys, const zk::SystemProperties& properties, bool tool)
      : keys_(std::move(keys)), properties_(properties), tool_(tool) {}

  LogRouting read() {
    LogRouting out;
    const std::string root(log::kRootLogger);
    read_logger(keys_.contains("log4j.rootLogger") ? "log4j.rootLogger" : "log4j.rootCategory", root, out);
    if (out.appenders[root].empty()) out.appenders[root].emplace_back();  // a server never runs without a log
    // The keys are sorted, so a logger comes after its ancestors.
    for (const auto& [key, unexpanded] : keys_) {
      const bool known = key.starts_with(kLog4jLoggerPrefix) || key.starts_with("log4j.rootLogger") ||
                         key.starts_with("log4j.rootCategory") || key.starts_with("log4j.appender.") ||
                         key.starts_with("log4j.additivity.") || !key.starts_with("log4j.");
      if (!known) ignore(key);
      if (!key.starts_with(kLog4jLoggerPrefix)) continue;
      const std::string name = key.substr(kLog4jLoggerPrefix.size());
      std::vector<LogAppender> inherited = find_route(out.appenders, name);
      // The lines for an appender that kz lacks go to the parent's. They may be an audit trail.
      const bool usable = read_logger(key, name, out);
      if (usable && equals_ignore_case(value("log4j.additivity." + name), "false")) continue;
      std::ranges::move(inherited, std::back_inserter(out.appenders[name]));
    }
    return out;
  }

  // The settings that have no effect, as "key" or "key=value".
  const std::set<std::string>& ignored() const { return ignored_; }

 private:
  // Returns the key's value with its variables replaced.
  std::string value(const std::string& key) const {
    constexpr int kReplacementsMax = 32;  // a variable may refer to itself
    constexpr size_t kExpandedBytesMax = 64 << 10;
    std::string text = keys_.contains(key) ? keys_.at(key) : "";
    for (int i = 0; i < kReplacementsMax && text.size() <= kExpandedBytesMax; ++i) {
      const size_t open = text.find("${"), close = text.find('}', open);
      if (close == std::string::npos) break;
      const std::string name = text.substr(open + 2, close - open - 2);
      const auto& source = properties_.contains(name) ? properties_ : keys_;
      text.replace(open, close + 1 - open, source.contains(name) ? source.at(name) : "");
    }
    return std::string(trim(text));
  }

  // The value of an unknown key may be a password.
  void ignore(const std::string& key) { ignored_.insert(key); }
  void ignore_value(const std::string& key) { ignored_.insert(key + "=" + value(key)); }

  // The value is "[LEVEL] {, APPENDER}". Returns false if it names appenders, and kz has none of them.
  bool read_logger(const std::string& key, const std::string& name, LogRouting& out) {
    const std::string text = value(key);
    const size_t comma = std::min(text.find(','), text.size());
    const std::string word = upper(trim(std::string_view(text).substr(0, comma)));
    if (const auto level = log4j_level(word)) {
      // Kafka ships this logger at TRACE. kz's controller logs nothing more at that level, and any logger below INFO
      // makes all others look up their levels.
      const bool shipped = name == "kafka.controller" && level == log::Level::kTrace;
      out.levels.emplace_back(name, shipped ? log::Level::kInfo : *level);
    } else if (!word.empty() && word != "INHERITED" && word != "NULL") {
      ignore_value(key);
    }
    std::vector<LogAppender>& appenders = out.appenders[name];
    const auto named = comma_list(std::string_view(text).substr(comma));
    for (const std::string& appender : named) {
      if (auto usable = read_appender("log4j.appender." + appender)) appenders.push_back(std::move(*usable));
    }
    return named.empty() || !appenders.empty();
  }

  std::optional<LogAppender> read_appender(const std::string& key) {
    const std::string type = value(key);
    const bool console = type == "org.apache.log4j.ConsoleAppender";
    const bool by_size = type == "org.apache.log4j.RollingFileAppender";
    const bool file =
        by_size || type == "org.apache.log4j.DailyRollingFileAppender" || type == "org.apache.log4j.FileAppender";
    if (type == "org.apache.log4j.varia.NullAppender") return LogAppender{.threshold = log::Level::kOff};
    if (!console && (!file || tool_)) return ignore_value(key), std::nullopt;
    LogAppender out;
    if (by_size) out.policy = kLog4jRollingDefaults;
    const std::string prefix = key + ".";
    for (auto it = keys_.lower_bound(prefix); it != keys_.end() && it->first.starts_with(prefix); ++it) {
      if (!read_option(lower(it->first.substr(prefix.size())), value(it->first), out)) ignore_value(it->first);
    }
    if (file && out.file.empty()) return ignore_value(key), std::nullopt;
    if (console || out.file == "/dev/stdout") out.file.clear();
    return out;
  }

  // Returns false if the option has no effect.
  bool read_option(const std::string& option, const std::string& text, LogAppender& out) const {
    const auto assign = [](auto& field, const auto& parsed) {
      if (parsed) field = *parsed;
      return parsed.has_value();
    };
    if (option == "file") return out.file = text, true;
    if (option == "threshold") return assign(out.threshold, log4j_level(text));
    if (option == "maxfilesize") return assign(out.policy.bytes_max, log4j_size(text));
    if (option == "maxbackupindex") return assign(out.policy.backups, parse_integer_in<int>(text, 0, kLog4jBackupsMax));
    if (option == "layout") return text == "org.apache.log4j.PatternLayout";
    if (option == "layout.conversionpattern") return std::ranges::count(kLog4jPatterns, std::string_view(text)) > 0;
    if (option == "target") return text == (tool_ ? "System.err" : "System.out");
    if (option == "append" || option == "immediateflush") return equals_ignore_case(text, "true");
    if (option == "encoding") return equals_ignore_case(text, "UTF-8");
    // Kafka's own file has this pattern. The server logs that it rolls by size instead.
    return option == "datepattern" && text == "'.'yyyy-MM-dd-HH";
  }

  const std::map<std::string, std::string> keys_;
  const zk::SystemProperties& properties_;
  const bool tool_;  // a tool logs only to standard error
  std::set<std::string> ignored_;
};

// Many of kz's ZooKeeper loggers have no package in their names, and its audit logger has the name from 3.8.
void adapt_to_zookeeper(LogRouting& routing, ServerLog& log) {
  const std::string package = "org.apache.zookeeper", audit = package + ".audit";
  const std::string root(log::kRootLogger);
  routing.appenders[root] = find_route(routing.appenders, package);
  for (const auto& [name, level] : LogLevels(routing.levels)) {
    if (name == package) routing.levels.emplace_back(root, level);
    if (name.starts_with(audit)) routing.levels.emplace_back(audit, level);
  }
  std::erase_if(routing.appenders, [&](const auto& route) {
    const auto& [name, appenders] = route;
    if (!name.starts_with(audit) || appenders.empty() || appenders.front().file.empty()) return false;
    log.audit_file = appenders.front().file;
    log.audit_policy = appenders.front().policy;
    return true;
  });
}

std::string not_log4j_properties(const std::string& file) {
  return fmt::format("Ignoring {}: kz reads only the format of log4j.properties. {} also sets log levels", file,
                     kLogLevelVariable);
}

}  // namespace

void apply_log4j(const std::string& file, std::string_view text, const zk::SystemProperties& properties,
                 LoggingServer server, ServerLog& log) {
  const auto keys = parse_properties(text);
  const auto is_log4j_key = [](const Property& p) { return p.key.starts_with("log4j."); };
  if (!keys || std::ranges::none_of(*keys, is_log4j_key)) return log.warnings.push_back(not_log4j_properties(file));
  Log4jReader reader(to_map(*keys), properties, server == LoggingServer::kTool);
  log.log4j = reader.read();
  log.log4j->source = file;
  if (server == LoggingServer::kZooKeeper) adapt_to_zookeeper(*log.log4j, log);
  if (reader.ignored().empty()) return;
  log.warnings.push_back(
      fmt::format("Ignoring log4j settings in {} that kz cannot apply: {}", file, fmt::join(reader.ignored(), ", ")));
}

void load_log4j(const std::string& config_dir, const zk::SystemProperties& properties, LoggingServer server,
                ServerLog& log) {
  auto& fs = storage::posix_fs();
  for (const char* other : {"log4j2.configurationFile", "log4j.configurationFile", "logback.configurationFile"}) {
    if (properties.contains(other)) log.warnings.push_back(not_log4j_properties(properties.at(other)));
  }
  std::string file = config_dir + "/log4j.properties";
  if (const auto named = properties.find("log4j.configuration"); named != properties.end()) {
    // A name that is not a URL is on the class path.
    file = server::file_of_url(named->second).value_or(named->second);
    if (!fs.exists(file) && fs.exists(config_dir + "/" + file)) file = config_dir + "/" + file;
  } else if (config_dir.empty()) {
    return;
  } else {
    for (const char* other : {"/log4j2.yaml", "/logback.xml"}) {
      if (fs.exists(config_dir + other)) log.warnings.push_back(not_log4j_properties(config_dir + other));
    }
    if (!fs.exists(file)) return;
  }
  const auto text = fs.read_file(file);
  if (text) return apply_log4j(file, *text, properties, server, log);
  log.warnings.push_back(fmt::format("Ignoring the log4j configuration {}: {}", file, error_text(text.error())));
}

std::string default_log_directory(const std::string& bin_dir) {
  std::error_code missing;
  return std::filesystem::equivalent(bin_dir, "/usr/bin", missing) ? "/var/log/kz" : bin_dir + "/../logs";
}

std::string kafka_log_directory(const std::string& script) {
  const std::string given = process_variable("LOG_DIR");
  return given.empty() ? default_log_directory(storage::parent_directory(script)) : given;
}

void load_kafka_log4j(const std::string& script, const std::string& log_dir, LoggingServer server, ServerLog& log) {
  // The caller has already reported an error in the system properties.
  zk::SystemProperties properties = load_system_properties(Launcher::kKafkaServer).value_or(zk::SystemProperties());
  const std::string home = storage::parent_directory(script) + "/..";
  properties.emplace("kafka.logs.dir", log_dir.empty() ? kafka_log_directory(script) : log_dir);
  load_log4j(log_dir.empty() ? "" : home + "/config", properties, server, log);
}

void load_tools_log4j(const std::string& script) {
  const std::string file = storage::parent_directory(script) + "/../config/tools-log4j.properties";
  const auto text = storage::posix_fs().read_file(file);
  if (!text) return;
  ServerLog log;
  apply_log4j(file, *text, {}, LoggingServer::kTool, log);
  ToolLogSettings& settings = tool_log_settings();
  if (!log.warnings.empty()) settings.warning = log.warnings.front();
  if (log.log4j) settings.levels = log.log4j->levels;
  // This is the level that Kafka ships. Some tools choose a higher one.
  std::erase(settings.levels, LogLevels::value_type(log::kRootLogger, log::Level::kWarn));
}

}  // namespace kz::cmd
