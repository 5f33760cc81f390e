#include "cmd/dev/dev_control.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace kz::cmd {
namespace {

constexpr const char* kSocketName = "control";
constexpr size_t kRequestMax = 8192;
constexpr size_t kResponseMax = size_t{512} << 20;  // more than a full request log

// Calls bind or connect on the control socket. sun_path holds only 107 bytes, so a longer path is resolved through
// /proc.
int call_with_socket_address(int (*call)(int, const sockaddr*, socklen_t), int socket, const std::string& directory) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::string path = directory + "/" + kSocketName;
  FileDescriptor folder;
  if (path.size() >= sizeof address.sun_path) {
    folder = FileDescriptor(::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (!folder) return -1;
    path = "/proc/self/fd/" + std::to_string(folder.get()) + "/" + kSocketName;
  }
  std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
  return call(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address);
}

void send_all(int socket, std::string_view text) {
  while (!text.empty()) {
    const ssize_t sent = ::send(socket, text.data(), text.size(), MSG_NOSIGNAL);
    if (sent <= 0) return;  // the peer has disconnected
    text.remove_prefix(static_cast<size_t>(sent));
  }
}

// Reads up to, but not including, the delimiter `end`; without a delimiter, reads until the peer closes. Returns
// nullopt on an error, a timeout, a premature close or too much data.
std::optional<std::string> read_until(int socket, std::optional<char> end, size_t max) {
  std::string text;
  while (text.size() < max) {
    char buffer[4096];
    const ssize_t got = ::recv(socket, buffer, sizeof buffer, 0);
    if (got == 0 && !end) return text;
    if (got <= 0) return std::nullopt;
    text.append(buffer, static_cast<size_t>(got));
    if (end && text.contains(*end)) return text.substr(0, text.find(*end));
  }
  return std::nullopt;
}

}  // namespace

Result<std::unique_ptr<DevControl>> DevControl::listen(const std::string& directory, Handler handler) {
  FileDescriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!socket) return fail(Errc::kIo, "socket", errno);
  ::unlink((directory + "/" + kSocketName).c_str());
  // bind creates the file with the socket's mode, so other users never have access.
  if (::fchmod(socket.get(), S_IRUSR | S_IWUSR) != 0 ||
      call_with_socket_address(::bind, socket.get(), directory) != 0 || ::listen(socket.get(), SOMAXCONN) != 0) {
    return fail(Errc::kIo, "control", errno);
  }
  std::unique_ptr<DevControl> control(new DevControl(directory, std::move(socket), std::move(handler)));
  control->thread_ = std::thread([c = control.get()] { c->serve(); });
  return control;
}

DevControl::DevControl(std::string directory, FileDescriptor socket, Handler handler)
    : directory_(std::move(directory)), socket_(std::move(socket)), handler_(std::move(handler)) {}

DevControl::~DevControl() {
  ::shutdown(socket_.get(), SHUT_RDWR);  // makes accept() return
  if (thread_.joinable()) thread_.join();
  ::unlink((directory_ + "/" + kSocketName).c_str());
}

void DevControl::serve() {
  ::pthread_setname_np(::pthread_self(), "control");
  while (true) {
    const int client = ::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC);
    if (client >= 0) {
      handle_client(client);
      continue;
    }
    if (errno == EINVAL) return;
    // Out of file descriptors: back off and retry.
    if (errno == EMFILE || errno == ENFILE) ::poll(nullptr, 0, 100);
  }
}

void DevControl::handle_client(int client) {
  constexpr timeval kClientTimeout{.tv_sec = 1, .tv_usec = 0};  // for clients that connect but send nothing
  ::setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &kClientTimeout, sizeof kClientTimeout);
  ::setsockopt(client, SOL_SOCKET, SO_SNDTIMEO, &kClientTimeout, sizeof kClientTimeout);
  const auto respond = [client](const DevResponse& response) {
    send_all(client, response ? "+" + *response : "-" + response.error().text());
    FileDescriptor(client).reset();  // ends the response
  };
  const auto client_gone = [client] {
    pollfd hangup{client, 0, 0};  // POLLHUP is reported without being requested
    return ::poll(&hangup, 1, 0) > 0;
  };

  const auto line = read_until(client, '\n', kRequestMax);
  line ? handler_({*line, respond, client_gone}) : respond(failure("the request is incomplete or too long"));
}

std::optional<DevResponse> send_dev_request(const std::string& directory, const std::string& request) {
  const FileDescriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!socket) return failure(std::string("cannot create a socket: ") + std::strerror(errno));
  if (call_with_socket_address(::connect, socket.get(), directory) != 0) {
    const int error = errno;
    if (error == ENOENT || error == ECONNREFUSED || error == ENOTDIR) return std::nullopt;
    return failure(directory + "/" + kSocketName + ": " + std::strerror(error));
  }
  send_all(socket.get(), request + "\n");
  const auto response = read_until(socket.get(), std::nullopt, kResponseMax);
  if (!response || response->empty()) return failure("the kz dev on " + directory + " exited before it responded");
  if (response->front() == '+') return response->substr(1);
  return failure(response->substr(1));
}

}  // namespace kz::cmd
