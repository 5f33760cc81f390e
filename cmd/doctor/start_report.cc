#include "cmd/doctor/start_report.h"

#include "cmd/process/logging.h"
#include "core/base/guarded.h"
#include "net/tls/expired_trust.h"

namespace kz::cmd {
namespace {

Guarded<std::vector<std::string>> g_logged_errors;

void collect_logged_error(const log::Line& line) {
  g_logged_errors.with([&](auto& lines) { lines.emplace_back(line.message); });
}

}  // namespace

StartReport report_start(const std::function<std::vector<std::string>()>& dry_run) {
  log::set_level(log::Level::kError);
  log::set_sink(collect_logged_error);
  StartReport out;
  out.errors = dry_run();
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);
  out.logged_errors = g_logged_errors.with([](auto& lines) { return std::exchange(lines, {}); });
  out.warnings = net::take_expired_trust_warnings();
  return out;
}

void add_start_findings(const StartReport& report, const std::string& file, const char* server, bool running,
                        Findings& out) {
  const auto add = [&](const char* code, const std::string& error) {
    out.push_back(Finding::problem(code, file, {{"server", server}, {"running", running}, {"error", error}}));
  };
  for (const std::string& warning : report.warnings)
    out.push_back(error_finding(Level::kWarning, "trust_expired", file, {warning}));
  for (const std::string& line : report.logged_errors) add("start_logs_error", line);
  for (const std::string& error : report.errors) add("start_fails", error);
}

}  // namespace kz::cmd
