// QuorumMonitor derives quorum metrics from packets, proposals and state changes. It does not affect the protocol.
// Source: the ServerMetrics of Leader, LearnerHandler, Learner, Follower, Observer, QuorumPeer @ 3.8.0.
// Owned by the server; all calls run on its reactor.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <string>

#include "core/base/time.h"
#include "core/zab/leader.h"
#include "core/zab/observer_master.h"
#include "core/zk/monitoring/server_info.h"

namespace kz::server {

class QuorumMonitor {
 public:
  QuorumMonitor(zk::Metrics& metrics, ServerId self) : metrics_(metrics), self_(self) {}

  void state_changed(election::ServerState state, ServerId leader, Now now);
  void role_left() {
    links_.clear(), proposals_.clear(), unsynced_.clear(), received_.clear(), info_.phase = "election";
  }
  void learning_from(ServerId master) { info_.learner_master_id = master; }  // records an observer's master
  void serving(Now now);
  // Quorum port events. `remote` is "ip" or "ip:port", and empty on a learner.
  void link_open(zab::LinkId link, const std::string& remote, Now now);
  void link_closed(zab::LinkId link) { links_.erase(link); }
  void received(zab::LinkId link, const zab::QuorumPacket& packet, Now now);
  void sent(zab::LinkId link, const zab::QuorumPacket& packet, Now now);
  void flushed(Now now);  // the queued packets were passed to the sockets
  // Returns the learner's server id, or -1 if it has not identified itself yet.
  ServerId learner(zab::LinkId link) const {
    const auto it = links_.find(link);
    return it == links_.end() ? -1 : it->second.sid;
  }
  // Proposal events on a leader.
  void proposed(Zxid zxid, int64_t bytes, Now now);
  void durable(Zxid zxid, Now now);
  void committed(Zxid zxid, Now now);
  void reset_observer_stats() {
    for (auto& [id, link] : links_) link.received = link.sent = link.requests = 0;
  }
  void reset_proposal_sizes() { info_.proposals = {}; }  // srst

  // Returns the current state. `quorum` is the committed configuration. `leader` and `master` are null unless the
  // server has that role. `queued` returns the unsent bytes of a link.
  const zk::EnsembleInfo& info(const zk::QuorumConfig& quorum, const zab::Leader* leader,
                               const zab::ObserverMaster* master, const std::function<int64_t(zab::LinkId)>& queued,
                               Now now);

 private:
  enum class Syncing : uint8_t { kNo, kDiff, kSnap };
  struct Link {
    std::string remote;
    ServerId sid = -1;
    bool observer = false;
    int64_t opened_wall_ms = 0;
    int64_t received = 0, sent = 0, requests = 0;
    Zxid last_zxid = -1;
    Syncing syncing = Syncing::kNo;
    int64_t queued = 0;  // packets since the last flush
    TimePoint queued_since;
  };
  struct Proposal {
    Zxid zxid = 0;
    int64_t wall_ms = 0;
  };
  const Proposal* proposal(Zxid zxid) const;
  void received_by_master(Link& link, const zab::QuorumPacket& packet, Now now);
  void received_by_learner(const zab::QuorumPacket& packet, Now now);
  void set_phase(const char* phase);

  zk::Metrics& metrics_;
  ServerId self_;
  zk::EnsembleInfo info_;
  election::ServerState state_ = election::ServerState::kLooking;
  std::string sync_mode_;
  std::map<zab::LinkId, Link> links_;
  std::deque<Proposal> proposals_;  // on a leader: uncommitted proposals, with consecutive zxids
  std::deque<Proposal> unsynced_;   // proposals that this server has not synced and acknowledged yet
  std::deque<Proposal> received_;   // on a follower: uncommitted proposals; wall_ms is from the TxnHeader
  TimePoint looking_since_, role_since_, connected_at_, unavailable_since_;
  bool unavailable_ = false;
};

}  // namespace kz::server
