// Passes the client settings of `kz dev` to the tools of the same user. Each broker address has a Unix socket
// in the abstract namespace. Unlike a file, it cannot outlive the cluster and mislead the clients of a later one.
#pragma once
#include <functional>
#include <list>
#include <map>
#include <string>

#include "net/listener.h"

namespace kz::cmd {

// Serves the settings on a thread of its own while it exists.
class DevLoginServer {
 public:
  // `properties` returns the text of a client's properties file. It runs on that thread, for each tool.
  DevLoginServer(const std::string& bootstrap_servers, const std::function<std::string()>& properties);
  ~DevLoginServer();

 private:
  net::Reactor reactor_{"dev-login"};
  std::list<net::Listener> listeners_;
};

// Returns the client properties for these brokers. Empty unless all belong to a `kz dev` of this user that offers any.
std::map<std::string, std::string> find_dev_login(const std::string& bootstrap_servers);
// Adds them to a client's properties, unless those already choose a protocol.
void add_dev_login(const std::string& bootstrap_servers, std::map<std::string, std::string>& properties);
// Returns the running brokers of the `kz dev` that has a broker at `address`, or else `address`.
std::string find_dev_brokers(const std::string& address);

}  // namespace kz::cmd
