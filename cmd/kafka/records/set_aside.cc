#include "cmd/kafka/records/set_aside.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/tool.h"
#include "cmd/kafka/records/produce.h"
#include "cmd/kafka/records/record_printer.h"
#include "cmd/process/logging.h"
#include "core/admin/browse/record_scan.h"
#include "core/admin/browse/topic_offsets.h"
#include "core/admin/configs.h"
#include "core/base/error_text.h"
#include "core/bytes/siphash.h"
#include "core/log_state/producer_state.h"
#include "storage/kafka/names.h"
#include "storage/kafka/partition_metadata.h"
#include "storage/kafka/set_aside.h"

namespace kz::cmd {
namespace {

constexpr Option kSetAsideOptions[] = {
    kLocalServerOption,
    kCommandConfigOption,
    {.name = "missing", .help = "Show only the records that the partition does not have."},
    {.name = "replay", .help = "Produce the missing records to the partition. They get new offsets."},
    {.name = "dismiss", .help = "Accept the loss: the broker stops reporting the records, and lets them expire."},
    {.name = "isolation-level",
     .kind = ArgKind::kString,
     .metavar = "LEVEL",
     .help = "read_uncommitted also includes transactional records whose commit marker is not in DIR.",
     .default_value = "read_committed",
     .choices = "read_committed|read_uncommitted"},
    {.name = "output",
     .kind = ArgKind::kString,
     .metavar = "FORMAT",
     .help = "text, value, json or jsonl, as in `kz consume`.",
     .default_value = "text",
     .short_name = 'o',
     .choices = kRecordFormatNames},
};

struct SavedRecords {
  std::string dir;
  TopicPartition tp;
  std::set<Offset> skipped{};  // the base offsets of the batches that for_each_record() leaves out

  // Calls `each` for the valid batches, in offset order.
  Done for_each_batch(const std::function<Done(const storage::BatchScan::Batch&)>& each) const {
    Done done;
    const auto read = [&]() -> Status {
      KZ_TRY(auto names, storage::posix_fs().list(dir));
      std::ranges::sort(names);
      for (const std::string& name : names) {
        const auto base = storage::offset_of_file(name);
        if (!base || !name.ends_with(storage::kLogSuffix)) continue;
        KZ_TRY(const auto file, storage::posix_fs().open(dir + "/" + name, storage::OpenMode::kRead));
        KZ_RETURN_IF_ERROR(storage::for_each_valid_batch(*file, *base, 0, [&](const storage::BatchScan::Batch& batch) {
          done = each(batch);
          return done ? Status{} : fail(Errc::kCancelled);
        }));
      }
      return {};
    };
    const Status status = read();
    if (status || !done) return done;
    return std::unexpected(message_only_error(fmt::format("cannot read {}: {}", dir, error_text(status.error()))));
  }

  // Returns the base offsets of the transactional batches that no commit marker follows.
  std::expected<std::set<Offset>, ToolError> uncommitted_batches() const {
    std::set<Offset> found;
    std::map<int64_t, std::vector<Offset>> open;  // by producer id
    KZ_RETURN_IF_ERROR(for_each_batch([&](const storage::BatchScan::Batch& batch) -> Done {
      if (batch.info.magic != 2 || !kafka::BatchView(batch.bytes).has_producer_id()) return {};
      const auto producer = log_state::producer_batch_info(batch.bytes);
      if (!producer || !producer->transactional || producer->empty_control) return {};
      std::vector<Offset>& offsets = open[producer->producer_id];
      if (!producer->marker) {
        offsets.push_back(*found.insert(batch.info.base_offset).first);
        return {};
      }
      if (producer->marker->type == kafka::ControlType::kCommit)
        for (const Offset offset : offsets) found.erase(offset);
      offsets.clear();
      return {};
    }));
    return found;
  }

  Done for_each_record(const std::function<Done(admin::Record)>& each) const {
    client::RecordReader reader(false);
    return for_each_batch([&](const storage::BatchScan::Batch& batch) {
      Done done;
      if (skipped.contains(batch.info.base_offset)) return done;
      const client::FetchedChunk chunk{tp, Slice::copy_of(batch.bytes), 0, batch.info.last_offset + 1, false, {}};
      const auto intact = reader.read(chunk, [&](const client::ConsumedRecord& record) {
        done = each(admin::Record::copy_of(tp, record));
        return done.has_value();
      });
      return intact ? done : std::unexpected(message_only_error(intact.error().text()));
    });
  }
};

// Clusters often have topics of the same name, and the default address may belong to another one.
Done check_same_topic(Tool& tool, const SavedRecords& saved) {
  KZ_TRY(const auto topics, tool.session.run(admin::require_topic, saved.tp.topic, std::vector{saved.tp.partition}));
  const kafka::Uuid remote = topics.at(saved.tp.topic).id;
  const kafka::Uuid local =
      storage::read_partition_metadata(storage::posix_fs(), storage::parent_directory(saved.dir)).value_or(remote);
  if (local.is_zero() || remote.is_zero() || local == remote) return {};
  return std::unexpected(message_only_error(
      fmt::format("{} belongs to a deleted topic or another cluster: its topic id is {}, but the cluster's is {}",
                  saved.dir, local.to_string(), remote.to_string()),
      fmt::format("check --bootstrap-server; to use this topic anyway, copy the directory into an empty directory {}",
                  storage::partition_directory(saved.tp))));
}

// Finds the saved records that a partition lacks. Offsets do not identify a record, because a producer's retry or an
// earlier replay stores it at another one. Its timestamp, key, value and headers do.
class MissingRecords {
 public:
  explicit MissingRecords(bool compacted) : compacted_(compacted) {}

  // Call add_saved() for all saved records, add_stored() for the partition's, and then take_missing() for the saved
  // records again.
  void add_saved(const admin::Record& record) {
    if (compacted_ && record.key) last_of_key_[digest(*record.key)] = {record.offset, record.timestamp_ms};
    ++unmatched_[digest(record)];
    first_timestamp_ms_ = std::min(first_timestamp_ms_, record.timestamp_ms);
    first_offset_ = std::min(first_offset_, record.offset);
  }

  void add_stored(const admin::Record& record) {
    const bool also_saved = take_unmatched(record);
    const auto last = record.key ? last_of_key_.find(digest(*record.key)) : last_of_key_.end();
    if (last == last_of_key_.end() || record.timestamp_ms < last->second.timestamp_ms) return;

    // Many records share a millisecond. One that took the place of the saved records was written after them.
    const bool written_later = !also_saved && record.offset >= first_offset_;
    if (written_later || record.timestamp_ms > last->second.timestamp_ms) last_of_key_.erase(last);
  }

  // In a compacted topic, a record that a later one has superseded is not missing: it would become the key's value.
  bool take_missing(const admin::Record& record) {
    if (compacted_ && record.key) {
      const auto last = last_of_key_.find(digest(*record.key));
      if (last == last_of_key_.end() || last->second.offset != record.offset) return false;
    }
    return take_unmatched(record);
  }

  bool has_unmatched() const { return !unmatched_.empty(); }
  // No stored record before this position has an effect.
  admin::LogPosition start() const {
    return first_timestamp_ms_ < 0 ? admin::LogPosition::beginning() : admin::LogPosition::time(first_timestamp_ms_);
  }

 private:
  using Digest = std::pair<uint64_t, uint64_t>;
  struct Last {
    Offset offset;
    int64_t timestamp_ms;
  };

  static Digest digest(std::string_view bytes) {
    const Hash128 hash = siphash({}, as_bytes(bytes));
    return {hash.first, hash.second};
  }

  static Digest digest(const admin::Record& record) {
    std::string fields = std::to_string(record.timestamp_ms);
    const auto add = [&](const std::optional<std::string>& field) {
      fields += field ? fmt::format(" {}:{}", field->size(), *field) : " null";
    };
    add(record.key);
    add(record.value);
    for (const admin::RecordHeader& header : record.headers) {
      add(header.key);
      add(header.value);
    }
    return digest(fields);
  }

  bool take_unmatched(const admin::Record& record) {
    const auto it = unmatched_.find(digest(record));
    if (it == unmatched_.end()) return false;
    if (--it->second == 0) unmatched_.erase(it);
    return true;
  }

  const bool compacted_;
  std::map<Digest, size_t> unmatched_;
  std::map<Digest, Last> last_of_key_;  // the last saved record of each key, unless the partition has a later one
  int64_t first_timestamp_ms_ = INT64_MAX;
  Offset first_offset_ = INT64_MAX;
};

Done for_each_missing_record(Tool& tool, const SavedRecords& saved, const std::function<Done(admin::Record)>& each) {
  KZ_RETURN_IF_ERROR(check_same_topic(tool, saved));
  KZ_TRY(const auto configs, tool.session.run(admin::describe_topic_configs, {saved.tp.topic}));
  MissingRecords missing(std::ranges::any_of(configs.at(saved.tp.topic), [](const admin::ConfigEntry& entry) {
    return entry.name == "cleanup.policy" && entry.value.value_or("").contains("compact");
  }));
  KZ_RETURN_IF_ERROR(saved.for_each_record([&](const admin::Record& record) {
    missing.add_saved(record);
    return Done{};
  }));
  if (!missing.has_unmatched()) return {};
  admin::ScanOptions options{.selection = {saved.tp.topic, {saved.tp.partition}, false}, .start = missing.start()};
  KZ_TRY(const auto scan, tool.session.run(admin::RecordScan::open, std::move(options)));
  while (missing.has_unmatched() && !scan->done()) {
    KZ_TRY(const auto stored, tool.session.run([&](admin::Client&) { return scan->next({}); }));
    for (const admin::Record& record : stored) missing.add_stored(record);
  }
  return saved.for_each_record(
      [&](admin::Record record) { return missing.take_missing(record) ? each(std::move(record)) : Done{}; });
}

// Ends the broker's report of committed records.
Done dismiss_records(Tool& tool, const std::string& dir) {
  if (!std::filesystem::path(dir).filename().string().starts_with(storage::kSetAsideOffsetsPrefix)) return {};
  const auto renamed = storage::dismiss_set_aside(storage::posix_fs(), dir);
  if (!renamed) {
    return std::unexpected(message_only_error(fmt::format("cannot rename {}: {}", dir, error_text(renamed.error())),
                                              "run `kz set-aside DIR --dismiss` as the broker's user"));
  }
  tool.out.line(fmt::format("The records are no longer reported. They stay in {} until they expire.", *renamed));
  return {};
}

Done replay_set_aside(Tool& tool, const SavedRecords& saved) {
  // A record may fit the topic's max.message.bytes only if it is compressed again.
  kafka::Codec codec = kafka::Codec::kNone;
  KZ_RETURN_IF_ERROR(saved.for_each_batch([&](const storage::BatchScan::Batch& batch) {
    if (batch.info.magic == 2) codec = std::max(codec, kafka::BatchView(batch.bytes).codec());
    return Done{};
  }));
  const auto source = [&](const SendRecord& send) {
    return for_each_missing_record(tool, saved, [&](admin::Record r) {
      const auto timestamp_ms = r.timestamp_ms < 0 ? std::nullopt : std::optional(r.timestamp_ms);
      return send({r.partition, timestamp_ms, std::move(r.key), std::move(r.value), std::move(r.headers)});
    });
  };
  KZ_TRY(const size_t count, produce_records(tool, saved.tp.topic, std::string(kafka::codec_name(codec)), source));
  tool.out.line(
      fmt::format("Produced {} record{} to {}.", count, count == 1 ? "" : "s", storage::partition_directory(saved.tp)));
  if (saved.skipped.empty()) return dismiss_records(tool, saved.dir);
  // The transactions that were left out may have been committed, and this may be their only copy.
  tool.out.line(fmt::format("Transactional records were left out and remain in {}.", saved.dir));
  return {};
}

int run_set_aside(const Invocation& invocation, const Parsed& parsed) {
  const std::filesystem::path path =
      std::filesystem::path(storage::absolute_path(parsed.words().empty() ? "" : parsed.words()[0]) + "/")
          .lexically_normal()
          .parent_path();
  const auto tp = storage::parse_partition_directory(path.parent_path().filename().string());
  if (parsed.words().size() != 1 || !tp || !storage::SetAsideDirectories().add(path.filename().string())) {
    return report_usage_error(invocation, {"expected one directory of the form TOPIC-PARTITION/set-aside-...", "",
                                           "`kz doctor server.properties` lists them"});
  }
  if (parsed.has("dismiss") && (parsed.has("replay") || parsed.has("missing")))
    return report_usage_error(invocation, {"--dismiss cannot be combined with --replay or --missing", "", ""});
  if (parsed.has("dismiss") && !path.filename().string().starts_with(storage::kSetAsideOffsetsPrefix))
    return report_usage_error(invocation,
                              {"only set-aside-offsets-* directories are reported and can be dismissed", "", ""});
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);
  SavedRecords saved{path.string(), *tp};
  // The client connects on its first request, so showing all records needs no cluster.
  const auto steps = [&](Tool& tool) -> std::expected<int, ToolError> {
    if (parsed.has("dismiss")) return status_of(dismiss_records(tool, saved.dir));
    if (parsed.get("isolation-level") == "read_committed") {
      KZ_TRY(saved.skipped, saved.uncommitted_batches());
    }
    if (!saved.skipped.empty()) {
      hint(
          fmt::format("leaving out {} transactional batches without a commit marker; --isolation-level "
                      "read_uncommitted includes them",
                      saved.skipped.size()));
    }
    if (parsed.has("replay")) return status_of(replay_set_aside(tool, saved));
    RecordPrinter printer(tool.out, parsed.get("output"));
    const auto print = [&](const admin::Record& record) {
      printer.print({record});
      return Done{};
    };
    KZ_RETURN_IF_ERROR(parsed.has("missing") ? for_each_missing_record(tool, saved, print)
                                             : saved.for_each_record(print));
    printer.finish();
    return 0;
  };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_uncaught);
}

}  // namespace

const Command kSetAsideCommand{
    .name = "set-aside",
    .aliases = {},
    .summary = "Show or replay records that a broker set aside",
    .synopsis = "DIR [--missing | --replay | --dismiss] [-b HOSTS]",
    .description =
        "Before recovery or a truncation removes valid records from a log, the broker saves them in a directory "
        "TOPIC-PARTITION/set-aside-*. This command prints the records in such a directory. With --replay, it produces "
        "those that the partition lacks, with their timestamps, keys and headers. In a compacted topic, it leaves out "
        "those whose key has a later record. Records that were never acknowledged, or that the partition has deleted "
        "since, also count as missing, so check them with --missing first. `kz status` reports a directory "
        "set-aside-offsets-* until --replay or --dismiss renames it to set-aside-tail-*.",
    .options = kSetAsideOptions,
    .grammar = Grammar::kPlain,
    .run = run_set_aside,
    .examples =
        "kz set-aside /var/lib/kafka/orders-0/set-aside-offsets-50-101\n"
        "kz set-aside /var/lib/kafka/orders-0/set-aside-offsets-50-101 --replay -b broker1:9092\n"};

}  // namespace kz::cmd
