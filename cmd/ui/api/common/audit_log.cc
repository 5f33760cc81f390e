#include "cmd/ui/api/common/audit_log.h"

#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "cmd/process/logging.h"
#include "core/base/log.h"
#include "core/text/escape.h"
#include "core/text/url_encoding.h"
#include "core/text/utf8.h"

namespace kz::cmd::ui {
namespace {

constexpr size_t kAuditedChangesMax = 100;
constexpr size_t kSharedBytesPerUserMax = size_t{1} << 20;

const log::Logger& audit_logger() {
  static const log::Logger logger("kz.ui.audit");
  return logger;
}

// The entry is one line of JSON, so that no name can forge another.
std::string audit_message(const AuditEntry& entry, std::string_view result) {
  json::array changes(entry.changes.begin(),
                      entry.changes.begin() + std::min(entry.changes.size(), kAuditedChangesMax));
  const json::object fields{{"user", json::value_from(entry.user)},
                            {"ip", entry.ip},
                            {"route", entry.route},
                            {"cluster", json::value_from(entry.cluster)},
                            {"action", entry.action},
                            {"result", result},
                            {"changes", std::move(changes)}};
  return "Audit: " + escape_controls(valid_utf8(json::serialize(fields)));
}

}  // namespace

Fallible<AuditLog> AuditLog::open(const std::optional<std::string>& path) {
  AuditLog out;
  if (!path) return out;
  out.file_ = std::make_unique<RollingFile>(*path, kAuditRollingPolicy);
  if (const std::error_code error = out.file_->open()) {
    return failure(fmt::format("cannot open the audit log '{}': {}", *path, error.message()),
                   "set audit-log to a writable file");
  }
  return out;
}

ApiResult<void> AuditLog::record_start(const AuditEntry& entry) {
  const std::error_code error = file_ ? append(entry, audit_message(entry, "started")) : std::error_code();
  if (!error) return {};
  return api_failure(ApiErrc::kAuditLogFailed,
                     "The change was not applied, because the console cannot write its audit log: " + error.message(),
                     "free disk space or repair the file that `audit-log` names, and try again");
}

void AuditLog::record(const AuditEntry& entry, std::string_view result) {
  const std::string message = audit_message(entry, result);
  if (file_) {
    (void)append(entry, message);
  } else {
    audit_logger().info("{}", message);
  }
}

std::error_code AuditLog::append(const AuditEntry& entry, const std::string& message) {
  const auto line = [](const std::string& text) { return fmt::format("{} INFO ui.audit: {}", log_timestamp(), text); };
  Writer& writer = writers_[entry.user];
  writer.shared_bytes += message.size();
  if (!writer.own_file && writer.shared_bytes > kSharedBytesPerUserMax) {
    const std::string path = file_->path() + (entry.user ? "-user-" + url_encode(*entry.user) : "-anonymous");
    writer.own_file = std::make_unique<RollingFile>(path, kAuditRollingPolicy);
    (void)file_->append(line("Further entries of this user are in " + path));
  }
  RollingFile& file = writer.own_file ? *writer.own_file : *file_;
  const std::error_code error = file.append(line(message));
  if (error) {
    audit_logger().error("Cannot write the audit log '{}': {}. Changes are rejected until it is writable. {}",
                         file.path(), error.message(), message);
  }
  return error;
}

}  // namespace kz::cmd::ui
