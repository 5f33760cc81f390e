// HttpClient: one small answer from an HTTP server: the keys or a token of an identity provider. HTTP/1.1, one
// request for each connection; redirects are not followed. Owner: the reactor's thread.
#pragma once
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/http/http_response.h"
#include "net/stream.h"

namespace kz::net {

struct HttpUrl {
  bool tls = false;
  std::string host;
  uint16_t port = 0;
  std::string path;  // with the query
  // Null: neither http:// nor https://.
  static std::optional<HttpUrl> parse(std::string_view text);
};

class HttpClient {
 public:
  struct Request {
    HttpUrl url;
    std::string headers;  // lines with \r\n behind each
    std::string body;     // not empty: POST
    TlsConfig tls;           // of https
    Duration timeout = ms(10'000);
  };
  // The body of an answer with status 200; else one line for people. Called once, unless the object is destroyed.
  using Done = std::move_only_function<void(std::expected<std::string, std::string>)>;
  HttpClient(Reactor& reactor, Request what, Done done);
  ~HttpClient();

 private:
  void connected(Result<std::shared_ptr<Stream>> stream);
  void end(std::expected<std::string, std::string> outcome);

  Reactor& reactor_;
  const Request request_;
  Done done_;
  std::optional<Dial> dial_;
  std::shared_ptr<Stream> stream_;
  HttpResponseParser response_;
  bool ended_ = false;
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
  TimerId timer_ = 0;
};

// The same for who can wait. Not on a reactor's thread.
std::expected<std::string, std::string> http_request_blocking(HttpClient::Request what);

}  // namespace kz::net
