// Tests HttpServer: parsing of request targets and streamed response bodies.
#include "net/http/http_server.h"

#include <doctest/doctest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <thread>

#include "core/text/url_encoding.h"
#include "net/http/async_http_server.h"
#include "tests/unit/net/socket_client.h"

using namespace kz;
using namespace kz::net;

TEST_CASE("a request target is split into a path and query parameters") {
  HttpRequest r = parse_target("/commands/stmk?traceMask=17&x=a%20b+c&x=2&flag&&y=");
  CHECK(r.path == "/commands/stmk");
  CHECK(r.parameters.at("traceMask") == "17");
  CHECK(r.parameters.at("x") == "a b c");
  CHECK(r.parameters.at("flag").empty());
  CHECK(r.parameters.at("y").empty());
  CHECK(r.parameters.size() == 4);
  CHECK(parse_target("/a%2fb+c").path == "/a/b+c");
  CHECK(parse_target("http://host:1/metrics#x").path == "/metrics");
  CHECK(parse_target("http://host").path == "/");
  CHECK(parse_target("").path.empty());
  CHECK(parse_target("//a/b").path == "//a/b");
  CHECK(parse_target("http://[/metrics").path == "http://[/metrics");
}

TEST_CASE("a request target may contain characters that browsers and curl do not escape") {
  const HttpRequest r = parse_target("/é|%zz?name[]=up&q={\"a\":\"=?\"}&rate=100%");
  CHECK(r.path == "/é|%zz");
  CHECK(r.parameters.at("name[]") == "up");
  CHECK(r.parameters.at("q") == R"({"a":"=?"})");
  CHECK(r.parameters.at("rate") == "100%");
}

TEST_CASE("invalid percent escapes are left unchanged") {
  CHECK(url_decode("%", false) == "%");
  CHECK(url_decode("%4", false) == "%4");
  CHECK(url_decode("%zz%41", false) == "%zzA");
  CHECK(url_decode("a+b", false) == "a+b");
}

namespace {

struct HttpServerFixture {
  explicit HttpServerFixture(HttpServer::Handler handler) {
    reactor.start_thread();
    reactor.run_sync([&] {
      server = std::make_unique<HttpServer>(reactor, net::test::kNever, std::move(handler));
      port = *server->listen("127.0.0.1", 0);
    });
  }
  ~HttpServerFixture() {
    reactor.run_sync([&] { server.reset(); });
  }
  Reactor reactor{"http-test"};
  std::unique_ptr<HttpServer> server;
  uint16_t port = 0;
};

std::string read_line(net::test::SocketClient& client) {
  std::string line;
  while (!line.ends_with("\r\n")) {
    const std::string c = client.read(1);
    REQUIRE_FALSE(c.empty());
    line += c;
  }
  return line.substr(0, line.size() - 2);
}
std::string read_head(net::test::SocketClient& client) {
  std::string head;
  for (std::string line = read_line(client); !line.empty(); line = read_line(client)) head += line + "\n";
  return head;
}
std::string read_chunks(net::test::SocketClient& client) {
  std::string body;
  while (true) {
    const size_t size = std::stoul(read_line(client), nullptr, 16);
    body += client.read(size);
    REQUIRE(client.read(2) == "\r\n");
    if (size == 0) return body;
  }
}

// Streams pieces of 100 kB, one of which is delayed.
HttpResponse in_pieces() {
  HttpResponse out{200, "text/plain", "", {}};
  out.pieces = [n = 0](std::string& text) mutable {
    if (++n == 5) return HttpPiece::kPending;
    text.assign(100'000, static_cast<char>('a' + n));
    return n < 100 ? HttpPiece::kMore : HttpPiece::kLast;
  };
  return out;
}

}  // namespace

TEST_CASE("a large body is streamed no faster than the client reads, and the connection stays open") {
  std::atomic<int> pieces = 0;
  HttpServerFixture served([&](const HttpRequest& request) {
    if (request.path != "/large") return HttpResponse{200, "text/plain", "small"};
    HttpResponse out = in_pieces();
    out.pieces = [&pieces, next = std::move(out.pieces)](std::string& text) {
      ++pieces;
      return next(text);
    };
    return out;
  });
  net::test::SocketClient client(served.port, 4096);
  client.write("GET /large HTTP/1.1\r\nHost: x\r\n\r\nGET /small HTTP/1.1\r\nHost: x\r\n\r\n");
  const std::string head = read_head(client);
  CHECK(head.find("Transfer-Encoding: chunked") != std::string::npos);
  CHECK(head.find("Content-Length") == std::string::npos);
  std::this_thread::sleep_for(std::chrono::milliseconds(100));
  CHECK(pieces < 90);  // the remaining pieces wait for the reader
  const std::string body = read_chunks(client);
  REQUIRE(body.size() == 9'900'000);
  CHECK(body.front() == 'b');
  CHECK(body[400'000] == static_cast<char>('a' + 6));
  CHECK(body.back() == static_cast<char>('a' + 100));
  CHECK(read_head(client).find("Content-Length: 5") != std::string::npos);
  CHECK(client.read(5) == "small");
}

TEST_CASE("a client that closes its sending side gets the responses to its complete requests") {
  HttpServerFixture served([](const HttpRequest& request) {
    return request.path == "/pieces" ? in_pieces() : HttpResponse{200, "text/plain", std::string(9'000'000, 'x')};
  });
  net::test::SocketClient client(served.port);
  client.write("GET /pieces HTTP/1.1\r\nHost: x\r\n\r\nGET /whole HTTP/1.1\r\nHost: x\r\n\r\nGET /incomplete HT");
  ::shutdown(client.fd(), SHUT_WR);
  read_head(client);
  CHECK(read_chunks(client).size() == 9'900'000);
  read_head(client);
  CHECK(client.read(9'000'001).size() == 9'000'000);

  net::test::SocketClient silent(served.port);
  ::shutdown(silent.fd(), SHUT_WR);
  CHECK(silent.closed_by_peer());
}

TEST_CASE("clients that do not read share a limit, and the one that holds the most loses its connection") {
  Reactor reactor("http-test");
  reactor.start_thread();
  std::unique_ptr<AsyncHttpServer> server;
  std::promise<void> closed;
  const auto handler = [&](const std::shared_ptr<HttpExchange>& exchange) {
    if (exchange->request.target == "/small") return exchange->respond(200, {}, std::string(20 << 20, 'x'));
    exchange->on_closed = [&closed] { closed.set_value(); };
    exchange->begin(200, {});
    exchange->write(std::string(40 << 20, 'x'));
  };
  uint16_t port = 0;
  reactor.run_sync([&] {
    server = std::make_unique<AsyncHttpServer>(reactor, HttpLimits{.output_bytes = 1 << 20}, handler);
    port = *server->listen("127.0.0.1", 0);
  });
  net::test::SocketClient small(port), large(port, 4096);
  small.write("GET /small HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  large.write("GET /large HTTP/1.1\r\nHost: x\r\n\r\n");
  CHECK(closed.get_future().wait_for(net::test::kWaitTimeout) == std::future_status::ready);
  read_head(small);
  CHECK(small.read((20 << 20) + 1).size() == 20 << 20);
  CHECK(small.closed_by_peer());
  reactor.run_sync([&] { server.reset(); });
}

TEST_CASE("an HTTP/1.0 body ends with the connection, and HEAD gets no body") {
  HttpServerFixture served([](const HttpRequest&) { return in_pieces(); });
  net::test::SocketClient old(served.port);
  old.write("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  const std::string head = read_head(old);
  CHECK(head.find("Transfer-Encoding") == std::string::npos);
  CHECK(head.find("Connection: close") != std::string::npos);
  CHECK(old.read(9'900'001).size() == 9'900'000);
  CHECK(old.closed_by_peer());
  net::test::SocketClient client(served.port);
  client.write("HEAD / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  CHECK(read_head(client).find("200 OK") != std::string::npos);
  CHECK(client.closed_by_peer());
}
