// Ports between core and net: what protocol code sees of connections. net/ implements Connector and Reply and calls the
// handlers; the simulator does the same. Frames are int32-length-prefixed in both protocols, the prefix stripped.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/executor.h"
#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/bytes/slab.h"

namespace kz {

// ---- outgoing connections (clients, the broker's ZooKeeper session) ----

// Callbacks of one outgoing connection, on the executor that opened it. After on_closed no more come.
class ConnectionHandler {
 public:
  virtual ~ConnectionHandler() = default;
  virtual void on_connected(ConnId conn) = 0;
  virtual void on_frame(ConnId conn, Slice frame) = 0;
  // why: kRefused, kUnreachable, kResolve, kTimeout, kDisconnected (peer closed), kTooLarge (absurd frame length).
  // first_bytes: for kTooLarge, what the peer sent first (to recognise TLS, HTTP or the other protocol); else empty.
  virtual void on_closed(ConnId conn, Error why, std::string first_bytes) = 0;
};

// Opens framed TCP connections. One per executor; all calls on that executor's thread.
class Connector {
 public:
  virtual ~Connector() = default;
  // Resolves and connects in the background; the handler outlives the connection. frame_max: larger is kTooLarge.
  virtual ConnId open(const std::string& host, uint16_t port, ConnectionHandler& handler, size_t frame_max) = 0;
  // Sends a frame; the length prefix is added. Ignored on a closed connection.
  virtual void send(ConnId conn, Chain body) = 0;
  // Closes without an on_closed call.
  virtual void close(ConnId conn) = 0;
  // "host/ip:port" of the peer as Kafka's client prints it, once resolved.
  virtual std::string peer(ConnId conn) const = 0;
};

// ---- incoming Kafka requests ----

// What is known of an accepted connection.
struct ConnectionInfo {
  ConnId id = 0;
  std::string client_address;  // "127.0.0.1", no port
  uint16_t client_port = 0;
  std::string listener;                // "PLAINTEXT", as in listeners=
  std::string protocol = "PLAINTEXT";  // what the listener speaks: listener.security.protocol.map
  // The X.500 subject of the client's certificate, which may be empty; null: it has shown no certificate.
  std::optional<std::string> certificate_name{};
};

// Which memory budget a connection uses. The budgets are separate, so that no class can starve another.
enum class TrafficClass : uint8_t { kUnauthenticated, kClient, kInterBroker };

// Answers one request, exactly once, from any thread. The next frame of the connection is handled after that, or after
// allow_pipelining(); answers are sent in the order of the requests either way.
class Reply {
 public:
  virtual ~Reply() = default;
  // The connection's reactor, before the answer: the next request may start if its session says so (may_overlap).
  virtual void allow_pipelining() {}
  // The connection's reactor, before the response: the request may now wait for long. Its frame is no longer charged;
  // `bytes` are charged to the connection instead until the response. A later call replaces the amount.
  virtual void park(size_t /*bytes*/) {}
  // Just before the answer, on the same thread: the connection takes no further request for that long.
  virtual void rest(Duration) {}
  virtual void send(Chain body) = 0;  // the length prefix is added; body starts with the response header
  // The same, and then the connection ends.
  virtual void send_last(Chain body) { send(std::move(body)); }
  virtual void nothing() = 0;  // acks=0
  virtual void close() = 0;    // drop the connection
};

struct IncomingRequest {
  Slice frame;  // starts at the request header
  Now now;
  Executor* reactor = nullptr;  // the thread that read it and that runs this call; timers of this request go there
  std::shared_ptr<Reply> reply;
};

// One client's connection, from open to close, as whoever serves it sees it. Called on the connection's reactor only;
// may live longer than the connection, for operations refer to it.
class ClientSession {
 public:
  virtual ~ClientSession() = default;
  virtual void on_request(IncomingRequest request) = 0;
  // Whether this request may start while earlier ones, which have let it, wait for their answers.
  virtual bool may_overlap(Bytes frame) const { return frame.empty(); }
  // How long a frame the client may send now; configured: socket.request.max.bytes.
  virtual size_t frame_max(size_t configured) const { return configured; }
  // Queried when the connection opens and after each request.
  virtual TrafficClass traffic_class() const { return TrafficClass::kClient; }
  // Memory that the session keeps between requests and whose size the client controls.
  virtual size_t retained_bytes() const { return 0; }
  // Who the client is, for log messages. Empty if unknown.
  virtual std::string describe() const { return {}; }
  // The client has closed its side, and requests of it are still to come: none of them is to wait for news.
  virtual void on_hung_up() {}
  // Nothing can be answered any more: what the client waited for ends here. The last call.
  virtual void on_closed() = 0;
};

// Implemented by core/broker. Called on reactor threads, several at once.
class RequestService {
 public:
  virtual ~RequestService() = default;
  virtual std::shared_ptr<ClientSession> on_open(ConnectionInfo connection) = 0;
};

}  // namespace kz
