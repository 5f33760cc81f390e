// Implements `kz consumer-groups --delete` and `--delete-offsets`. Source: ConsumerGroupCommand.scala @ 3.4.0.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/kafka_client/grant_hint.h"
#include "cmd/tool/java_text.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

using kafka::ErrorCode;
using DeletionResults = admin::ByPartition<void>;

std::string deletion_status(const admin::AdminResult<void>& result) {
  return result ? "Successful" : "Error: " + ToolError(result.error()).to_string();
}

void print_deleted_table(Output& out, const DeletionResults& results) {
  const auto row = [&](const auto& topic, const auto& partition, const auto& status) {
    out.line(fmt::format("{:<30} {:<15} {:<15}", topic, partition, status));
  };
  out.put("\n");
  row("TOPIC", "PARTITION", "STATUS");
  // Apache's tool sorts by the concatenation of topic and partition, so partition 10 comes before partition 2.
  std::map<std::string, const DeletionResults::value_type*> sorted;
  for (const auto& result : results) {
    sorted.emplace(result.first.topic + std::to_string(result.first.partition) + "/" + result.first.topic, &result);
  }
  for (const auto& [key, result] : sorted) {
    const auto& [tp, outcome] = *result;
    row(tp.topic, tp.partition >= 0 ? std::to_string(tp.partition) : "Not Provided", deletion_status(outcome));
  }
}

void print_deleted_rows(Tool& tool, const std::string& group, const DeletionResults& results) {
  static constexpr Column kColumns[] = {{"group"}, {"topic"}, {"partition"}, {"status"}};
  Rows rows(tool.format, kColumns);
  for (const auto& [tp, outcome] : results) {
    rows.add(group, tp.topic, tp.partition >= 0 ? std::optional(tp.partition) : std::nullopt, deletion_status(outcome));
  }
  rows.print(tool.out);
}

// Returns Apache's summary of a failed offset deletion, or "" on success.
std::string deletion_problem(ErrorCode code, const std::string& group) {
  switch (code) {
    case ErrorCode::kNone:
      return {};
    case ErrorCode::kInvalidGroupId:
      return "'" + group + "' is not valid.";
    case ErrorCode::kGroupIdNotFound:
      return "'" + group + "' does not exist.";
    case ErrorCode::kGroupAuthorizationFailed:
      return "Access to '" + group + "' is not authorized.";
    case ErrorCode::kNonEmptyGroup:
      return "Deleting offsets of a consumer group '" + group + "' is forbidden if the group is not empty.";
    case ErrorCode::kGroupSubscribedToTopic:
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kUnknownTopicOrPartition:
      return "Encounter some partition level error, see the follow-up details:";
    default:
      return "Encounter some unknown error: " + std::string(kafka::error_name(code));
  }
}

std::string quoted(const std::vector<std::string>& groups) { return "'" + join(groups, "', '") + "'"; }

// For --dry-run: fails for the first group that its coordinator would not delete.
Done check_deletable(Tool& tool, const admin::GroupSet& groups) {
  for (const auto& [group, result] : tool.session.run(admin::validate_delete_groups, groups)) {
    if (result) continue;
    ToolError error = result.error();
    if (error.is_caused_by(ErrorCode::kNonEmptyGroup)) {
      error.hint = "stop its consumers first; " + suggest({"kz", "lag", group}) + " lists them";
    }
    return std::unexpected(std::move(error));
  }
  return {};
}

std::string delete_groups_action(const admin::GroupSet& groups) {
  std::vector<std::string> ids;
  for (const auto& [id, coordinator] : groups) ids.push_back(id);
  return fmt::format("delete {} {} offsets: {}", ids.size(), ids.size() == 1 ? "group with its" : "groups with their",
                     quoted(ids));
}

// The committed offsets that a deletion removes: those of the partitions in `only`, or all if it is null.
std::string offsets_to_delete(Tool& tool, const admin::GroupSet& groups, const std::set<TopicPartition>* only) {
  std::string text;
  for (const auto& [group, offsets] : tool.session.run(admin::fetch_committed_offsets, groups)) {
    for (const auto& [tp, offset] : offsets.value_or(admin::GroupOffsets())) {
      if (only == nullptr || only->contains(tp)) text += fmt::format("{} {} {} ", group, tp.text(), offset);
    }
  }
  return text;
}

}  // namespace

std::expected<int, ToolError> delete_groups(Tool& tool) {
  KZ_TRY(const auto groups, selected_groups(tool));
  if (tool.options.has("dry-run")) KZ_RETURN_IF_ERROR(check_deletable(tool, groups));
  const auto basis = [&] { return offsets_to_delete(tool, groups, nullptr); };
  if (const auto status = tool.confirm_unchanged(delete_groups_action(groups), basis)) return *status;
  const auto results = tool.session.run(admin::delete_groups, groups);
  std::vector<std::string> deleted;
  for (const auto& [group, result] : results) {
    if (result) deleted.push_back(group);
  }
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"group"}, {"deleted"}, {"error"}};
    Rows rows(tool.format, kColumns);
    for (const auto& [group, result] : results) {
      rows.add(group, result.has_value(), result ? std::nullopt : std::optional(result.error().message));
    }
    rows.print(tool.out);
  } else if (deleted.size() == results.size()) {
    tool.out.line("Deletion of requested consumer groups (" + quoted(deleted) + ") was successful.");
  } else {
    put_error(tool.out, "Deletion of some consumer groups failed:");
    for (const auto& [group, result] : results) {
      if (result) continue;
      const bool plain = tool.invocation.by_own_name();
      tool.out.line("* Group '" + group + "' could not be deleted due to: " +
                    (plain ? result.error().message : execution_exception(result.error()).to_string()));
      if (result.error().kafka_error != ErrorCode::kNonEmptyGroup) continue;
      tool.out.flush();
      hint("stop its consumers first; " + suggest({"kz", "lag", group}) + " lists them");
    }
    if (!deleted.empty()) {
      tool.out.line("\nThese consumer groups were deleted successfully: " + quoted(deleted));
    }
    if (std::ranges::any_of(results, [](const auto& r) {
          return !r.second && r.second.error().kafka_error == ErrorCode::kGroupIdNotFound;
        })) {
      print_group_list_hint(tool);
    }
  }
  tool.out.flush();
  for (const auto& [group, result] : results) {
    if (!result) tool.hint_once(acl_hint(result.error().kafka_error));
  }
  return tool.strict() && deleted.size() < results.size() ? 1 : 0;
}

std::expected<int, ToolError> delete_group_offsets(Tool& tool) {
  const std::string group = tool.options.get("group");
  const auto named = tool.options.all("topic");
  KZ_TRY(const auto selection, read_topic_arguments(named));
  const auto plan = tool.session.run(admin::plan_delete_offsets, group, selection);
  if (tool.options.has("dry-run")) KZ_RETURN_IF_ERROR(tool.session.run(admin::validate_delete_offsets, plan));
  const std::string action = "delete the offsets of group '" + group + "' for " + join(named, ", ");
  const auto basis = [&] { return offsets_to_delete(tool, admin::group_set({group}), &plan.partitions); };
  if (const auto status = tool.confirm_unchanged(action, basis)) return *status;
  const admin::DeletedOffsets deleted = tool.session.run(admin::delete_offsets, plan);
  const DeletionResults& results = deleted.partitions;
  const std::string problem = deletion_problem(deleted.first_error, group);
  if (tool.format != Format::kClassic) {
    print_deleted_rows(tool, group, results);
  } else if (problem.empty()) {
    tool.out.line("Request succeed for deleting offsets with topic " + join(named, ", ") + " group " + group);
  } else {
    put_error(tool.out, problem);
  }
  if (tool.format == Format::kClassic) print_deleted_table(tool.out, results);
  const bool failed = std::any_of(results.begin(), results.end(), [](const auto& r) { return !r.second; });
  return tool.strict() && (failed || !problem.empty()) ? 1 : 0;
}

}  // namespace kz::cmd
