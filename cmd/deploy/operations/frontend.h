// Frontend: the clock, the output and the questions of the operations.
#pragma once
#include <cstdint>
#include <string>

#include "core/base/failure.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// Thread-safe, except for confirm().
class Frontend {
 public:
  virtual ~Frontend() = default;

  virtual int64_t monotonic_ms() = 0;
  virtual int64_t unix_ms() = 0;
  virtual void sleep(int64_t duration_ms) = 0;
  // Until this is called, Ctrl-C ends the process at once.
  virtual void defer_interrupts() {}
  // Whether the operator pressed Ctrl-C. An operation then ends as soon as no server is stopped.
  virtual bool interrupted() = 0;

  // Says what the operation is waiting for. The next output replaces it on a terminal; a log gets it now and then.
  virtual void progress(const std::string& line) = 0;
  // Reports a step that has completed.
  virtual void completed(const std::string& line) = 0;
  // Prints lines as they are, such as a plan. The last line break is optional.
  virtual void print(const std::string& text) = 0;
  virtual void print_findings(const Findings& findings) = 0;
  // Asks a question such as "Restart 3 servers?". Fails if the operator declines, or cannot be asked and gave no --yes.
  // If `required_reply` is not empty, the operator must type it instead of "yes".
  virtual Fallible<void> confirm(const std::string& question, const std::string& required_reply) = 0;
};

// Fails with kInterrupted after Ctrl-C.
inline Fallible<void> check_interrupt(Frontend& frontend) {
  if (!frontend.interrupted()) return {};
  return failure("interrupted", "run the same command again to continue", Errc::kCancelled);
}

}  // namespace kz::deploy
