// kz consumer-groups: list, describe and delete groups, reset and delete their offsets.
// Source of behaviour: ConsumerGroupCommand.scala @ 3.4.0.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/kafka/groups/group_requests.h"
#include "cmd/kafka/groups/reset_plan.h"
#include "cmd/kafka/common/leader_requests.h"

namespace kz::cmd {

extern const Command kConsumerGroupsCommand;

std::span<const Option> consumer_groups_option_table();
// What ConsumerGroupCommandOptions.checkArgs() objects to, or empty.
std::string consumer_groups_usage_problem(const Parsed& parsed);
// What is missing or too much for --reset-offsets; said behind the warning that nothing is done without --execute.
std::string reset_usage_problem(const Parsed& parsed);

// ---- how far groups have read (group_lag.cc) ----

struct PartitionLag {
  TopicPartition partition;
  std::optional<int64_t> committed;
  std::optional<int64_t> end;    // none: the partition has no leader, or is gone
  std::optional<size_t> member;  // whose it is: index into the description's members
  std::optional<int64_t> lag() const { return committed && end ? std::optional(*end - *committed) : std::nullopt; }
};
// While it is looked at.
struct GroupLag {
  const std::string& group;
  const GroupDescription& description;
  std::vector<PartitionLag> partitions;  // of members with most partitions first, then those that nobody has
  // None: it has read in a partition whose end is not known, or has records to read and committed nothing yet.
  std::optional<int64_t> total() const;
};
// Of many groups. They may have some 100,000 offsets together, which take little more than their eight bytes each.
class GroupLags {
 public:
  // The error is that of the first group that cannot be described.
  static std::expected<GroupLags, ToolError> find(AdminSession& session, GroupRequests& requests,
                                                  const std::vector<std::string>& groups);
  GroupLags(GroupLags&&) = default;  // a copy's runs would name the topics of the other

  const std::string* dead() const;                                    // the first that does not exist
  void each(const std::function<void(const GroupLag&)>& look) const;  // by name

 private:
  struct Run {  // offsets of partitions that follow each other
    const std::string* topic;
    int32_t first;
    std::vector<int64_t> offsets;
  };
  struct Group {
    GroupDescription description;
    std::vector<Run> committed;
  };
  GroupLags() = default;
  std::vector<Run> pack(const CommittedOffsets& offsets);
  static CommittedOffsets unpack(const std::vector<Run>& runs);

  std::set<std::string> topics_;
  std::map<std::string, Group> groups_;
  ByPartition<int64_t> ends_;
};

// In the original's layout, behind an empty line.
void print_offset_table(Output& out, const GroupLag& group);

// Of a group without members.
Done commit_group_offsets(AdminSession& session, const std::string& group, const NewOffsets& offsets);

// ---- the tool's parts ----

struct GroupTool {
  Tool& tool;
  GroupRequests requests;

  const Parsed& options() const { return tool.options; }
  bool classic() const { return tool.format == Format::kClassic; }
  // The original ends with status 0 whatever goes wrong.
  bool strict() const { return tool.strict(); }
  // --group, or all there are with --all-groups.
  std::expected<std::vector<std::string>, ToolError> groups();
  // After a group that does not exist.
  void hint_at_groups();
};
// Steps as run_tool's.
std::expected<int, ToolError> describe_groups(GroupTool& tool);
std::expected<int, ToolError> delete_groups(GroupTool& tool);
std::expected<int, ToolError> reset_group_offsets(GroupTool& tool);
std::expected<int, ToolError> delete_group_offsets(GroupTool& tool);

// --topic: "orders" or "orders:0,3".
struct TopicArguments {
  std::vector<TopicPartition> partitions;  // named one by one
  std::vector<std::string> topics;         // whole ones
};
std::expected<TopicArguments, ToolError> read_topic_arguments(const std::vector<std::string>& texts);

// "\nError: ..." on standard output.
void put_error(Output& out, const std::string& message);

}  // namespace kz::cmd
