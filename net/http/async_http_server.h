// AsyncHttpServer is an HTTP/1.1 server whose handler may respond later or stream its response. It supports keep-alive,
// pipelining and TLS, and bounds the memory and time that a client can use. Boost.Beast parses the requests.
// Use it and its exchanges only on the reactor's thread.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "net/reactor.h"
#include "net/tls/tls_handshake.h"

namespace kz::net {

// A received request.
struct HttpMessage {
  std::string method;
  std::string target;  // not decoded
  // By lowercase name. The values of a repeated header are joined with ", ", those of Cookie with "; ".
  std::map<std::string, std::string, std::less<>> headers{};
  std::string body{};
  std::string peer_ip{};
  bool tls = false;
  std::string peer_subject{};                // of the client's verified certificate; empty without one
  std::set<std::string> repeated_headers{};  // the lowercase names that occur in more than one line
  std::optional<uint32_t> peer_user{};       // with HttpLimits::find_peer_users; see net/peer_user.h

  // Empty if the header is absent. `name` is in lowercase.
  std::string_view header(std::string_view name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string_view() : found->second;
  }
};

// The headers of a response. They must not contain line breaks.
using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

class HttpConnection;

// One request and the means to respond to it: either respond(), or begin(), any number of write() calls, and end().
// After the response is complete or the connection has closed, these do nothing.
class HttpExchange {
 public:
  HttpExchange(std::weak_ptr<HttpConnection> connection, HttpMessage message)
      : request(std::move(message)), connection_(std::move(connection)) {}

  void respond(int status, const HttpHeaders& headers, std::string_view body);
  // Responds with an HTML page that names the status.
  void respond_with_error_page(int status, HttpHeaders headers = {});
  void begin(int status, const HttpHeaders& headers);
  // Queues the data. For back-pressure, wait for on_drained while unsent_bytes() is not zero.
  void write(std::string_view data);
  void end();
  // Closes the connection, so that the client can tell that the response is incomplete. Does not call on_closed.
  void abort();

  // With HttpLimits::stream_bodies: passes the request's body to `on_piece` as it arrives. Call it from the handler.
  // Otherwise, and once a response has begun, the body is discarded and the connection closes after the response.
  void read_body(std::function<void(std::string_view piece, bool last)> on_piece);

  bool open() const { return !connection_.expired(); }
  size_t unsent_bytes() const;

  const HttpMessage request;
  std::function<void()> on_drained;  // called when all queued data is sent, possibly from inside write()
  std::function<void()> on_closed;   // called if the connection ends before the response is complete

 private:
  friend class HttpConnection;
  std::weak_ptr<HttpConnection> connection_;
  std::function<void(std::string_view, bool)> on_piece_;
};

struct HttpLimits {
  uint32_t header_bytes = 8192;
  uint64_t body_bytes = 65536;
  size_t input_bytes = 32 << 20;    // of all incomplete requests together
  size_t output_bytes = 256 << 20;  // of all unsent responses together, except the largest; checked once per second
  // At this limit, at input_bytes or at output_bytes, the client_network() that holds the most loses a connection. The
  // same number of TLS handshakes may be in progress.
  size_t connections = 200;
  Duration idle_timeout = ms(30'000);  // for a client that neither sends a request nor reads pending output
  Duration request_timeout{};          // from the first to the last byte of a request; zero for no limit
  // The handler gets a request as soon as its header is complete, and can reject it before its body takes any memory.
  // body_bytes does not apply; a handler that calls read_body() must enforce its own limit.
  bool stream_bodies = false;
  // A client that closes its sending side, as `nc -N` does, normally gets its responses. With this option, it cancels
  // the request that the handler has. That is the only prompt sign that a browser has left.
  bool cancel_at_end_of_input = false;
  bool find_peer_users = false;  // sets HttpMessage::peer_user
};

class AsyncHttpServer {
 public:
  // Receives the requests of one connection one at a time.
  using Handler = std::function<void(const std::shared_ptr<HttpExchange>&)>;

  AsyncHttpServer(Reactor& reactor, HttpLimits limits, Handler handler);
  ~AsyncHttpServer();  // closes all connections without calling on_closed
  AsyncHttpServer(const AsyncHttpServer&) = delete;
  AsyncHttpServer& operator=(const AsyncHttpServer&) = delete;

  // Binds and returns the port in use. A host of "" or "0.0.0.0" means all addresses. Port 0 picks a free port.
  Result<uint16_t> listen(const std::string& host, uint16_t port, TlsConfig tls = {});
  // Returns the number of plaintext connections that port unification has accepted since the last call.
  int64_t take_plain_connections();

  struct Impl;

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace kz::net
