#include "cmd/environment/dev_login.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/file_descriptor.h"
#include "core/base/log.h"
#include "core/text/host_port.h"
#include "core/text/properties.h"

namespace kz::cmd {
namespace {

constexpr size_t kDevLoginBytesMax = 8192;
constexpr int kDevLoginTimeoutMs = 2000;

// Returns a socket on which `call`, which is bind or connect, has succeeded, or none.
FileDescriptor dev_login_socket(int (*call)(int, const sockaddr*, socklen_t), const HostPort& broker) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  fmt::format_to_n(address.sun_path + 1, sizeof address.sun_path - 1, "kz-dev/{}/{}/{}", ::geteuid(), broker.port,
                   broker.host == "localhost" ? "127.0.0.1" : broker.host);
  FileDescriptor fd(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (fd && call(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return fd;
  return {};
}

// Abstract sockets have no permissions, so both sides check.
bool peer_is_same_user(int fd) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return ::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.uid == ::geteuid();
}

}  // namespace

DevLoginServer::DevLoginServer(const std::string& bootstrap_servers, const std::function<std::string()>& properties) {
  const auto send = [properties](int accepted, const net::Address&) {
    const FileDescriptor client(accepted);
    if (peer_is_same_user(client.get())) {
      const std::string text = properties();
      ::send(client.get(), text.data(), text.size(), MSG_NOSIGNAL);
    }
  };
  for (const HostPort& broker : parse_bootstrap(bootstrap_servers).servers) {
    if (FileDescriptor fd = dev_login_socket(::bind, broker)) {
      ::listen(fd.get(), SOMAXCONN);
      listeners_.emplace_back(reactor_, fd.release(), send).start();
    } else {
      log::Logger("kz").warn("Cannot offer the login of {} to the tools; they need --command-config", broker.text());
    }
  }
  reactor_.start_thread();
}

DevLoginServer::~DevLoginServer() {
  reactor_.stop();
  reactor_.join();
}

std::map<std::string, std::string> find_dev_login(const std::string& bootstrap_servers) {
  char text[kDevLoginBytesMax] = {};
  ssize_t size = 0;
  for (const HostPort& broker : parse_bootstrap(bootstrap_servers).servers) {
    const FileDescriptor fd = dev_login_socket(::connect, broker);
    if (!fd) return {};
    pollfd server{fd.get(), POLLIN, 0};
    const bool ready = peer_is_same_user(server.fd) && ::poll(&server, 1, kDevLoginTimeoutMs) == 1;
    size = ready ? ::recv(server.fd, text, sizeof text, 0) : 0;
    if (size <= 0) return {};
  }
  return to_map(parse_properties({text, static_cast<size_t>(size)}).value_or(std::vector<Property>()));
}

void add_dev_login(const std::string& bootstrap_servers, std::map<std::string, std::string>& properties) {
  if (properties.contains("security.protocol")) return;
  auto login = find_dev_login(bootstrap_servers);
  login.erase("bootstrap.servers");
  properties.merge(login);
}

std::string find_dev_brokers(const std::string& address) {
  return find_dev_login(address).try_emplace("bootstrap.servers", address).first->second;
}

}  // namespace kz::cmd
