// CatchUp chooses how to synchronize a learner: from the in-memory committed log, from the transaction log on disk, or
// with a snapshot. Source: LearnerHandler.syncFollower @ 3.8.0.
// Owned by a Leader or an ObserverMaster; not thread-safe.
#pragma once
#include <map>
#include <optional>

#include "core/zab/committed_log.h"
#include "core/zab/effects.h"

namespace kz::zab {

struct CatchUpOptions {
  bool force_snapshot = false;
  bool log_sync = true;  // allow DIFF from the log on disk (snapshotSizeFactor >= 0)
};

class CatchUp {
 public:
  // `committed` must outlive this object.
  CatchUp(CatchUpOptions options, const CommittedLog& committed) : options_(options), committed_(committed) {}

  // Plans the synchronization from the learner's last logged zxid and this server's last processed zxid. Returns
  // nullopt if the log on disk must be searched first; the caller passes the result to on_search_result().
  std::optional<SyncPlan> begin(LinkId link, Zxid learner_last, Zxid last_processed, Effects& out);
  // Completes begin(). `common` is the result of FindInLog, and the local log is durable up to `durable`. Returns
  // nullopt if the learner has disconnected.
  std::optional<SyncPlan> on_search_result(LinkId link, std::optional<Zxid> common, Zxid durable);
  // Emits the packets of the plan, up to but excluding NEWLEADER.
  void send(LinkId link, const SyncPlan& plan, Effects& out) const;

  void forget(LinkId link) { searching_.erase(link); }
  // Stops using the log on disk, after a read error.
  void disable_log_sync() { log_trusted_ = false; }

 private:
  CatchUpOptions options_;
  const CommittedLog& committed_;
  bool log_trusted_ = true;
  std::map<LinkId, Zxid> searching_;  // the last zxid of each learner with a search in progress
};

}  // namespace kz::zab
