// Sets the replication throttles of a rebalance (KIP-73), saves the earlier ones in the cluster, and restores them.
// throttle_backup.h describes the format.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/partitions/reassignment_plan.h"
#include "core/admin/partitions/throttle_backup.h"

namespace kz::admin {

// What runs have saved in client quotas.
struct RebalanceRecords {
  std::optional<int64_t> run_id{};  // of the latest run, if it has not finished; later runs have higher ids
  std::map<BrokerId, ThrottleValues> earlier_rates{};
};
Task<AdminResult<RebalanceRecords>> fetch_rebalance_records(Client& client);

// The throttles of one run. A backup is written before its throttle changes and deleted after it has been restored, so
// the run may be killed at any point. Belongs to the client's executor, and must outlive its tasks.
class RebalanceThrottles {
 public:
  explicit RebalanceThrottles(Client& client) : client_(client) {}

  // Registers this run as the latest, and takes over the throttles that earlier runs have left.
  Task<AdminResult<void>> begin();
  // Whether a later run has begun. This run must then change nothing more.
  Task<AdminResult<bool>> is_superseded();
  // Throttles exactly these moves, and restores the topics that no longer have any. Brokers keep the rate until
  // finish(). Skips brokers that are not in `live`. Sends no request if nothing has changed.
  Task<AdminResult<void>> update(PartitionMoves moves, int64_t bytes_per_second, std::vector<BrokerId> live);
  // Restores all throttles. Returns the brokers that are down; their backups stay in the cluster.
  Task<AdminResult<std::vector<BrokerId>>> restore();
  // Calls restore() and removes the record of this run.
  Task<AdminResult<std::vector<BrokerId>>> finish();

 private:
  // A list of throttled replicas. The run appends and subtracts only its own items, so others may change the rest.
  struct ThrottledList {
    std::optional<std::string> earlier{};
    std::set<std::string> added{};       // by this run or an earlier one, with the marker
    std::set<std::string> ever_added{};  // a broker may still report items that have been removed
  };

  Task<AdminResult<void>> load_topics(std::vector<std::string> names);
  Task<AdminResult<void>> throttle_topics(PartitionMoves moves);
  Task<AdminResult<void>> back_up_broker(BrokerId id);

  Client& client_;
  int64_t run_id_ = 0;
  bool saw_own_record_ = false;
  bool superseded_ = false;
  std::map<std::string, std::map<std::string, ThrottledList>> topics_;  // by topic and key
  std::map<BrokerId, ThrottleValues> earlier_rates_;
  std::map<BrokerId, int64_t> throttled_brokers_;  // with the rate that this run has set
};

}  // namespace kz::admin
