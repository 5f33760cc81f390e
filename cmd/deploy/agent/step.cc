#include "cmd/deploy/agent/step.h"

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "cmd/deploy/agent/release_store.h"
#include "cmd/deploy/agent/step_runner.h"
#include "cmd/deploy/agent/systemd.h"
#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/system/files.h"
#include "cmd/deploy/system/record_file.h"
#include "cmd/deploy/system/subprocess.h"
#include "core/base/result.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr std::chrono::milliseconds kStepRecordPollInterval{10};

struct StepRecord {
  LocalServer server{};
  BeginStep request{};
  ProcessIdentity process{};  // the pid is 0 until a process has claimed the step
  StepStatus status{};

  bool is_running() const { return status.running && is_alive(process); }
};
BOOST_DESCRIBE_STRUCT(StepRecord, (), (server, request, process, status))

std::string step_record_path(const LocalServer& server) { return role_dir(server.host, server.role) + "/step.json"; }

// Starts a process, and waits until it has claimed the step.
Fallible<void> launch_step(std::vector<std::string> argv, const std::string& path) {
  KZ_TRY(const CapturedOutput errors, CapturedOutput::create());
  KZ_TRY(Subprocess process,
         Subprocess::start(Program{
             .argv = std::move(argv), .directory = "/", .attachment = Attachment::kOwnSession, .errors = errors.fd()}));
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (true) {
    const bool expired = std::chrono::steady_clock::now() > deadline;
    if (expired) process.terminate();
    const bool exited = process.wait(std::chrono::milliseconds(3)).has_value();
    const auto record = RecordFile::read_existing<StepRecord>(path);
    if (record && record->process.pid != 0) return {};
    if (exited || expired) return failure(fmt::format("cannot start the step: {}", trim(errors.text())));
  }
}

}  // namespace

Fallible<void> begin_step(const LocalServer& server, const BeginStep& request) {
  const ReleaseStore store(server);
  KZ_TRY(const Selection next, store.next_selection(request));
  if (!store.load(next.links.current) && request.action != StepAction::kStop && request.history != History::kPutBack) {
    return failure(fmt::format("the {} is not installed", role_name(server.role)), "run `kz deploy apply`");
  }
  const std::string path = step_record_path(server);
  KZ_RETURN_IF_ERROR(make_directory(role_dir(server.host, server.role)));
  {
    KZ_TRY(RecordFile file, RecordFile::open(path));
    if (const auto last = file.read<StepRecord>(); last && last->is_running()) {
      if (!request.kill) {
        return failure(
            fmt::format("the last step of the {} is still running: {}", role_name(server.role), last->status.progress),
            "wait for it and run the command again. If the server hangs, add --kill");
      }
      KZ_RETURN_IF_ERROR(signal_process(last->process, SIGKILL));
    }
    KZ_RETURN_IF_ERROR(file.write(StepRecord{.server = server, .request = request, .status = {.running = true}}));
  }
  std::vector<std::string> argv{own_executable(), "deploy", "agent", "step", path};
  // A new session is not enough if logind kills all processes of a login when it ends (KillUserProcesses).
  if (systemd_is_running() && ::geteuid() == 0) {
    std::vector<std::string> in_scope{"systemd-run", "--scope", "--quiet", "--description=kz deploy step", "--"};
    in_scope.insert(in_scope.end(), argv.begin(), argv.end());
    if (launch_step(std::move(in_scope), path)) return {};
  }
  return launch_step(std::move(argv), path);
}

StepStatus await_step(const LocalServer& server, std::chrono::milliseconds timeout) {
  const std::string path = step_record_path(server);
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  auto record = RecordFile::read_existing<StepRecord>(path);
  if (!record) return {};
  // The process exits right after its last status.
  bool alive = false;
  while ((alive = record->is_running()) && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(kStepRecordPollInterval);
  }
  StepStatus status = RecordFile::read_existing<StepRecord>(path).value_or(*record).status;
  if (status.running && !alive) {
    status.running = false;
    status.error = "the step was interrupted by a signal or a reboot";
  }
  return status;
}

bool is_step_running(const LocalServer& server) {
  const auto record = RecordFile::read_existing<StepRecord>(step_record_path(server));
  return record && record->is_running();
}

int run_step(const std::string& path) {
  std::signal(SIGHUP, SIG_IGN);
  StepRecord record;
  const auto claim = [&]() -> Fallible<void> {
    if (!path_exists(path)) return failure(path + " does not exist");
    KZ_TRY(RecordFile file, RecordFile::open(path));
    std::optional<StepRecord> pending = file.read<StepRecord>();
    if (!pending || pending->process.pid != 0) return failure(path + " has no pending step");
    record = std::move(*pending);
    record.process = identify_process(::getpid()).value_or(ProcessIdentity());
    return file.write(record);
  };
  if (const Fallible<void> claimed = claim(); !claimed) {
    fmt::print(stderr, "kz deploy agent: {}\n", claimed.error().what());
    return 1;
  }
  // The step continues even if nobody can learn its status.
  const auto publish = [&](StepStatus status) {
    record.status = std::move(status);
    if (Fallible<RecordFile> file = RecordFile::open(path)) (void)file->write(record);
  };
  publish(perform_step(record.server, record.request,
                       [&publish](const std::string& text) { publish({.running = true, .progress = text}); }));
  return 0;
}

}  // namespace kz::deploy
