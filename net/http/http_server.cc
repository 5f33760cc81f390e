#include "net/http/http_server.h"

#include <algorithm>

namespace kz::net {
namespace {

constexpr Duration kLaterPause = ms(10);

// Sends the pieces of a response, each in an event of its own and after the previous one has been written. The exchange
// owns it.
class PieceSender : public std::enable_shared_from_this<PieceSender> {
 public:
  PieceSender(Reactor& reactor, std::weak_ptr<HttpExchange> exchange, std::function<HttpPiece(std::string&)> pieces)
      : reactor_(reactor), exchange_(std::move(exchange)), pieces_(std::move(pieces)) {}

  void schedule(Duration delay = {}) {
    if (std::exchange(scheduled_, true)) return;
    auto work = [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->send_piece();
    };
    if (delay == Duration{}) return reactor_.post(std::move(work));
    reactor_.after(delay, std::move(work));
  }

 private:
  void send_piece() {
    scheduled_ = false;
    const auto exchange = exchange_.lock();
    if (!exchange || !exchange->open() || exchange->unsent_bytes() > 0) return;  // on_drained schedules it again
    std::string piece;
    const HttpPiece what = pieces_(piece);
    if (what == HttpPiece::kPending) return schedule(kLaterPause);
    exchange->write(piece);
    if (what == HttpPiece::kLast) return exchange->end();
    schedule();
  }

  Reactor& reactor_;
  const std::weak_ptr<HttpExchange> exchange_;
  const std::function<HttpPiece(std::string&)> pieces_;
  bool scheduled_ = false;
};

void serve_exchange(Reactor& reactor, const HttpServer::Handler& handler, const HttpServer::Interceptor& interceptor,
                    const std::shared_ptr<HttpExchange>& exchange) {
  const std::string& method = exchange->request.method;
  HttpHeaders headers;
  // The header of Jetty's SecureRequestCustomizer, with ZooKeeper's max-age of one day.
  if (exchange->request.tls) headers.emplace_back("Strict-Transport-Security", "max-age=86400; includeSubDomains");
  // ZooKeeper configures Jetty to forbid TRACE.
  if (method == "TRACE") return exchange->respond_with_error_page(403, headers);
  const HttpRequest request = parse_target(exchange->request.target);
  if (interceptor && interceptor(request, exchange, headers)) return;
  if (method != "GET" && method != "HEAD") {
    headers.emplace(headers.begin(), "Allow", "GET, HEAD, OPTIONS");
    return method == "OPTIONS" ? exchange->respond(200, headers, "") : exchange->respond_with_error_page(405, headers);
  }
  HttpResponse response = handler(request);
  if (!response.content_type.empty()) headers.emplace(headers.begin(), "Content-Type", response.content_type);
  if (!response.pieces) return exchange->respond(response.status, headers, response.body);
  const auto sender = std::make_shared<PieceSender>(reactor, exchange, std::move(response.pieces));
  exchange->on_drained = [sender] { sender->schedule(); };
  exchange->begin(response.status, headers);
}

}  // namespace

struct HttpServer::Impl : AsyncHttpServer {
  using AsyncHttpServer::AsyncHttpServer;
};

HttpServer::HttpServer(Reactor& reactor, Duration idle_timeout, Handler handler, Interceptor interceptor)
    : impl_(std::make_shared<Impl>(reactor,
                                   HttpLimits{.idle_timeout = idle_timeout, .stream_bodies = interceptor != nullptr},
                                   [&reactor, respond = std::move(handler), interceptor](const auto& exchange) {
                                     serve_exchange(reactor, respond, interceptor, exchange);
                                   })) {}

HttpServer::~HttpServer() = default;

int64_t HttpServer::take_plain_connections() { return impl_->take_plain_connections(); }

Result<uint16_t> HttpServer::listen(const std::string& host, uint16_t port, TlsConfig tls) {
  return impl_->listen(host, port, std::move(tls));
}

}  // namespace kz::net
