// HttpServer is a small HTTP/1.1 server for the admin commands and the metrics endpoint. It serves GET and HEAD, and
// supports keep-alive, pipelining, chunked responses and an idle timeout. Boost.Beast parses the requests.
// Use it only on the reactor's thread. Handlers run on that thread, one at a time.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/base/result.h"
#include "core/base/time.h"
#include "net/http/async_http_server.h"
#include "net/http/url.h"
#include "net/reactor.h"
#include "net/tls/tls_handshake.h"

namespace kz::net {

// The result of producing a piece of a streamed body: more follows, this was the last piece, or no data is ready yet.
enum class HttpPiece : uint8_t { kMore, kLast, kPending };

struct HttpResponse {
  int status = 200;
  std::string content_type;  // if empty, the header is omitted
  std::string body;
  // Set this instead of `body` to stream a large response. It appends the next piece to `out`. It is called on the
  // reactor's thread, no faster than the client reads.
  std::function<HttpPiece(std::string& out)> pieces{};
};

class HttpServer {
 public:
  using Handler = std::function<HttpResponse(const HttpRequest&)>;
  // Sees each request first, whatever its method, and returns true if it takes over the exchange. The body has not been
  // read (HttpLimits::stream_bodies). `headers` belong in every response on this connection.
  using Interceptor =
      std::function<bool(const HttpRequest&, const std::shared_ptr<HttpExchange>&, const HttpHeaders& headers)>;
  HttpServer(Reactor& reactor, Duration idle_timeout, Handler handler, Interceptor interceptor = {});
  ~HttpServer();  // closes all connections
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;
  // Binds and returns the port in use. A host of "" or "0.0.0.0" means all addresses. Port 0 picks a free port.
  Result<uint16_t> listen(const std::string& host, uint16_t port, TlsConfig tls = {});
  // Returns the number of plaintext connections that port unification has accepted since the last call.
  int64_t take_plain_connections();

  struct Impl;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace kz::net
