// Tests the log cleaner with concurrent readers and writers.
#include <atomic>
#include <filesystem>
#include <thread>

#include "storage/bounds.h"
#include "tests/unit/storage/kafka/cleaner_fixture.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

TEST_CASE("reads and appends continue while segments are replaced") {
  CleanerFixture f(1, true);
  f.config.segment_bytes = 4000;
  f.config.file_delete_delay_ms = 0;
  f.start();
  std::atomic<bool> over{false};
  std::atomic<int> rounds{0};
  std::string wrong;
  std::thread reader([&] {
    while (!over && wrong.empty()) {
      for (Offset next = 0; next < f.log->log_end_offset();) {
        const auto read = f.log->read(next, 500, INT64_MAX, ReadLimit::kAtLeastOneBatch);
        if (!read) {
          wrong = read.error().what;
          return;
        }
        std::string bytes;
        for (const auto& piece : read->records.pieces()) bytes += std::get<Slice>(piece).text();
        kafka::BatchIterator batches(as_bytes(bytes));
        const Offset before = next;
        while (const auto batch = batches.next()) {
          const BatchView view(*batch);
          if (!view.crc_ok() || view.last_offset() < next) wrong = "a corrupt batch or one below the fetch offset";
          next = view.last_offset() + 1;
        }
        if (next == before || batches.remaining() > 0) {
          wrong = "not a whole batch at " + std::to_string(before);
          return;
        }
      }
      ++rounds;
    }
  });
  for (int i = 0; i < 100 || rounds < 3; ++i) {
    for (int n = 0; n < 10; ++n) {
      std::promise<bool> written;
      f.log->append_as_leader(batch_of(5, kTime, {}, 50), 0, AppendOrigin::kClient, 9, at(kTime),
                              [&](AppendResult r) { written.set_value(r.has_value()); });
      REQUIRE(written.get_future().get());
    }
    f.log->set_high_watermark(f.log->log_end_offset());
    f.cleaner->wake_workers();
    f.logs->remove_due(kTime + 1);
    if (!wrong.empty()) break;
  }
  while (wrong.empty() && f.log->size_bytes() > 50'000) f.cleaner->wake_workers();  // 400,000 bytes were written
  over = true;
  reader.join();
  CHECK(wrong.empty());
  f.cleaner->stop();
  CHECK(f.failures.empty());
}

TEST_CASE("read_committed reads expose no aborted records during compaction") {
  CleanerFixture f(1, true);
  f.config.segment_bytes = 700;
  f.config.file_delete_delay_ms = 0;
  f.start();
  // Counts the aborted records that a consumer would return from one fetch.
  const auto shown = [](const LogReadInfo& read, Offset& next) {
    std::string bytes;
    for (const auto& piece : read.records.pieces()) bytes += std::get<Slice>(piece).text();
    size_t wrong = 0;
    bool skipping = false;
    kafka::BatchIterator batches(as_bytes(bytes));
    while (const auto batch = batches.next()) {
      const BatchView view(*batch);
      next = view.last_offset() + 1;
      for (const AbortedTxn& txn : read.aborted) skipping = skipping || txn.first_offset == view.base_offset();
      kafka::RecordIterator records(view, view.body());
      kafka::RecordView r;
      while (records.next(r)) {
        if (view.control())
          skipping = false;
        else if (!skipping && as_text(r.value) == "aborted")
          ++wrong;
      }
    }
    return wrong;
  };
  std::atomic<bool> over{false};
  std::atomic<size_t> wrong{0}, rounds{0};
  std::thread reader([&] {
    while (!over) {
      for (Offset next = 0; next < f.log->high_watermark();) {
        const auto read = f.log->read_committed(next, 300, f.log->high_watermark(), ReadLimit::kAtLeastOneBatch);
        const Offset before = next;
        if (read) wrong += shown(*read, next);
        if (next == before) break;
      }
      ++rounds;
    }
  });
  int32_t sequence = 0;
  const auto write = [&](Slice batch, AppendOrigin origin) {
    std::promise<bool> written;
    f.log->append_as_leader(std::move(batch), 0, origin, 9, at(kTime),
                            [&](AppendResult r) { written.set_value(r.has_value()); });
    REQUIRE(written.get_future().get());
  };
  for (int i = 0; i < 300 || rounds < 3; ++i) {
    const bool committed = i % 2 == 0;
    kafka::BatchBuilder b({.producer_id = 9, .producer_epoch = 0, .base_sequence = sequence++, .transactional = true});
    b.append(kTime, as_bytes("k" + std::to_string(i)), as_bytes(std::string_view(committed ? "committed" : "aborted")));
    write(b.finish(), AppendOrigin::kClient);
    const auto type = committed ? kafka::ControlType::kCommit : kafka::ControlType::kAbort;
    write(kafka::build_end_txn_marker(0, kTime, 0, 9, 0, {type, 0}), AppendOrigin::kCoordinator);
    f.log->set_high_watermark(f.log->log_end_offset());
    if (i % 10 == 9) f.cleaner->wake_workers();
    f.logs->remove_due(kTime + 1);
  }
  over = true;
  reader.join();
  CHECK(wrong == 0);
  f.cleaner->stop();
  CHECK(f.failures.empty());
}

TEST_CASE("the number of cleaner threads is capped") {
  const auto threads = [] { return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {}); };
  CleanerFixture f(1, true);
  f.start();
  const auto before = threads();
  f.cleaner->set_options({.threads = 1000});
  f.cleaner->wake_workers();
  CHECK(threads() - before <= storage::kDiskThreadsMax);
  f.cleaner->stop();
}
