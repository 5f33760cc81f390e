// The parts of `kz dev --ephemeral` that tie a cluster's life to the test that started it.
#pragma once
#include <string>

#include "core/base/failure.h"

namespace kz::dev {

// Starts a thread that calls request_stop() when standard input ends. The kernel closes the parent's end of a pipe
// however the parent exits. Call it after hold_stop_signals(). Fails if the input is a file, which would end at once.
Fallible<void> stop_when_input_closes();

// A private directory in $TMPDIR or /tmp. The destructor stops logging, and then deletes the whole directory.
class EphemeralDirectory {
 public:
  EphemeralDirectory() = default;
  ~EphemeralDirectory();
  EphemeralDirectory(const EphemeralDirectory&) = delete;
  EphemeralDirectory& operator=(const EphemeralDirectory&) = delete;

  // Call it at most once. Returns the absolute path.
  Fallible<std::string> create();

 private:
  std::string path_;
};

}  // namespace kz::dev
