// ObserverMaster lets a follower serve observers. It synchronizes them, sends them committed transactions, and forwards
// their requests to the leader. Source: ObserverMaster, LearnerHandler @ 3.8.0.
// It exists while the follower is serving. Not thread-safe; the driver serializes all calls.
#pragma once
#include <map>

#include "core/zab/catch_up.h"
#include "core/zab/learner.h"
#include "core/zk/config/quorum_config.h"

namespace kz::zab {

struct ObserverMasterOptions {
  Duration tick = ms(2000);
  int32_t init_limit = 10;  // ticks
  int32_t sync_limit = 5;   // ticks
  bool force_snapshot_sync = false;
  SyncLimits sync_limits{};
  bool log_sync = true;
};

class ObserverMaster {
 public:
  // `follower`, `committed` and `config` must outlive this object.
  ObserverMaster(ObserverMasterOptions options, Learner& follower, const CommittedLog& committed,
                 const zk::QuorumConfig& config, TimePoint now);

  void on_link_open(LinkId link, TimePoint now);
  void on_packet(LinkId link, const QuorumPacket& packet, TimePoint now, Effects& out);
  void on_link_closed(LinkId link);
  // Completions of FindInLog and SendLog; see Leader.
  void on_log_found(LinkId link, std::optional<Zxid> common, TimePoint now, Effects& out);
  void on_log_unreadable(LinkId link, Effects& out);
  void on_progress(LinkId link, TimePoint now);  // the observer received more of a snapshot
  void on_tick(TimePoint now, Effects& out);
  TimePoint deadline() const { return next_tick_; }

  // Sends the next committed transaction, which must already be in the committed log. `designated` is set for a
  // reconfiguration.
  void on_committed(const LoggedTxn& txn, std::optional<ServerId> designated, Effects& out);

  size_t synced() const;

 private:
  enum class Phase : uint8_t { kNew, kLeaderInfoSent, kSearching, kSyncing, kServing };
  struct Observer {
    Phase phase = Phase::kNew;
    SyncPlan::Kind sync = SyncPlan::Kind::kSnap;  // valid from kSyncing on
    ServerId sid = -1;
    TimePoint opened;  // the start of the initLimit timeout: connection time or last synchronization progress
    TimePoint last_heard;
  };

  void send(LinkId link, PacketType type, Zxid zxid, zk::NullableBytes data, Effects& out);
  void on_info(LinkId link, Observer& observer, const QuorumPacket& packet, Effects& out);
  void send_sync_plan(LinkId link, Observer& observer, const SyncPlan& plan, Effects& out);
  void drop(LinkId link, const char* reason, Effects& out);

  ObserverMasterOptions options_;
  Learner& follower_;
  const CommittedLog& committed_;
  CatchUp catch_up_;
  const zk::QuorumConfig& config_;
  std::map<LinkId, Observer> observers_;
  Zxid last_sent_ = 0;
  TimePoint next_tick_;
};

}  // namespace kz::zab
