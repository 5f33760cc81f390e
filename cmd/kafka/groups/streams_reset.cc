#include "cmd/kafka/groups/streams_reset.h"

#include <fmt/format.h>

#include <algorithm>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/common/user_json.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/kafka/groups/reset_plan.h"
#include "cmd/process/logging.h"
#include "cmd/tool/java_text.h"
#include "core/admin/offset_reset.h"
#include "core/admin/topics.h"
#include "core/kafka/storage_format/scala_order.h"
#include "core/text/java_regex.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "core/text/utf8.h"

namespace kz::cmd {
namespace {

using Names = std::vector<std::string>;

// The mutually exclusive reset targets for input topics, in the order in which Apache's tool reports conflicts.
constexpr const char* kInputScenarios[] = {"to-offset", "to-datetime", "by-duration", "to-earliest",
                                           "to-latest", "from-file",   "shift-by"};

constexpr Option kStreamsResetOptions[] = {
    {.name = "application-id",
     .kind = ArgKind::kString,
     .metavar = "String: id",
     .help = "The application.id of the application, which is also its group id.",
     .required = true},
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "String: server to connect to",
     .help = "Brokers to connect to, as a comma-separated list of host:port (default: localhost:9092)."},
    {.name = "bootstrap-servers",
     .kind = ArgKind::kString,
     .metavar = "String: urls",
     .help = "Former name of --bootstrap-server.",
     .deprecated = "--bootstrap-server"},
    {.name = "by-duration",
     .kind = ArgKind::kString,
     .help = "Reset input topics to the first record that is at most this old. Format: PnDTnHnMnS.",
     .unit = Unit::kIsoDuration},
    {.name = "config-file",
     .kind = ArgKind::kString,
     .metavar = "String: file name",
     .help = "Properties file with admin client settings, such as TLS and SASL.",
     .also = "command-config"},
    {.name = "dry-run", .help = "Show what would be done without changing anything."},
    {.name = "execute", .help = "Ignored; accepted for compatibility with Kafka 2.", .deprecated = "nothing"},
    {.name = "force", .help = "Remove members that are still in the group. Stop the application first."},
    {.name = "from-file",
     .kind = ArgKind::kString,
     .help = "Reset to the offsets in this CSV file: TOPIC,PARTITION,OFFSET."},
    {.name = "input-topics",
     .kind = ArgKind::kString,
     .metavar = "String: list",
     .help = "Comma-separated input topics. They are reset to the earliest offset unless another target is given.",
     .repeatable = true},
    {.name = "intermediate-topics",
     .kind = ArgKind::kString,
     .metavar = "String: list",
     .help = "Comma-separated topics that the application both writes and reads. They are reset to the log end offset.",
     .repeatable = true},
    {.name = "internal-topics",
     .kind = ArgKind::kString,
     .metavar = "String: list",
     .help = "Delete only these internal topics instead of all. --dry-run lists the candidates.",
     .repeatable = true},
    {.name = "shift-by",
     .kind = ArgKind::kLong,
     .metavar = "Long: number-of-offsets",
     .help =
         "Add this number to the offsets of input topics. A positive number skips records; a negative number rewinds."},
    {.name = "to-datetime",
     .kind = ArgKind::kString,
     .help = "Reset input topics to the first record at or after this time. Format: YYYY-MM-DDTHH:mm:SS.sss."},
    {.name = "to-earliest", .help = "Reset input topics to the log start offset (the default)."},
    {.name = "to-latest", .help = "Reset input topics to the log end offset, which skips all unconsumed records."},
    {.name = "to-offset", .kind = ArgKind::kLong, .help = "Reset input topics to this offset."},
    kYesOption,
    {.name = "zookeeper",
     .kind = ArgKind::kOptional,
     .help = "Ignored; accepted for compatibility with Kafka 2.",
     .deprecated = "--bootstrap-server"},
};

Names listed_names(const Parsed& options, const char* name) {
  Names out;
  for (const std::string& text : options.all(name)) {
    for (std::string& item : java_split(text)) out.push_back(std::move(item));
  }
  return out;
}
bool has_name(const Names& names, const std::string& name) { return std::ranges::find(names, name) != names.end(); }
// Like java.util.List.toString().
std::string java_list(const Names& names) { return "[" + join(names, ", ") + "]"; }

// Whether the name matches one of the patterns that Kafka Streams uses for internal topics.
bool named_as_internal(const std::string& topic) {
  static const JavaRegex kJoin =
      *JavaRegex::compile(".+-KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\\d+-topic");
  for (const char* end :
       {"-changelog", "-repartition", "-subscription-registration-topic", "-subscription-response-topic"}) {
    if (topic.ends_with(end)) return true;
  }
  return kJoin.matches(topic);
}

// The application loses its state, so no input partition may keep its old offset by accident.
Done check_listed_inputs(const admin::GroupOffsets& listed, const std::vector<TopicPartition>& inputs) {
  std::set<TopicPartition> missing(inputs.begin(), inputs.end());
  for (const auto& [tp, offset] : listed) {
    if (missing.erase(tp) == 0)
      return std::unexpected(
          illegal_argument("The reset plan lists " + tp.text() + ", which is not in an input topic"));
  }
  if (missing.empty()) return {};
  return std::unexpected(illegal_argument("The reset plan has no offset for " + missing.begin()->text()));
}

// Apache's tool finds the offsets with a consumer that has the properties of --config-file.
std::string consumer_property(ClientConfig config, const std::string& key, const char* fallback) {
  config.set_default(key, fallback);
  return std::string(trim(config.take(key)));
}

// Apache's tool shifts a partition without a committed offset from where auto.offset.reset puts its consumer. With any
// value but "latest", such a partition is an error here, because the log end would skip all of its records.
admin::ResetTarget::Kind shift_kind(const ClientConfig& config) {
  using Kind = admin::ResetTarget::Kind;
  return consumer_property(config, "auto.offset.reset", "latest") == "latest" ? Kind::kShiftOrFromEnd : Kind::kShift;
}

class StreamsReset {
 public:
  explicit StreamsReset(Tool& tool)
      : tool_(tool),
        options_(tool.options),
        out_(tool.out),
        group_(options_.get("application-id")),
        inputs_(listed_names(options_, "input-topics")),
        intermediate_(listed_names(options_, "intermediate-topics")) {}

  std::expected<int, ToolError> run() {
    if (!options_.has("dry-run")) {  // a dry run prints Apache's text instead
      const auto status = tool_.confirm("reset the offsets of '" + group_ + "' and delete its internal topics");
      if (status) return *status;
    }
    KZ_RETURN_IF_ERROR(ensure_group_empty());
    KZ_TRY(auto topics, or_execution_exception(tool_.session.run(admin::list_topics)));
    for (const auto& [name, info] : topics) all_topics_.push_back(name);
    kafka::scala_order(all_topics_, java_hash);
    metadata_ = std::move(topics);
    if (options_.has("dry-run")) {
      out_.line("----Dry run displays the actions which will be performed when running Streams Reset Tool----");
    }
    KZ_TRY(const auto status, seek());
    KZ_RETURN_IF_ERROR(delete_internal());
    return status;
  }

 private:
  Done ensure_group_empty() {
    KZ_TRY(const auto described,
           or_execution_exception(tool_.session.run(admin::describe_groups, admin::group_set({group_})).at(group_)));
    if (described.members.empty()) return {};
    if (!options_.has("force")) {
      Names members;
      for (const admin::GroupMember& m : described.members) {
        members.push_back(fmt::format(
            "(memberId={}, groupInstanceId={}, clientId={}, host={}, assignment=(topicPartitions={}), "
            "targetAssignment=Optional.empty)",
            m.id, m.instance_id.empty() ? "null" : m.instance_id, m.client_id, m.host, join(m.assignment, ",")));
      }
      return std::unexpected(ToolError{
          "java.lang.IllegalStateException",
          "Consumer group '" + group_ + "' is still active and has following members: " + java_list(members) +
              ". Make sure to stop all running application instances before running the reset tool. You can use option "
              "'--force' to remove active members from the group."});
    }
    out_.line("Force deleting all active members in the group: " + group_);
    if (options_.has("dry-run")) return {};
    KZ_RETURN_IF_ERROR(
        or_execution_exception(tool_.session.run(admin::remove_group_members, group_, described.members)));
    return {};
  }

  // Returns the topics that exist, and prints the others under `title`.
  Names existing(const Names& wanted, const char* title, const char* prefix) {
    Names found, missing;
    for (const std::string& name : wanted) (has_name(all_topics_, name) ? found : missing).push_back(name);
    if (missing.empty()) return found;
    out_.line(title);
    for (const std::string& name : missing) out_.line(prefix + name);
    topic_missing_ = true;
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
    if (inputs.empty() && ends.empty()) return topic_missing_ ? 1 : 0;
    const auto plan = plan_offsets(partitions_of(inputs), partitions_of(ends));
    if (!plan) {
      std::fputs("ERROR: Resetting offsets failed.\n", stderr);
      return std::unexpected(plan.error());
    }
    if (!options_.has("dry-run")) {
      KZ_RETURN_IF_ERROR(or_execution_exception(tool_.session.run(admin::commit_offsets, group_, *plan)));
    }
    out_.line("Done.");
    return topic_missing_ ? 1 : 0;
  }

  std::vector<TopicPartition> partitions_of(const Names& topics) const {
    std::vector<TopicPartition> out;
    for (const std::string& name : topics) {
      for (const auto& [index, p] : metadata_.at(name).partitions) out.push_back({name, index});
    }
    kafka::scala_order(out, kafka::partition_hash);
    return out;
  }

  std::expected<admin::GroupOffsets, ToolError> plan_offsets(const std::vector<TopicPartition>& inputs,
                                                             const std::vector<TopicPartition>& ends) {
    admin::GroupOffsets all;
    if (!inputs.empty()) {
      out_.line("Following input topics offsets will be reset to (for consumer group " + group_ + ")");
      KZ_TRY(auto target, input_target(inputs));
      KZ_TRY(auto offsets, resolve(inputs, std::move(target)));
      for (const auto& [tp, offset] : offsets) {
        out_.line(fmt::format("Topic: {} Partition: {} Offset: {}", tp.topic, tp.partition, offset));
      }
      all = std::move(offsets);
    }
    if (!ends.empty()) {
      out_.line("Following intermediate topics offsets will be reset to end (for consumer group " + group_ + ")");
      for (const TopicPartition& tp : ends) out_.line("Topic: " + tp.topic);
      KZ_TRY(auto offsets, resolve(ends, {admin::ResetTarget::Kind::kLatest}));
      all.insert(all.end(), offsets.begin(), offsets.end());
    }
    return all;
  }

  std::expected<admin::ResetTarget, ToolError> input_target(const std::vector<TopicPartition>& inputs) const {
    using Kind = admin::ResetTarget::Kind;
    if (options_.has("to-latest")) return admin::ResetTarget{Kind::kLatest};
    if (options_.has("to-offset")) return admin::ResetTarget{Kind::kOffset, options_.number("to-offset")};
    if (options_.has("shift-by"))
      return admin::ResetTarget{shift_kind(tool_.session.config()), options_.number("shift-by")};
    if (options_.has("to-datetime") || options_.has("by-duration")) {
      KZ_TRY(const int64_t timestamp, reset_time(options_));
      return admin::ResetTarget{Kind::kTimestamp, timestamp};
    }
    if (!options_.has("from-file")) return admin::ResetTarget{Kind::kEarliest};
    KZ_TRY(const auto text, read_user_file(options_.get("from-file")));
    KZ_TRY(auto listed, read_reset_plan(text, group_));
    KZ_RETURN_IF_ERROR(check_listed_inputs(listed[group_], inputs));
    return admin::ResetTarget{Kind::kListed, 0, std::move(listed)};
  }

  // Computes the new offsets and prints a notice for each one that was adjusted.
  std::expected<admin::GroupOffsets, ToolError> resolve(const std::vector<TopicPartition>& partitions,
                                                        admin::ResetTarget target) {
    const std::string isolation = consumer_property(tool_.session.config(), "isolation.level", "read_uncommitted");
    if (isolation != "read_committed" && isolation != "read_uncommitted") {
      return std::unexpected(config_exception("Invalid value " + isolation +
                                              " for configuration isolation.level: String must be one of: "
                                              "read_committed, read_uncommitted"));
    }
    KZ_TRY(auto reset, tool_.session.run(admin::resolve_offsets, {.group = group_,
                                                                  .partitions = partitions,
                                                                  .target = std::move(target),
                                                                  .metadata = metadata_,
                                                                  .read_committed = isolation == "read_committed"}));
    for (const TopicPartition& tp : reset.without_record) {
      out_.line(
          fmt::format("Partition {} from topic {} is empty, without a committed record. Falling back to latest "
                      "known offset.",
                      tp.partition, tp.topic));
    }
    // Apache's tool also prints this for an offset that equals the limit.
    for (const admin::ClampedOffset& c : reset.clamped) {
      out_.line(fmt::format("New offset ({}) is {} offset. Value will be set to {}", c.requested,
                            c.at_end ? "higher than latest" : "lower than earliest", c.limit));
    }
    return std::move(reset.offsets);
  }

  Done delete_internal() {
    Names internal;
    for (const std::string& name : all_topics_) {
      if (!has_name(inputs_, name) && !has_name(intermediate_, name) && name.starts_with(group_ + "-") &&
          named_as_internal(name)) {
        internal.push_back(name);
      }
    }
    const Names chosen = listed_names(options_, "internal-topics");
    if (!std::ranges::all_of(chosen, [&](const std::string& name) { return has_name(internal, name); })) {
      return std::unexpected(illegal_argument(
          "Invalid topic specified in the --internal-topics option. Ensure that the topics specified are all internal "
          "topics. Do a dry run without the --internal-topics option to see the list of all internal topics that can "
          "be deleted."));
    }
    const Names& to_delete = chosen.empty() ? internal : chosen;
    out_.line((chosen.empty() ? "Deleting inferred internal topics " : "Deleting specified internal topics ") +
              java_list(to_delete));
    if (!options_.has("dry-run") && !to_delete.empty()) {
      KZ_RETURN_IF_ERROR(or_execution_exception(tool_.session.run(admin::delete_topics, to_delete)));
    }
    out_.line("Done.");
    return {};
  }

  Tool& tool_;
  const Parsed& options_;
  Output& out_;
  std::string group_;
  Names inputs_, intermediate_, all_topics_;
  std::map<std::string, client::TopicInfo> metadata_;
  bool topic_missing_ = false;
};

int print_reset_error(Output& out, const ToolError& error) {
  out.flush();
  std::fprintf(stderr, "ERROR: %s\n", error.to_string().c_str());
  print_stack_trace(error);
  return 1;
}

int reset_value_error(const UsageError& e) { return print_value_error(e, print_reset_error); }

// Apache's tool goes to localhost:9092 also if --config-file or --zookeeper names another cluster.
Fallible<std::string> reset_servers(const Parsed& parsed) {
  for (const char* option : {"bootstrap-server", "bootstrap-servers"}) {
    if (parsed.has(option)) return parsed.get(option);
  }
  ClientConfig file(ClientKind::kAdmin);  // run_caught_tool() reports a file that cannot be read
  if (parsed.has("config-file") && file.load(parsed.get("config-file")) && file.has("bootstrap.servers")) {
    return file.text("bootstrap.servers");
  }
  if (parsed.has("zookeeper")) return failure("This tool cannot use ZooKeeper's address; specify --bootstrap-server");
  return "localhost:9092";
}

int run_streams_reset(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  OptionRules rules(parsed);
  for (const char* used : kInputScenarios) {
    for (const char* other : kInputScenarios) rules.exclude(used, {other});
  }
  if (!rules.ok()) return usage_and_die(invocation, rules.problem());
  const auto servers = reset_servers(parsed);
  if (!servers) return usage_and_die(invocation, servers.error().text());
  Parsed options = parsed;
  if (parsed.has("config-file")) options.values_["command-config"] = parsed.all("config-file");
  return run_caught_tool(
      invocation, options, *servers, [](Tool& tool) { return StreamsReset(tool).run(); }, print_reset_error);
}

}  // namespace

const Command kStreamsApplicationResetCommand{
    .name = "streams-application-reset",
    .aliases = {"kafka-streams-application-reset", "kafka-streams-application-reset.sh", "kafka.tools.StreamsResetter",
                "org.apache.kafka.tools.StreamsResetter"},
    .summary = "Reset a Kafka Streams application",
    .synopsis = "--application-id ID [--input-topics A,B] [--intermediate-topics C] [--dry-run] ...",
    .description =
        "Resets the application's offsets and deletes its internal topics. Input topics are reset to the earliest "
        "offset or to the given target, and intermediate topics to the log end offset. Stop the application first, and "
        "also delete its local state (KafkaStreams.cleanUp()).",
    .options = kStreamsResetOptions,
    .grammar = Grammar::kJoptUsage,
    .run = run_streams_reset,
    .value_error = reset_value_error,
    .examples = "kz streams-application-reset --application-id wordcount --input-topics lines --dry-run\n"};

}  // namespace kz::cmd
