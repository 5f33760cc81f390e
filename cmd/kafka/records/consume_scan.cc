#include "cmd/kafka/records/consume_scan.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <ranges>
#include <span>
#include <utility>

#include "cmd/kafka/records/scan_workers.h"
#include "cmd/process/background_task.h"
#include "cmd/process/wall_clock.h"
#include "cmd/terminal/progress_line.h"
#include "core/admin/run_all.h"
#include "core/base/saturating_add.h"
#include "core/text/duration.h"

namespace kz::cmd {
namespace {

constexpr size_t kConsumeBatchBytes = size_t{1} << 20;
constexpr size_t kReadAheadBytes = size_t{2} << 20;  // for all topics
constexpr size_t kKeptTailBytes = size_t{16} << 20;  // for all topics
// The next topics are read together with the current one if they are small.
constexpr size_t kTopicsAheadMax = 32;
constexpr int64_t kSmallTopicOffsets = 1000;
constexpr std::chrono::seconds kBacklogPollInterval(1);
// Most transactions end within a moment. An idle scan polls about five times per second.
constexpr int64_t kHeldPollsBeforeHint = 10;

// Between its calls, the tool's thread may inspect and destroy a scan.
struct TopicRead {
  admin::ScanOptions options;
  std::unique_ptr<admin::RecordScan> scan{};
  std::vector<admin::ScannedRecords> results{};  // read, and not yet printed
  admin::AdminResult<void> status{};             // of the scan, after those results
  admin::ScanProgress progress{};                // when they were read
  int64_t tail_records_scanned = 0;              // by the backward scan
  int64_t held_polls = 0;

  const std::string& topic() const { return options.selection.topic; }
};

// Reads once, and then for as long as the printer is busy with earlier records. Returns the bytes that it has read.
Task<size_t> read_ahead(TopicRead& read, admin::RecordLimits limits, size_t bytes_max,
                        const std::atomic<bool>& printing) {
  size_t bytes = 0;
  while (read.status && !read.scan->done() && limits.records > 0 && bytes < bytes_max) {
    admin::AdminResult<admin::ScannedRecords> result = co_await read.scan->next_views(limits);
    if (!result) {
      read.status = std::unexpected(std::move(result.error()));
    } else if (!result->records.empty()) {
      limits.records -= result->records.size();
      bytes += read.results.emplace_back(std::move(*result)).bytes;
    }
    if (!printing) break;
  }
  co_return bytes;
}

Task<void> read_all_ahead(admin::Client& client, std::vector<TopicRead*> reads, admin::RecordLimits limits,
                          const std::atomic<bool>& printing) {
  std::vector<Task<size_t>> tasks;
  for (TopicRead* read : reads) tasks.push_back(read_ahead(*read, limits, kReadAheadBytes / reads.size(), printing));
  co_await admin::run_all(client, std::move(tasks));
}

// Puts the records of a backward scan into the order of a forward one, in which a record also waits for the timestamps
// of the earlier ones in its partition.
void merge_forward(std::vector<admin::ScannedRecord>& records) {
  std::map<int32_t, int64_t> latest_ms;
  std::multimap<std::pair<int64_t, int32_t>, admin::ScannedRecord> merged;
  for (const admin::ScannedRecord& record : records | std::views::reverse) {
    int64_t& latest = latest_ms.try_emplace(record.partition, INT64_MIN).first->second;
    latest = std::max(latest, record.timestamp_ms);
    merged.emplace_hint(merged.end(), std::pair(latest, record.partition), record);
  }
  std::ranges::copy(merged | std::views::values, records.begin());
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

// The reader of a pipe may show the records too.
bool records_may_reach_screen() {
  struct stat output{};
  return isatty(STDOUT_FILENO) == 1 || fstat(STDOUT_FILENO, &output) != 0 || S_ISFIFO(output.st_mode);
}

class TopicsReader {
 public:
  TopicsReader(Tool& tool, const ConsumeSettings& plan, ContentDecoder& decoder, RecordPrinter& printer,
               LeftOut& left_out)
      : tool_(tool), plan_(plan), decoder_(decoder), printer_(printer), left_out_(left_out) {
    admin::ScanOptions options = plan.scan;
    workers_.serve(options.selection);
    for (const std::string& topic : plan.topics) reads_.emplace_back(options).options.selection.topic = topic;
  }

  Done run() {
    if (plan_.tail) KZ_RETURN_IF_ERROR(find_tails());
    progress_.clear();
    KZ_RETURN_IF_ERROR(open_scans([](const TopicRead& read) { return read.options; }));
    for (TopicRead& read : reads_) {
      left_out_.report(tool_, read.topic(), *read.scan);
      report_deleted_start(read);
    }
    for (std::span<TopicRead> rest = reads_; !rest.empty() && wants_more();) {
      const std::span<TopicRead> current = plan_.scan.follow ? rest : rest.first(1);
      const bool done = rest.front().scan->done();
      KZ_RETURN_IF_ERROR(print_and_read(current, done                ? std::vector<TopicRead*>()
                                                 : plan_.scan.follow ? next_to_follow()
                                                                     : next_in_order(rest)));
      if (done) rest = rest.subspan(1);
    }
    progress_.clear();
    print_notices();
    return {};
  }

 private:
  bool wants_more() { return printer_.count() < plan_.limit && !tool_.out.reader_gone(); }

  // Runs the task that `start` returns for each item, all at once.
  template <class Items, class Start>
  auto for_all(Items& items, Start start) {
    return tool_.session.run([&](admin::Client& client) {
      std::vector<decltype(start(client, items.front()))> tasks;
      for (auto& item : items) tasks.push_back(start(client, item));
      return admin::run_all(client, std::move(tasks));
    });
  }

  template <class OptionsOf>
  Done open_scans(OptionsOf options_of) {
    auto scans = for_all(reads_, [&](admin::Client& client, const TopicRead& read) {
      return admin::RecordScan::open(client, options_of(read));
    });
    for (size_t i = 0; i < reads_.size(); ++i) {
      KZ_TRY(reads_[i].scan, std::move(scans[i]));
      reads_[i].progress = reads_[i].scan->progress();
    }
    return {};
  }

  // Asks for more than `count` records if the decoder may reject some.
  admin::RecordLimits limits(int64_t count) const {
    return {decoder_.has_filter() ? SIZE_MAX : static_cast<size_t>(count), kConsumeBatchBytes};
  }

  // Returns the current topic, and the small ones behind it that have not been read yet.
  static std::vector<TopicRead*> next_in_order(std::span<TopicRead> rest) {
    std::vector<TopicRead*> chosen;
    for (TopicRead& read : rest | std::views::take(1 + kTopicsAheadMax)) {
      const bool small = read.progress.offsets_done == 0 && read.progress.offsets_total <= kSmallTopicOffsets;
      if (chosen.empty() || (small && read.results.empty() && !read.scan->done())) chosen.push_back(&read);
    }
    return chosen;
  }

  // A topic without new records pauses before it polls, which must not slow down those with a backlog.
  std::vector<TopicRead*> next_to_follow() {
    const auto has_backlog = [](const TopicRead& r) { return r.progress.offsets_done < r.progress.offsets_total; };
    const auto now = std::chrono::steady_clock::now();
    const bool all = now >= poll_at_ || std::ranges::none_of(reads_, has_backlog);
    if (all) poll_at_ = now + kBacklogPollInterval;
    std::vector<TopicRead*> chosen;
    for (TopicRead& read : reads_) {
      if (all || has_backlog(read)) chosen.push_back(&read);
    }
    return chosen;
  }

  // Prints the results of `current`. Meanwhile other threads fetch, decompress and filter the next ones of `chosen`.
  Done print_and_read(std::span<TopicRead> current, std::vector<TopicRead*> chosen) {
    std::vector<std::pair<const std::string*, admin::ScannedRecords>> results;
    admin::AdminResult<void> status;
    int64_t missing = plan_.limit - printer_.count();
    for (TopicRead& read : current) {
      left_out_.report(tool_, read.topic(), *read.scan);
      for (admin::ScannedRecords& result : std::exchange(read.results, {})) {
        if (!decoder_.has_filter()) missing -= std::ssize(result.records);
        results.emplace_back(&read.topic(), std::move(result));
      }
      if (status) status = read.status;
    }
    if (!status || missing <= 0) chosen.clear();
    {
      std::atomic<bool> printing = !results.empty();
      BackgroundTask reading(tool_.session.runtime(), [&, each = limits(missing)] {
        return read_all_ahead(tool_.session.client(), chosen, each, printing);
      });
      for (auto& [topic, result] : results) KZ_RETURN_IF_ERROR(print(*topic, std::move(result)));
      printing = false;
      if (on_screen_ && printer_.count() > 0) progress_.clear();
      printer_.flush();
      if (!wants_more()) return {};
      reading.wait();
    }
    KZ_RETURN_IF_ERROR(status);
    for (TopicRead* read : chosen) report_progress(*read);
    if (!chosen.empty()) show_progress();
    return {};
  }

  void show_progress() {
    if (plan_.scan.follow || (on_screen_ && printer_.count() > 0)) return progress_.clear();
    double done = 0, total = 0;
    int64_t scanned = 0;
    for (const TopicRead& read : reads_) {
      done += static_cast<double>(read.progress.offsets_done);
      total += static_cast<double>(read.progress.offsets_total);
      scanned += read.progress.records_scanned;
    }
    progress_.update(scanned, done / std::max(total, 1.0));
  }

  // At once, because only a signal ends --follow.
  void report_progress(TopicRead& read) {
    const admin::ScanProgress before = std::exchange(read.progress, read.scan->progress());
    if (const int64_t expired = read.progress.offsets_expired - before.offsets_expired; expired > 0) {
      left_out_.report(tool_, "records of " + read.topic(),
                       fmt::format("retention deleted {} offsets before they were read", expired));
    }
    const bool held = read.progress.offsets_held > 0 && read.progress.offsets_done == before.offsets_done;
    read.held_polls = held && plan_.scan.follow ? read.held_polls + 1 : 0;
    if (read.held_polls == kHeldPollsBeforeHint) print_open_transaction_hint();
  }

  Done print(const std::string& topic, admin::ScannedRecords result) {
    for (const admin::ScannedRecord& record : result.records) {
      if (printer_.count() == plan_.limit) break;
      KZ_RETURN_IF_ERROR(printer_.print_if_selected(decoder_, topic, record));
    }
    return {};
  }

  Done find_tails() {
    KZ_RETURN_IF_ERROR(open_scans([](const TopicRead& read) {
      admin::ScanOptions backward = read.options;
      backward.direction = admin::Direction::kBackward;
      backward.follow = false;
      std::swap(backward.start, backward.stop);
      return backward;
    }));
    for (size_t first = 0; first < reads_.size(); first += kTopicsAheadMax) {
      // A short tail often needs just one round trip, which the topics share.
      auto group = reads_ | std::views::drop(first) | std::views::take(kTopicsAheadMax);
      std::vector<TopicRead*> chosen;
      for (TopicRead& read : group) chosen.push_back(&read);
      const std::atomic<bool> printing = false;
      tool_.session.runtime().block_on(
          [&] { return read_all_ahead(tool_.session.client(), chosen, limits(*plan_.tail), printing); });
      for (TopicRead* read : chosen) KZ_RETURN_IF_ERROR(find_tail(*read));
    }
    return {};
  }

  // Finds the last records with the backward scan, and makes the options continue behind those that it has kept. It
  // keeps none if they are many, so that the memory does not depend on --tail.
  Done find_tail(TopicRead& read) {
    const std::unique_ptr<admin::RecordScan> scan = std::move(read.scan);
    KZ_RETURN_IF_ERROR(read.status);
    admin::OffsetsByPartition start;
    admin::ScannedRecords kept;
    const auto fits = [&] { return kept.bytes <= kKeptTailBytes / reads_.size(); };
    for (int64_t count = *plan_.tail;
         !read.results.empty() || (count > 0 && !scan->done() && !tool_.out.reader_gone());) {
      if (read.results.empty()) {
        KZ_TRY(read.results.emplace_back(),
               tool_.session.run([&](admin::Client&) { return scan->next_views(limits(count)); }));
      }
      progress_.update(scan->progress().records_scanned);
      const auto results = std::exchange(read.results, {});
      for (const admin::ScannedRecord& record : results.front().records) {
        if (count == 0) {
          start.emplace(record.partition, record.offset + 1);  // the newest record of its partition that is not needed
          continue;
        }
        if (decoder_.has_filter()) {
          KZ_TRY(const SelectedRecord* const selected, decoder_.select(read.topic(), record));
          if (selected == nullptr) continue;
        }
        --count;
        if (fits()) kept.add(record);
      }
    }
    start.merge(scan->cursor().offsets);
    if (fits() && scan->left_out().empty()) {
      merge_forward(kept.records);
      read.results.push_back(std::move(kept));
      start = scan->start_offsets();
      read.tail_records_scanned = scan->progress().records_scanned;
    }
    admin::ScanOptions& options = read.options;
    options.start = admin::LogPosition::at(start);
    if (!options.follow) options.stop = admin::LogPosition::at(scan->start_offsets());
    if (scan->left_out().empty() || options.follow) return {};
    left_out_.report(tool_, read.topic(), *scan);
    // A partition that returns meanwhile has no known tail.
    std::erase_if(start, [&](const auto& entry) { return scan->left_out().contains(entry.first); });
    if (!start.empty()) options.selection.partitions.clear();
    for (const auto& [partition, offset] : start) options.selection.partitions.push_back(partition);
    return {};
  }

  // A reader that continues at --offset must learn that the records there are gone. 0 stands for the beginning.
  void report_deleted_start(const TopicRead& read) {
    const admin::LogPosition start = plan_.scan.start.value_or(admin::LogPosition());
    if (plan_.tail || start.kind != admin::LogPosition::Kind::kOffset || start.value == 0) return;
    for (const auto& [partition, first] : read.scan->start_offsets()) {
      if (first <= start.value) continue;
      left_out_.report(tool_, fmt::format("offsets {} to {} of {}-{}", start.value, first - 1, read.topic(), partition),
                       "they have been deleted");
    }
  }

  void print_notices() {
    admin::ScanProgress total;
    for (const TopicRead& read : reads_) {
      if (!read.scan->done()) return;
      total.records_scanned += read.progress.records_scanned + read.tail_records_scanned;
      total.offsets_total = saturating_add(total.offsets_total, read.progress.offsets_total);
      total.offsets_held += read.progress.offsets_held;
    }
    const bool empty = printer_.count() == 0 && !left_out_.any();
    if (!plan_.scan.stop && total.offsets_held > 0) {
      print_open_transaction_hint();
    } else if (empty && (isatty(STDOUT_FILENO) == 1 || plan_.since_ms > wall_ms())) {
      fmt::print(stderr, "no records found: {}\n", empty_result_text(plan_, total));
    }
  }

  Tool& tool_;
  const ConsumeSettings& plan_;
  ContentDecoder& decoder_;
  RecordPrinter& printer_;
  LeftOut& left_out_;
  ScanWorkers workers_{tool_.session.runtime().executor()};
  std::vector<TopicRead> reads_;
  const bool on_screen_ = records_may_reach_screen();
  ProgressLine progress_{"records"};
  std::chrono::steady_clock::time_point poll_at_;
};

}  // namespace

Done scan_and_print(Tool& tool, const ConsumeSettings& plan, ContentDecoder& decoder, RecordPrinter& printer,
                    LeftOut& left_out) {
  return TopicsReader(tool, plan, decoder, printer, left_out).run();
}

}  // namespace kz::cmd
