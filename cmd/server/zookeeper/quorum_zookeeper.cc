#include "cmd/server/zookeeper/quorum_zookeeper.h"

#include <random>

#include "cmd/server/zookeeper/quorum_zookeeper_impl.h"
#include "core/base/error_text.h"
#include "core/text/copy_mistakes.h"
#include "core/text/number.h"

namespace kz::server {
namespace {

constexpr uint64_t kNoSeed = 0;

}  // namespace

std::expected<ServerId, std::string> read_myid(storage::FileSystem& fs, const std::string& data_dir) {
  const std::string path = data_dir + "/myid";
  const auto text = fs.read_file(path);
  if (!text && text.error().code != Errc::kNotFound) {
    return std::unexpected(fmt::format("{} cannot be read: {}", path, error_text(text.error())));
  }
  if (!text) {
    return std::unexpected(fmt::format(
        "{} file is missing: it must contain the N of this server's server.N line, e.g. `echo 1 > {}` for server.1",
        path, path));
  }
  const size_t begin = text->find_first_not_of(" \t\r\n");
  const size_t end = text->find_first_of("\r\n", begin == std::string::npos ? 0 : begin);
  std::string word = begin == std::string::npos ? "" : text->substr(begin, end - begin);
  while (!word.empty() && (word.back() == ' ' || word.back() == '\t')) word.pop_back();
  if (const auto id = parse_integer<ServerId>(word)) return *id;
  const std::string advice = lookalike_advice(word);
  return std::unexpected(fmt::format(
      "{}: serverid {} is not a number: the file must contain only the N of this server's server.N line, such as 1{}",
      path, word, advice.empty() ? "" : "; " + advice));
}

QuorumZooKeeperServer::Impl::Impl(storage::FileSystem& fs, net::Reactor& reactor, ZooKeeperOptions options)
    : fs_(fs),
      reactor_(reactor),
      options_(std::move(options)),
      monitoring_(fs, options_.config),
      role_monitor_(monitoring_.metrics(), options_.server_id),
      rng_(options_.seed != kNoSeed ? options_.seed : std::random_device{}()),
      committed_(static_cast<size_t>(std::max<int64_t>(options_.config.commit_log_count, 1))),
      config_files_(std::make_unique<DynamicConfigFiles>(fs, options_.config_file)) {}

void QuorumZooKeeperServer::Impl::shut_down() {
  if (stopped_) return;
  stopped_ = true;
  lifetime_.end();
  for (const TimerId timer : {peer_timer_, client_timer_, port_timer_, read_only_timer_, rejoin_timer_})
    reactor_.cancel(timer);
  monitoring_.close();
  if (client_link_) client_link_->stop_accepting();
  if (pipeline_) {
    zk::Effects out;
    pipeline_->close_all(out);
    run(out);
  }
  flush_all();
  sync_sender_.reset();
  quorum_port_.reset();
  election_port_.reset();
  client_link_.reset();
  if (snapshots_) snapshots_->stop();
  disk_thread_.reset();
  if (commit_) commit_->stop();
  if (peer_) logger_.info("QuorumPeer main thread exited");
}

const zk::ServerEnvironment& QuorumZooKeeperServer::Impl::environment_of(std::string_view word) {
  const auto queued = [this](LinkId link) { return static_cast<int64_t>(quorum_port_->bytes_to_send(link)); };
  monitoring_.environment().ensemble =
      &role_monitor_.info(options_.config.quorum, leading_ ? peer_->leader() : nullptr,
                          peer_ ? peer_->observer_master() : nullptr, queued, reactor_.now());
  return monitoring_.refresh(word, *data_dir_, *commit_, *client_link_, port_);
}

zk::ServerInfo QuorumZooKeeperServer::Impl::info_of(zk::InfoNeeds needs, std::string_view word) {
  const zk::ServerEnvironment& environment = environment_of(word);
  if (pipeline_) return pipeline_->info(environment, needs, reactor_.now());
  zk::ServerInfo info;
  info.config = &options_.config;
  info.environment = &environment;
  info.metrics = &monitoring_.metrics();
  info.serving = false;
  info.server_id = options_.server_id;
  return info;
}

Monitoring::Source QuorumZooKeeperServer::Impl::monitoring_source() {
  return {[this](zk::InfoNeeds needs, std::string_view word) { return info_of(needs, word); },
          [this](zk::AdminAction action) {
            if (action == zk::AdminAction::kResetServer) pipeline_->reset_server_stats();
            if (action == zk::AdminAction::kResetConnections) pipeline_->reset_connection_stats();
            if (action == zk::AdminAction::kResetObservers) role_monitor_.reset_observer_stats();
          }};
}

void QuorumZooKeeperServer::Impl::on_election_port_lost(Error why) {
  const StartFailure failure = election_port_failure(why);
  fatal(failure.message, failure.exit_status);
}

// ---- clients ----

void QuorumZooKeeperServer::Impl::on_accept(ConnId conn, const std::string& ip, uint16_t port) {
  client_step([&](Now now, zk::Effects& out) { pipeline_->on_open(conn, ip, port, now, out); });
  if (pipeline_) return;
  // No pipeline tracks this connection, so it needs its own timeout.
  reactor_.after(ms(options_.config.session_less_timeout_ms), lifetime_.guard([this, conn] {
    if (!pipeline_ || !pipeline_->has_connection(conn)) client_link_->close(conn);
  }));
}

void QuorumZooKeeperServer::Impl::on_secured(ConnId conn, const std::string& subject) {
  if (pipeline_) pipeline_->on_secured(conn, subject);
}

void QuorumZooKeeperServer::Impl::on_four_letter(ConnId conn, const std::string& word, const std::string& args) {
  if (!monitoring_.take_arguments(word, args) || zk::four_letter_word(word).empty()) {
    client_step([&](Now now, zk::Effects& out) { pipeline_->on_closed(conn, now, out); });
    return client_link_->close(conn);
  }
  if (pipeline_) {
    if (word == "srst" && zk::four_letter_enabled(word, options_.config)) role_monitor_.reset_proposal_sizes();
    return client_step(
        [&](Now now, zk::Effects& out) { pipeline_->on_four_letter(conn, word, environment_of(word), now, out); });
  }
  client_link_->send_text_and_close(conn, zk::four_letter_response(word, info_of({}, word)));
}

void QuorumZooKeeperServer::Impl::on_frame(ConnId conn, Slice frame) {
  // There is no leader, or there was none when the client connected. The client must try another server.
  if (!pipeline_ || !pipeline_->has_connection(conn)) {
    monitoring_.metrics().add(zk::Counter::kCnxnClosedWithoutZkServerRunning);
    return client_link_->close(conn);
  }
  if (leading_ && !options_.config.leader_serves) {
    client_step([&](Now now, zk::Effects& out) { pipeline_->on_closed(conn, now, out); });
    return client_link_->close(conn);
  }
  client_step([&](Now now, zk::Effects& out) { pipeline_->on_frame(conn, std::move(frame), now, out); });
}

void QuorumZooKeeperServer::Impl::on_closed(ConnId conn, Error) {
  client_step([&](Now now, zk::Effects& out) { pipeline_->on_closed(conn, now, out); });
}

void QuorumZooKeeperServer::Impl::run(zk::Effects& effects) {
  for (auto& effect : effects) {
    std::visit([this](auto& e) { execute_effect(e); }, effect);
  }
  effects.clear();
  if (!outgoing_.empty()) schedule_flush();
}

void QuorumZooKeeperServer::Impl::schedule_flush() {
  if (flush_scheduled_ || stopped_) return;
  flush_scheduled_ = true;
  reactor_.post(lifetime_.guard([this] {
    flush_scheduled_ = false;
    flush_all();
  }));
}

void QuorumZooKeeperServer::Impl::flush_all() {
  if (quorum_port_) {
    for (auto& [link, packets] : outgoing_packets_) quorum_port_->send(link, packets.take());
    role_monitor_.flushed(reactor_.now());
  }
  outgoing_packets_.clear();
  if (client_link_) {
    for (auto& [conn, out] : outgoing_) client_link_->send(conn, std::move(out));
  }
  outgoing_.clear();
}

void QuorumZooKeeperServer::Impl::execute_effect(zk::Send& e) {
  Chain& out = outgoing_[e.conn];
  out.append(std::move(e.bytes));
  // Flush large batches early: backpressure on a slow client starts only when the socket layer has the responses.
  constexpr size_t kGatheredBytesMax = 256 << 10;
  if (out.size() < kGatheredBytesMax) return;
  client_link_->send(e.conn, std::move(out));
  outgoing_.erase(e.conn);
}

void QuorumZooKeeperServer::Impl::execute_effect(zk::Close& e) {
  if (const auto it = outgoing_.find(e.conn); it != outgoing_.end()) {
    client_link_->send(e.conn, std::move(it->second));
    outgoing_.erase(it);
  }
  client_link_->close_after_send(e.conn);
}

// Keeps an earlier timer, because a spurious wake-up is cheaper than canceling the timer each time.
void QuorumZooKeeperServer::Impl::rearm_clients() {
  if (!pipeline_ || stopped_) return;
  const TimePoint due = pipeline_->deadline();
  if (client_timer_ != 0 && client_timer_at_ <= due) return;
  reactor_.cancel(std::exchange(client_timer_, 0));
  if (due == TimePoint::max()) return;
  client_timer_at_ = due;
  client_timer_ = reactor_.at(due, [this] {
    client_timer_ = 0;
    client_step([this](Now now, zk::Effects& out) { pipeline_->on_tick(now, out); });
  });
}

void QuorumZooKeeperServer::Impl::rearm_peer() {
  if (stopped_ || failed_) return;
  const TimePoint due = peer_->deadline();
  if (peer_timer_ != 0 && peer_timer_at_ <= due) return;
  reactor_.cancel(std::exchange(peer_timer_, 0));
  if (due == TimePoint::max()) return;
  peer_timer_at_ = due;
  peer_timer_ = reactor_.at(due, [this] {
    peer_timer_ = 0;
    peer_step([this](TimePoint now, zab::Effects& out) { peer_->on_tick(now, out); });
  });
}

void QuorumZooKeeperServer::Impl::fatal(const std::string& why, int exit_status) {
  if (failed_) return;
  failed_ = true;
  logger_.error("Severe unrecoverable error, exiting: {}", why);
  if (options_.on_fatal) options_.on_fatal({why, exit_status});
}

QuorumZooKeeperServer::QuorumZooKeeperServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

std::expected<std::unique_ptr<QuorumZooKeeperServer>, StartFailure> QuorumZooKeeperServer::start(
    storage::FileSystem& fs, net::Reactor& reactor, ZooKeeperOptions options) {
  std::unique_ptr<QuorumZooKeeperServer> server(
      new QuorumZooKeeperServer(std::make_unique<Impl>(fs, reactor, std::move(options))));
  std::expected<void, StartFailure> opened;
  reactor.run_sync([&] {
    opened = server->impl_->open();
    if (!opened) server->impl_->shut_down();
  });
  if (!opened) return std::unexpected(opened.error());
  return server;
}

QuorumZooKeeperServer::~QuorumZooKeeperServer() { stop(); }

void QuorumZooKeeperServer::stop() {
  impl_->reactor().run_sync([this] { impl_->shut_down(); });
}

uint16_t QuorumZooKeeperServer::port() const { return impl_->port(); }

zk::ServerInfo QuorumZooKeeperServer::info(zk::InfoNeeds needs, std::string_view word) {
  return impl_->info_of(needs, word);
}

}  // namespace kz::server
