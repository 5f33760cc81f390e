#include "core/zab/quorum_peer.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/log.h"
#include "core/text/host_port.h"

namespace kz::zab {
namespace {

election::ElectionOptions election_options(const PeerOptions& o) {
  election::ElectionOptions e = o.election;
  e.self = o.self;
  e.observer = o.observer;
  e.reconfig_enabled = o.reconfig_enabled;
  return e;
}

}  // namespace

QuorumPeer::QuorumPeer(PeerOptions options, zk::QuorumConfig config, Durable durable, CommittedLog& committed,
                       std::optional<zk::QuorumConfig> last_seen)
    : options_(options),
      config_(std::move(config)),
      // After a power failure, the .dynamic.next file of a configuration that is already committed may reappear.
      last_seen_(last_seen && options_.reconfig_enabled && last_seen->version > config_.version ? std::move(*last_seen)
                                                                                                : config_),
      durable_(durable),
      committed_(committed),
      fle_(election_options(options_), config_) {
  KZ_ASSERT(epoch_of(durable.last_zxid) <= durable.current_epoch && durable.current_epoch <= durable.accepted_epoch);
  fle_.set_config(config_, last_seen_);
  update_role();
}

void QuorumPeer::start(TimePoint now, Effects& out) { start_election(now, out); }

const zk::QuorumServer* QuorumPeer::server(ServerId id) const {
  const auto& heard = fle_.candidate_config();
  for (const auto* config : {&config_, &last_seen_, heard ? &*heard : &config_}) {
    if (const auto it = config->servers.find(id); it != config->servers.end()) return &it->second;
  }
  return nullptr;
}

void QuorumPeer::start_election(TimePoint now, Effects& out) {
  KZ_ASSERT_MSG(!leader_ && !learner_ && !leaving_, "a server does not vote while its log can change");
  KZ_ASSERT_MSG(to_apply_.empty(), "the tree contains all logged transactions");
  state_ = election::ServerState::kLooking;
  designated_.reset();
  forget_unlogged_config(out);
  out.emplace_back(StateChanged{state_, -1});
  election::ElectionEffects effects;

  fle_.start_election(options_.observer ? INT64_MIN : durable_.last_zxid,
                      options_.observer ? INT64_MIN : durable_.current_epoch, now, effects);
  run_election(effects, now, out);
}

void QuorumPeer::run_election(election::ElectionEffects& effects, TimePoint now, Effects& out) {
  for (auto& effect : effects) {
    if (auto* send = std::get_if<election::SendNotification>(&effect)) {
      out.emplace_back(SendVote{send->to, std::move(send->notification)});
    } else if (std::get_if<election::ConnectAll>(&effect)) {
      out.emplace_back(ConnectVoters{});
    } else if (auto* elected = std::get_if<election::Elected>(&effect)) {
      KZ_ASSERT(state_ == election::ServerState::kLooking && elected->vote.election_epoch == fle_.round());
      state_ = elected->state;
      take_role(elected->vote.leader, now, out);
    } else if (auto* newer = std::get_if<election::NewerConfig>(&effect)) {
      // A notification carried a configuration that this server has missed. If the election must restart with it, the
      // remaining effects belong to the abandoned round and are dropped.
      static const log::Logger kLog("QuorumPeer");
      kLog.info("Received configuration version {:x}, own version {:x}", static_cast<uint64_t>(newer->config.version),
                static_cast<uint64_t>(config_.version));
      const bool again = newer->restart_election;
      commit_config({std::move(newer->config), std::nullopt}, out);
      if (!again) continue;
      effects.clear();
      return start_election(now, out);
    }
  }
  effects.clear();
}

void QuorumPeer::take_role(ServerId leader, TimePoint now, Effects& out) {
  KZ_ASSERT(state_ != election::ServerState::kLooking && state_ == fle_.state());
  KZ_ASSERT((state_ == election::ServerState::kLeading) == (leader == options_.self));
  KZ_ASSERT_MSG(!leader_ && !learner_ && !observer_master_, "the previous role has ended");
  out.emplace_back(StateChanged{state_, leader});
  if (state_ != election::ServerState::kLeading) {
    out.emplace_back(ConnectToLeader{leader});
    return;
  }

  LeaderOptions o = options_.leader;
  o.self = options_.self;
  o.tick = options_.tick;
  o.init_limit = options_.init_limit;
  o.sync_limit = options_.sync_limit;
  o.reconfig_enabled = options_.reconfig_enabled;

  leader_ = std::make_unique<Leader>(o, config_, durable_.accepted_epoch, durable_.current_epoch, durable_.last_zxid,
                                     committed_, last_seen_);
  out.emplace_back(OpenQuorumPort{});
  Effects role;
  leader_->start(now, role);
  forward_effects(role, now, out);
}

// Returns true if this server is an observer that the proposed configuration makes a voter.
bool QuorumPeer::promoted() const {
  const auto self = config_.servers.find(options_.self);
  return self != config_.servers.end() && self->second.observer && last_seen_.version > config_.version &&
         last_seen_.is_voter(options_.self);
}

// A proposed configuration is saved before its transaction is logged. If the log ends before that transaction, this
// server has not acknowledged it, and must not commit it as a leader. The first configuration has no transaction. A
// promoted observer reconnects before it logs the proposal, so its next leader decides (Learner::on_new_leader).
void QuorumPeer::forget_unlogged_config(Effects& out) {
  const bool unlogged = last_seen_.version > std::max(config_.version, durable_.last_zxid);
  if (!unlogged || counter_of(last_seen_.version) == 0 || promoted()) return;
  note_seen(config_);
  out.emplace_back(SeenConfig{config_});
}

// A server that is in no configuration runs as a non-voting follower. So does an observer that is being promoted,
// because the proposed configuration needs its acks and only followers send them. Returns true if the role changed.
bool QuorumPeer::update_role() {
  const auto self = config_.servers.find(options_.self);
  const bool observer = self != config_.servers.end() && self->second.observer && !promoted();
  if (observer == options_.observer) return false;
  static const log::Logger kLog("QuorumPeer");
  kLog.info("Becoming {}", observer                          ? "an observer"
                           : config_.is_voter(options_.self) ? "a voting participant"
                                                             : "a non-voting participant");
  options_.observer = observer;
  fle_.set_observer(observer);
  return true;
}

// Adopts a committed configuration, which comes from the current role (forward_effects) or from another server's
// election notification (run_election). The effect goes on to the driver, which writes the dynamic configuration file.
bool QuorumPeer::commit_config(CommitConfig effect, Effects& out) {
  // The configuration may already be known from an election or an earlier leader.
  if (!options_.reconfig_enabled || effect.config.version <= config_.version) return false;

  const zk::QuorumConfig before = std::exchange(config_, effect.config);
  if (config_.version > last_seen_.version) last_seen_ = config_;
  fle_.set_config(config_, last_seen_);
  const std::optional<ServerId> designated = effect.designated;
  out.emplace_back(std::move(effect));

  // If only the version has changed, every server keeps its role.
  if (before.same_members(config_)) return false;

  // After an election, this server's vote names the elected leader.
  const ServerId leader = fle_.current_vote().leader;
  const bool role_changes = update_role();
  // A reconfiguration that names its leader needs no election: on_role_left() takes the new role directly.
  if (designated) {
    const bool leader_changes = *designated != leader;
    if (role_changes || leader_changes) designated_ = designated;
    return role_changes || leader_changes;
  }

  // Otherwise the current leader stays only if it is a voter with the same quorum addresses in both configurations, as
  // in Apache's QuorumPeer.processReconfig.
  const auto quorum_ports = [leader](const zk::QuorumConfig& config) {
    std::set<HostPort> ports;
    if (config.is_voter(leader)) {
      for (const auto& a : config.servers.at(leader).addresses) ports.insert(a.quorum);
    }
    return ports;
  };
  designated_.reset();
  return role_changes || quorum_ports(before).empty() || quorum_ports(before) != quorum_ports(config_);
}

void QuorumPeer::on_notification(ServerId from, const election::Notification& notification, TimePoint now,
                                 Effects& out) {
  const bool decided = state_ != election::ServerState::kLooking;
  election::ElectionEffects effects;
  fle_.on_notification(from, notification, now, effects);
  run_election(effects, now, out);

  // The rest concerns a server that has chosen its role, and hears from a server that is still LOOKING.
  if (!decided || notification.state != election::ServerState::kLooking) return;
  // This server may have ended the round before a better candidate appeared, for example one that started a moment
  // later. A voter that has adopted that candidate does not return to our choice in this round.
  const election::Vote& vote = notification.vote;
  const ServerId elected = fle_.current_vote().leader;
  const bool moved_on =
      vote.election_epoch == fle_.round() && vote.leader != elected && election::supersedes(vote, fle_.current_vote());
  if (moved_on && from == elected && !learner_) return leave("the elected leader votes for a better candidate", out);

  if (!leader_) return;
  Effects role;
  leader_->on_voter_looking(from, moved_on || vote.election_epoch > fle_.round(), now, role);
  forward_effects(role, now, out);
}

void QuorumPeer::on_voter_unreachable(ServerId server, TimePoint now, Effects& out) {
  election::ElectionEffects effects;
  fle_.on_unreachable(server, now, effects);
  run_election(effects, now, out);
}

void QuorumPeer::on_voter_reachable(ServerId server) { fle_.on_reachable(server); }

// `role` holds the effects that the Leader, Learner or ObserverMaster has just produced for one input.
void QuorumPeer::forward_effects(Effects& role, TimePoint now, Effects& out) {
  std::optional<std::string> leave_reason;
  std::optional<ServerId> designated;  // set by the reconfiguration that is delivered next
  const bool learning = learner_ != nullptr;

  // Each effect goes on to the driver, unless its branch ends with `continue`. The role ends only after the loop,
  // because leave() destroys the state machines that later effects may need.
  for (Effect& effect : role) {
    if (auto* append = std::get_if<AppendTxn>(&effect)) {
      // The next election and the next role start from this zxid. The append is durable by then, because ending a role
      // syncs the log.
      durable_.last_zxid = std::max(durable_.last_zxid, append->zxid);
    } else if (auto* apply = std::get_if<ApplyTxn>(&effect)) {
      // A learner applies a committed transaction during synchronization (ApplyTxn) or while serving (DeliverTxn). Both
      // go into `committed_`, the recent history from which this server can later synchronize other servers.
      durable_.last_zxid = std::max(durable_.last_zxid, apply->txn.zxid);
      committed_.add(apply->txn.zxid, apply->txn.payload);
    } else if (auto* deliver = std::get_if<DeliverTxn>(&effect)) {
      committed_.add(deliver->txn.zxid, deliver->txn.payload);
      if (observer_master_) {
        const LoggedTxn txn = deliver->txn;
        out.push_back(std::move(effect));
        observer_master_->on_committed(txn, std::exchange(designated, std::nullopt), out);
        continue;
      }
    } else if (auto* serving = std::get_if<StartServing>(&effect)) {
      // A server that joins late learns the leader from the votes of the others, and those must agree. So every server
      // puts the established epoch into its vote (ZOOKEEPER-1732).
      fle_.update_peer_epoch(serving->epoch);
      if (learning && !options_.observer && options_.observer_master) {
        observer_master_ = std::make_unique<ObserverMaster>(
            ObserverMasterOptions{.tick = options_.tick,
                                  .init_limit = options_.init_limit,
                                  .sync_limit = options_.sync_limit,
                                  .force_snapshot_sync = options_.leader.force_snapshot_sync,
                                  .sync_limits = options_.leader.sync_limits,
                                  .log_sync = options_.leader.log_sync},
            *learner_, committed_, config_, now);
      }
    } else if (auto* seen = std::get_if<SeenConfig>(&effect)) {
      // A configuration was proposed and is not committed yet. It can already promote an observer (see update_role). A
      // learner that changes its kind must connect to the leader again, because its first packet names the kind.
      if (!options_.reconfig_enabled || seen->config.version == last_seen_.version) continue;
      note_seen(seen->config);
      if (update_role() && learning) leave_reason = "a proposed configuration changes this server's role";
    } else if (auto* commit = std::get_if<CommitConfig>(&effect)) {
      designated = commit->designated;
      // A leader that has been replaced steps down by itself, once its remaining followers are no quorum.
      if (commit_config(std::move(*commit), out) && learning) leave_reason = "changes proposed in reconfig";
      continue;
    } else if (auto* looking = std::get_if<BecomeLooking>(&effect)) {
      leave_reason = std::move(looking->reason);
      want_snapshot_ |= looking->want_snapshot;
      continue;
    }
    out.push_back(std::move(effect));
  }

  role.clear();
  if (leave_reason) leave(std::move(*leave_reason), out);
}

void QuorumPeer::note_seen(const zk::QuorumConfig& config) {
  last_seen_ = config;
  fle_.set_config(config_, last_seen_);
}

void QuorumPeer::leave(std::string reason, Effects& out) {
  if (leaving_) return;
  leaving_ = true;
  to_apply_.clear();
  if (leader_) to_apply_ = leader_->in_log();
  if (learner_) to_apply_.assign(learner_->in_log().begin(), learner_->in_log().end());
  // The received history is about to be saved. Its zxids would make an abandoned proposal look as if it were logged.
  if (learner_ && last_seen_.version > config_.version && last_seen_.version == learner_->abandoned_config_version() &&
      !promoted()) {
    note_seen(config_);
    out.emplace_back(SeenConfig{config_});
  }
  leader_.reset();
  observer_master_.reset();
  learner_.reset();
  out.emplace_back(LeaveRole{std::move(reason)});
}

void QuorumPeer::on_role_left(TimePoint now, Effects& out) {
  if (!leaving_) return;
  leaving_ = false;

  // The next election uses the last logged zxid, so the tree must contain all logged transactions.
  for (LoggedTxn& txn : to_apply_) {
    committed_.add(txn.zxid, txn.payload);
    out.emplace_back(ApplyTxn{std::move(txn)});
  }
  to_apply_.clear();

  // Hold an election, unless a reconfiguration has named the next leader.
  if (!designated_) return start_election(now, out);
  const ServerId leader = *std::exchange(designated_, std::nullopt);
  state_ = leader == options_.self ? election::ServerState::kLeading
           : options_.observer     ? election::ServerState::kObserving
                                   : election::ServerState::kFollowing;
  fle_.accept_designated_leader(leader, durable_.last_zxid, state_);
  take_role(leader, now, out);
}

// Handles a new connection, which is either one that a learner has opened to this server, or the one that the driver
// has opened for ConnectToLeader. The two cannot be confused, because at LeaveRole the driver stops listening and
// connecting, and it listens again only for a leader or an observer master.
void QuorumPeer::on_link_open(LinkId link, TimePoint now, Effects& out) {
  if (leader_) {
    leader_->on_link_open(link, now);
    return;
  }

  // A follower that is an observer master accepts links from observers. Otherwise the only valid link is this server's
  // connection to the elected leader, which starts the Learner.
  const bool learning = state_ == election::ServerState::kFollowing || state_ == election::ServerState::kObserving;
  if (observer_master_ && !leaving_) return observer_master_->on_link_open(link, now);
  if (!learning || leaving_ || learner_) {
    out.emplace_back(CloseLink{link});
    return;
  }

  LearnerOptions o;
  o.self = options_.self;
  o.observer = options_.observer;
  o.tick = options_.tick;
  o.init_limit = options_.init_limit;
  o.sync_limit = options_.sync_limit;
  o.want_snapshot = want_snapshot_;
  o.initial_counter = options_.leader.initial_counter;
  o.proposed_config_version = last_seen_.version;

  learner_ = std::make_unique<Learner>(o, link, durable_.accepted_epoch, durable_.current_epoch, config_.version,
                                       durable_.last_zxid);
  Effects role;
  learner_->start(now, role);
  forward_effects(role, now, out);
}

void QuorumPeer::on_leader_unreachable(TimePoint, Effects& out) {
  const bool learning = state_ == election::ServerState::kFollowing || state_ == election::ServerState::kObserving;
  if (!learning || learner_ || leaving_) return;
  leave("the elected leader cannot be reached", out);
}

void QuorumPeer::on_packet(LinkId link, const QuorumPacket& packet, TimePoint now, Effects& out) {
  Effects role;
  if (leader_) {
    leader_->on_packet(link, packet, now, role);
  } else if (learner_ && learner_->link() == link) {
    learner_->on_packet(packet, now, role);
  } else if (observer_master_) {
    observer_master_->on_packet(link, packet, now, role);
  }
  forward_effects(role, now, out);
}

void QuorumPeer::on_link_closed(LinkId link, TimePoint now, Effects& out) {
  Effects role;
  if (leader_) {
    leader_->on_link_closed(link, now, role);
  } else if (learner_ && learner_->link() == link) {
    learner_->on_link_closed(now, role);
  } else if (observer_master_) {
    observer_master_->on_link_closed(link);
  }
  forward_effects(role, now, out);
}

void QuorumPeer::on_epoch_written(int64_t accepted, int64_t current, TimePoint now, Effects& out) {
  KZ_ASSERT_MSG(accepted < 0 || accepted >= durable_.accepted_epoch, "acceptedEpoch never decreases");
  KZ_ASSERT(current <= std::max(accepted, durable_.accepted_epoch));
  if (accepted >= 0) durable_.accepted_epoch = accepted;
  if (current >= 0) durable_.current_epoch = current;
  Effects role;
  if (leader_) leader_->on_epoch_written(accepted, current, now, role);
  if (learner_) learner_->on_epoch_written(accepted, current, now, role);
  forward_effects(role, now, out);
}

void QuorumPeer::on_durable(Zxid zxid, TimePoint now, Effects& out) {
  Effects role;
  if (leader_) leader_->on_durable(zxid, now, role);
  if (learner_) learner_->on_durable(zxid, now, role);
  forward_effects(role, now, out);
}

void QuorumPeer::on_snapshot_loaded(std::optional<Zxid> zxid, TimePoint now, Effects& out) {
  committed_.clear();
  if (zxid) {
    durable_.last_zxid = *zxid;
    want_snapshot_ = false;
  }
  Effects role;
  if (learner_) learner_->on_snapshot_loaded(zxid.has_value(), now, role);
  forward_effects(role, now, out);
}

void QuorumPeer::on_truncated(bool ok, Zxid zxid, TimePoint now, Effects& out) {
  if (ok) {
    committed_.clear();
    durable_.last_zxid = zxid;
  } else {
    want_snapshot_ = true;  // nothing was truncated, so earlier acks remain valid
  }
  Effects role;
  if (learner_) learner_->on_truncated(ok, now, role);
  forward_effects(role, now, out);
}

void QuorumPeer::on_log_found(LinkId link, std::optional<Zxid> common, TimePoint now, Effects& out) {
  Effects role;
  if (leader_) leader_->on_log_found(link, common, now, role);
  if (observer_master_) observer_master_->on_log_found(link, common, now, role);
  forward_effects(role, now, out);
}

void QuorumPeer::on_log_unreadable(LinkId link, TimePoint now, Effects& out) {
  Effects role;
  if (leader_) leader_->on_log_unreadable(link, role);
  if (observer_master_) observer_master_->on_log_unreadable(link, role);
  forward_effects(role, now, out);
}

void QuorumPeer::on_progress(LinkId link, TimePoint now) {
  if (leader_) leader_->on_progress(link, now);
  if (observer_master_) observer_master_->on_progress(link, now);
  if (learner_ && learner_->link() == link) learner_->on_progress(now);
}

void QuorumPeer::on_snapshot_saved(TimePoint now, Effects& out) {
  Effects role;
  if (learner_) learner_->on_snapshot_saved(now, role);
  forward_effects(role, now, out);
}

void QuorumPeer::propose(Zxid zxid, const Slice& payload, Effects& out) {
  // Start a new epoch before the counter overflows into the epoch bits (ZOOKEEPER-1277).
  if (counter_of(zxid) == kCounterMax) {
    return leave("zxid lower 32 bits have rolled over, forcing re-election, and therefore new epoch start", out);
  }
  KZ_ASSERT(leader_ && !leaving_);
  durable_.last_zxid = zxid;
  const size_t before = out.size();
  leader_->propose(zxid, payload, out);
  // For a reconfiguration, the leader's first effect is SeenConfig.
  if (const auto* seen = before < out.size() ? std::get_if<SeenConfig>(&out[before]) : nullptr) note_seen(seen->config);
}

void QuorumPeer::on_database_replaced(Zxid zxid, int64_t accepted_epoch, Effects& out) {
  KZ_ASSERT(leader_ && !leaving_ && zxid > durable_.last_zxid);
  leave("the database was restored from a snapshot", out);
  to_apply_.clear();
  committed_.clear();
  durable_.last_zxid = zxid;
  durable_.accepted_epoch = accepted_epoch;
}

void QuorumPeer::on_tick(TimePoint now, Effects& out) {
  election::ElectionEffects effects;
  fle_.on_tick(now, effects);
  run_election(effects, now, out);
  Effects role;
  if (leader_) leader_->on_tick(now, role);
  if (learner_) learner_->on_tick(now, role);
  if (observer_master_) observer_master_->on_tick(now, role);
  forward_effects(role, now, out);
}

TimePoint QuorumPeer::deadline() const {
  TimePoint t = fle_.deadline();
  if (leader_) t = std::min(t, leader_->deadline());
  if (learner_) t = std::min(t, learner_->deadline());
  if (observer_master_) t = std::min(t, observer_master_->deadline());
  return t;
}

}  // namespace kz::zab
