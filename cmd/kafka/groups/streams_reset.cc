#include "cmd/kafka/groups/streams_reset.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/common/user_json.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/kafka/groups/reset_plan.h"
#include "cmd/process/logging.h"
#include "core/admin/records.h"
#include "core/admin/topics.h"
#include "core/kafka/message/leave_group.h"
#include "core/kafka/storage_format/scala_order.h"
#include "core/text/java_regex.h"
#include "core/text/utf8.h"

namespace kz::cmd {
namespace {

using Names = std::vector<std::string>;

// Where input topics go, in the order in which two of them are objected to.
constexpr const char* kInputScenarios[] = {"to-offset", "to-datetime", "by-duration", "to-earliest",
                                           "to-latest", "from-file",   "shift-by"};

constexpr Option kStreamsResetOptions[] = {
    {.name = "application-id",
     .kind = ArgKind::kString,
     .metavar = "String: id",
     .help = "The application's id (application.id), which is its group's too.",
     .required = true},
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "String: server to connect to",
     .help = "The brokers to ask, host:port, several separated by commas; localhost:9092 without it."},
    {.name = "bootstrap-servers",
     .kind = ArgKind::kString,
     .metavar = "String: urls",
     .help = "The older name of --bootstrap-server.",
     .deprecated = "--bootstrap-server"},
    {.name = "by-duration", .kind = ArgKind::kString, .help = "Input topics go back by this time: PnDTnHnMnS."},
    {.name = "config-file",
     .kind = ArgKind::kString,
     .metavar = "String: file name",
     .help = "A file of properties for the admin client.",
     .also = "command-config"},
    {.name = "dry-run", .help = "Say what would be done, and do nothing."},
    {.name = "execute", .help = "Of Kafka 2; had no effect there either.", .deprecated = "nothing"},
    {.name = "force",
     .help = "Take members out of the group that did not leave it; the application must not be running."},
    {.name = "from-file", .kind = ArgKind::kString, .help = "Offsets from a file of lines TOPIC,PARTITION,OFFSET."},
    {.name = "input-topics",
     .kind = ArgKind::kString,
     .metavar = "String: list",
     .help = "Topics that are read again: from the beginning, unless another option says from where.",
     .repeatable = true},
    {.name = "intermediate-topics",
     .kind = ArgKind::kString,
     .metavar = "String: list",
     .help = "Topics that the application writes and reads: their end is where it goes on.",
     .repeatable = true},
    {.name = "internal-topics",
     .kind = ArgKind::kString,
     .metavar = "String: list",
     .help = "Delete these internal topics alone; --dry-run lists all.",
     .repeatable = true},
    {.name = "shift-by",
     .kind = ArgKind::kLong,
     .metavar = "Long: number-of-offsets",
     .help = "Input topics go forward, or back, by so many offsets."},
    {.name = "to-datetime", .kind = ArgKind::kString, .help = "Input topics go to this time: YYYY-MM-DDTHH:mm:SS.sss."},
    {.name = "to-earliest", .help = "Input topics go to their beginning."},
    {.name = "to-latest", .help = "Input topics go to their end."},
    {.name = "to-offset", .kind = ArgKind::kLong, .help = "Input topics go to this offset."},
    kYesOption,
    {.name = "zookeeper", .help = "Of Kafka 2; had no effect there either.", .deprecated = "--bootstrap-server"},
};

Names comma_list(const Parsed& options, const char* name) {
  Names out;
  for (const std::string& text : options.all(name)) {
    for (std::string& item : java_split(text)) out.push_back(std::move(item));
  }
  return out;
}
bool has_name(const Names& names, const std::string& name) { return std::ranges::find(names, name) != names.end(); }
// java.util.List.toString.
std::string java_list(const Names& names) { return "[" + joined(names, ", ") + "]"; }

// The names by which Kafka Streams knows its own topics.
bool named_as_internal(const std::string& topic) {
  static const JavaRegex kJoin =
      *JavaRegex::compile(".+-KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\\d+-topic");
  for (const char* end :
       {"-changelog", "-repartition", "-subscription-registration-topic", "-subscription-response-topic"}) {
    if (topic.ends_with(end)) return true;
  }
  return kJoin.matches(topic);
}

class StreamsReset {
 public:
  explicit StreamsReset(Tool& tool)
      : tool_(tool),
        o_(tool.options),
        out_(tool.out),
        group_(o_.get("application-id")),
        inputs_(comma_list(o_, "input-topics")),
        intermediate_(comma_list(o_, "intermediate-topics")),
        requests_(tool.session, std::chrono::seconds(10)) {}

  std::expected<int, ToolError> run() {
    if (!o_.has("dry-run")) {  // which has a text of its own
      const auto status = tool_.confirm("reset the offsets of '" + group_ + "' and delete its internal topics");
      if (status) return *status;
    }
    if (Done done = empty_group(); !done) return std::unexpected(done.error());
    auto topics = tool_.session.run(admin::list_topics);
    if (!topics) return std::unexpected(execution_exception(topics.error()));
    for (const auto& [name, info] : *topics) all_.push_back(name);
    kafka::scala_order(all_, java_hash);
    infos_ = std::move(*topics);
    if (o_.has("dry-run")) {
      out_.line("----Dry run displays the actions which will be performed when running Streams Reset Tool----");
    }
    const auto status = seek();
    if (!status) return status;
    if (Done done = delete_internal(); !done) return std::unexpected(done.error());
    return *status;
  }

 private:
  Done empty_group() {
    const auto described = requests_.describe({group_}).at(group_);
    if (!described) return std::unexpected(execution_exception(described.error()));
    if (described->members.empty()) return {};
    if (!o_.has("force")) {
      Names members;
      for (const GroupMember& m : described->members) {
        members.push_back(fmt::format(
            "(memberId={}, groupInstanceId={}, clientId={}, host={}, assignment=(topicPartitions={}))", m.id,
            m.instance_id.empty() ? "null" : m.instance_id, m.client_id, m.host, joined(m.assignment, ",")));
      }
      return std::unexpected(ToolError{
          "java.lang.IllegalStateException",
          "Consumer group '" + group_ + "' is still active and has following members: " + java_list(members) +
              ". Make sure to stop all running application instances before running the reset tool. You can use option "
              "'--force' to remove active members from the group."});
    }
    out_.line("Force deleting all active members in the group: " + group_);
    if (o_.has("dry-run")) return {};
    kafka::LeaveGroupRequest request;
    request.group_id = group_;
    for (const GroupMember& m : described->members) {
      auto& member = request.members.emplace_back();
      if (m.instance_id.empty()) {
        member.member_id = m.id;
      } else {
        member.group_instance_id = m.instance_id;
      }
    }
    const auto left = tool_.session.ask<kafka::LeaveGroupRequest, kafka::LeaveGroupResponse>(
        "removeMembersFromConsumerGroup", admin::Route::group(group_), 3, [request](int16_t) { return request; });
    if (!left) return std::unexpected(execution_exception(left.error()));
    for (const auto& member : left->body.members) {
      if (member.error_code != kafka::ErrorCode::kNone) {
        return std::unexpected(execution_exception(admin::AdminError::of(member.error_code)));
      }
    }
    return {};
  }

  // Names that no topic has are told and left out.
  Names existing(const Names& wanted, const char* title, const char* before_name) {
    Names found, missing;
    for (const std::string& name : wanted) (has_name(all_, name) ? found : missing).push_back(name);
    if (missing.empty()) return found;
    out_.line(title);
    for (const std::string& name : missing) out_.line(before_name + name);
    missing_ = true;
    return found;
  }

  std::expected<int, ToolError> seek() {
    if (inputs_.empty() && intermediate_.empty()) {
      out_.line("No input or intermediate topics specified. Skipping seek.");
      return 0;
    }
    if (!inputs_.empty()) out_.line("Reset-offsets for input topics " + java_list(inputs_));
    if (!intermediate_.empty()) out_.line("Seek-to-end for intermediate topics " + java_list(intermediate_));
    const Names inputs = existing(inputs_, "Following input topics are not found, skipping them", "Topic: ");
    Names ends = existing(intermediate_, "Following intermediate topics are not found, skipping them", "Topic:");
    std::erase_if(ends, [&](const std::string& name) { return has_name(inputs, name); });
    if (inputs.empty() && ends.empty()) return missing_ ? 1 : 0;
    const auto plan = plan_of(partitions_of(inputs), partitions_of(ends));
    if (!plan) {
      std::fputs("ERROR: Resetting offsets failed.\n", stderr);
      return std::unexpected(plan.error());
    }
    if (!o_.has("dry-run")) {
      if (Done done = commit_group_offsets(tool_.session, group_, *plan); !done) return std::unexpected(done.error());
    }
    out_.line("Done.");
    return missing_ ? 1 : 0;
  }

  std::vector<TopicPartition> partitions_of(const Names& topics) const {
    std::vector<TopicPartition> out;
    for (const std::string& name : topics) {
      for (const auto& [index, p] : infos_.at(name).partitions) out.push_back({name, index});
    }
    kafka::scala_order(out, kafka::partition_hash);
    return out;
  }

  std::expected<NewOffsets, ToolError> plan_of(const std::vector<TopicPartition>& inputs,
                                               const std::vector<TopicPartition>& ends) {
    NewOffsets all;
    if (!inputs.empty()) {
      out_.line("Following input topics offsets will be reset to (for consumer group " + group_ + ")");
      auto offsets = offsets_of(inputs);
      if (!offsets) return offsets;
      for (const auto& [tp, offset] : *offsets) {
        out_.line(fmt::format("Topic: {} Partition: {} Offset: {}", tp.topic, tp.partition, offset));
      }
      all = std::move(*offsets);
    }
    if (!ends.empty()) {
      out_.line("Following intermediate topics offsets will be reset to end (for consumer group " + group_ + ")");
      for (const TopicPartition& tp : ends) out_.line("Topic: " + tp.topic);
      auto offsets = offsets_at(ends, admin::offset_spec::kLatest);
      if (!offsets) return offsets;
      all.insert(all.end(), offsets->begin(), offsets->end());
    }
    return all;
  }

  std::expected<NewOffsets, ToolError> offsets_of(const std::vector<TopicPartition>& inputs) {
    if (o_.has("to-latest")) return offsets_at(inputs, admin::offset_spec::kLatest);
    if (o_.has("to-datetime") || o_.has("by-duration")) return offsets_since(inputs);
    NewOffsets wanted;
    if (o_.has("to-offset")) {
      for (const TopicPartition& tp : inputs) wanted.emplace_back(tp, o_.number("to-offset"));
    } else if (o_.has("shift-by")) {
      auto current = current_offsets(inputs);
      if (!current) return current;
      wanted = std::move(*current);
      for (auto& [tp, offset] : wanted) offset += o_.number("shift-by");
    } else if (o_.has("from-file")) {
      const auto text = read_user_file(o_.get("from-file"));
      if (!text) return std::unexpected(text.error());
      auto plan = read_reset_plan(*text, group_);
      if (!plan) return std::unexpected(plan.error());
      wanted = std::move((*plan)[group_]);
    } else {
      return offsets_at(inputs, admin::offset_spec::kEarliest);
    }
    return within_log(std::move(wanted));
  }

  // -1 where no record is so young.
  std::expected<NewOffsets, ToolError> offsets_at(const std::vector<TopicPartition>& partitions, int64_t time) {
    const auto found = tool_.session.run(admin::list_offsets, {partitions, time, infos_});
    NewOffsets out;
    for (const TopicPartition& tp : partitions) {
      const auto& offset = found.at(tp);
      if (!offset) return std::unexpected(ToolError(offset.error()));
      out.emplace_back(tp, *offset);
    }
    return out;
  }
  std::expected<NewOffsets, ToolError> offsets_since(const std::vector<TopicPartition>& partitions) {
    const auto time = reset_time(o_);
    if (!time) return std::unexpected(time.error());
    auto offsets = offsets_at(partitions, *time);
    const auto ends = offsets_at(partitions, admin::offset_spec::kLatest);
    if (!offsets || !ends) return !offsets ? offsets : ends;
    for (size_t i = 0; i < offsets->size(); ++i) {
      auto& [tp, offset] = (*offsets)[i];
      if (offset >= 0) continue;
      offset = (*ends)[i].second;
      out_.line(
          fmt::format("Partition {} from topic {} is empty, without a committed record. Falling back to latest "
                      "known offset.",
                      tp.partition, tp.topic));
    }
    return offsets;
  }
  // Committed ones, and the end where there is none.
  std::expected<NewOffsets, ToolError> current_offsets(const std::vector<TopicPartition>& partitions) {
    const auto committed = requests_.committed({group_}).at(group_);
    if (!committed) return std::unexpected(execution_exception(committed.error()));
    auto out = offsets_at(partitions, admin::offset_spec::kLatest);
    if (!out) return out;
    for (auto& [tp, offset] : *out) {
      const auto known = std::ranges::find(*committed, tp, &CommittedOffsets::value_type::first);
      if (known != committed->end()) offset = known->second;
    }
    return out;
  }
  // The original says so of the limits themselves, too.
  std::expected<NewOffsets, ToolError> within_log(NewOffsets wanted) {
    std::vector<TopicPartition> partitions;
    for (const auto& [tp, offset] : wanted) partitions.push_back(tp);
    const auto starts = offsets_at(partitions, admin::offset_spec::kEarliest),
               ends = offsets_at(partitions, admin::offset_spec::kLatest);
    if (!starts || !ends) return !starts ? starts : ends;
    for (size_t i = 0; i < wanted.size(); ++i) {
      int64_t& offset = wanted[i].second;
      const int64_t start = (*starts)[i].second, end = (*ends)[i].second;
      if (offset < end && offset > start) continue;
      const bool high = offset >= end;
      out_.line(fmt::format("New offset ({}) is {} offset. Value will be set to {}", offset,
                            high ? "higher than latest" : "lower than earliest", high ? end : start));
      offset = high ? end : start;
    }
    return wanted;
  }

  Done delete_internal() {
    Names internal;
    for (const std::string& name : all_) {
      if (!has_name(inputs_, name) && !has_name(intermediate_, name) && name.starts_with(group_ + "-") &&
          named_as_internal(name)) {
        internal.push_back(name);
      }
    }
    const Names chosen = comma_list(o_, "internal-topics");
    if (!std::ranges::all_of(chosen, [&](const std::string& name) { return has_name(internal, name); })) {
      return std::unexpected(illegal_argument(
          "Invalid topic specified in the --internal-topics option. Ensure that the topics specified are all internal "
          "topics. Do a dry run without the --internal-topics option to see the list of all internal topics that can "
          "be deleted."));
    }
    const Names& gone = chosen.empty() ? internal : chosen;
    out_.line((chosen.empty() ? "Deleting inferred internal topics " : "Deleting specified internal topics ") +
              java_list(gone));
    if (!o_.has("dry-run") && !gone.empty()) {
      const auto done = tool_.session.run(admin::delete_topics, gone);
      if (!done) return std::unexpected(execution_exception(done.error()));
    }
    out_.line("Done.");
    return {};
  }

  Tool& tool_;
  const Parsed& o_;
  Output& out_;
  std::string group_;
  Names inputs_, intermediate_, all_;
  std::map<std::string, client::TopicInfo> infos_;
  GroupRequests requests_;
  bool missing_ = false;
};

int print_reset_error(Output& out, const ToolError& error) {
  out.flush();
  std::fprintf(stderr, "ERROR: %s\n", error.to_string().c_str());
  print_stack_trace(error);
  return 1;
}

int reset_value_error(const UsageError& e) { return print_value_error(e, print_reset_error); }

int run_streams_reset(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  for (const char* used : kInputScenarios) {
    for (const char* other : kInputScenarios) {
      if (used == other) continue;
      if (const std::string problem = conflicting_option(parsed, used, {other}); !problem.empty()) {
        return usage_and_die(invocation, problem);
      }
    }
  }
  const char* servers = parsed.has("bootstrap-server") ? "bootstrap-server" : "bootstrap-servers";
  Parsed options = parsed;
  if (parsed.has("config-file")) options.values_["command-config"] = parsed.all("config-file");
  return run_caught_tool(
      invocation, options, parsed.has(servers) ? parsed.get(servers) : "localhost:9092",
      [](Tool& tool) { return StreamsReset(tool).run(); }, print_reset_error);
}

}  // namespace

const Command kStreamsApplicationResetCommand{
    .name = "streams-application-reset",
    .aliases = {"kafka-streams-application-reset", "kafka-streams-application-reset.sh", "kafka.tools.StreamsResetter",
                "org.apache.kafka.tools.StreamsResetter"},
    .summary = "Reset a Kafka Streams application",
    .synopsis = "--application-id ID [--input-topics A,B] [--intermediate-topics C] [--dry-run] ...",
    .description =
        "Sets the application's offsets of input topics to their beginning, or where the options say, those of "
        "intermediate topics to their end, and deletes its internal topics. The application must be stopped, and its "
        "local state deleted as well (KafkaStreams.cleanUp()).",
    .options = kStreamsResetOptions,
    .grammar = Grammar::kJoptUsage,
    .run = run_streams_reset,
    .value_error = reset_value_error,
    .examples = "kz streams-application-reset --application-id wordcount --input-topics lines --dry-run\n"};

}  // namespace kz::cmd
