// PeerProcess: the child process through which the tool talks to one host. It is ssh or, for a local host, the agent.
#pragma once
#include <memory>
#include <string>

#include "cmd/deploy/system/channel.h"
#include "cmd/deploy/system/subprocess.h"
#include "core/base/failure.h"

namespace kz::deploy {

// Only channel() is thread-safe.
class PeerProcess {
 public:
  // Connects the program's standard input and output to the channel, and captures its error output.
  static Fallible<std::unique_ptr<PeerProcess>> start(Program program);
  PeerProcess(Subprocess child, FileDescriptor input, FileDescriptor output, CapturedOutput captured);
  // Closes the process's input, and terminates it if it does not exit.
  ~PeerProcess();
  PeerProcess(const PeerProcess&) = delete;
  PeerProcess& operator=(const PeerProcess&) = delete;

  Channel& channel() { return channel_; }
  std::string error_output() const { return errors_.text(); }
  // After the channel has closed: waits briefly for the process, whose last words explain why, and then terminates it.
  void await_exit();
  void terminate() { process_.terminate(); }

 private:
  Subprocess process_;
  Channel channel_;
  CapturedOutput errors_;
};

}  // namespace kz::deploy
