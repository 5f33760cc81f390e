// The part of addresses.h that connects.
#include <memory>
#include <utility>

#include "cmd/doctor/addresses.h"
#include "cmd/process/tool_runtime.h"
#include "cmd/process/four_letter_client.h"
#include "core/bytes/writer.h"
#include "core/client/peer_probe.h"

namespace kz::cmd {
namespace {

constexpr Duration kAddressPatience = ms(3000);  // for a connection
constexpr Duration kAnswerTime = ms(1000);       // of a Kafka broker, before it is taken for something else
constexpr int kWordTimeoutMs = 3000;
constexpr int16_t kApiVersions = 18;
constexpr int32_t kCorrelation = 1803;

// A ClientHello whose only cipher is none (RFC 5246, 7.4.1.2): whoever speaks TLS refuses it by an alert and closes.
bool answers_tls(const client::HostPort& address) {
  std::string hello("\x16\x03\x01\x00\x2d\x01\x00\x00\x29\x03\x03", 11);
  hello.append(32, '\x5a');                         // random
  hello.append("\x00\x00\x02\x00\x00\x01\x00", 7);  // no session, one cipher, no compression
  const auto answer =
      send_four_letter_word(address.host, address.port, hello, {}, static_cast<int>(kAnswerTime / ms(1)));
  return answer && client::identify_peer(*answer) == client::PeerKind::kTls;
}

// One address. Owner: the runtime's reactor.
class AddressLook final : private ConnectionHandler {
 public:
  AddressLook(ToolRuntime& runtime, client::HostPort address, bool greet, std::function<void(AddressFacts)> done)
      : runtime_(runtime), probe_(runtime.connector(), runtime.executor()), greet_(greet), done_(std::move(done)) {
    facts_.address = std::move(address);
    conn_ = runtime_.connector().open(facts_.address.host, facts_.address.port, *this, 1 << 20);
  }
  ~AddressLook() override {
    runtime_.executor().cancel(timer_);
    if (conn_ != 0) runtime_.connector().close(conn_);
  }

 private:
  void on_connected(ConnId conn) override {
    if (!greet_) return finish(Answer::kSilent);
    // ApiVersions, version 0: every broker answers it, whatever its age and rights.
    Buffer request;
    request.i16(kApiVersions);
    request.i16(0);
    request.i32(kCorrelation);
    request.i16(-1);  // no client id
    runtime_.connector().send(conn, Chain(request.to_slice()));
    timer_ = runtime_.executor().after(kAnswerTime, [this] {
      timer_ = 0;
      runtime_.connector().close(std::exchange(conn_, 0));
      ask_otherwise();
    });
  }
  void on_frame(ConnId, Slice frame) override {
    const Bytes bytes = frame.bytes();
    Buffer expected;
    expected.i32(kCorrelation);
    if (as_text(bytes).starts_with(as_text(expected.bytes()))) return finish(Answer::kKafka);
    runtime_.connector().close(std::exchange(conn_, 0));
    ask_otherwise();
  }
  void on_closed(ConnId, Error why, std::string first_bytes) override {
    conn_ = 0;
    const bool connected = timer_ != 0;
    runtime_.executor().cancel(std::exchange(timer_, 0));
    if (!connected) {
      facts_.why = why.code;
      return finish(Answer::kNone);
    }
    const auto kind = client::identify_peer(first_bytes);
    kind == client::PeerKind::kUnknown ? ask_otherwise() : recognised(kind);
  }
  void ask_otherwise() {
    probe_.ask(facts_.address.host, facts_.address.port, [this](client::PeerKind kind) { recognised(kind); });
  }
  void recognised(client::PeerKind kind) {
    switch (kind) {
      case client::PeerKind::kTls:
        return finish(Answer::kTls);
      case client::PeerKind::kHttp:
        return finish(Answer::kHttp);
      case client::PeerKind::kSsh:
        return finish(Answer::kSsh);
      case client::PeerKind::kZooKeeper:
        return finish(Answer::kZooKeeper);
      case client::PeerKind::kUnknown:
      case client::PeerKind::kNoListener:
        return finish(Answer::kSilent);
    }
  }
  void finish(Answer answer) {
    runtime_.executor().cancel(std::exchange(timer_, 0));
    if (conn_ != 0) runtime_.connector().close(std::exchange(conn_, 0));
    facts_.answer = answer;
    if (auto done = std::exchange(done_, nullptr)) done(facts_);
  }

  ToolRuntime& runtime_;
  client::PeerProbe probe_;
  const bool greet_;
  std::function<void(AddressFacts)> done_;
  AddressFacts facts_;
  ConnId conn_ = 0;
  TimerId timer_ = 0;  // runs from the connection to the answer
};

}  // namespace

std::vector<AddressFacts> look_at(const std::vector<client::HostPort>& addresses, bool greet) {
  std::vector<AddressFacts> out(addresses.size());
  if (addresses.empty()) return out;
  net::ConnectorOptions options;
  options.connect_timeout = kAddressPatience;
  ToolRuntime runtime(std::move(options));
  std::vector<std::unique_ptr<AddressLook>> looks;
  size_t open = addresses.size();
  runtime.wait<bool>([&](auto done) {
    for (size_t i = 0; i < addresses.size(); ++i) {
      looks.push_back(std::make_unique<AddressLook>(runtime, addresses[i], greet, [&, i, done](AddressFacts facts) {
        out[i] = std::move(facts);
        if (--open == 0) done(true);
      }));
    }
  });
  runtime.on_reactor([&] { looks.clear(); });
  for (AddressFacts& facts : out) {
    if (!greet || facts.answer != Answer::kSilent) continue;
    // Without a quorum ZooKeeper closes sessions, but still answers four-letter words.
    const auto srvr = send_four_letter_word(facts.address.host, facts.address.port, "srvr", {}, kWordTimeoutMs);
    if (srvr && lacks_quorum(*srvr)) {
      facts.answer = Answer::kZooKeeperNoQuorum;
    } else if (srvr && srvr->contains("Mode: ")) {
      facts.answer = Answer::kZooKeeper;
    } else if (answers_tls(facts.address)) {  // most TLS servers close silently what does not begin as TLS
      facts.answer = Answer::kTls;
    }
  }
  return out;
}

}  // namespace kz::cmd
