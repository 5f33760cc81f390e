// Passes the client settings of `kz dev --secure` to the tools of the same user. Each broker address has a Unix socket
// in the abstract namespace. Unlike a file, it cannot outlive the cluster and mislead the clients of a later one.
#pragma once
#include <list>
#include <map>
#include <string>

#include "net/listener.h"

namespace kz::cmd {

// Serves the settings on a thread of its own while it exists.
class DevLoginServer {
 public:
  // `properties` is the text of a client's properties file.
  DevLoginServer(const std::string& bootstrap_servers, const std::string& properties);
  ~DevLoginServer();

 private:
  net::Reactor reactor_{"dev-login"};
  std::list<net::Listener> listeners_;
};

// Returns the client properties for these brokers. Empty unless all belong to a secure `kz dev` of this user.
std::map<std::string, std::string> find_dev_login(const std::string& bootstrap_servers);

}  // namespace kz::cmd
