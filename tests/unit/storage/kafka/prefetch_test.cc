// Reads that must not wait for the disk, and the prefetches that load their data.
#include "tests/unit/storage/kafka/log_fixture.h"

namespace kz::test {

TEST_CASE("a cached read does no I/O until a disk thread has loaded the records") {
  LogFixture f;
  std::vector<std::move_only_function<void()>> jobs;
  f.environment->read_pool = [&](std::move_only_function<void()> job) {
    jobs.push_back(std::move(job));
    return true;
  };
  f.config.index_interval_bytes = 1;
  const auto log = f.create();
  for (int i = 0; i < 1200; ++i) {  // enough to write index blocks to the file
    log->append_as_leader(batch_of(1), 0, AppendOrigin::kClient, 9, at(kTime), [](AppendResult r) { REQUIRE(r); });
  }
  const size_t batch_bytes = batch_of(1).size();
  LogReadRequest request{100, static_cast<int64_t>(3 * batch_bytes), 1000, true};
  const auto fails_with = [&](Errc code) {
    const auto read = log->read_cached(request);
    return !read && read.error().code == code;
  };
  f.disk.set_cache_miss_chance(1);  // for the whole test, as on a file system that has its own cache
  const int64_t operations = f.disk.operations();
  CHECK(fails_with(Errc::kWouldBlock));
  int notifications = 0;
  for (int i = 0; i < 2; ++i) log->prefetch(request, [&] { ++notifications; });
  CHECK(fails_with(Errc::kWouldBlock));
  CHECK(f.disk.operations() == operations);
  REQUIRE(jobs.size() == 1);

  SUBCASE("a larger read needs its own prefetch") {
    jobs[0]();
    CHECK(log->read_cached(request).value().records.size() == 3 * batch_bytes);
    request.max_bytes *= 10;
    CHECK(fails_with(Errc::kWouldBlock));
  }
  SUBCASE("an error of the disk thread reaches the reader") {
    f.environment->shares_isr = [](const TopicPartition&) { return false; };  // so that the log stays online
    f.disk.fail_paths(".log");
    jobs[0]();
    CHECK(fails_with(Errc::kIo));
    CHECK(fails_with(Errc::kWouldBlock));
  }
  SUBCASE("a truncation invalidates what was loaded") {
    jobs[0]();
    log->truncate_to(500, 1, [](Status s) { REQUIRE(s); });
    CHECK(fails_with(Errc::kWouldBlock));
  }
  CHECK(notifications == 1);
}

TEST_CASE("a cached read opens no file that another thread evicts meanwhile") {
  LogFixture f;
  f.environment->read_pool = [](std::move_only_function<void()>) { return true; };
  f.config.index_interval_bytes = 1;
  const auto log = f.create();
  for (int i = 0; i < 5000; ++i) {  // enough for an index of several blocks
    log->append_as_leader(batch_of(1), 0, AppendOrigin::kClient, 9, at(kTime), [](AppendResult r) { REQUIRE(r); });
  }
  // Evicts at the first check of a read, at the second check of the next read, and so on.
  int checks = 0;
  for (int evict_at = 0; evict_at <= checks; ++evict_at) {
    CAPTURE(evict_at);
    // This read opens the files, and caches another block of the index.
    REQUIRE(log->read(3000, 1000, 5000, ReadLimit::kAtLeastOneBatch));
    checks = 0;
    f.disk.on_cache_check([&] {
      if (checks++ == evict_at) f.disk.open_files().close_idle(100);
    });
    const int64_t opens = f.disk.opens();
    const auto read = log->read_cached({100 + evict_at, 1000, 5000, true});
    CHECK((read || read.error().code == Errc::kWouldBlock));
    CHECK(f.disk.opens() == opens);
    f.disk.on_cache_check({});
  }
  CHECK(checks >= 3);  // the index, a batch header and the records
}

}  // namespace kz::test
