// QuorumZooKeeperServer: startup. Recovers the data, binds the client and election ports, and starts the election.
#include "cmd/server/zookeeper/client_ports.h"
#include "cmd/server/zookeeper/client_sasl.h"
#include "cmd/server/zookeeper/quorum_security.h"
#include "cmd/server/zookeeper/quorum_zookeeper_impl.h"
#include "cmd/server/zookeeper/zookeeper_options.h"
#include "core/base/error_text.h"
#include "core/text/host_port.h"
#include "core/zk/protocol/path.h"
#include "net/socket.h"

namespace kz::server {
namespace {

constexpr int kExitElectionPort = 14;  // ExitCode.UNABLE_TO_BIND_QUORUM_PORT
constexpr int kExitBadConfig = 2;

using QuorumTlsPtr = std::shared_ptr<const net::QuorumTls>;

net::LearnerLinkOptions quorum_port_options(const zk::ZooConfig& config, const QuorumTlsPtr& tls,
                                            const net::QuorumSasl& sasl) {
  net::LearnerLinkOptions options;
  options.tls = tls;
  options.sasl = sasl;
  if (config.connect_to_learner_limit > 0) {
    options.give_up = ms(int64_t{config.connect_to_learner_limit} * config.tick_time_ms);
  }
  options.retry = ms(std::max(config.leader_connect_delay_ms, 1));
  options.packet_max = static_cast<size_t>(config.jute.item_max()) + 65536;
  options.stagger = ms(config.address_stagger_ms());
  return options;
}

net::QuorumCnxOptions election_port_options(const zk::ZooConfig& config, ServerId self, const QuorumTlsPtr& tls,
                                            const net::QuorumSasl& sasl) {
  net::QuorumCnxOptions options;
  options.self = self;
  options.tls = tls;
  options.sasl = sasl;
  options.listen_on_all_ips = config.quorum_listen_on_all_ips;
  options.multi_address = config.multi_address_enabled;
  options.connect_timeout = ms(config.cnx_timeout_ms);
  options.handshake_timeout = ms(config.quorum_cnxn_timeout_ms > 0 ? config.quorum_cnxn_timeout_ms
                                                                   : int64_t{config.tick_time_ms} * config.sync_limit);
  options.keep_alive = config.tcp_keep_alive;
  options.bind_attempts = config.election_port_bind_retry;
  options.stagger = ms(config.address_stagger_ms());
  return options;
}

}  // namespace

std::expected<void, StartFailure> QuorumZooKeeperServer::Impl::open() {
  const zk::ZooConfig& config = options_.config;
  const auto tls = quorum_tls(reactor_, config);
  if (!tls) return std::unexpected(StartFailure{tls.error(), kExitBadConfig});
  const auto sasl = quorum_sasl(
      config, [this] { return std::vector<const zk::QuorumConfig*>{&options_.config.quorum, &peer_->last_seen()}; });
  if (!sasl) return std::unexpected(StartFailure{sasl.error(), kExitBadConfig});
  auto gssapi = client_gssapi(config, reactor_, [this](ConnId conn, sasl::GssapiStep result) {
    client_step([&](Now now, zk::Effects& out) { pipeline_->on_gssapi_step(conn, std::move(result), now, out); });
  });
  if (!gssapi) return std::unexpected(StartFailure{gssapi.error(), kExitBadConfig});
  client_gssapi_ = std::move(*gssapi);
  const auto durable = recover();
  if (!durable) return std::unexpected(durable.error());
  appended_ = durable_ = durable->last_zxid;

  commit_ = std::make_unique<GroupCommit>(
      reactor_, *data_dir_, config, monitoring_.metrics(), [this](Zxid zxid) { on_logged(zxid); },
      [this](const std::string& why) { fatal(why); });
  // Send the proposals before the reactor blocks on the local disk.
  commit_->before_write([this] { flush_all(); });
  sync_sender_ = std::make_unique<LearnerSyncSender>(
      reactor_, fs_, data_dir_->log_dir(),
      LearnerSyncEvents{[this] { return pipeline_ != nullptr; },
                        [this](ConnId link) { peer_->on_progress(link, reactor_.now().mono); },
                        [this](ConnId link) {
                          peer_step(
                              [&](TimePoint now, zab::Effects& out) { peer_->on_log_unreadable(link, now, out); });
                        }});
  auto last_seen = read_last_seen_config();
  if (!last_seen) return std::unexpected(last_seen.error());

  client_address_ = own_client_address();
  client_link_ = std::make_unique<net::ZkServerConnections>(reactor_, *this);
  if (auto opened = monitoring_.open(reactor_, monitoring_source(), backup_server(), false); !opened) return opened;
  if (auto bound = bind_clients(); !bound) return bound;

  quorum_port_ = std::make_unique<net::LearnerLink>(reactor_, quorum_port_options(config, *tls, *sasl), *this);
  election_port_ = std::make_unique<net::QuorumCnx>(
      reactor_, election_port_options(config, options_.server_id, *tls, *sasl), config.quorum, *this);
  if (auto listening = listen_for_votes(); !listening) return listening;
  if (options_.dry_run) {
    shut_down();
    return {};
  }

  peer_ = std::make_unique<zab::QuorumPeer>(peer_options(), config.quorum, *durable, committed_, std::move(*last_seen));
  // The voters of a proposed configuration take part in the election too.
  election_port_->set_config(config.quorum, peer_->last_seen());
  snapshots_->start_purging();
  logger_.info("Starting quorum peer, myid={}, {} voters, last zxid 0x{:x}", options_.server_id,
               config.quorum.voters().size(), static_cast<uint64_t>(durable->last_zxid));
  if (options_.on_waiting) options_.on_waiting();
  peer_step([this](TimePoint now, zab::Effects& out) { peer_->start(now, out); });
  return {};
}

std::expected<std::optional<zk::QuorumConfig>, StartFailure> QuorumZooKeeperServer::Impl::read_last_seen_config() {
  const zk::ZooConfig& config = options_.config;
  if (!config.reconfig_enabled) return std::nullopt;
  if (config.dynamic_config_file.empty()) {
    if (const auto kept = config_files_->back_up(); !kept) {
      logger_.warn("Cannot write {}.bak: {}", options_.config_file, error_text(kept.error()));
    }
    return std::nullopt;
  }
  auto next = config_files_->read_next();
  if (!next) {
    return std::unexpected(StartFailure{
        fmt::format("{}.dynamic.next cannot be read: {}", options_.config_file, error_text(next.error())), 1});
  }
  return std::move(*next);
}

const zk::QuorumServer* QuorumZooKeeperServer::Impl::own_server_config() const {
  const auto& servers = options_.config.quorum.servers;
  const auto found = servers.find(options_.server_id);
  return found == servers.end() ? nullptr : &found->second;
}

std::optional<HostPort> QuorumZooKeeperServer::Impl::own_client_address() const {
  const zk::QuorumServer* self = own_server_config();
  if (!self || !self->client) return plain_client_address(options_.config);
  // The server.N line includes the client port (3.5 and later).
  HostPort address{options_.config.client_port_address, self->client->port};
  if (address.host.empty() && self->client->host != "0.0.0.0") address.host = self->client->host;
  return address;
}

std::expected<void, StartFailure> QuorumZooKeeperServer::Impl::bind_clients() {
  const auto bound = open_client_ports(*client_link_, options_.config, client_address_);
  if (!bound) return std::unexpected(bound.error());
  port_ = *bound;
  return {};
}

std::expected<void, StartFailure> QuorumZooKeeperServer::Impl::listen_for_votes() {
  // Retry the bind only if electionPortBindRetry is set explicitly. Otherwise fail at once with the reason.
  const Status listening = election_port_->listen();
  if (!listening && !options_.config.values.contains("electionPortBindRetry")) {
    return std::unexpected(election_port_failure(listening.error()));
  }
  if (const zk::QuorumServer* self = own_server_config(); listening && self) {
    for (const auto& address : self->addresses) {
      logger_.info("{} is accepting connections now, my election bind port: {}", options_.server_id,
                   address.election.text());
    }
  }
  return {};
}

StartFailure QuorumZooKeeperServer::Impl::election_port_failure(const Error& why) const {
  const zk::QuorumServer* self = own_server_config();
  const bool not_local = why.code == Errc::kNotFound;
  return {fmt::format("Cannot listen on the election port {} of server.{} ({}): {}{}", why.detail, options_.server_id,
                      self ? self->addresses[0].election.host : "", net::listen_error_text(why),
                      not_local ? " (behind NAT, set quorumListenOnAllIPs=true)" : ""),
          kExitElectionPort};
}

zab::PeerOptions QuorumZooKeeperServer::Impl::peer_options() {
  const zk::ZooConfig& config = options_.config;
  const zk::QuorumServer* self = own_server_config();
  zab::PeerOptions peer;
  peer.self = options_.server_id;
  peer.observer = self && self->observer;
  peer.reconfig_enabled = config.reconfig_enabled;
  if (const zk::Node* node = database().tree.find(zk::kConfigNode)) {
    const auto seen = zk::parse_quorum_config(as_text(node->data()));
    peer.election.known_config_version = seen ? seen->version : 0;
  }
  peer.tick = ms(config.tick_time_ms);
  peer.init_limit = config.init_limit;
  peer.sync_limit = config.sync_limit;
  peer.election.notification_interval_min = ms(config.fle_min_notification_ms);
  peer.election.notification_interval_max = ms(config.fle_max_notification_ms);
  peer.leader.force_snapshot_sync = config.force_snapshot_sync;
  peer.leader.sync_limits = {config.snapshot_syncs_max, config.diff_syncs_max};
  peer.leader.epoch_wait_max = ms(config.epoch_wait_max_ms);
  if (!config.oracle_path.empty()) {
    logger_.info("Oracle is set to {}", config.oracle_path);
    peer.leader.oracle = peer.election.oracle = [this] {
      std::byte first_byte{};  // read one byte, because a device file has no size
      const auto file = fs_.open(options_.config.oracle_path, storage::OpenMode::kRead);
      return file && (*file)->pread(std::span(&first_byte, 1), 0).value_or(0) == 1 && first_byte == std::byte{'1'};
    };
  }
  peer.observer_master = config.observer_master_port != 0;
  peer.leader.initial_counter = zab::counter_of(config.initial_zxid.value_or(0));
  peer.leader.log_sync = config.snapshot_size_factor >= 0;
  return peer;
}

}  // namespace kz::server
