// HttpServer: a small HTTP/1.1 server for pages that people and monitors read: admin commands, metrics. GET and HEAD;
// requests are answered on the reactor, one after the other; large bodies in pieces; keep-alive, pipelining, an idle
// time after which a connection goes. Parsing by Boost.Beast. All calls on the reactor's thread.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/base/result.h"
#include "core/base/time.h"
#include "net/reactor.h"
#include "net/tls/tls_handshake.h"

namespace kz::net {

struct HttpRequest {
  std::string path;                               // decoded, without the query
  std::map<std::string, std::string> parameters;  // of the query, decoded; the first of a name counts
};

// What became of a request for the next piece of a body: there is more, that was the last, or nothing is there yet.
enum class HttpPiece : uint8_t { kMore, kLast, kLater };

struct HttpResponse {
  int status = 200;
  std::string content_type;  // empty: none is said
  std::string body;
  // Instead of a body that is large: appends its next piece. Called on the reactor, between other work, as fast as the
  // client takes them.
  std::function<HttpPiece(std::string& out)> pieces{};
};

class HttpServer {
 public:
  using Handler = std::function<HttpResponse(const HttpRequest&)>;
  HttpServer(Reactor& reactor, Duration idle_timeout, Handler handler);
  ~HttpServer();  // closes everything
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;
  // Binds; host "" or "0.0.0.0": every address; port 0: any free one. The port in use.
  Result<uint16_t> listen(const std::string& host, uint16_t port, TlsConfig tls = {});
  // With port unification: connections without TLS since the last call.
  int64_t take_plain_connections();

  struct Impl;

 private:
  std::shared_ptr<Impl> impl_;
};

// %XX and, in queries, '+': what cannot be decoded stays as it is.
std::string url_decode(std::string_view text, bool query);
HttpRequest parse_target(std::string_view target);

}  // namespace kz::net
