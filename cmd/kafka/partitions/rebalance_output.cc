#include "cmd/kafka/partitions/rebalance_output.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include "cmd/cli/command.h"
#include "core/text/byte_size.h"

namespace kz::cmd {
namespace {

constexpr auto kProgressLineInterval = std::chrono::seconds(5);
constexpr const char* kEraseTerminalLine = "\r\x1b[K";

std::string before_and_after(const std::string& before, const std::string& after) {
  return before == after ? before : before + " -> " + after;
}

void print_planned_moves(CommandContext& context, const std::vector<admin::PlannedMove>& moves) {
  constexpr size_t kListedMax = 20;
  static constexpr Column kMoveColumns[] = {{"topic"}, {"partition"}, {"replicas"}, {"proposed"}, {"copy"}};
  const size_t listed = context.format == Format::kWide ? moves.size() : std::min(moves.size(), kListedMax);
  Rows rows(Format::kTable, kMoveColumns);
  for (size_t i = 0; i < listed; ++i) {
    const admin::PlannedMove& move = moves[i];
    rows.add(move.partition.topic, move.partition.partition, move.current, move.target,
             format_byte_size(move.bytes_to_copy()));
  }
  rows.print(context.out);
  if (listed < moves.size()) context.out.line(fmt::format("and {} more (-o wide lists all)", moves.size() - listed));
}

void print_broker_changes(CommandContext& context, const std::vector<admin::BrokerChange>& brokers) {
  static constexpr Column kBrokerColumns[] = {{"broker"}, {"rack"}, {"state"}, {"replicas"}, {"leaders"}, {"size"}};
  Rows rows(Format::kTable, kBrokerColumns);
  for (const admin::BrokerChange& b : brokers) {
    rows.add(b.broker, b.rack, std::string(b.registered ? "up" : "down"),
             before_and_after(std::to_string(b.before.replicas), std::to_string(b.after.replicas)),
             before_and_after(std::to_string(b.before.leaders), std::to_string(b.after.leaders)),
             before_and_after(format_byte_size(b.before.bytes), format_byte_size(b.after.bytes)));
  }
  rows.print(context.out);
}

}  // namespace

std::string partition_count_text(int64_t count) { return fmt::format("{} partition{}", count, count == 1 ? "" : "s"); }

void print_rebalance_plan(CommandContext& context, const admin::RebalancePlan& plan) {
  if (!plan.moves.empty()) {
    print_planned_moves(context, plan.moves);
    context.out.line("");
  }
  print_broker_changes(context, plan.brokers);
  context.out.line("");
}

void print_rebalance_warnings(CommandContext& context, const admin::RebalancePlan& plan) {
  std::set<BrokerId> offline;
  int64_t leaderless = 0;
  for (const admin::SkippedPartition& skipped : plan.skipped) {
    offline.insert(skipped.offline.begin(), skipped.offline.end());
    leaderless += skipped.has_leader ? 0 : 1;
  }
  if (const int64_t others = std::ssize(plan.skipped) - leaderless; others > 0) {
    context.print_notice(fmt::format(
        "warning: skipping {} with an offline replica on {}\n  bring the replicas back, or replace them with {}",
        partition_count_text(others), admin::brokers_text({offline.begin(), offline.end()}),
        suggest({"kz", "decommission", "BROKER"})));
  }
  if (leaderless > 0) {
    context.print_notice(fmt::format("warning: skipping {} without a leader to copy from\n  {} shows why",
                                     partition_count_text(leaderless), suggest({"kz", "status"})));
  }
  for (const admin::BrokerChange& broker : plan.brokers) {
    if (!broker.disk_limited) continue;
    context.print_notice(fmt::format("warning: broker {} receives less data, to stay within --max-disk-usage {}",
                                     broker.broker, plan.options.disk_percent_max));
  }
  if (plan.leaders_to_elect > 0) {
    context.print_notice(fmt::format(
        "warning: the preferred replica does not lead {}, and this plan does not change that\n  elect it with {}",
        partition_count_text(plan.leaders_to_elect),
        suggest({"kz", "leader-election", "--election-type", "preferred", "--all-topic-partitions"})));
  }
  if (plan.resumes)
    context.print_notice("An earlier run has not finished. This run takes over its moves and throttles.");
}

RebalanceProgressPrinter::RebalanceProgressPrinter(CommandContext& context)
    : context_(context), terminal_(isatty(STDERR_FILENO) == 1) {}

void RebalanceProgressPrinter::update(const admin::RebalanceProgress& progress) {
  const std::string counts =
      fmt::format("{} of {}, {} of {}", progress.partitions_done, partition_count_text(progress.partitions_total),
                  format_byte_size(progress.bytes_done), format_byte_size(progress.bytes_total));
  if (terminal_) {
    // Each partition counts as one byte too, so that the bar also advances for empty partitions.
    const int64_t percent = (progress.bytes_done + progress.partitions_done) * 100 /
                            std::max<int64_t>(progress.bytes_total + progress.partitions_total, 1);
    return Output(STDERR_FILENO).put_verbatim(fmt::format("\r{}%  {}\x1b[K", progress_bar(percent), counts));
  }
  const auto now = std::chrono::steady_clock::now();
  if (now < next_line_ || progress.partitions_done == progress.partitions_total) return;
  next_line_ = now + kProgressLineInterval;
  context_.print_notice("Progress: " + counts);
  context_.out.flush();
}

void RebalanceProgressPrinter::clear() {
  if (terminal_) Output(STDERR_FILENO).put_verbatim(kEraseTerminalLine);
}

}  // namespace kz::cmd
