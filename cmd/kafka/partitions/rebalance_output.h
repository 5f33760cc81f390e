// Prints the plan and the progress of `kz rebalance` and `kz decommission`.
#pragma once
#include <chrono>
#include <cstdint>
#include <string>

#include "cmd/tool/tool.h"
#include "core/admin/partitions/rebalance.h"

namespace kz::cmd {

// "1 partition" or "2 partitions".
std::string partition_count_text(int64_t count);

// Prints the moves and the load of each broker before and after them, as tables.
void print_rebalance_plan(CommandContext& context, const admin::RebalancePlan& plan);
// Prints a notice for skipped partitions, full disks and an earlier run.
void print_rebalance_warnings(CommandContext& context, const admin::RebalancePlan& plan);

// Shows a progress bar on a terminal, and otherwise prints a line every few seconds. Use it from one thread at a time.
class RebalanceProgressPrinter {
 public:
  explicit RebalanceProgressPrinter(CommandContext& context);
  void update(const admin::RebalanceProgress& progress);
  // Removes the progress bar. Call it before printing anything else.
  void clear();

 private:
  CommandContext& context_;
  bool terminal_;
  std::chrono::steady_clock::time_point next_line_{};
};

}  // namespace kz::cmd
