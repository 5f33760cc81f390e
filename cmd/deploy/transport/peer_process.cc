#include "cmd/deploy/transport/peer_process.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

#include "cmd/deploy/system/files.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

struct SocketPair {
  FileDescriptor ours;
  FileDescriptor theirs;
};

// A socket, unlike a pipe, can be written to without the risk of SIGPIPE.
Fallible<SocketPair> make_socket_pair() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return file_failure("create", "a socket pair", errno);
  }
  return SocketPair{FileDescriptor(ends[0]), FileDescriptor(ends[1])};
}

}  // namespace

Fallible<std::unique_ptr<PeerProcess>> PeerProcess::start(Program program) {
  KZ_TRY(SocketPair requests, make_socket_pair());
  KZ_TRY(SocketPair responses, make_socket_pair());
  KZ_TRY(CapturedOutput captured, CapturedOutput::create());
  program.input = requests.theirs.get();
  program.output = responses.theirs.get();
  program.errors = captured.fd();
  KZ_TRY(const Subprocess child, Subprocess::start(program));
  return std::make_unique<PeerProcess>(child, std::move(responses.ours), std::move(requests.ours), std::move(captured));
}

PeerProcess::PeerProcess(Subprocess child, FileDescriptor input, FileDescriptor output, CapturedOutput captured)
    : process_(child), channel_(std::move(input), std::move(output)), errors_(std::move(captured)) {}

PeerProcess::~PeerProcess() {
  // An agent may first have to cancel the reassignments that it has started.
  constexpr std::chrono::seconds kExitTimeout{30};
  channel_.shut_down_output();
  if (!process_.wait(kExitTimeout)) process_.terminate();
}

void PeerProcess::await_exit() {
  if (!process_.wait(std::chrono::seconds(2))) process_.terminate();
}

}  // namespace kz::deploy
