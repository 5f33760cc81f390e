// QuorumPeer is the state machine of one server in an ensemble. It alternates between leader election and the role of
// leader, follower or observer. Source: QuorumPeer.run @ 3.8.0.
// It owns the election and role state machines. The driver owns the links, files, database and clients, and reports
// completions. Not thread-safe; the driver serializes all calls.
#pragma once
#include <memory>
#include <optional>

#include "core/zab/leader.h"
#include "core/zab/learner.h"
#include "core/zab/observer_master.h"
#include "core/zk_election/fle.h"

namespace kz::zab {

struct PeerOptions {
  ServerId self = 0;
  bool observer = false;
  Duration tick = ms(2000);
  int32_t init_limit = 10;
  int32_t sync_limit = 5;
  bool reconfig_enabled = false;
  bool observer_master = false;        // serve observers while following
  election::ElectionOptions election;  // self, observer and reconfig_enabled are overridden by the fields above
  LeaderOptions leader;                // fields that also appear above are overridden
};

class QuorumPeer {
 public:
  // The state on disk. `last_zxid` is the last logged zxid, or -1 if the server must not vote with its database.
  struct Durable {
    int64_t accepted_epoch = 0;
    int64_t current_epoch = 0;
    Zxid last_zxid = 0;
  };
  // `last_seen` is the last seen quorum verifier: a configuration that was proposed but not known to be committed.
  QuorumPeer(PeerOptions options, zk::QuorumConfig config, Durable durable, CommittedLog& committed,
             std::optional<zk::QuorumConfig> last_seen = std::nullopt);

  void start(TimePoint now, Effects& out);

  // ---- election port ----
  void on_notification(ServerId from, const election::Notification& notification, TimePoint now, Effects& out);
  void on_voter_unreachable(ServerId server, TimePoint now, Effects& out);
  void on_voter_reachable(ServerId server);

  // ---- quorum port ----
  void on_link_open(LinkId link, TimePoint now, Effects& out);  // accepted (leader) or connected (learner)
  // Reports that all attempts to connect to the elected leader have failed.
  void on_leader_unreachable(TimePoint now, Effects& out);
  void on_packet(LinkId link, const QuorumPacket& packet, TimePoint now, Effects& out);
  void on_link_closed(LinkId link, TimePoint now, Effects& out);

  // ---- completions ----
  void on_epoch_written(int64_t accepted, int64_t current, TimePoint now, Effects& out);  // -1: not written
  void on_durable(Zxid zxid, TimePoint now, Effects& out);
  void on_snapshot_loaded(std::optional<Zxid> zxid, TimePoint now, Effects& out);  // nullopt: failed
  // If `ok`, the log now ends exactly at `zxid`. Otherwise nothing was changed.
  void on_truncated(bool ok, Zxid zxid, TimePoint now, Effects& out);
  void on_snapshot_saved(TimePoint now, Effects& out);
  void on_log_found(LinkId link, std::optional<Zxid> common, TimePoint now, Effects& out);
  void on_log_unreadable(LinkId link, TimePoint now, Effects& out);
  void on_progress(LinkId link, TimePoint now);    // synchronization data was sent or received
  void on_role_left(TimePoint now, Effects& out);  // the log is durable

  void on_tick(TimePoint now, Effects& out);
  TimePoint deadline() const;

  election::ServerState state() const { return state_; }
  Leader* leader() { return leader_.get(); }
  Learner* learner() { return learner_.get(); }
  const ObserverMaster* observer_master() const { return observer_master_.get(); }
  const election::FastLeaderElection& election() const { return fle_; }
  const Durable& durable() const { return durable_; }
  const zk::QuorumConfig& config() const { return config_; }
  const zk::QuorumConfig& last_seen() const { return last_seen_; }
  // Looks up a server in the committed configuration, then in the proposed ones. Returns null if it is in none.
  const zk::QuorumServer* server(ServerId id) const;
  bool observer() const { return options_.observer; }

  // Leader only: proposes a transaction and tracks the last logged zxid. If the epoch's zxids are exhausted, the role
  // ends instead and leader() becomes null.
  void propose(Zxid zxid, const Slice& payload, Effects& out);
  // Leader only: reports that a snapshot has durably replaced the database. It is named after `zxid`, which follows the
  // last proposal. This is safe for the same reason as any proposal that only the leader has logged: no other server
  // can have this zxid, so the next leader's history either includes the replacement or discards it everywhere. The
  // role ends, because no DIFF can describe the replacement. Learners with an earlier zxid get a snapshot.
  void on_database_replaced(Zxid zxid, int64_t accepted_epoch, Effects& out);

 private:
  void run_election(election::ElectionEffects& effects, TimePoint now, Effects& out);
  // Moves a role's effects to `out`, and tracks appends, configuration changes and the end of the role.
  void forward_effects(Effects& role, TimePoint now, Effects& out);
  void leave(std::string reason, Effects& out);
  void start_election(TimePoint now, Effects& out);
  void take_role(ServerId leader, TimePoint now, Effects& out);
  // Adopts a committed configuration if it is newer. Returns true if that ends the current role: this server's role
  // changes, another leader is designated, or the leader is no longer a voter at the same quorum addresses.
  bool commit_config(CommitConfig effect, Effects& out);
  bool promoted() const;
  bool update_role();
  void forget_unlogged_config(Effects& out);
  void note_seen(const zk::QuorumConfig& config);

  PeerOptions options_;
  zk::QuorumConfig config_;     // the committed configuration
  zk::QuorumConfig last_seen_;  // the last proposed configuration
  Durable durable_;
  CommittedLog& committed_;
  election::FastLeaderElection fle_;
  election::ServerState state_ = election::ServerState::kLooking;
  std::unique_ptr<Leader> leader_;
  std::unique_ptr<Learner> learner_;
  std::unique_ptr<ObserverMaster> observer_master_;  // set while serving as a follower, if enabled
  std::vector<LoggedTxn> to_apply_;                  // logged but not applied by the role that ended
  bool leaving_ = false;
  std::optional<ServerId> designated_;  // the next leader, if a reconfiguration makes an election unnecessary
  bool want_snapshot_ = false;          // request SNAP from the next leader
};

}  // namespace kz::zab
