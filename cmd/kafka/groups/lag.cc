#include "cmd/kafka/groups/lag.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/health_check.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/process/logging.h"
#include "core/admin/diagnosis.h"

namespace kz::cmd {
namespace {

constexpr Option kLagOptions[] = {kLocalServerOption, kCommandConfigOption, kOutputOption, kWatchOption,
                                  kStalledAfterOption};

Tone lag_or_caught_up_tone(const boost::json::value& lag) {
  if (lag.is_null()) return Tone::kPlain;
  return lag.is_int64() && lag.get_int64() > 0 ? Tone::kWarning : Tone::kGood;
}

void print_lag_summaries(Tool& tool, const std::vector<admin::LagSummary>& groups) {
  static constexpr Column kColumns[] = {{"group"},  {"state"},      {"members"},
                                        {"topics"}, {"partitions"}, {"lag", false, lag_or_caught_up_tone}};
  Rows rows(tool.format, kColumns);
  for (const admin::LagSummary& group : groups) rows.add_object(group);
  rows.print(tool.out);
  if (groups.empty() || groups.front().lag || tool.options.has("watch")) return;
  tool.out.flush();
  hint("the lag is unknown if a partition is offline or the group has not committed yet; `kz lag " +
       groups.front().group + "` shows each partition");
}

void print_partition_lags(Tool& tool, const admin::GroupLag& group) {
  static constexpr Column kColumns[] = {
      {"topic"},     {"partition"}, {"current_offset"},   {"log_end_offset"}, {"lag", false, lag_or_caught_up_tone},
      {"client_id"}, {"host"},      {"consumer_id", true}};
  Rows rows(tool.format, kColumns);
  for (const auto& p : group.partitions) rows.add_object(admin::PartitionLagRow{group, p});
  rows.print(tool.out);
}

// Fails if the output is empty because the user may not describe topics or groups.
Done check_lag_permissions(AdminSession& session, const std::vector<admin::LagSummary>& groups) {
  if (std::ranges::any_of(groups, [](const admin::LagSummary& g) { return g.partitions > 0; })) return {};
  const auto problem =
      admin::diagnose_permissions({.topics = !session.run(admin::may_describe_topics),
                                   .groups = groups.empty() && !session.run(admin::may_describe_groups)});
  if (!problem) return {};
  return std::unexpected(
      ToolError("org.apache.kafka.common.errors.AuthorizationException", problem->message, problem->advice));
}

// Fails if some groups have no coordinator.
Done check_coordinators(const admin::ClusterStatus& cluster) {
  const auto problem = admin::diagnose_coordinators(cluster);
  if (!problem) return {};
  return std::unexpected(
      ToolError("org.apache.kafka.common.errors.CoordinatorNotAvailableException", problem->message, problem->advice));
}

void print_lag_warnings(Tool& tool, const admin::GroupLags& lags, admin::ClusterStatus cluster) {
  cluster.stall_window = stalled_after(tool.options);
  cluster.record_stalled_groups(tool.session.run(
      [&](admin::Client& client) { return admin::find_stalled_groups(client, lags, cluster.stall_window); }));
  for (const admin::Diagnosis& warning : admin::find_warnings_and_skipped_checks(cluster)) {
    tool.print_notice("warning: " + warning.message + (warning.advice.empty() ? "" : "\n  " + warning.advice));
  }
}

std::expected<int, ToolError> show_lag(Tool& tool) {
  const auto& named = tool.options.words();
  KZ_CHECK(connect_for_health_check(tool.session));
  KZ_TRY(const auto cluster, tool.session.run(admin::fetch_coordinator_status));
  admin::AdminResult<admin::GroupSet> groups = admin::group_set(named);
  if (named.empty()) groups = tool.session.run(admin::all_consumer_groups);
  if (!groups) return std::unexpected(group_listing_error(groups.error()));
  const auto lags = tool.session.run(admin::fetch_group_lags, std::move(*groups));
  if (!lags) {
    if (lags.error().kafka_error == kafka::ErrorCode::kCoordinatorNotAvailable) KZ_CHECK(check_coordinators(cluster));
    return std::unexpected(execution_exception(lags.error()));
  }
  const auto summaries = lags->summaries();
  if (named.empty()) {
    print_lag_summaries(tool, summaries);
  } else if (const std::string* missing = lags->first_missing()) {
    return std::unexpected(ToolError("org.apache.kafka.common.errors.GroupIdNotFoundException",
                                     "group '" + *missing + "' does not exist", "`kz lag` lists all groups"));
  } else {
    lags->for_each([&](const admin::GroupLag& group) { print_partition_lags(tool, group); });
  }
  print_lag_warnings(tool, *lags, cluster);
  if (named.empty()) KZ_CHECK(check_coordinators(cluster));
  return status_of(check_lag_permissions(tool.session, summaries));
}

int run_lag(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);  // connection warnings would repeat the hint
  if (parsed.words().size() > 1) {
    return report_usage_error(invocation, {"unexpected argument '" + parsed.words()[1] + "': name at most one group",
                                           "", "`kz lag` without arguments shows all groups"});
  }
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), show_lag, print_uncaught);
}

}  // namespace

const Command kLagCommand{
    .name = "lag",
    .aliases = {},
    .summary = "Show consumer group lag",
    .synopsis = "[GROUP] [--watch] [-o FORMAT]",
    .description =
        "Shows the total lag of every consumer group, largest first, or the lag of each partition of one GROUP. Warns "
        "about groups that have stopped committing. Exits with status 1 if a group coordinator is down, because its "
        "groups cannot be listed.",
    .options = kLagOptions,
    .grammar = Grammar::kPlain,
    .run = run_lag,
    .examples =
        "kz lag\n"
        "kz lag billing --watch\n"};

}  // namespace kz::cmd
