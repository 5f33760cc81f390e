#include "cmd/kafka/records/consume.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <string>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/left_out.h"
#include "cmd/kafka/common/time_argument.h"
#include "cmd/kafka/records/consume_group.h"
#include "cmd/kafka/records/record_printer.h"
#include "cmd/kafka_client/client_keys.h"
#include "cmd/kafka_client/grant_hint.h"
#include "cmd/process/end_signal.h"
#include "cmd/process/logging.h"
#include "cmd/process/wall_clock.h"
#include "cmd/tool/tool.h"
#include "core/admin/browse/record_scan.h"
#include "core/base/saturating_add.h"
#include "core/kafka/internal_topics.h"
#include "core/text/duration.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

constexpr size_t kConsumeBufferBytes = size_t{16} << 20;
constexpr size_t kConsumeBatchBytes = size_t{4} << 20;

constexpr Option kConsumeOptions[] = {
    kLocalServerOption,
    kCommandConfigOption,
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "TOPIC",
     .help = "The same as an argument TOPIC.",
     .repeatable = true,
     .short_name = 't'},
    {.name = "from-beginning", .help = "Start at the beginning. This is the default."},
    {.name = "tail",
     .kind = ArgKind::kLong,
     .metavar = "N",
     .help = "Start with the last N records of each topic. With a filter, start with the last N that match."},
    {.name = "since",
     .kind = ArgKind::kString,
     .metavar = "TIME",
     .help = "Only records from this time on: an age such as 90s, 1h30m or 2d, or a time such as 16:30, "
             "2024-05-01 16:30 or 2024-05-01T16:30Z. A time without a zone is local."},
    {.name = "until", .kind = ArgKind::kString, .metavar = "TIME", .help = "Only records from before this time."},
    {.name = "offset", .kind = ArgKind::kLong, .metavar = "OFFSET", .help = "Start each partition at this offset."},
    {.name = "until-offset",
     .kind = ArgKind::kLong,
     .metavar = "OFFSET",
     .help = "Stop each partition before this offset."},
    {.name = "partition",
     .kind = ArgKind::kString,
     .metavar = "N,...",
     .help = "Read only these partitions. May be repeated.",
     .repeatable = true,
     .short_name = 'p'},
    {.name = "key",
     .kind = ArgKind::kString,
     .metavar = "KEY",
     .help = "Only records with exactly this key.",
     .short_name = 'k'},
    {.name = "grep",
     .kind = ArgKind::kString,
     .metavar = "REGEX",
     .help = "Only records whose key, value or a header matches this regular expression (RE2 syntax). If repeated, "
             "all must match.",
     .repeatable = true},
    {.name = "fixed-strings", .help = "Treat --grep as plain text.", .short_name = 'F'},
    {.name = "ignore-case", .help = "Ignore case in --key and --grep.", .short_name = 'i'},
    {.name = "where",
     .kind = ArgKind::kString,
     .metavar = "CONDITION",
     .help = "Only records whose decoded or JSON value has such a field, as in 'customer.id = 7'. The operators are =, "
             "!=, <, <=, >, >= and ~ (contains). @key.NAME is a field of the key. If repeated, all must match.",
     .repeatable = true},
    {.name = "max-messages",
     .kind = ArgKind::kLong,
     .metavar = "N",
     .help = "Stop after N records.",
     .short_name = 'n'},
    {.name = "follow", .help = "Wait for new records instead of stopping at the end.", .short_name = 'f'},
    {.name = "group",
     .kind = ArgKind::kString,
     .metavar = "GROUP",
     .help = "Join this consumer group, start at its committed offsets, and commit what was read.",
     .short_name = 'g'},
    {.name = "isolation-level",
     .kind = ArgKind::kString,
     .metavar = "LEVEL",
     .help = "read_uncommitted also shows the records of aborted and open transactions.",
     .default_value = "read_committed",
     .choices = "read_committed|read_uncommitted"},
    {.name = "output",
     .kind = ArgKind::kString,
     .metavar = "FORMAT",
     .help = "text (the default on a terminal): time, partition@offset, key, value and headers. value (the default "
             "otherwise): each value and a newline. json and jsonl: complete records, not decoded.",
     .short_name = 'o',
     .choices = kRecordFormatNames},
    {.name = "format",
     .kind = ArgKind::kString,
     .metavar = "STRING",
     .help = "Print this for each record, such as '%k=%v\\n'. %t is the topic, %p the partition, %o the offset, %k the "
             "key, %v or %s the value, %h the headers, %T the timestamp in milliseconds, %d the time and %{FIELD} a "
             "field. %%, \\n, \\t and \\\\ are escapes."},
    {.name = "fields",
     .kind = ArgKind::kString,
     .metavar = "FIELD,...",
     .help = "Print these fields instead of the value, separated by tabs, such as id,customer.name."},
    {.name = "decode",
     .kind = ArgKind::kString,
     .metavar = "MODE",
     .help = "auto: show Avro, Protobuf and JSON Schema records in Confluent's wire format, and Kafka's internal "
             "topics, as JSON. protobuf: also show values without a schema by field number. none: keep the bytes.",
     .default_value = "auto",
     .choices = "auto|protobuf|none"},
    kSchemaRegistryOption,
    {.name = "value-schema",
     .kind = ArgKind::kString,
     .metavar = "SCHEMA",
     .help = "Decode every value with this schema: a .avsc, .proto or .json file, id:ID or subject:NAME[@VERSION]."},
    kValueMessageOption,
    {.name = "key-schema", .kind = ArgKind::kString, .metavar = "SCHEMA", .help = "Like --value-schema, for the keys."},
    kKeyMessageOption,
};

constexpr std::pair<const char*, const char*> kConsumeConflicts[] = {
    {"since", "offset"},         {"until", "until-offset"},    {"follow", "until"},  {"follow", "until-offset"},
    {"group", "tail"},           {"group", "since"},           {"group", "until"},   {"group", "offset"},
    {"group", "partition"},      {"group", "until-offset"},    {"format", "output"}, {"from-beginning", "tail"},
    {"from-beginning", "since"}, {"from-beginning", "offset"}, {"format", "fields"}};

struct ConsumeSettings {
  std::vector<std::string> topics{};
  admin::ScanOptions scan{};  // for each topic
  std::optional<int64_t> since_ms{};
  std::optional<int64_t> tail{};
  int64_t limit = INT64_MAX;
  ContentFilter content{};
  std::vector<schema::FieldPath> fields{};
};

std::optional<UsageError> check_decoding_options(const Parsed& parsed) {
  const bool exact = parsed.get("output").starts_with("json");
  const bool filtered = parsed.has("key") || parsed.has("grep") || parsed.has("where");
  const auto not_decoded = [&](const std::string& option) {
    return UsageError{
        fmt::format("--{} has no effect with -o {}, which prints the stored bytes", option, parsed.get("output")), "",
        "-o value prints each decoded value as one line of JSON"};
  };
  if (exact && parsed.has("fields")) return not_decoded("fields");
  if (exact && !filtered && parsed.get("decode") == "protobuf") return not_decoded("decode");
  for (const std::string name : {"schema-registry", "key-schema", "value-schema"}) {
    if (!parsed.has(name)) continue;
    if (parsed.get(name) == "latest" && parsed.words().size() + parsed.all("topic").size() > 1)
      return UsageError{"--" + name + " latest needs a single topic", "", "use subject:NAME for one schema for all"};
    if (parsed.get("decode") == "none") return UsageError{"--" + name + " cannot be combined with --decode none"};
    if (exact && !filtered) return not_decoded(name);
  }
  return check_message_options(parsed);
}

std::optional<UsageError> check_consume_options(const Parsed& parsed) {
  if (parsed.words().empty() && !parsed.has("topic")) return UsageError{"the topic is missing", "", kListTopicsHint};
  if (const auto valid = check_format_string(parsed.get("format")); !valid) {
    return UsageError{"invalid sequence '" + valid.error().text() + "' in --format"};
  }
  if (parsed.has("follow") &&
      std::ranges::any_of(parsed.words(), [](const auto& word) { return word.contains('%'); })) {
    return UsageError{"-f is --follow, and takes no format string", "", "use --format '%v\\n'"};
  }
  for (const auto& [a, b] : kConsumeConflicts) {
    if (parsed.has(a) && parsed.has(b)) return UsageError{fmt::format("--{} cannot be combined with --{}", a, b)};
  }
  for (const char* name : {"tail", "offset", "until-offset", "max-messages"}) {
    if (parsed.number(name) >= 0) continue;
    return UsageError{fmt::format("--{} must not be negative: {}", name, parsed.get(name)), "",
                      "--tail N starts N records before the end"};
  }
  if (parsed.has("group") && parsed.get("group").empty()) return UsageError{"--group must not be empty"};
  if (parsed.has("follow") && parsed.get("output") == "json") {
    return UsageError{"--follow cannot be combined with -o json, whose array would never end", "", "use -o jsonl"};
  }
  return check_decoding_options(parsed);
}

std::expected<std::optional<int64_t>, UsageError> time_option(const Parsed& parsed, const char* name) {
  if (!parsed.has(name)) return std::nullopt;
  if (const auto time_ms = parse_time_argument(parsed.get(name), wall_ms())) return time_ms;
  return std::unexpected(
      UsageError{fmt::format("invalid value '{}' for --{}", parsed.get(name), name), "",
                 "expected an age such as 90s, 1h30m or 2d, or a time such as 16:30 or '2024-05-01 16:30'"});
}

std::vector<admin::RecordCondition> filter_conditions(const Parsed& parsed) {
  using Field = admin::RecordCondition::Field;
  using Match = admin::RecordCondition::Match;
  const bool ignore_case = parsed.has("ignore-case");
  std::vector<admin::RecordCondition> conditions;
  if (parsed.has("key")) conditions.push_back({Field::kKey, Match::kEquals, parsed.get("key"), ignore_case});
  const Match match = parsed.has("fixed-strings") ? Match::kContains : Match::kRegex;
  for (const std::string& pattern : parsed.all("grep"))
    conditions.push_back({Field::kAny, match, pattern, ignore_case});
  return conditions;
}

// The scan sees only the stored bytes, so it must keep every record that may match after it has been decoded.
admin::RecordFilter filter_before_decoding(const Parsed& parsed, const std::vector<std::string>& topics,
                                           admin::TimeRange times) {
  const bool decodes_unmarked = parsed.has("key-schema") || parsed.has("value-schema") ||
                                parsed.get("decode") == "protobuf" ||
                                std::ranges::any_of(topics, kafka::is_internal_topic);
  std::vector<admin::RecordCondition> conditions;
  if (!decodes_unmarked)
    std::ranges::transform(filter_conditions(parsed), std::back_inserter(conditions), or_needs_decoding);
  // A wider condition may exceed a limit, or need UTF-8.
  return admin::RecordFilter::compile(std::move(conditions), times)
      .value_or(admin::RecordFilter::compile({}, times).value());
}

// Adds the filters and columns that need a decoded record.
std::optional<UsageError> plan_content(const Parsed& parsed, std::vector<admin::RecordCondition> conditions,
                                       ConsumeSettings& plan) {
  for (admin::RecordCondition& condition : conditions) {
    if (const auto added = plan.content.add(std::move(condition)); !added) return UsageError{added.error().message};
  }
  for (const std::string& text : parsed.all("where")) {
    auto condition = schema::FieldCondition::parse(text);
    if (!condition) return UsageError{"invalid value '" + text + "' for --where", "", condition.error().text()};
    plan.content.add(std::move(*condition));
  }
  if (!parsed.has("fields")) return std::nullopt;
  const std::vector<std::string> names = comma_list(parsed.get("fields"));
  for (const std::string& name : names.empty() ? std::vector<std::string>{""} : names) {
    auto path = schema::FieldPath::parse(name);
    if (!path) return UsageError{"invalid value '" + name + "' for --fields", "", path.error().text()};
    plan.fields.push_back(std::move(*path));
  }
  return std::nullopt;
}

std::expected<ConsumeSettings, UsageError> plan_consume(const Parsed& parsed) {
  if (auto error = check_consume_options(parsed)) return std::unexpected(std::move(*error));
  KZ_TRY(const auto since_ms, time_option(parsed, "since"));
  KZ_TRY(const auto until_ms, time_option(parsed, "until"));
  auto filter = admin::RecordFilter::compile(filter_conditions(parsed), {since_ms, until_ms});
  if (!filter) return std::unexpected(UsageError{filter.error().message, "", "-F searches for plain text"});

  ConsumeSettings plan;
  const bool decodes = parsed.get("decode") != "none";
  if (auto error =
          plan_content(parsed, decodes ? filter_conditions(parsed) : std::vector<admin::RecordCondition>(), plan)) {
    return std::unexpected(std::move(*error));
  }
  admin::ScanOptions& scan = plan.scan;
  for (const auto& names : {parsed.words(), parsed.all("topic")}) {
    for (const std::string& name : names) {
      if (std::ranges::count(plan.topics, name) == 0) plan.topics.push_back(name);
    }
  }
  for (const std::string& list : parsed.all("partition")) {
    const auto items = comma_list(list);
    for (const std::string& item : items.empty() ? std::vector{list} : items) {
      const auto partition = parse_java_integer<int32_t>(item);
      if (!partition)
        return std::unexpected(
            UsageError{"invalid value '" + list + "' for --partition", "", "expected numbers, such as 0 or 0,1"});
      scan.selection.partitions.push_back(*partition);
    }
  }
  plan.since_ms = since_ms;
  scan.skip_unavailable = true;
  scan.selection.read_committed = parsed.get("isolation-level") == "read_committed";
  scan.selection.filter =
      decodes ? filter_before_decoding(parsed, plan.topics, {since_ms, until_ms}) : std::move(*filter);
  if (since_ms) scan.start = admin::LogPosition::time(*since_ms);
  if (parsed.has("offset")) scan.start = admin::LogPosition::offset(parsed.number("offset"));
  if (parsed.has("until-offset")) scan.stop = admin::LogPosition::offset(parsed.number("until-offset"));
  scan.follow = parsed.has("follow");
  scan.buffer_bytes = kConsumeBufferBytes;
  if (parsed.has("tail")) plan.tail = parsed.number("tail");
  if (parsed.has("max-messages")) plan.limit = parsed.number("max-messages");
  return plan;
}

// An open scan does nothing between calls, so the tool's thread may inspect and destroy it. Returns more than `count`
// records if the decoder may reject some.
admin::AdminResult<std::vector<admin::Record>> next_records(Tool& tool, admin::RecordScan& scan,
                                                            const ContentDecoder& decoder, int64_t count) {
  const admin::RecordLimits limits{decoder.has_filter() ? SIZE_MAX : static_cast<size_t>(count), kConsumeBatchBytes};
  return tool.session.run([&](admin::Client&) { return scan.next(limits); });
}

// Narrows the options to their last `count` records. It finds them with a backward scan that keeps no record, so that
// the memory does not depend on `count`.
Done narrow_to_tail(Tool& tool, int64_t count, ContentDecoder& decoder, admin::ScanOptions& options,
                    LeftOut& left_out) {
  admin::ScanOptions backward = options;
  backward.direction = admin::Direction::kBackward;
  backward.follow = false;
  std::swap(backward.start, backward.stop);
  KZ_TRY(const auto scan, tool.session.run(admin::RecordScan::open, std::move(backward)));
  admin::OffsetsByPartition start;
  while (count > 0 && !scan->done() && !tool.out.reader_gone()) {
    KZ_TRY(auto records, next_records(tool, *scan, decoder, count));
    for (admin::Record& record : records) {
      if (count == 0) {
        start.emplace(record.partition, record.offset + 1);  // the newest record of its partition that is not needed
      } else if (decoder.has_filter()) {
        KZ_TRY(const auto selected, decoder.select(std::move(record)));
        if (selected) --count;
      } else {
        --count;
      }
    }
  }
  start.merge(scan->cursor().offsets);
  options.start = admin::LogPosition::at(start);
  if (!options.follow) options.stop = admin::LogPosition::at(scan->start_offsets());
  if (scan->left_out().empty() || options.follow) return {};
  left_out.report(tool, options.selection.topic, *scan);
  // A partition that returns meanwhile has no known tail.
  std::erase_if(start, [&](const auto& entry) { return scan->left_out().contains(entry.first); });
  if (!start.empty()) options.selection.partitions.clear();
  for (const auto& [partition, offset] : start) options.selection.partitions.push_back(partition);
  return {};
}

std::string empty_result_text(const ConsumeSettings& plan, const admin::ScanProgress& progress) {
  if (progress.records_scanned > 0) return fmt::format("none of the {} records matches", progress.records_scanned);
  if (plan.since_ms > wall_ms())
    return "--since is " + format_duration_ms(*plan.since_ms - wall_ms()) + " in the future";
  if (progress.offsets_total > 0) return "the range has only transaction markers and aborted or compacted records";
  const bool narrowed = plan.scan.start || plan.scan.stop || plan.tail;
  if (narrowed) return plan.tail > 0 ? "none matches" : "the selected times or offsets have none";
  return !plan.scan.selection.partitions.empty() ? "the partitions are empty"
         : plan.topics.size() > 1                ? "the topics are empty"
                                                 : "the topic is empty";
}

void print_open_transaction_hint() {
  hint("an open transaction holds back newer records; --isolation-level read_uncommitted shows them");
}

void print_scan_notices(const ConsumeSettings& plan, const admin::ScanProgress& progress, bool finished, bool empty) {
  if (!finished) return;
  if (!plan.scan.stop && progress.offsets_held > 0) {
    print_open_transaction_hint();
  } else if (empty && (isatty(STDOUT_FILENO) == 1 || plan.since_ms > wall_ms())) {
    fmt::print(stderr, "no records found: {}\n", empty_result_text(plan, progress));
  }
}

// A reader that continues at --offset must learn that the records there are gone. 0 stands for the beginning.
void report_deleted_start(Tool& tool, const ConsumeSettings& plan, const std::string& topic,
                          const admin::RecordScan& scan, LeftOut& left_out) {
  const admin::LogPosition start = plan.scan.start.value_or(admin::LogPosition());
  if (plan.tail || start.kind != admin::LogPosition::Kind::kOffset || start.value == 0) return;
  for (const auto& [partition, first] : scan.start_offsets()) {
    if (first <= start.value) continue;
    left_out.report(tool, fmt::format("offsets {} to {} of {}-{}", start.value, first - 1, topic, partition),
                    "they have been deleted");
  }
}

// Prints one topic after the other. While following, the topics take turns.
Done scan_and_print(Tool& tool, const ConsumeSettings& plan, ContentDecoder& decoder, RecordPrinter& printer,
                    LeftOut& left_out) {
  std::vector<std::unique_ptr<admin::RecordScan>> scans;
  for (const std::string& topic : plan.topics) {
    admin::ScanOptions options = plan.scan;
    options.selection.topic = topic;
    if (plan.tail) KZ_RETURN_IF_ERROR(narrow_to_tail(tool, *plan.tail, decoder, options, left_out));
    KZ_TRY(auto scan, tool.session.run(admin::RecordScan::open, std::move(options)));
    scans.push_back(std::move(scan));
    left_out.report(tool, topic, *scans.back());
    report_deleted_start(tool, plan, topic, *scans.back(), left_out);
  }
  // Most transactions end within a moment. An idle scan polls about five times per second.
  constexpr int64_t kHeldPollsBeforeHint = 10;
  std::vector<int64_t> held_polls(scans.size());
  size_t current = 0;
  while (current < scans.size() && printer.count() < plan.limit && !tool.out.reader_gone()) {
    admin::RecordScan& scan = *scans[current];
    if (scan.done()) {
      ++current;
      continue;
    }
    const admin::ScanProgress before = scan.progress();
    KZ_TRY(auto records, next_records(tool, scan, decoder, plan.limit - printer.count()));
    const admin::ScanProgress after = scan.progress();
    // At once, because only a signal ends --follow.
    if (const int64_t expired = after.offsets_expired - before.offsets_expired; expired > 0) {
      left_out.report(tool, "records of " + plan.topics[current],
                      fmt::format("retention deleted {} offsets before they were read", expired));
    }
    const bool held = plan.scan.follow && after.offsets_held > 0 && after.offsets_done == before.offsets_done;
    held_polls[current] = held ? held_polls[current] + 1 : 0;
    if (held_polls[current] == kHeldPollsBeforeHint) print_open_transaction_hint();
    for (admin::Record& record : records) {
      if (printer.count() < plan.limit) KZ_RETURN_IF_ERROR(printer.print_if_selected(decoder, std::move(record)));
    }
    tool.out.flush();
    left_out.report(tool, plan.topics[current], scan);
    if (plan.scan.follow) current = (current + 1) % scans.size();
  }
  admin::ScanProgress total;
  for (const auto& scan : scans) {
    const admin::ScanProgress progress = scan->progress();
    total.records_scanned += progress.records_scanned;
    total.offsets_total = saturating_add(total.offsets_total, progress.offsets_total);
    total.offsets_held += progress.offsets_held;
  }
  const bool finished = std::ranges::all_of(scans, [](const auto& scan) { return scan->done(); });
  print_scan_notices(plan, total, finished, printer.count() == 0 && !left_out.any());
  return {};
}

// Only a member of a group is a consumer in the sense of the client's properties.
void warn_of_consumer_properties(const ClientConfig& config) {
  std::string unused;
  for (const ClientKey& known : client_keys()) {
    if (!known.of(ClientKind::kAdmin) && config.has(std::string(known.key.name)))
      append_separated(unused, ", ", known.key.name);
  }
  if (!unused.empty()) hint("these properties have no effect here: " + unused + "; those of a consumer need --group");
}

int run_consume(const Invocation& invocation, const Parsed& parsed) {
  const auto plan = plan_consume(parsed);
  if (!plan) return report_usage_error(invocation, plan.error());
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);  // connection warnings would repeat the hint
  const auto steps = [&](Tool& tool) -> std::expected<int, ToolError> {
    RecordPrinter printer(tool.out, parsed.get("output"), plan->topics.size() > 1);
    if (parsed.has("format")) printer.use_format_string(parsed.get("format"));
    printer.use_fields(plan->fields);
    KZ_TRY(ContentDecoder decoder,
           ContentDecoder::open(tool, plan->topics.front(), plan->content, printer.shows_decoded()));
    LeftOut left_out;
    if (!parsed.has("group")) warn_of_consumer_properties(tool.session.config());
    Done done = parsed.has("group")
                    ? consume_in_group(tool, plan->topics, plan->scan, plan->limit, decoder, printer, left_out)
                    : scan_and_print(tool, *plan, decoder, printer, left_out);
    if (!done && done.error().is_caused_by(admin::AdminErrc::kAuthorization)) {
      done.error().hint =
          acl_hint(done.error().admin_error->kafka_error, with_each_topic({"--operation", "Read"}, plan->topics));
    }
    KZ_RETURN_IF_ERROR(done);
    printer.finish();
    return status_at_end(left_out.any() || decoder.has_left_out() ? 1 : 0);
  };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_uncaught);
}

}  // namespace

const Command kConsumeCommand{
    .name = "consume",
    .aliases = {},
    .summary = "Print, search or follow the records of a topic",
    .synopsis = "TOPIC... [--tail N] [--since TIME] [--grep REGEX] [--follow] [-o FORMAT]",
    .description =
        "Prints the records of each TOPIC from its beginning to its current end, merging the partitions by timestamp. "
        "It joins no consumer group without --group, and never creates the topic. With -o jsonl nothing is lost: text "
        "that is not UTF-8 becomes {\"base64\": ...}, and `kz produce --input jsonl` restores the records.\n\n"
        "Avro, Protobuf and JSON Schema records are shown as JSON, except with -o json and -o jsonl. Filters see that "
        "JSON. A record that cannot be decoded is shown as bytes, with the reason. If a filter or a field needs a "
        "schema that is unavailable, it stops before that record with status 1.\n\n"
        "If it must leave something out, it prints the rest, says what is missing and exits with status 1. That "
        "applies to an offline partition, to offsets that were deleted unread, and to records that --where cannot "
        "judge.",
    .options = kConsumeOptions,
    .grammar = Grammar::kPlain,
    .run = run_consume,
    .examples =
        "kz consume orders --tail 10\n"
        "kz consume orders --tail 0 --follow\n"
        "kz consume orders --since 1h --grep 'refund|cancel' -i\n"
        "kz consume orders --key alice --tail 1\n"
        "kz consume orders --where 'customer.id = 7' --fields id,total\n"
        "kz consume orders -p 2 --offset 1500 -n 1 -o jsonl\n"
        "kz consume orders refunds --format '%t %k=%v\\n'\n"};

}  // namespace kz::cmd
