#include "cmd/server/zookeeper/quorum_zookeeper.h"

#include <algorithm>
#include <array>

#include "cmd/server/zookeeper/quorum_security.h"
#include "core/base/error_text.h"
#include "core/zk/protocol/path.h"
#include "net/socket.h"
#include "storage/zk/epoch_files.h"

namespace kz::server {
namespace {

constexpr int kExitElectionPort = 14;  // ExitCode.UNABLE_TO_BIND_QUORUM_PORT
constexpr int kExitBadConfig = 2;
// The session owner id of a learner is kOwnerBase + link, which avoids the reserved values 0 and SessionTracker::kHere.
constexpr uint64_t kOwnerBase = uint64_t{1} << 32;
// Roles can fail at once, as when another service has the leader's quorum port. After this many in a row, each election
// is delayed by as long as Apache's waits for further votes.
constexpr int kPromptElectionsMax = 5;
constexpr Duration kElectionPause = ms(200);
constexpr Duration kReadOnlyGraceMin = ms(2000);  // a normal election finishes within this time

template <class Part, class Effect>
concept Executes = requires(Part& part, Effect& effect) { part.execute(effect); };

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

zab::PeerOptions peer_options(const ServerContext& context, const zk::DataTree& tree) {
  const zk::ZooConfig& config = context.config;
  const zk::QuorumServer* self = context.self();
  zab::PeerOptions peer;
  peer.self = context.options.server_id;
  peer.observer = self && self->observer;
  peer.reconfig_enabled = config.reconfig_enabled;
  if (const zk::Node* node = tree.find(zk::kConfigNode)) {
    const auto seen = zk::parse_quorum_config(as_text(node->data()));
    peer.election.known_config_version = seen ? seen->version : 0;
  }

  peer.tick = ms(config.tick_time_ms);
  // ZAB multiplies the tick by these limits, which must not exceed the longest Duration that ms() returns.
  const int64_t ticks_max = ms(INT64_MAX) / ms(std::max(config.tick_time_ms, 1));
  peer.init_limit = static_cast<int32_t>(std::min<int64_t>(config.init_limit, ticks_max));
  peer.sync_limit = static_cast<int32_t>(std::min<int64_t>(config.sync_limit, ticks_max));
  peer.election.notification_interval_min = ms(config.fle_min_notification_ms);
  peer.election.notification_interval_max = ms(config.fle_max_notification_ms);
  peer.leader.force_snapshot_sync = config.force_snapshot_sync;
  peer.leader.sync_limits = {config.snapshot_syncs_max, config.diff_syncs_max};
  peer.leader.epoch_wait_max = ms(config.epoch_wait_max_ms);

  if (!config.oracle_path.empty()) {
    context.logger.info("Oracle is set to {}", config.oracle_path);
    peer.leader.oracle = peer.election.oracle = [&context] {
      std::byte first_byte{};  // read one byte, because a device file has no size
      const auto file = context.fs.open(context.config.oracle_path, storage::OpenMode::kRead);
      return file && (*file)->pread(std::span(&first_byte, 1), 0).value_or(0) == 1 && first_byte == std::byte{'1'};
    };
  }

  peer.observer_master = config.observer_master_port != 0;
  peer.leader.initial_counter = zab::counter_of(config.initial_zxid.value_or(0));
  peer.leader.log_sync = config.snapshot_size_factor >= 0;
  return peer;
}

// Handles the result of writing the configuration `next`. A server must not restart with outdated members, so a
// failure is fatal if they have changed. The first leader only assigns a version, and zoo.cfg is often read-only.
bool can_continue_after(const Status& written, ServerContext& context, const zk::QuorumConfig& current,
                        const zk::QuorumConfig& next) {
  if (written) return true;
  const std::string why = fmt::format("cannot write the dynamic configuration of {}: {}", context.options.config_file,
                                      error_text(written.error()));
  if (next.same_members(current)) {
    context.logger.error("{}; make the file and its directory writable, or a reconfiguration will stop this server",
                         why);
    return true;
  }
  context.fatal(why);
  return false;
}

const char* state_name(election::ServerState state) {
  static constexpr std::array kNames{"LOOKING", "FOLLOWING", "LEADING", "OBSERVING"};
  return kNames.at(static_cast<size_t>(state));
}

}  // namespace

// ---- start and stop ----

QuorumZooKeeperServer::QuorumZooKeeperServer(storage::FileSystem& fs, net::Reactor& reactor, ZooKeeperOptions options)
    : context_(fs, reactor, std::move(options), "QuorumPeer"),
      driver_(context_, monitor_,
              [this](zab::Effect& effect) { std::visit([this](auto& e) { dispatch(e); }, effect); }),
      clients_(context_, db_,
               ClientService::Ensemble{.monitor = monitor_,
                                       .info = [this] { return ensemble_info(); },
                                       .on_output = [this] { schedule_flush(); },
                                       .on_step = [this] { driver_.run_effects(); }}) {}

std::expected<void, StartFailure> QuorumZooKeeperServer::open() {
  const zk::ZooConfig& config = context_.config;
  const auto tls = quorum_tls(context_.reactor, config);
  if (!tls) return std::unexpected(StartFailure{tls.error(), kExitBadConfig});
  const auto sasl = quorum_sasl(config, [this] {
    return std::vector<const zk::QuorumConfig*>{&context_.config.quorum, &driver_.peer().last_seen()};
  });
  if (!sasl) return std::unexpected(StartFailure{sasl.error(), kExitBadConfig});
  if (const auto loaded = clients_.load_kerberos(); !loaded)
    return std::unexpected(StartFailure{loaded.error(), kExitBadConfig});
  KZ_RETURN_IF_ERROR(db_.lock());
  KZ_RETURN_IF_ERROR(clients_.open(backup_server()));
  election_port_ = std::make_unique<net::QuorumCnx>(
      context_.reactor, election_port_options(config, context_.options.server_id, *tls, *sasl), config.quorum, *this);
  KZ_RETURN_IF_ERROR(listen_for_votes());

  // Connections wait in the listen backlogs until this function has returned.
  KZ_TRY(const auto durable, storage_.recover());
  KZ_TRY(auto last_seen, read_last_seen_config());
  quorum_port_ = std::make_unique<QuorumPort>(context_, db_, storage_, driver_, monitor_,
                                              quorum_port_options(config, *tls, *sasl), [this] { schedule_flush(); });
  if (context_.options.dry_run) {
    shut_down();
    return {};
  }

  driver_.set_peer(std::make_unique<zab::QuorumPeer>(peer_options(context_, db_.state().tree), config.quorum, durable,
                                                     storage_.committed(), std::move(last_seen)));
  // The voters of a proposed configuration take part in the election too.
  election_port_->set_config(config.quorum, driver_.peer().last_seen());
  db_.snapshots().start_purging();
  context_.logger.info("Starting quorum peer, myid={}, {} voters, last zxid 0x{:x}", context_.options.server_id,
                       config.quorum.voters().size(), static_cast<uint64_t>(durable.last_zxid));
  if (context_.options.on_waiting) context_.options.on_waiting();
  driver_.step(&zab::QuorumPeer::start);
  return {};
}

void QuorumZooKeeperServer::shut_down() {
  if (!context_.stop()) return;
  lifetime_.end();
  driver_.close();
  context_.reactor.cancel(read_only_timer_);
  context_.reactor.cancel(rejoin_timer_);
  clients_.stop_serving();
  if (quorum_port_) flush_all();
  quorum_port_.reset();
  election_port_.reset();
  clients_.close();
  storage_.close();
  db_.close();
  if (driver_.has_peer()) context_.logger.info("QuorumPeer main thread exited");
}

const zk::EnsembleInfo* QuorumZooKeeperServer::ensemble_info() {
  const auto queued = [this](ConnId link) { return quorum_port_->bytes_to_send(link); };
  return &monitor_.info(context_.config.quorum, driver_.leading() ? driver_.peer().leader() : nullptr,
                        driver_.peer().observer_master(), queued, context_.reactor.now());
}

void QuorumZooKeeperServer::schedule_flush() {
  if (!context_.running() || std::exchange(flush_scheduled_, true)) return;
  context_.reactor.post(lifetime_.guard([this] {
    flush_scheduled_ = false;
    flush_all();
  }));
}

void QuorumZooKeeperServer::flush_all() {
  quorum_port_->flush();
  clients_.flush();
}

template <class Effect>
void QuorumZooKeeperServer::dispatch(Effect& e) {
  if constexpr (Executes<QuorumStorage, Effect>) {
    storage_.execute(e);
  } else if constexpr (Executes<QuorumPort, Effect>) {
    quorum_port_->execute(e);
  } else {
    execute(e);
  }
}

// ---- the election port ----

std::expected<void, StartFailure> QuorumZooKeeperServer::listen_for_votes() {
  // Retry the bind only if electionPortBindRetry is set explicitly. Otherwise fail at once with the reason.
  const Status listening = election_port_->listen();
  if (!listening && !context_.config.values.contains("electionPortBindRetry")) {
    return std::unexpected(election_port_failure(listening.error()));
  }
  if (const zk::QuorumServer* self = context_.self(); listening && self) {
    for (const auto& address : self->addresses) {
      context_.logger.info("{} is accepting connections now, my election bind port: {}", context_.options.server_id,
                           address.election.text());
    }
  }
  return {};
}

StartFailure QuorumZooKeeperServer::election_port_failure(const Error& why) const {
  const zk::QuorumServer* self = context_.self();
  const bool not_local = why.code == Errc::kNotFound;
  return {fmt::format("Cannot listen on the election port {} of server.{} ({}): {}{}", why.detail,
                      context_.options.server_id, self ? self->addresses[0].election.host : "",
                      net::listen_error_text(why), not_local ? " (behind NAT, set quorumListenOnAllIPs=true)" : ""),
          kExitElectionPort};
}

void QuorumZooKeeperServer::on_election_port_lost(Error why) {
  const StartFailure failure = election_port_failure(why);
  context_.fatal(failure.message, failure.exit_status);
}

void QuorumZooKeeperServer::on_notification(ServerId from, election::Notification n) {
  driver_.step(&zab::QuorumPeer::on_notification, from, n);
}

void QuorumZooKeeperServer::on_peer_reachable(ServerId peer) { driver_.peer().on_voter_reachable(peer); }

void QuorumZooKeeperServer::on_peer_unreachable(ServerId peer) {
  driver_.step(&zab::QuorumPeer::on_voter_unreachable, peer);
}

// ---- roles (QuorumPeer.run, ReadOnlyZooKeeperServer @ 3.8.0) ----

void QuorumZooKeeperServer::execute(zab::StateChanged& e) {
  monitor_.state_changed(e.state, e.leader, context_.reactor.now());
  if (e.leader >= 0) {
    context_.logger.info("{}, leader {}", state_name(e.state), e.leader);
  } else {
    context_.logger.info("{}", state_name(e.state));
  }
  context_.reactor.cancel(std::exchange(read_only_timer_, 0));
  if (clients_.pipeline()) {
    clients_.stop_serving();
    db_.snapshots().cancel();  // the admin server may have requested one
    context_.logger.info("Read-only server stopped");
  }
  if (e.leader >= 0 && e.leader != context_.options.server_id) end_restore(false);
  if (e.state != election::ServerState::kLooking || !context_.config.read_only_mode_enabled) return;
  if (driver_.peer().durable().last_zxid < 0) return;  // the database lacks transactions
  const Duration grace = std::max(kReadOnlyGraceMin, Duration(ms(context_.config.tick_time_ms)));
  read_only_timer_ = context_.reactor.after(grace, [this] {
    if (!context_.running()) return;
    KZ_ASSERT(driver_.peer().state() == election::ServerState::kLooking);
    clients_.start_serving(driver_, {.read_only = true});
    context_.logger.info("Read-only server started");
  });
}

void QuorumZooKeeperServer::execute(zab::StartServing& e) {
  KZ_ASSERT_MSG(e.epoch == driver_.peer().durable().current_epoch, "the epoch is on disk before it is served");
  elections_since_serving_ = 0;
  ClientService::Role role{.mode = driver_.leading() ? "leader" : driver_.peer().observer() ? "observer" : "follower"};
  if (driver_.leading()) {
    db_.state().tree.set_last_zxid(zab::make_zxid(e.epoch, 0));
    role.propose_after = zab::make_zxid(e.epoch, zab::counter_of(context_.config.initial_zxid.value_or(0)));
    role.accepts_sessions = context_.config.leader_serves;
  }
  db_.state().exact_from(e.exact_from);
  const zk::QuorumConfig& members = context_.config.quorum;
  db_.state().tree.set_config(members.text(), members.version, context_.reactor.now().wall_ms);
  monitor_.serving(context_.reactor.now());
  context_.monitoring.metrics().add(zk::BasicSet::kWritePerNamespace, "zookeeper",
                                    std::ssize(std::string_view("/zookeeper/config")) + std::ssize(members.text()));
  context_.logger.info("Serving clients as {}, epoch {}", role.mode, e.epoch);
  clients_.start_serving(driver_, role);
  if (driver_.peer().observer_master()) {
    context_.logger.info("Starting ObserverMaster");
    quorum_port_->listen();
  }
  end_restore(driver_.leading());
  if (const auto callback = std::exchange(context_.options.on_serving, nullptr)) callback();
}

void QuorumZooKeeperServer::execute(zab::LeaveRole& e) {
  context_.logger.warn("Leaving the role: {}", e.reason);
  if (e.reason == zab::kDisloyalVoter) context_.monitoring.metrics().add(zk::Counter::kQuitLeadingDueToDisloyalVoter);
  monitor_.role_left();
  flush_all();
  quorum_port_->close_all();
  clients_.stop_serving();
  // The transactions applied next may be truncated later, so they must not get into a snapshot of an earlier zxid.
  db_.snapshots().cancel();
  // The next election uses the last logged zxid.
  storage_.make_durable([this] { rejoin(); });
}

void QuorumZooKeeperServer::rejoin() {
  const auto start_election = [this] { driver_.step(&zab::QuorumPeer::on_role_left); };
  // An observer waits, so that the voters can finish their election first.
  const int64_t delay_ms = context_.config.observer_election_delay_ms;
  Duration delay = ++elections_since_serving_ > kPromptElectionsMax ? kElectionPause : Duration{};
  if (driver_.peer().observer() && delay_ms != 0)
    delay += ms(static_cast<int64_t>(context_.rng.below(static_cast<uint64_t>(delay_ms))));
  if (delay == Duration{}) return start_election();
  rejoin_timer_ = context_.reactor.after(delay, start_election);
}

// ---- transactions and sessions ----

void QuorumZooKeeperServer::execute(zab::Committed& e) {
  KZ_ASSERT(driver_.leading() && clients_.pipeline() && e.zxid <= clients_.pipeline()->last_proposed());
  monitor_.committed(e.zxid, context_.reactor.now());
  clients_.step(&zk::Pipeline::on_committed, e.zxid);
}

void QuorumZooKeeperServer::execute(zab::DeliverTxn& e) {
  KZ_ASSERT(!driver_.leading() && clients_.pipeline());
  const auto txn = zk::decode_txn(e.txn.payload);
  if (!txn) return context_.fatal(fmt::format("transaction 0x{:x} cannot be read", static_cast<uint64_t>(e.txn.zxid)));
  clients_.step(&zk::Pipeline::on_committed_txn, *txn);
}

void QuorumZooKeeperServer::execute(zab::LearnerRequest& e) {
  if (e.request.type == zk::OpCode::kSync) {
    if (driver_.peer().leader()) driver_.peer().leader()->sync_learner_request(e.link, driver_.effects());
    return;
  }
  e.request.owner = kOwnerBase + e.link;
  clients_.step(&zk::Pipeline::on_forwarded, e.request);
}

void QuorumZooKeeperServer::execute(zab::TouchSession& e) {
  if (!clients_.pipeline()) return;
  if (!driver_.leading()) return clients_.pipeline()->touch_for_observer(e.session, e.timeout_ms);
  clients_.pipeline()->sessions().touch(e.session, e.timeout_ms, context_.reactor.now());
}

void QuorumZooKeeperServer::execute(zab::RevalidateSession& e) {
  if (!clients_.pipeline() || !driver_.peer().leader()) return;
  zk::SessionTracker& sessions = clients_.pipeline()->sessions();
  // A local session cannot be resumed on another server.
  const bool valid = sessions.is_global(e.session) && sessions.touch(e.session, e.timeout_ms, context_.reactor.now());
  if (valid) sessions.set_owner(e.session, kOwnerBase + e.link);
  driver_.peer().leader()->respond_to_revalidate(e.link, e.session, valid, driver_.effects());
}

void QuorumZooKeeperServer::execute(zab::Synced& e) { clients_.step(&zk::Pipeline::on_synced, e.session, e.cxid); }

void QuorumZooKeeperServer::execute(zab::Revalidated& e) {
  clients_.step(&zk::Pipeline::on_revalidated, e.session, e.valid);
}

void QuorumZooKeeperServer::execute(zab::CollectTouches& e) {
  std::vector<std::pair<SessionId, int32_t>> touched;
  if (clients_.pipeline()) touched = clients_.pipeline()->take_touched();
  if (driver_.peer().learner()) driver_.peer().learner()->on_touched(e.round, touched, driver_.effects());
}

// ---- reconfiguration (QuorumPeer.processReconfig @ 3.8.0) ----

std::expected<std::optional<zk::QuorumConfig>, StartFailure> QuorumZooKeeperServer::read_last_seen_config() {
  const zk::ZooConfig& config = context_.config;
  if (!config.reconfig_enabled) return std::nullopt;
  if (config.dynamic_config_file.empty()) {
    if (const auto kept = config_files_.back_up(); !kept) {
      context_.logger.warn("Cannot write {}.bak: {}", context_.options.config_file, error_text(kept.error()));
    }
    return std::nullopt;
  }
  auto next = config_files_.read_next();
  if (!next) return failure(fmt::format("{}.dynamic.next cannot be read", context_.options.config_file), next.error());
  return std::move(*next);
}

void QuorumZooKeeperServer::execute(zab::SeenConfig& e) {
  storage_.catch_up_log();  // the proposal may have turned this observer into a follower
  // If the proposal was abandoned, remove its file.
  const Status written = e.config.version > context_.config.quorum.version ? config_files_.write_next(e.config)
                                                                           : config_files_.remove_next();
  if (!can_continue_after(written, context_, context_.config.quorum, e.config)) return;
  election_port_->set_config(context_.config.quorum, e.config);
}

void QuorumZooKeeperServer::execute(zab::CommitConfig& e) {
  storage_.catch_up_log();
  const zk::QuorumConfig before = std::exchange(context_.options.config.quorum, e.config);
  const zk::QuorumConfig& now = context_.config.quorum;
  context_.logger.info("Configuration {:x} is committed: {} voters, {} observers", static_cast<uint64_t>(now.version),
                       now.voters().size(), now.observers().size());
  const auto self = now.servers.find(context_.options.server_id);
  const bool names_client = self != now.servers.end() && self->second.client;
  if (!can_continue_after(config_files_.write(now, names_client), context_, before, now)) return;
  if (driver_.peer().last_seen().version == now.version) {
    if (const Status gone = config_files_.remove_next(); !gone) {
      context_.logger.warn("Cannot remove {}.dynamic.next: {}", context_.options.config_file, error_text(gone.error()));
    }
  }
  election_port_->set_config(now, driver_.peer().last_seen());
  if (names_client) clients_.move_port(*self->second.client);
  // If this follower is new or its address changed, rebind the observer master port.
  const auto was = before.servers.find(context_.options.server_id);
  const bool moved =
      self != now.servers.end() && (was == before.servers.end() || was->second.addresses != self->second.addresses);
  if (moved && driver_.peer().observer_master()) quorum_port_->listen();
}

// ---- the admin server's restore command ----
// Apache replaces the database of one server without telling the others. Here the leader replaces its database under
// its next zxid and starts an election, which that zxid lets it win. The other servers then get the new database as a
// snapshot. See QuorumPeer::on_database_replaced.

BackupCommands::Server QuorumZooKeeperServer::backup_server() {
  const auto served = [this] { return clients_.pipeline() && context_.running() ? &db_.state() : nullptr; };
  return {db_.data_dir(), db_.snapshots(), served, [this] { return check_restorable(); },
          [this](StagedRestore& staged, RestoreDone done) { install(staged, std::move(done)); }};
}

Fallible<void> QuorumZooKeeperServer::check_restorable() {
  if (!driver_.leading() || !driver_.peer().leader())
    return failure("This server is not the leader; a restore on the leader restores all servers");
  if (driver_.peer().last_seen().version > driver_.peer().config().version)
    return failure("A reconfiguration is in progress");
  if (zab::counter_of(clients_.pipeline()->last_proposed()) + 1 >= zab::kCounterMax)
    return failure("A leader election is about to start");
  return {};
}

// Blocks the reactor for up to three syncs, so that no proposal can follow the chosen zxid. All clients are about to be
// disconnected anyway.
void QuorumZooKeeperServer::install(StagedRestore& staged, RestoreDone done) {
  const Zxid zxid = clients_.pipeline()->last_proposed() + 1;
  const std::string& dir = db_.data_dir().snapshot_dir();
  // The next epoch must exceed those in the snapshot, or new nodes would get lower zxids than restored ones.
  const int64_t accepted =
      std::max(driver_.peer().durable().accepted_epoch, zab::epoch_of(staged.database->last_zxid()));
  Status status;
  if (accepted > driver_.peer().durable().accepted_epoch) {
    status = storage::zk::write_epoch(context_.fs, dir, storage::zk::kAcceptedEpoch, accepted);
  }
  if (status) status = staged.file->publish(zxid);
  if (!status) {
    const std::string why = fmt::format("cannot write the restored data in {}: {}", dir, error_text(status.error()));
    if (status.error().code != Errc::kNotFound) context_.fatal(why);
    return done(failure(why));
  }
  // These refer to the old database.
  quorum_port_->cancel_streams();
  clients_.stop_serving();
  storage_.restore(staged, zxid);
  restored_zxid_ = zxid;
  restore_done_ = std::move(done);
  driver_.peer().on_database_replaced(zxid, accepted, driver_.effects());
  driver_.run_effects();
}

void QuorumZooKeeperServer::end_restore(bool leading) {
  const RestoreDone done = std::exchange(restore_done_, nullptr);
  if (!done) return;
  if (leading) return done(restored_zxid_);
  done(failure("Another server was elected, and may have discarded the restore; repeat it on the new leader"));
}

}  // namespace kz::server
