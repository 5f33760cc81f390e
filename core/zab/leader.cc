#include "core/zab/leader.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/base/log.h"
#include "core/base/planted_bugs.h"
#include "core/bytes/reader.h"
#include "core/bytes/writer.h"
#include "core/text/host_port.h"
#include "core/zk/pipeline/reconfig.h"

namespace kz::zab {

Leader::Leader(LeaderOptions options, zk::QuorumConfig config, int64_t accepted_epoch, int64_t current_epoch,
               Zxid last_zxid, CommittedLog& committed, std::optional<zk::QuorumConfig> last_seen)
    : options_(options),
      config_(std::move(config)),
      last_seen_(last_seen ? std::move(*last_seen) : config_),
      committed_(committed),
      catch_up_({.force_snapshot = options.force_snapshot_sync, .log_sync = options.log_sync}, committed),
      accepted_epoch_(accepted_epoch),
      current_epoch_(current_epoch),
      last_zxid_(last_zxid),
      last_committed_(last_zxid),
      last_proposed_(last_zxid),
      durable_(last_zxid) {}

void Leader::enter_phase(Phase next) {
  KZ_ASSERT(next > phase_);
  phase_ = next;
}

void Leader::send(LinkId link, PacketType type, Zxid zxid, zk::NullableBytes data, Effects& out) {
  out.emplace_back(SendPacket{link, QuorumPacket{type, zxid, std::move(data), std::nullopt}});
}

void Leader::start(TimePoint now, Effects& out) {
  started_ = now;
  next_tick_ = now + options_.tick / 2;
  try_epoch(now, out);
}

void Leader::on_link_open(LinkId link, TimePoint now) {
  Learner& l = learners_[link];
  l.last_heard = l.progress = now;
}

void Leader::on_link_closed(LinkId link, TimePoint, Effects& out) {
  // The quorum is checked at the next tick, because the learner may reconnect at once. Learners do not reconnect to a
  // leader that has handed over.
  learners_.erase(link);
  catch_up_.forget(link);
  if (handing_over_ && serving() && !quorum_synced(config_))
    step_down("the followers moved to the designated leader", out);
}

void Leader::on_voter_looking(ServerId voter, bool again, TimePoint now, Effects& out) {
  if (phase_ == Phase::kServing || phase_ == Phase::kOver || !config_.is_voter(voter)) return;
  const bool waited = options_.epoch_wait_max >= Duration{} && now - started_ > options_.epoch_wait_max;
  if (phase_ == Phase::kDiscovery && waited) return step_down(kDisloyalVoter, out);

  // If the voter has connected in the meantime, its notification is stale.
  if (!again || options_.oracle || followers_where([](const Learner&) { return true; }).contains(voter)) return;
  looking_again_.insert(voter);

  // The voters that have started another election will not follow this server. Step down if the rest are no quorum.
  std::set<ServerId> left;
  for (const auto* config : {&config_, &last_seen_}) {
    for (const ServerId id : config->voters()) {
      if (!looking_again_.contains(id)) left.insert(id);
    }
  }
  if (!is_quorum(left, true)) step_down("too many voters started a new election or chose another leader", out);
}

void Leader::on_packet(LinkId link, const QuorumPacket& packet, TimePoint now, Effects& out) {
  const auto it = learners_.find(link);
  if (it == learners_.end() || phase_ == Phase::kOver) return;
  Learner& learner = it->second;
  learner.last_heard = now;

  // The first packet on a link must be FOLLOWERINFO or OBSERVERINFO.
  if (!learner.identified) return on_info(link, learner, packet, now, out);
  switch (packet.type) {
    case PacketType::kAckEpoch:
      return on_ack_epoch(link, learner, packet, now, out);
    case PacketType::kAck:
      return on_ack(link, learner, packet.zxid, now, out);
    case PacketType::kPing:
      // A learner sends PING only as a response. Its zxid field echoes the ping round, and its data lists the sessions
      // whose clients were active on the learner. The leader extends those sessions, so that they do not expire.
      on_ping_response(learner, packet.zxid, out);
      for (const auto& [session, timeout_ms] : decode_touches(packet.data)) {
        out.emplace_back(TouchSession{session, timeout_ms});
      }
      return;
    case PacketType::kRevalidate: {
      // A client wants to resume its session on the learner. The driver looks the session up and calls
      // respond_to_revalidate(). It ignores the request if this server is not serving yet.
      if (!packet.data) return;
      Reader r(packet.data->bytes());
      const SessionId session = r.i64();
      const int32_t timeout_ms = r.i32();
      if (r.ok()) out.emplace_back(RevalidateSession{link, session, timeout_ms});
      return;
    }
    case PacketType::kRequest: {
      // The learner forwards a client's write or sync. `cxid` is the client's number for the request, and `auth` holds
      // the client's identities for the ACL checks. The driver passes a write to the request pipeline, which leads to
      // propose(), and a sync to sync_learner_request().
      if (!packet.data || !serving()) return;
      Reader r(*packet.data);
      zk::ForwardedRequest request;
      request.session = r.i64();
      request.cxid = r.i32();
      request.type = static_cast<zk::OpCode>(r.i32());
      if (!r.ok()) return drop(link, "malformed REQUEST", out);
      request.body = r.slice(r.remaining());
      if (packet.auth) request.auth = *packet.auth;
      out.emplace_back(LearnerRequest{link, std::move(request)});
      return;
    }
    default:
      return drop(link, "unexpected packet", out);
  }
}

// Handles the first packet on a link, in which the learner introduces itself. The data has its server id (`sid`), its
// protocol version and the version of its committed configuration. The epoch of the packet's zxid is the learner's
// accepted epoch. The response is LEADERINFO, which announces the leader's new epoch.
void Leader::on_info(LinkId link, Learner& learner, const QuorumPacket& packet, TimePoint now, Effects& out) {
  if (packet.type != PacketType::kFollowerInfo && packet.type != PacketType::kObserverInfo) {
    return drop(link, "first packet is neither FOLLOWERINFO nor OBSERVERINFO", out);
  }
  learner.info = decode_learner_info(packet.data);
  learner.observer = packet.type == PacketType::kObserverInfo;

  if (learner.info.protocol_version < kProtocolVersion)
    return drop(link, "learner uses a protocol older than 3.4", out);
  if (learner.info.config_version > config_.version) return drop(link, "learner has a later configuration", out);

  // Keep only the newest connection of each kind from each server. An observer with the same id thus cannot displace
  // a follower, whose link counts toward the quorum.
  for (auto& [other, l] : learners_) {
    if (other != link && l.identified && l.info.sid == learner.info.sid && l.observer == learner.observer) {
      const LinkId old = other;
      drop(old, "replaced by a newer connection", out);
      break;
    }
  }

  learner.identified = true;
  looking_again_.erase(learner.info.sid);

  // The new epoch must exceed the accepted epoch of every voter that takes part in discovery. A learner that connects
  // later gets the chosen epoch: at once if it is on disk, and otherwise from on_epoch_written().
  if (phase_ == Phase::kDiscovery) {
    if (!learner.observer && config_.is_voter(learner.info.sid)) {
      accepted_epoch_ = std::max(accepted_epoch_, epoch_of(packet.zxid));
    }
    try_epoch(now, out);
  } else if (phase_ != Phase::kWritingAccepted) {
    learner.sent_leader_info = true;
    send(link, PacketType::kLeaderInfo, make_zxid(epoch_, 0), encode_i32(kProtocolVersion), out);
  }
}

void Leader::try_epoch(TimePoint, Effects& out) {
  if (phase_ != Phase::kDiscovery) return;
  if (!has_quorum_or_oracle(followers_where([](const Learner&) { return true; }), false)) return;
  epoch_ = accepted_epoch_ + 1;
  KZ_ASSERT(epoch_ > current_epoch_);
  enter_phase(Phase::kWritingAccepted);
  out.emplace_back(WriteAcceptedEpoch{epoch_});
}

// Completes WriteAcceptedEpoch (from try_epoch) or WriteCurrentEpoch (from try_epoch_quorum). `accepted` and `current`
// are the values now in the files acceptedEpoch and currentEpoch, or -1 for a file that was not written.
void Leader::on_epoch_written(int64_t accepted, int64_t current, TimePoint now, Effects& out) {
  if (phase_ == Phase::kWritingAccepted && accepted == epoch_) {
    // The accepted epoch is on disk, so the leader may announce it to the learners.
    enter_phase(Phase::kEpochAcks);

    // Give the initial configuration a version, so that it overrides the configuration of servers that join later.
    // SeenConfig writes it to disk as a proposal. The learners get it with NEWLEADER, and try_serve() commits it.
    if (options_.reconfig_enabled && config_.version == 0 && last_seen_.version == 0) {
      last_seen_.version = make_zxid(epoch_, 0);
      out.emplace_back(SeenConfig{last_seen_});
    }

    for (auto& [link, l] : learners_) {
      if (!l.identified) continue;
      l.sent_leader_info = true;
      send(link, PacketType::kLeaderInfo, make_zxid(epoch_, 0), encode_i32(kProtocolVersion), out);
    }
    try_epoch_quorum(out);
  } else if (phase_ == Phase::kWritingCurrent && current == epoch_) {
    // A quorum has accepted the epoch, and currentEpoch is on disk. Synchronize the learners that have waited for this.
    enter_phase(Phase::kSync);
    last_proposed_ = make_zxid(epoch_, 0);
    std::vector<LinkId> waiting;  // a copy, because synchronize() may drop a learner
    for (const auto& [link, l] : learners_) {
      if (l.acked_epoch) waiting.push_back(link);
    }
    for (const LinkId link : waiting) synchronize(link, learners_.at(link), now, out);
    try_serve(now, out);
  }
}

void Leader::on_ack_epoch(LinkId link, Learner& learner, const QuorumPacket& packet, TimePoint now, Effects& out) {
  const bool expected = learner.sent_leader_info && !learner.acked_epoch;
  if (!expected || !packet.data || packet.data->size() < 4) {
    return drop(link, "unexpected ACKEPOCH", out);
  }

  // ACKEPOCH carries the learner's currentEpoch and last zxid. A learner with a newer history than the leader's must
  // not help to establish the epoch, because synchronization could then discard committed transactions.
  // An epoch of -1 means that the learner had already accepted this epoch. It does not count toward the quorum.
  const int32_t epoch = Reader(packet.data->bytes()).i32();
  if (epoch != -1) {
    const bool newer = epoch > current_epoch_ || (epoch == current_epoch_ && packet.zxid > last_zxid_);
    if (newer && (phase_ == Phase::kEpochAcks)) return drop(link, "learner is ahead of the leader", out);
  }

  learner.last_zxid = packet.zxid;
  learner.acked_epoch = true;
  if (phase_ == Phase::kEpochAcks) {
    if (epoch == -1 || packet.zxid == -1) learner.sent_leader_info = false;  // excluded from the quorum
    try_epoch_quorum(out);
  } else if (phase_ == Phase::kSync || phase_ == Phase::kServing) {
    synchronize(link, learner, now, out);
  }
}

void Leader::try_epoch_quorum(Effects& out) {
  if (phase_ != Phase::kEpochAcks) return;
  if (!has_quorum_or_oracle(followers_where([](const Learner& l) { return l.acked_epoch && l.sent_leader_info; }),
                            false))
    return;
  enter_phase(Phase::kWritingCurrent);
  out.emplace_back(WriteCurrentEpoch{epoch_});
}

void Leader::on_ack(LinkId link, Learner& learner, Zxid zxid, TimePoint now, Effects& out) {
  // An ACK whose zxid has the counter 0 (the low 32 bits) responds to NEWLEADER: the learner now has the leader's
  // history. The learner repeats it after UPTODATE, and that repetition is ignored.
  if (counter_of(zxid) == 0) {
    if (epoch_of(zxid) != epoch_ || learner.acked_leader) return;
    if (!learner.forwarding) return drop(link, "ACK before NEWLEADER", out);
    learner.acked_leader = true;
    // on_tick() drops a learner that leaves a proposal unacknowledged for syncLimit. The time that the synchronization
    // took must not count against it.
    for (auto& [proposed, since] : learner.unacked) since = now;
    // The proposals that the learner acknowledged before NEWLEADER count from now on (see below).
    count_acks(learner, learner.acked);
    if (serving()) {
      commit_ready(out);
      if (phase_ == Phase::kOver) return;  // only defensive: commit_ready() does not step down
      up_to_date(link, learner, out);
    } else {
      try_serve(now, out);
    }
    return;
  }

  // Any other ACK is for a proposal.
  while (!learner.unacked.empty() && learner.unacked.front().first <= zxid) learner.unacked.pop_front();
  if (learner.observer) return;

  // An Apache learner may acknowledge proposals before NEWLEADER. Until then it has its old currentEpoch and could lose
  // an election to a server without the transaction. Such acks count only after the NEWLEADER ack.
  const Zxid from = learner.acked;
  learner.acked = std::max(learner.acked, zxid);
  if (!learner.acked_leader || learner.acked == from) return;
  count_acks(learner, zxid);
  commit_ready(out);
}

// Acks arrive in proposal order, so each one implies all earlier ones.
void Leader::count_acks(const Learner& learner, Zxid up_to) {
  KZ_ASSERT_MSG(learner.acked_leader, "only a learner that has this epoch on disk counts toward a quorum");
  if (learner.observer) return;
  for (Outstanding& o : proposals_) {
    if (o.txn.zxid > up_to) return;
    o.acks.insert(learner.info.sid);
  }
}

void Leader::try_serve(TimePoint, Effects& out) {
  if (phase_ != Phase::kSync) return;
  const auto acks = followers_where([](const Learner& l) { return l.acked_leader; });
  if (!has_quorum_or_oracle(acks, true)) return;
  KZ_ASSERT(proposals_.empty());
  enter_phase(Phase::kServing);
  last_committed_ = make_zxid(epoch_, 0);
  last_proposed_ = make_zxid(epoch_, options_.initial_counter);

  // The NEWLEADER acks commit a configuration that was proposed in an earlier epoch.
  if (options_.reconfig_enabled) {
    const zk::QuorumConfig next = last_seen_;
    activate(next, designate(next, acks), out);
  }

  out.emplace_back(StartServing{epoch_});
  for (auto& [link, l] : learners_) {
    if (l.acked_leader) up_to_date(link, l, out);
  }
}

void Leader::up_to_date(LinkId link, Learner& learner, Effects& out) {
  KZ_ASSERT(serving() && learner.forwarding && learner.acked_leader);
  if (learner.up_to_date) return;
  learner.up_to_date = true;
  send(link, PacketType::kUpToDate, -1, std::nullopt, out);
  for (QuorumPacket& commit : learner.commits) out.emplace_back(SendPacket{link, std::move(commit)});
  learner.commits.clear();
}

void Leader::propose(Zxid zxid, const Slice& payload, Effects& out) {
  KZ_ASSERT(serving());
  KZ_ASSERT_MSG(zxid == last_proposed_ + 1, "zxids are consecutive");
  KZ_ASSERT(last_committed_ <= last_proposed_);
  last_proposed_ = zxid;

  // A reconfiguration takes part in quorums as soon as it is proposed: until it commits, it and all later proposals
  // need a quorum of both configurations.
  auto config = options_.reconfig_enabled ? zk::config_of_reconfig(payload) : std::nullopt;
  if (config) {
    last_seen_ = *config;
    out.emplace_back(SeenConfig{*config});
  }

  proposals_.push_back({{zxid, payload}, {}, pending_config(), std::move(config)});
  out.emplace_back(AppendTxn{zxid, payload});

  for (auto& [link, l] : learners_) {
    if (!l.forwarding || l.observer) continue;
    l.unacked.emplace_back(zxid, next_tick_);
    send(link, PacketType::kProposal, zxid, payload, out);
  }
  if (planted_bugs.commit_without_quorum) commit_first(out);
}

void Leader::on_durable(Zxid zxid, TimePoint, Effects& out) {
  durable_ = std::max(durable_, zxid);
  if (phase_ != Phase::kServing) return;
  for (Outstanding& o : proposals_) {
    if (o.txn.zxid > zxid) break;
    o.acks.insert(options_.self);
  }
  commit_ready(out);
}

void Leader::commit_ready(Effects& out) {
  std::optional<bool> oracle_allows;  // the oracle is queried at most once per call
  const auto without_quorum = [&](const Outstanding& o) {
    if (!o.acks.contains(options_.self)) return false;
    if (!oracle_allows) oracle_allows = oracle_allows_leading();
    return *oracle_allows;
  };
  while (!proposals_.empty() && !handing_over_) {
    const Outstanding& o = proposals_.front();
    if (!is_quorum(o.acks, o.joint) && !without_quorum(o)) return;
    commit_first(out);
  }
}

// Commits the oldest outstanding proposal. commit_ready() calls it when that proposal has a quorum, or when the oracle
// allows the leader to continue alone (see on_tick).
void Leader::commit_first(Effects& out) {
  const Outstanding& o = proposals_.front();
  const Zxid zxid = o.txn.zxid;
  KZ_ASSERT(serving());
  KZ_ASSERT(last_committed_ < zxid && zxid <= last_proposed_);
  // The first zxid of an epoch is exempt, because tests can start the counter at `initial_counter`.
  KZ_ASSERT_MSG(zxid == last_committed_ + 1 || counter_of(last_committed_) == 0, "no proposal is skipped");

  complete_syncs_before(zxid, out);
  last_committed_ = zxid;

  // Committing a reconfiguration puts the new configuration into effect. `designated` is the server that leads it.
  ServerId designated = options_.self;
  if (o.config) {
    designated = designate(*o.config, o.acks);
    activate(*o.config, designated, out);
  }

  // A follower has the proposal already and needs only COMMIT. An observer gets the transaction with INFORM. For a
  // reconfiguration, both packets have a variant that also names the leader of the new configuration.
  for (auto& [link, l] : learners_) {
    if (!l.forwarding) continue;
    QuorumPacket packet{l.observer ? PacketType::kInform : PacketType::kCommit, zxid, std::nullopt, std::nullopt};
    if (l.observer) packet.data = o.txn.payload;
    if (o.config) {
      packet.type = l.observer ? PacketType::kInformAndActivate : PacketType::kCommitAndActivate;
      Buffer b;
      b.i64(designated);
      if (l.observer) b.raw(o.txn.payload.bytes());
      packet.data = b.to_slice();
    }

    // An Apache 3.8.0 follower fails if it gets a COMMIT between NEWLEADER and UPTODATE for a proposal that it
    // received before NEWLEADER (ZOOKEEPER-4394).
    if (l.observer || l.up_to_date) {
      out.emplace_back(SendPacket{link, std::move(packet)});
    } else {
      l.commits.push_back(std::move(packet));
    }
  }

  // `committed_` keeps the recent transactions in memory for learners that synchronize later. The Committed effect
  // makes the request pipeline apply the transaction to the tree.
  committed_.add(zxid, o.txn.payload);
  proposals_.pop_front();
  out.emplace_back(Committed{zxid});
  complete_syncs(out);
}

void Leader::respond_to_revalidate(LinkId link, SessionId session, bool valid, Effects& out) {
  Buffer b;
  b.i64(session);
  b.boolean(valid);
  send(link, PacketType::kRevalidate, -1, b.to_slice(), out);
}

// Does its work twice per tickTime, at deadline().
void Leader::on_tick(TimePoint now, Effects& out) {
  if (phase_ == Phase::kOver || now < next_tick_) return;
  next_tick_ = now + options_.tick / 2;
  const Duration init = options_.tick * options_.init_limit;
  const Duration sync = options_.tick * options_.sync_limit;

  // Ping each learner, or drop it if it has timed out. initLimit applies until the learner acknowledges NEWLEADER, and
  // syncLimit afterward.
  ++round_;
  std::vector<std::pair<LinkId, const char*>> timed_out;
  for (auto& [link, l] : learners_) {
    const bool silent = l.acked_leader ? now - l.last_heard > sync : now - l.progress > init;
    const bool stalled = l.acked_leader && !l.unacked.empty() && now - l.unacked.front().second > sync;
    if (silent) {
      timed_out.emplace_back(link, "timed out (initLimit or syncLimit)");
    } else if (stalled) {
      timed_out.emplace_back(link, "a proposal was not acknowledged within syncLimit");
    } else if (l.forwarding) {
      send(link, PacketType::kPing, round_, std::nullopt, out);
    }
  }
  for (const auto& [link, reason] : timed_out) drop(link, reason, out);

  // A serving leader must keep a quorum. A leader that is still starting must gain one within initLimit.
  if (serving()) {
    // An oracle (oraclePath) is an external failure detector for an ensemble of two voters. It can allow one of them to
    // lead and commit alone. With an oracle, a reconnecting follower counts toward the quorum as soon as its
    // synchronization starts, because the oracle may withdraw its permission as soon as that server is back.
    const auto is_synced = [&](const Learner& l) {
      return l.acked_leader ? now - l.last_heard <= sync : options_.oracle && l.forwarding;
    };
    if (!has_quorum_or_oracle(followers_where(is_synced), true)) return step_down("not enough synced followers", out);
    if (options_.oracle) commit_ready(out);  // proposals that were waiting for the failed server
  } else if (now - started_ > init) {
    step_down("no quorum of followers within initLimit", out);
  }
}

void Leader::drop(LinkId link, const char* reason, Effects& out) {
  static const log::Logger kLog("LearnerHandler");
  const auto it = learners_.find(link);
  if (it == learners_.end()) return;
  kLog.warn("Closing connection to peer {}: {}", it->second.info.sid, reason);
  learners_.erase(it);
  catch_up_.forget(link);
  out.emplace_back(CloseLink{link});
}

void Leader::step_down(std::string reason, Effects& out) {
  enter_phase(Phase::kOver);
  for (const auto& [link, l] : learners_) out.emplace_back(CloseLink{link});
  learners_.clear();
  out.emplace_back(BecomeLooking{std::move(reason)});
}

std::vector<LoggedTxn> Leader::in_log() const {
  std::vector<LoggedTxn> out;
  for (const Outstanding& o : proposals_) out.push_back(o.txn);
  return out;
}

size_t Leader::learners() const { return learners_.size(); }
size_t Leader::synced_followers() const {
  return static_cast<size_t>(
      std::ranges::count_if(learners_, [](const auto& l) { return l.second.up_to_date && !l.second.observer; }));
}
size_t Leader::synced_observers() const {
  return static_cast<size_t>(
      std::ranges::count_if(learners_, [](const auto& l) { return l.second.up_to_date && l.second.observer; }));
}
size_t Leader::pending_syncs() const { return syncs_.size(); }

// ---- synchronization of a learner (catch_up.h) ----
// Source: LearnerHandler.syncFollower, Leader.startForwarding @ 3.8.0. Apache starts initLimit after its blocking
// snapshot writes. Here initLimit restarts whenever the learner receives more data.

void Leader::synchronize(LinkId link, Learner& learner, TimePoint now, Effects& out) {
  KZ_ASSERT(learner.acked_epoch && (phase_ == Phase::kSync || phase_ == Phase::kServing));
  // The learner may have to truncate proposals that it acknowledged on an earlier link, so it must ack them again.
  for (Outstanding& o : proposals_) o.acks.erase(learner.info.sid);
  if (const auto plan = catch_up_.begin(link, learner.last_zxid, last_committed_, out))
    send_sync_plan(link, learner, *plan, now, out);
}

void Leader::on_log_found(LinkId link, std::optional<Zxid> common, TimePoint now, Effects& out) {
  const auto it = learners_.find(link);
  const auto plan = catch_up_.on_search_result(link, common, durable_);
  if (it == learners_.end() || phase_ == Phase::kOver || !plan) return;
  it->second.progress = now;
  send_sync_plan(link, it->second, *plan, now, out);
}

void Leader::on_log_unreadable(LinkId link, Effects& out) {
  catch_up_.disable_log_sync();
  drop(link, "cannot read the transaction log; the learner will get a snapshot when it reconnects", out);
}

void Leader::on_progress(LinkId link, TimePoint now) {
  const auto it = learners_.find(link);
  if (it == learners_.end() || it->second.acked_leader) return;
  it->second.progress = now;
  if (phase_ == Phase::kSync && !it->second.observer) started_ = now;
}

// Brings a learner up to date, once CatchUp has chosen the plan: DIFF (the missing transactions), TRUNC (discard a tail
// first) or SNAP (a snapshot). The last packet is NEWLEADER, whose ACK arrives in on_ack().
void Leader::send_sync_plan(LinkId link, Learner& learner, const SyncPlan& plan, TimePoint now, Effects& out) {
  KZ_ASSERT_MSG(!learner.forwarding, "a learner is synchronized once per link");

  // Snapshots and the other two kinds have separate limits on concurrent synchronizations. Followers count toward the
  // limits, but only observers are throttled, because the quorum may depend on a follower.
  const bool snapshot = plan.kind == SyncPlan::Kind::kSnap;
  const auto in_progress = std::ranges::count_if(learners_, [&](const auto& other) {
    const Learner& l = other.second;
    return l.forwarding && !l.acked_leader && (l.sync == SyncPlan::Kind::kSnap) == snapshot;
  });
  if (learner.observer && !options_.sync_limits.admit(plan.kind, in_progress)) {
    return drop(link, snapshot ? "too many concurrent snapshot syncs" : "too many concurrent diff syncs", out);
  }

  learner.sync = plan.kind;
  catch_up_.send(link, plan, out);
  learner.forwarding = true;

  // A follower also needs the outstanding proposals. An observer receives them when they are committed.
  if (!learner.observer) {
    for (const Outstanding& o : proposals_) {
      send(link, PacketType::kProposal, o.txn.zxid, o.txn.payload, out);
      learner.unacked.emplace_back(o.txn.zxid, now);
    }
  }

  // The learner treats this configuration as committed. That is correct for one proposed in an earlier epoch, which the
  // NEWLEADER acks commit. It is wrong for one proposed by this leader, although Apache sends that too.
  const zk::QuorumConfig& config = serving() ? config_ : last_seen_;
  send(link, PacketType::kNewLeader, make_zxid(epoch_, 0), Slice::copy_of(config.text()), out);
}

// ---- quorums and reconfiguration ----
// Source: Leader.getDesignatedLeader, tryToCommit, startZkServer, QuorumOracleMaj @ 3.8.0.

bool Leader::is_quorum(const std::set<ServerId>& acks, bool joint) const {
  return config_.is_quorum(acks) && (!joint || !pending_config() || last_seen_.is_quorum(acks));
}

bool Leader::has_quorum_or_oracle(const std::set<ServerId>& acks, bool joint) const {
  return is_quorum(acks, joint) || (acks.contains(options_.self) && oracle_allows_leading());
}

bool Leader::oracle_allows_leading() const {
  if (!options_.oracle || !config_.pair() || (pending_config() && !last_seen_.pair())) {
    return false;
  }
  // The oracle is not consulted while the other server is synced.
  const auto followers = followers_where([](const Learner& l) { return l.acked_leader; });
  return followers.size() == 1 && options_.oracle();
}

bool Leader::quorum_synced(const zk::QuorumConfig& config) const {
  return config.is_quorum(followers_where([](const Learner& l) { return l.acked_leader; }));
}

// Chooses the leader of a new configuration. This server stays leader if it is still a voter with the same quorum
// address. Otherwise the choice is the voter in `acks` that has acknowledged the most later proposals.
ServerId Leader::designate(const zk::QuorumConfig& next, const std::set<ServerId>& acks) const {
  const auto quorum_ports = [this](const zk::QuorumConfig& config) {
    std::set<HostPort> out;
    if (const auto it = config.servers.find(options_.self); it != config.servers.end()) {
      for (const auto& a : it->second.addresses) out.insert(a.quorum);
    }
    return out;
  };

  if (next.is_voter(options_.self) && quorum_ports(next) == quorum_ports(config_)) return options_.self;

  std::set<ServerId> candidates;
  for (const ServerId id : acks) {
    if (id != options_.self && next.is_voter(id)) candidates.insert(id);
  }
  if (candidates.empty()) return options_.self;

  // The first proposal is the reconfiguration itself. Narrow the candidates by each later proposal in turn.
  for (size_t i = 1; i < proposals_.size() && candidates.size() > 1; ++i) {
    std::set<ServerId> better;
    for (const ServerId id : candidates) {
      if (proposals_[i].acks.contains(id)) better.insert(id);
    }
    if (better.empty()) break;
    candidates = std::move(better);
  }
  return *candidates.begin();
}

void Leader::activate(const zk::QuorumConfig& config, ServerId designated, Effects& out) {
  static const log::Logger kLog("Leader");
  config_ = config;
  if (last_seen_.version < config_.version) last_seen_ = config_;
  handing_over_ = designated != options_.self;
  if (handing_over_) kLog.info("Committing a reconfiguration; this leader is not the designated leader anymore");
  out.emplace_back(CommitConfig{config_, designated});
}

// ---- sync requests of clients ----
// Apache's leader responds at once if no proposal is outstanding. A paused or partitioned leader may have been replaced
// by then, so a read after the sync can be stale. This leader first confirms its leadership: a quorum must respond to a
// ping, or acknowledge a proposal, that was sent after the sync arrived. Learners echo the zxid of a ping (Learner.ping
// @ 3.8.0), which identifies the round.
// As in Apache, the response follows the commits of earlier proposals and precedes those of later ones, because
// learners match responses to requests by order.

void Leader::begin_sync(WaitingSync sync, Effects& out) {
  // A ping round already in flight was sent before this sync and cannot confirm it.
  const bool idle = syncs_.empty();
  sync.after_zxid = last_proposed_;
  sync.round = round_ + 1;
  KZ_ASSERT(idle || syncs_.back().round <= sync.round);
  syncs_.push_back(sync);
  if (idle) ping_followers(out);
}

void Leader::ping_followers(Effects& out) {
  ++round_;
  for (const auto& [link, l] : learners_) {
    if (l.acked_leader && !l.observer) send(link, PacketType::kPing, round_, std::nullopt, out);
  }
  complete_syncs(out);  // the leader may be a quorum by itself
}

void Leader::on_ping_response(Learner& learner, int64_t round, Effects& out) {
  if (round <= round_) learner.last_ping_round = std::max(learner.last_ping_round, round);
  complete_syncs(out);
}

void Leader::complete_syncs(Effects& out) {
  while (!syncs_.empty()) {
    const WaitingSync& first = syncs_.front();
    if (first.round > round_) return ping_followers(out);
    const auto responders = followers_where([&](const Learner& l) { return l.last_ping_round >= first.round; });
    const bool committed = proposals_.empty() || proposals_.front().txn.zxid > first.after_zxid;
    if (!committed || !has_quorum_or_oracle(responders, true)) return;
    complete_first_sync(out);
  }
}

void Leader::complete_syncs_before(Zxid proposal, Effects& out) {
  while (!syncs_.empty() && syncs_.front().after_zxid < proposal) complete_first_sync(out);
}

void Leader::complete_first_sync(Effects& out) {
  const WaitingSync first = syncs_.front();
  syncs_.pop_front();
  if (first.link == 0) {
    out.emplace_back(Synced{first.session, first.cxid});
  } else {
    send(first.link, PacketType::kSync, 0, std::nullopt, out);
  }
}

}  // namespace kz::zab
