// LeftOut names the partitions and brokers that a reader could not read. The reader prints the rest and then exits with
// status 1.
#pragma once
#include <set>
#include <string>

#include "cmd/tool/tool.h"
#include "core/admin/browse/record_scan.h"
#include "core/admin/group_lag.h"
#include "core/admin/groups.h"

namespace kz::cmd {

// Under `kz COMMAND`, how long a reader of all brokers waits for one of them, unless --timeout is given.
inline constexpr int32_t kSilentBrokerTimeoutMs = 10'000;

class LeftOut {
 public:
  // Prints the partition and the cause to standard error, unless it has been reported before.
  void report(Tool& tool, const TopicPartition& tp, const admin::AdminError& error);
  void report(Tool& tool, const std::string& topic, const admin::RecordScan& scan);
  // Reports the partitions whose end offset is unknown, unless their topic has been deleted.
  void report(Tool& tool, const admin::GroupLags& lags);
  // Reports a broker that does not respond. `what` is its part of the result, such as "the groups".
  void report(Tool& tool, const char* what, BrokerId broker, const admin::AdminError& error);
  // Reports another part of the result.
  void report(Tool& tool, const std::string& what, const std::string& why);
  // Counts a part whose absence has already been logged.
  void add_logged() { other_ = true; }
  // Lists the consumer groups. Under `kz COMMAND`, reports and skips the brokers that do not respond.
  admin::AdminResult<std::vector<admin::ListedGroup>> list_groups(Tool& tool, admin::ListConsumerGroupsOptions options);
  bool any() const { return !partitions_.empty() || !brokers_.empty() || other_; }

 private:
  std::set<TopicPartition> partitions_;
  std::set<BrokerId> brokers_;
  std::set<std::string> hints_;
  bool other_ = false;
};

}  // namespace kz::cmd
