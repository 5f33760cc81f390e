#include "cmd/kafka/groups/lag.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "cmd/checks/health_check.h"
#include "cmd/cli/command_line.h"
#include "cmd/cli/command_target.h"
#include "cmd/kafka/common/left_out.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/process/logging.h"
#include "core/admin/diagnosis.h"
#include "core/admin/record_lag.h"
#include "core/text/duration.h"

namespace kz::cmd {
namespace {

constexpr Option kLagOptions[] = {kLocalServerOption,
                                  kCommandConfigOption,
                                  kOutputOption,
                                  kWatchOption,
                                  kStalledAfterOption,
                                  {.name = "group",
                                   .kind = ArgKind::kString,
                                   .metavar = "GROUP",
                                   .help = "The same as the argument GROUP.",
                                   .short_name = 'g'}};

Tone lag_or_caught_up_tone(const boost::json::value& lag) {
  if (lag.is_null()) return Tone::kPlain;
  return lag == 0 ? Tone::kGood : Tone::kWarning;
}

// Remembers the recent lags of each row under --watch. Groups commit every few seconds, so the trend is taken over a
// longer time than one refresh.
class LagTrends {
 public:
  // Starts a refresh, and forgets the rows that the previous one did not have.
  void refresh() {
    previous_ = std::exchange(current_, {});
    now_ = std::chrono::steady_clock::now();
  }
  // Adds a sample. Returns the change in records per second, or nullopt for a row's first sample.
  std::optional<double> add(const std::string& row, std::optional<int64_t> lag) {
    if (!lag) return std::nullopt;
    std::vector<Sample>& samples = current_[row] = std::move(previous_[row]);
    while (samples.size() > 1 && now_ - samples.front().time > kWindow) samples.erase(samples.begin());
    samples.push_back({now_, *lag});
    if (samples.size() == 1) return std::nullopt;
    const std::chrono::duration<double> elapsed = now_ - samples.front().time;
    return static_cast<double>(*lag - samples.front().lag) / elapsed.count();
  }

 private:
  static constexpr std::chrono::seconds kWindow{15};
  struct Sample {
    std::chrono::steady_clock::time_point time;
    int64_t lag;
  };
  std::chrono::steady_clock::time_point now_;
  std::map<std::string, std::vector<Sample>> previous_, current_;
};

std::string trend_text(double per_second) {
  if (per_second == 0) return "steady";
  return fmt::format("{:+.{}f}/s", per_second, std::abs(per_second) < 10 ? 1 : 0);
}

// Prints rows that have a lag. Tables show it for reading ("~1500", "3m12s"), and the other formats as numbers.
class LagRows {
 public:
  LagRows(Tool& tool, LagTrends& trends, std::vector<Column> before, const std::vector<Column>& after)
      : tool_(tool),
        trends_(trends),
        columns_(all_columns(tool, std::move(before), after)),
        rows_(tool.format, columns_) {}

  void add(const std::string& name, boost::json::value result, const admin::RecordLag& lag) {
    boost::json::object& fields = result.as_object();
    if (lag.time_ms) fields["time_lag"] = format_duration_ms(*lag.time_ms);
    if (is_table(tool_)) fields["lag"] = lag.table_cell();
    if (const auto trend = tool_.options.has("watch") ? trends_.add(name, lag.records) : std::nullopt) {
      fields["trend"] = trend_text(*trend);
      fields["lag_per_second"] = std::llround(*trend);
    }
    boost::json::array row;
    for (const Column& column : columns_) row.push_back(std::move(fields[column.key]));
    rows_.add_values(std::move(row));
  }
  void print() { rows_.print(tool_.out); }

 private:
  static bool is_table(const Tool& tool) { return tool.format <= Format::kWide; }
  static std::vector<Column> all_columns(const Tool& tool, std::vector<Column> columns,
                                         const std::vector<Column>& after) {
    columns.push_back({.key = "lag", .tone = lag_or_caught_up_tone});
    if (!is_table(tool)) columns.push_back({"lag_estimated"});
    columns.push_back({is_table(tool) ? "time_lag" : "lag_ms"});
    if (tool.options.has("watch")) columns.push_back({is_table(tool) ? "trend" : "lag_per_second"});
    columns.insert(columns.end(), after.begin(), after.end());
    return columns;
  }

  Tool& tool_;
  LagTrends& trends_;
  std::vector<Column> columns_;
  Rows rows_;
};

void print_lag_summaries(Tool& tool, LagTrends& trends, const std::vector<admin::GroupRecordLag>& groups) {
  LagRows rows(tool, trends, {{"group"}, {"state"}, {"members"}, {"topics"}, {"partitions"}, {"uncommitted"}}, {});
  for (const admin::GroupRecordLag& group : groups) rows.add(group.group, boost::json::value_from(group), group.lag);
  rows.print();
}

void print_partition_lags(Tool& tool, LagTrends& trends, admin::GroupRecordLag group) {
  // A watched screen cannot scroll.
  if (tool.options.has("watch") && tool.format <= Format::kWide) {
    std::ranges::stable_sort(group.partitions, std::greater{},
                             [](const auto& p) { return p.lag.records.value_or(INT64_MAX); });
    const auto& total = group.lag.records;
    tool.out.line(fmt::format("total lag {} in {} partition{}",
                              total ? fmt::format("{}{}", group.lag.estimated ? "~" : "", *total) : "unknown",
                              group.partition_count, group.partition_count == 1 ? "" : "s"));
  }
  LagRows rows(
      tool, trends, {{"topic"}, {"partition"}, {"current_offset"}, {"log_end_offset"}},
      {{.key = "next_record_offset", .wide = true}, {"client_id"}, {"host"}, {.key = "consumer_id", .wide = true}});
  for (const admin::PartitionRecordLag& p : group.partitions) {
    rows.add(p.partition.text(), boost::json::value_from(admin::PartitionRecordLagRow{group, p}), p.lag);
  }
  rows.print();
}

// Fails if the output is empty because the user may not describe topics or groups.
Done check_lag_permissions(AdminSession& session, const std::vector<admin::GroupRecordLag>& groups) {
  if (std::ranges::any_of(groups, [](const auto& g) { return g.partition_count > 0; })) return {};
  const auto problem =
      admin::diagnose_permissions({.topics = !session.run(admin::may_describe_topics),
                                   .groups = groups.empty() && !session.run(admin::may_describe_groups)});
  if (!problem) return {};
  return std::unexpected(ToolError("org.apache.kafka.common.errors.AuthorizationException", problem->message(),
                                   problem->render(for_target(hint_target().words)).remedy));
}

// Fails if some groups have no coordinator.
Done check_coordinators(const admin::ClusterStatus& cluster) {
  const auto problem = admin::diagnose_coordinators(cluster);
  if (!problem) return {};
  return std::unexpected(ToolError("org.apache.kafka.common.errors.CoordinatorNotAvailableException",
                                   problem->message(), problem->render(for_target(hint_target().words)).remedy));
}

void print_lag_warnings(Tool& tool, const std::vector<admin::GroupRecordLag>& measured, admin::ClusterStatus cluster) {
  cluster.stall_window = stalled_after(tool.options);
  cluster.record_group_progress(tool.session.run(
      [&](admin::Client& client) { return admin::check_group_progress(client, measured, cluster.stall_window); }));
  for (const Finding& finding : admin::find_warnings_and_skipped_checks(cluster)) {
    const RenderedFinding warning = finding.render(for_target(target_words(tool.invocation, tool.options)));
    const std::string text = "warning: " + warning.message + (warning.remedy.empty() ? "" : "\n  " + warning.remedy);
    if (tool.options.has("watch")) {
      tool.print_notice(text);  // a part of the screen
    } else {
      tool.out.flush();
      Output(STDERR_FILENO).line(text);  // a script would take it for rows of the table
    }
  }
}

std::expected<int, ToolError> show_lag(Tool& tool, LagTrends& trends) {
  const auto& named = tool.options.words();
  KZ_RETURN_IF_ERROR(connect_for_health_check(tool.session));
  KZ_TRY(const auto cluster, tool.session.run(admin::fetch_coordinator_status));
  admin::GroupSet groups = admin::group_set(named);
  LeftOut left_out;
  if (named.empty()) {
    const auto listed = left_out.list_groups(tool, {});
    if (!listed) return std::unexpected(group_listing_error(listed.error()));
    for (const admin::ListedGroup& group : *listed) groups.emplace(group.id, group.coordinator);
  }
  const auto lags = tool.session.run(admin::fetch_group_lags, std::move(groups));
  if (!lags) {
    if (lags.error().kafka_error == kafka::ErrorCode::kCoordinatorNotAvailable)
      KZ_RETURN_IF_ERROR(check_coordinators(cluster));
    return std::unexpected(execution_exception(lags.error()));
  }
  const auto measured = tool.session.run(
      [&](admin::Client& client) { return admin::measure_fetched_lag(client, *lags, !named.empty()); });
  trends.refresh();
  if (tool.options.has("watch")) print_lag_warnings(tool, measured, cluster);  // the table may fill the screen
  if (named.empty()) {
    print_lag_summaries(tool, trends, measured);
  } else if (const std::string* missing = lags->first_missing()) {
    return std::unexpected(
        about_missing(Missing::kGroup, ToolError("org.apache.kafka.common.errors.GroupIdNotFoundException",
                                                 "group '" + *missing + "' does not exist")));
  } else {
    for (const admin::GroupRecordLag& group : measured) print_partition_lags(tool, trends, group);
  }
  if (!tool.options.has("watch")) print_lag_warnings(tool, measured, cluster);
  if (named.empty()) KZ_RETURN_IF_ERROR(check_coordinators(cluster));
  KZ_RETURN_IF_ERROR(check_lag_permissions(tool.session, measured));
  if (!tool.options.has("watch")) left_out.report(tool, *lags);
  if (left_out.any()) return 1;
  if (named.empty() && !measured.empty() && !measured.front().lag.records && !measured.front().topics.empty() &&
      !tool.options.has("watch")) {
    tool.out.flush();
    hint("the lag is unknown if a partition is offline or its topic was deleted; " +
         suggest({"kz", "lag", measured.front().group}) + " shows each partition");
  }
  return 0;
}

int run_lag(const Invocation& invocation, const Parsed& given) {
  Parsed parsed = given;
  if (given.has("group")) parsed.words_.push_back(given.get("group"));
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);  // connection warnings would repeat the hint
  if (parsed.words().size() > 1) {
    return report_usage_error(invocation, {"unexpected argument '" + parsed.words()[1] + "': name at most one group",
                                           "", "`kz lag` without arguments shows all groups"});
  }
  LagTrends trends;
  const auto steps = [&trends](Tool& tool) { return show_lag(tool, trends); };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_uncaught);
}

}  // namespace

const Command kLagCommand{
    .name = "lag",
    .aliases = {},
    .summary = "Show consumer group lag",
    .synopsis = "[GROUP] [--watch] [-o FORMAT]",
    .description =
        "Shows the total lag of every consumer group, largest first, or the lag of each partition of one GROUP. LAG "
        "counts records, without transaction markers, aborted records and compaction gaps. A leading ~ marks an upper "
        "bound: the lag is too large to count, the user may not read the topic, or a partition has no committed offset "
        "and counts from the start of its log. UNCOMMITTED is the number of such partitions. TIME-LAG is the age of "
        "the first unconsumed record. With --watch, the largest lag comes first, and TREND is the change in records "
        "per second. Warns about groups that do not advance or keep rebalancing. Exits with status 1 if a group "
        "coordinator is down, because its groups cannot be listed.",
    .options = kLagOptions,
    .grammar = Grammar::kPlain,
    .run = run_lag,
    .examples =
        "kz lag\n"
        "kz lag billing --watch\n"};

}  // namespace kz::cmd
