// HttpClient sends one HTTP/1.1 request on its own connection and collects a small response, such as the keys or a
// token of an identity provider. Boost.Beast serializes the request and parses the response. On request, it uses a
// proxy and follows redirects as Java's HttpURLConnection does. Use it only on the reactor's thread.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/failure.h"
#include "core/base/lifetime.h"
#include "net/http/http_proxies.h"
#include "net/http/http_response.h"
#include "net/http/url.h"
#include "net/stream.h"

namespace kz::net {

class HttpClient {
 public:
  struct Request {
    HttpUrl url;
    std::string authorization;                       // the Authorization header; omitted if empty
    std::string body;                                // form data to POST; if empty, the method is GET
    TlsConfig tls;                                   // used for https
    Duration timeout = ms(10'000);                   // for the whole request, including connecting and redirects
    size_t body_max = HttpResponseParser::kBodyMax;  // of the response
    HttpProxies proxies{};
    int redirects_max = 0;  // how many to follow
  };
  // Receives the response body if the status is 200, and otherwise a one-line error message. It is called once, unless
  // the client is destroyed first, and may destroy the client.
  using Done = std::move_only_function<void(Fallible<std::string>)>;
  HttpClient(Reactor& reactor, Request request, Done done);
  ~HttpClient();

 private:
  void connect();
  void connected(Result<std::shared_ptr<Stream>> stream);
  void exchange(std::shared_ptr<Stream> stream, const std::string& message);
  void on_bytes(Bytes bytes);
  void secure_tunnel();
  void end(Fallible<std::string> outcome);

  Reactor& reactor_;
  Request request_;  // a redirect replaces it
  Done done_;
  std::optional<Dial> dial_;
  std::optional<TlsHandshakes> tunnel_handshake_;
  std::shared_ptr<Stream> stream_;
  std::optional<HttpResponseParser> response_;
  bool awaits_tunnel_ = false;  // stream_ leads to a proxy that has yet to respond to CONNECT
  bool ended_ = false;
  Lifetime lifetime_;
  TimerId timer_ = 0;
};

// Returns the bytes that HttpClient sends for the request.
std::string serialize_http_request(const HttpClient::Request& request);

// Returns the request to send after a response with this status and Location header, or nullopt if that is no redirect
// to follow. The scheme never changes, and the Authorization header never goes to another host or port.
std::optional<HttpClient::Request> redirected_request(HttpClient::Request request, unsigned status,
                                                      std::string_view location);

// Sends the request and blocks until it completes. Do not call it on a reactor's thread.
Fallible<std::string> http_request_blocking(HttpClient::Request request);

}  // namespace kz::net
