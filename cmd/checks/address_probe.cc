// Connects to addresses and identifies the service listening on each. See addresses.h.
#include <memory>
#include <utility>

#include <set>
#include "cmd/checks/addresses.h"
#include "cmd/cli/command.h"
#include "cmd/process/local_sockets.h"
#include "cmd/process/tool_runtime.h"
#include "cmd/process/wait_policy.h"
#include "cmd/zk_client/four_letter_client.h"
#include "core/client/broker_probe.h"
#include "core/client/peer_probe.h"
#include "core/text/host_port.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

constexpr Duration kProbeConnectTimeout = ms(3000);
constexpr Duration kProbeResponseTimeout =
    ms(1000);  // how long to wait for a Kafka response before trying other protocols
constexpr int kFourLetterTimeoutMs = 3000;

// Sends a ClientHello that offers only the null cipher (RFC 5246, 7.4.1.2). A TLS server rejects it with an alert.
bool speaks_tls(const HostPort& address) {
  std::string hello("\x16\x03\x01\x00\x2d\x01\x00\x00\x29\x03\x03", 11);
  hello.append(32, '\x5a');                         // random
  hello.append("\x00\x00\x02\x00\x00\x01\x00", 7);  // no session, one cipher, no compression
  const auto response =
      send_four_letter_word(address.host, address.port, hello, {}, static_cast<int>(kProbeResponseTimeout / ms(1)));
  return response && client::identify_peer(*response) == client::PeerKind::kTls;
}

// Probes one address. Owned by the runtime's reactor.
class AddressProbe final : private ConnectionHandler {
 public:
  AddressProbe(ToolRuntime& runtime, HostPort address, bool identify, std::function<void(AddressFacts)> done)
      : runtime_(runtime),
        probe_(runtime.connector(), runtime.executor()),
        identify_(identify),
        done_(std::move(done)) {
    facts_.address = std::move(address);
    conn_ = runtime_.connector().open(facts_.address.host, facts_.address.port, *this, 1 << 20);
  }
  ~AddressProbe() override {
    runtime_.executor().cancel(timer_);
    if (conn_ != 0) runtime_.connector().close(conn_);
  }

 private:
  void on_connected(ConnId conn) override {
    if (!identify_) return finish(PeerService::kUnidentified);
    runtime_.connector().send(conn, client::BrokerProbe::request());
    timer_ = runtime_.executor().after(kProbeResponseTimeout, [this] {
      timer_ = 0;
      runtime_.connector().close(std::exchange(conn_, 0));
      try_other_protocols();
    });
  }
  void on_frame(ConnId, Slice frame) override {
    if (client::BrokerProbe::is_response(frame)) return finish(PeerService::kKafka);
    runtime_.connector().close(std::exchange(conn_, 0));
    try_other_protocols();
  }
  void on_closed(ConnId, Error why, std::string first_bytes) override {
    conn_ = 0;
    const bool connected = timer_ != 0;
    runtime_.executor().cancel(std::exchange(timer_, 0));
    if (!connected) {
      facts_.connect_error = why.code;
      return finish(PeerService::kNone);
    }
    const auto kind = client::identify_peer(first_bytes);
    kind == client::PeerKind::kUnknown ? try_other_protocols() : on_identified(kind);
  }
  void try_other_protocols() {
    probe_.identify(facts_.address.host, facts_.address.port, [this](client::PeerKind kind) { on_identified(kind); });
  }
  void on_identified(client::PeerKind kind) {
    switch (kind) {
      case client::PeerKind::kTls:
        return finish(PeerService::kTls);
      case client::PeerKind::kHttp:
        return finish(PeerService::kHttp);
      case client::PeerKind::kSsh:
        return finish(PeerService::kSsh);
      case client::PeerKind::kZooKeeper:
        return finish(PeerService::kZooKeeper);
      case client::PeerKind::kUnknown:
      case client::PeerKind::kNoListener:
        return finish(PeerService::kUnidentified);
    }
  }
  void finish(PeerService service) {
    runtime_.executor().cancel(std::exchange(timer_, 0));
    if (conn_ != 0) runtime_.connector().close(std::exchange(conn_, 0));
    facts_.service = service;
    if (auto done = std::exchange(done_, nullptr)) done(facts_);
  }

  ToolRuntime& runtime_;
  client::PeerProbe probe_;
  const bool identify_;
  std::function<void(AddressFacts)> done_;
  AddressFacts facts_;
  ConnId conn_ = 0;
  TimerId timer_ = 0;  // the response timeout; nonzero only after the connection is established
};

}  // namespace

std::vector<AddressFacts> probe_addresses(const std::vector<HostPort>& addresses, bool identify) {
  std::vector<AddressFacts> out(addresses.size());
  if (addresses.empty()) return out;
  net::ConnectorOptions options;
  options.connect_timeout = kProbeConnectTimeout;
  ToolRuntime runtime(std::move(options));
  std::vector<std::unique_ptr<AddressProbe>> probes;
  std::multiset<std::string> pending;
  for (const HostPort& address : addresses) pending.insert(address.text());
  TimerId notice = 0;
  runtime.wait<bool>([&](auto done) {
    notice = runtime.executor().after(kReportStallAfter, [&] {
      if (pending.empty() || !wait_policy().reports) return;
      hint("waiting for a response from " + join(pending, ", "));
    });
    for (size_t i = 0; i < addresses.size(); ++i) {
      probes.push_back(
          std::make_unique<AddressProbe>(runtime, addresses[i], identify, [&, i, done](AddressFacts facts) {
            out[i] = std::move(facts);
            pending.erase(pending.find(addresses[i].text()));
            if (pending.empty()) done(true);
          }));
    }
  });
  runtime.on_reactor([&] {
    runtime.executor().cancel(notice);
    probes.clear();
  });
  for (AddressFacts& facts : out) {
    if (facts.connect_error == Errc::kRefused) facts.other_listeners = other_listeners_hint(facts.address);
    if (!identify || (facts.service != PeerService::kUnidentified && facts.service != PeerService::kZooKeeper))
      continue;
    // Without a quorum, ZooKeeper closes client connections or is read-only, but still responds to four-letter words.
    const auto server = query_zookeeper(facts.address.host, facts.address.port, {}, kFourLetterTimeoutMs);
    if (!server.mode.empty()) {
      facts.service = server.has_quorum() ? PeerService::kZooKeeper : PeerService::kZooKeeperNoQuorum;
    } else if (facts.service == PeerService::kUnidentified && speaks_tls(facts.address)) {
      facts.service = PeerService::kTls;  // most TLS servers silently close a connection that does not start with TLS
    }
  }
  return out;
}

}  // namespace kz::cmd
