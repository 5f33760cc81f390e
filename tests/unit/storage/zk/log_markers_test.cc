// Tests that recovery notices missing transactions, and that it raises no false alarm.
#include "storage/zk/log_markers.h"

#include "storage/zk/file_names.h"
#include "storage/zk/purge.h"
#include "tests/unit/storage/zk/data_dir_fixture.h"

using namespace kz;
using namespace kz::test::data_dir;

namespace {

// A data directory with log.1, log.6 and log.b, of five transactions each.
struct ThreeLogs {
  ThreeLogs() {
    const auto opened = open(disk);
    REQUIRE(opened.has_value());
    for (int i = 1; i <= 15; ++i) {
      REQUIRE(commit(*(*opened)->dir, work.next()).has_value());
      if (i % 5 == 0) (*opened)->dir->log().roll();
    }
  }
  // Returns what recovery finds missing.
  std::string loss() {
    const auto opened = open(disk);
    REQUIRE(opened.has_value());
    return (*opened)->recovery.loss.value_or(Failure{}).message;
  }
  void remove_markers() {
    for (const char* first : {"1", "6", "b"}) REQUIRE(disk.remove(kV2 + "/hasLog." + first));
  }
  void take_snapshot() {
    REQUIRE(write_snapshot(disk, kV2, work.model().tree, work.model().sessions, Compression::kNone));
  }

  SimDisk disk{1};
  test::ZkWorkload work{6};
};

}  // namespace

TEST_CASE_FIXTURE(ThreeLogs, "log markers: a missing log is reported at each start until it is back") {
  disk.power_loss();
  for (const char* name : {"/log.1", "/log.6", "/log.b"}) {
    REQUIRE(disk.rename(kV2 + name, "/data/away"));
    for (int start = 0; start < 2; ++start) CHECK(loss() == "Transaction log " + kV2 + name + " is missing");
    REQUIRE(disk.rename("/data/away", kV2 + name));
    CHECK(loss().empty());
  }
}

TEST_CASE_FIXTURE(ThreeLogs, "log markers: an emptied log is missing, and so is the last one after a snapshot") {
  take_snapshot();
  disk.put(kV2 + "/log.b", "");
  CHECK(loss() == "Transaction log /data/version-2/log.b is missing");
}

TEST_CASE_FIXTURE(ThreeLogs, "log markers: the initialize file accepts the loss once") {
  REQUIRE(disk.remove(kV2 + "/log.b"));
  CHECK(open(disk).value()->recovery.loss.value().remedy.contains("`touch /data/initialize`"));
  disk.put("/data/initialize", "");
  CHECK(loss().empty());
  disk.power_loss();
  CHECK(loss().empty());
  CHECK(open(disk).value()->recovery.last_zxid == 10);
  REQUIRE(disk.remove(kV2 + "/log.6"));
  CHECK(loss() == "Transaction log /data/version-2/log.6 is missing");
}

TEST_CASE_FIXTURE(ThreeLogs, "log markers: logs without markers get them at the first start") {
  remove_markers();
  CHECK(loss().empty());
  REQUIRE(disk.remove(kV2 + "/log.b"));
  CHECK(loss() == "Transaction log /data/version-2/log.b is missing");
}

TEST_CASE_FIXTURE(ThreeLogs, "log markers: without them, the zxids show a missing first or middle log") {
  remove_markers();
  REQUIRE(disk.remove(kV2 + "/log.6"));
  CHECK(loss() == "The transactions between 0x5 and 0xb are missing before byte 16 of /data/version-2/log.b");
  REQUIRE(disk.remove(kV2 + "/log.1"));
  CHECK(loss() == "The transactions between 0x0 and 0xb are missing before byte 16 of /data/version-2/log.b");
}

TEST_CASE_FIXTURE(ThreeLogs, "log markers: logs that a snapshot covers may be deleted") {
  take_snapshot();
  SUBCASE("by the purge") {
    REQUIRE(disk.remove(kV2 + "/snapshot.0"));
    REQUIRE(purge(disk, kV2, kV2, 3, [](const std::string&, const FileInfo&, const Status&) {}).value() == 2);
    CHECK(list_by_zxid(disk, kV2, kLogMarkerPrefix).value().size() == 1);
  }
  SUBCASE("by another program") {
    REQUIRE(disk.remove(kV2 + "/log.1"));
    REQUIRE(disk.remove(kV2 + "/log.6"));
  }
  CHECK(loss().empty());
  CHECK_FALSE(disk.present(kV2 + "/hasLog.1"));
}

TEST_CASE_FIXTURE(ThreeLogs, "log markers: a truncation is no loss, and does not hide one") {
  REQUIRE(unmark_logs_after(disk, kV2, kV2, 10));
  REQUIRE(truncate_logs(disk, kV2, 10));
  CHECK(loss().empty());
  REQUIRE(disk.remove(kV2 + "/log.6"));
  REQUIRE(unmark_logs_after(disk, kV2, kV2, 5));
  CHECK(loss() == "Transaction log /data/version-2/log.6 is missing");
}

TEST_CASE_FIXTURE(ThreeLogs, "log markers: a marker that cannot be written does not stop the log") {
  const auto opened = open(disk);
  disk.fail_paths("hasLog");
  CHECK(commit(*(*opened)->dir, work.next()).has_value());
  disk.fail_paths("");
  CHECK(commit(*(*opened)->dir, work.next()).has_value());
  CHECK(disk.present(kV2 + "/hasLog.10"));
}

TEST_CASE("data dir: two servers cannot share a dataLogDir") {
  SimDisk disk(1);
  DataDirOptions o = options();
  o.data_log_dir = "/log";
  const auto first = open(disk, o);
  REQUIRE(first.has_value());
  o.data_dir = "/other";
  const auto second = open(disk, o);
  REQUIRE_FALSE(second.has_value());
  CHECK(second.error().message ==
        "Data directory /log/version-2 is in use by another server; stop it, or use another dataLogDir");
}
