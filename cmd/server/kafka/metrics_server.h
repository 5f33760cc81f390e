// MetricsServer: the broker's HTTP endpoints on kz.metrics.port.
//   /metrics    metrics in the Prometheus format
//   /live       200, or 503 if an essential thread is stuck and the broker should be restarted
//   /ready      200 if the broker is registered and all its partitions are loaded, otherwise 503 with the reasons
//   /caught-up  like /ready, but after any 503 the broker must also have joined the ISRs of its partitions
// It also gives the broker's MBeans to the JMX exporter.
// The server runs from startup to exit on its own thread, so scrapes never delay clients.
// Thread rule: the thread that starts and stops the broker.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "cmd/server/common/jmx_exporter.h"
#include "cmd/server/kafka/broker_peers.h"
#include "core/base/failure.h"
#include "core/broker/broker.h"
#include "core/broker/cluster_member.h"
#include "core/broker/zk/zk_client_port.h"
#include "net/kafka/socket_server.h"
#include "net/reactor.h"
#include "storage/disk_pool.h"
#include "storage/fs.h"

namespace kz::server {

class MetricsServer {
 public:
  // `exporter` may be null. It and `fs` outlive the object.
  MetricsServer(storage::FileSystem& fs, JmxExporter* exporter);
  ~MetricsServer();
  // Opens the endpoints. Port 0 selects a free port.
  Fallible<void> listen(const std::string& host, uint16_t port);
  uint16_t port() const;  // 0 before listen()

  // Sets what the starting broker is waiting for, which /ready reports.
  void set_waiting(const std::string& what);
  // The parts of a running broker. They are read until detach().
  struct Parts {
    broker::Broker& broker;
    broker::ClusterMember& member;
    const broker::ZkClientPort& zookeeper;
    const broker::EventTimer& flushes;
    BrokerPeers& peers;
    net::SocketServer& socket_server;
    std::vector<net::Reactor*> network;  // the reactors that serve clients
    net::Reactor& control;
    std::vector<const storage::DiskPool*> pools;    // the thread pools that requests wait for
    const storage::DiskPool& control_request_pool;  // applies control requests
  };
  void attach(Parts parts);
  // Makes /ready fail while the broker moves its leadership away.
  void begin_shutdown();
  // After this returns, the parts are no longer accessed.
  void detach();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace kz::server
