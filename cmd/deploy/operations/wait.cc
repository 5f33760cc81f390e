#include "cmd/deploy/operations/wait.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "core/base/result.h"

namespace kz::deploy {
namespace {

// The pause between two polls is a tenth of the time waited so far, within these limits.
constexpr int64_t kPollPauseMinMs = 20;
constexpr int64_t kPollPauseMaxMs = 500;

}  // namespace

Fallible<void> wait_until(Frontend& frontend, const WaitOptions& options, const std::function<Fallible<Poll>()>& poll) {
  constexpr int64_t kUnknown = std::numeric_limits<int64_t>::max();
  const int64_t started_ms = frontend.monotonic_ms();
  int64_t progress_ms = started_ms;
  int64_t lowest = kUnknown;
  while (true) {
    if (options.interruptible) KZ_RETURN_IF_ERROR(check_interrupt(frontend));
    Fallible<Poll> state = poll();
    if (!state && state.error().code == Errc::kUnavailable) state = Poll{false, kUnknown, state.error().what()};
    KZ_RETURN_IF_ERROR(state);
    if (state->done) return {};

    const int64_t now_ms = frontend.monotonic_ms();
    if (state->remaining < lowest) {
      lowest = state->remaining;
      progress_ms = now_ms;
    }
    if (now_ms - progress_ms >= options.stall_timeout_ms) {
      return failure(fmt::format("no progress for {} s: {}", options.stall_timeout_ms / 1000, state->summary),
                     options.remedy);
    }
    frontend.progress(state->summary);
    if (!options.poll_blocks) frontend.sleep(std::clamp((now_ms - started_ms) / 10, kPollPauseMinMs, kPollPauseMaxMs));
  }
}

std::string seconds_text(int64_t duration_ms) {
  return fmt::format("{:.1f} s", static_cast<double>(duration_ms) / 1000);
}

std::string count_text(int64_t count, const std::string& noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

}  // namespace kz::deploy
