// ZkServerConnections runs the ZooKeeper client port on one reactor. It accepts connections, handles TLS, detects
// four-letter words and splits the input into frames. The handler implements sessions and requests.
// Source: NIOServerCnxn.java, NIOServerCnxnFactory.java @ 3.8.0.
#pragma once
#include <cstdint>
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
  // Called while reading may be paused, if the client has sent more or has read some of its queued output.
  virtual void on_alive(ConnId) {}
  // Called when the peer disconnects, sends an invalid length, or the connection fails. Not called after close().
  virtual void on_closed(ConnId conn, Error why) = 0;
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
  // Closes the port that listen() opened with this host and port. Its connections stay open.
  void stop_listening(const std::string& host, uint16_t port);
  void stop_accepting();
  // Serves a connected, non-blocking socket of a client in this process, and takes ownership of it.
  void adopt(int fd, size_t frame_max);
  // Repeats on_accept() and on_secured() for every open connection, for a handler that could not serve them before.
  void announce_connections();

  // Sends frames that already include their length prefixes. Does nothing if the connection is closed.
  void send(ConnId conn, Chain frames);
  // Sends the response to a four-letter word as raw text and then closes the connection.
  void send_text_and_close(ConnId conn, std::string text);
  // Close the connection, immediately or after all queued data is sent. Neither calls on_closed().
  void close(ConnId conn);
  void close_after_send(ConnId conn);
  // Stops and resumes reading (back-pressure). Frames already received are kept.
  void pause(ConnId conn);
  void resume(ConnId conn);

  ZkConnectionCounts take_counts();
  size_t handshakes() const;  // TLS handshakes in progress

  struct Impl;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace kz::net
