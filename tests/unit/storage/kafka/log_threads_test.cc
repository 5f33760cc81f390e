// Tests a Log with concurrent appends, reads, checkpoints and flushes. Also runs under TSan.
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <thread>

#include "storage/kafka/log_manager.h"
#include "tests/unit/storage/kafka/log_fixture.h"
#include "tests/unit/temp_dir.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

namespace {

// Reads a chain of file slices.
std::string read_chain(const Chain& chain) {
  std::string out;
  for (const auto& piece : chain.pieces()) {
    const auto& f = std::get<FileSlice>(piece);
    std::string part(static_cast<size_t>(f.size), 0);
    REQUIRE(::pread(f.fd, part.data(), part.size(), f.position) == f.size);
    out += part;
  }
  return out;
}

}  // namespace

TEST_CASE("concurrent appends each complete once and readers see whole batches in order") {
  const TempDir dir;
  const std::string& root = dir.path;
  constexpr int kThreads = 3;
  constexpr int kAppends = 400;
  {
    LogManagerOptions options;
    options.dirs = {root};
    LogManager m(posix_fs(), options);
    REQUIRE(m.open());
    REQUIRE(m.load());
    LogConfig config;
    config.segment_bytes = 20'000;
    config.index_interval_bytes = 500;
    REQUIRE(m.get_or_create({"t", 0}, config, {}, true));
    auto log = m.find_log({"t", 0});
    std::atomic<int> completed{0};
    std::atomic<int64_t> offset_sum{0};
    std::atomic<bool> stop{false};
    std::atomic<int> bad{0};
    std::vector<std::thread> threads;
    for (int t = 0; t < kThreads; ++t)
      threads.emplace_back([&, t] {
        for (int i = 0; i < kAppends; ++i)
          log->append_as_leader(batch_of(1 + t, kTime + i), 0, AppendOrigin::kClient, 9, at(kTime),
                                [&, t](AppendResult r) {
                                  if (!r || r->last_offset - r->first_offset != t) ++bad;
                                  if (r) offset_sum += r->first_offset;
                                  ++completed;
                                });
      });
    threads.emplace_back([&] {  // a consumer at the tail
      Offset next = 0;
      while (!stop || next < log->log_end_offset()) {
        log->set_high_watermark(log->log_end_offset());
        const auto r = log->read(next, 5000, log->high_watermark(), ReadLimit::kAtLeastOneBatch);
        if (!r) {
          ++bad;
          return;
        }
        const std::string bytes = read_chain(r->records);
        kafka::BatchIterator it(as_bytes(bytes));
        while (auto b = it.next()) {
          const BatchView view(*b);
          if (view.base_offset() != next || !view.crc_ok()) ++bad;
          next = view.last_offset() + 1;
        }
        if (it.remaining() != 0) ++bad;
      }
    });
    threads.emplace_back([&] {  // housekeeping
      while (!stop) {
        if (!log->flush()) ++bad;
        m.write_checkpoints();
        (void)log->find_by_timestamp(kTime + 10);
        (void)log->find_max_timestamp();
        (void)log->producers();
      }
    });
    for (int t = 0; t < kThreads; ++t) threads[static_cast<size_t>(t)].join();
    // Callbacks run on the thread that did the write: another appender, or a disk thread if the disk is slow.
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(5);
    while (completed < kThreads * kAppends && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
    stop = true;
    for (size_t t = kThreads; t < threads.size(); ++t) threads[t].join();
    CHECK(completed == kThreads * kAppends);
    CHECK(bad == 0);
    CHECK(log->log_end_offset() == kAppends * (1 + 2 + 3));
    CHECK(offset_sum > 0);
    CHECK(log->segment_count() > 3);
    m.shutdown();
  }
}

TEST_CASE("the last stable offset never passes an open transaction") {
  LogFixture f;
  const auto log = f.create();
  std::atomic<bool> stop{false};
  std::atomic<int> shown{0};
  std::vector<std::thread> readers;
  for (int i = 0; i < 4; ++i) {  // more threads than cores, so they are preempted anywhere
    readers.emplace_back([&] {
      while (!stop) {
        // Records have even offsets, and their markers have odd offsets.
        const Offset stable = log->last_stable_offset();
        if (stable % 2 == 1 && log->log_end_offset() <= stable) ++shown;
      }
    });
  }
  for (int32_t i = 0; i < 10'000; ++i) {
    const BatchOptions options{.producer_id = 9, .producer_epoch = 0, .base_sequence = i, .transactional = true};
    const auto record = append(*log, batch_of(1, kTime, options));
    log->set_high_watermark(log->log_end_offset());
    const Slice end = kafka::build_end_txn_marker(0, kTime, 0, 9, 0, {kafka::ControlType::kCommit, 0});
    const auto marker = append(*log, end, 0, AppendOrigin::kCoordinator);
    log->set_high_watermark(log->log_end_offset());
    if (!record || !marker) ++shown;
  }
  stop = true;
  for (auto& reader : readers) reader.join();
  CHECK(shown == 0);
  CHECK(log->last_stable_offset() == 20'000);
}

TEST_CASE("close() snapshots the producers while another thread expires them") {
  LogFixture f;
  const auto log = f.create();
  for (int64_t id = 0; id < 100; ++id) {
    REQUIRE(append(*log, batch_of(1, kTime, {.producer_id = id, .producer_epoch = 0, .base_sequence = 0})));
  }
  log->local().remove_expired_producers(kTime);
  std::jthread expiry([&] { log->local().remove_expired_producers(2 * kTime); });
  CHECK(log->close());
  expiry.join();
  CHECK(log->producers().empty());
}
