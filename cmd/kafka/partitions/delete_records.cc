#include "cmd/kafka/partitions/delete_records.h"

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/process/logging.h"
#include "cmd/tool/java_text.h"
#include "core/admin/records.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

constexpr Option kDeleteRecordsOptions[] = {
    kBootstrapServerOption,
    kCommandConfigOption,
    kDryRunOption,
    {.name = "offset-json-file",
     .kind = ArgKind::kString,
     .metavar = "String: Offset json file path",
     .help = "JSON file with an offset for each partition:\n{\"partitions\":\n  [{\"topic\": \"foo\", \"partition\": "
             "1, \"offset\": 10}],\n "
             "\"version\":1\n}\nAll records before the offset are deleted. An offset of -1 means the high watermark."},
    kOutputOption,
    kYesOption,
};

Done validate_offsets(AdminSession& session, const admin::DeleteRecordsOffsets& offsets) {
  const auto valid = session.run(admin::validate_delete_records, offsets);
  if (valid) return {};
  if (valid.error().code != admin::AdminErrc::kInvalidArgument) return std::unexpected(valid.error());
  return std::unexpected(illegal_argument(valid.error().message, "use -1 to delete all records"));
}

// Keeps the records that arrive while the question is open.
Done resolve_high_watermarks(AdminSession& session, admin::DeleteRecordsOffsets& offsets) {
  admin::ListOffsetsOptions latest;
  for (const auto& [tp, offset] : offsets) {
    if (offset == -1) latest.partitions.push_back(tp);
  }
  for (const auto& [tp, end] : session.run(admin::list_offsets, std::move(latest))) {
    if (!end) return std::unexpected(end.error());
    offsets[tp] = *end;
  }
  return {};
}

std::expected<int, ToolError> delete_records_steps(Tool& tool) {
  KZ_TRY(auto file,
         UserJson::read(tool.options.get("offset-json-file"), admin_operation("The input string is not a valid JSON")));
  KZ_TRY(auto offsets, parse_offset_file(file));
  if (tool.asks()) KZ_RETURN_IF_ERROR(resolve_high_watermarks(tool.session, offsets));
  std::vector<std::string> topics;
  std::string summary;
  for (const auto& [tp, offset] : offsets) {
    topics.push_back(tp.topic);
    append_separated(summary, ", ",
                     tp.text() + (offset == -1 ? std::string(" (all)") : " (before " + std::to_string(offset) + ")"));
  }
  if (tool.options.has("dry-run")) KZ_RETURN_IF_ERROR(validate_offsets(tool.session, offsets));
  const auto topic_ids = [&] { return tool.topic_ids(topics); };
  if (const auto status = tool.confirm_unchanged("delete records of " + summary, topic_ids)) return *status;
  const bool classic = tool.format == Format::kClassic;
  if (classic) tool.out.line("Executing records delete operation");
  tool.out.flush();
  const auto results = tool.session.run(admin::delete_records, std::move(offsets));
  if (classic) tool.out.line("Records delete operation completed:");
  static constexpr Column kColumns[] = {{"topic"}, {"partition"}, {"low_watermark"}, {"error"}};
  Rows rows(tool.format, kColumns);
  bool failed = false;
  for (const auto& [tp, low] : results) {
    failed = failed || !low;
    const std::string error = low ? "" : tool.item_error(low.error());
    if (!low && low.error().kafka_error == kafka::ErrorCode::kPolicyViolation && tool.invocation.by_own_name())
      tool.hint_once(admin::compacted_topic_text(tp.topic));
    if (classic) {
      tool.out.line("partition: " + tp.text() +
                    (low ? "\tlow_watermark: " + std::to_string(*low) : "\terror: " + error));
    } else if (low) {
      rows.add(tp.topic, tp.partition, *low, nullptr);
    } else {
      rows.add(tp.topic, tp.partition, nullptr, error);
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
  const OptionRules rules = OptionRules(parsed).require({"bootstrap-server", "offset-json-file"});
  if (!rules.ok()) return usage_and_die(invocation, rules.problem());
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), delete_records_steps, print_caught);
}

}  // namespace

std::expected<std::map<TopicPartition, int64_t>, ToolError> parse_offset_file(const UserJson& file) {
  KZ_RETURN_IF_ERROR(file.check_version());
  const auto partitions = file.root().maybe("partitions");
  if (!partitions) return std::unexpected(admin_operation("Missing partitions field"));
  std::vector<TopicPartition> named;
  std::map<TopicPartition, int64_t> offsets;
  for (const auto& p : partitions->items()) {
    TopicPartition tp{p.field("topic").text(), p.field("partition").int32()};
    offsets[tp] = p.field("offset").int64();
    named.push_back(std::move(tp));
  }
  if (file.error()) return std::unexpected(*file.error());
  if (const auto repeated = duplicates(std::move(named)); !repeated.empty()) {
    return std::unexpected(
        admin_command_failed("Offset json file contains duplicate topic partitions: " + join(repeated, ",")));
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
        "Advances the log start offset of each partition to the offset in the file. Errors are printed per partition. "
        "Compatible with kafka-delete-records.sh; under that name the exit status is 0 even if a partition fails.",
    .options = kDeleteRecordsOptions,
    .grammar = Grammar::kJoptCaught,
    .run = run_delete_records,
    .examples = "kz delete-records --offset-json-file offsets.json\n"};

}  // namespace kz::cmd
