#include "net/http/http_client.h"

#include <fmt/format.h>

#include <future>

#include "core/base/check.h"
#include "core/base/error_text.h"

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wsign-conversion"
#pragma GCC diagnostic ignored "-Wshadow"
#pragma GCC diagnostic ignored "-Wpedantic"
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/http/serializer.hpp>
#include <boost/beast/http/string_body.hpp>

#include "core/text/host_port.h"
#include "core/text/number.h"
#pragma GCC diagnostic pop

namespace kz::net {

std::optional<HttpUrl> HttpUrl::parse(std::string_view text) {
  HttpUrl out;
  out.tls = text.starts_with("https://");
  if (!out.tls && !text.starts_with("http://")) return std::nullopt;
  text.remove_prefix(out.tls ? 8 : 7);
  const size_t slash = std::min(text.find_first_of("/?"), text.size());
  const HostPortParts parts = split_host_port(text.substr(0, slash));
  out.path = (text.substr(slash).starts_with('/') ? "" : "/") + std::string(text.substr(slash));
  const auto port = parse_integer<uint16_t>(parts.port.value_or(out.tls ? "443" : "80"));
  if (!port || parts.host.empty()) return std::nullopt;
  out.host = parts.host;
  out.port = *port;
  return out;
}

std::string serialize_http_request(const HttpClient::Request& request) {
  using boost::beast::http::field;
  using boost::beast::http::string_body;
  using boost::beast::http::verb;
  const HttpUrl& url = request.url;
  std::string host = url.host.contains(':') ? "[" + url.host + "]" : url.host;
  // Omit the default port, as Java does, because identity providers derive the issuer name from this header.
  if (url.port != (url.tls ? 443 : 80)) host += fmt::format(":{}", url.port);

  boost::beast::http::request<string_body> message(request.body.empty() ? verb::get : verb::post, url.path, 11);
  message.set(field::host, host);
  message.set(field::user_agent, "kz");
  message.set(field::accept, "application/json");
  message.set(field::connection, "close");
  if (!request.authorization.empty()) message.set(field::authorization, request.authorization);
  if (!request.body.empty()) {
    message.set(field::content_type, "application/x-www-form-urlencoded");
    message.content_length(request.body.size());
    message.body() = request.body;
  }

  std::string bytes;
  boost::beast::http::request_serializer<string_body> serializer(message);
  while (!serializer.is_done()) {
    const size_t size_before = bytes.size();
    boost::beast::error_code error;
    serializer.next(error, [&bytes](boost::beast::error_code&, const auto& buffers) {
      bytes += boost::beast::buffers_to_string(buffers);
    });
    KZ_ASSERT(!error);  // a string body cannot fail
    serializer.consume(bytes.size() - size_before);
  }
  return bytes;
}

HttpClient::HttpClient(Reactor& reactor, Request request, Done done)
    : reactor_(reactor), request_(std::move(request)), done_(std::move(done)) {
  timer_ = reactor_.after(request_.timeout, [this] {
    timer_ = 0;
    end(failure("the request timed out"));
  });
  dial_.emplace(
      reactor_, std::vector<Dial::Target>{{request_.url.host, request_.url.port}}, request_.timeout,
      [this](Result<std::shared_ptr<Stream>> stream) { connected(std::move(stream)); }, Duration{},
      request_.url.tls ? request_.tls : TlsConfig{});
}

HttpClient::~HttpClient() {
  reactor_.cancel(timer_);
  if (stream_) stream_->close();
}

void HttpClient::connected(Result<std::shared_ptr<Stream>> stream) {
  if (!stream) return end(failure(stream_error_text(stream.error())));
  stream_ = std::move(*stream);
  stream_->start(
      [this](Bytes bytes) {
        if (ended_) return;
        if (auto outcome = response_.feed(as_text(bytes))) end(std::move(*outcome));
      },
      [this](const Error&) {
        if (!ended_) end(response_.finish());
      });
  stream_->send(Chain(Slice::copy_of(serialize_http_request(request_))));
}

void HttpClient::end(Fallible<std::string> outcome) {
  if (std::exchange(ended_, true)) return;
  reactor_.cancel(std::exchange(timer_, 0));
  // Post the callback, because it may destroy this object and we are inside a callback of its stream.
  reactor_.post(lifetime_.guard([this, outcome = std::move(outcome)]() mutable {
    Done done = std::move(done_);
    done(std::move(outcome));
  }));
}

Fallible<std::string> http_request_blocking(HttpClient::Request request) {
  Reactor reactor("http");
  reactor.start_thread();
  std::promise<Fallible<std::string>> result;
  std::unique_ptr<HttpClient> client;
  reactor.run_sync([&] {
    client =
        std::make_unique<HttpClient>(reactor, std::move(request), [&](auto outcome) { result.set_value(outcome); });
  });
  auto outcome = result.get_future().get();
  reactor.run_sync([&] { client.reset(); });
  reactor.stop();
  reactor.join();
  return outcome;
}

}  // namespace kz::net
