// Waits for a condition for as long as there is progress toward it.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "cmd/deploy/operations/frontend.h"

namespace kz::deploy {

inline constexpr int64_t kDefaultStallTimeoutMs = 300'000;

struct Poll {
  bool done = false;
  int64_t remaining = 0;  // has no unit; each new low is progress
  std::string summary{};  // what waits for whom
};

struct WaitOptions {
  int64_t stall_timeout_ms = kDefaultStallTimeoutMs;
  bool interruptible = true;  // Ctrl-C ends the wait; must be false while a server is not back yet
  bool poll_blocks = false;   // the poll itself waits, so no pause follows it
  std::string remedy{};       // for a stall
};

// Polls, at first every few milliseconds, and shows each summary as progress. A poll that fails with kUnavailable is
// repeated, and any other failure ends the wait. A stall fails with the last summary.
Fallible<void> wait_until(Frontend& frontend, const WaitOptions& options, const std::function<Fallible<Poll>()>& poll);

// Repeats a request while it fails with kUnavailable, and returns its response.
template <class Function>
auto retry_while_unavailable(Frontend& frontend, const WaitOptions& options, Function request) -> decltype(request()) {
  std::optional<decltype(request())> response;
  const Fallible<void> waited = wait_until(frontend, options, [&]() -> Fallible<Poll> {
    response = request();
    if (!*response) return std::unexpected(response->error());
    return Poll{.done = true};
  });
  if (!waited) return std::unexpected(waited.error());
  return std::move(*response);
}

// Such as "1.2 s".
std::string seconds_text(int64_t duration_ms);
// Such as "1 broker" or "3 brokers".
std::string count_text(int64_t count, const std::string& noun);

}  // namespace kz::deploy
