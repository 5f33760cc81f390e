// MetricsServer: what monitors read of a broker over HTTP, where kz.metrics.port says:
//   /metrics  for Prometheus
//   /live     200, or 503 when a thread that clients or the cluster need has been stuck for long: start it anew
//   /ready    200 when the broker is registered and all its partitions are loaded, else 503 and what is missing
// They are there from the start to the end of the process, on a thread of their own: no client waits for a page.
// Thread rule: calls come from the thread that starts and stops the broker.
#pragma once
#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "cmd/server/kafka/broker_peers.h"
#include "core/broker/cluster_member.h"
#include "core/broker/service.h"
#include "net/kafka/socket_server.h"
#include "net/reactor.h"
#include "storage/disk_pool.h"
#include "storage/fs.h"

namespace kz::server {

class MetricsServer {
 public:
  // port 0: any free one. The error is one line for the user. fs outlives the object.
  static std::expected<std::unique_ptr<MetricsServer>, std::string> open(storage::FileSystem& fs, const std::string& host,
                                                                       uint16_t port);
  ~MetricsServer();
  uint16_t port() const;

  // The broker starts, and waits for this.
  void set_waiting(const std::string& what);
  // The parts of a broker that serves. Asked until detach().
  struct Parts {
    broker::Broker& broker;
    broker::ClusterMember& member;
    BrokerPeers& peers;
    net::SocketServer& link;
    std::vector<net::Reactor*> network;  // threads of clients
    net::Reactor& control;
    std::vector<const storage::DiskPool*> pools;  // that requests wait for
    const storage::DiskPool& orders;              // applies the controller's requests
  };
  void attach(Parts parts);
  // It hands over its partitions, and is not ready any more.
  void leave();
  // No page asks the parts any more when this returns.
  void detach();

 private:
  class Impl;
  explicit MetricsServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kz::server
