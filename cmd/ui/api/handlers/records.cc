#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "cmd/schemas/record_schemas.h"
#include "cmd/ui/api/common/record_work.h"
#include "cmd/ui/api/handlers/handlers.h"
#include "core/admin/browse/produce_records.h"
#include "core/admin/browse/record_page.h"
#include "core/admin/import_checks.h"
#include "core/base/saturating_add.h"
#include "core/text/join.h"

namespace kz::cmd::ui {
namespace {

constexpr size_t kProducedRecordsMax = 100;
constexpr admin::RecordLimits kEventLimits{200, 256 << 10};
constexpr size_t kTailBufferBytes = 256 << 10;     // small, because many tails may be open and stalled
constexpr int64_t kPageSearchOffsetsMax = 10'000;  // behind the time at which a page ends
constexpr Duration kProgressInterval = ms(200);
constexpr Duration kTailInterval = ms(100);  // limits the events of a tail to what a page can show

ContentFilter read_filter(Input& query) {
  using Condition = admin::RecordCondition;
  const auto match =
      static_cast<Condition::Match>(query.maybe_choice("match", {"contains", "equals", "regex"}).value_or(0));
  const bool ignore_case = query.flag("ignore_case");
  ContentFilter filter;
  for (const auto& [name, field] :
       {std::pair("q", Condition::Field::kAny), std::pair("key", Condition::Field::kKey),
        std::pair("value", Condition::Field::kValue), std::pair("header", Condition::Field::kHeader)}) {
    auto text = query.maybe_data(name);
    if (!text) continue;
    if (const auto added = filter.add({field, match, std::move(*text), ignore_case}); !added)
      query.require(false,
                    "The filter is invalid:", added.error().message + " " + added.error().details().pattern_problem);
  }
  if (const auto text = query.maybe_text("where")) {
    auto condition = schema::FieldCondition::parse(*text);
    query.require(condition.has_value(), "The condition is invalid:", condition ? "" : condition.error().text());
    if (condition) filter.add(std::move(*condition));
  }
  return filter;
}

admin::RecordSelection read_selection(Call& call, RecordWork& work) {
  work.read_decoding();
  admin::RecordSelection selection = work.select(read_filter(call.query));
  selection.partitions = call.query.ids("partitions");
  selection.read_committed =
      call.query.maybe_choice("isolation", {"read_committed", "read_uncommitted"}).value_or(0) == 0;
  return selection;
}

std::optional<admin::Cursor> read_cursor(Input& query) {
  const auto text = query.maybe_text("cursor");
  if (!text) return std::nullopt;
  const auto cursor = admin::Cursor::parse(*text);
  query.require(cursor.has_value(), "cursor", "must come from an earlier response");
  return cursor.value_or(admin::Cursor());
}

admin::PageOptions read_position(Call& call, RecordWork& work) {
  admin::PageOptions options{read_selection(call, work)};
  const bool newest_first = call.query.maybe_choice("order", {"newest", "oldest"}).value_or(0) == 0;
  options.order = newest_first ? admin::Direction::kBackward : admin::Direction::kForward;
  const int64_t inclusive = newest_first ? 1 : 0;
  const auto offset = call.query.maybe_integer("from_offset", 0), time = call.query.maybe_integer("from_time", 0);
  call.query.require(!offset || !time, "from_offset", "and from_time exclude each other");
  if (offset) options.start = admin::LogPosition::offset(saturating_add(*offset, inclusive));
  if (time) options.start = admin::LogPosition::time(saturating_add(*time, inclusive));
  options.cursor = read_cursor(call.query);
  return options;
}

bool starts_at_time(const admin::PageOptions& page) {
  return page.start && page.start->kind == admin::LogPosition::Kind::kTime;
}

// Timestamps can have any order, so no offset separates the records before a time from the others. A backward scan must
// start at the end of the log.
void filter_by_start_time(admin::PageOptions& page) {
  const bool backward = page.order == admin::Direction::kBackward;
  admin::TimeRange times;
  (backward ? times.until_ms : times.since_ms) = page.start->value;
  page.selection.filter = admin::RecordFilter::compile({}, times).value();
  if (backward) page.start.reset();
}

admin::ScanOptions read_scan(Call& call, RecordWork& work) {
  admin::PageOptions page = read_position(call, work);
  if (starts_at_time(page) && (!page.cursor || page.cursor->direction == page.order)) filter_by_start_time(page);
  if (page.cursor)
    return {std::move(page.selection), page.cursor->direction, admin::LogPosition::at(page.cursor->offsets)};
  return {std::move(page.selection), page.order, std::move(page.start)};
}

void need_read(Call& call) { call.needs(kafka::AclOperation::kRead, kafka::ResourceType::kTopic, call.topic); }

Task<ApiResult<std::unique_ptr<admin::RecordScan>>> open_scan(Call& call, admin::ScanOptions options) {
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  need_read(call);  // Read implies Describe
  co_return co_await admin::RecordScan::open(call.client(), std::move(options));
}

admin::RecordLimits next_limits(int64_t remaining) {
  return {std::min(kEventLimits.records, static_cast<size_t>(remaining)), kEventLimits.bytes};
}

json::value scan_event(const admin::RecordScan& scan, const RecordWork& work, const char* key, json::value value) {
  json::object event;
  event[key] = std::move(value);
  event["cursor"] = scan.cursor().text();
  event["progress"] = json::value_from(work.with_notes(scan.progress()));
  return event;
}

// Returns the text of the event and frees the records, so that a stalled client holds only one copy.
Task<std::string> records_event(const admin::RecordScan& scan, RecordWork& work, std::vector<admin::Record> records) {
  json::array shown = co_await work.to_json(std::move(records));
  co_return Call::event_text("records", scan_event(scan, work, "records", std::move(shown)));
}

// The records of a tail's next event, which is due at `due` or else when there is news. Only matches count toward the
// limits of an event, so a tail with a filter reads as fast as a search.
Task<admin::AdminResult<std::vector<admin::Record>>> gather_tail(admin::Client& client, admin::RecordScan& scan,
                                                                 TimePoint due) {
  const admin::ScanProgress reported = scan.progress();
  std::vector<admin::Record> records;
  for (admin::RecordLimits left = kEventLimits; left.records > 0 && left.bytes > 0;) {
    KZ_CO_TRY(auto more, co_await scan.next(left));
    for (admin::Record& record : more) {
      --left.records;
      left.bytes -= std::min(left.bytes, records.emplace_back(std::move(record)).bytes());
    }
    const admin::ScanProgress now = scan.progress();
    const bool news =
        !records.empty() || now.offsets_done != reported.offsets_done || now.offsets_held != reported.offsets_held;
    if (news && (now.offsets_done == now.offsets_total || client.now().mono >= due)) break;
  }
  co_await client.sleep(std::max<Duration>(due - client.now().mono, Duration::zero()));
  co_return std::move(records);
}

// Reads the fields PART_schema and PART_message, and adds the options of `kz produce` for them.
PartEncoding read_encoding(Call& call, const std::string& part, ShellCommand& command) {
  const PartEncoding encoding{call.body.maybe_text(part + "_schema").value_or(""),
                              call.body.maybe_text(part + "_message").value_or("")};
  call.body.require(encoding.message.empty() || !encoding.schema.empty(), part + "_message",
                    "needs " + part + "_schema");
  PartEncoding options = encoding;
  const auto file = call.services.schema_files.find({call.topic, part});
  if (const auto [name, id] = split_numbered_name(encoding.schema);
      name == "file" && file != call.services.schema_files.end()) {
    options = {file->second.path, encoding.message.empty() ? file->second.message : encoding.message};
    if (id) options.schema = fmt::format("{}@{}", split_numbered_name(options.schema).first, *id);
  }
  if (!options.schema.empty()) command.option("--" + part + "-schema", options.schema);
  if (!options.message.empty()) command.option("--" + part + "-message", options.message);
  return encoding;
}

// Returns 0 if the topic's settings cannot be read.
Task<size_t> count_expired(Call& call, const std::vector<admin::NewRecord>& records) {
  if (std::ranges::none_of(records, [](const admin::NewRecord& record) { return record.timestamp_ms >= 0; }))
    co_return 0;
  std::vector<std::string> topics{call.topic};
  const auto configs = co_await admin::describe_topic_configs(call.client(), std::move(topics));
  if (!configs) co_return 0;
  const auto retention = admin::TimestampRetention::of(configs->at(call.topic));
  co_return static_cast<size_t>(std::ranges::count_if(records, [&](const admin::NewRecord& record) {
    return retention.has_expired(record.timestamp_ms.value_or(-1), call.client().now().wall_ms);
  }));
}

// The description has only sizes, because the audit log must not contain records.
void describe_produce(const admin::ProduceOptions& options, Change& change) {
  json::array& targets = change.apply["targets"].emplace_array();
  for (size_t i = 0; i < options.records.size(); ++i) {
    const auto& [partition, producer_id] = options.targets[i];
    const std::optional<std::string>& value = options.records[i].value;
    targets.push_back(json::object{{"partition", partition}, {"producer_id", producer_id}});
    change.add(TopicPartition{options.topic, partition}.text(), std::nullopt,
               value ? fmt::format("a value of {} bytes", value->size()) : "a tombstone");
  }
  if (options.targets.back().producer_id == kafka::kNoProducerId)
    change.warnings.push_back("The cluster granted no producer id, so a record is stored twice if a response is lost.");
}

}  // namespace

Response get_records(Call& call) {
  RecordWork work(call);
  work.read_columns();
  admin::PageOptions options = read_position(call, work);
  options.limits.records = static_cast<size_t>(call.query.maybe_integer("limit", 1, 500).value_or(50));
  options.skip_unavailable = options.selection.skip_oversized = true;
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  need_read(call);
  bool passes_over_offsets = false;
  if (starts_at_time(options) && options.order == admin::Direction::kBackward) {
    admin::ScanOptions later{.selection = options.selection, .start = options.start, .skip_unavailable = true};
    KZ_CO_TRY(const auto scan, co_await admin::RecordScan::open(call.client(), std::move(later)));
    passes_over_offsets = scan->progress().offsets_total > kPageSearchOffsetsMax;
    if (!passes_over_offsets) filter_by_start_time(options);
  }
  KZ_CO_TRY(auto page, co_await admin::read_page(call.client(), std::move(options)));
  if (passes_over_offsets)
    page.progress.left_out.emplace_back(
        "any record up to this time that was stored behind a later one; a search or a download finds those too");
  json::array shown = co_await work.to_json(std::exchange(page.records, {}));
  page.progress = work.with_notes(std::move(page.progress));
  json::value result = json::value_from(page);
  result.get_object()["records"] = std::move(shown);
  co_return std::move(result);
}

Response get_record(Call& call) {
  const TopicPartition tp{call.topic, call.query.id("partition")};
  const int64_t offset = call.query.integer("offset", 0);
  RecordWork work(call);
  work.read_columns();
  work.read_decoding();
  admin::ScanOptions options{work.select({})};
  options.selection.partitions = {tp.partition};
  options.selection.read_committed = false;
  options.start = admin::LogPosition::offset(offset);
  options.stop = admin::LogPosition::offset(saturating_add(offset, int64_t{1}));
  KZ_CO_TRY(const auto scan, co_await open_scan(call, std::move(options)));
  while (!scan->done()) {
    KZ_CO_TRY(auto records, co_await scan->next(kEventLimits));
    if (records.empty() || records[0].offset != offset) continue;
    json::array shown = co_await work.to_json(std::move(records));
    co_return std::move(shown[0]);
  }
  co_return api_failure(ApiErrc::kNotFound, fmt::format("{} has no record at offset {}", tp.text(), offset));
}

Response search_records(Call& call) {
  RecordWork work(call);
  work.read_columns();
  admin::ScanOptions options = read_scan(call, work);
  options.skip_unavailable = options.selection.skip_oversized = true;
  int64_t remaining = call.query.maybe_integer("limit", 1, 10'000).value_or(500);
  KZ_CO_TRY(const auto scan, co_await open_scan(call, std::move(options)));
  const json::value start = scan_event(*scan, work, "records", json::array());
  co_await call.send_event("records", start);
  TimePoint next_report;
  while (!scan->done() && remaining > 0) {
    const admin::RecordLimits limits = next_limits(remaining);
    KZ_CO_TRY(auto records, co_await scan->next(limits));
    remaining -= std::ssize(records);
    const TimePoint now = call.client().now().mono;
    if (records.empty() && now < next_report) continue;
    next_report = now + kProgressInterval;
    std::string event = co_await records_event(*scan, work, std::move(records));
    co_await call.write(std::move(event));
  }
  const json::value done = scan_event(*scan, work, "complete", scan->done());
  co_await call.send_event("done", done);
  co_return json::value();
}

Response tail_records(Call& call) {
  RecordWork work(call);
  work.read_columns();
  admin::ScanOptions options{read_selection(call, work)};
  const auto cursor = read_cursor(call.query);
  options.start = cursor ? admin::LogPosition::at(cursor->offsets) : admin::LogPosition::end();
  options.follow = options.skip_unavailable = options.selection.skip_oversized = true;
  options.buffer_bytes = kTailBufferBytes;
  KZ_CO_TRY(const auto scan, co_await open_scan(call, std::move(options)));
  for (std::vector<admin::Record> records;;) {
    std::string event = co_await records_event(*scan, work, std::exchange(records, {}));
    co_await call.write(std::move(event));
    KZ_CO_TRY(records, co_await gather_tail(call.client(), *scan, call.client().now().mono + kTailInterval));
  }
}

// A file must be complete, so a partition or a record that cannot be read fails the download. It lists the
// selected records in the order of the log, so that a copy that is produced from it equals the original.
Response download_records(Call& call) {
  RecordWork work(call);
  admin::ScanOptions options = read_scan(call, work);
  if (std::exchange(options.direction, admin::Direction::kForward) == admin::Direction::kBackward)
    std::swap(options.start, options.stop);
  const bool only_check = call.query.flag("check");
  KZ_CO_TRY(const auto scan, co_await open_scan(call, std::move(options)));
  // A page cannot see the response to a download, so it asks first whether one can start.
  if (only_check) {
    KZ_CO_RETURN_IF_ERROR(co_await scan->next(kEventLimits));
    KZ_CO_RETURN_IF_ERROR(work.check_complete());
    co_return json::value_from(scan->progress());
  }
  // The end is not audited if the client disconnects.
  call.change.summary = "Download records of topic " + call.topic;
  call.services.audit_log.record(call.audit_entry(), "started");
  do {
    KZ_CO_TRY(const auto records, co_await scan->next(kEventLimits));
    KZ_CO_RETURN_IF_ERROR(work.check_complete());
    if (const admin::ScanProgress progress = scan->progress(); progress.offsets_expired > 0)
      co_return api_failure(ApiErrc::kRejected, "The file would be incomplete: " + progress.left_out.back());
    // The response starts with the first record. Until then, a failure is an error response and not a broken file.
    if (records.empty() && !scan->done()) continue;
    if (!call.streaming()) {
      call.headers.emplace_back("Content-Disposition", "attachment; filename=\"" + call.topic + ".jsonl\"");
      call.begin_stream("application/jsonl");
    }
    std::string lines;
    for (const admin::Record& record : records) lines += json::serialize(json::value_from(record)) + "\n";
    co_await call.write(std::move(lines));
  } while (!scan->done());
  co_return json::value();
}

Response produce_records(Call& call) {
  json::array given = call.body.values("records");
  call.body.require(!given.empty() && given.size() <= kProducedRecordsMax, "records",
                    fmt::format("must list 1 to {} records", kProducedRecordsMax));
  ShellCommand command = call.cluster->command("produce").option("--input", "jsonl");
  const PartEncoding key = read_encoding(call, "key", command), value = read_encoding(call, "value", command);
  admin::ProduceOptions options{call.topic};
  std::vector<TopicPartition> partitions;
  for (Input& target : call.body.objects("targets")) {
    options.targets.push_back({target.id("partition"), target.integer("producer_id", kafka::kNoProducerId)});
    partitions.push_back({call.topic, options.targets.back().partition});
  }
  call.body.require(options.targets.empty() || options.targets.size() == given.size(), "targets",
                    "must have one entry for each record, as in the preview");
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.change.summary =
      fmt::format("Produce {} record{} to topic {}", given.size(), given.size() == 1 ? "" : "s", call.topic);
  std::string lines;
  for (json::value& each : given) {
    if (each.is_object()) each.get_object().erase("decoded");
    KZ_CO_TRY(auto record, admin::record_from_json(each));
    partitions.push_back({call.topic, record.partition.value_or(0)});
    append_separated(lines, "\n", json::serialize(each));
    options.records.push_back(std::move(record));
  }
  RecordWork work(call);
  KZ_CO_TRY(options.records, co_await work.encode(std::move(options.records), key, value));
  const auto chooses_partition = [](const admin::NewRecord& record) { return record.key && record.partition; };
  if (std::ranges::any_of(options.records, chooses_partition)) command.word("--keep-partitions");
  if (const size_t expired = co_await count_expired(call, options.records); expired > 0) {
    call.change.warnings.push_back(fmt::format(
        "Records older than the topic's retention: {}. The next retention check may delete them.", expired));
    command.word("--allow-expired");
  }
  call.change.add_command(command.word("--").word(call.topic).standard_input(lines));
  call.needs(kafka::AclOperation::kWrite, kafka::ResourceType::kTopic, call.topic);
  KZ_CO_RETURN_IF_ERROR(co_await admin::verify_partitions(call.client(), std::move(partitions)));
  if (options.targets.empty()) {
    KZ_CO_TRY(options.targets, co_await admin::plan_produce(call.client(), call.topic, options.records));
  }
  describe_produce(options, call.change);
  if (call.dry_run) co_return call.change_result();
  KZ_CO_TRY(const auto produced, co_await admin::produce_records(call.client(), std::move(options)));
  json::value result = call.change_result();
  result.get_object()["produced"] = json::value_from(produced);
  co_return std::move(result);
}

}  // namespace kz::cmd::ui
