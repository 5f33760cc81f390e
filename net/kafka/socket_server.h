// Kafka's listeners: accepted connections are dealt to the reactors in turn, frames go to a RequestService, one request
// of a connection at a time; answers may come from any thread.
// Source: SocketServer.scala, Selector.java @ 3.4.0.
#pragma once
#include <atomic>
#include <cstdint>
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
  std::string protocol = "PLAINTEXT";     // what it speaks; told to the sessions
  TlsConfig tls;                             // of SSL and SASL_SSL
  std::string host;                       // "" = all addresses
  uint16_t port = 9092;                   // 0 = any free one
  size_t frame_max = 104857600;           // socket.request.max.bytes
  int32_t send_buffer_bytes = 102400;     // socket.send.buffer.bytes; -1 = the kernel's choice
  int32_t receive_buffer_bytes = 102400;  // socket.receive.buffer.bytes; -1 = the kernel's choice
  int32_t backlog = -1;                   // socket.listen.backlog.size; -1 = the system's limit
  int64_t idle_ms = 600000;               // connections.max.idle.ms; negative: never
  int64_t process_bytes_max = 0;          // queued.max.request.bytes: request bytes in memory; 0 = no limit
  size_t retained_bytes_max = 0;          // unread responses and parked requests (RetainedMemory); 0 = no limit
  size_t unauthenticated_bytes_max = 0;   // everything that connections hold before their login; 0 = no limit
  int64_t stall_ms = 10000;               // who takes longer for an eighth of a request makes room for others
};

// start/stop calls from one thread at a time, any thread. The service and the reactors outlive the link, and the
// reactors run while it is used.
class SocketServer {
 public:
  SocketServer(std::vector<Reactor*> reactors, RequestService& service, int32_t node_id);
  ~SocketServer();  // close()

  // Binds; connections wait in the backlog until start_accepting(). After that too, and then they are accepted at once.
  // Returns the port in use.
  Result<uint16_t> bind(const KafkaListenOptions& options);
  // Closes the listener of that name, and the connections that came through it unless they are kept.
  void unbind(const std::string& name, bool keep_connections = false);
  // New connections of the listener go by other keys and certificates.
  void set_tls(const std::string& name, TlsConfig tls);
  void start_accepting();
  void stop_accepting();  // closes the listening sockets
  // stop_accepting, then closes every connection; its session hears of it. Returns when all are closed.
  void close();

  size_t connections() const;
  std::map<std::string, int32_t> connections_by_listener() const;
  int64_t request_bytes_arriving() const;             // announced by frames that are not whole yet
  size_t retained_bytes(TrafficClass traffic) const;  // see RetainedMemory
  // Any thread, at any time. New connections only: nobody is closed for a limit that was lowered.
  void set_limits(ConnectionLimits limits);
  // New connections are dealt to the first `count` reactors; at least 1, at most all.
  void set_reactors_in_use(size_t count);
  struct Impl;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace kz::net
