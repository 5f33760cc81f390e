// FastLeaderElection elects the leader of an ensemble. Source: FastLeaderElection @ ZooKeeper 3.8.0.
// Differences from Apache:
// - A vote carries the candidate's pending reconfiguration. That configuration may have been committed before the
// servers went down, and a server that votes only in it may have the only complete log. Apache servers that never saw
// the proposal reject such a vote forever.
// - A server replies to a peer that sends a worse vote in the same round, which speeds up the election.
// - A round ends as soon as every reachable voter has sent the winning vote. The fixed wait (finalizeWait, 200 ms)
// applies only while a reachable voter has not sent it.
// Not thread-safe; the driver serializes all calls.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "core/base/time.h"
#include "core/zk/config/quorum_config.h"
#include "core/zk_election/notification.h"

namespace kz::election {

// Sends a notification to a server's election port. Only the newest notification per server needs to be delivered.
struct SendNotification {
  ServerId to;
  Notification notification;
};
// The election is making no progress: open the missing connections.
struct ConnectAll {};
// The election is over. `state` is kLeading, kFollowing or kObserving.
struct Elected {
  Vote vote;
  ServerState state;
};
// A peer sent a newer committed configuration, which this server adopts (only with reconfigEnabled). `restart_election`
// is set if the members changed, which invalidates the current round.
struct NewerConfig {
  zk::QuorumConfig config;
  bool restart_election = false;
};
using ElectionEffect = std::variant<SendNotification, ConnectAll, Elected, NewerConfig>;
using ElectionEffects = std::vector<ElectionEffect>;

struct ElectionOptions {
  ServerId self = 0;
  bool observer = false;
  bool reconfig_enabled = false;
  // The version of the last configuration in this server's data tree. Older configurations from peers are ignored. This
  // matters when a removed server rejoins with newly written configuration files, which have no version.
  int64_t known_config_version = 0;
  Duration finalize_wait = ms(200);
  Duration notification_interval_min = ms(200);
  Duration notification_interval_max = ms(60000);
  zk::Oracle oracle{};
};

class FastLeaderElection {
 public:
  FastLeaderElection(ElectionOptions options, zk::QuorumConfig config);

  // Sets the committed configuration and, during a reconfiguration, the proposed one.
  void set_config(zk::QuorumConfig config, std::optional<zk::QuorumConfig> next);
  const zk::QuorumConfig& config() const { return config_; }
  // The proposed configuration received with a vote whose candidate is not a voter in any other known configuration.
  const std::optional<zk::QuorumConfig>& candidate_config() const { return candidate_config_; }
  void set_observer(bool observer) { options_.observer = observer; }
  // Accepts the leader designated by a reconfiguration, without an election.
  void accept_designated_leader(ServerId leader, Zxid last_zxid, ServerState state);

  // Starts a round. `last_zxid` is the last logged zxid, or -1 if the database cannot be trusted. `epoch` is
  // currentEpoch.
  void start_election(Zxid last_zxid, int64_t epoch, TimePoint now, ElectionEffects& out);
  // Abandons the election, at shutdown.
  void stop();

  void on_notification(ServerId from, const Notification& notification, TimePoint now, ElectionEffects& out);
  // Report that the connection to a server failed or was established. The election does not wait for the vote of an
  // unreachable server.
  void on_unreachable(ServerId server, TimePoint now, ElectionEffects& out);
  void on_reachable(ServerId server);
  void on_tick(TimePoint now, ElectionEffects& out);
  TimePoint deadline() const;  // when on_tick() is due; max() when not LOOKING

  // Puts the leader's established epoch into the vote sent to late joiners (QuorumPeer.updateElectionVote).
  void update_peer_epoch(int64_t epoch) { current_.peer_epoch = epoch; }

  ServerState state() const { return state_; }
  bool looking() const { return state_ == ServerState::kLooking && running_; }
  const Vote& current_vote() const { return current_; }
  int64_t round() const { return round_; }

 private:
  bool is_voter(ServerId server) const;
  bool better(const Vote& a, const Vote& b) const;
  Vote initial_vote() const;
  // With `joint`, a quorum of the proposed configuration is required as well.
  bool has_quorum(const std::map<ServerId, ReceivedVote>& votes, const ReceivedVote& vote, bool joint = true) const;
  bool in_pair() const;  // whether this server is one of two voters
  bool pair_with_oracle() const { return options_.oracle && in_pair(); }
  bool leader_confirmed(const std::map<ServerId, ReceivedVote>& votes, const Vote& vote) const;
  bool all_voters_responded() const;
  Notification own_notification() const;
  void broadcast(ElectionEffects& out);
  void propose_own();
  void adopt(const Notification& notification);
  void note_proposed_config(const Notification& notification);
  void reply_to(ServerId to, Notification notification, TimePoint now, ElectionEffects& out);
  void try_finish(TimePoint now, ElectionEffects& out);
  void on_looking_peer(ServerId from, const Notification& n, TimePoint now, ElectionEffects& out);
  void on_established_peer(ServerId from, const Notification& n, ElectionEffects& out);
  void finish(const Vote& vote, ElectionEffects& out);
  bool newer_config(const Notification& n, ElectionEffects& out);

  ElectionOptions options_;
  zk::QuorumConfig config_;
  std::optional<zk::QuorumConfig> next_config_;
  std::optional<zk::QuorumConfig> candidate_config_;
  ServerState state_ = ServerState::kLooking;
  bool running_ = false;
  int64_t round_ = 0;  // logical clock
  Zxid last_zxid_ = 0;
  int64_t epoch_ = 0;
  Vote proposal_;                                  // this server's vote while LOOKING
  std::string proposed_config_;                    // the proposed configuration that came with proposal_
  Vote current_;                                   // the election result, sent to LOOKING peers
  std::map<ServerId, ReceivedVote> received_;      // votes of this round
  std::map<ServerId, ReceivedVote> out_of_round_;  // votes of FOLLOWING and LEADING servers
  std::set<ServerId> unreachable_;
  struct LastReply {
    Vote vote;
    ServerState state;
    TimePoint at;
  };
  std::map<ServerId, LastReply> last_replies_;  // by recipient
  TimePoint finalize_at_ = TimePoint::max();
  TimePoint resend_at_ = TimePoint::max();
  Duration interval_{};
};

}  // namespace kz::election
