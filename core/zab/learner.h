// Learner is a follower or observer of one leader, from FOLLOWERINFO through broadcast.
// It is stricter than Apache, which can lose data here (ZOOKEEPER-3911 and its successors). It acknowledges NEWLEADER
// only after the received transactions and the epoch file are durable, and before it acknowledges any proposal.
// Source: Learner, Follower, Observer, FollowerZooKeeperServer @ 3.8.0.
// Not thread-safe; the driver serializes all calls.
#pragma once
#include <deque>

#include "core/base/time.h"
#include "core/zab/effects.h"

namespace kz::zab {

struct LearnerOptions {
  ServerId self = 0;
  bool observer = false;
  Duration tick = ms(2000);
  int32_t init_limit = 10;
  int32_t sync_limit = 5;
  // Request SNAP, because an earlier TRUNC failed or transactions were missing.
  bool want_snapshot = false;
  int64_t initial_counter = 0;          // an epoch's zxid counter starts after this value; for tests
  int64_t proposed_config_version = 0;  // the version of the last seen quorum verifier
};

class Learner {
 public:
  // `config_version` is that of the committed configuration. `last_zxid` is the last logged zxid, or for an observer
  // the last applied one.
  Learner(LearnerOptions options, LinkId link, int64_t accepted_epoch, int64_t current_epoch, int64_t config_version,
          Zxid last_zxid);

  void start(TimePoint now, Effects& out);  // call when the link to the leader is open
  void on_packet(const QuorumPacket& packet, TimePoint now, Effects& out);
  // Reports that more of a snapshot arrived, which restarts the read timeout.
  void on_progress(TimePoint now) {
    if (phase_ == Phase::kLoading) read_deadline_ = now + read_limit_;
  }
  void on_link_closed(TimePoint now, Effects& out);
  void on_epoch_written(int64_t accepted, int64_t current, TimePoint now, Effects& out);
  void on_snapshot_loaded(bool ok, TimePoint now, Effects& out);
  void on_truncated(bool ok, TimePoint now, Effects& out);
  void on_snapshot_saved(TimePoint now, Effects& out);
  void on_durable(Zxid zxid, TimePoint now, Effects& out);
  void on_tick(TimePoint now, Effects& out);
  TimePoint deadline() const { return read_deadline_; }

  // These require serving().
  void forward(const zk::ForwardedRequest& request, Effects& out);
  void sync(SessionId session, int32_t cxid, const std::vector<zk::Id>& auth, Effects& out);
  void revalidate(SessionId session, int32_t timeout_ms, Effects& out);
  // Forwards an observer's REQUEST or REVALIDATE to the leader unchanged. The leader's response is routed back to the
  // observer's link. Returns false if the packet is malformed.
  bool relay(LinkId observer, const QuorumPacket& packet, Effects& out);
  void on_touched(int64_t round, const Touches& touched, Effects& out);

  bool serving() const { return phase_ == Phase::kServing; }
  Zxid durable_up_to() const { return appended_ <= durable_ ? INT64_MAX : durable_; }
  int64_t epoch() const { return epoch_; }
  LinkId link() const { return link_; }
  // Returns the logged but undelivered transactions in zxid order. They are applied when the role ends.
  const std::deque<LoggedTxn>& in_log() const { return logged_; }
  // The version of a proposed configuration that the leader's history does not have, or 0.
  int64_t abandoned_config_version() const { return abandoned_config_version_; }

 private:
  enum class Phase {
    kInfoSent,
    kWritingAccepted,
    kAckEpochSent,
    kLoading,
    kSyncing,
    kSaving,
    kFlushing,
    kWritingCurrent,
    kAcked,
    kServing,
    kOver,
  };
  struct InFlight {
    LoggedTxn txn;
    bool committed = false;
  };

  // Phases only advance.
  void enter_phase(Phase next);
  void send(PacketType type, Zxid zxid, zk::NullableBytes data, Effects& out);
  void on_leader_info(const QuorumPacket& packet, Effects& out);
  void ack_epoch(Effects& out);
  void on_sync_kind(const QuorumPacket& packet, Effects& out);
  // Checks that `zxid` is the next one. Returns false for a duplicate, or for a gap, which also ends the role.
  bool accept_next_zxid(Zxid zxid, Effects& out);
  void on_proposal(Zxid zxid, Slice payload, Effects& out);
  // `designated` is the leader named by COMMITANDACTIVATE or INFORMANDACTIVATE.
  void on_commit(Zxid zxid, std::optional<ServerId> designated, Effects& out);
  void on_inform(Zxid zxid, Slice payload, std::optional<ServerId> designated, Effects& out);
  void activate(const Slice& payload, std::optional<ServerId> designated, Effects& out);
  void on_new_leader(const QuorumPacket& packet, Effects& out);
  void flush_before_ack(Effects& out);
  void write_current_epoch(Effects& out);
  void acknowledge_leader(Effects& out);
  void on_up_to_date(Effects& out);
  bool proposed_by_leader(const zk::QuorumConfig& config) const;
  void append(LoggedTxn txn, Effects& out);
  void mark_durable(Zxid zxid, Effects& out);
  void acknowledge(Zxid up_to, Effects& out);
  void quit(std::string reason, Effects& out, bool want_snapshot = false);

  LearnerOptions options_;
  LinkId link_;
  Phase phase_ = Phase::kInfoSent;
  int64_t accepted_epoch_;
  int64_t current_epoch_;
  int64_t config_version_;
  Zxid last_zxid_;
  int64_t epoch_ = -1;
  bool counts_for_quorum_ = true;  // ACKEPOCH carries the current epoch instead of -1
  // after SNAP or TRUNC and until NEWLEADER, transactions are applied without being logged
  bool apply_at_once_ = false;
  bool truncating_ = false;        // a disk thread is truncating the log
  Zxid truncated_from_ = 0;        // the last zxid before the truncation
  std::deque<QuorumPacket> held_;  // packets received during the truncation
  std::deque<InFlight> early_;     // received before NEWLEADER, not yet logged or applied
  std::deque<LoggedTxn> logged_;
  // The commits received before UPTODATE, in order, each with its designated leader if it has one.
  std::deque<std::pair<Zxid, std::optional<ServerId>>> committed_early_;
  std::optional<zk::QuorumConfig> leader_config_;  // from NEWLEADER; committed by UPTODATE
  int64_t abandoned_config_version_ = 0;
  int64_t proposed_config_version_;  // the last reconfiguration in the log; 0: none
  std::deque<Zxid> unacked_;         // appended, and acknowledged when durable
  Zxid history_end_ = 0;             // must be durable before NEWLEADER is acknowledged
  Zxid appended_ = 0;
  Zxid durable_ = 0;
  Zxid last_seen_ = 0;
  // `observer` is 0 for the sync of a local client.
  struct WaitingSync {
    SessionId session = 0;
    int32_t cxid = 0;
    LinkId observer = 0;
  };
  std::deque<WaitingSync> syncs_;
  struct RelayedSession {
    SessionId session = 0;
    int32_t timeout_ms = 0;
    LinkId observer = 0;
  };
  std::deque<RelayedSession> revalidations_;  // relayed for observers
  TimePoint read_deadline_ = TimePoint::max();
  Duration read_limit_{};
};

}  // namespace kz::zab
