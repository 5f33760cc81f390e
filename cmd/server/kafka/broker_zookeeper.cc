#include "cmd/server/kafka/broker_zookeeper.h"

#include "core/base/error_text.h"
#include "net/connector.h"
#include "net/local_connector.h"
#include "net/lookup.h"

namespace kz::server {

std::unique_ptr<Connector> make_zookeeper_connector(net::Reactor& reactor, const BrokerOptions& options,
                                                    const config::KafkaConfig& config) {
  if (options.embedded_zookeeper) return std::make_unique<net::LocalConnector>(reactor, options.embedded_zookeeper);

  // The broker may have to move to another server while DNS is down.
  if (const auto servers = client::parse_zk_connect(config.zookeeper_connect.value_or(""))) {
    for (const auto& server : servers->hosts) net::prefetch_address(server.host);
  }

  net::ConnectorOptions tcp;
  tcp.tls = options.zookeeper_tls;
  return std::make_unique<net::TcpConnector>(reactor, std::move(tcp));
}

broker::ZkClientPort::Config zookeeper_of(const config::KafkaConfig& config, const BrokerOptions& options) {
  broker::ZkClientPort::Config zk;
  zk.connect = config.zookeeper_connect.value_or("");
  zk.session_timeout_ms = config.zookeeper_session_timeout_ms;
  zk.connection_timeout_ms = config.zookeeper_connect_timeout_ms;
  zk.set_acl = config.zookeeper_set_acl;
  zk.sasl = options.zookeeper_login;
  if (options.zookeeper_frame_max) zk.frame_max = *options.zookeeper_frame_max;
  return zk;
}

BrokerZooKeeper::BrokerZooKeeper(storage::FileSystem& fs, const BrokerOptions& options,
                                 const config::KafkaConfig& config, std::string session_file,
                                 std::optional<SessionRecord> predecessor, std::string lock, Executor& home,
                                 net::Reactor& control, Rng& control_rng)
    : fs_(fs),
      options_(options),
      session_file_(std::move(session_file)),
      lock_(std::move(lock)),
      predecessor_(std::move(predecessor)),
      home_(home),
      control_(control),
      connector_(make_zookeeper_connector(control, options, config)),
      port_(zookeeper_of(config, options), *connector_, control, control_rng,
            [this](const broker::ZkClientPort::SavedSession& session) { on_session(session); }) {}

Task<Fallible<void>> BrokerZooKeeper::connect() {
  const auto start = [this](auto done) { port_.start(std::move(done)); };
  auto connecting = call<void>("connect", start);
  Fallible<void> connected = co_await connecting;
  co_return connected;
}

Task<Fallible<void>> BrokerZooKeeper::take_over() {
  if (!predecessor_) co_return Fallible<void>();
  if (!predecessor_->owner_is_dead(lock_)) {
    log_.info("Not closing ZooKeeper session 0x{:x}: {} was written before the last boot, or is a copy",
              static_cast<uint64_t>(predecessor_->session.id), session_file_);
    co_return Fallible<void>();
  }
  const auto begin = [this](auto done) { port_.take_over(predecessor_->session, [done] { done({}); }); };
  auto closing = call<void>("closing the previous session", begin);
  Fallible<void> closed = co_await closing;
  co_return closed;
}

void BrokerZooKeeper::claim_session_file() {
  if (session_file_.empty()) return;
  control_.run_sync([this] {
    owns_session_file_ = true;
    save_session();
  });
  file_writer_.drain();
}

Task<> BrokerZooKeeper::close(Executor& home, bool forget) {
  auto closing = await<bool>(home, control_, ms(5000),
                             [this](auto closed) { port_.close([d = std::move(closed)]() mutable { d(true); }); });
  const std::optional<bool> closed = co_await closing;
  file_writer_.drain();
  if (closed && forget && owns_session_file_) remove_session(fs_, session_file_);
}

std::string BrokerZooKeeper::timeout_message(const char* what) const {
  if (options_.give_up && options_.give_up()) return "Stopped while waiting for ZooKeeper";
  return fmt::format("Timed out waiting for ZooKeeper: {}", what);
}

void BrokerZooKeeper::on_session(const broker::ZkClientPort::SavedSession& session) {
  if (options_.on_session) options_.on_session(session);
  current_ = {session, lock_};
  if (owns_session_file_) save_session();
}

void BrokerZooKeeper::save_session() {
  // A skipped write is like a failed one: the file names an earlier session of this run.
  [[maybe_unused]] const bool accepted = file_writer_.submit([this, record = current_] {
    if (auto kept = write_session(fs_, session_file_, record); !kept) {
      log_.warn("{} cannot be written: {}; after a crash this broker will wait for its session to expire",
                session_file_, error_text(kept.error()));
    }
  });
}

}  // namespace kz::server
