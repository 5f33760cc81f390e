#include "core/zk_election/fle.h"

#include <algorithm>

#include "core/base/backoff.h"
#include "core/base/check.h"
#include "core/base/planted_bugs.h"
#include "core/base/saturating_add.h"

namespace kz::election {

FastLeaderElection::FastLeaderElection(ElectionOptions options, zk::QuorumConfig config)
    : options_(options), config_(std::move(config)) {}

void FastLeaderElection::set_config(zk::QuorumConfig config, std::optional<zk::QuorumConfig> next) {
  config_ = std::move(config);
  next_config_ = std::move(next);
}

bool FastLeaderElection::is_voter(ServerId server) const {
  return config_.is_voter(server) || (next_config_ && next_config_->is_voter(server)) ||
         (candidate_config_ && candidate_config_->is_voter(server));
}

bool FastLeaderElection::better(const Vote& a, const Vote& b) const {
  // Without groups, any voter is eligible, including a voter of the proposed configuration.
  if (config_.hierarchical() ? config_.weight(a.leader) == 0 : !is_voter(a.leader)) return false;
  if (planted_bugs.order_votes_by_id) return a.leader != b.leader ? a.leader > b.leader : supersedes(a, b);
  return supersedes(a, b);
}

Vote FastLeaderElection::initial_vote() const {
  Vote v;
  v.election_epoch = round_;
  // In Apache, a server that is a voter only in the proposed configuration does not vote for itself. If it has the
  // longest log, it does not vote for another server either, so an election that needs its vote never ends.
  if (config_.hierarchical() ? config_.is_voter(options_.self) : is_voter(options_.self)) v.leader = options_.self;
  if (!options_.observer) {
    v.zxid = last_zxid_;
    v.peer_epoch = epoch_;
  }
  return v;
}

void FastLeaderElection::propose_own() {
  proposal_ = initial_vote();
  const bool pending = next_config_ && next_config_->version > config_.version;
  proposed_config_ = pending && proposal_.leader == options_.self ? next_config_->text() : "";
}

void FastLeaderElection::adopt(const Notification& n) {
  KZ_ASSERT_MSG(n.vote.election_epoch == round_ && better(n.vote, proposal_), "within a round, a vote only improves");
  KZ_ASSERT_MSG(n.vote.zxid != -1, "a candidate trusts its database");
  proposal_ = n.vote;
  proposed_config_ = n.proposed_config;
}

// Ignores a configuration whose candidate has an older log than this server: a later epoch has superseded it.
void FastLeaderElection::note_proposed_config(const Notification& n) {
  if (n.proposed_config.empty() || n.state != ServerState::kLooking || is_voter(n.vote.leader)) return;
  const Vote own{n.vote.leader, last_zxid_, round_, epoch_};
  if (supersedes(own, n.vote)) return;
  auto proposed = zk::parse_quorum_config(n.proposed_config);
  if (proposed && proposed->version > config_.version && proposed->is_voter(n.vote.leader))
    candidate_config_ = std::move(*proposed);
}

bool FastLeaderElection::has_quorum(const std::map<ServerId, ReceivedVote>& votes, const ReceivedVote& vote,
                                    bool joint) const {
  std::set<ServerId> supporters;
  for (const auto& [server, received] : votes) {
    if (agree(vote, received)) supporters.insert(server);
  }
  if (!config_.is_quorum(supporters)) return false;
  return !joint || !next_config_ || next_config_->version <= config_.version || next_config_->is_quorum(supporters);
}

bool FastLeaderElection::in_pair() const {
  return config_.pair() && config_.is_voter(options_.self) &&
         (!next_config_ || next_config_->version <= config_.version || next_config_->pair());
}

// A quorum may still vote for a leader that has died, so the leader itself must report that it is LEADING.
bool FastLeaderElection::leader_confirmed(const std::map<ServerId, ReceivedVote>& votes, const Vote& vote) const {
  if (vote.leader == options_.self) return round_ == vote.election_epoch;
  const auto it = votes.find(vote.leader);
  return it != votes.end() && it->second.state == ServerState::kLeading;
}

// Returns true if no missing vote could change the outcome of this round.
bool FastLeaderElection::all_voters_responded() const {
  auto heard = [this](ServerId server) {
    if (server == options_.self || unreachable_.contains(server)) return true;
    const auto it = received_.find(server);
    return it != received_.end() && agree(it->second, {proposal_, ServerState::kLooking, 2});
  };
  const auto voters = config_.voters();
  if (!std::all_of(voters.begin(), voters.end(), heard)) return false;
  if (!next_config_) return true;
  const auto next = next_config_->voters();
  return std::all_of(next.begin(), next.end(), heard);
}

Notification FastLeaderElection::own_notification() const {
  Notification n;
  n.state = state_;
  n.vote = state_ == ServerState::kLooking ? proposal_ : current_;
  if (state_ == ServerState::kLooking) n.vote.election_epoch = round_;
  n.config = config_.text();
  if (state_ == ServerState::kLooking) n.proposed_config = proposed_config_;
  return n;
}

void FastLeaderElection::broadcast(ElectionEffects& out) {
  KZ_ASSERT(looking() && proposal_.election_epoch == round_);
  const Notification n = own_notification();
  std::set<ServerId> targets;
  for (ServerId s : config_.voters()) targets.insert(s);
  for (const auto* proposed : {&next_config_, &candidate_config_}) {
    if (!*proposed) continue;
    for (ServerId s : (*proposed)->voters()) targets.insert(s);
  }
  for (ServerId s : targets) {
    if (s != options_.self) out.emplace_back(SendNotification{s, n});
  }
  if (is_voter(options_.self)) received_[options_.self] = {n.vote, ServerState::kLooking, 2};
}

// Rate-limits identical replies. Servers with different configurations may each consider the other's vote worse, and
// would otherwise reply to each other forever.
void FastLeaderElection::reply_to(ServerId to, Notification notification, TimePoint now, ElectionEffects& out) {
  constexpr Duration kRepeatIntervalMin = ms(50);
  const auto last = last_replies_.find(to);
  if (last != last_replies_.end() && last->second.vote == notification.vote &&
      last->second.state == notification.state && now - last->second.at < kRepeatIntervalMin) {
    return;
  }
  last_replies_.insert_or_assign(to, LastReply{notification.vote, notification.state, now});
  out.emplace_back(SendNotification{to, std::move(notification)});
}

void FastLeaderElection::start_election(Zxid last_zxid, int64_t epoch, TimePoint now, ElectionEffects& out) {
  state_ = ServerState::kLooking;
  running_ = true;
  last_zxid_ = last_zxid;
  epoch_ = epoch;
  round_ = saturating_add(round_, 1);  // a peer can announce any round
  received_.clear();
  out_of_round_.clear();
  finalize_at_ = TimePoint::max();
  candidate_config_.reset();
  interval_ = options_.notification_interval_min;
  resend_at_ = now + interval_;
  propose_own();
  broadcast(out);
  try_finish(now, out);
}

void FastLeaderElection::stop() {
  running_ = false;
  finalize_at_ = resend_at_ = TimePoint::max();
}

bool FastLeaderElection::newer_config(const Notification& n, ElectionEffects& out) {
  if (n.config.empty()) return false;
  auto parsed = zk::parse_quorum_config(n.config);
  if (!parsed || parsed->version <= config_.version || parsed->version < options_.known_config_version) return false;
  if (!options_.reconfig_enabled || !looking()) return false;
  const bool restart_election = !parsed->same_members(config_);
  out.emplace_back(NewerConfig{std::move(*parsed), restart_election});
  return restart_election;
}

void FastLeaderElection::accept_designated_leader(ServerId leader, Zxid last_zxid, ServerState state) {
  KZ_ASSERT(state != ServerState::kLooking && (state == ServerState::kLeading) == (leader == options_.self));
  current_.leader = leader;
  current_.zxid = last_zxid;
  current_.election_epoch = round_;
  state_ = state;
  running_ = true;
  finalize_at_ = resend_at_ = TimePoint::max();
  received_.clear();
  out_of_round_.clear();
}

void FastLeaderElection::on_notification(ServerId from, const Notification& n, TimePoint now, ElectionEffects& out) {
  unreachable_.erase(from);
  if (newer_config(n, out)) return;
  if (looking()) note_proposed_config(n);
  if (!is_voter(from)) {
    // Observers and unknown servers only need to learn the leader.
    Notification known = own_notification();
    known.vote.election_epoch = round_;
    return reply_to(from, std::move(known), now, out);
  }
  if (!looking()) {
    if (n.state == ServerState::kLooking && running_) reply_to(from, own_notification(), now, out);
    return;
  }
  if (n.state == ServerState::kLooking && n.vote.election_epoch < round_) reply_to(from, own_notification(), now, out);
  // A server that is a voter only in the proposed configuration may have no candidate yet. Its round still applies.
  const bool no_candidate = n.state == ServerState::kLooking && n.vote.leader == Vote{}.leader;
  if (!no_candidate && !is_voter(n.vote.leader)) return;
  // As in Apache, the resend interval runs only while no valid notification arrives.
  resend_at_ = now + interval_;
  if (n.state == ServerState::kLooking) {
    on_looking_peer(from, n, now, out);
  } else if (n.state != ServerState::kObserving) {
    on_established_peer(from, n, out);
  }
}

void FastLeaderElection::on_looking_peer(ServerId from, const Notification& n, TimePoint now, ElectionEffects& out) {
  const bool untrusted = !options_.observer && last_zxid_ == -1;
  if (untrusted || n.vote.zxid == -1) return;
  if (n.vote.election_epoch > round_) {
    round_ = n.vote.election_epoch;
    received_.clear();
    propose_own();
    if (better(n.vote, proposal_)) adopt(n);
    proposal_.election_epoch = round_;
    broadcast(out);
  } else if (n.vote.election_epoch < round_) {
    return;
  } else if (better(n.vote, proposal_)) {
    adopt(n);
    broadcast(out);
  } else if (better(proposal_, n.vote)) {
    // The peer may have started its election after our notification arrived, and would otherwise wait for a resend.
    reply_to(from, own_notification(), now, out);
  }
  received_[from] = {n.vote, ServerState::kLooking, n.format_version};
  try_finish(now, out);
}

void FastLeaderElection::on_established_peer(ServerId from, const Notification& n, ElectionEffects& out) {
  const ReceivedVote vote{n.vote, n.state, n.format_version};
  // An established leader may never have seen the configuration proposed here, and does not need a quorum of it.
  const bool joint = n.vote.leader == options_.self;
  if (n.vote.election_epoch == round_) {
    received_[from] = vote;
    if (has_quorum(received_, vote, joint) && leader_confirmed(received_, n.vote)) {
      finish(n.vote, out);
      return;
    }
  }
  out_of_round_[from] = vote;
  if (has_quorum(out_of_round_, vote, joint) && leader_confirmed(out_of_round_, n.vote)) {
    round_ = n.vote.election_epoch;
    finish(n.vote, out);
  } else if (in_pair() && config_.is_voter(from) && n.state == ServerState::kLeading && n.vote.leader == from) {
    // No third voter could confirm this leader. It leads because of its oracle, or with a server that only its own
    // configuration still has. Following it makes a quorum of this configuration.
    round_ = n.vote.election_epoch;
    finish(n.vote, out);
  }
}

void FastLeaderElection::try_finish(TimePoint now, ElectionEffects& out) {
  if (!looking()) return;
  for (const auto& [server, received] : received_) KZ_ASSERT(received.vote.election_epoch == round_);
  const bool may_lead = proposal_.leader == options_.self && last_zxid_ != -1;
  const bool decided = is_voter(proposal_.leader) && has_quorum(received_, {proposal_, ServerState::kLooking, 2});
  if (!decided && !(may_lead && pair_with_oracle() && options_.oracle())) {
    finalize_at_ = TimePoint::max();
    return;
  }
  if (all_voters_responded()) {
    finish(proposal_, out);
  } else if (finalize_at_ == TimePoint::max()) {
    finalize_at_ = now + options_.finalize_wait;
  }
}

void FastLeaderElection::finish(const Vote& vote, ElectionEffects& out) {
  KZ_ASSERT(looking() && vote.election_epoch == round_);
  current_ = vote;
  state_ = vote.leader == options_.self ? ServerState::kLeading
           : options_.observer          ? ServerState::kObserving
                                        : ServerState::kFollowing;
  finalize_at_ = resend_at_ = TimePoint::max();
  received_.clear();
  out_of_round_.clear();
  out.emplace_back(Elected{current_, state_});
}

void FastLeaderElection::on_unreachable(ServerId server, TimePoint now, ElectionEffects& out) {
  unreachable_.insert(server);
  last_replies_.erase(server);
  try_finish(now, out);
}

void FastLeaderElection::on_reachable(ServerId server) { unreachable_.erase(server); }

void FastLeaderElection::on_tick(TimePoint now, ElectionEffects& out) {
  if (!looking()) return;
  if (now >= finalize_at_) {
    finish(proposal_, out);
    return;
  }
  if (now >= resend_at_) {
    const ExponentialBackoff backoff{.initial = options_.notification_interval_min,
                                     .max = options_.notification_interval_max};
    interval_ = backoff.next(interval_);
    resend_at_ = now + interval_;
    broadcast(out);
    out.emplace_back(ConnectAll{});
    if (pair_with_oracle()) try_finish(now, out);  // the oracle's decision may have changed
  }
}

TimePoint FastLeaderElection::deadline() const { return std::min(finalize_at_, resend_at_); }

}  // namespace kz::election
