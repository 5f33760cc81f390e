#include "cmd/kafka/copy/copy.h"

#include <fmt/format.h>

#include <chrono>
#include <deque>
#include <functional>
#include <set>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/copy/copy_groups.h"
#include "cmd/kafka/copy/copy_schemas.h"
#include "cmd/kafka/records/consume_scan.h"
#include "cmd/kafka/records/scan_workers.h"
#include "cmd/process/background_task.h"
#include "cmd/process/end_signal.h"
#include "cmd/process/logging.h"
#include "cmd/process/wall_clock.h"
#include "cmd/terminal/progress_line.h"
#include "core/admin/browse/topic_offsets.h"
#include "core/admin/import_checks.h"
#include "core/admin/partition_fetcher.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

constexpr admin::RecordLimits kCopiedAtOnce{SIZE_MAX, size_t{1} << 20};
// A transaction ends after this time, or when the source has nothing more for a moment.
constexpr std::chrono::seconds kCopyTransactionTime(1);
constexpr Duration kCopyPause = ms(100);

// The options of kz consume that select records, and those that only say how the filters read them.
constexpr const char* kCopyFilters[] = {"since", "until", "offset", "until-offset", "partition",
                                        "key",   "grep",  "header", "where"};
constexpr const char* kCopyFilterModes[] = {"fixed-strings", "ignore-case", "decode",     "value-schema",
                                            "value-message", "key-schema",  "key-message"};

std::vector<Option> copy_options() {
  std::vector<Option> options{
      kLocalServerOption,
      kCommandConfigOption,
      {.name = "to-context",
       .kind = ArgKind::kString,
       .metavar = "NAME",
       .help = "Copy to the cluster of this context."},
      {.name = "to-bootstrap-server",
       .kind = ArgKind::kString,
       .metavar = "HOSTS",
       .help = "Copy to the cluster at this address."},
      {.name = "to-command-config",
       .kind = ArgKind::kString,
       .metavar = "FILE",
       .help = "The client properties for --to-bootstrap-server."},
      {.name = "follow", .help = "Keep copying new records.", .short_name = 'f'},
      {.name = "with-groups",
       .help = "After the records, move the source's consumer groups to the same records in the copy."},
      {.name = "repartition", .help = "Choose the partitions by key, as Java's producer does."},
      {.name = "new-timestamps", .help = "Give the records the current time."},
      {.name = "ignore-schemas", .help = "Copy records whose schema ids mean something else at the destination."},
      kSchemaRegistryOption};
  for (const char* name : kCopyFilters) options.push_back(consume_option(name));
  for (const char* name : kCopyFilterModes) options.push_back(consume_option(name));
  return options;
}
const std::vector<Option> kCopyOptions = copy_options();

// Another spelling of a filter must continue its copy, and not repeat it.
std::set<std::string> normalized_filter(std::string_view name, const std::vector<std::string>& values) {
  std::set<std::string> normalized;
  for (const std::string& value : values) {
    if (name == "partition") {
      for (const std::string& number : comma_list(value)) normalized.insert(number);
      continue;
    }
    const size_t literal = name == "where" ? std::min(value.find('"'), value.size()) : 0;
    std::string start = value.substr(0, literal);
    std::erase(start, ' ');
    normalized.insert(start + value.substr(literal));
  }
  return normalized;
}

std::string job_of(const Parsed& options, const CopiedTopic& source, const CopiedTopic& destination) {
  std::vector<std::string> words{source.cluster_id, source.name, source.info.id.to_string(), destination.name,
                                 destination.info.id.to_string()};
  for (const char* name : kCopyFilters) {
    if (!options.has(name)) continue;
    const std::set<std::string> values = normalized_filter(name, options.all(name));
    words.push_back(fmt::format("--{} {}", name, values.size()));
    words.insert(words.end(), values.begin(), values.end());
  }
  if (options.has("fixed-strings") && options.has("grep")) words.emplace_back("-F");
  if (options.has("ignore-case") && (options.has("grep") || options.has("key"))) words.emplace_back("-i");
  return copy_job_name(words);
}

// Returns the codec of the first batch of some partition.
Task<kafka::Codec> find_source_codec(admin::Client& client, const CopiedTopic& topic) {
  admin::ListOffsetsOptions lookup;
  for (const auto& [partition, info] : topic.info.partitions) lookup.partitions.push_back({topic.name, partition});
  lookup.timestamp = admin::offset_spec::kEarliest;
  const auto starts = co_await admin::require_offsets(client, lookup);
  std::vector<admin::FetchTarget> targets;
  for (const auto& [partition, start] : starts.value_or(admin::OffsetsByPartition()))
    targets.push_back({{topic.name, partition}, start, 1});
  admin::PartitionFetcher fetcher(client, {{topic.name, topic.info}}, true);
  const auto outcomes = co_await fetcher.fetch(std::move(targets), 1);
  for (const admin::FetchOutcome& outcome : outcomes.value_or(std::vector<admin::FetchOutcome>())) {
    const auto batch = kafka::BatchIterator(outcome.chunk.records.bytes()).next();
    if (batch && kafka::magic_at(*batch) >= 2) co_return kafka::BatchView(*batch).codec();
  }
  co_return kafka::Codec::kNone;
}

Task<void> read_for_copy(admin::RecordScan& scan, admin::AdminResult<admin::ScannedRecords>& result) {
  result = co_await scan.next_views(kCopiedAtOnce);
}

// Filters the records of a scan, and passes them to the writer.
class Copier {
 public:
  Copier(Tool& tool, const CopiedTopic& source, const CopiedTopic& destination, ContentDecoder& decoder,
         CopySchemaCheck* schemas, CopyWriter& writer, LeftOut& left_out)
      : tool_(tool),
        source_(source),
        destination_(destination),
        decoder_(decoder),
        schemas_(schemas),
        writer_(writer),
        left_out_(left_out) {
    std::vector<admin::ConfigEntry> config = source.config;
    std::erase_if(config, [](const admin::ConfigEntry& entry) { return entry.name == "message.timestamp.type"; });
    source_retention_ = admin::TimestampRetention::of(config);
  }

  Done run(admin::ScanOptions options) {
    options.selection.topic = source_.name;
    options.selection.read_committed = true;
    options.skip_unavailable = false;
    ScanWorkers workers(tool_.session.runtime().executor());
    workers.serve(options.selection);
    if (!writer_.positions().empty()) options.start = admin::LogPosition::at(writer_.positions());
    KZ_TRY(const auto scan, tool_.session.run(admin::RecordScan::open, options));
    KZ_RETURN_IF_ERROR(check_start(*scan));
    int64_t expired = scan->progress().offsets_expired;
    ProgressLine line("records");
    admin::AdminResult<admin::ScannedRecords> next;
    for (auto commit_at = std::chrono::steady_clock::now() + kCopyTransactionTime;;) {
      if (!next) KZ_RETURN_IF_ERROR(writer_.commit(positions_));
      KZ_TRY(const admin::ScannedRecords current, std::exchange(next, {}));
      const admin::ScanProgress progress = scan->progress();
      const admin::OffsetsByPartition positions = scan->cursor().offsets;
      if (const int64_t count = progress.offsets_expired - std::exchange(expired, progress.offsets_expired); count > 0)
        left_out_.report(tool_, fmt::format("{} offsets of {}", count, source_.name),
                         "they were deleted before they were copied");
      std::optional<BackgroundTask> reading;
      if (!scan->done()) reading.emplace(tool_.session.runtime(), [&] { return read_for_copy(*scan, next); });
      KZ_RETURN_IF_ERROR(send(current));
      positions_ = positions;

      line.update(sent_, options.follow
                             ? std::nullopt
                             : std::optional(static_cast<double>(progress.offsets_done) /
                                             static_cast<double>(std::max<int64_t>(progress.offsets_total, 1))));
      if (!reading || end_signal() != 0 || std::chrono::steady_clock::now() >= commit_at ||
          !reading->wait_for(kCopyPause)) {
        KZ_RETURN_IF_ERROR(writer_.commit(positions_));
        commit_at = std::chrono::steady_clock::now() + kCopyTransactionTime;
      }
      while (reading && end_signal() == 0 && !reading->wait_for(kCopyPause)) {
      }
      if (reading && end_signal() == 0) continue;
      if (reading) return writer_.commit(positions_);
      line.clear();
      if (progress.offsets_held > 0 && !options.stop)
        hint("an open transaction holds back newer records of the source; run the command again to copy them");
      return {};
    }
  }

 private:
  Done check_start(const admin::RecordScan& scan) {
    for (const auto& [partition, start] : scan.start_offsets()) {
      const auto copied = writer_.positions().find(partition);
      if (copied == writer_.positions().end() || start == copied->second) continue;
      if (start < copied->second) {
        return std::unexpected(
            message_only_error(fmt::format("{}-{} ends at offset {}, but was copied up to {}", source_.name, partition,
                                           start, copied->second),
                               "if the source has lost records or was created again, copy it to a new topic"));
      }
      left_out_.report(tool_,
                       fmt::format("offsets {} to {} of {}-{}", copied->second, start - 1, source_.name, partition),
                       "they were deleted before they were copied");
    }
    return {};
  }

  Done check_record(const admin::ScannedRecord& record, int64_t now_ms) {
    const auto stop = [&](const std::string& problem, std::string remedy) {
      return std::unexpected(message_only_error(
          fmt::format("stopped before {}-{}@{}: {}", source_.name, record.partition, record.offset, problem),
          std::move(remedy)));
    };
    if (!repartitions_ && record.partition >= partitions_)
      return stop("the destination lacks this partition", "add it there, and run the same command again");
    if (!renews_timestamps_ && retention_.has_expired(record.timestamp_ms, now_ms) &&
        !source_retention_.has_expired(record.timestamp_ms, now_ms)) {
      return stop(fmt::format("it is older than the retention.ms={} of {}, which would delete it",
                              *retention_.retention_ms, destination_.name),
                  "raise that retention (-1 for no limit), or add --new-timestamps");
    }
    if (schemas_ == nullptr) return {};
    KZ_RETURN_IF_ERROR(schemas_->check(record.key, subjects_[0], subjects_[1]));
    return schemas_->check(record.value, subjects_[2], subjects_[3]);
  }

  std::expected<bool, ToolError> select(const admin::ScannedRecord& record, int64_t now_ms) {
    if (record.offset < first_offset_) return false;  // the partition was shorter in an earlier run
    if (decoder_.has_filter()) {
      auto selected = decoder_.select(source_.name, record);
      if (!selected) {
        selected.error().hint =
            "make the schema available, or add --decode none; the same command then continues the copy";
        return std::unexpected(std::move(selected.error()));
      }
      if (*selected == nullptr) return false;
    }
    KZ_RETURN_IF_ERROR(check_record(record, now_ms));
    return true;
  }

  Done send(const admin::ScannedRecords& scanned) {
    const int64_t now_ms = wall_ms();
    std::deque<std::vector<kafka::HeaderField>> headers;
    records_.clear();
    for (const admin::ScannedRecord& record : scanned.records) {
      const std::expected<bool, ToolError> selected = select(record, now_ms);
      if (!selected) {
        // The error names this record, so all earlier ones must be stored.
        for (const admin::ScannedRecord& earlier : std::span(scanned.records.data(), &record))
          positions_[earlier.partition] = earlier.offset + 1;
        KZ_RETURN_IF_ERROR(writer_.send(records_));
        KZ_RETURN_IF_ERROR(writer_.commit(positions_));
        return std::unexpected(selected.error());
      }
      if (!*selected) continue;
      client::ProducerRecord& copy = records_.emplace_back();
      copy.topic = destination_.name;
      if (!repartitions_ || !record.has_key) copy.partition = record.partition % partitions_;
      if (record.has_key) copy.key = record.key;
      if (record.has_value) copy.value = record.value;
      copy.timestamp_ms = renews_timestamps_ || record.timestamp_ms < 0 ? now_ms : record.timestamp_ms;
      copy.token = static_cast<uint64_t>(record.offset);
      if (record.header_count > 0) copy.headers = headers.emplace_back(header_fields(record));
    }
    sent_ += std::ssize(records_);
    return writer_.send(records_);
  }

  Tool& tool_;
  const CopiedTopic &source_, &destination_;
  ContentDecoder& decoder_;
  CopySchemaCheck* const schemas_;  // may be null
  CopyWriter& writer_;
  LeftOut& left_out_;
  const bool repartitions_ = tool_.options.has("repartition"), renews_timestamps_ = tool_.options.has("new-timestamps");
  const Offset first_offset_ = tool_.options.number("offset");
  const int32_t partitions_ = static_cast<int32_t>(destination_.info.partitions.size());
  const std::string subjects_[4] = {source_.name + "-key", destination_.name + "-key", source_.name + "-value",
                                    destination_.name + "-value"};
  const admin::TimestampRetention retention_ = admin::TimestampRetention::of(destination_.config);
  admin::TimestampRetention source_retention_;
  admin::OffsetsByPartition positions_;  // behind the records that were sent
  std::vector<client::ProducerRecord> records_;
  int64_t sent_ = 0;
};

// An age such as `--since 1h` keeps the meaning that it had in the first run, so that no later one skips records.
admin::ScanOptions scan_with_stored_times(Parsed selection, const ConsumeSettings& plan, CopyWriter& writer) {
  if (writer.times().empty()) writer.set_times({plan.since_ms.value_or(-1), plan.until_ms.value_or(-1)});
  for (size_t i = 0; const char* name : {"since", "until"}) {
    const int64_t time_ms = writer.times()[i++];
    if (selection.has(name)) selection.values_[name] = {fmt::format("{:013}", std::max<int64_t>(time_ms, 0))};
  }
  return plan_consume(selection).value().scan;
}

std::expected<int, ToolError> copy_topic(Tool& tool, const Parsed& selection, const ConsumeSettings& plan) {
  const Parsed& options = tool.options;
  keep_freed_memory();
  KZ_TRY(const CopiedTopic source, describe_copied_topic(tool.session, options.words()[0]));
  KZ_RETURN_IF_ERROR(tool.session.run(admin::require_topic, source.name, plan.scan.selection.partitions));
  KZ_TRY(ContentDecoder decoder, ContentDecoder::open(tool, plan.topics, plan.content, false));
  KZ_TRY(DestinationCluster cluster, open_destination(options).transform_error(at_destination));
  KZ_TRY(const CopiedTopic destination,
         prepare_destination(*cluster.session, options, source, options.words()[1])
             .transform_error(std::bind_front(with_peer_problem, std::ref(*cluster.session)))
             .transform_error(at_destination));
  const bool crosses = destination.cluster_id != source.cluster_id;
  std::optional<CopySchemaCheck> schemas;
  if (crosses && !options.has("ignore-schemas")) {
    KZ_TRY(schemas, CopySchemaCheck::open(tool, *cluster.session));
  }

  CopyWriter writer(cluster, destination, job_of(options, source, destination), crosses && !options.has("repartition"));
  const kafka::Codec codec = tool.session.run([&](admin::Client& client) { return find_source_codec(client, source); });
  catch_end_signals();
  KZ_RETURN_IF_ERROR(writer.open(codec));
  SourceGroups groups;
  if (options.has("with-groups")) {
    if (writer.lacks_runs()) {
      return std::unexpected(message_only_error(
          "--with-groups cannot move the groups of a copy that has run with --repartition", "copy to a new topic"));
    }
    KZ_TRY(groups, read_source_groups(tool.session, source));
    if (groups.empty())
      hint("no group of " + source.name + " was found; brokers hide those without the Describe permission");
  }
  LeftOut left_out;
  Copier copier(tool, source, destination, decoder, schemas ? &*schemas : nullptr, writer, left_out);
  const Done copied = copier.run(scan_with_stored_times(selection, plan, writer));
  const int64_t count = writer.committed_records();
  if (copied || count > 0)
    tool.out.line(fmt::format("Copied {} record{} to {}.", count, count == 1 ? "" : "s", destination.name));
  KZ_RETURN_IF_ERROR(copied);
  if (!groups.empty() && end_signal() == 0) {
    KZ_RETURN_IF_ERROR(
        move_groups(tool, *cluster.session, destination, writer, groups, left_out).transform_error(at_destination));
  }
  return status_at_end(left_out.any() || decoder.has_left_out() ? 1 : 0);
}

std::optional<UsageError> check_copy_options(const Parsed& parsed) {
  if (parsed.words().size() != 2)
    return UsageError{"expected two topics, the source and the destination", "", kListTopicsHint};
  if (parsed.has("to-context") && parsed.has("to-bootstrap-server"))
    return UsageError{"--to-context cannot be combined with --to-bootstrap-server"};
  if (parsed.has("to-command-config") && !parsed.has("to-bootstrap-server"))
    return UsageError{"--to-command-config needs --to-bootstrap-server"};
  if (parsed.has("with-groups") && parsed.has("repartition"))
    return UsageError{"--with-groups cannot be combined with --repartition"};
  if (parsed.has("with-groups") && parsed.has("follow")) {
    return UsageError{"--with-groups cannot be combined with --follow", "",
                      "when the consumers have stopped, end --follow and run the command with --with-groups instead"};
  }
  return std::nullopt;
}

int run_copy(const Invocation& invocation, const Parsed& parsed) {
  if (const auto error = check_copy_options(parsed)) return report_usage_error(invocation, *error);
  Parsed selection = parsed;
  selection.words_.resize(1);
  const auto plan = plan_consume(selection);
  if (!plan) return report_usage_error(invocation, plan.error());
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);  // connection warnings would repeat the hint
  const auto steps = [&](Tool& tool) { return copy_topic(tool, selection, *plan); };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_uncaught);
}

}  // namespace

const Command kCopyCommand{
    .name = "copy",
    .aliases = {},
    .summary = "Copy a topic exactly once, with its groups",
    .synopsis = "SOURCE DESTINATION [--to-context NAME] [--follow | --with-groups]",
    .description =
        "Copies the committed records of SOURCE to DESTINATION, with their partitions, order, keys, headers and "
        "timestamps. It creates a missing DESTINATION like SOURCE, and takes the filters of `kz consume`.\n\n"
        "It can be killed at any moment. The same command then continues, or copies only what is new, and a "
        "read_committed reader sees each record once. The progress is in the topic _kz_copy of the destination's "
        "cluster. Another filter makes another copy. If it must leave out records or a group, it says so and exits "
        "with status 1.",
    .options = kCopyOptions,
    .grammar = Grammar::kPlain,
    .run = run_copy,
    .examples =
        "kz copy orders orders-backup\n"
        "kz copy orders orders --to-context new --follow\n"
        "kz copy orders orders --to-context new --with-groups\n"
        "kz copy orders-dlq orders --header error=timeout --new-timestamps --repartition\n"};

}  // namespace kz::cmd
