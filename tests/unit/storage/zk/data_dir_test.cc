// Tests recovery of a ZooKeeper data directory and the errors that it reports.
#include "storage/zk/file_names.h"
#include "storage/zk/purge.h"
#include "tests/unit/storage/zk/data_dir_fixture.h"

using namespace kz;
using namespace kz::test::data_dir;

TEST_CASE("data dir: an empty server writes snapshot.0, and all of it is durable") {
  SimDisk disk(1);
  {
    auto first = open(disk);
    REQUIRE(first.has_value());
    CHECK((*first)->recovery.snapshot_zxid == -1);
    CHECK((*first)->recovery.last_zxid == 0);
  }
  disk.power_loss();
  CHECK(disk.present(kV2 + "/snapshot.0"));
  auto second = open(disk);
  REQUIRE(second.has_value());
  CHECK((*second)->recovery.snapshot_zxid == 0);
}

TEST_CASE("data dir: a second server cannot lock the directory") {
  SimDisk disk(1);
  auto first = open(disk);
  REQUIRE(first.has_value());
  auto second = open(disk);
  REQUIRE_FALSE(second.has_value());
  CHECK(second.error().message == "Data directory /data is in use by another server; stop it, or use another dataDir");
  CHECK(second.error().directory);
  first->reset();
  CHECK(open(disk).has_value());
}

TEST_CASE("data dir: all logged transactions are recovered with or without snapshots") {
  for (const bool separate : {false, true}) {
    SimDisk disk(2);
    DataDirOptions o = options();
    if (separate) o.data_log_dir = "/log/x";
    test::ZkWorkload work(5);
    for (int round = 0; round < 6; ++round) {
      auto opened = open(disk, o);
      REQUIRE(opened.has_value());
      check_equal(**opened, work);
      for (int i = 0; i < 50; ++i) REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
      if (round % 2 == 0) {
        REQUIRE(write_snapshot(disk, kV2, work.model().tree, work.model().sessions, Compression::kNone).has_value());
        (*opened)->dir->log().roll();
      }
      for (int i = 0; i < 10; ++i) REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
      if (round == 3) REQUIRE((*opened)->dir->log().close().has_value());
      if (round == 4) {
        const auto& dir = *(*opened)->dir;
        const auto quiet = [](const std::string&, const FileInfo&, const Status&) {};
        REQUIRE(purge(disk, dir.log_dir(), dir.snapshot_dir(), 3, quiet).has_value());
      }
      disk.power_loss();
    }
    auto opened = open(disk, o);
    REQUIRE(opened.has_value());
    check_equal(**opened, work);
  }
}

TEST_CASE("data dir: recovery falls back to an older snapshot if the newest is corrupt") {
  SimDisk disk(2);
  test::ZkWorkload work(6);
  {
    auto opened = open(disk);
    for (int i = 0; i < 20; ++i) REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
    REQUIRE(write_snapshot(disk, kV2, work.model().tree, work.model().sessions, Compression::kNone).has_value());
  }
  disk.flip_bit(kV2 + "/snapshot.14", 100, 1);
  disk.put(kV2 + "/snapshot.13", "torn");
  disk.put(kV2 + "/snapshot.99.tmp", "unfinished");
  {
    auto opened = open(disk);
    REQUIRE(opened.has_value());
    CHECK((*opened)->recovery.snapshot_zxid == 0);
    CHECK((*opened)->recovery.txns == 20);
    check_equal(**opened, work);
    CHECK_FALSE(disk.present(kV2 + "/snapshot.99.tmp"));
  }
  disk.flip_bit(kV2 + "/snapshot.0", 100, 1);
  const auto failed = open(disk);
  REQUIRE_FALSE(failed.has_value());
  CHECK(failed.error().message.find("Not able to find valid snapshots in /data/version-2") != std::string::npos);
  CHECK_FALSE(failed.error().directory);
}

TEST_CASE("data dir: logs without a snapshot are rejected unless snapshot.trust.empty is set") {
  SimDisk disk(2);
  test::ZkWorkload work(6);
  {
    auto opened = open(disk);
    for (int i = 0; i < 20; ++i) REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
  }
  REQUIRE(disk.remove(kV2 + "/snapshot.0").has_value());
  const auto rejected = open(disk);
  REQUIRE_FALSE(rejected.has_value());
  CHECK(rejected.error().message.find("No snapshot found") != std::string::npos);
  DataDirOptions o = options();
  o.trust_empty_snapshot = true;
  auto trusted = open(disk, o);
  REQUIRE(trusted.has_value());
  check_equal(**trusted, work);
}

TEST_CASE("data dir: a checksum error reports the file, position and remedy") {
  SimDisk disk(2);
  test::ZkWorkload work(6);
  {
    auto opened = open(disk);
    for (int i = 0; i < 5; ++i) REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
  }
  disk.flip_bit(kV2 + "/log.1", 16 + 12 + 5, 0);
  auto failed = open(disk);
  REQUIRE_FALSE(failed.has_value());
  CHECK(failed.error().message.find("/data/version-2/log.1 is corrupt at byte 16") != std::string::npos);
  CHECK(failed.error().message.ends_with("move the file and later ones away"));
  disk.flip_bit(kV2 + "/log.1", 16 + 12 + 5, 0);
  const int64_t second = 16 + 13 + std::ssize(work.history()[0].payload.bytes());
  disk.flip_bit(kV2 + "/log.1", second + 12 + 5, 0);
  failed = open(disk);
  REQUIRE_FALSE(failed.has_value());
  CHECK(failed.error().message.find("corrupt at byte " + std::to_string(second)) != std::string::npos);
  CHECK(failed.error().message.find("zkTxnLogToolkit.sh -c -z 0x1 /data/version-2/log.1") != std::string::npos);
}

TEST_CASE("data dir: a corrupt end mark in the middle fails recovery without truncating") {
  SimDisk disk(2);
  test::ZkWorkload work(6);
  {
    auto opened = open(disk);
    for (int i = 0; i < 20; ++i) REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
  }
  int64_t fourth = 16;
  for (size_t i = 0; i < 3; ++i) fourth += 13 + std::ssize(work.history()[i].payload.bytes());
  const int64_t mark = fourth + 12 + std::ssize(work.history()[3].payload.bytes());
  disk.flip_bit(kV2 + "/log.1", mark, 0);
  const std::string before = disk.contents(kV2 + "/log.1");
  const auto failed = open(disk);
  REQUIRE_FALSE(failed.has_value());
  CHECK(failed.error().message == "Transaction log /data/version-2/log.1 is corrupt at byte " + std::to_string(fourth) +
                                      ": wrong end mark after zxid 0x3. The transaction itself is intact. Repair the "
                                      "file with: zkTxnLogToolkit.sh -r -y "
                                      "/data/version-2/log.1 (put /data/version-2/log.1.fixed in its place)");
  CHECK(disk.contents(kV2 + "/log.1") == before);
}

TEST_CASE("data dir: a truncated tail is saved to a file until the purge removes it") {
  SimDisk disk(2);
  test::ZkWorkload work(6);
  {
    auto opened = open(disk);
    for (int i = 0; i < 20; ++i) REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
  }
  // A power failure lost a sector. The transactions after it were never acknowledged.
  std::string holed = disk.contents(kV2 + "/log.1");
  const std::string tail = holed.substr(1024, holed.find_last_not_of('\0') + 1 - 1024);
  std::fill_n(holed.begin() + 512, 512, '\0');
  disk.put(kV2 + "/log.1", holed);
  int64_t at = 0;
  {
    auto opened = open(disk);
    REQUIRE(opened.has_value());
    CHECK((*opened)->recovery.last_zxid < 20);
    at = std::ssize(disk.contents(kV2 + "/log.1"));
    CHECK(disk.contents(kV2 + "/cut.log.1." + std::to_string(at)).ends_with(tail));
    work.forget_after((*opened)->recovery.last_zxid);
    for (int i = 0; i < 4; ++i) {
      REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
      REQUIRE(write_snapshot(disk, kV2, work.model().tree, work.model().sessions, Compression::kNone).has_value());
      (*opened)->dir->log().roll();
    }
    const auto quiet = [](const std::string&, const FileInfo&, const Status&) {};
    REQUIRE(purge(disk, kV2, kV2, 3, quiet).has_value());
  }
  CHECK_FALSE(disk.present(kV2 + "/cut.log.1." + std::to_string(at)));
  auto opened = open(disk);
  REQUIRE(opened.has_value());
  check_equal(**opened, work);
}

TEST_CASE("data dir: a last log with an empty or incomplete header does not block startup") {
  for (const std::string_view left : {std::string_view(""), std::string_view("ZKLG\0", 5),
                                      std::string_view("\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 23)}) {
    SimDisk disk(2);
    test::ZkWorkload work(6);
    {
      auto opened = open(disk);
      for (int i = 0; i < 5; ++i) REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
    }
    disk.put(kV2 + "/log.6", left);
    auto opened = open(disk);
    REQUIRE(opened.has_value());
    check_equal(**opened, work);
    CHECK_FALSE(disk.present(kV2 + "/log.6"));
    REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
    opened->reset();
    auto again = open(disk);
    check_equal(**again, work);
  }
}

TEST_CASE("data dir: swapped dataDir and dataLogDir are rejected") {
  SimDisk disk(2);
  test::ZkWorkload work(6);
  {
    auto opened = open(disk);
    REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
  }
  DataDirOptions o = options();
  o.data_log_dir = "/log";
  auto failed = open(disk, o);
  REQUIRE_FALSE(failed.has_value());
  CHECK(failed.error().message ==
        "Snapshot directory /data/version-2 has log files. Check if dataLogDir and dataDir configuration is correct.");
  o.data_dir = "/other";
  o.data_log_dir = "/data";
  failed = open(disk, o);
  REQUIRE_FALSE(failed.has_value());
  CHECK(failed.error().message ==
        "Log directory /data/version-2 has snapshot files. Check if dataLogDir and dataDir configuration is correct.");
}

TEST_CASE("data dir: missing directories and databases are not created if autocreate is off") {
  SimDisk disk(2);
  DataDirOptions o = options();
  o.create_directories = false;
  const auto rejected = open(disk, o);
  REQUIRE_FALSE(rejected.has_value());
  CHECK(rejected.error().directory);
  CHECK(rejected.error().message.find("Missing data directory /data/version-2") != std::string::npos);
  o.create_directories = true;
  o.create_database = false;
  {
    auto opened = open(disk, o);
    REQUIRE(opened.has_value());
    CHECK((*opened)->recovery.last_zxid == -1);
    CHECK_FALSE(disk.present(kV2 + "/snapshot.0"));
  }
  disk.put("/data/initialize", "");
  auto opened = open(disk, o);
  REQUIRE(opened.has_value());
  CHECK((*opened)->recovery.last_zxid == 0);
  CHECK_FALSE(disk.present("/data/initialize"));
}

TEST_CASE("data dir: recovery does not fall back past a corrupt snapshot received from the leader") {
  SimDisk disk(2);
  test::ZkWorkload work(6);
  {
    auto opened = open(disk);
    for (int i = 0; i < 10; ++i) work.next();  // received, not logged
    REQUIRE(write_snapshot(disk, kV2, work.model().tree, work.model().sessions, Compression::kNone).has_value());
    for (int i = 0; i < 10; ++i) REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
  }
  {
    auto opened = open(disk);
    REQUIRE(opened.has_value());
    check_equal(**opened, work);
  }
  disk.flip_bit(kV2 + "/snapshot.a", 100, 1);
  const auto rejected = open(disk);
  REQUIRE_FALSE(rejected.has_value());
  CHECK(rejected.error().message.find("snapshot.a cannot be read, and the log does not contain its transactions") !=
        std::string::npos);
}

TEST_CASE("data dir: a leader's snapshot is not skipped if it begins an epoch or is the only one") {
  SimDisk disk(2);
  test::ZkWorkload work(6);
  REQUIRE(open(disk).has_value());
  for (int i = 0; i < 10; ++i) work.next();  // received, not logged
  work.model().tree.set_last_zxid(Zxid{2} << 32);
  const auto path = write_snapshot(disk, kV2, work.model().tree, work.model().sessions, Compression::kNone).value();
  SUBCASE("a flipped bit") { disk.flip_bit(path, 100, 1); }
  SUBCASE("a lost end, and no older snapshot") {
    REQUIRE(disk.open(path, OpenMode::kReadWrite).value()->truncate(100));
    REQUIRE(disk.remove(kV2 + "/snapshot.0"));
  }
  const auto rejected = open(disk);
  REQUIRE_FALSE(rejected.has_value());
  CHECK(rejected.error().message.contains("snapshot.200000000 cannot be read"));
}
