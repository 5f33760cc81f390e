// AuditLog records who changed what through the console.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <map>
#include "cmd/process/rolling_file.h"
#include "cmd/ui/api/common/api_error.h"
#include "core/base/failure.h"

namespace kz::cmd::ui {

// It must not contain secrets.
struct AuditEntry {
  std::optional<std::string> user{};
  std::string ip{};
  std::string_view route{};  // the pattern in the table of routes
  std::optional<std::string> cluster{};
  std::string action{};
  json::array changes{};
};

// The file rolls by size, so one user's lines could displace all others. Lines beyond a user's share of the file
// therefore go to FILE-user-NAME, or to FILE-anonymous for unauthenticated requests. Not thread-safe.
class AuditLog {
 public:
  // Without a path, the entries go to the process's log.
  static Fallible<AuditLog> open(const std::optional<std::string>& path);

  // Call this before a change is applied, and reject the change if it fails. It writes an entry with the result
  // "started" to the file, so that no change goes unrecorded if the disk fills up or the process is killed. Without a
  // file, it does nothing.
  ApiResult<void> record_start(const AuditEntry& entry);
  // `result` is the code of an error and never its message, in which a broker may repeat a secret. If the file cannot
  // be written, the entry goes to the process's log with the error.
  void record(const AuditEntry& entry, std::string_view result);

 private:
  std::error_code append(const AuditEntry& entry, const std::string& message);

  struct Writer {
    size_t shared_bytes = 0;  // written to file_ since the start
    std::unique_ptr<RollingFile> own_file;
  };
  std::unique_ptr<RollingFile> file_;
  std::map<std::optional<std::string>, Writer> writers_;
};

}  // namespace kz::cmd::ui
