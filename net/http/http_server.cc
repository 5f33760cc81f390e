#include "net/http/http_server.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <ctime>
#include <unordered_map>

#include "core/base/log.h"
#include "core/text/url_encoding.h"
#include "net/listener.h"
#include "net/stream.h"

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wsign-conversion"
#pragma GCC diagnostic ignored "-Wshadow"
#pragma GCC diagnostic ignored "-Wpedantic"
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#pragma GCC diagnostic pop

namespace kz::net {
namespace {

namespace http = boost::beast::http;

constexpr uint32_t kHeaderMax = 8192;  // the same as Jetty
constexpr uint64_t kBodyMax = 65536;   // request bodies are read and discarded
constexpr size_t kConnectionsMax = 200;
constexpr size_t kUnsentMax = 4 << 20;  // limits the output queued for a client that does not read
constexpr Duration kLaterPause = ms(10);

std::string http_date(int64_t wall_ms) {
  return fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", fmt::gmtime(static_cast<std::time_t>(wall_ms / 1000)));
}

HttpResponse error_page(int status) {
  const std::string reason(http::obsolete_reason(static_cast<http::status>(status)));
  return {
      status, "text/html;charset=utf-8",
      fmt::format("<html><head><title>Error {0} {1}</title></head><body><h2>HTTP ERROR {0} {1}</h2></body></html>\n",
                  status, reason)};
}

}  // namespace

HttpRequest parse_target(std::string_view target) {
  // The absolute form that proxies send: scheme://host/path.
  if (const size_t scheme = target.find("://"); !target.starts_with('/') && scheme != std::string_view::npos) {
    const size_t slash = target.find('/', scheme + 3);
    target = slash == std::string_view::npos ? "/" : target.substr(slash);
  }
  target = target.substr(0, target.find('#'));
  const size_t mark = target.find('?');
  HttpRequest out{url_decode(target.substr(0, mark), false), {}};
  if (mark == std::string_view::npos) return out;
  std::string_view query = target.substr(mark + 1);
  while (!query.empty()) {
    const size_t end = std::min(query.find('&'), query.size());
    const std::string_view pair = query.substr(0, end);
    query.remove_prefix(std::min(end + 1, query.size()));
    if (pair.empty()) continue;
    const size_t eq = pair.find('=');
    out.parameters.emplace(url_decode(pair.substr(0, eq), true),
                           eq == std::string_view::npos ? "" : url_decode(pair.substr(eq + 1), true));
  }
  return out;
}

struct HttpServer::Impl : std::enable_shared_from_this<HttpServer::Impl> {
  struct Client {
    std::shared_ptr<Stream> stream;
    std::unique_ptr<http::request_parser<http::string_body>> parser;
    std::string unparsed;  // received but not yet parsed
    TimePoint active;
    bool closing = false;
    // Produces the response that is being streamed. Empty if there is none.
    std::function<HttpPiece(std::string&)> pieces{};
    bool chunked = false;               // HTTP/1.1; otherwise closing the connection ends the body
    bool close_after_response = false;  // close the connection after this response
    bool piece_scheduled = false;       // a call to send_piece() is scheduled
  };

  Impl(Reactor& r, Duration idle_time, Handler h) : reactor(r), idle(idle_time), handler(std::move(h)) {}

  void accepted(SecuredSocket socket, bool loopback);
  void received(uint64_t id, Bytes bytes);
  // Returns false if the connection is closing or more input is needed.
  bool process_request(Client& client);
  void respond(Client& client);
  void send(Client& client, const HttpResponse& response, bool head, bool keep_alive, unsigned version,
            std::string_view extra = {});
  void send_piece(uint64_t id);
  void schedule_piece(uint64_t id, Client& client);
  void process_requests(uint64_t id, Client& client);
  void drop(uint64_t id);
  void check_idle();

  Reactor& reactor;
  Duration idle;
  Handler handler;
  std::unique_ptr<Listener> listener;
  std::unordered_map<uint64_t, Client> clients;
  uint64_t last_id = 0;
  TimerId idle_timer = 0;
  TlsConfig tls;
  TlsHandshakes handshakes{reactor};
  int64_t plain_connections = 0;
};

void HttpServer::Impl::accepted(SecuredSocket socket, bool loopback) {
  if (tls && !socket.tls) ++plain_connections;
  auto stream = std::make_shared<Stream>(reactor, std::move(socket), loopback);
  if (clients.size() >= kConnectionsMax) return stream->close();
  const uint64_t id = ++last_id;
  Client& client = clients[id];
  client.stream = stream;
  client.active = reactor.now().mono;
  const std::weak_ptr<Impl> weak = weak_from_this();
  stream->start(
      [weak, id](Bytes bytes) {
        if (const auto self = weak.lock()) self->received(id, bytes);
      },
      [weak, id](Error) {
        if (const auto self = weak.lock()) self->drop(id);
      },
      [weak, id] {
        const auto self = weak.lock();
        if (!self) return;
        const auto at = self->clients.find(id);
        if (at != self->clients.end() && at->second.pieces) self->schedule_piece(id, at->second);
      });
  if (idle_timer == 0) check_idle();
}

void HttpServer::Impl::drop(uint64_t id) {
  const auto it = clients.find(id);
  if (it == clients.end()) return;
  const auto stream = it->second.stream;
  clients.erase(it);
  stream->close();
}

// One timer serves all connections, so a connection is closed one to two idle timeouts after its last activity.
void HttpServer::Impl::check_idle() {
  idle_timer = 0;
  std::vector<uint64_t> old;
  for (const auto& [id, client] : clients) {
    if (reactor.now().mono - client.active > idle) old.push_back(id);
  }
  for (const uint64_t id : old) drop(id);
  if (clients.empty()) return;
  idle_timer = reactor.after(idle, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->check_idle();
  });
}

void HttpServer::Impl::received(uint64_t id, Bytes bytes) {
  const auto it = clients.find(id);
  if (it == clients.end() || it->second.closing) return;
  Client& client = it->second;
  const auto keep = client.stream;
  client.active = reactor.now().mono;
  client.unparsed.append(as_text(bytes));
  // Limit the pipelined input that is buffered while a response is being streamed.
  if (client.pieces && client.unparsed.size() > kHeaderMax + kBodyMax) return drop(id);
  process_requests(id, client);
}

void HttpServer::Impl::process_requests(uint64_t id, Client& client) {
  while (!client.closing && !client.pieces && process_request(client)) {
  }
  if (client.pieces) schedule_piece(id, client);
  // The stream closes itself after sending the last response.
  if (client.closing) clients.erase(id);
}

void HttpServer::Impl::schedule_piece(uint64_t id, Client& client) {
  if (std::exchange(client.piece_scheduled, true)) return;
  reactor.post([weak = weak_from_this(), id] {
    if (const auto self = weak.lock()) self->send_piece(id);
  });
}

void HttpServer::Impl::send_piece(uint64_t id) {
  const auto at = clients.find(id);
  if (at == clients.end()) return;
  Client& client = at->second;
  const auto keep = client.stream;
  client.piece_scheduled = false;
  if (!client.pieces || keep->bytes_to_send() > 0) return;  // called again when the stream has drained
  std::string piece;
  const HttpPiece what = client.pieces(piece);
  if (what == HttpPiece::kPending) {
    client.piece_scheduled = true;
    reactor.after(kLaterPause, [weak = weak_from_this(), id] {
      if (const auto self = weak.lock()) self->send_piece(id);
    });
    return;
  }
  client.active = reactor.now().mono;
  if (client.chunked) {
    if (!piece.empty()) piece = fmt::format("{:x}\r\n{}\r\n", piece.size(), piece);
    if (what == HttpPiece::kLast) piece += "0\r\n\r\n";
  }
  if (what == HttpPiece::kLast) client.pieces = nullptr;
  if (!piece.empty()) keep->send(Chain(Slice::copy_of(piece)));
  if (what == HttpPiece::kMore) {
    if (keep->bytes_to_send() == 0) schedule_piece(id, client);
    return;
  }
  if (!client.close_after_response) return process_requests(id, client);
  client.closing = true;
  keep->close_after_send();
  clients.erase(id);
}

bool HttpServer::Impl::process_request(Client& client) {
  if (client.unparsed.empty()) return false;
  if (!client.parser) {
    client.parser = std::make_unique<http::request_parser<http::string_body>>();
    client.parser->header_limit(kHeaderMax);
    client.parser->body_limit(kBodyMax);
    client.parser->eager(true);
  }
  boost::beast::error_code error;
  const size_t used = client.parser->put(boost::asio::buffer(client.unparsed), error);
  client.unparsed.erase(0, used);
  if (error == http::error::need_more) return false;
  if (error) {
    const bool large = error == http::error::header_limit;
    send(client, error_page(large ? 431 : error == http::error::body_limit ? 413 : 400), false, false, 11);
    return false;
  }
  if (!client.parser->is_done()) return used > 0;
  respond(client);
  client.parser.reset();
  return true;
}

void HttpServer::Impl::respond(Client& client) {
  const auto& request = client.parser->get();
  const bool keep_alive = request.keep_alive();
  const bool head = request.method() == http::verb::head;
  switch (request.method()) {
    case http::verb::get:
    case http::verb::head:
      return send(client, handler(parse_target({request.target().data(), request.target().size()})), head, keep_alive,
                  request.version());
    case http::verb::options:
      return send(client, {}, false, keep_alive, request.version(), "Allow: GET, HEAD, OPTIONS\r\n");
    case http::verb::trace:  // ZooKeeper configures Jetty to forbid TRACE
      return send(client, error_page(403), false, keep_alive, request.version());
    default:
      return send(client, error_page(405), false, keep_alive, request.version(), "Allow: GET, HEAD, OPTIONS\r\n");
  }
}

void HttpServer::Impl::send(Client& client, const HttpResponse& response, bool head, bool keep_alive, unsigned version,
                            std::string_view extra) {
  const std::string reason(http::obsolete_reason(static_cast<http::status>(response.status)));
  if (response.pieces && version < 11) keep_alive = false;
  std::string text =
      fmt::format("HTTP/1.1 {} {}\r\nDate: {}\r\n", response.status, reason, http_date(reactor.now().wall_ms));
  if (!response.content_type.empty()) text += fmt::format("Content-Type: {}\r\n", response.content_type);
  text += extra;
  // The header of Jetty's SecureRequestCustomizer, with ZooKeeper's max-age of one day.
  if (client.stream->tls()) text += "Strict-Transport-Security: max-age=86400; includeSubDomains\r\n";
  if (!keep_alive) text += "Connection: close\r\n";
  if (keep_alive && version < 11) text += "Connection: keep-alive\r\n";
  if (!response.pieces) text += fmt::format("Content-Length: {}\r\n", response.body.size());
  if (response.pieces && version >= 11) text += "Transfer-Encoding: chunked\r\n";
  text += fmt::format("Server: kz/{}\r\n\r\n", KZ_VERSION);
  if (!head) text += response.body;
  client.stream->send(Chain(Slice::copy_of(text)));
  if (response.pieces && !head) {
    client.pieces = response.pieces;
    client.chunked = version >= 11;
    client.close_after_response = !keep_alive;
    return;
  }
  if (keep_alive && client.stream->bytes_to_send() <= kUnsentMax) return;
  client.closing = true;
  client.stream->close_after_send();
}

HttpServer::HttpServer(Reactor& reactor, Duration idle_timeout, Handler handler)
    : impl_(std::make_shared<Impl>(reactor, idle_timeout, std::move(handler))) {}

HttpServer::~HttpServer() {
  impl_->listener.reset();
  impl_->reactor.cancel(impl_->idle_timer);
  for (auto& [id, client] : impl_->clients) client.stream->close();
  impl_->clients.clear();
}

int64_t HttpServer::take_plain_connections() { return std::exchange(impl_->plain_connections, 0); }

Result<uint16_t> HttpServer::listen(const std::string& host, uint16_t port, TlsConfig tls) {
  KZ_TRY(const int fd, listen_socket(host == "0.0.0.0" ? "" : host, port, -1, -1));
  KZ_TRY(const uint16_t bound, local_port(fd));
  impl_->tls = std::move(tls);
  impl_->listener =
      std::make_unique<Listener>(impl_->reactor, fd, [impl = impl_.get()](int peer, const Address& address) {
        configure_stream(peer, address);
        impl->handshakes.start(peer, impl->tls, {address, ""}, [impl, address](Result<SecuredSocket> socket) {
          if (socket) impl->accepted(std::move(*socket), address.loopback());
        });
      });
  impl_->listener->start();
  return bound;
}

}  // namespace kz::net
