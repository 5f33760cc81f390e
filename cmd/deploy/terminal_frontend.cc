#include "cmd/deploy/terminal_frontend.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <thread>

#include "cmd/process/end_signal.h"
#include "cmd/process/wall_clock.h"
#include "cmd/terminal/rows.h"
#include "cmd/terminal/screen.h"
#include "cmd/tool/command_context.h"
#include "core/base/result.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

// A log gets a progress line only if a step takes a while, and then not too many.
constexpr int64_t kFirstLoggedProgressMs = 3000;
constexpr int64_t kLoggedProgressIntervalMs = 10'000;
constexpr int kReplyPollMs = 100;

// Polls, because the signal of Ctrl-C may go to another thread and then does not interrupt a read.
std::string read_reply_line() {
  std::string reply;
  while (cmd::end_signal() == 0) {
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (::poll(&input, 1, kReplyPollMs) <= 0) continue;
    char next = 0;
    if (::read(STDIN_FILENO, &next, 1) != 1 || next == '\n') break;
    reply += next;
  }
  return reply;
}

}  // namespace

TerminalFrontend::TerminalFrontend(int fd, bool assume_yes)
    : out_(fd),
      terminal_(fd == STDOUT_FILENO && ::isatty(fd) != 0),
      color_(fd == STDOUT_FILENO && cmd::use_color(fd)),
      assume_yes_(assume_yes),
      next_logged_progress_ms_(monotonic_ms() + kFirstLoggedProgressMs) {}

int64_t TerminalFrontend::monotonic_ms() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(steady_clock::now().time_since_epoch()).count();
}

int64_t TerminalFrontend::unix_ms() { return wall_ms(); }

void TerminalFrontend::sleep(int64_t duration_ms) {
  std::this_thread::sleep_for(std::chrono::milliseconds(duration_ms));
}

void TerminalFrontend::defer_interrupts() {
  cmd::catch_end_signals();
  std::signal(SIGPIPE, SIG_IGN);  // a closed pipe must not end a run either
}

bool TerminalFrontend::interrupted() { return cmd::end_signal() != 0; }

void TerminalFrontend::begin_line() {
  if (progress_shown_) out_.put_verbatim("\r\x1b[K");
  progress_shown_ = false;
  next_logged_progress_ms_ = monotonic_ms() + kFirstLoggedProgressMs;
}

void TerminalFrontend::announce_interrupt() {
  if (interrupt_announced_ || !interrupted()) return;
  interrupt_announced_ = true;
  std::signal(SIGINT, SIG_DFL);
  begin_line();
  out_.line("Interrupted; finishing the current step. Press Ctrl-C again to exit at once.");
  out_.flush();
}

void TerminalFrontend::clear_progress() {
  const std::lock_guard lock(mutex_);
  begin_line();
  out_.flush();
}

void TerminalFrontend::progress(const std::string& line) {
  const std::lock_guard lock(mutex_);
  announce_interrupt();
  const std::string text = "... " + line.substr(0, line.find('\n'));
  if (terminal_) {
    begin_line();
    out_.put(text.substr(0, cmd::window_size().columns - 1));
    progress_shown_ = true;
  } else if (monotonic_ms() >= next_logged_progress_ms_) {
    out_.line(text);
    next_logged_progress_ms_ = monotonic_ms() + kLoggedProgressIntervalMs;
  }
  out_.flush();
}

void TerminalFrontend::completed(const std::string& line) {
  const std::lock_guard lock(mutex_);
  begin_line();
  if (color_) cmd::put_toned(out_, cmd::Tone::kGood, "✓ ");
  out_.line(line);
  out_.flush();
}

void TerminalFrontend::print(const std::string& text) {
  const std::lock_guard lock(mutex_);
  begin_line();
  out_.put(text);
  if (!text.empty() && !text.ends_with('\n')) out_.put("\n");
  out_.flush();
}

void TerminalFrontend::print_findings(const Findings& findings) {
  const std::lock_guard lock(mutex_);
  begin_line();
  for (const Finding& finding : findings) {
    const bool toned = color_ && finding.level != Level::kNote;
    const cmd::Tone tone = finding.level == Level::kProblem ? cmd::Tone::kBad : cmd::Tone::kWarning;
    cmd::put_toned(out_, toned ? tone : cmd::Tone::kPlain, level_name(finding.level));
    out_.line("  " + (finding.where.empty() ? "" : finding.where + ": ") + finding.message());
    if (const std::string remedy = finding.remedy(); !remedy.empty()) out_.line("         " + remedy);
  }
  out_.flush();
}

Fallible<void> TerminalFrontend::confirm(const std::string& question, const std::string& required_reply) {
  if (assume_yes_) return {};
  clear_progress();
  if (::isatty(STDIN_FILENO) == 0 || ::isatty(STDERR_FILENO) == 0) {
    return failure(fmt::format("cannot ask \"{}\" without a terminal", question), "add --yes to confirm");
  }
  const std::string prompt =
      required_reply.empty() ? " [y/N] " : fmt::format(" Type \"{}\" to confirm: ", required_reply);
  std::fputs((question + prompt).c_str(), stderr);
  std::fflush(stderr);
  const std::string reply(trim(read_reply_line()));
  if (interrupted()) std::fputs("\n", stderr);
  KZ_RETURN_IF_ERROR(check_interrupt(*this));
  if (required_reply.empty() ? cmd::is_affirmative(reply) : reply == required_reply) return {};
  return failure("not confirmed");
}

}  // namespace kz::deploy
