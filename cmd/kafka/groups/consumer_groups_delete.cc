// --delete and --delete-offsets. Source: ConsumerGroupCommand.scala @ 3.4.0.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/leader_requests.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "core/admin/topics.h"
#include "core/kafka/message/offset_delete.h"

namespace kz::cmd {
namespace {

using kafka::ErrorCode;
// What went wrong with each partition; "" = its offset is deleted. A topic that is not there has partition -1.
using DeletedOffsets = std::map<TopicPartition, std::string>;

std::string deletion_status(const std::string& error) { return error.empty() ? "Successful" : "Error: " + error; }

void print_deleted_table(Output& out, const DeletedOffsets& results) {
  const auto row = [&](const auto& topic, const auto& partition, const auto& status) {
    out.line(fmt::format("{:<30} {:<15} {:<15}", topic, partition, status));
  };
  out.put("\n");
  row("TOPIC", "PARTITION", "STATUS");
  // By the text of topic and partition together: 10 comes before 2.
  std::map<std::string, const DeletedOffsets::value_type*> sorted;
  for (const auto& result : results) {
    sorted.emplace(result.first.topic + std::to_string(result.first.partition) + "/" + result.first.topic, &result);
  }
  for (const auto& [key, result] : sorted) {
    const auto& [tp, error] = *result;
    row(tp.topic, tp.partition >= 0 ? std::to_string(tp.partition) : "Not Provided", deletion_status(error));
  }
}

void print_deleted_rows(GroupTool& t, const std::string& group, const DeletedOffsets& results) {
  static constexpr Column kColumns[] = {{"group"}, {"topic"}, {"partition"}, {"status"}};
  Rows rows(t.tool.format, kColumns);
  for (const auto& [tp, error] : results) {
    rows.add(group, tp.topic, tp.partition >= 0 ? std::optional(tp.partition) : std::nullopt, deletion_status(error));
  }
  rows.print(t.tool.out);
}

// What deleting a group's offsets as a whole came to; "" = done.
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

std::string quoted(const std::vector<std::string>& groups) { return "'" + joined(groups, "', '") + "'"; }

// For dry runs: what the coordinators would refuse.
Done verify_groups(GroupTool& t, const std::vector<std::string>& groups, bool without_members) {
  for (const auto& [group, description] : t.requests.describe(groups)) {
    if (!description) return std::unexpected(description.error());
    if (description->state == "Dead")
      return std::unexpected(admin::AdminError::of(ErrorCode::kGroupIdNotFound, "There is no group '" + group + "'"));
    if (!without_members || description->members.empty()) continue;
    ToolError error = admin::AdminError::of(ErrorCode::kNonEmptyGroup, "Group '" + group + "' has members");
    error.hint = "stop its consumers first; `kz lag " + group + "` shows them";
    return std::unexpected(std::move(error));
  }
  return {};
}

}  // namespace

std::expected<int, ToolError> delete_groups(GroupTool& t) {
  const auto groups = t.groups();
  if (!groups) return std::unexpected(groups.error());
  if (t.options().has("dry-run")) KZ_CHECK(verify_groups(t, *groups, true));
  if (const auto status = t.tool.confirm("delete " + std::to_string(groups->size()) +
                                         (groups->size() == 1 ? " group with its" : " groups with their") +
                                         " offsets: " + quoted(*groups))) {
    return *status;
  }
  const auto results = t.requests.remove(*groups);
  std::vector<std::string> deleted;
  for (const auto& [group, result] : results) {
    if (result) deleted.push_back(group);
  }
  if (!t.classic()) {
    static constexpr Column kColumns[] = {{"group"}, {"deleted"}, {"error"}};
    Rows rows(t.tool.format, kColumns);
    for (const auto& [group, result] : results) {
      rows.add(group, result.has_value(), result ? std::nullopt : std::optional(result.error().message));
    }
    rows.print(t.tool.out);
  } else if (deleted.size() == results.size()) {
    t.tool.out.line("Deletion of requested consumer groups (" + quoted(deleted) + ") was successful.");
  } else {
    put_error(t.tool.out, "Deletion of some consumer groups failed:");
    for (const auto& [group, result] : results) {
      if (result) continue;
      t.tool.out.line("* Group '" + group +
                      "' could not be deleted due to: " + execution_exception(result.error()).to_string());
    }
    if (!deleted.empty()) {
      t.tool.out.line("\nThese consumer groups were deleted successfully: " + quoted(deleted));
    }
    if (std::ranges::any_of(results, [](const auto& r) {
          return !r.second && r.second.error().kafka_error == ErrorCode::kGroupIdNotFound;
        })) {
      t.hint_at_groups();
    }
  }
  return t.strict() && deleted.size() < results.size() ? 1 : 0;
}

std::expected<int, ToolError> delete_group_offsets(GroupTool& t) {
  const std::string group = t.options().get("group");
  const auto named = t.options().all("topic");
  auto arguments = read_topic_arguments(named);
  if (!arguments) return std::unexpected(arguments.error());
  DeletedOffsets results;
  std::set<TopicPartition> wanted(arguments->partitions.begin(), arguments->partitions.end());
  for (const auto& topic : arguments->topics) {
    const auto info = t.tool.session.run(admin::describe_topics, {topic});
    if (!info) results[{topic, -1}] = ToolError(info.error()).to_string();
    if (info) {
      for (const auto& [index, p] : info->at(topic).partitions) wanted.insert({topic, index});
    }
  }
  if (t.options().has("dry-run")) {
    KZ_CHECK(verify_groups(t, {group}, false));
    if (!results.empty())
      return std::unexpected(admin::AdminError::no_such_partition({results.begin()->first.topic, 0}));
    KZ_CHECK(t.tool.session.run(admin::verify_partitions, {wanted.begin(), wanted.end()}));
  }
  if (const auto status = t.tool.confirm("delete the offsets of group '" + group + "' for " + joined(named, ", "))) {
    return *status;
  }
  const auto answer = t.tool.session.ask<kafka::OffsetDeleteRequest, kafka::OffsetDeleteResponse>(
      "offsetDelete", admin::Route::group(group), 0, [group, wanted](int16_t) {
        kafka::OffsetDeleteRequest request;
        request.group_id = group;
        for (const auto& tp : wanted) {
          topic_entry(request.topics, tp.topic).partitions.push_back({tp.partition});
        }
        return request;
      });
  ErrorCode code = answer ? answer->body.error_code : answer.error().kafka_error;
  for (const auto& tp : wanted) {
    results[tp] = code == ErrorCode::kNone ? ""
                  : answer                 ? ToolError(admin::AdminError::of(code)).to_string()
                                           : ToolError(answer.error()).to_string();
  }
  if (answer) {
    for (const auto& topic : answer->body.topics) {
      for (const auto& p : topic.partitions) {
        if (p.error_code == ErrorCode::kNone) continue;
        results[{topic.name, p.partition_index}] = ToolError(admin::AdminError::of(p.error_code)).to_string();
        if (code == ErrorCode::kNone) code = p.error_code;
      }
    }
  }
  const std::string problem = deletion_problem(code, group);
  if (!t.classic()) {
    print_deleted_rows(t, group, results);
  } else if (problem.empty()) {
    t.tool.out.line("Request succeed for deleting offsets with topic " + joined(named, ", ") + " group " + group);
  } else {
    put_error(t.tool.out, problem);
  }
  if (t.classic()) print_deleted_table(t.tool.out, results);
  const bool failed = std::any_of(results.begin(), results.end(), [](const auto& r) { return !r.second.empty(); });
  return t.strict() && (failed || !problem.empty()) ? 1 : 0;
}

}  // namespace kz::cmd
