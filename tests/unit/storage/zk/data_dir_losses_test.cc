// Checks that acknowledged transactions survive power losses, failed operations and killed processes.
#include "storage/zk/txn_log_reader.h"
#include "tests/sim/lib/effort.h"
#include "tests/unit/storage/failure_sweep.h"
#include "tests/unit/storage/zk/data_dir_fixture.h"

using namespace kz;
using namespace kz::test::data_dir;

// Checks that recovery finds every acknowledged transaction and nothing that was never written.
static void check_kept(SimDisk& disk, test::ZkWorkload& work, Zxid acknowledged) {
  auto opened = open(disk);
  if (!opened) FAIL(opened.error().message);
  CHECK((*opened)->recovery.last_zxid >= acknowledged);
  CHECK_FALSE((*opened)->recovery.loss.has_value());
  work.forget_after((*opened)->recovery.last_zxid);
  check_equal(**opened, work);
}

TEST_CASE("data dir: power loss at every operation loses nothing that was acknowledged") {
  for (uint64_t seed = 1; seed <= sim::seeds(10); ++seed) {
    bool untouched = false;
    for (int64_t n = 1; !untouched; ++n) {
      CAPTURE(seed);
      CAPTURE(n);
      SimDisk disk(seed * 10000 + static_cast<uint64_t>(n));
      test::ZkWorkload work(seed);
      Zxid acknowledged = 0;
      untouched = true;
      disk.cut_power_at(n);
      // Start three times, so that the power cut also hits recovery and its repairs.
      for (int life = 0; life < 3; ++life) {
        auto opened = open(disk);
        bool powered_off = !opened.has_value();
        if (opened) {
          const Zxid last = (*opened)->recovery.last_zxid;
          REQUIRE(last >= acknowledged);
          REQUIRE_FALSE((*opened)->recovery.loss.has_value());
          REQUIRE(last <= std::ssize(work.history()));
          work.forget_after(last);
          check_equal(**opened, work);
          acknowledged = last;
          DataDir& dir = *(*opened)->dir;
          for (int i = 0; i < 8 && !powered_off; ++i) {
            std::vector<LogRecord> batch{work.next(), work.next()};
            powered_off = !dir.log().append(batch) || !dir.log().sync();
            if (!powered_off) acknowledged = batch.back().zxid;
            if (i == 4 && !powered_off) {
              (void)write_snapshot(disk, kV2, work.model().tree, work.model().sessions, Compression::kNone);
              dir.log().roll();
            }
          }
        }
        untouched = untouched && !powered_off;
        // Without a power cut, unsynced writes remain visible to the next process.
        if (powered_off) disk.power_loss();
      }
      disk.cut_power_at(0);
      check_kept(disk, work, acknowledged);
    }
  }
}

TEST_CASE("data dir: the n-th operation fails, the process restarts, nothing acknowledged is lost") {
  bool untouched = false;
  for (int64_t n = 1; !untouched; ++n) {
    CAPTURE(n);
    SimDisk disk(static_cast<uint64_t>(n));
    test::ZkWorkload work(9);
    Zxid acknowledged = 0;
    disk.fail_nth_operation(n);
    bool failed = false;
    if (auto opened = open(disk)) {
      for (int i = 0; i < 6 && !failed; ++i) {
        const LogRecord record = work.next();
        failed = !commit(*(*opened)->dir, record).has_value();
        if (!failed) acknowledged = record.zxid;
      }
    } else {
      failed = true;
    }
    untouched = !failed;
    disk.fail_nth_operation(0);
    check_kept(disk, work, acknowledged);
  }
}

TEST_CASE("data dir: a full disk fails the write and keeps acknowledged transactions") {
  SimDisk disk(3, 64 * 1024);
  test::ZkWorkload work(11);
  Zxid acknowledged = 0;
  {
    auto opened = open(disk);
    REQUIRE(opened.has_value());
    Status done;
    for (int i = 0; i < 5000 && done; ++i) {
      const LogRecord record = work.next();
      done = commit(*(*opened)->dir, record);
      if (done) acknowledged = record.zxid;
    }
    REQUIRE_FALSE(done.has_value());
    CHECK(done.error().code == Errc::kDiskFull);
    CHECK(acknowledged > 50);
  }
  disk.power_loss();
  disk.set_capacity(1 << 30);
  check_kept(disk, work, acknowledged);
}

TEST_CASE("data dir: recovery makes the unsynced tail of a killed process durable") {
  // After SIGKILL between write and sync, the page cache keeps the tail and recovery includes it. The server then votes
  // with that zxid, so it must not lose the tail later.
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SimDisk disk(seed);
    test::ZkWorkload work(6);
    {
      auto opened = open(disk);
      REQUIRE(opened.has_value());
      for (int i = 0; i < 5; ++i) REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
      for (int i = 0; i < 3; ++i) {
        const LogRecord record = work.next();
        REQUIRE((*opened)->dir->log().append({&record, 1}).has_value());
      }
    }
    {
      auto opened = open(disk);
      REQUIRE(opened.has_value());
      check_equal(**opened, work);
    }
    disk.power_loss();
    auto opened = open(disk);
    REQUIRE(opened.has_value());
    CAPTURE(seed);
    check_equal(**opened, work);
  }
}

TEST_CASE("data dir: recovery rewrites data that a failed sync left in the page cache") {
  // Linux marks pages clean after a failed fdatasync, so another sync alone would not write them.
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SimDisk disk(seed);
    test::ZkWorkload work(6);
    {
      DataDirOptions writer = options();
      if (seed % 2 == 0) writer.log.preallocate_bytes = 0;  // the file then looks as if it was closed
      auto opened = open(disk, writer);
      REQUIRE(opened.has_value());
      for (int i = 0; i < 5; ++i) REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
      const LogRecord record = work.next();
      REQUIRE((*opened)->dir->log().append({&record, 1}).has_value());
      disk.fail_paths("log.");
      REQUIRE_FALSE((*opened)->dir->log().sync().has_value());
      disk.fail_paths("");
    }
    {
      auto opened = open(disk);
      REQUIRE(opened.has_value());
      check_equal(**opened, work);
    }
    disk.power_loss();
    auto opened = open(disk);
    REQUIRE(opened.has_value());
    CAPTURE(seed);
    check_equal(**opened, work);
  }
}

// Startup must either recover the whole tree or fail. The next startup must recover it.
static void sweep_recovery(void (*leave)(SimDisk&, test::ZkWorkload&)) {
  test::sweep_failures([&](test::DiskFault& fault) {
    SimDisk disk(1);
    test::ZkWorkload work(9);
    leave(disk, work);
    if (const auto opened = fault.during(disk, [&] { return open(disk); })) check_equal(**opened, work);
    const auto opened = open(disk);
    REQUIRE(opened.has_value());
    check_equal(**opened, work);
  });
}

static void take_snapshot(SimDisk& disk, test::ZkWorkload& work) {
  REQUIRE(write_snapshot(disk, kV2, work.model().tree, work.model().sessions, Compression::kNone));
}

TEST_CASE("failed operations: a data dir with snapshots and logs") {
  sweep_recovery([](SimDisk& disk, test::ZkWorkload& work) {
    const auto opened = open(disk);
    for (int i = 1; i <= 14; ++i) {
      REQUIRE(commit(*(*opened)->dir, work.next()));
      if (i % 5 == 0) take_snapshot(disk, work);
      if (i % 4 == 0) (*opened)->dir->log().roll();
    }
  });
}

TEST_CASE("failed operations: a data dir with only a snapshot") {
  sweep_recovery([](SimDisk& disk, test::ZkWorkload& work) {
    REQUIRE(disk.create_directories(kV2));
    for (int i = 0; i < 5; ++i) work.next();
    take_snapshot(disk, work);
  });
}

TEST_CASE("failed operations: a data dir with a leader's snapshot from the beginning of an epoch") {
  sweep_recovery([](SimDisk& disk, test::ZkWorkload& work) {
    REQUIRE(open(disk).has_value());
    for (int i = 0; i < 5; ++i) work.next();
    work.model().tree.set_last_zxid(Zxid{2} << 32);
    take_snapshot(disk, work);
  });
}

TEST_CASE("data dir: recovery makes the truncation of a killed process durable") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SimDisk disk(seed);
    REQUIRE(commit(*open(disk).value()->dir, test::ZkWorkload(3).next()));
    REQUIRE(disk.open(kV2 + "/log.1", OpenMode::kReadWrite).value()->truncate(kLogHeaderSize));
    REQUIRE(open(disk).value()->recovery.last_zxid == 0);
    disk.power_loss();
    REQUIRE(open(disk).value()->recovery.last_zxid == 0);
  }
}
