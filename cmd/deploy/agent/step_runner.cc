#include "cmd/deploy/agent/step_runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <sstream>
#include <thread>
#include <utility>
#include <vector>

#include "cmd/deploy/agent/release_store.h"
#include "cmd/deploy/agent/systemd.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

// How long a server that hangs during startup may ignore SIGTERM without making progress.
constexpr std::chrono::milliseconds kHungServerExitTimeout{30'000};

// Log recovery and the final flush of a large log print nothing for a long time, but they read and write.
int64_t megabytes_transferred(int32_t pid) {
  std::istringstream counters(read_text(fmt::format("/proc/{}/io", pid)).value_or(""));
  int64_t bytes = 0;
  std::string name;
  for (int64_t value = 0; counters >> name >> value;) {
    if (name == "rchar:" || name == "read_bytes:" || name == "write_bytes:") bytes = std::max(bytes, value);
  }
  return bytes >> 20;
}

class StepRunner {
 public:
  StepRunner(const LocalServer& local, const BeginStep& step, const std::function<void(const std::string&)>& report)
      : server_(local), request_(step), on_progress_(report), store_(local) {}

  StepStatus run() {
    if (const Fallible<void> result = perform(); !result) {
      status_.error = result.error().what() + status_.error;
    }
    return status_;
  }

 private:
  using Clock = std::chrono::steady_clock;

  Fallible<void> perform() {
    status_.put_back = true;  // until the first change
    services_ = store_.services();
    KZ_TRY(const std::optional<RunningServer> running, find_settled_server());
    was_running_ = running && running->state.phase != ServicePhase::kStopping;
    keeps_process_ = request_.action == StepAction::kSelect || (request_.action == StepAction::kStart && was_running_);
    const Selection before = store_.selection();
    KZ_TRY(const Selection next, store_.next_selection(request_));
    // These writes come before the stop, so that a full disk leaves the server running.
    if (next != before) {
      if (running) KZ_RETURN_IF_ERROR(store_.record_started(*running));
      KZ_RETURN_IF_ERROR(store_.prepare(before, next));
    }
    status_.put_back = false;
    if (!keeps_process_) KZ_RETURN_IF_ERROR(stop_all(request_.kill));
    if (request_.action == StepAction::kStop && next == before) return {};

    if (next != before && request_.history != History::kPutBack) {
      start_timeout_ = std::chrono::milliseconds(request_.stall_timeout_ms);
    }
    const Fallible<void> switched = switch_to(next, !keeps_process_ && request_.action != StepAction::kStop);
    // If there is no earlier release to return to, leave the service manager's automatic restarts enabled.
    if (switched || (next == before && was_running_)) return switched;
    const Fallible<void> restored = put_back(before);
    status_.put_back = restored.has_value();
    if (!restored) status_.error = "; putting the earlier release back also failed: " + restored.error().what();
    return switched;
  }

  // Waits for a server that is starting, because a restart would throw away its log recovery.
  Fallible<std::optional<RunningServer>> find_settled_server() {
    KZ_TRY(std::optional<RunningServer> running, store_.find_running(services_));
    const bool waits = !request_.kill && request_.action != StepAction::kStop;
    if (!waits || !running || running->state.phase != ServicePhase::kStarting) return running;
    for (const KnownService& known : services_) {
      KZ_RETURN_IF_ERROR(poll(*known.service, "waiting for an earlier start",
                              [](const ServiceState& state) { return state.phase != ServicePhase::kStarting; }));
    }
    return store_.find_running(services_);
  }

  // Includes the services that are stopped, because one that has failed may be about to restart.
  Fallible<void> stop_all(bool kill) {
    for (const KnownService& known : services_) {
      KZ_RETURN_IF_ERROR(known.service->stop(kill));
      KZ_RETURN_IF_ERROR(poll(*known.service, "stopping",
                              [](const ServiceState& state) { return state.phase == ServicePhase::kStopped; }));
    }
    return {};
  }

  // The new service is enabled before the commit, so that the server starts after a crash of the host at any point.
  Fallible<void> switch_to(const Selection& selection, bool starts) {
    Service* selected = nullptr;
    if (std::optional<Release> release = store_.load(selection.links.current)) {
      // A unit that was edited by hand is replaced only for a new release, for which the operator has agreed to that.
      const std::string edited = setting_value(store_.edited_files(), unit_path(server_)).value_or("");
      if (request_.release_id.empty() && !edited.empty()) release->unit = edited;
      std::unique_ptr<Service> service = make_service(server_, *release);
      selected = service.get();
      std::erase_if(services_, [&](const KnownService& known) { return known.service->name() == selected->name(); });
      services_.push_back(KnownService{.release = std::move(*release), .service = std::move(service)});
      KZ_RETURN_IF_ERROR(selected->enable());
    }
    KZ_RETURN_IF_ERROR(store_.commit(selection));
    KZ_RETURN_IF_ERROR(disable_all_but(selected));
    return starts && selected != nullptr ? start(*selected) : Fallible<void>();
  }

  Fallible<void> disable_all_but(const Service* selected) {
    for (const KnownService& known : services_) {
      if (known.service.get() != selected) KZ_RETURN_IF_ERROR(known.service->disable());
    }
    return {};
  }

  Fallible<void> start(Service& service) {
    KZ_RETURN_IF_ERROR(service.start());
    // A second process means that the first has failed, and that the service manager has restarted it.
    int32_t first_pid = 0;
    const auto is_restarted = [&first_pid](const ServiceState& state) {
      if (first_pid == 0) first_pid = state.pid;
      return state.pid != 0 && state.pid != first_pid;
    };
    bool hangs = false;
    const auto is_over = [&](const ServiceState& state) {
      if (is_restarted(state) || state.phase == ServicePhase::kRunning || state.phase == ServicePhase::kStopped)
        return true;
      hangs = start_timeout_.count() > 0 && is_stalled_for(start_timeout_);
      return hangs;
    };
    KZ_TRY(const ServiceState last, poll(service, "starting", is_over));
    if (last.phase == ServicePhase::kRunning && !is_restarted(last)) return {};
    if (status_.log_tail.empty()) status_.log_tail = log_tail(service);
    if (hangs) {
      std::string message = fmt::format("no progress for {} s: {}", start_timeout_.count() / 1000, progress_);
      KZ_RETURN_IF_ERROR(stop_hung_server(service));
      return failure(std::move(message));
    }
    const bool has_reason = last.phase == ServicePhase::kStopped && !last.detail.empty();
    return failure(fmt::format("the server exited during startup{}", has_reason ? " (" + last.detail + ")" : ""));
  }

  // The server has never become ready, so SIGKILL interrupts no client.
  Fallible<void> stop_hung_server(Service& service) {
    const auto is_over = [this](const ServiceState& state) {
      return state.phase == ServicePhase::kStopped || is_stalled_for(std::min(start_timeout_, kHungServerExitTimeout));
    };
    KZ_RETURN_IF_ERROR(service.stop(false));
    KZ_TRY(const ServiceState last, poll(service, "stopping the server, which hangs", is_over));
    return last.phase == ServicePhase::kStopped ? Fallible<void>() : service.stop(true);
  }

  bool is_stalled_for(std::chrono::milliseconds duration) const { return Clock::now() - last_progress_ >= duration; }

  Fallible<void> put_back(const Selection& before) {
    start_timeout_ = {};
    activity_prefix_ = "putting the earlier release back: ";
    if (!keeps_process_) KZ_RETURN_IF_ERROR(stop_all(false));
    return switch_to(before, !keeps_process_ && was_running_);
  }

  static std::string log_tail(Service& service) {
    constexpr int32_t kLineCount = 40;
    constexpr size_t kBytesMax = 16384;  // fits the space preallocated for step.json
    const std::string text = service.read_log(kLineCount, "").value_or(LogChunk()).text;
    return text.size() <= kBytesMax ? text : text.substr(text.find('\n', text.size() - kBytesMax) + 1);
  }

  // Returns the first state that satisfies the condition. A service manager that is busy or being upgraded may fail to
  // respond for a while, which must not leave the server stopped.
  Fallible<ServiceState> poll(Service& service, const char* activity,
                              const std::function<bool(const ServiceState&)>& is_done) {
    const Clock::time_point started = Clock::now();
    last_progress_ = started;
    Clock::time_point last_response = started;
    while (true) {
      Fallible<ServiceState> state = service.state();
      if (state ? is_done(*state) : Clock::now() - last_response > std::chrono::minutes(1)) return state;
      if (state) {
        last_response = Clock::now();
        report_progress(activity, *state);
      }
      std::this_thread::sleep_for(std::clamp<Clock::duration>(
          (Clock::now() - started) / 8, std::chrono::milliseconds(20), std::chrono::milliseconds(500)));
    }
  }

  void report_progress(const char* activity, const ServiceState& state) {
    std::string text = activity_prefix_ + activity;
    if (state.phase == ServicePhase::kStarting && !state.detail.empty()) text += ": " + state.detail;
    if (const int64_t megabytes = megabytes_transferred(state.pid); megabytes > 0) {
      text += fmt::format(" ({} MB of I/O)", megabytes);
    }
    if (text == progress_) return;
    on_progress_(text);
    last_progress_ = Clock::now();
    progress_ = std::move(text);
  }

  const LocalServer& server_;
  const BeginStep& request_;
  const std::function<void(const std::string&)>& on_progress_;
  const ReleaseStore store_;
  std::vector<KnownService> services_;
  bool was_running_ = false;
  bool keeps_process_ = false;  // the step neither stops nor starts the server
  std::string activity_prefix_;
  std::string progress_;
  Clock::time_point last_progress_;
  std::chrono::milliseconds start_timeout_{};  // zero unless there is an earlier release to return to
  StepStatus status_;
};

}  // namespace

StepStatus perform_step(const LocalServer& server, const BeginStep& request,
                        const std::function<void(const std::string&)>& on_progress) {
  return StepRunner(server, request, on_progress).run();
}

}  // namespace kz::deploy
