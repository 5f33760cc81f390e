// Tests files that were damaged, or that an operator has changed, while the broker was stopped or running.
#include <algorithm>
#include <cerrno>
#include <tuple>

#include "storage/file_error.h"
#include "storage/kafka/names.h"
#include "storage/kafka/stalled_work.h"
#include "tests/unit/storage/kafka/cleaner_fixture.h"
#include "tests/unit/storage/kafka/manager_fixture.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

namespace {

// A log after a clean shutdown. Its segments at the offsets 0, 10 and 20 have five batches of two records each.
struct StoppedLog : LogFixture {
  StoppedLog() {
    config.index_interval_bytes = 1;
    config.segment_bytes = 5 * batch_bytes;
    const auto log = create();
    for (int i = 0; i < 15; ++i) REQUIRE(append(*log, batch_of(2, kTime + 10 * i), i / 4));
    REQUIRE(log->close());
  }
  std::string file(Offset base, std::string_view suffix = kLogSuffix) const {
    return dir + "/" + segment_file_name(base, suffix);
  }
  std::shared_ptr<Log> start() {
    const auto log = load(true, 30);
    log->set_high_watermark(log->log_end_offset());
    disk.open_files().close_idle(SIZE_MAX);
    return log;
  }
  // What `kz status` and the metrics report for `log`.
  static std::string problem(const Log& log) {
    std::vector<StalledWork> found;
    find_lost_records(log, found);
    return found.empty() ? "" : found[0].finding.message();
  }
  const int64_t batch_bytes = std::ssize(batch_of(2).bytes());
};

}  // namespace

TEST_CASE("startup deletes only the directories that a broker has renamed for deletion") {
  ManagerFixture f;
  for (const char* name : {"t-0.0123abcd-delete", "do-not-delete", "t-0-delete"})
    f.disk.put(std::string("/a/") + name + "/file", "x");
  f.started()->remove_due(INT64_MAX);
  CHECK(!f.disk.present("/a/t-0.0123abcd-delete"));
  CHECK(f.disk.present("/a/do-not-delete/file"));
  CHECK(f.disk.present("/a/t-0-delete/file"));
}

TEST_CASE("startup keeps a segment that an operator has renamed") {
  StoppedLog f;
  REQUIRE(f.disk.rename(f.file(10), f.file(10) + ".tmp"));
  f.start();
  CHECK(f.disk.present(f.file(10) + ".tmp"));
}

TEST_CASE("no offset in a checkpoint or a file name aborts the broker") {
  for (const Offset offset : {INT64_MIN, Offset{-1}, INT64_MAX - 1, INT64_MAX}) {
    for (const bool clean : {false, true}) {
      CAPTURE(offset);
      LogFixture f;
      f.disk.put(f.dir + "/5.log", "not a segment");
      f.disk.put(f.dir + "/5.snapshot", "not a snapshot");
      const auto log = f.load(clean, offset, offset);
      CHECK(log->log_start_offset() == std::max<Offset>(offset, 0));
      CHECK(append(*log, batch_of(2)).has_value() == (offset < 0));
      CHECK(log->close());
      CHECK(f.load(clean)->log_end_offset() == (offset < 0 ? 2 : offset));
      CHECK(f.disk.present(f.dir + "/5.log"));
      CHECK(f.failures.empty());
    }
  }
}

TEST_CASE("a storage error names its file, and its remedy fits its cause") {
  const Error missing = posix_fs().open("/nonexistent/0.log", OpenMode::kRead).error();
  REQUIRE(!posix_fs().remove("/nonexistent/cleanup"));
  // An error that cannot be undone becomes kIo, but keeps its cause.
  CHECK(
      explain("Error", as_fatal(missing)).text().starts_with("Error: open /nonexistent/0.log: not found; check that"));
  CHECK(explain("Error", {Errc::kPermission, "open", EACCES}).remedy.contains("owner"));
  CHECK(explain("Error", {Errc::kPermission, "open", EROFS}).remedy.contains("mount"));
  CHECK(explain("Error", {Errc::kIo, "fdatasync", ENOSPC}).remedy == "free up disk space");
}

TEST_CASE("an index that its segment contradicts is rebuilt, and retention does not act on it") {
  for (const std::string_view suffix : {kIndexSuffix, kTimeIndexSuffix}) {
    for (const std::string_view damage : {"zeros", "another segment's", "first entry only", "missing"}) {
      CAPTURE(suffix);
      CAPTURE(damage);
      StoppedLog f;
      const std::string path = f.file(10, suffix);
      const std::string intact = f.disk.contents(path);
      if (damage == "zeros") f.disk.put(path, std::string(intact.size(), '\0'));
      if (damage == "another segment's") f.disk.put(path, f.disk.contents(f.file(0, suffix)));
      if (damage == "first entry only" && suffix == kTimeIndexSuffix) f.disk.put(path, intact.substr(0, 12));
      if (damage == "missing") REQUIRE(f.disk.remove(path));
      const auto log = f.start();
      CHECK(f.disk.contents(path) == intact);
      CHECK(delete_old_segments(*log, kTime + 85 + f.config.retention_ms) == 1);
    }
  }
}

TEST_CASE("a wrong time index of a corrupt segment costs no record") {
  StoppedLog f;
  f.disk.put(f.file(0, kTimeIndexSuffix), std::string(24, '\0'));
  f.disk.flip_bit(f.file(0), f.batch_bytes + 70, 0);
  const auto log = f.start();
  CHECK(delete_old_segments(*log, kTime) == 0);
  CHECK(read_bases(*log, 0).size() == 5);
}

TEST_CASE("a read does not follow a wrong entry in the middle of an index") {
  for (const bool times : {false, true}) {
    for (int64_t bit = 0; bit < (times ? 96 : 64); ++bit) {
      CAPTURE(bit);
      StoppedLog f;
      f.disk.flip_bit(f.file(0, times ? kTimeIndexSuffix : kIndexSuffix), (times ? 12 : 8) + bit / 8,
                      static_cast<int>(bit % 8));
      const auto log = f.start();
      for (Offset offset = 8; offset >= 0; offset -= 2) {
        REQUIRE(read_bases(*log, offset + 1, 2 * f.batch_bytes).front() == offset);
        REQUIRE(log->find_by_timestamp(kTime + 5 * offset).value().offset == offset);
      }
    }
  }
}

TEST_CASE("a transaction index that is missing, empty or of zeros is rebuilt") {
  LogFixture f;
  const auto log = f.create();
  REQUIRE(append(
      *log, batch_of(1, kTime, {.producer_id = 1, .producer_epoch = 0, .base_sequence = 0, .transactional = true})));
  REQUIRE(append(*log, kafka::build_end_txn_marker(0, kTime, 0, 1, 0, {kafka::ControlType::kAbort, 0}), 0,
                 AppendOrigin::kCoordinator));
  REQUIRE(log->close());
  const std::string path = f.dir + "/" + segment_file_name(0, kTxnIndexSuffix);
  SUBCASE("missing") { REQUIRE(f.disk.remove(path)); }
  SUBCASE("empty") { f.disk.put(path, ""); }
  SUBCASE("zeros") { f.disk.put(path, std::string(TxnIndex::kEntrySize, '\0')); }
  CHECK(f.load(true)->aborted_transactions(0, 2).at(0).producer_id == 1);
}

TEST_CASE("a corrupt epoch checkpoint is rebuilt without truncating a segment") {
  StoppedLog f;
  f.disk.put(f.dir + "/" + kEpochCheckpointName, "?");
  f.disk.flip_bit(f.file(0), f.batch_bytes + 70, 0);
  const auto log = f.start();
  CHECK(log->size_bytes() == 15 * f.batch_bytes);
  CHECK(log->end_offset_for_epoch(1).end_offset == 16);
}

TEST_CASE("the cleaner gives up a log with a wrong offset, and changes none of its records") {
  for (const int byte : {0, 6, 7}) {  // negative, beyond the end of the log, and in a later segment
    CleanerFixture f;
    f.start();
    f.write(40);
    f.disk.flip_bit("/a/t-0/" + segment_file_name(0, kLogSuffix), byte, byte == 0 ? 7 : 5);
    const int64_t size = f.log->size_bytes();
    f.cleaner->wake_workers();
    CHECK(f.log->size_bytes() == size);
    CHECK(f.logs->cleaning_error(f.log).value_or("").contains("00000000000000000000.log"));
    CHECK(f.failures.empty());
  }
}

TEST_CASE("recovery sets a batch with an impossible offset aside, and keeps the later segments") {
  for (const int byte : {0, 6}) {
    StoppedLog f;
    f.disk.flip_bit(f.file(0), 4 * f.batch_bytes + byte, 7);
    const auto log = f.load(false);
    CHECK(log->log_end_offset() == 30);
    CHECK(log->gaps() == std::vector<LogGap>{{8, 10}});
    const auto names = f.disk.list(f.dir).value();
    CHECK(std::ranges::any_of(names, [](const std::string& name) { return name.starts_with(kSetAsideTailPrefix); }));
  }
}

TEST_CASE("a log goes on after its index files were deleted, and the next start rebuilds them") {
  StoppedLog f;
  auto log = f.start();
  for (const Offset base : {0, 10, 20})
    for (const std::string_view suffix : {kIndexSuffix, kTimeIndexSuffix}) REQUIRE(f.disk.remove(f.file(base, suffix)));
  CHECK(read_bases(*log, 7).front() == 6);
  REQUIRE(truncate(*log, 26));
  for (int i = 0; i < 4; ++i) REQUIRE(append(*log, batch_of(2, kTime + 200 + 10 * i), 101));
  CHECK(log->find_by_timestamp(kTime + 210).value().offset == 28);
  REQUIRE(log->close());
  CHECK(f.failures.empty());
  CHECK(f.start()->log_end_offset() == 34);
  CHECK(!f.disk.contents(f.file(20, kIndexSuffix)).empty());
}

TEST_CASE("no read skips a segment that was deleted by hand, until it is back") {
  StoppedLog f;
  const auto log = f.start();
  REQUIRE(f.disk.rename(f.file(0), "/data/away"));
  CHECK(log->read(0, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch).error().code == Errc::kCorrupt);
  CHECK(read_bases(*log, 10).front() == 10);
  CHECK(log->find_by_timestamp(kTime).error().code == Errc::kCorrupt);
  CHECK(log->find_by_timestamp(kTime + 50).value().offset == 10);
  CHECK(log->has_missing_segments());
  CHECK(log->log_start_offset() == 0);  // otherwise the followers would delete their copies
  log->reader().recheck_unreadable();
  CHECK(f.problem(*log).starts_with(f.file(0) + " was deleted"));

  SUBCASE("the operator puts it back") {
    f.disk.put(f.file(0), "");
    log->reader().recheck_unreadable();
    CHECK(!f.problem(*log).empty());
    REQUIRE(f.disk.rename("/data/away", f.file(0)));
    log->reader().recheck_unreadable();
    CHECK(read_bases(*log, 0).front() == 0);
  }
  SUBCASE("retention passes it") { CHECK(delete_old_segments(*log, kTime + 50 + f.config.retention_ms) == 1); }
  CHECK(f.problem(*log).empty());
  CHECK(f.failures.empty());
}

TEST_CASE("a log is truncated although an old segment and the producer snapshots were deleted by hand") {
  StoppedLog f;
  const auto log = f.start();
  REQUIRE(f.disk.remove(f.file(0)));
  for (const Offset offset : {10, 20, 30}) static_cast<void>(f.disk.remove(f.file(offset, kSnapshotSuffix)));
  CHECK(truncate(*log, 24));
  CHECK(f.failures.empty());
}

TEST_CASE("reads skip nothing if the whole directory is gone") {
  StoppedLog f;
  const auto log = f.start();
  CHECK(read_bases(*log, 20).front() == 20);
  REQUIRE(f.disk.rename(f.dir, "/data/away"));
  CHECK(log->read(0, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch).error().code == Errc::kNotFound);
}

TEST_CASE("appends continue after the active segment was deleted by hand") {
  for (const Offset end : {20, 24}) {
    StoppedLog f;
    const auto log = f.start();
    REQUIRE(truncate(*log, end));
    f.disk.open_files().close_idle(SIZE_MAX);
    REQUIRE(f.disk.remove(f.file(20)));
    REQUIRE(append(*log, batch_of(2), 101));
    CHECK(read_bases(*log, end) == std::vector<Offset>{end});
    CHECK(log->close());
    CHECK(f.failures.empty());
  }
}

TEST_CASE("a read that the disk fails takes the directory offline, so that another in-sync replica leads") {
  for (const auto& [code, error, is_disk] : {std::tuple(Errc::kIo, EIO, true),
                                             {Errc::kPermission, EROFS, true},
                                             {Errc::kPermission, EACCES, false},
                                             {Errc::kIo, ENOMEM, false},
                                             {Errc::kTooManyOpenFiles, EMFILE, false}}) {
    for (const bool by_time : {false, true}) {
      StoppedLog f;
      const auto log = f.start();
      f.disk.fail_paths(f.file(10), code, error);
      REQUIRE(!(by_time ? log->find_by_timestamp(kTime + 60).has_value()
                        : log->read(12, 1, 30, ReadLimit::kAtLeastOneBatch).has_value()));
      CHECK(log->offline() == is_disk);
      CHECK(f.failures.empty() == !is_disk);
    }
  }
}

TEST_CASE("the only in-sync replica reports a read error until the segment can be read again") {
  StoppedLog f;
  f.environment->shares_isr = [](const TopicPartition&) { return false; };
  const auto log = f.start();
  f.disk.fail_paths(f.file(10));
  REQUIRE(!log->read(12, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch));
  log->reader().recheck_unreadable();
  CHECK(f.problem(*log).starts_with(f.file(10) + " cannot be read: "));
  f.disk.fail_paths("");
  log->reader().recheck_unreadable();
  CHECK(f.problem(*log).empty());
}

TEST_CASE("a truncation into a gap between two segments ends the log after the first") {
  StoppedLog f;
  const auto log = f.start();
  REQUIRE(follow(*log, batch_of(2, kTime, {.base_offset = 1054, .leader_epoch = 3})));  // a corrupt offset
  REQUIRE(log->segment_count() == 4);
  REQUIRE(truncate(*log, 40));
  CHECK(log->log_end_offset() == 30);
}
