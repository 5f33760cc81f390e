// BrokerProbe finds Kafka brokers among the addresses of a ZooKeeper connect string. A broker parses ZooKeeper's
// connect request as a produce request with acks=0, so the client itself only sees silence.
// Create and destroy it on its executor. Not thread-safe.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/bytes/writer.h"
#include "core/client/zk/zk_client.h"
#include "core/ports/net.h"
#include "core/text/host_port.h"

namespace kz::client {

class BrokerProbe final : private ConnectionHandler {
 public:
  using OnHint = std::function<void(const std::string&)>;

  // Probes once, after a short delay. Destroy the probe when the session is established. `connect` must be valid.
  BrokerProbe(Connector& connector, Executor& executor, const std::string& connect, OnHint on_hint)
      : connector_(connector), executor_(executor), on_hint_(std::move(on_hint)) {
    timer_ = executor.after(ms(600), [this, where = parse_zk_connect(connect)] {
      timer_ = 0;
      for (const auto& [host, port] : where->hosts)
        addresses_[connector_.open(host, port, *this, 1 << 20)] = host_port_text(host, port);
    });
  }
  ~BrokerProbe() override {
    executor_.cancel(timer_);
    for (const auto& [conn, address] : addresses_) connector_.close(conn);
  }

  // ApiVersions v0. Every broker responds to it, regardless of its version and the client's permissions.
  static Chain request() {
    Buffer out;
    out.i16(18);
    out.i16(0);
    out.i32(kCorrelationId);
    out.i16(-1);  // no client id
    return Chain(out.to_slice());
  }
  static bool is_response(const Slice& frame) {
    Buffer expected;
    expected.i32(kCorrelationId);
    return as_text(frame.bytes()).starts_with(as_text(expected.bytes()));
  }

 private:
  static constexpr int32_t kCorrelationId = 1803;

  void on_connected(ConnId conn) override { connector_.send(conn, request()); }
  void on_frame(ConnId conn, Slice frame) override {
    if (!is_response(frame)) return;
    on_hint_(addresses_[conn] + " is a Kafka broker, not ZooKeeper; use ZooKeeper's client port, usually 2181");
  }
  void on_closed(ConnId conn, Error, std::string) override { addresses_.erase(conn); }

  Connector& connector_;
  Executor& executor_;
  OnHint on_hint_;
  TimerId timer_ = 0;
  std::map<ConnId, std::string> addresses_;  // of the open connections
};

}  // namespace kz::client
