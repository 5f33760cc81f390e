#include "cmd/kafka/dump/set_aside.h"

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
#include "core/base/error_text.h"
#include "core/log_state/producer_state.h"
#include "storage/kafka/names.h"
#include "storage/kafka/set_aside.h"

namespace kz::cmd {
namespace {

constexpr Option kSetAsideOptions[] = {
    kLocalServerOption,
    kCommandConfigOption,
    {.name = "missing", .help = "Show only the records that the partition does not have at the same offset."},
    {.name = "replay", .help = "Produce the missing records to the partition. They get new offsets."},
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
  bool read_committed = true;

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
        KZ_CHECK(storage::for_each_valid_batch(*file, *base, 0, [&](const storage::BatchScan::Batch& batch) {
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
    KZ_CHECK(for_each_batch([&](const storage::BatchScan::Batch& batch) -> Done {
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
    std::set<Offset> skipped;
    if (read_committed) {
      KZ_TRY(skipped, uncommitted_batches());
    }
    client::RecordReader reader(false);
    KZ_CHECK(for_each_batch([&](const storage::BatchScan::Batch& batch) {
      Done done;
      if (skipped.contains(batch.info.base_offset)) return done;
      const client::FetchedChunk chunk{tp, Slice::copy_of(batch.bytes), 0, batch.info.last_offset + 1, false, {}};
      const std::string error = reader.read(chunk, [&](const client::ConsumedRecord& record) {
        done = each(admin::Record::copy_of(tp, record));
        return done.has_value();
      });
      return error.empty() ? done : std::unexpected(message_only_error(error));
    }));
    if (!skipped.empty()) {
      hint(
          fmt::format("left out {} transactional batches without a commit marker; --isolation-level "
                      "read_uncommitted includes them",
                      skipped.size()));
    }
    return {};
  }

  // Reads the partition alongside the saved records. A follower has usually replicated its tail again.
  Done for_each_missing_record(Tool& tool, const std::function<Done(admin::Record)>& each) const {
    std::unique_ptr<admin::RecordScan> scan;
    std::vector<admin::Record> stored;
    return for_each_record([&](admin::Record saved) -> Done {
      if (!scan) {
        admin::ScanOptions options{.selection = {tp.topic, {tp.partition}, false},
                                   .start = admin::LogPosition::offset(saved.offset)};
        KZ_TRY(scan, tool.session.run(admin::RecordScan::open, std::move(options)));
      }
      while ((stored.empty() || stored.back().offset < saved.offset) && !scan->done()) {
        KZ_TRY(stored, tool.session.run([&](admin::Client&) { return scan->next({}); }));
      }
      const auto same = std::ranges::lower_bound(stored, saved.offset, {}, &admin::Record::offset);
      const auto fields = [](const admin::Record& r) { return std::tie(r.offset, r.timestamp_ms, r.key, r.value); };
      return same != stored.end() && fields(*same) == fields(saved) ? Done{} : each(std::move(saved));
    });
  }
};

Done replay_set_aside(Tool& tool, const SavedRecords& saved) {
  const auto source = [&](const SendRecord& send) {
    return saved.for_each_missing_record(tool, [&](admin::Record r) {
      const auto timestamp_ms = r.timestamp_ms < 0 ? std::nullopt : std::optional(r.timestamp_ms);
      return send({r.partition, timestamp_ms, std::move(r.key), std::move(r.value), std::move(r.headers)});
    });
  };
  KZ_TRY(const size_t count, produce_records(tool, saved.tp.topic, source));
  tool.out.line(fmt::format("Produced {} record{} to {}. Delete {}, so that it is not replayed twice.", count,
                            count == 1 ? "" : "s", storage::partition_directory(saved.tp), saved.dir));
  return {};
}

int run_set_aside(const Invocation& invocation, const Parsed& parsed) {
  const std::filesystem::path path =
      std::filesystem::path(storage::absolute_path(parsed.words().empty() ? "" : parsed.words()[0]) + "/")
          .lexically_normal()
          .parent_path();
  const auto tp = storage::parse_partition_directory(path.parent_path().filename().string());
  if (parsed.words().size() != 1 || !tp || !storage::SetAsideCounts().add(path.filename().string())) {
    return report_usage_error(invocation, {"expected one directory of the form TOPIC-PARTITION/set-aside-...", "",
                                           "`kz doctor server.properties` lists them"});
  }
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);
  const SavedRecords saved{path.string(), *tp, parsed.get("isolation-level") == "read_committed"};
  // The client connects on its first request, so showing all records needs no cluster.
  const auto steps = [&](Tool& tool) -> std::expected<int, ToolError> {
    if (parsed.has("replay")) return status_of(replay_set_aside(tool, saved));
    RecordPrinter printer(tool.out, parsed.get("output"));
    const auto print = [&](const admin::Record& record) {
      printer.print(record);
      return Done{};
    };
    KZ_CHECK(parsed.has("missing") ? saved.for_each_missing_record(tool, print) : saved.for_each_record(print));
    printer.finish();
    return 0;
  };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_uncaught);
}

}  // namespace

const Command kSetAsideCommand{
    .name = "set-aside",
    .aliases = {},
    .summary = "Show or replay records that a broker has set aside",
    .synopsis = "DIR [--missing | --replay] [-b HOSTS]",
    .description =
        "Before recovery or a truncation removes valid records from a log, the broker saves them in a directory "
        "TOPIC-PARTITION/set-aside-*. This command prints the records in such a directory. With --replay, it produces "
        "those that the partition lacks, with their timestamps, keys and headers. They follow any newer records with "
        "the same keys, so check them with --missing first.",
    .options = kSetAsideOptions,
    .grammar = Grammar::kPlain,
    .run = run_set_aside,
    .examples =
        "kz set-aside /var/lib/kafka/orders-0/set-aside-offsets-50-101\n"
        "kz set-aside /var/lib/kafka/orders-0/set-aside-offsets-50-101 --replay -b broker1:9092\n"};

}  // namespace kz::cmd
