// Tests races between a log's file operations and another thread. A WatchedFs hook plays the other thread.
#include <unistd.h>

#include <atomic>
#include <thread>

#include "storage/kafka/names.h"
#include "tests/unit/storage/kafka/cleaner_fixture.h"
#include "tests/unit/storage/kafka/manager_fixture.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

namespace {

struct Raced : CleanerFixture {
  Raced() {
    fs = &watched;
    start();
    write(40);
  }
  void remove_deleted() {
    logs->remove_due(INT64_MAX);
    watched.open_files().close_idle(SIZE_MAX);
  }
  void delete_sealed() {
    REQUIRE(log->set_log_start_offset(active_base()));
    REQUIRE(delete_old_segments(*log, kTime) > 0);
    remove_deleted();
  }
};

}  // namespace

TEST_CASE("races: retention deletes segments during a canceled cleaning pass") {
  Raced f;
  once(f.watched.after_read, [&] {
    ++f.config.delete_retention_ms;
    f.log->set_config(f.config);
    f.delete_sealed();
  });
  f.cleaner->wake_workers();
  REQUIRE(f.failures.empty());
  f.write(20);
  f.cleaner->wake_workers();
  CHECK(f.checkpoint() == f.entry(f.active_base()));
}

TEST_CASE("races: a missing file of a live segment stops the compaction of that log only") {
  Raced f;
  REQUIRE(f.disk.remove("/a/t-0/" + segment_file_name(0, kLogSuffix)));
  f.remove_deleted();
  f.cleaner->wake_workers();
  CHECK(f.logs->cleaning_error(f.log).has_value());
  CHECK(f.failures.empty());
}

TEST_CASE("races: compaction and a read start during a truncation") {
  Raced f;
  once(f.watched.before_sync, [&] {
    f.remove_deleted();
    f.cleaner->wake_workers();
    const auto read = f.log->read(40, 100, INT64_MAX, ReadLimit::kAtLeastOneBatch);
    REQUIRE(!read);
    f.log->storage_failed(read.error(), "reading");
  });
  REQUIRE(restart(*f.log, 0));
  CHECK(f.failures.empty());
}

TEST_CASE("races: a reader of a deleted log does not fail the directory") {
  Raced f;
  REQUIRE(f.logs->remove(kCompacted));
  f.remove_deleted();
  const auto read = f.log->read(0, 100, INT64_MAX, ReadLimit::kAtLeastOneBatch);
  REQUIRE(!read);
  f.log->storage_failed(read.error(), "reading");
  CHECK(f.failures.empty());
}

TEST_CASE("races: a reader whose segment is replaced reads the new one") {
  Raced f;
  once(f.watched.after_read, [&] {
    f.cleaner->wake_workers();
    f.remove_deleted();
  });
  SUBCASE("fetch") { CHECK(f.log->read(0, 100, INT64_MAX, ReadLimit::kAtLeastOneBatch)); }
  SUBCASE("committed") { CHECK(f.log->read_committed(0, 100, INT64_MAX, ReadLimit::kAtLeastOneBatch)); }
  SUBCASE("by time") { CHECK(f.log->find_by_timestamp(kTime)); }
}

TEST_CASE("races: retention deletes segments during a flush") {
  Raced f;
  f.crash();
  f.start();  // recovery leaves the rebuilt indexes unsynced
  // Make a segment file sync first, because an index is locked during its own sync.
  const Slice batch = batch_of(1);
  const auto segment = f.log->segments().view().segments.front();
  const storage::BatchInfo info{.position = segment->size(), .size = std::ssize(batch.bytes()), .max_timestamp = kTime};
  REQUIRE(segment->append(batch.bytes(), {&info, 1}, INT64_MAX));
  once(f.watched.before_sync, [&] { f.delete_sealed(); });
  CHECK(f.log->flush());
  CHECK(f.failures.empty());
}

TEST_CASE("races: a read does not cache a position from before a truncation") {
  WatchedManagerFixture f;
  const auto m = f.started();
  const auto log = make(*m, {"t", 0});
  for (int i = 0; i < 2; ++i) REQUIRE(append(*log, batch_of(1)));
  once(f.watched.after_read, [&] { REQUIRE(truncate(*log, 1)); });
  REQUIRE(log->read(0, INT64_MAX, INT64_MAX, ReadLimit::kAtLeastOneBatch));
  for (int i = 0; i < 2; ++i) REQUIRE(append(*log, batch_of(1, kTime, {}, 50)));
  CHECK(read_bases(*log, 2) == std::vector<Offset>{2});
}

TEST_CASE("races: an index does not cache a block from before a truncation") {
  WatchedManagerFixture f;
  OffsetIndex index(f.watched, "/index", 0);
  REQUIRE(index.create(true));
  const auto fill = [&](int64_t batch_bytes) {
    REQUIRE(index.truncate_to(0));
    for (Offset o = 1; o < 4; ++o) REQUIRE(index.append(o, o * batch_bytes));
    REQUIRE(index.file().flush(false));
  };
  fill(100);
  once(f.watched.after_read, [&] { fill(70); });
  (void)index.lookup(2);
  CHECK(index.lookup(2).position == 140);
}

TEST_CASE("races: shutdown waits for all disk threads including those of a failed directory") {
  ManagerFixture f;
  f.threads = true;
  std::atomic<int> completions{0};
  const auto slowly = [&](Result<int>) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    ++completions;
  };
  const auto m = f.started();
  const auto log = make(*m, {"t", 0});
  log->storage_failed(fail(Errc::kIo).error(), "testing");
  log->delete_old_segments(at(kTime), slowly);
  m->shutdown();
  CHECK(completions == 1);
  log->delete_old_segments(at(kTime), slowly);
  CHECK(completions == 2);
}

TEST_CASE("races: no log moves into a directory that is being closed") {
  WatchedManagerFixture f;
  const auto m = f.started();
  const TopicPartition tp{"t", 1};
  REQUIRE(append(*make(*m, {"t", 0}), batch_of(1)));
  REQUIRE(append(*make(*m, tp), batch_of(1)));
  const auto log = m->find_log(tp);
  REQUIRE(m->directory_of(tp) == "/b");
  REQUIRE(m->move_to(tp, "/a"));
  once(f.watched.before_sync, [&] { m->complete_move(tp, INT64_MAX, [](Result<bool>) {}); });
  m->shutdown();
  CHECK(f.disk.present("/a/.kafka_cleanshutdown"));
  CHECK(log->local().is_closed_or_offline());
}

// Each operation would deadlock if the sync held a lock that it needs.
TEST_CASE("races: a log's syncs block neither its indexes nor a truncation that removes nothing") {
  Raced f;
  const auto segment = f.log->segments().list().back();
  const AbortedEntry aborted{5, f.active_base(), f.active_base(), f.active_base()};
  REQUIRE(segment->txn_index().append(aborted));
  REQUIRE(segment->offset_index().file().truncate(0));
  int syncs = 0;
  f.watched.before_sync = [&] {
    ++syncs;
    CHECK(segment->offset_index().file().count() == 0);
    CHECK(segment->txn_index().entries().size() == 1);
    // On the thread of the sync, ThreadSanitizer would report the order of the locks.
    std::thread([&] { CHECK(truncate(*f.log, f.log->log_end_offset())); }).join();
  };
  REQUIRE(f.log->flush());
  f.watched.before_sync = [] {};
  CHECK(syncs >= 2);
}

TEST_CASE("races: a deletion that waits for a log's sync does not block its jobs") {
  Raced f;
  std::thread deletion;
  std::atomic<pid_t> thread_id = 0;
  once(f.watched.before_sync, [&] {
    deletion = std::thread([&] {
      thread_id = ::gettid();
      CHECK(f.log->local().rename_for_deletion("t-0.0123-delete"));
    });
    // The thread sleeps only when it waits for the lock that the sync holds.
    while (
        !posix_fs().read_file(fmt::format("/proc/self/task/{}/stat", thread_id.load())).value_or("").contains(") S "))
      std::this_thread::yield();
    std::thread([&] { f.log->fence(100, {}); }).join();
  });
  REQUIRE(f.log->flush());
  deletion.join();
}
