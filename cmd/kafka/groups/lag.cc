// kz lag: what consumer groups have still to read.
#include <algorithm>
#include <functional>
#include <set>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/cluster/cluster_status.h"
#include "cmd/kafka/cluster/daily.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/kafka/groups/stalled_groups.h"
#include "cmd/process/logging.h"
#include "core/admin/topics.h"
#include "core/kafka/internal_topics.h"

namespace kz::cmd {
namespace {

constexpr Option kLagOptions[] = {kLocalServerOption, kCommandConfigOption, kOutputOption, kWatchOption,
                                  kStalledAfterOption};
constexpr std::chrono::milliseconds kLagTimeout{5000};

Tone behind_tone(const boost::json::value& lag) {
  if (lag.is_null()) return Tone::kPlain;
  return lag.is_int64() && lag.get_int64() > 0 ? Tone::kWarning : Tone::kGood;
}

struct GroupSum {
  std::string group, state;
  size_t members = 0, topics = 0, partitions = 0;
  std::optional<int64_t> lag;
};

GroupSum sum_of(const GroupLag& g) {
  std::set<std::string> topics;
  for (const auto& p : g.partitions) topics.insert(p.partition.topic);
  return {g.group, g.description.state, g.description.members.size(), topics.size(), g.partitions.size(), g.total()};
}

void print_group_sums(Tool& tool, std::vector<GroupSum> groups) {
  static constexpr Column kColumns[] = {{"group"},  {"state"},      {"members"},
                                        {"topics"}, {"partitions"}, {"lag", false, behind_tone}};
  std::ranges::stable_sort(groups, std::greater{}, [](const GroupSum& g) { return g.lag.value_or(INT64_MAX); });
  Rows rows(tool.format, kColumns);
  for (const GroupSum& g : groups) rows.add(g.group, g.state, g.members, g.topics, g.partitions, g.lag);
  rows.print(tool.out);
  if (groups.empty() || groups.front().lag || tool.options.has("watch")) return;
  tool.out.flush();
  hint("a lag is not known while a partition has no leader, or before a group's first commit; `kz lag " +
       groups.front().group + "` shows which");
}

void print_partitions(Tool& tool, const GroupLag& g) {
  static constexpr Column kColumns[] = {
      {"topic"},     {"partition"}, {"current_offset"},   {"log_end_offset"}, {"lag", false, behind_tone},
      {"client_id"}, {"host"},      {"consumer_id", true}};
  Rows rows(tool.format, kColumns);
  for (const auto& p : g.partitions) {
    const GroupMember* m = p.member ? &g.description.members[*p.member] : nullptr;
    const auto of_member = [&](std::string GroupMember::* field) {
      return m == nullptr ? std::nullopt : std::optional(m->*field);
    };
    rows.add(p.partition.topic, p.partition.partition, p.committed, p.end, p.lag(), of_member(&GroupMember::client_id),
             of_member(&GroupMember::host), of_member(&GroupMember::id));
  }
  rows.print(tool.out);
}

// Where there is nothing to show: whether it is hidden from the user.
std::optional<ToolError> hidden_lag(AdminSession& session, const std::vector<GroupSum>& groups) {
  if (std::ranges::any_of(groups, [](const GroupSum& g) { return g.partitions > 0; })) return std::nullopt;
  const auto missing = missing_rights({.cluster = false,
                                       .topics = !may_describe_topics(session),
                                       .groups = groups.empty() && !may_describe_groups(session)});
  if (!missing) return std::nullopt;
  return ToolError("org.apache.kafka.common.errors.AuthorizationException", missing->what, missing->advice);
}

// The brokers and __consumer_offsets. The topic is absent if it does not exist or this user may not describe it.
std::expected<ClusterStatus, ToolError> ask_coordinators(AdminSession& session) {
  ClusterStatus out;
  auto topics = session.run(admin::describe_topics, {std::string(kafka::kOffsetsTopic)});
  if (!topics && topics.error().kafka_error == kafka::ErrorCode::kRequestTimedOut)
    return std::unexpected(topics.error());
  if (topics) {
    out.topics = std::move(*topics);
  } else if (topics.error().kafka_error == kafka::ErrorCode::kTopicAuthorizationFailed) {
    out.unchecked.emplace_back("whether all coordinators are up: this user lacks Describe on __consumer_offsets");
  }
  out.brokers = session.brokers();
  return out;
}

void print_lag_warnings(Tool& tool, const GroupLags& groups, ClusterStatus cluster) {
  cluster.stall_window = stalled_after(tool.options);
  StalledGroups stalled = find_stalled_groups(tool.session, groups, cluster.stall_window);
  cluster.stalled_groups = std::move(stalled.groups);
  for (const Problem& w : warnings_of(cluster)) tool.print_notice("warning: " + w.what + "\n  " + w.advice);
  if (!stalled.unchecked.empty()) cluster.unchecked.push_back("whether groups still commit: " + stalled.unchecked);
  for (const std::string& what : cluster.unchecked) tool.print_notice("warning: could not check " + what);
}

std::expected<int, ToolError> show_lag(Tool& tool) {
  const auto& words = tool.options.words();
  tool.session.set_timeout(kFindClusterTimeoutMs);
  KZ_CHECK(find_usable_cluster(tool.session));
  tool.session.set_timeout(static_cast<int32_t>(kLagTimeout.count()));
  KZ_TRY(const ClusterStatus cluster, ask_coordinators(tool.session));
  std::optional<ToolError> incomplete;
  if (const auto missing = missing_coordinators(cluster)) {
    incomplete.emplace("org.apache.kafka.common.errors.CoordinatorNotAvailableException", missing->what,
                       missing->advice);
  }
  GroupRequests requests(tool.session, kLagTimeout);
  const auto names = words.empty() ? requests.names() : words;
  if (!names) return std::unexpected(names.error());
  const auto groups = GroupLags::find(tool.session, requests, *names);
  if (!groups) {
    const bool coordinator_down = incomplete && groups.error().to_string().contains("CoordinatorNotAvailable");
    return std::unexpected(coordinator_down ? *incomplete : groups.error());
  }
  std::vector<GroupSum> sums;
  groups->each([&](const GroupLag& g) { sums.push_back(sum_of(g)); });
  const auto hidden = hidden_lag(tool.session, sums);
  if (words.empty()) {
    print_group_sums(tool, std::move(sums));
    print_lag_warnings(tool, *groups, cluster);
    if (incomplete) return std::unexpected(*incomplete);
    if (hidden) return std::unexpected(*hidden);
    return 0;
  }
  if (const std::string* missing = groups->dead()) {
    return std::unexpected(ToolError("org.apache.kafka.common.errors.GroupIdNotFoundException",
                                     "there is no group '" + *missing + "'", "`kz lag` shows all groups"));
  }
  groups->each([&](const GroupLag& g) { print_partitions(tool, g); });
  print_lag_warnings(tool, *groups, cluster);
  if (hidden) return std::unexpected(*hidden);
  return 0;
}

int run_lag(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);  // the hint says it
  if (parsed.words().size() > 1) {
    return report_usage_error(invocation, {"one group at most can be named, not " + parsed.words()[1], "",
                                           "`kz lag` without a name shows all groups"});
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
        "All groups with their lag, the largest first; of one group each partition. Warns of groups that have stopped "
        "committing. Status 1 when a coordinator is down, since its groups cannot be listed.",
    .options = kLagOptions,
    .grammar = Grammar::kPlain,
    .run = run_lag,
    .examples =
        "kz lag\n"
        "kz lag billing --watch\n"};

}  // namespace kz::cmd
