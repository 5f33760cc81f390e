// The interface between protocol code and the network. net/ and the simulator implement Connector and Reply, and call
// the handlers. Both protocols use frames with an int32 length prefix. Frames passed through this interface exclude the
// prefix.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/executor.h"
#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/bytes/slab.h"

namespace kz {

// ---- outgoing connections (clients, the broker's ZooKeeper session) ----

// The `what` of kDisconnected if the connection ended before its TLS handshake did. A plaintext port causes that, but
// so does a proxy whose server is down, so it is no failed authentication.
inline constexpr std::string_view kClosedInTlsHandshake = "the peer closed the connection during the TLS handshake";

// Receives the events of an outgoing connection, on the executor that opened it. on_closed() is the last call.
class ConnectionHandler {
 public:
  virtual ~ConnectionHandler() = default;
  virtual void on_connected(ConnId conn) = 0;
  virtual void on_frame(ConnId conn, Slice frame) = 0;
  // The kernel has taken all bytes that were passed to Connector::send(). May be called repeatedly, and inside send().
  virtual void on_drained(ConnId) {}
  // `why` is kRefused, kUnreachable, kResolve, kTimeout, kDisconnected (closed by the peer) or kTooLarge (frame length
  // above the limit). With kTooLarge, `first_bytes` holds the start of the peer's data, which helps to detect TLS, HTTP
  // or the wrong protocol. Otherwise it is empty.
  virtual void on_closed(ConnId conn, Error why, std::string first_bytes) = 0;
};

// Opens framed TCP connections. Each executor has one Connector, which is used only on that executor's thread.
class Connector {
 public:
  virtual ~Connector() = default;
  // Resolves `host` and connects asynchronously. `handler` must outlive the connection. A frame larger than `frame_max`
  // bytes closes the connection with kTooLarge.
  virtual ConnId open(const std::string& host, uint16_t port, ConnectionHandler& handler, size_t frame_max) = 0;
  // Sends `body` with a length prefix. Does nothing if the connection is closed.
  virtual void send(ConnId conn, Chain body) = 0;
  // Closes the connection without calling on_closed(). Discards the bytes that the kernel has not taken yet.
  virtual void close(ConnId conn) = 0;
  // Like close(), for a server that has failed. If its name has several addresses, the next connection begins with
  // another, as it does after a connection that ended before its first frame.
  virtual void abort(ConnId conn) { close(conn); }
  // The peer's address as the Java client prints it ("host/ip:port"), available after name resolution.
  virtual std::string peer(ConnId conn) const = 0;
  // True until the lookup of the host name has ended.
  virtual bool resolving(ConnId) const { return false; }
};

// ---- incoming Kafka requests ----

// Describes an accepted connection.
struct ConnectionInfo {
  ConnId id = 0;
  std::string client_address;  // "127.0.0.1", no port
  uint16_t client_port = 0;
  std::string listener;                // "PLAINTEXT", as in listeners=
  std::string protocol = "PLAINTEXT";  // security protocol, from listener.security.protocol.map
  // The X.500 subject of the client certificate, which may be empty. nullopt if the client presented no certificate.
  std::optional<std::string> certificate_name{};
};

// Which memory budget a connection uses. The budgets are separate, so that no class can starve another.
enum class TrafficClass : uint8_t { kUnauthenticated, kClient, kInterBroker };

// Completes one request. Call exactly one of send(), send_last(), send_no_response() and close(), from any thread. The
// connection's next request is handled after that, or after allow_pipelining(). Responses are always sent in request
// order.
class Reply {
 public:
  virtual ~Reply() = default;
  // Lets the next request start before this one completes, if ClientSession::may_overlap() agrees. Call on the
  // connection's reactor, before responding.
  virtual void allow_pipelining() {}
  // Marks the request as long-waiting. Its frame is no longer charged to the memory pool. Instead, `bytes` are charged
  // to the connection until the response is sent. A later call replaces the amount. Call on the connection's reactor,
  // before responding.
  virtual void park(size_t /*bytes*/) {}
  // Mutes the connection for the given time after the response (KIP-219). Call just before responding, on the same
  // thread.
  virtual void throttle(Duration) {}
  virtual void send(Chain body) = 0;  // `body` starts with the response header; the length prefix is added
  // Sends the response and then closes the connection.
  virtual void send_last(Chain body) { send(std::move(body)); }
  virtual void send_no_response() = 0;  // for Produce with acks=0
  virtual void close() = 0;             // closes the connection without a response
};

struct IncomingRequest {
  Slice frame;  // starts at the request header
  Now now;
  // the executor that read the request and runs this call; use it for the request's timers
  Executor* reactor = nullptr;
  std::shared_ptr<Reply> reply;
};

// The server-side state of one client connection. Its methods are called only on the connection's reactor. It may
// outlive the connection, because pending operations refer to it.
class ClientSession {
 public:
  virtual ~ClientSession() = default;
  virtual void on_request(IncomingRequest request) = 0;
  // Whether this request may start while earlier requests that called Reply::allow_pipelining() are still pending.
  virtual bool may_overlap(Bytes frame) const { return frame.empty(); }
  // The largest frame, in bytes, that the client may send in its current state. `configured` is
  // socket.request.max.bytes.
  virtual size_t frame_max(size_t configured) const { return configured; }
  // Queried when the connection opens and after each request.
  virtual TrafficClass traffic_class() const { return TrafficClass::kClient; }
  // Memory that the session keeps between requests and whose size the client controls.
  virtual size_t retained_bytes() const { return 0; }
  // Identifies the client in log messages. Empty if unknown.
  virtual std::string describe() const { return {}; }
  // The client has closed its side of the connection. Its remaining buffered requests should complete without waiting
  // for new data.
  virtual void on_hung_up() {}
  // The connection is closed, so pending operations should be canceled. This is the last call.
  virtual void on_closed() = 0;
};

// Creates a session for each accepted connection. Implemented by core/broker. Called concurrently from reactor threads.
class RequestService {
 public:
  virtual ~RequestService() = default;
  virtual std::shared_ptr<ClientSession> on_open(ConnectionInfo connection) = 0;
};

}  // namespace kz
