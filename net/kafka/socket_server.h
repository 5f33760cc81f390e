// SocketServer runs the broker's listeners. It assigns accepted connections to the reactors round-robin and passes
// their requests to a RequestService. Responses may be sent from any thread.
// Source: SocketServer.scala, Selector.java @ 3.4.0.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/ports/net.h"
#include "net/kafka/connection_quota.h"
#include "net/reactor.h"
#include "net/tls/tls_handshake.h"

namespace kz::net {

struct KafkaListenOptions {
  std::string name = "PLAINTEXT";         // listener name, as in listeners=
  std::string protocol = "PLAINTEXT";     // the security protocol, passed to the sessions
  TlsConfig tls;                          // for SSL and SASL_SSL
  std::string host;                       // "" = all addresses
  uint16_t port = 9092;                   // 0 = any free port
  size_t frame_max = 104857600;           // socket.request.max.bytes
  int32_t send_buffer_bytes = 102400;     // socket.send.buffer.bytes; -1 = the kernel's default
  int32_t receive_buffer_bytes = 102400;  // socket.receive.buffer.bytes; -1 = the kernel's default
  int32_t backlog = -1;                   // socket.listen.backlog.size; -1 = the system's limit
  int64_t idle_ms = 600000;               // connections.max.idle.ms; negative: never
  int64_t process_bytes_max = 0;          // queued.max.request.bytes: request bytes in memory; 0 = no limit
  size_t retained_bytes_max = 0;          // unread responses and parked requests (RetainedMemory); 0 = no limit
  size_t unauthenticated_bytes_max = 0;   // for connections before SASL completes; 0 = no limit
  size_t handshake_bytes_max = 0;         // for the TLS handshakes of this listener; 0 = no limit
  int64_t stall_ms = 10000;               // time allowed per eighth of a request while others wait for memory
};

// The way of one response from its handler to the socket.
struct SentResponse {
  int16_t api_key;  // the first two bytes of the request
  TrafficClass traffic;
  Duration queued;   // waiting for the connection's thread and for earlier responses
  Duration sending;  // until the socket had accepted all of it
};

// The functions that start and stop listeners may be called from any thread, but not concurrently. The service and the
// reactors must outlive the server, and the reactors must be running while it is in use.
class SocketServer {
 public:
  SocketServer(std::vector<Reactor*> reactors, RequestService& service, int32_t node_id);
  ~SocketServer();  // calls close()

  // Binds a listener and returns the port in use. Connections wait in the backlog until start_accepting() is called. A
  // listener that is bound after that call accepts immediately.
  Result<uint16_t> bind(const KafkaListenOptions& options);
  // Closes the named listener. Also closes its connections, unless `keep_connections` is set.
  void unbind(const std::string& name, bool keep_connections = false);
  // Replaces the listener's keys and certificates for new connections.
  void set_tls(const std::string& name, TlsConfig tls);
  // Sets a callback that runs on the connection's reactor. On a busy connection, it gets only a sample of the
  // responses. Call it before start_accepting().
  void observe_responses(std::function<void(const SentResponse&)> on_sent);
  void start_accepting();
  void stop_accepting();  // closes the listening sockets
  // Stops accepting, closes all connections and notifies their sessions. Blocks until all are closed.
  void close();

  size_t connections() const;
  std::map<std::string, ListenerCounts> connections_by_listener(TimePoint now) const;
  int64_t request_bytes_arriving() const;             // memory reserved for incomplete client requests
  size_t retained_bytes(TrafficClass traffic) const;  // see RetainedMemory
  // Thread-safe. Applies only to new connections: lowering a limit does not close existing ones.
  void set_limits(ConnectionLimits limits);
  // Assigns new connections to the first `count` reactors. `count` is clamped to between 1 and the number of reactors.
  void set_reactors_in_use(size_t count);
  struct Impl;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace kz::net
