#include "cmd/kafka/partitions/reassign_plan.h"

#include "cmd/tool/java_text.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

// Whether the file is the output of `--generate -o json`. Any other list gets the error of Apache's tool.
bool is_proposal_list(const UserJson& file) {
  if (!file.root().is_array()) return false;
  const auto rows = file.root().items();
  return !rows.empty() && rows.front().is_object() && rows.front().maybe("proposed").has_value();
}

}  // namespace

std::expected<admin::ReassignmentSpec, ToolError> parse_reassignment_file(const UserJson& file) {
  admin::ReassignmentSpec out;
  if (is_proposal_list(file)) {
    for (const auto& p : file.root().items()) {
      const TopicPartition tp{p.field("topic").text(), p.field("partition").int32()};
      out.partitions.emplace_back(tp, p.field("proposed").int32s());
    }
  } else {
    KZ_RETURN_IF_ERROR(file.check_version());
    const auto list = file.root().maybe("partitions");
    for (const auto& p : list ? list->items() : std::vector<UserJson::Value>{}) {
      const TopicPartition tp{p.field("topic").text(), p.field("partition").int32()};
      const admin::Replicas replicas = p.field("replicas").int32s();
      out.partitions.emplace_back(tp, replicas);
      const auto dirs = p.maybe("log_dirs");
      if (!dirs) continue;
      const auto names = dirs->texts();
      if (file.error()) break;
      if (names.size() != replicas.size()) {
        return std::unexpected(admin_command_failed("Size of replicas list " + join(replicas, ", ") +
                                                    " is different from size of log dirs list " + join(names, ", ") +
                                                    " for partition " + tp.text()));
      }
      for (size_t i = 0; i < names.size(); ++i) {
        if (names[i] != kAnyLogDir) out.log_dirs[{replicas[i], tp}] = names[i];
      }
    }
  }
  if (file.error()) return std::unexpected(*file.error());
  return out;
}

std::expected<std::vector<std::string>, ToolError> parse_topics_file(const UserJson& file) {
  std::vector<std::string> topics;
  KZ_RETURN_IF_ERROR(file.check_version());
  const auto list = file.root().maybe("topics");
  for (const auto& t : list ? list->items() : std::vector<UserJson::Value>{}) {
    topics.push_back(t.field("topic").text());
  }
  if (file.error()) return std::unexpected(*file.error());
  if (const auto repeated = duplicates(topics); !repeated.empty()) {
    return std::unexpected(
        admin_command_failed("List of topics to reassign contains duplicate entries: [" + join(repeated, ", ") + "]"));
  }
  return topics;
}

std::string state_text(const TopicPartition& tp, const admin::ReassignmentState& state) {
  if (!state.done) return "Reassignment of partition " + tp.text() + " is still in progress.";
  if (state.current == state.target) return "Reassignment of partition " + tp.text() + " is completed.";
  return "There is no active reassignment of partition " + tp.text() + ", but replica set is " +
         join(state.current, ",") + " rather than " + join(state.target, ",") + ".";
}

std::string state_text(const admin::PartitionReplica& replica, const admin::LogDirMoveState& state) {
  const std::string partition = "Partition " + replica.partition.text();
  const std::string broker = " on broker " + std::to_string(replica.broker);
  if (state.current.empty()) {
    return partition + " is not found in any live log dir" + broker +
           ". There is likely an offline log directory on the broker.";
  }
  if (state.future.empty()) {
    if (state.current == state.target) return "Reassignment of replica " + replica.text() + " completed successfully.";
    return partition + broker + " is not being moved from log dir " + state.current + " to " + state.target + ".";
  }
  if (state.future == state.target) return "Reassignment of replica " + replica.text() + " is still in progress.";
  return partition + broker + " is being moved to log dir " + state.future + " instead of " + state.target + ".";
}

std::string reassignment_text(const TopicPartition& tp, const admin::Reassignment& r) {
  return tp.text() + ": replicas: " + join(r.replicas, ",") + "." +
         (r.adding.empty() ? "" : " adding: " + join(r.adding, ",") + ".") +
         (r.removing.empty() ? "" : " removing: " + join(r.removing, ",") + ".");
}

}  // namespace kz::cmd
