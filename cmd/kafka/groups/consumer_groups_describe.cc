// Implements `kz consumer-groups --describe`. Column widths and messages: ConsumerGroupCommand.java @ 3.9.1.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <iterator>

#include "cmd/kafka/common/left_out.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/tool/java_text.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

// Prints a notice if the group is missing, empty or rebalancing. Returns whether the group exists.
bool print_state_notice(Output& out, const std::string& group, const std::string& state) {
  if (state == "Dead") {
    put_error(out, "Consumer group '" + group + "' does not exist.");
    return false;
  }
  if (state == "Unknown") {
    out.flush();
    std::fprintf(stderr, "\nWarning: Showing the members of consumer group '%s' requires Describe on all its topics.\n",
                 group.c_str());
  } else if (state != "Stable") {
    out.flush();
    std::fprintf(stderr,
                 state == "Empty" ? "\nConsumer group '%s' has no active members.\n"
                                  : "\nWarning: Consumer group '%s' is rebalancing.\n",
                 group.c_str());
  }
  return true;
}

std::string assignment_text(const std::vector<TopicPartition>& assignment) {
  std::string out;
  for (size_t i = 0; i < assignment.size(); ++i) {
    const bool same = i > 0 && assignment[i - 1].topic == assignment[i].topic;
    if (!same) append_separated(out, "), ", assignment[i].topic + "(");
    out += (same ? "," : "") + std::to_string(assignment[i].partition);
  }
  return out.empty() ? "-" : out + ")";
}

void print_member_table(Output& out, const std::string& group, const std::vector<admin::GroupMember>& members,
                        bool verbose) {
  size_t group_width = 15, id_width = 15, instance_width = 17, host_width = 15, client_width = 15;
  bool with_instance = false;
  group_width = std::max(group_width, cell_width(group));
  for (const auto& m : members) {
    id_width = std::max(id_width, cell_width(m.id));
    instance_width = std::max(instance_width, cell_width(m.instance_id));
    host_width = std::max(host_width, m.host.size());
    client_width = std::max(client_width, cell_width(m.client_id));
    with_instance = with_instance || !m.instance_id.empty();
  }
  const auto row = [&](const std::string& name, const admin::GroupMember& m, const std::string& partitions,
                       const std::string& assignment) {
    std::string line;
    put_cell(line, name, group_width);
    put_cell(line, m.id, id_width);
    if (with_instance) put_cell(line, m.instance_id, instance_width);
    put_cell(line, m.host, host_width);
    put_cell(line, m.client_id, client_width);
    put_cell(line, partitions, 15);
    out.line(line + (verbose ? assignment : ""));
  };
  out.put("\n");
  row("GROUP", {"CONSUMER-ID", "GROUP-INSTANCE-ID", "CLIENT-ID", "HOST", {}}, "#PARTITIONS", "ASSIGNMENT");
  for (const auto& m : members) row(group, m, std::to_string(m.assignment.size()), assignment_text(m.assignment));
}

void print_state(Output& out, const std::string& group, const admin::GroupDescription& d) {
  const std::string coordinator = fmt::format("{}:{}  ({})", d.coordinator.host, d.coordinator.port, d.coordinator.id);
  const size_t width =
      std::max<size_t>(25, coordinator.size());  // Apache's tool applies this width to the group column
  const auto row = [&](const auto& name, const auto& broker, const auto& assignor, const auto& state,
                       const auto& members) {
    out.put(fmt::format("\n{} {:<25} {:<20} {:<15} {}", padded_cell(name, width), broker, assignor, state, members));
  };
  row("GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY", "STATE", "#MEMBERS");
  row(group, coordinator, d.assignor, d.state, d.members.size());
  out.put("\n");
}

Tone lag_tone(const boost::json::value& lag) {
  return lag.is_int64() && lag.get_int64() > 0 ? Tone::kWarning : Tone::kPlain;
}

ToolError no_such_group(const std::string& group) {
  return about_missing(Missing::kGroup, {"org.apache.kafka.common.errors.GroupIdNotFoundException",
                                         "Consumer group '" + group + "' does not exist."});
}

std::expected<int, ToolError> describe_offsets(Tool& tool, admin::GroupSet groups) {
  static constexpr Column kColumns[] = {{"group"},
                                        {"topic"},
                                        {"partition"},
                                        {"current_offset"},
                                        {"log_end_offset"},
                                        {.key = "lag", .tone = lag_tone},
                                        {"consumer_id"},
                                        {"host"},
                                        {.key = "client_id", .wide = true},
                                        {.key = "state", .wide = true}};
  KZ_TRY(const auto lags, or_execution_exception(tool.session.run(admin::fetch_group_lags, std::move(groups))));
  const std::string* missing = lags.first_missing();
  if (missing != nullptr && tool.format != Format::kClassic) return std::unexpected(no_such_group(*missing));
  Rows rows(tool.format, kColumns);
  rows.stream_to(tool.out);
  lags.for_each([&](const admin::GroupLag& g) {
    if (tool.format == Format::kClassic) {
      if (print_state_notice(tool.out, g.group, g.description.state) && !g.partitions.empty())
        print_offset_table(tool.out, g);
      return;
    }
    for (const auto& p : g.partitions) rows.add_object(admin::PartitionLagRow{g, p});
  });
  if (tool.format != Format::kClassic) rows.print(tool.out);
  if (missing != nullptr) print_group_list_hint(tool);
  LeftOut left_out;
  if (tool.strict() && !tool.options.has("watch")) left_out.report(tool, lags);
  return (missing != nullptr || left_out.any()) && tool.strict() ? 1 : 0;
}

std::expected<int, ToolError> describe_members_or_state(Tool& tool, admin::GroupSet groups) {
  static constexpr Column kMemberColumns[] = {{"group"},
                                              {"consumer_id"},
                                              {"group_instance_id"},
                                              {"host"},
                                              {"client_id"},
                                              {"partitions"},
                                              {.key = "assignment", .wide = true},
                                              {.key = "member_epoch", .wide = true},
                                              {.key = "target_assignment", .wide = true}};
  static constexpr Column kStateColumns[] = {{"group"},
                                             {"coordinator"},
                                             {.key = "coordinator_id", .wide = true},
                                             {"assignment_strategy"},
                                             {"state"},
                                             {"members"},
                                             {.key = "type", .wide = true}};
  const bool members = tool.options.has("members");
  const auto described = tool.session.run(admin::describe_groups, std::move(groups));
  for (const auto& [group, d] : described) {
    if (!d) return std::unexpected(execution_exception(d.error()));
  }
  Rows rows(tool.format, members ? std::span<const Column>(kMemberColumns) : std::span<const Column>(kStateColumns));
  bool missing = false;
  for (const auto& [group, d] : described) {
    missing = missing || !d->exists();
    if (tool.format == Format::kClassic) {
      if (!print_state_notice(tool.out, group, d->state)) continue;
      if (members) {
        print_member_table(tool.out, group, d->members, tool.options.has("verbose"));
      } else {
        print_state(tool.out, group, *d);
      }
      continue;
    }
    if (!d->exists()) return std::unexpected(no_such_group(group));
    if (!members) {
      rows.add_object(admin::GroupRow{group, *d});
      continue;
    }
    for (const auto& m : d->members) rows.add_object(admin::MemberRow{group, m});
  }
  if (tool.format != Format::kClassic) rows.print(tool.out);
  if (missing) print_group_list_hint(tool);
  return missing && tool.strict() ? 1 : 0;
}

}  // namespace

std::expected<int, ToolError> describe_groups(Tool& tool) {
  KZ_TRY(auto groups, selected_groups(tool));
  const bool offsets = !tool.options.has("members") && !tool.options.has("state");
  return offsets ? describe_offsets(tool, std::move(groups)) : describe_members_or_state(tool, std::move(groups));
}

}  // namespace kz::cmd
