// Order: the one history that all servers of a simulated ensemble must share, and the tree that follows from it.
//   - a transaction delivered anywhere is never lost or changed; all servers deliver in one order;
//   - a leader begins with everything delivered before it; one leader an epoch;
//   - at one zxid every server's tree has one digest;
//   - a session is closed once, and nothing of it is left in the tree; only a session that all servers know has nodes;
//     nobody is told that a session is gone while it lives.
// The first breach is kept. Single-threaded.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/zab/committed_log.h"
#include "core/zk/tree/database.h"

namespace kz::sim {

class Order {
 public:
  // A leader gives out a zxid.
  void proposed(ServerId leader, const zab::LoggedTxn& txn);
  // It begins to serve as leader. last: what it logged last; history: what it holds in memory, which may be nothing.
  void leads(ServerId server, int64_t epoch, Zxid last, const zab::CommittedLog& history);
  // Its clients may see the transactions after `from` and up to `to` from now on. Only a leader can bring new ones.
  void delivered(ServerId server, bool leads, const zab::CommittedLog& history, Zxid from, Zxid to);
  // The server's tree stands at zxid, with nothing of later transactions in it.
  void stands(ServerId server, Zxid zxid, uint64_t digest);
  // A client was told that its session is gone.
  void expired(SessionId session);
  // Is somebody about to close it?
  std::function<bool(SessionId)> closing;
  // A client was told that its request did this.
  void acknowledged(SessionId session, int32_t cxid, Zxid zxid);

  // Hears of each transaction as it joins the order.
  std::function<void(const std::string&)> note;

  size_t size() const { return zxids_.size(); }
  Zxid last() const { return zxids_.empty() ? 0 : zxids_.back(); }
  const zk::Database& model() const { return model_; }
  size_t elections() const { return leaders_.size(); }
  void fail(std::string what);
  const std::optional<std::string>& broken() const { return broken_; }

 private:
  void append(const zab::LoggedTxn& txn);
  // Every transaction of `history` up to `to` is in the order, and none of the order between them is missing.
  void compare(ServerId server, const zab::CommittedLog& history, Zxid from, Zxid to);

  std::map<Zxid, Slice> payloads_;
  std::vector<Zxid> zxids_;  // delivered, in order
  std::map<int64_t, ServerId> leaders_;
  zk::Database model_;
  std::map<Zxid, uint64_t> digests_;
  std::set<SessionId> created_, closed_;
  std::optional<std::string> broken_;
};

}  // namespace kz::sim
