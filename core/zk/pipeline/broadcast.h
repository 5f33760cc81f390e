// Broadcast is the interface through which the pipeline gets its writes ordered and committed. A standalone server
// appends them to its log, a leader proposes them through ZAB, and a learner forwards them to the leader.
#pragma once
#include "core/base/time.h"
#include "core/zk/pipeline/effects.h"
#include "core/zk/protocol/txn.h"

namespace kz::zk {

// A prepared transaction and its encoding.
struct Proposal {
  Txn txn;
  Slice payload;  // encode_txn(txn)
};

// A client request that a learner forwards to the leader in a REQUEST packet.
struct ForwardedRequest {
  SessionId session = 0;
  int32_t cxid = 0;
  OpCode type = OpCode::kError;
  Slice body;
  std::vector<Id> auth;
  uint64_t owner = 0;  // identifies the learner, for SessionTracker::check
};

class Membership;

class Broadcast {
 public:
  virtual ~Broadcast() = default;
  // Returns true on a standalone server or leader, which prepares requests and assigns zxids. False on a learner.
  virtual bool assigns_zxids() const = 0;
  // Requires assigns_zxids(). Proposals are made in zxid order, and Pipeline::on_committed reports them in that order.
  virtual void propose(const Proposal& proposal, Effects& out) = 0;
  // Requires !assigns_zxids(). The committed transaction arrives through Pipeline::on_committed_txn.
  virtual void forward(const ForwardedRequest& request, Effects& out) = 0;
  // Handles a client's sync. Returns true if it is already complete; otherwise Pipeline::on_synced follows.
  virtual bool sync(SessionId session, int32_t cxid, Effects& out) = 0;
  // Validates the session of a reconnecting client. Returns true if the local session tracker decides (standalone,
  // leader); otherwise Pipeline::on_revalidated follows.
  virtual bool revalidate(SessionId session, int32_t timeout_ms, Effects& out) = 0;
  // Returns the ensemble's membership (reconfig.h), or null on a standalone server or learner.
  virtual const Membership* membership() const { return nullptr; }
};

// The Broadcast of a standalone server: a proposal is committed when it is durable in the log.
class LogBroadcast : public Broadcast {
 public:
  bool assigns_zxids() const override { return true; }
  void propose(const Proposal& proposal, Effects& out) override {
    out.emplace_back(Append{proposal.txn.header.zxid, proposal.payload});
  }
  void forward(const ForwardedRequest&, Effects&) override { KZ_UNREACHABLE("a standalone server has no leader"); }
  bool sync(SessionId, int32_t, Effects&) override { return true; }
  bool revalidate(SessionId, int32_t, Effects&) override { return true; }
};

}  // namespace kz::zk
