// ZkServerConnections runs the ZooKeeper client port on one reactor. It accepts connections, handles TLS, detects
// four-letter words, splits the input into frames and keeps statistics. The handler implements sessions and requests.
// Source: NIOServerCnxn.java, NIOServerCnxnFactory.java @ 3.8.0.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/bytes/slab.h"
#include "net/reactor.h"
#include "net/tls/tls_handshake.h"

namespace kz::net {

// Called on the reactor's thread. on_closed() is the last call for a connection.
class ZkConnectionHandler {
 public:
  virtual ~ZkConnectionHandler() = default;
  virtual void on_accept(ConnId conn, const std::string& ip, uint16_t port) = 0;
  // Called right after on_accept() for a TLS connection. `subject` is the distinguished name of the client's
  // certificate in Java's format, or empty if the client sent none.
  virtual void on_secured(ConnId, const std::string& /*subject*/) {}
  // Called if the first four bytes are lowercase letters. Respond with send_text_and_close(), or call close() for an
  // unknown word. `args` holds the bytes that followed in the same read. Only stmk uses them (eight bytes).
  virtual void on_four_letter(ConnId conn, const std::string& word, const std::string& args) = 0;
  // Receives a complete frame without its length prefix. The first frame is the connect request.
  virtual void on_frame(ConnId conn, Slice frame) = 0;
  // Called when the peer disconnects, sends an invalid length, or the connection fails. Not called after close().
  virtual void on_closed(ConnId conn, Error why) = 0;
};

// The per-connection statistics that `cons` and `stat` print.
struct ZkConnStats {
  std::string ip;
  uint16_t port = 0;
  int64_t established_wall_ms = 0;
  uint64_t received = 0;       // frames
  uint64_t sent = 0;           // frames
  uint64_t bytes_queued = 0;   // not yet written to the socket
  SessionId session_id = 0;    // set by the handler
  std::string last_operation;  // set by the handler: "GETD", "PING", ...
  int64_t last_cxid = 0, last_zxid = 0, last_response_wall_ms = 0;
  int64_t last_latency_ms = 0, min_latency_ms = 0, max_latency_ms = 0, latency_sum_ms = 0;
  uint64_t latency_count = 0;
  uint64_t outstanding = 0;  // set by the handler
  int32_t session_timeout_ms = 0;
};

struct ZkListenOptions {
  std::string host;            // clientPortAddress; "" = all addresses
  uint16_t port = 2181;        // 0 = any free port
  size_t frame_max = 0xfffff;  // jute.maxbuffer
  int32_t max_per_ip = 60;     // maxClientCnxns; 0 = no limit
  int32_t max_total = 0;       // maxCnxns; 0 = no limit
  int32_t backlog = -1;        // clientPortListenBacklog; -1 = the system's limit
  bool keep_alive = false;     // clientTcpKeepAlive
  TlsConfig tls;
  int32_t handshakes_max = 0;      // concurrent TLS handshakes; 0 = no limit
  int64_t arriving_bytes_max = 0;  // total size of incomplete frames on all connections; 0 = no limit
};

// Counts the connections that were closed before they reached the handler, since the last call to take_counts().
struct ZkConnectionCounts {
  int64_t rejected = 0;             // exceeded a connection limit
  int64_t handshakes_failed = 0;    // the TLS handshake failed
  int64_t handshakes_rejected = 0;  // exceeded handshakes_max
};

// Use it only on the reactor's thread. The handler must outlive it.
class ZkServerConnections {
 public:
  ZkServerConnections(Reactor& reactor, ZkConnectionHandler& handler);
  ~ZkServerConnections();  // closes all connections without calling on_closed()
  // Binds, starts accepting and returns the port in use. May be called for several addresses. Errors: kAddressInUse,
  // kPermission, kResolve.
  Result<uint16_t> listen(const ZkListenOptions& options);
  void stop_accepting();
  // Serves a connected, non-blocking socket of a client in this process, and takes ownership of it.
  void adopt(int fd, size_t frame_max);

  // Adds the length prefix and sends the frame. Does nothing if the connection is closed.
  void send(ConnId conn, Slice body);
  // Sends frames that already include their length prefixes. `frames` is the number of frames, or 0 for the response to
  // a four-letter word.
  void send_raw(ConnId conn, Chain bytes, uint64_t frames);
  // Sends the response to a four-letter word as raw text and then closes the connection.
  void send_text_and_close(ConnId conn, std::string text);
  // Close the connection, immediately or after all queued data is sent. Neither calls on_closed().
  void close(ConnId conn);
  void close_after_send(ConnId conn);
  // Stops and resumes reading (back-pressure). Frames already received are kept.
  void pause(ConnId conn);
  void resume(ConnId conn);

  // Returns nullptr if the connection is closed.
  ZkConnStats* stats(ConnId conn);
  void for_each(const std::function<void(ConnId, const ZkConnStats&)>& fn);
  void reset_stats();  // implements crst
  size_t connections() const;
  ZkConnectionCounts take_counts();
  size_t handshakes() const;  // TLS handshakes in progress

  struct Impl;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace kz::net
