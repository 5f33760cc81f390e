// A SocketServer fixture with a service whose behavior is selected by the first byte of each request.
#pragma once
#include <doctest/doctest.h>
#include <fcntl.h>

#include <mutex>
#include <ranges>
#include <set>

#include "core/base/file_descriptor_budget.h"
#include "net/audit_backlog.h"
#include "net/kafka/socket_server.h"
#include "tests/unit/net/socket_client.h"

namespace kz::net::test {

// The first byte of a request selects the action:
// e: echo the request
// h: hold the request until release()
// o: like h, but allow the next 'o' request to start
// p: like h, but park the request with its frame size
// r: call release()
// n: send no response
// x: close the connection
// s: echo and throttle for 300 ms (S: indefinitely)
// d: drop the reply object without completing it
// t: echo from another thread
// f: respond with file pieces
// b: echo and become an inter-broker connection
// a: echo and add kAuditBytes to the AuditBacklog
// z: block the reactor for 20 ms
// Connections on the listener named SASL are unauthenticated.
class EchoService final : public RequestService {
 public:
  static constexpr size_t kAuditBytes = AuditBacklog::kAuditedClientsWaitBytes + 1;

  // The reactors must outlive every reply that is still to be sent.
  void join_threads() {
    std::lock_guard lock(mutex_);
    for (auto& t : threads_) t.join();
    threads_.clear();
  }
  ~EchoService() override {
    if (file_ >= 0) ::close(file_);
  }
  std::shared_ptr<ClientSession> on_open(ConnectionInfo connection) override {
    struct Session final : ClientSession {
      Session(EchoService& s, ConnId c, TrafficClass t) : service(s), id(c), traffic(t) {}
      void on_request(IncomingRequest r) override {
        if (r.frame.text().starts_with('b')) traffic = TrafficClass::kInterBroker;
        service.on_request(std::move(r));
      }
      TrafficClass traffic_class() const override { return traffic; }
      bool may_overlap(Bytes frame) const override { return !frame.empty() && frame[0] == std::byte{'o'}; }
      void on_closed() override { service.on_closed(id); }
      EchoService& service;
      const ConnId id;
      TrafficClass traffic;
    };
    return std::make_shared<Session>(
        *this, connection.id, connection.listener == "SASL" ? TrafficClass::kUnauthenticated : TrafficClass::kClient);
  }
  void on_request(IncomingRequest r) {
    const std::string text(r.frame.text());
    KZ_ASSERT(r.reactor && r.now.mono.ns > 0);
    requests.fetch_add(1);
    bytes.fetch_add(text.size());
    switch (text.empty() ? 'e' : text[0]) {
      case 'p':
      case 'o':
        text[0] == 'p' ? r.reply->park(text.size()) : r.reply->allow_pipelining();
        [[fallthrough]];
      case 'h': {
        std::lock_guard lock(mutex_);
        held_.emplace_back(std::move(r.reply), r.frame);
        return;
      }
      case 'r':
        release();
        return r.reply->send_no_response();
      case 'z':
        std::this_thread::sleep_for(ms(20));
        [[fallthrough]];
      case 'n':
        return r.reply->send_no_response();
      case 'x':
        return r.reply->close();
      case 's':
      case 'S':
        r.reply->throttle(text[0] == 's' ? ms(300) : kNever);
        return r.reply->send(Chain(r.frame));
      case 'a':
        AuditBacklog::add(kAuditBytes);
        return r.reply->send(Chain(r.frame));
      case 'd':
        return;
      case 't': {
        std::lock_guard lock(mutex_);
        threads_.emplace_back([reply = std::move(r.reply), frame = r.frame] { reply->send(Chain(frame)); });
        return;
      }
      case 'f': {
        Chain chain(Slice::copy_of("head"));
        chain.append(FileSlice{file_, 0, file_size_, nullptr});
        return r.reply->send(std::move(chain));
      }
      default:
        return r.reply->send(Chain(r.frame));
    }
  }
  void on_closed(ConnId conn) {
    std::lock_guard lock(mutex_);
    closed_.insert(conn);
  }
  size_t held() {
    std::lock_guard lock(mutex_);
    return held_.size();
  }
  size_t closed() {
    std::lock_guard lock(mutex_);
    return closed_.size();
  }
  void release() {
    std::vector<std::pair<std::shared_ptr<Reply>, Slice>> held;
    {
      std::lock_guard lock(mutex_);
      held.swap(held_);
    }
    // Complete in reverse order to check that the connection restores the request order.
    for (auto& [reply, frame] : std::views::reverse(held)) reply->send(Chain(frame));
  }
  std::string use_file(size_t size) {
    file_ = ::open("/tmp", O_TMPFILE | O_RDWR, 0600);
    std::string content(size, '\0');
    for (size_t i = 0; i < size; ++i) content[i] = static_cast<char>(i * 31 + i / 1000);
    KZ_ASSERT(::pwrite(file_, content.data(), size, 0) == static_cast<ssize_t>(size));
    file_size_ = static_cast<int64_t>(size);
    return content;
  }

  std::atomic<size_t> requests{0}, bytes{0};

 private:
  std::mutex mutex_;
  std::vector<std::pair<std::shared_ptr<Reply>, Slice>> held_;
  std::set<ConnId> closed_;
  std::vector<std::thread> threads_;
  int file_ = -1;
  int64_t file_size_ = 0;
};

struct SocketServerFixture {
  explicit SocketServerFixture(KafkaListenOptions options = {}) {
    one.start_thread();
    two.start_thread();
    options.host = "127.0.0.1";
    options.port = 0;
    port = server.bind(options).value();
    server.start_accepting();
  }
  ~SocketServerFixture() {
    server.close();
    service.join_threads();
  }
  void limit(ConnectionLimits limits) {
    server.set_limits(std::move(limits));
    one.run_sync([] {});
  }
  Reactor one{"one"}, two{"two"};
  EchoService service;  // destroyed before the reactors, because it may hold incomplete requests
  SocketServer server{{&one, &two}, service, 0};
  uint16_t port = 0;
};

}  // namespace kz::net::test
