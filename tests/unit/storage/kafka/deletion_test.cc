// Tests deleting a log during a flush. The rename must wait for the flush, and later use of the deleted log must not
// take the directory offline.
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "storage/kafka/log_manager.h"
#include "tests/unit/storage/kafka/log_fixture.h"
#include "tests/unit/storage/watched_fs.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

namespace {

struct Deletion {
  Deletion() {
    LogManagerOptions options;
    options.dirs = {"/a"};
    options.wall_ms = [] { return kTime; };
    options.background = false;
    m = std::make_unique<LogManager>(fs, options);
    m->on_directory_failed = [this](const std::string& dir, const std::string&) { failed.push_back(dir); };
    REQUIRE(m->open());
    REQUIRE(m->load());
    REQUIRE(m->get_or_create(tp, {}, {}, true));
    log = m->find_log(tp);
    REQUIRE(append(*log, batch_of(3)));
  }
  sim::SimDisk disk{3};
  WatchedFs fs{disk};
  const TopicPartition tp{"t", 0};
  std::vector<std::string> failed;
  std::unique_ptr<LogManager> m;
  std::shared_ptr<Log> log;
};

}  // namespace

TEST_CASE("the rename for deletion waits for a flush in progress") {
  Deletion d;
  std::mutex mutex;
  std::condition_variable changed;
  bool renamed = false;
  bool renamed_during_sync = false;
  std::thread remover;
  d.fs.after_rename = [&] {
    std::lock_guard lock(mutex);
    renamed = true;
    changed.notify_all();
  };
  d.fs.before_sync = [&] {
    if (remover.joinable()) return;
    remover = std::thread([&] { CHECK(d.m->remove(d.tp)); });
    // Wait long enough for the other thread to reach the rename if it is not blocked.
    std::unique_lock lock(mutex);
    renamed_during_sync = changed.wait_for(lock, std::chrono::milliseconds(100), [&] { return renamed; });
  };
  CHECK(d.log->flush());
  REQUIRE(remover.joinable());
  remover.join();
  CHECK_FALSE(renamed_during_sync);
  CHECK(renamed);
  CHECK(d.failed.empty());
}

TEST_CASE("flushing a deleted log succeeds and leaves the directory online") {
  Deletion d;
  d.log->begin_leader_epoch(5, {});
  REQUIRE(append(*d.log, batch_of(1), 5));  // the leader epoch checkpoint is now dirty
  REQUIRE(d.m->remove(d.tp));
  CHECK(d.log->flush());
  d.m->remove_due(kTime + 3'600'000);
  CHECK(d.log->flush());
  CHECK(d.failed.empty());
  // The directory is still usable.
  REQUIRE(d.m->get_or_create({"u", 0}, {}, {}, true));
  CHECK(append(*d.m->find_log({"u", 0}), batch_of(1)));
}

TEST_CASE("a log whose deletion fails for lack of resources stays, so that a retry deletes it") {
  for (const Errc code : {Errc::kTooManyOpenFiles, Errc::kDiskFull}) {
    Deletion d;
    d.m->shares_isr = [](const TopicPartition&) { return false; };
    d.m->before_truncation = [code](const std::string&, const TopicPartition&, Offset) -> Status { return fail(code); };
    REQUIRE(!d.m->remove(d.tp));
    d.m->before_truncation = nullptr;
    CHECK(d.m->remove(d.tp));
    CHECK(!d.disk.present("/a/t-0"));
  }
}
