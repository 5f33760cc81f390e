// HttpClient sends one HTTP/1.1 request on its own connection and collects a small response, such as the keys or a
// token of an identity provider. Boost.Beast serializes the request and parses the response. On request, it uses a
// proxy, follows redirects, and retries after a temporary failure. Use it only on the reactor's thread.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/backoff.h"
#include "core/base/failure.h"
#include "core/base/lifetime.h"
#include "net/http/http_proxies.h"
#include "net/http/http_response.h"
#include "net/http/url.h"
#include "net/stream.h"

namespace kz::net {

class HttpClient {
 public:
  // A failure is temporary if the connection failed, except for a rejected certificate, or if the status is 408, 429,
  // 500 or 502 to 504. The delay is the backoff, or Retry-After if that is longer.
  struct Retries {
    int count_max = 0;
    ExponentialBackoff backoff{};
    Duration window{};        // no retry begins later than this after the first attempt
    Duration asked_window{};  // replaces `window` after Retry-After, if it is longer
    std::function<void(const Failure&, Duration delay)> on_retry{};  // must not destroy the client
  };
  struct Request {
    HttpUrl url;
    std::string authorization;                       // the Authorization header; omitted if empty
    std::string body;                                // form data to POST; if empty, the method is GET
    TlsConfig tls;                                   // used for https
    Duration timeout = ms(10'000);                   // for each attempt, including connecting and redirects
    size_t body_max = HttpResponseParser::kBodyMax;  // of the response
    HttpProxies proxies{};
    int redirects_max = 0;  // how many to follow
    Retries retries{};
  };
  // Receives the response body if the status is 200, and otherwise a one-line error message with the server's reason,
  // but without the credentials. It is called once, unless the client is destroyed first, and may destroy the client.
  using Done = std::move_only_function<void(Fallible<std::string>)>;
  HttpClient(Reactor& reactor, Request request, Done done);
  ~HttpClient();

  // These describe the last attempt: whether it failed temporarily, and how long the server has asked to wait.
  bool failed_temporarily() const { return temporary_; }
  Duration retry_after() const { return retry_after_; }

 private:
  void begin_attempt();
  void connect();
  void connected(Result<std::shared_ptr<Stream>> stream);
  void exchange(std::shared_ptr<Stream> stream, const std::string& message);
  void on_bytes(Bytes bytes);
  void secure_tunnel();
  void end(Fallible<std::string> outcome);
  void explain(Failure& error) const;
  void retry_or_complete(Fallible<std::string> outcome);

  Reactor& reactor_;
  const Request original_;
  Request request_;  // a redirect replaces it
  const TimePoint started_;
  Done done_;
  std::optional<Dial> dial_;
  std::optional<TlsHandshakes> tunnel_handshake_;
  std::shared_ptr<Stream> stream_;
  std::optional<HttpResponseParser> response_;
  bool awaits_tunnel_ = false;  // stream_ leads to a proxy that has yet to respond to CONNECT
  bool ended_ = false;          // the attempt has its outcome
  bool temporary_ = false;
  Duration retry_after_{};
  int retries_ = 0;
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
