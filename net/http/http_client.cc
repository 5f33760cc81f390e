#include "net/http/http_client.h"

#include <fmt/format.h>

#include <charconv>
#include <future>

#include "core/base/error_text.h"

namespace kz::net {

std::optional<HttpUrl> HttpUrl::parse(std::string_view text) {
  HttpUrl out;
  out.tls = text.starts_with("https://");
  if (!out.tls && !text.starts_with("http://")) return std::nullopt;
  text.remove_prefix(out.tls ? 8 : 7);
  const size_t slash = std::min(text.find_first_of("/?"), text.size());
  std::string_view host = text.substr(0, slash);
  out.path = (text.substr(slash).starts_with('/') ? "" : "/") + std::string(text.substr(slash));
  out.port = out.tls ? 443 : 80;
  const size_t colon = host.rfind(':');
  if (colon != std::string_view::npos && host.find(']', colon) == std::string_view::npos) {
    const auto [end, error] = std::from_chars(host.data() + colon + 1, host.data() + host.size(), out.port);
    if (error != std::errc{} || end != host.data() + host.size()) return std::nullopt;
    host = host.substr(0, colon);
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  out.host = host;
  return host.empty() ? std::nullopt : std::optional(std::move(out));
}

HttpClient::HttpClient(Reactor& reactor, Request what, Done done)
    : reactor_(reactor), request_(std::move(what)), done_(std::move(done)) {
  timer_ = reactor_.after(request_.timeout, [this] {
    timer_ = 0;
    end(std::unexpected(std::string("no answer in time")));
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
  if (!stream) return end(std::unexpected(stream_error_text(stream.error())));
  stream_ = std::move(*stream);
  stream_->start(
      [this](Bytes bytes) {
        if (ended_) return;
        if (auto outcome = response_.feed(as_text(bytes))) end(std::move(*outcome));
      },
      [this](const Error&) {
        if (!ended_) end(response_.finish());
      });
  const HttpUrl& url = request_.url;
  std::string host = url.host.contains(':') ? "[" + url.host + "]" : url.host;
  // Providers derive the issuer's name from this header, so it has the default port as little as Java's has.
  if (url.port != (url.tls ? 443 : 80)) host += fmt::format(":{}", url.port);
  std::string request =
      fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: kz\r\nAccept: application/json\r\nConnection: close\r\n{}",
                  request_.body.empty() ? "GET" : "POST", url.path, host, request_.headers);
  if (!request_.body.empty()) {
    request +=
        fmt::format("Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\n", request_.body.size());
  }
  stream_->send(Chain(Slice::copy_of(request + "\r\n" + request_.body)));
}

void HttpClient::end(std::expected<std::string, std::string> outcome) {
  if (std::exchange(ended_, true)) return;
  reactor_.cancel(std::exchange(timer_, 0));
  // Not from here: the owner may destroy this object then, which is in the middle of a call of its stream.
  reactor_.post([this, alive = std::weak_ptr<int>(alive_), outcome = std::move(outcome)]() mutable {
    if (alive.expired()) return;
    Done done = std::move(done_);
    done(std::move(outcome));
  });
}

std::expected<std::string, std::string> http_request_blocking(HttpClient::Request what) {
  Reactor reactor("http");
  reactor.start_thread();
  std::promise<std::expected<std::string, std::string>> answer;
  std::unique_ptr<HttpClient> request;
  reactor.run_sync([&] {
    request =
        std::make_unique<HttpClient>(reactor, std::move(what), [&](auto outcome) { answer.set_value(outcome); });
  });
  auto outcome = answer.get_future().get();
  reactor.run_sync([&] { request.reset(); });
  reactor.stop();
  reactor.join();
  return outcome;
}

}  // namespace kz::net
