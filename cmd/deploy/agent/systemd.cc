#include "cmd/deploy/agent/systemd.h"

#include <fmt/format.h>
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <sstream>
#include <utility>

#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/system/files.h"
#include "cmd/deploy/system/subprocess.h"
#include "core/base/result.h"
#include "core/text/number.h"
#include "storage/fs.h"

namespace kz::deploy {
namespace {

constexpr const char* kSystemUnitDirectory = "/etc/systemd/system";

using UnitProperties = std::map<std::string, std::string>;

// `names` is separated by commas.
Fallible<UnitProperties> unit_properties(const std::string& unit, const std::string& names) {
  KZ_TRY(const std::string output, systemctl({"show", "--property=" + names, "--", unit}));
  UnitProperties properties;
  std::istringstream lines(output);
  for (std::string name, value; std::getline(lines, name, '=') && std::getline(lines, value);) properties[name] = value;
  return properties;
}

struct UnitStatus {
  ServiceState state{};
  bool restart_pending = false;
};

// A unit that does not exist is stopped. `pid` is its main process, and `detail` its status text or its result.
Fallible<UnitStatus> query_unit(const std::string& unit) {
  KZ_TRY(UnitProperties shown,
         unit_properties(unit, "ActiveState,SubState,MainPID,Job,StatusText,Result,ExecMainStatus"));
  const std::string& active = shown["ActiveState"];
  const bool has_job = leading_integer<int64_t>(shown["Job"]).value_or(0) != 0;
  UnitStatus status{.restart_pending = shown["SubState"].contains("auto-restart")};
  ServiceState& state = status.state;
  state.pid = leading_integer<int32_t>(shown["MainPID"]).value_or(0);
  state.detail = shown["StatusText"];
  if (status.restart_pending || ((active == "inactive" || active == "failed") && !has_job)) {
    state.phase = ServicePhase::kStopped;
    const std::string& result = shown["Result"];
    if (result == "exit-code" || result == "signal" || result == "core-dump") {
      state.detail = fmt::format("{} {}", result == "exit-code" ? "exit status" : "signal", shown["ExecMainStatus"]);
    } else {
      state.detail = result == "success" ? "" : result;
    }
  } else if (active == "deactivating") {
    state.phase = ServicePhase::kStopping;
  } else {
    state.phase = active == "active" || active == "reloading" ? ServicePhase::kRunning : ServicePhase::kStarting;
  }
  return status;
}

Fallible<void> start_unit(const std::string& unit) {
  // `start` alone would wait for the timer of a pending automatic restart.
  KZ_TRY(const UnitStatus status, query_unit(unit));
  if (status.restart_pending) KZ_RETURN_IF_ERROR(systemctl({"stop", "--", unit}));
  KZ_RETURN_IF_ERROR(systemctl({"start", "--no-block", "--", unit}));
  return {};
}

Fallible<void> stop_unit(const std::string& unit, bool kill) {
  KZ_TRY(const UnitStatus status, query_unit(unit));
  if (status.state.phase == ServicePhase::kStopped && !status.restart_pending) return {};
  if (const auto process = identify_process(status.state.pid); process && kill) {
    KZ_RETURN_IF_ERROR(signal_process(*process, SIGKILL));
  }
  KZ_RETURN_IF_ERROR(systemctl({"stop", "--no-block", "--", unit}));
  return {};
}

Fallible<LogChunk> read_journal(const std::string& unit, int32_t line_count, const std::string& cursor) {
  // journald may not yet have written the last words of a server that has just exited.
  if (cursor.empty()) (void)run_program(Program{.argv = {"journalctl", "--sync"}}, std::chrono::seconds(5));
  KZ_TRY(std::string text,
         run_checked({"journalctl", "--unit=" + unit, "--output=cat", "--quiet", "--no-pager", "--show-cursor",
                      cursor.empty() ? fmt::format("--lines={}", line_count) : "--after-cursor=" + cursor}));
  constexpr std::string_view kCursorPrefix = "-- cursor: ";
  LogChunk chunk{.cursor = cursor};
  if (const size_t at = text.rfind(kCursorPrefix); at != std::string::npos) {
    const size_t from = at + kCursorPrefix.size();
    if (at > 0 || cursor.empty()) chunk.cursor = text.substr(from, text.find('\n', from) - from);
    text.resize(at);
  }
  chunk.text = std::move(text);
  return chunk;
}

class SystemdService final : public Service {
 public:
  SystemdService(const LocalServer& server, const Release& release)
      : unit_(unit_name(server.cluster, server.host, server.role)),
        path_(unit_path(server)),
        text_(release.unit),
        own_(check_unit_is_own(server)) {}

  std::string name() const override { return unit_; }

  Fallible<ServiceState> state() override {
    if (!own_) return ServiceState{};
    KZ_TRY(UnitStatus status, query_unit(unit_));
    ServiceState& current = status.state;
    // ZooKeeper delays its readiness notification in the hope of a quorum, which may need servers that start later.
    if (current.phase == ServicePhase::kStarting && current.detail.starts_with("Waiting for a quorum")) {
      current.phase = ServicePhase::kRunning;
    }
    return current;
  }

  Fallible<void> enable() override {
    KZ_RETURN_IF_ERROR(own_);
    KZ_RETURN_IF_ERROR(replace_link(path_, ""));  // the server may already be stopped, so a link must not be an error
    KZ_TRY(const bool written, write_text(path_, text_));
    if (!written) {
      KZ_TRY(UnitProperties shown, unit_properties(unit_, "UnitFileState,NeedDaemonReload,LoadState"));
      if (shown["UnitFileState"] == "enabled" && shown["NeedDaemonReload"] == "no" && shown["LoadState"] == "loaded") {
        return {};
      }
    }
    KZ_RETURN_IF_ERROR(systemctl({"enable", "--", unit_}));  // also reloads the units
    (void)storage::posix_fs().sync_directory(std::string(kSystemUnitDirectory) + "/multi-user.target.wants");
    return {};
  }

  Fallible<void> disable() override {
    if (!own_ || !path_exists(path_)) return {};
    KZ_TRY(UnitProperties shown, unit_properties(unit_, "UnitFileState"));
    if (shown["UnitFileState"] != "disabled") KZ_RETURN_IF_ERROR(systemctl({"disable", "--", unit_}));
    return {};
  }

  Fallible<void> start() override { return start_unit(unit_); }
  Fallible<void> stop(bool kill) override { return own_ ? stop_unit(unit_, kill) : Fallible<void>(); }

  Fallible<LogChunk> read_log(int32_t line_count, const std::string& cursor) override {
    return read_journal(unit_, line_count, cursor);
  }

 private:
  const std::string unit_;
  const std::string path_;
  const std::string text_;
  const Fallible<void> own_;  // the unit of another installation counts as stopped, and is never touched
};

}  // namespace

// Source: sd_booted(3).
bool systemd_is_running() { return path_exists("/run/systemd/system"); }

Fallible<std::string> systemctl(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), {"systemctl", "--no-ask-password"});
  return run_checked(std::move(arguments));
}

std::string unit_path(const LocalServer& server) {
  return fmt::format("{}/{}", kSystemUnitDirectory, unit_name(server.cluster, server.host, server.role));
}

Fallible<void> check_unit_is_own(const LocalServer& server) {
  const std::string text = read_text(unit_path(server)).value_or("");
  const std::string directory = role_dir(server.host, server.role);
  // The working directory still shows the installation if an operator has put the command into a script.
  const auto follows = [&](char separator) { return text.contains(separator + directory + "/"); };
  if (!text.contains("ExecStart=") || text.contains("=" + directory + "\n") ||
      std::ranges::any_of(std::string_view("= \""), follows))
    return {};
  return failure(fmt::format("{} does not run the server in {}", unit_path(server), server.host.install_dir),
                 "if it belongs to another cluster, give this one another name; otherwise stop and delete that unit");
}

std::unique_ptr<Service> make_systemd_service(const LocalServer& server, const Release& release) {
  return std::make_unique<SystemdService>(server, release);
}

}  // namespace kz::deploy
