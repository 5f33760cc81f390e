#include "cmd/kafka/partitions/delete_records.h"

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/leader_requests.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/process/logging.h"
#include "core/admin/records.h"
#include "core/admin/topics.h"
#include "core/kafka/message/delete_records.h"

namespace kz::cmd {
namespace {

using kafka::DeleteRecordsRequest;
using kafka::DeleteRecordsResponse;

constexpr Option kDeleteRecordsOptions[] = {
    kBootstrapServerOption,
    kCommandConfigOption,
    kDryRunOption,
    {.name = "offset-json-file",
     .kind = ArgKind::kString,
     .metavar = "String: Offset json file path",
     .help = "What to delete:\n{\"partitions\":\n  [{\"topic\": \"foo\", \"partition\": 1, \"offset\": 10}],\n "
             "\"version\":1\n}\nRecords before the offset go; -1 stands for all that is replicated."},
    kOutputOption,
    kYesOption,
};

// What the leaders would refuse.
Done verify_offsets(AdminSession& session, const std::vector<TopicPartition>& partitions,
                    const std::map<TopicPartition, int64_t>& offsets) {
  KZ_CHECK(session.run(admin::verify_partitions, partitions));
  for (const auto& [tp, end] : session.run(admin::list_offsets, {partitions, admin::offset_spec::kLatest})) {
    if (!end) return std::unexpected(end.error());
    const int64_t offset = offsets.at(tp);
    if (offset >= -1 && offset <= *end) continue;
    return std::unexpected(illegal_argument(
        "Offset " + std::to_string(offset) + " is outside of " + tp.text() + ", which ends at " + std::to_string(*end),
        "-1 stands for the end"));
  }
  return {};
}

std::expected<int, ToolError> delete_records(Tool& tool) {
  auto file =
      UserJson::read(tool.options.get("offset-json-file"), admin_operation("The input string is not a valid JSON"));
  if (!file) return std::unexpected(file.error());
  const auto offsets = parse_offset_file(*file);
  if (!offsets) return std::unexpected(offsets.error());
  std::string what;
  std::vector<TopicPartition> partitions;
  for (const auto& [tp, offset] : *offsets) {
    partitions.push_back(tp);
    what += (what.empty() ? "" : ", ") + tp.text() +
            (offset == -1 ? std::string(" (all)") : " (before " + std::to_string(offset) + ")");
  }
  if (tool.options.has("dry-run")) KZ_CHECK(verify_offsets(tool.session, partitions, *offsets));
  if (const auto status = tool.confirm("delete records of " + what)) return *status;
  const bool classic = tool.format == Format::kClassic;
  if (classic) tool.out.line("Executing records delete operation");
  tool.out.flush();
  const auto results = ask_leaders<int64_t, DeleteRecordsRequest, DeleteRecordsResponse>(
      tool.session, "deleteRecords", 0, std::move(partitions),
      [&](DeleteRecordsRequest& request, const TopicPartition& tp) {
        topic_entry(request.topics, tp.topic).partitions.push_back({tp.partition, offsets->at(tp)});
      },
      [](const DeleteRecordsResponse& response, const auto& tell) {
        for (const auto& t : response.topics) {
          for (const auto& p : t.partitions) tell({t.name, p.partition_index}, p.error_code, p.low_watermark);
        }
      });
  if (classic) tool.out.line("Records delete operation completed:");
  static constexpr Column kColumns[] = {{"topic"}, {"partition"}, {"low_watermark"}, {"error"}};
  Rows rows(tool.format, kColumns);
  bool failed = false;
  for (const auto& [tp, low] : results) {
    failed = failed || !low;
    const std::string error = low ? "" : ToolError(low.error()).to_string();
    if (classic) {
      tool.out.line("partition: " + tp.text() +
                    (low ? "\tlow_watermark: " + std::to_string(*low) : "\terror: " + error));
    } else {
      rows.add(tp.topic, tp.partition, low ? boost::json::value(*low) : boost::json::value(),
               low ? boost::json::value() : boost::json::value(error));
    }
  }
  if (!classic) rows.print(tool.out);
  return failed && tool.strict() ? 1 : 0;
}

int run_delete_records(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty()) {
    return usage_and_die(invocation,
                         "This tool helps to delete records of the given partitions down to the specified offset.");
  }
  if (auto missing = missing_argument(parsed, {"bootstrap-server", "offset-json-file"}); !missing.empty()) {
    return usage_and_die(invocation, missing);
  }
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), delete_records, print_uncaught);
}

}  // namespace

std::expected<std::map<TopicPartition, int64_t>, ToolError> parse_offset_file(const UserJson& file) {
  const auto root = file.root();
  const auto version = root.maybe("version");
  const int32_t number = version ? version->int32() : 1;
  const auto partitions = root.maybe("partitions");
  std::vector<TopicPartition> named;
  std::map<TopicPartition, int64_t> offsets;
  if (!file.error() && number != 1) {
    return std::unexpected(admin_operation("Not supported version field value " + std::to_string(number)));
  }
  if (!file.error() && !partitions) {
    return std::unexpected(admin_operation("Missing partitions field"));
  }
  if (partitions) {
    for (const auto& p : partitions->items()) {
      TopicPartition tp{p.field("topic").text(), p.field("partition").int32()};
      offsets[tp] = p.field("offset").int64();
      named.push_back(std::move(tp));
    }
  }
  if (file.error()) return std::unexpected(*file.error());
  if (const auto twice = duplicates(std::move(named)); !twice.empty()) {
    return std::unexpected(
        admin_command_failed("Offset json file contains duplicate topic partitions: " + joined(twice, ",")));
  }
  return offsets;
}

const Command kDeleteRecordsCommand{
    .name = "delete-records",
    .aliases = {"kafka-delete-records", "kafka-delete-records.sh", "kafka.admin.DeleteRecordsCommand",
                "org.apache.kafka.tools.DeleteRecordsCommand"},
    .summary = "Delete records before an offset",
    .synopsis = "--bootstrap-server HOSTS --offset-json-file FILE",
    .description =
        "Moves the start of each partition's log up to the offset in the file, as Apache's "
        "kafka-delete-records.sh does. What a partition refuses is said in its line; by that name the status is "
        "0 then too, as there.",
    .options = kDeleteRecordsOptions,
    .grammar = Grammar::kJoptUncaught,
    .run = run_delete_records,
    .examples = "kz delete-records --offset-json-file offsets.json\n"};

}  // namespace kz::cmd
