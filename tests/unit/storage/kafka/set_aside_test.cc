// Committed records that a follower must truncate are kept for the operator.
#include <doctest/doctest.h>

#include "storage/kafka/names.h"
#include "storage/kafka/refetched_set_aside.h"
#include "tests/unit/storage/kafka/manager_fixture.h"
#include "tests/unit/storage/watched_fs.h"
#include "tests/unit/temp_dir.h"

using namespace kz;
using namespace kz::test;

namespace {

// Offsets 0 to 9 in segments of their own; 0 to 7 are committed.
struct CommittedLogFixture : LogFixture {
  CommittedLogFixture() {
    config.segment_bytes = 100;
    log = create();
    for (int i = 0; i < 10; ++i) REQUIRE(append(*log, batch_of(1)));
    log->set_high_watermark(8);
    REQUIRE(log->segment_count() == 10);
  }
  std::string segments_in(const std::string& directory, Offset from) const {
    std::string bytes;
    for (Offset base = from; base < 10; ++base)
      bytes += disk.contents(directory + "/" + storage::segment_file_name(base, storage::kLogSuffix));
    return bytes;
  }
  std::shared_ptr<Log> log;
  const std::string saved = dir + "/set-aside-offsets-3-10";
};

}  // namespace

TEST_CASE("a truncation below the high watermark saves the records until they are dismissed") {
  CommittedLogFixture f;
  const std::string before = f.segments_in(f.dir, 3);
  REQUIRE(f.log->flush());
  REQUIRE(truncate(*f.log, 3));
  CHECK(f.log->log_end_offset() == 3);
  CHECK(f.log->has_set_aside_records());

  f.log.reset();
  f.disk.power_loss();
  f.log = f.load(false);
  CHECK(f.segments_in(f.saved, 3) == before);
  REQUIRE(f.disk.set_modified(f.saved, kTime));
  delete_old_segments(*f.log, kTime + f.config.retention_ms + 1);
  CHECK(f.log->committed_set_aside() == std::vector{f.saved});

  const std::string tail = storage::dismiss_set_aside(f.disk, f.saved).value();
  f.log->refresh_set_aside();
  delete_old_segments(*f.log, kTime + f.config.retention_ms);
  CHECK_FALSE(f.log->has_set_aside_records());
  CHECK(f.segments_in(tail, 3) == before);
  REQUIRE(f.disk.set_modified(tail, kTime));
  delete_old_segments(*f.log, kTime + f.config.retention_ms + 1);
  CHECK_FALSE(f.disk.present(tail));
}

TEST_CASE("a tail is saved without an alert above the high watermark, or where the topic allows unclean elections") {
  CommittedLogFixture f;
  const std::string tail = f.segments_in(f.dir, 8);
  REQUIRE(truncate(*f.log, 8));
  CHECK(f.segments_in(f.dir + "/set-aside-tail-8-10", 8) == tail);
  f.config.unclean_leader_election = true;
  f.config.del = false;
  f.log->set_config(f.config);
  REQUIRE(truncate(*f.log, 3));
  CHECK_FALSE(f.log->has_set_aside_records());
  REQUIRE(f.disk.set_modified(f.dir + "/set-aside-tail-3-8", kTime));
  delete_old_segments(*f.log, kTime + 1000);
  CHECK_FALSE(f.disk.present(f.dir + "/set-aside-tail-8-10"));
  CHECK(f.disk.present(f.dir + "/set-aside-tail-3-8"));
}

TEST_CASE("a tail counts as committed while the high watermark is distrusted") {
  CommittedLogFixture f;
  f.log->distrust_high_watermark(true);
  bool reported = false;
  SUBCASE("nothing has happened since") { reported = true; }
  SUBCASE("the log has appended") { REQUIRE(append(*f.log, batch_of(1))); }
  SUBCASE("the replica has led") {
    f.log->begin_leader_epoch(0, {});
    f.log->fence(0, {});
  }
  REQUIRE(truncate(*f.log, 8));
  CHECK(f.log->has_set_aside_records() == reported);
}

TEST_CASE("recovery saves the valid batches after a corrupt one, wherever the corruption is") {
  const size_t size = batch_of(1).size();
  for (const size_t corrupt_byte : {9, 16, 70}) {  // in the length, the magic and a record
    for (const bool flushed : {false, true}) {
      LogFixture f;
      f.config.segment_bytes = static_cast<int64_t>(4 * size);
      const auto log = f.create();
      for (int i = 0; i < 6; ++i) REQUIRE(append(*log, batch_of(1)));
      const std::string first = "/00000000000000000000.log";
      const std::string second = "/00000000000000000004.log";
      const std::string rest = f.disk.contents(f.dir + first).substr(2 * size);
      const std::string later = f.disk.contents(f.dir + second);
      f.disk.flip_bit(f.dir + first, static_cast<int64_t>(size + corrupt_byte), 3);
      REQUIRE(f.disk.remove(f.dir + "/00000000000000000000.index"));
      const auto recovered = f.load(false, flushed ? 6 : 0);
      CHECK(recovered->log_end_offset() == (flushed ? 6 : 1));
      f.disk.power_loss();
      const std::string saved = f.dir + (flushed ? "/set-aside-tail-2-4-recovery" : "/set-aside-tail-2-6-recovery");
      CHECK(f.disk.contents(saved + first) == rest);
      if (!flushed) CHECK(f.disk.contents(saved + second) == later);

      // No other replica may have them, so they are reported and do not expire.
      CHECK(recovered->committed_set_aside() == std::vector{saved});
      REQUIRE(f.disk.set_modified(saved, kTime));
      REQUIRE(storage::expire_set_aside(f.disk, f.dir, kTime + f.config.retention_ms + 1, f.config));
      CHECK(f.disk.present(saved));
    }
  }
}

TEST_CASE("what recovery has saved is no longer reported once the log has the same batches again") {
  const auto batch_at = [](Offset offset, int64_t timestamp = kTime) {
    return batch_of(1, timestamp, {.base_offset = offset, .leader_epoch = 0});
  };
  for (const bool same : {true, false}) {
    LogFixture f;
    std::set<std::string> compared;
    auto log = f.create();
    for (Offset offset = 0; offset < 4; ++offset) REQUIRE(follow(*log, batch_at(offset)));
    f.disk.flip_bit(f.dir + "/00000000000000000000.log", static_cast<int64_t>(batch_at(0).size() + 70), 3);
    log = f.load(false);
    storage::dismiss_refetched_set_aside(f.disk, *log, compared);
    REQUIRE(f.disk.present(f.dir + "/set-aside-tail-2-4-recovery"));

    for (Offset offset = 1; offset < 4; ++offset)
      REQUIRE(follow(*log, batch_at(offset, same || offset < 3 ? kTime : kTime + 1)));
    log->set_high_watermark(4);
    storage::dismiss_refetched_set_aside(f.disk, *log, compared);
    log->refresh_set_aside();
    CHECK(log->committed_set_aside().empty() == same);
    CHECK(f.disk.present(f.dir + "/set-aside-tail-2-4") == same);
  }
}

TEST_CASE("the name of a set-aside directory excludes the records that had been deleted") {
  CommittedLogFixture f;
  REQUIRE(f.log->set_log_start_offset(5));
  REQUIRE(truncate(*f.log, 3));
  CHECK(f.log->committed_set_aside() == std::vector{f.dir + "/set-aside-offsets-5-10"});
}

TEST_CASE("set-aside records outlive their replica until they are dismissed or their topic is deleted") {
  ManagerFixture f;
  const TopicPartition tp{"t", 0};
  auto m = f.started({"/a"});
  auto log = make(*m, tp);
  REQUIRE(append(*log, batch_of(2)));
  log->set_high_watermark(2);
  REQUIRE(truncate(*log, 0));
  REQUIRE(m->remove(tp));
  log.reset();
  m.reset();
  f.disk.power_loss();

  m = f.started({"/a"});
  const std::string kept = "/a/t-0@set-aside-1";
  const auto maintain = [&] {
    f.wall += 2 * LogConfig().retention_ms;
    m->enforce_retention(at(f.wall));
    m->schedule(storage::Maintenance::kSetAside, at(f.wall));
  };
  maintain();
  CHECK(m->all().empty());
  CHECK_FALSE(f.disk.present(kept + "/00000000000000000000.log"));
  CHECK(f.disk.contents(kept + "/set-aside-offsets-0-2/00000000000000000000.log").size() == batch_of(2).size());
  REQUIRE(m->directories()[0].stalled.size() == 1);
  CHECK(m->directories()[0].stalled[0].finding.message().ends_with(kept + "/set-aside-offsets-0-2"));

  SUBCASE("dismissed") {
    REQUIRE(f.disk.set_modified(storage::dismiss_set_aside(f.disk, kept + "/set-aside-offsets-0-2").value(), kTime));
  }
  SUBCASE("deleted") { m->topic_deleted("t"); }
  maintain();
  CHECK(m->directories()[0].stalled.empty());
  CHECK_FALSE(f.disk.present(kept));
}

TEST_CASE("a log is not truncated while its committed records cannot be saved") {
  CommittedLogFixture f;
  f.disk.fail_paths("00000000000000000007.log", Errc::kDiskFull);
  CHECK_FALSE(truncate(*f.log, 3));
  CHECK(f.log->log_end_offset() == 10);
  CHECK_FALSE(f.disk.present(f.saved));
  f.disk.fail_paths("");
  CHECK(truncate(*f.log, 3));
  CHECK(f.disk.present(f.saved));
}

TEST_CASE("setting records aside does not take the last free space of the disk") {
  LogFixture f;
  const auto log = f.create();
  const Slice batch = batch_of(1, kTime, {}, 100'000);
  REQUIRE(append(*log, batch));
  const auto copy_bytes = static_cast<int64_t>(batch.size());
  f.disk.set_capacity(f.disk.used_bytes() + copy_bytes * 3 / 2);
  CHECK_FALSE(truncate(*log, 0));
  CHECK(log->log_end_offset() == 1);
  f.disk.set_capacity(f.disk.used_bytes() + copy_bytes * 2);
  CHECK(truncate(*log, 0));
}

TEST_CASE("retention.bytes deletes the oldest tails, but not the newest one or committed records") {
  CommittedLogFixture f;
  for (const Offset offset : {9, 8, 3}) REQUIRE(truncate(*f.log, offset));
  const std::string older = f.dir + "/set-aside-tail-9-10";
  const std::string newer = f.dir + "/set-aside-tail-8-9";
  REQUIRE(f.disk.set_modified(older, kTime));
  REQUIRE(f.disk.set_modified(newer, kTime + 1));
  f.config.retention_ms = -1;
  for (const int batches : {2, 0}) {
    f.config.retention_bytes = batches * static_cast<int64_t>(batch_of(1).size());
    f.log->set_config(f.config);
    delete_old_segments(*f.log, kTime + 2);
    CHECK(f.disk.present(older) == (batches == 2));
    CHECK(f.disk.present(newer));
    CHECK(f.log->has_set_aside_records());
  }
}

TEST_CASE("the search for valid batches does not read holes, and finds a batch after one") {
  constexpr int64_t kHoleBytes = 64 << 20;
  const TempDir dir;
  WatchedFs fs(storage::posix_fs());
  const auto segment = storage::Segment::create(fs, dir.path, 0, kTime, 2 * kHoleBytes).value();
  const Slice batch = batch_of(1);
  REQUIRE(segment->file().pwrite(batch.bytes(), 0));
  REQUIRE(segment->file().pwrite(batch.bytes().subspan(8), kHoleBytes));  // its base offset, 0, is in the hole
  int reads = 0;
  fs.before_read = [&] { ++reads; };
  std::vector<int64_t> positions;
  REQUIRE(storage::for_each_valid_batch(*segment, 0, [&](const storage::BatchScan::Batch& found) {
    positions.push_back(found.info.position);
    return Status{};
  }));
  CHECK(positions == std::vector<int64_t>{0, kHoleBytes - 8});
  CHECK(reads < 200);
}
