// The internal state of a SocketServer: its listeners and the connections on each reactor. Private to net/kafka.
#pragma once
#include <array>
#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/base/log.h"
#include "net/kafka/kafka_connection.h"
#include "net/listener.h"
#include "net/tls/tls_handshake.h"
#include "net/warning_interval.h"

namespace kz::net {

// The state of one reactor. Accessed only on that reactor's thread.
struct KafkaWorker {
  explicit KafkaWorker(Reactor& r) : reactor(r) {}
  Reactor& reactor;
  std::unordered_map<ConnId, std::shared_ptr<KafkaConnection>> open;
  // By listener, so that clients cannot use up the budget of the one that the brokers use.
  std::map<std::string, TlsHandshakes> handshakes;
  bool sweeping = false;
};

struct SocketServer::Impl : std::enable_shared_from_this<SocketServer::Impl> {
  // A listener's options, shared with its connections until they are registered. Except for `open`, accessed only on
  // the first reactor's thread.
  struct Port {
    KafkaListenOptions options;
    std::atomic<bool> open{true};
  };
  using PortPtr = std::shared_ptr<Port>;

  // A listening socket and whether the connection quota has paused it.
  struct Bound {
    PortPtr port;
    std::unique_ptr<Listener> socket;
    bool paused = false;
    TimerId retry = 0;
  };

  // The memory of one traffic class. Clients and inter-broker traffic have the same limits but are counted separately.
  struct Budget {
    MemoryPool frames;
    RetainedMemory retained;
  };
  Budget& budget(TrafficClass traffic) { return budgets[static_cast<size_t>(traffic)]; }

  Impl(std::vector<Reactor*> r, RequestService& s, int32_t node_id)
      : reactors(std::move(r)),
        service(s),
        logger("kafka.network.SocketServer", fmt::format("SocketServer listenerType=ZK_BROKER, nodeId={}", node_id)) {
    for (Reactor* reactor : reactors) workers.push_back(std::make_unique<KafkaWorker>(*reactor));
    in_use = workers.size();
  }
  void accepted(int fd, const Address& peer, const PortPtr& port);
  void start_handshake(KafkaWorker& worker, int fd, const Address& peer, const KafkaListenOptions& options,
                       const PortPtr& port);
  void adopt(KafkaWorker& worker, SecuredSocket socket, const Address& peer, const KafkaListenOptions& options);
  void unregister(KafkaWorker& worker, KafkaConnection& connection);
  void release_slot(const std::string& ip, const std::string& listener);
  void close_all(const std::string& listener);
  void start(Bound& bound);
  void update_listener_pause();
  void update_listener_pause(Bound& bound);
  void close_stalled();
  void close_idle(KafkaWorker& worker, int64_t idle_ms);

  std::vector<Reactor*> reactors;  // the first reactor accepts connections
  RequestService& service;
  log::Logger logger;
  std::function<void(const SentResponse&)> on_response_sent;  // optional
  std::array<Budget, 3> budgets;
  std::vector<std::unique_ptr<KafkaWorker>> workers;
  std::vector<Bound> listeners;  // first reactor's thread only
  bool accepting = false;        // first reactor's thread only
  size_t next_worker = 0;
  bool closed = false;                          // accessed only by the thread that stops the server
  std::atomic<bool> connections_closed{false};  // by close(); the reactors may be gone after that
  std::atomic<size_t> count{0};
  std::atomic<size_t> in_use{1};  // the number of workers that get new connections
  ConnectionQuota quota;
  std::atomic<int64_t> stalled_checked_ns{0};
  WarningInterval memory_warning, audit_warning;
};

}  // namespace kz::net
