// --reset-offsets. Source: ConsumerGroupCommand.scala @ 3.4.0.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/user_json.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/kafka/groups/reset_plan.h"
#include "core/admin/records.h"
#include "core/admin/topics.h"
#include "core/base/log.h"
#include "core/kafka/message/offset_commit.h"

namespace kz::cmd {
namespace {

using kafka::ErrorCode;
using Partitions = std::vector<TopicPartition>;
using Planned = std::expected<NewOffsets, ToolError>;

ToolError thrown(const JavaException& e) {
  ToolError out(e.exception, e.message, e.hint);
  out.trace = "Caused by: " + e.cause + "\n";
  return out;
}

class OffsetReset {
 public:
  explicit OffsetReset(GroupTool& tool) : t_(tool) {}

  // What each group's offsets become; reads --from-file once.
  std::expected<ResetPlan, ToolError> plan(const std::vector<std::string>& groups) {
    if (t_.options().has("from-file")) {
      const auto text = read_user_file(t_.options().get("from-file"));
      if (!text) return std::unexpected(text.error());
      auto read = read_reset_plan(*text, t_.options().all("group").size() == 1 ? t_.options().get("group") : "");
      if (!read) return std::unexpected(read.error());
      from_file_ = std::move(*read);
    }
    ResetPlan out;
    for (const auto& [group, description] : t_.requests.describe(groups)) {
      if (!description) return std::unexpected(execution_exception(description.error()));
      if (description->state != "Empty" && description->state != "Dead") {
        refuse("Assignments can only be reset if the group '" + group + "' is inactive, but the current state is " +
               description->state + ".");
        out[group] = {};
        continue;
      }
      auto offsets = plan_of(group);
      if (!offsets) return std::unexpected(offsets.error());
      if (description->state == "Dead" && t_.options().has("all-topics") && offsets->empty()) {
        hint("there is no group '" + group + "', so --all-topics names no topic; " + kListGroupsHint);
        rejected_ = true;
      }
      out[group] = std::move(*offsets);
    }
    return out;
  }
  // Whether a group was left out.
  bool refused() const { return rejected_; }

 private:
  void refuse(const std::string& why) {
    print_notice("Error: " + why);
    rejected_ = true;
  }
  void print_notice(const std::string& line) { t_.tool.print_notice(t_.classic() ? "\n" + line : line); }

  std::expected<CommittedOffsets, ToolError> committed(const std::string& group) {
    auto answer = t_.requests.committed({group}).at(group);
    if (!answer) return std::unexpected(execution_exception(answer.error()));
    return std::move(*answer);
  }

  std::expected<Partitions, ToolError> scope(const std::string& group) {
    Partitions out;
    if (t_.options().has("all-topics")) {
      const auto offsets = committed(group);
      if (!offsets) return std::unexpected(offsets.error());
      for (const auto& [tp, offset] : *offsets) out.push_back(tp);
      return out;
    }
    auto arguments = read_topic_arguments(t_.options().all("topic"));
    if (!arguments) return std::unexpected(arguments.error());
    out = std::move(arguments->partitions);
    if (!arguments->topics.empty()) {
      const auto infos = t_.tool.session.run(admin::describe_topics, arguments->topics);
      if (!infos) return std::unexpected(execution_exception(infos.error()));
      for (const auto& [name, info] : *infos) {
        for (const auto& [index, p] : info.partitions) out.push_back({name, index});
      }
    }
    std::set<TopicPartition> seen;  // some may have been named twice
    std::erase_if(out, [&](const TopicPartition& tp) { return !seen.insert(tp).second; });
    return out;
  }

  Planned plan_of(const std::string& group) {
    const Parsed& o = t_.options();
    if (o.has("from-file")) {
      const auto found = from_file_.find(group);
      if (found != from_file_.end()) return within_log(found->second);
      refuse("No reset plan for group " + group + " found");
      return NewOffsets{};
    }
    const auto partitions = scope(group);
    if (!partitions) return std::unexpected(partitions.error());
    if (o.has("to-offset")) {
      const auto offset = parse_number_option(o, "to-offset");
      if (!offset) return std::unexpected(thrown(offset.error()));
      NewOffsets wanted;
      for (const auto& tp : *partitions) wanted.emplace_back(tp, *offset);
      return within_log(std::move(wanted));
    }
    if (o.has("to-earliest")) return offsets_at(*partitions, admin::offset_spec::kEarliest);
    if (o.has("to-latest")) return offsets_at(*partitions, admin::offset_spec::kLatest);
    if (o.has("to-datetime") || o.has("by-duration")) {
      const auto time = reset_time(o);
      if (!time) return std::unexpected(time.error());
      return offsets_from(*partitions, *time);
    }
    return relative(group, *partitions);
  }

  // --shift-by and --to-current.
  Planned relative(const std::string& group, const Partitions& partitions) {
    const auto offsets = committed(group);
    if (!offsets) return std::unexpected(offsets.error());
    const std::map<TopicPartition, int64_t> current(offsets->begin(), offsets->end());
    const bool shift = t_.options().has("shift-by");
    std::expected<int64_t, JavaException> distance = 0;
    if (shift) distance = parse_number_option(t_.options(), "shift-by");
    if (!distance) return std::unexpected(thrown(distance.error()));
    NewOffsets out;
    Partitions without;
    for (const auto& tp : partitions) {
      const auto at = current.find(tp);
      if (at != current.end()) {
        out.emplace_back(tp, at->second + *distance);
      } else if (shift) {
        return std::unexpected(illegal_argument("Cannot shift offset for partition " + tp.text() +
                                                " since there is no current committed offset"));
      } else {
        without.push_back(tp);
      }
    }
    if (shift) return within_log(std::move(out));
    const auto ends = offsets_at(without, admin::offset_spec::kLatest);
    if (!ends) return std::unexpected(ends.error());
    out.insert(out.end(), ends->begin(), ends->end());
    return out;
  }

  // In the order of partitions; -1 where no record is so young.
  Planned offsets_at(const Partitions& partitions, int64_t time) {
    const auto found = t_.tool.session.run(admin::list_offsets, {partitions, time});
    NewOffsets out;
    for (const auto& tp : partitions) {
      const auto& offset = found.at(tp);
      if (!offset) return std::unexpected(execution_exception(offset.error()));
      out.emplace_back(tp, *offset);
    }
    return out;
  }

  Planned offsets_from(const Partitions& partitions, int64_t time) {
    auto out = offsets_at(partitions, time);
    if (!out) return out;
    Partitions late;
    for (const auto& [tp, offset] : *out) {
      if (offset >= 0) continue;
      late.push_back(tp);
      print_notice("Warn: Partition " + std::to_string(tp.partition) + " from topic " + tp.topic +
                   " is empty. Falling back to latest known offset.");
    }
    const auto ends = offsets_at(late, admin::offset_spec::kLatest);
    if (!ends) return ends;
    auto next = ends->begin();
    for (auto& [tp, offset] : *out) {
      if (offset < 0) offset = (next++)->second;
    }
    return out;
  }

  Planned within_log(NewOffsets wanted) {
    Partitions partitions;
    for (const auto& [tp, offset] : wanted) partitions.push_back(tp);
    const auto starts = offsets_at(partitions, admin::offset_spec::kEarliest);
    if (!starts) return starts;
    const auto ends = offsets_at(partitions, admin::offset_spec::kLatest);
    if (!ends) return ends;
    const log::Logger log("kafka.admin.ConsumerGroupCommand$");
    for (size_t i = 0; i < wanted.size(); ++i) {
      auto& [tp, offset] = wanted[i];
      const int64_t start = (*starts)[i].second, end = (*ends)[i].second;
      if (offset >= start && offset <= end) continue;
      const int64_t limit = offset > end ? end : start;
      log.warn("New offset ({}) is {} offset for topic partition {}. Value will be set to {}", offset,
               offset > end ? "higher than latest" : "lower than earliest", tp.text(), limit);
      offset = limit;
    }
    return wanted;
  }

  GroupTool& t_;
  ResetPlan from_file_;
  bool rejected_ = false;
};

void print_plan(GroupTool& t, const ResetPlan& plan) {
  if (!t.classic()) {
    static constexpr Column kColumns[] = {{"group"}, {"topic"}, {"partition"}, {"new_offset"}};
    Rows rows(t.tool.format, kColumns);
    for (const auto& [group, offsets] : plan) {
      for (const auto& [tp, offset] : offsets) rows.add(group, tp.topic, tp.partition, offset);
    }
    return rows.print(t.tool.out);
  }
  const auto row = [&](const auto& group, const auto& topic, const auto& partition, const auto& offset) {
    t.tool.out.line(fmt::format("{:<30} {:<30} {:<10} {:<15}", group, topic, partition, offset));
  };
  if (plan.empty()) return;
  t.tool.out.put("\n");
  row("GROUP", "TOPIC", "PARTITION", "NEW-OFFSET");
  for (const auto& [group, offsets] : plan) {
    for (const auto& [tp, offset] : offsets) row(group, tp.topic, tp.partition, offset);
  }
}

// An action for CommandContext::confirm; empty where nothing changes.
std::string reset_action(const ResetPlan& plan) {
  std::vector<std::string> groups;
  size_t count = 0;
  for (const auto& [group, offsets] : plan) {
    if (!offsets.empty()) groups.push_back(group);
    count += offsets.size();
  }
  if (count == 0) return {};
  return fmt::format("overwrite {} offset{} of '{}'", count, count == 1 ? "" : "s", joined(groups, "', '"));
}

}  // namespace

Done commit_group_offsets(AdminSession& session, const std::string& group, const NewOffsets& offsets) {
  const auto answer = session.ask<kafka::OffsetCommitRequest, kafka::OffsetCommitResponse>(
      "commitOffsets", admin::Route::group(group), 0, [group, offsets](int16_t) {
        kafka::OffsetCommitRequest request;
        request.group_id = group;
        std::map<std::string, std::vector<kafka::OffsetCommitRequest::OffsetCommitRequestPartition>> topics;
        for (const auto& [tp, offset] : offsets) {
          auto& p = topics[tp.topic].emplace_back();
          p.partition_index = tp.partition;
          p.committed_offset = offset;
        }
        for (auto& [topic, partitions] : topics) request.topics.push_back({topic, std::move(partitions)});
        return request;
      });
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  std::vector<TopicPartition> failed;
  ErrorCode code = ErrorCode::kNone;
  for (const auto& topic : answer->body.topics) {
    for (const auto& p : topic.partitions) {
      if (p.error_code == ErrorCode::kNone) continue;
      failed.push_back({topic.name, p.partition_index});
      if (code == ErrorCode::kNone) code = p.error_code;
    }
  }
  if (failed.empty()) return {};
  return std::unexpected(execution_exception(admin::AdminError::of(
      code, "Failed altering consumer group offsets for the following partitions: [" + joined(failed, ", ") + "]")));
}

std::expected<int, ToolError> reset_group_offsets(GroupTool& t) {
  const auto groups = t.groups();
  if (!groups) return std::unexpected(groups.error());
  OffsetReset reset(t);
  auto plan = reset.plan(*groups);
  if (!plan) {
    // The brokers do not say which one it is.
    if (plan.error().is_caused_by(ErrorCode::kUnknownTopicOrPartition)) {
      const auto wanted = t.options().all("topic");
      plan.error().hint = (wanted.size() == 1 ? "there is no topic or partition '" + wanted[0] + "'"
                                              : "a topic or partition that is to be reset is not there") +
                          std::string("; `kz topics --describe` shows those that there are");
    }
    return std::unexpected(plan.error());
  }
  if (const std::string action = reset_action(*plan); t.options().has("execute") && !action.empty()) {
    if (const auto status = t.tool.confirm(action)) return *status;
    std::vector<std::string> changed;
    for (const auto& [group, offsets] : *plan) {
      if (offsets.empty()) continue;
      if (Done done = commit_group_offsets(t.tool.session, group, offsets); !done) {
        std::string& advice = done.error().hint;
        if (!changed.empty()) {
          advice = "it ended at group '" + group + "'; reset before that: " + joined(changed, ", ") +
                   (advice.empty() ? "" : "; " + advice);
        }
        return std::unexpected(done.error());
      }
      changed.push_back(group);
    }
  }
  if (t.options().has("export")) {
    t.tool.out.line(csv_of(*plan, t.options().all("group").size() != 1));
  } else {
    print_plan(t, *plan);
  }
  return reset.refused() && t.strict() ? 1 : 0;
}

}  // namespace kz::cmd
