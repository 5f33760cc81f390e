// Reading log4j.properties.
#include "cmd/environment/log4j.h"

#include <doctest/doctest.h>

namespace kz::cmd {
namespace {

ServerLog log4j_of(std::string_view text, LoggingServer server = LoggingServer::kBroker) {
  ServerLog out;
  apply_log4j("log4j.properties", text, {{"dir", "/logs"}}, server, out);
  return out;
}

TEST_CASE("log4j: levels, files and sizes apply, and loggers inherit appenders unless additivity is off") {
  const ServerLog got = log4j_of(R"(size=2KB
log4j.rootLogger=warn, out, main
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.Threshold=ERROR
log4j.appender.main=org.apache.log4j.RollingFileAppender
log4j.appender.main.File=${dir}/main.log
log4j.appender.main.MaxFileSize=${size}
log4j.appender.own=org.apache.log4j.DailyRollingFileAppender
log4j.appender.own.DatePattern='.'yyyy-MM-dd-HH
log4j.appender.own.File=${dir}/own.log
log4j.appender.unused=my.Appender
log4j.logger.a=DEBUG, own
log4j.additivity.a=false
log4j.logger.a.b=, out
)");
  CHECK(got.warnings.empty());
  CHECK(got.log4j->levels == LogLevels{{"root", log::Level::kWarn}, {"a", log::Level::kDebug}});
  const auto& root = find_route(got.log4j->appenders, "ab.c");
  REQUIRE(root.size() == 2);
  CHECK(root[0].threshold == log::Level::kError);
  CHECK(root[1].file == "/logs/main.log");
  CHECK(root[1].policy.bytes_max == 2048);
  CHECK(root[1].policy.backups == 1);
  const auto& own = find_route(got.log4j->appenders, "a.c");
  REQUIRE(own.size() == 1);
  CHECK(own[0].policy.bytes_max == kServerRollingPolicy.bytes_max);
  CHECK(find_route(got.log4j->appenders, "a.b.c").size() == 2);
}

TEST_CASE("log4j: a setting without effect is named, and the server still has a log") {
  const ServerLog got = log4j_of(R"(loop=${loop}
log4j.rootLogger=LOUD, syslog
log4j.appender.syslog=org.apache.log4j.net.SyslogAppender
log4j.logger.a=INFO, file
log4j.logger.audit=INFO, syslog
log4j.additivity.audit=false
log4j.appender.file=org.apache.log4j.RollingFileAppender
log4j.appender.file.File=${loop}
log4j.appender.file.MaxBackupIndex=4294967296
log4j.appender.file.MaxFileSize=-1MB
log4j.appender.file.layout.ConversionPattern=%m
log4j.threshold=WARN
)");
  REQUIRE(got.warnings.size() == 1);
  for (const char* name : {"LOUD", "SyslogAppender", "4294967296", "-1MB", "ConversionPattern", "log4j.threshold"}) {
    CHECK_MESSAGE(got.warnings[0].contains(name), name);
  }
  CHECK(find_route(got.log4j->appenders, "b").at(0).file.empty());
  CHECK(find_route(got.log4j->appenders, "audit").size() == 1);
  const ServerLog xml = log4j_of("<configuration/>");
  CHECK_FALSE(xml.log4j);
  CHECK(xml.warnings.size() == 1);
}

TEST_CASE("log4j: ZooKeeper's package and its audit logger") {
  const ServerLog got = log4j_of(R"(log4j.logger.org.apache.zookeeper=ERROR
log4j.logger.org.apache.zookeeper.audit.Log4jAuditLogger=INFO, audit
log4j.appender.audit=org.apache.log4j.RollingFileAppender
log4j.appender.audit.File=/audit.log
log4j.appender.audit.MaxBackupIndex=3
)",
                                 LoggingServer::kZooKeeper);
  CHECK(got.audit_file == "/audit.log");
  CHECK(got.audit_policy.backups == 3);
  const LogLevels added(got.log4j->levels.begin() + 2, got.log4j->levels.end());
  CHECK(added == LogLevels{{"root", log::Level::kError}, {"org.apache.zookeeper.audit", log::Level::kInfo}});
}

}  // namespace
}  // namespace kz::cmd
