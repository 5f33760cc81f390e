#include "cmd/server/zookeeper/quorum_port.h"

#include <algorithm>

#include "cmd/server/zookeeper/zookeeper_options.h"
#include "core/text/join.h"
#include "net/socket.h"

namespace kz::server {
namespace {

constexpr size_t kInlineBytes = 4096;  // larger transactions get their own buffer
constexpr Duration kBindRetry = ms(200);

}  // namespace

QuorumPort::QuorumPort(ServerContext& context, ZkDatabase& db, QuorumStorage& files, PeerDriver& driver,
                       QuorumMonitor& monitor, net::LearnerLinkOptions options, std::function<void()> on_output)
    : context_(context),
      db_(db),
      storage_(files),
      driver_(driver),
      monitor_(monitor),
      on_output_(std::move(on_output)),
      links_(context.reactor, std::move(options), *this),
      sync_sender_(
          context.reactor, context.fs, db.data_dir().log_dir(),
          {.serving = [this] { return db_.served(); },
           .on_progress = [this](ConnId link) { driver_.peer().on_progress(link, context_.reactor.now().mono); },
           .on_unreadable = [this](ConnId link) { driver_.step(&zab::QuorumPeer::on_log_unreadable, link); }}) {}

// ---- links ----

std::vector<HostPort> QuorumPort::addresses_of(ServerId id, uint16_t port) const {
  std::vector<HostPort> addresses;
  if (const auto* server = driver_.peer().server(id)) {
    for (const auto& a : server->addresses) addresses.push_back({a.quorum.host, port != 0 ? port : a.quorum.port});
  }
  return addresses;
}

void QuorumPort::listen() {
  context_.reactor.cancel(std::exchange(bind_timer_, 0));
  if (!driver_.peer().server(context_.options.server_id)) return;
  const auto addresses =
      addresses_of(context_.options.server_id,
                   driver_.peer().observer_master() ? context_.config.observer_master_port : uint16_t{0});
  const auto listening = links_.listen(addresses, context_.config.quorum_listen_on_all_ips);
  if (listening) {
    return context_.logger.info("Listening for followers and observers on the quorum port {}", join(addresses, ", "));
  }
  context_.logger.error("Couldn't bind to quorum port {}: {}; trying again", listening.error().detail,
                        net::listen_error_text(listening.error()));
  bind_timer_ = context_.reactor.after(kBindRetry, [this] { listen(); });
}

void QuorumPort::execute(zab::ConnectToLeader& e) {
  const auto connect = [this, leader = e.leader] { links_.connect(learner_master(leader)); };
  // After all masters have been tried, wait a random time so that the observers do not all reconnect at once.
  const int64_t delay_ms = context_.config.observer_reconnect_delay_ms;
  const bool again = next_observer_master_ >= observer_masters_.size() && next_observer_master_ > 0;
  if (!driver_.peer().observer() || delay_ms == 0 || !again) return connect();
  connect_timer_ =
      context_.reactor.after(ms(static_cast<int64_t>(context_.rng.below(static_cast<uint64_t>(delay_ms)))), connect);
}

std::vector<HostPort> QuorumPort::learner_master(ServerId leader) {
  const zk::QuorumConfig& members = context_.config.quorum;
  // The leader does not listen on observerMasterPort, so observer masters require at least one follower.
  const bool followers = members.voters().size() > 1 && driver_.peer().observer();
  const uint16_t master_port = followers ? context_.config.observer_master_port : uint16_t{0};
  ServerId master = leader;
  if (master_port != 0) {
    const auto skip_leader = [&] {
      while (next_observer_master_ < observer_masters_.size() && observer_masters_[next_observer_master_] == leader)
        ++next_observer_master_;
    };
    skip_leader();
    if (next_observer_master_ >= observer_masters_.size()) {
      const auto voters = members.voters();
      observer_masters_.assign(voters.begin(), voters.end());
      std::shuffle(observer_masters_.begin(), observer_masters_.end(), context_.rng);
      next_observer_master_ = 0;
      skip_leader();
    }
    master = observer_masters_[next_observer_master_++];
    context_.logger.info("Observing new leader sid={}", master);
    monitor_.learning_from(master);
  }
  return addresses_of(master, master_port);
}

void QuorumPort::on_link_open(ConnId link, const std::string& ip) {
  if (!ip.empty()) context_.logger.info("Learner connected from /{}", ip);
  monitor_.link_open(link, ip, context_.reactor.now());
  driver_.step(&zab::QuorumPeer::on_link_open, link);
}

void QuorumPort::on_leader_unreachable() { driver_.step(&zab::QuorumPeer::on_leader_unreachable); }

void QuorumPort::on_link_closed(ConnId link, Error) {
  sync_sender_.drop(link);
  outgoing_packets_.erase(link);
  monitor_.link_closed(link);
  driver_.step(&zab::QuorumPeer::on_link_closed, link);
}

void QuorumPort::execute(zab::CloseLink& e) {
  flush_link(e.link);
  sync_sender_.drop(e.link);
  monitor_.link_closed(e.link);
  links_.close(e.link);
}

void QuorumPort::cancel_timers() {
  context_.reactor.cancel(std::exchange(bind_timer_, 0));
  context_.reactor.cancel(std::exchange(connect_timer_, 0));
}

void QuorumPort::close_all() {
  cancel_timers();
  sync_sender_.clear();
  incoming_.reset();
  links_.stop_listening();
  links_.stop_connecting();
  links_.close_all();
}

// ---- packets ----

void QuorumPort::on_quorum_packet(ConnId link, zab::QuorumPacket packet) {
  monitor_.received(link, packet, context_.reactor.now());
  driver_.step(&zab::QuorumPeer::on_packet, link, packet);
}

void QuorumPort::Packets::add(const zab::QuorumPacket& packet) {
  if (!packet.data || packet.data->size() <= kInlineBytes) return encode_to(tail, packet);
  chain.append(std::exchange(tail, {}).to_slice());
  chain.append(encode(packet));
}

Chain QuorumPort::Packets::take() {
  chain.append(std::exchange(tail, {}).to_slice());
  return std::move(chain);
}

void QuorumPort::execute(zab::SendPacket& e) {
  monitor_.sent(e.link, e.packet, context_.reactor.now());
  if (Chain* queue = sync_sender_.deferred_packets(e.link)) return queue->append(encode(e.packet));
  outgoing_packets_[e.link].add(e.packet);
  on_output_();
}

void QuorumPort::flush_link(ConnId link) {
  const auto it = outgoing_packets_.find(link);
  if (it == outgoing_packets_.end()) return;
  Chain bytes = it->second.take();
  outgoing_packets_.erase(it);
  links_.send(link, std::move(bytes));
}

void QuorumPort::flush() {
  for (auto& [link, packets] : outgoing_packets_) links_.send(link, packets.take());
  monitor_.flushed(context_.reactor.now());
  outgoing_packets_.clear();
}

// ---- synchronization ----

void QuorumPort::execute(zab::SendSnapshot& e) {
  zk::Database& db = db_.state();
  auto writer = std::make_unique<zk::SnapshotWriter>(db.tree, db.sessions, zk::SnapshotWriter::Form::kLearner);
  const Zxid zxid = writer->zxid();
  context_.logger.info("Sending snapshot 0x{:x} to server {}", static_cast<uint64_t>(zxid), monitor_.learner(e.link));
  const zab::QuorumPacket snap{zab::PacketType::kSnap, zxid, std::nullopt, std::nullopt};
  monitor_.sent(e.link, snap, context_.reactor.now());
  outgoing_packets_[e.link].add(snap);
  flush_link(e.link);
  sync_sender_.begin_snapshot(links_, e.link, std::move(writer));
}

void QuorumPort::execute(zab::FindInLog& e) {
  // A DIFF from the log may be at most snapshotSizeFactor times the size of a snapshot.
  const auto snapshot = static_cast<double>(zk::snapshot_bytes(db_.state().tree));
  auto bytes_max = static_cast<int64_t>(context_.config.snapshot_size_factor * snapshot);
  for (const auto& txn : storage_.committed().txns()) bytes_max -= std::ssize(txn.payload.bytes());
  sync_sender_.search({e.peer_last, e.until, storage_.log_base(), bytes_max},
                      [this, link = e.link](std::optional<Zxid> common) {
                        driver_.step(&zab::QuorumPeer::on_log_found, link, common);
                      });
}

void QuorumPort::execute(zab::SendLog& e) {
  flush_link(e.link);
  sync_sender_.begin_log(links_, e.link, e.after, e.before);
}

void QuorumPort::execute(zab::ReceiveSnapshot& e) {
  context_.logger.info("Getting a snapshot from leader 0x{:x}", static_cast<uint64_t>(e.zxid));
  incoming_ = std::make_unique<Incoming>(tree_options(context_.config), e.zxid);
  if (driver_.peer().learner()) links_.expect_snapshot(driver_.peer().learner()->link());
}

int64_t QuorumPort::on_snapshot_bytes(ConnId link, Bytes bytes) {
  static constexpr std::string_view kSignature = zab::kSnapshotSignature;
  constexpr size_t kTrailer = 4 + kSignature.size();
  if (!incoming_) return -1;
  const auto failed = [this] {
    context_.logger.error("The leader's snapshot cannot be read");
    incoming_.reset();
    driver_.step(&zab::QuorumPeer::on_snapshot_loaded, std::nullopt);
    return -1;
  };
  incoming_->bytes += std::ssize(bytes);
  driver_.peer().on_progress(link, context_.reactor.now().mono);
  if (!incoming_->reader.feed(bytes)) return failed();
  if (!incoming_->reader.complete()) return -1;
  const Bytes surplus = incoming_->reader.surplus();
  if (surplus.size() < kTrailer) return -1;
  if (as_text(surplus.subspan(4, kSignature.size())) != kSignature) return failed();
  const int64_t used = std::ssize(bytes) - static_cast<int64_t>(surplus.size() - kTrailer);
  incoming_->database->on_snapshot_loaded(incoming_->zxid, std::nullopt);
  const auto done = std::move(incoming_);
  storage_.install_snapshot(std::move(done->database));
  context_.logger.info("Snapshot 0x{:x} received, {} bytes, {} znodes", static_cast<uint64_t>(done->zxid), done->bytes,
                       db_.state().tree.node_count());
  driver_.step(&zab::QuorumPeer::on_snapshot_loaded, done->zxid);
  return used;
}

}  // namespace kz::server
