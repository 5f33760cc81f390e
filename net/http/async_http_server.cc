#include "net/http/async_http_server.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <optional>
#include <set>

#include "core/base/client_network.h"
#include "core/base/largest_holder.h"
#include "core/base/log.h"
#include "core/text/text.h"
#include "core/tls/x500_name.h"
#include "net/listener.h"
#include "net/peer_user.h"
#include "net/stream.h"
#include "net/warning_interval.h"

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wsign-conversion"
#pragma GCC diagnostic ignored "-Wshadow"
#pragma GCC diagnostic ignored "-Wpedantic"
#include <boost/beast/http/parser.hpp>
#pragma GCC diagnostic pop

namespace kz::net {
namespace {

namespace http = boost::beast::http;

constexpr size_t kPipelinedBytesMax = 64 << 10;  // the input that may wait, in addition to one request header
constexpr Duration kTimeoutCheckInterval = ms(1000);

std::string http_date(int64_t wall_ms) {
  return fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", fmt::gmtime(static_cast<std::time_t>(wall_ms / 1000)));
}

std::string reason_phrase(int status) { return std::string(http::obsolete_reason(static_cast<http::status>(status))); }

// A Beast body type like string_body, except that it does not allocate the announced length in advance.
struct ArrivingBody {
  using value_type = std::string;
  struct reader {
    template <class Header>
    reader(Header&, value_type& body) : text(body) {}
    void init(const boost::optional<uint64_t>&, boost::beast::error_code& error) { error = {}; }
    size_t put(boost::asio::const_buffer bytes, boost::beast::error_code& error) {
      error = {};
      text.append(static_cast<const char*>(bytes.data()), bytes.size());
      return bytes.size();
    }
    void finish(boost::beast::error_code& error) { error = {}; }
    value_type& text;
  };
};

}  // namespace

struct AsyncHttpServer::Impl {
  Impl(Reactor& r, HttpLimits l, Handler h) : reactor(r), limits(l), handler(std::move(h)) {}

  void accepted(SecuredSocket socket, const Address& peer);
  bool make_room(const std::string& network);
  void close_largest(size_t (HttpConnection::*held)() const, std::string_view limit);
  void warn_of_limit(const std::string& network, std::string_view limit);
  void limit_input();
  void limit_output();
  void check_timeouts();

  Reactor& reactor;
  const HttpLimits limits;
  const Handler handler;
  std::unique_ptr<Listener> listener;
  std::set<std::shared_ptr<HttpConnection>> connections;
  size_t input_bytes = 0;
  TimerId timer = 0;
  TlsConfig tls;
  TlsHandshakes handshakes{reactor};
  int64_t plain_connections = 0;
  WarningInterval limit_warning;
};

// Owned by the server until it closes. Callers hold a reference while they call a method.
class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
 public:
  HttpConnection(AsyncHttpServer::Impl& server, std::shared_ptr<Stream> stream, std::string peer_ip,
                 std::optional<uid_t> user)
      : server_(server),
        stream_(std::move(stream)),
        peer_ip_(std::move(peer_ip)),
        network_(client_network(peer_ip_)),
        peer_user_(user),
        active_(now()) {}

  void start() {
    const std::weak_ptr<HttpConnection> weak = weak_from_this();
    stream_->allow_half_close([weak] {
      const auto self = weak.lock();
      if (!self) return;
      self->input_ended_ = true;
      self->process_requests();
    });
    stream_->start(
        [weak](Bytes bytes) {
          if (const auto self = weak.lock()) self->received(as_text(bytes));
        },
        [weak](Error) {
          if (const auto self = weak.lock()) self->close(true);
        },
        [weak] {
          const auto self = weak.lock();
          if (!self) return;
          if (self->closing_) return self->finish();
          if (!self->exchange_) return self->resume_requests();
          if (const auto callback = self->exchange_->on_drained) callback();
        });
  }

  void close(bool notify) {
    const auto exchange = release();
    stream_->close();
    if (notify && exchange && exchange->on_closed) std::exchange(exchange->on_closed, nullptr)();
  }

  // Sends the status line and the headers, followed by the body unless it will be streamed.
  void send_head(int status, const HttpHeaders& headers, std::optional<std::string_view> body) {
    if (streaming_) keep_alive_ = false;
    if (exchange_) exchange_->on_piece_ = nullptr;
    if (!body && !http11_) keep_alive_ = false;  // without chunks, closing the connection ends the body
    std::string text = fmt::format("HTTP/1.1 {} {}\r\nDate: {}\r\n", status, reason_phrase(status),
                                   http_date(server_.reactor.now().wall_ms));
    for (const auto& [name, value] : headers) text += name + ": " + value + "\r\n";
    if (!keep_alive_) text += "Connection: close\r\n";
    if (keep_alive_ && !http11_) text += "Connection: keep-alive\r\n";
    if (body) text += fmt::format("Content-Length: {}\r\n", body->size());
    if (!body && http11_) text += "Transfer-Encoding: chunked\r\n";
    text += fmt::format("Server: kz/{}\r\n\r\n", KZ_VERSION);
    if (body && !head_) text += *body;
    send(text);
    if (body || head_) finish();
  }

  // An empty chunk ends the body.
  void send_chunk(std::string_view data) {
    send(http11_ ? fmt::format("{:x}\r\n{}\r\n", data.size(), data) : std::string(data));
    if (data.empty()) finish();
  }

  // Tells a client that waits for permission to send its body (RFC 9110, section 10.1.1).
  void invite_body() {
    if (streaming_ && http11_ && equals_ignore_case(exchange_->request.header("expect"), "100-continue")) {
      send("HTTP/1.1 100 Continue\r\n\r\n");
    }
  }
  const std::string& network() const { return network_; }
  size_t input_bytes() const { return input_bytes_; }
  bool has_sent_request() const { return requests_ > 0; }
  bool body_pending() const { return streaming_; }

  size_t unsent_bytes() const { return stream_->bytes_to_send(); }
  // When the connection last made progress; nullopt while the handler has a request. Unsent output does not protect a
  // connection, because a client could then hold all of them by not reading.
  std::optional<TimePoint> idle_since() const { return exchange_ ? std::nullopt : std::optional(active_); }

  bool timed_out() {
    const size_t unsent = unsent_bytes();
    const bool waits_for_handler = exchange_ && !streaming_ && unsent == 0;
    if (waits_for_handler || queued_bytes_ - unsent != written_bytes_) active_ = now();
    written_bytes_ = queued_bytes_ - unsent;
    const HttpLimits& limits = server_.limits;
    if (parser_ && limits.request_timeout > Duration{} && now() - request_start_ > limits.request_timeout) return true;
    return now() - active_ > limits.idle_timeout;
  }

 private:
  TimePoint now() const { return server_.reactor.now().mono; }

  void send(std::string_view text) {
    if (text.empty()) return;
    queued_bytes_ += text.size();
    stream_->send(Chain(Slice::copy_of(text)));
  }

  void set_input_bytes(size_t bytes) {
    if (released_) bytes = 0;
    server_.input_bytes += bytes - std::exchange(input_bytes_, bytes);
  }

  std::shared_ptr<HttpExchange> detach_exchange() {
    if (exchange_) exchange_->connection_.reset();
    return std::move(exchange_);
  }

  // Leaves the server, and returns the exchange that was in progress.
  std::shared_ptr<HttpExchange> release() {
    if (!std::exchange(released_, true)) {
      set_input_bytes(0);
      server_.connections.erase(shared_from_this());
    }
    return detach_exchange();
  }

  void received(std::string_view bytes) {
    if (released_ || closing_) return;
    // A body that is being discarded is no progress, so the idle timeout limits it.
    if (unsent_bytes() == 0 && (exchange_ || !streaming_)) active_ = now();
    unparsed_ += bytes;
    set_input_bytes(input_bytes_ + bytes.size());
    process_requests();
    // This limits pipelined input and the line that starts a chunk, which Beast does not.
    if (unparsed_.size() > server_.limits.header_bytes + kPipelinedBytesMax && !released_) close(true);
    server_.limit_input();
  }

  // A request waits until the previous response has been sent, so that a client that does not read holds only one.
  void process_requests() {
    processing_ = true;
    // One request in each turn of the event loop, so that a client cannot keep it with pipelined requests.
    const uint64_t before = requests_;
    while (!released_ && !closing_ && (streaming_ || (!exchange_ && unsent_bytes() == 0 && requests_ == before)) &&
           !unparsed_.empty() && parse_some()) {
    }
    processing_ = false;
    if (released_) return;
    if (requests_ != before && !exchange_) return resume_requests();
    if (!input_ended_) return;
    // The client sends no more, so a request that is incomplete now stays incomplete.
    if (streaming_ || (exchange_ ? server_.limits.cancel_at_end_of_input : unsent_bytes() == 0)) close(true);
  }

  // Returns false if more input is needed.
  bool parse_some() {
    if (!parser_) {
      parser_.emplace();
      parser_->header_limit(server_.limits.header_bytes);
      parser_->body_limit(server_.limits.stream_bodies ? UINT64_MAX : server_.limits.body_bytes);
      request_start_ = now();
    }

    boost::beast::error_code error;
    const size_t used = parser_->put(boost::asio::buffer(unparsed_), error);
    unparsed_.erase(0, used);
    if (error == http::error::need_more) return false;

    if (!error && !streaming_ && has_unknown_coding()) error = http::error::bad_transfer_encoding;
    if (error && streaming_) {
      close(true);
      return false;
    }
    if (error) {
      head_ = keep_alive_ = false;
      const int status = error == http::error::header_limit ? 431 : error == http::error::body_limit ? 413 : 400;
      HttpExchange(weak_from_this(), HttpMessage()).respond_with_error_page(status);
      return false;
    }

    if (streaming_) {
      pass_body_piece();
      return used > 0;
    }

    // Beast adds the trailer's fields to the header's, but a proxy does not filter them.
    if (parser_->is_header_done() && !incomplete_) incomplete_ = with_header_fields();
    streaming_ = server_.limits.stream_bodies && parser_->is_header_done() && !parser_->is_done();
    if (!streaming_ && !parser_->is_done()) return used > 0;

    exchange_ = std::make_shared<HttpExchange>(weak_from_this(), take_request());
    server_.handler(std::shared_ptr(exchange_));
    return true;
  }

  // Beast would take the body of such a request for the next request (RFC 9112, section 6.3).
  bool has_unknown_coding() const {
    const auto [first, last] = parser_->get().equal_range(http::field::transfer_encoding);
    return parser_->is_header_done() && first != last &&
           (std::next(first) != last || !equals_ignore_case(std::string(first->value()), "chunked"));
  }

  void pass_body_piece() {
    const std::string piece = std::exchange(parser_->get().body(), {});
    streaming_ = !parser_->is_done();
    if (!streaming_) parser_.reset();
    set_input_bytes(unparsed_.size());
    if (const auto exchange = exchange_) {
      if (const auto callback = exchange->on_piece_) callback(piece, !streaming_);  // a copy, because it may respond
    } else if (!streaming_) {
      finish();
    }
  }

  HttpMessage with_header_fields() const {
    HttpMessage out{std::string(parser_->get().method_string()), std::string(parser_->get().target())};
    for (const auto& field : parser_->get()) {
      const auto [entry, added] = out.headers.try_emplace(lower(std::string(field.name_string())));
      if (!added) {
        out.repeated_headers.insert(entry->first);
        entry->second += entry->first == "cookie" ? "; " : ", ";
      }
      entry->second += std::string(field.value());
    }
    return out;
  }

  HttpMessage take_request() {
    ++requests_;
    auto& parsed = parser_->get();
    head_ = parsed.method() == http::verb::head;
    keep_alive_ = parsed.keep_alive();
    http11_ = parsed.version() >= 11;
    HttpMessage out = *std::exchange(incomplete_, std::nullopt);
    out.body = std::move(parsed.body());
    out.peer_ip = peer_ip_;
    out.peer_user = peer_user_;
    out.tls = stream_->tls() != nullptr;
    if (const X509* certificate = out.tls ? stream_->tls()->peer_certificate() : nullptr) {
      out.peer_subject = tls::x500_name(X509_get_subject_name(certificate));
    }
    if (!streaming_) parser_.reset();
    if (unparsed_.empty()) unparsed_.shrink_to_fit();
    set_input_bytes(unparsed_.size());
    return out;
  }

  void finish() {
    detach_exchange();
    active_ = now();
    // Closing while the client still sends would reset the connection, and the client might never see the response.
    if (streaming_) return;
    if (!keep_alive_) {
      closing_ = unsent_bytes() > 0;
      if (closing_) return;
      release();
      return stream_->close();
    }
    resume_requests();
  }

  void resume_requests() {
    if (processing_ || (unparsed_.empty() && !input_ended_)) return;
    // Posted, so that the handler does not run inside the code that completed the previous response.
    server_.reactor.post([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->process_requests();
    });
  }

  AsyncHttpServer::Impl& server_;
  const std::shared_ptr<Stream> stream_;
  const std::string peer_ip_, network_;
  const std::optional<uid_t> peer_user_;
  std::optional<http::request_parser<ArrivingBody>> parser_;  // set while a request is incomplete
  std::optional<HttpMessage> incomplete_;                     // that request, once its header has arrived
  uint64_t requests_ = 0;
  std::string unparsed_;
  std::shared_ptr<HttpExchange> exchange_;  // the request that awaits its response
  size_t input_bytes_ = 0;                  // this connection's part of the server's input_bytes
  size_t queued_bytes_ = 0, written_bytes_ = 0;
  TimePoint active_, request_start_;
  bool head_ = false, keep_alive_ = false, http11_ = true;  // of the current request
  bool processing_ = false, released_ = false;
  bool input_ended_ = false;  // the client has closed its sending side
  bool closing_ = false;      // it closes when its output has been sent, and counts toward the limits until then
  bool streaming_ = false;    // the handler has the request, and a part of its body has yet to arrive
};

void HttpExchange::respond(int status, const HttpHeaders& headers, std::string_view body) {
  if (const auto connection = connection_.lock()) connection->send_head(status, headers, body);
}

void HttpExchange::respond_with_error_page(int status, HttpHeaders headers) {
  headers.emplace(headers.begin(), "Content-Type", "text/html;charset=utf-8");
  respond(
      status, headers,
      fmt::format("<html><head><title>Error {0} {1}</title></head><body><h2>HTTP ERROR {0} {1}</h2></body></html>\n",
                  status, reason_phrase(status)));
}

void HttpExchange::begin(int status, const HttpHeaders& headers) {
  if (const auto connection = connection_.lock()) connection->send_head(status, headers, std::nullopt);
}

void HttpExchange::write(std::string_view data) {
  if (const auto connection = connection_.lock(); connection && !data.empty()) connection->send_chunk(data);
}

void HttpExchange::end() {
  if (const auto connection = connection_.lock()) connection->send_chunk({});
}

void HttpExchange::read_body(std::function<void(std::string_view, bool)> on_piece) {
  const auto connection = connection_.lock();
  if (!connection) return;
  if (!connection->body_pending()) return on_piece(request.body, true);
  on_piece_ = std::move(on_piece);
  connection->invite_body();
}

void HttpExchange::abort() {
  if (const auto connection = connection_.lock()) connection->close(false);
}

size_t HttpExchange::unsent_bytes() const {
  const auto connection = connection_.lock();
  return connection ? connection->unsent_bytes() : 0;
}

void AsyncHttpServer::Impl::warn_of_limit(const std::string& network, std::string_view limit) {
  if (!limit_warning.is_due(reactor.now().mono)) return;
  log::Logger("kz.net.HttpServer")
      .warn("Closing an HTTP connection from {}: the port is at its limit for {}", network, limit);
}

bool AsyncHttpServer::Impl::make_room(const std::string& network) {
  if (connections.size() < limits.connections) return true;
  // A flood of silent connections from many addresses must not displace the users behind one proxy.
  std::vector<std::shared_ptr<HttpConnection>> candidates(connections.begin(), connections.end());
  std::erase_if(candidates, [](const auto& connection) { return connection->has_sent_request(); });
  if (candidates.size() <= connections.size() / 4) candidates.assign(connections.begin(), connections.end());
  Holdings counts{{network, 1}};
  for (const auto& connection : candidates) ++counts[connection->network()];
  const std::string& largest = largest_holder(counts).first;
  const std::shared_ptr<HttpConnection> victim = *std::ranges::min_element(candidates, {}, [&](const auto& connection) {
    return std::pair(counts.at(connection->network()) != counts.at(largest),
                     connection->idle_since().value_or(TimePoint::max()));
  });
  warn_of_limit(victim->network(), "connections");
  // A request in progress gives way only to a client that holds less.
  if (!victim->idle_since() && counts.at(network) == counts.at(largest)) return false;
  victim->close(true);
  return true;
}

// Closes the connection that holds the most in the network that holds the most.
void AsyncHttpServer::Impl::close_largest(size_t (HttpConnection::*held)() const, std::string_view limit) {
  Holdings bytes;
  for (const auto& connection : connections) bytes[connection->network()] += std::invoke(held, connection);
  const std::string& largest = largest_holder(bytes).first;
  const std::shared_ptr<HttpConnection> victim =
      *std::ranges::max_element(connections, {}, [&](const auto& connection) {
        return std::pair(connection->network() == largest, std::invoke(held, connection));
      });
  warn_of_limit(largest, limit);
  victim->close(true);
}

void AsyncHttpServer::Impl::limit_input() {
  while (input_bytes > limits.input_bytes) close_largest(&HttpConnection::input_bytes, "incomplete requests");
}

void AsyncHttpServer::Impl::limit_output() {
  while (true) {
    size_t total = 0, largest = 0;
    for (const auto& connection : connections) {
      total += connection->unsent_bytes();
      largest = std::max(largest, connection->unsent_bytes());
    }
    if (total - largest <= limits.output_bytes) return;
    close_largest(&HttpConnection::unsent_bytes, "unread responses");
  }
}

void AsyncHttpServer::Impl::accepted(SecuredSocket socket, const Address& peer) {
  if (tls && !socket.tls) ++plain_connections;
  const std::optional<uid_t> user = limits.find_peer_users ? peer_user(socket.fd) : std::nullopt;
  auto stream = std::make_shared<Stream>(reactor, std::move(socket), peer.loopback());
  if (!make_room(client_network(peer.ip()))) return stream->close();
  const auto connection = std::make_shared<HttpConnection>(*this, std::move(stream), peer.ip(), user);
  connections.insert(connection);
  connection->start();
  if (timer == 0) check_timeouts();
}

void AsyncHttpServer::Impl::check_timeouts() {
  timer = 0;
  for (const auto& connection : std::vector(connections.begin(), connections.end())) {
    if (connection->timed_out()) connection->close(true);
  }
  limit_output();
  if (connections.empty()) return;
  timer = reactor.after(std::min(limits.idle_timeout, kTimeoutCheckInterval), [this] { check_timeouts(); });
}

AsyncHttpServer::AsyncHttpServer(Reactor& reactor, HttpLimits limits, Handler handler)
    : impl_(std::make_unique<Impl>(reactor, limits, std::move(handler))) {}

AsyncHttpServer::~AsyncHttpServer() {
  impl_->listener.reset();
  impl_->reactor.cancel(impl_->timer);
  for (const auto& connection : std::exchange(impl_->connections, {})) connection->close(false);
}

int64_t AsyncHttpServer::take_plain_connections() { return std::exchange(impl_->plain_connections, 0); }

Result<uint16_t> AsyncHttpServer::listen(const std::string& host, uint16_t port, TlsConfig tls) {
  KZ_TRY(FileDescriptor socket, listen_socket(host, port, -1, -1));
  KZ_TRY(const uint16_t bound, local_port(socket.get()));
  impl_->tls = std::move(tls);
  impl_->listener = std::make_unique<Listener>(
      impl_->reactor, socket.release(), [impl = impl_.get()](int peer, const Address& address) {
        if (impl->handshakes.size() >= impl->limits.connections) impl->handshakes.evict();
        configure_stream(peer, address);
        impl->handshakes.start(peer, impl->tls, {address, ""}, [impl, address](Result<SecuredSocket> secured) {
          if (secured) impl->accepted(std::move(*secured), address);
        });
      });
  impl_->listener->start();
  return bound;
}

}  // namespace kz::net
