// The Frontend of the command line, for a terminal or a log.
#pragma once
#include <cstdint>
#include <mutex>
#include <string>

#include "cmd/deploy/operations/frontend.h"
#include "cmd/terminal/output.h"

namespace kz::deploy {

class TerminalFrontend final : public Frontend {
 public:
  // Writes to the file descriptor, and asks on standard error. With assume_yes it never asks.
  TerminalFrontend(int fd, bool assume_yes);
  ~TerminalFrontend() override { clear_progress(); }

  int64_t monotonic_ms() override;
  int64_t unix_ms() override;
  void sleep(int64_t duration_ms) override;
  void defer_interrupts() override;
  bool interrupted() override;

  void progress(const std::string& line) override;
  void completed(const std::string& line) override;
  void print(const std::string& text) override;
  void print_findings(const Findings& findings) override;
  Fallible<void> confirm(const std::string& question, const std::string& required_reply) override;

  // Call it before writing to the terminal in another way.
  void clear_progress();

 private:
  // These require mutex_.
  void begin_line();
  void announce_interrupt();

  std::mutex mutex_;
  cmd::Output out_;
  const bool terminal_;
  const bool color_;
  const bool assume_yes_;
  bool progress_shown_ = false;
  bool interrupt_announced_ = false;
  int64_t next_logged_progress_ms_ = 0;
};

}  // namespace kz::deploy
