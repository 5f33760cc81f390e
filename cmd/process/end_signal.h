// Records SIGINT, SIGTERM and SIGHUP for tools that poll for them in order to shut down cleanly.
#pragma once

namespace kz::cmd {

// Whether SIGHUP should stop this process. Like a JVM, it does not under nohup.
bool stops_on_hangup();
// Installs the handler. If `wake_fd` is an eventfd, the handler also writes to it, to wake a thread blocked in poll().
void catch_end_signals(int wake_fd = -1);
// The signal that was received, or 0.
int end_signal();
// Returns 128 plus the signal number if a signal was received, and `status` otherwise.
int status_at_end(int status);

}  // namespace kz::cmd
