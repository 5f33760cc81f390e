#include "net/http/http_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>

#include "core/base/check.h"
#include "core/base/error_text.h"
#include "core/bytes/base64.h"
#include "core/text/escape.h"
#include "core/text/text.h"
#include "core/text/url_encoding.h"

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
namespace {

std::optional<HostPort> proxy_of(const HttpClient::Request& request) {
  return request.proxies.select(request.url.tls, request.url.host);
}

bool is_temporary_status(unsigned status) {
  return status == 408 || status == 429 || status == 500 || (status >= 502 && status <= 504);
}

// Makes a server's text fit for a message. Servers quote the credentials that they reject.
std::string printable_reason(std::string_view rest, std::string_view authorization) {
  constexpr size_t kReasonBytesMax = 500;
  const std::string credentials(authorization.substr(authorization.find(' ') + 1));
  const std::string basic = authorization.starts_with("Basic ") ? from_base64(credentials).value_or("") : "";
  const std::string password = basic.substr(basic.find(':') + 1);
  std::string hidden;
  const std::string secrets[] = {credentials, password, url_decode(password)};
  while (!rest.empty() && hidden.size() < kReasonBytesMax) {
    const auto secret = std::ranges::find_if(secrets, [&](const auto& s) { return !s.empty() && rest.starts_with(s); });
    if (secret != std::end(secrets)) {
      hidden += "[hidden]";
    } else {
      hidden += trim(rest.substr(0, 1)).empty() ? ' ' : rest.front();
    }
    rest.remove_prefix(secret != std::end(secrets) ? secret->size() : 1);
  }
  return escape_controls(hidden) + (rest.empty() ? "" : "...");
}

}  // namespace

std::string serialize_http_request(const HttpClient::Request& request) {
  using boost::beast::http::field;
  using boost::beast::http::string_body;
  using boost::beast::http::verb;
  const HttpUrl& url = request.url;
  const std::string host = url.authority();

  // A proxy needs the whole URL, unless it only provides a tunnel.
  const std::string target = !url.tls && proxy_of(request) ? "http://" + host + url.path : url.path;
  boost::beast::http::request<string_body> message(request.body.empty() ? verb::get : verb::post, target, 11);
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

// Source: sun.net.www.protocol.http.HttpURLConnection.followRedirect (OpenJDK 17); RFC 9110 for status 308.
std::optional<HttpClient::Request> redirected_request(HttpClient::Request request, unsigned status,
                                                      std::string_view location) {
  const bool repeats_request = status == 307 || status == 308;
  if (request.redirects_max == 0 || location.empty() || (!repeats_request && (status < 300 || status > 303))) {
    return std::nullopt;
  }
  auto url = request.url.resolve(location);
  if (!url || url->tls != request.url.tls) return std::nullopt;

  const bool becomes_get = !request.body.empty() && !repeats_request;
  const bool same_server = equals_ignore_case(url->host, request.url.host) && url->port == request.url.port;
  if (becomes_get) request.body.clear();
  if (becomes_get || !same_server) request.authorization.clear();
  request.url = std::move(*url);
  --request.redirects_max;
  return request;
}

HttpClient::HttpClient(Reactor& reactor, Request request, Done done)
    : reactor_(reactor), original_(std::move(request)), started_(reactor.now().mono), done_(std::move(done)) {
  begin_attempt();
}

HttpClient::~HttpClient() {
  reactor_.cancel(timer_);
  if (stream_) stream_->close();
}

void HttpClient::begin_attempt() {
  request_ = original_;
  ended_ = false;
  timer_ = reactor_.after(request_.timeout, [this] {
    timer_ = 0;
    end(response_ && response_->status() > 200 ? response_->finish() : failure("the request timed out"));
  });
  connect();
}

void HttpClient::connect() {
  response_.reset();
  temporary_ = true;
  const std::optional<HostPort> proxy = proxy_of(request_);
  const HostPort to = proxy.value_or(HostPort{request_.url.host, request_.url.port});
  awaits_tunnel_ = proxy && request_.url.tls;
  dial_.emplace(
      reactor_, std::vector<Dial::Target>{{to.host, to.port}}, request_.timeout,
      [this](Result<std::shared_ptr<Stream>> stream) { connected(std::move(stream)); }, Duration{},
      request_.url.tls && !proxy ? request_.tls : TlsConfig{});
}

void HttpClient::connected(Result<std::shared_ptr<Stream>> stream) {
  if (ended_) return;
  if (!stream) {
    temporary_ = stream.error().code != kTlsRejected;
    return end(failure(stream_error_text(stream.error())));
  }
  if (!awaits_tunnel_) return exchange(std::move(*stream), serialize_http_request(request_));
  exchange(std::move(*stream), fmt::format("CONNECT {0} HTTP/1.1\r\nHost: {0}\r\nUser-Agent: kz\r\n\r\n",
                                           HostPort{request_.url.host, request_.url.port}.text()));
}

void HttpClient::exchange(std::shared_ptr<Stream> stream, const std::string& message) {
  response_.emplace(request_.body_max);
  stream_ = std::move(stream);
  stream_->start([this](Bytes bytes) { on_bytes(bytes); },
                 [this](const Error&) {
                   if (!ended_) end(response_->finish());
                 });
  stream_->send(Chain(Slice::copy_of(message)));
}

void HttpClient::on_bytes(Bytes bytes) {
  if (ended_) return;
  auto outcome = response_->feed(as_text(bytes));
  if (awaits_tunnel_ && response_->status() == 200) return secure_tunnel();
  if (!outcome) return;

  // A response to CONNECT is not protected by TLS, so it must not redirect the request.
  auto next = awaits_tunnel_ ? std::nullopt : redirected_request(request_, response_->status(), response_->location());
  if (!next) return end(std::move(*outcome));
  request_ = std::move(*next);
  stream_->close();
  connect();
}

void HttpClient::secure_tunnel() {
  awaits_tunnel_ = false;
  response_.reset();
  // The server's address is unknown, so its certificate must name the host of the URL.
  tunnel_handshake_.emplace(reactor_).start(stream_->release(), request_.tls, {Address(), request_.url.host},
                                            [this](Result<SecuredSocket> socket) {
                                              if (!socket) return connected(std::unexpected(socket.error()));
                                              connected(std::make_shared<Stream>(reactor_, std::move(*socket), false));
                                            });
}

void HttpClient::end(Fallible<std::string> outcome) {
  if (std::exchange(ended_, true)) return;
  const unsigned status = response_ ? response_->status() : 0;
  temporary_ = temporary_ && !outcome && (is_temporary_status(status) || !is_response_error(outcome.error()));
  retry_after_ = temporary_ && status != 0 ? response_->retry_after(reactor_.now().wall_ms) : Duration{};
  if (!outcome) explain(outcome.error());
  reactor_.cancel(std::exchange(timer_, 0));
  // Post the rest, because it may destroy this object and we are inside a callback of its stream.
  reactor_.post(
      lifetime_.guard([this, result = std::move(outcome)]() mutable { retry_or_complete(std::move(result)); }));
}

void HttpClient::explain(Failure& error) const {
  if (response_ && response_->status() > 200) {
    error.cause = printable_reason(response_->error_reason(), original_.authorization);
    // Only the server is named, because the rest of the URL may hold a session.
    const bool redirects = response_->status() < 400 && !response_->location().empty();
    const auto target = redirects ? request_.url.resolve(response_->location()) : std::nullopt;
    if (target)
      error.append(fmt::format(", a redirect to {}://{}", target->tls ? "https" : "http", target->authority()));
  }
  if (retry_after_ > Duration{}) error.append(fmt::format(" (Retry-After: {} s)", retry_after_ / ms(1000)));
  if (const auto proxy = proxy_of(request_)) error.append(fmt::format(" (through the proxy {})", proxy->text()));
  if (awaits_tunnel_) error.code = Errc::kOther;  // the status is the proxy's
}

void HttpClient::retry_or_complete(Fallible<std::string> outcome) {
  const Retries& retries = original_.retries;
  const Duration delay = std::max(retries.backoff.delay(retries_), retry_after_);
  const Duration window = retry_after_ > Duration{} ? std::max(retries.window, retries.asked_window) : retries.window;
  if (!temporary_ || retries_ >= retries.count_max || reactor_.now().mono + delay > started_ + window) {
    Done done = std::move(done_);
    return done(std::move(outcome));
  }

  ++retries_;
  dial_.reset();
  tunnel_handshake_.reset();
  if (stream_) std::exchange(stream_, nullptr)->close();
  if (retries.on_retry) retries.on_retry(outcome.error(), delay);
  timer_ = reactor_.after(delay, [this] { begin_attempt(); });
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
