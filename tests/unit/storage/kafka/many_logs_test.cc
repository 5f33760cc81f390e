// Tests the disk cost of shutdown and recovery for brokers with many idle partitions.
#include <set>
#include <thread>

#include "tests/unit/storage/kafka/manager_fixture.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

namespace {

constexpr int kLogs = 100;

void check_logs(LogManager& m) {
  CHECK(m.was_clean());
  for (int i = 0; i < kLogs; ++i) {
    CAPTURE(i);
    const auto log = m.find_log({"t", i});
    REQUIRE(log);
    CHECK(log->log_end_offset() == i % 3 + 1);
    CHECK(log->latest_epoch() == 3);
    CHECK(log->recovery_point() == log->log_end_offset());
  }
}

// Writes records of epoch 3 to each log and shuts down cleanly.
void fill_and_stop(ManagerFixture& f) {
  auto m = f.started({"/a"});
  for (int i = 0; i < kLogs; ++i) {
    const auto log = make(*m, {"t", i});
    log->begin_leader_epoch(3, {});
    REQUIRE(append(*log, batch_of(i % 3 + 1), 3));
  }
  const int64_t before = f.disk.syncs();
  m->shutdown();
  CHECK(f.disk.syncs() - before < 10);
}

}  // namespace

TEST_CASE("shutdown closes many logs with one file system sync and survives a power loss") {
  ManagerFixture f;
  fill_and_stop(f);
  f.disk.power_loss();
  check_logs(*f.started({"/a"}));
}

TEST_CASE("a shutdown is unclean if the file system sync fails") {
  ManagerFixture f;
  {
    auto m = f.started({"/a"});
    for (int i = 0; i < kLogs; ++i) REQUIRE(append(*make(*m, {"t", i}), batch_of(1)));
    f.disk.fail_file_system_sync(true);
    m->shutdown();
  }
  CHECK(!f.disk.present("/a/.kafka_cleanshutdown"));
  CHECK(!f.disk.present("/a/recovery-point-offset-checkpoint"));
  auto m = f.started({"/a"});
  CHECK(!m->was_clean());
  CHECK(m->find({"t", 99})->log_end_offset() == 1);
}

TEST_CASE("shutdown does not touch logs that were idle since startup") {
  ManagerFixture f;
  fill_and_stop(f);
  {
    auto m = f.started({"/a"});
    check_logs(*m);
    // The controller starts a new leader epoch after each restart.
    for (int i = 0; i < kLogs; ++i) m->find_log({"t", i})->begin_leader_epoch(5, {});
    const int64_t before = f.disk.operations();
    m->write_checkpoints();
    m->shutdown();
    CHECK(f.disk.operations() - before < kLogs);
  }
  f.disk.power_loss();
  auto m = f.started({"/a"});
  check_logs(*m);
  // An epoch is persisted once it has a record.
  const auto log = m->find_log({"t", 0});
  log->begin_leader_epoch(7, {});
  REQUIRE(append(*log, batch_of(1), 7));
  REQUIRE(log->flush());
  f.disk.power_loss();
  m.reset();
  m = f.started({"/a"});
  CHECK(!m->was_clean());
  CHECK(m->find_log({"t", 0})->latest_epoch() == 7);
  CHECK(m->find_log({"t", 0})->end_offset_for_epoch(3).end_offset == 1);
}

TEST_CASE("a long recovery logs its progress periodically") {
  ManagerFixture f;
  fill_and_stop(f);
  f.started({"/a"});  // and killed
  const auto m = f.manager({"/a"});
  m->config_of = [&](const std::string&) {
    f.wall += 125;
    return LogConfig{};
  };
  REQUIRE(m->open());
  static std::vector<std::string> lines;
  log::set_sink([](const log::Line& line) {
    if (line.message.ends_with("logs in /a")) lines.emplace_back(line.message);
  });
  CHECK(m->load());
  log::set_sink(nullptr);
  CHECK(lines == std::vector<std::string>{"Loaded 40 of 100 logs in /a", "Loaded 80 of 100 logs in /a",
                                          "Loaded 100 of 100 logs in /a"});
}

TEST_CASE("recovery uses one thread per core unless configured otherwise") {
  ManagerFixture f;
  fill_and_stop(f);
  f.started({"/a"});  // and killed
  const auto check = [&](LogThreads threads, bool background, size_t expected) {
    LogManagerOptions options;
    options.dirs = {"/a"};
    options.background = background;
    LogManager m(f.disk, options);
    std::mutex mutex;
    std::condition_variable came;
    std::set<std::thread::id> seen;
    // Each thread waits for the others; otherwise one thread might load every log.
    m.config_of = [&](const std::string&) {
      std::unique_lock lock(mutex);
      if (seen.insert(std::this_thread::get_id()).second) {
        came.notify_all();
        came.wait_for(lock, std::chrono::minutes(1), [&] { return seen.size() >= expected; });
      }
      return LogConfig{};
    };
    REQUIRE(m.open());
    REQUIRE(m.load(threads));
    CHECK(!m.was_clean());
    CHECK(m.all().size() == kLogs);
    CHECK(seen.size() == expected);
  };
  check({.cores = 3}, true, 3);
  check({.recovery = 1, .cores = 3}, true, 1);
  check({.cores = 3}, false, 1);
}
