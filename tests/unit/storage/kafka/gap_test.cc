// A follower finds the gaps that lost segments have left in its log, and fills them with the leader's batches.
#include <doctest/doctest.h>

#include "storage/kafka/checkpoints.h"
#include "storage/kafka/names.h"
#include "tests/unit/storage/kafka/log_fixture.h"

using namespace kz;
using namespace kz::test;

namespace {

// A closed log with offsets 0 to 11 in segments of three. Offset 4 aborts a transaction that began at offset 1.
struct GapFixture : LogFixture {
  GapFixture() {
    config.segment_bytes = 260;
    log = create();
    const Slice marker = kafka::build_end_txn_marker(0, kTime, 0, 9, 0, {kafka::ControlType::kAbort, 0});
    for (Offset offset = 0; offset < 12; ++offset) {
      if (offset == 1)
        REQUIRE(append(
            *log,
            batch_of(1, kTime, {.producer_id = 9, .producer_epoch = 0, .base_sequence = 0, .transactional = true})));
      else if (offset == 4)
        REQUIRE(append(*log, Slice::copy_of(marker.text()), 0, AppendOrigin::kCoordinator));
      else
        REQUIRE(append(*log, batch_of(1)));
      batches.push_back(bytes_of(log->read(offset, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch)->records));
    }
    REQUIRE(log->segment_count() == 4);
    REQUIRE(log->close());
    log.reset();
  }
  std::string path(Offset base) const { return dir + "/" + storage::segment_file_name(base, storage::kLogSuffix); }
  Offset fill(Offset from, Offset end) { return fill(from, from, end); }
  // Responds to a fetch at `offset` with the batches [from, end).
  Offset fill(Offset offset, Offset from, Offset end) {
    std::string records;
    for (; from < end; ++from) records += batches[static_cast<size_t>(from)];
    const AsyncResult<Offset> next;
    log->fill_gap(offset, Slice::copy_of(records), 100, next.take());
    return next.get();
  }
  void check_complete() {
    CHECK(log->gaps().empty());
    for (size_t i = 0; i < batches.size(); ++i)
      CHECK(bytes_of(log->read(static_cast<Offset>(i), 1, INT64_MAX, ReadLimit::kAtLeastOneBatch)->records) ==
            batches[i]);
    const auto aborted = log->aborted_transactions(0, 12);
    CHECK((!aborted.empty() && aborted[0].first_offset == 1));
  }

  std::shared_ptr<Log> log;
  std::vector<std::string> batches;
};

}  // namespace

TEST_CASE("a gap is filled in place, with its aborted transactions") {
  GapFixture f;
  Offset first = 3;
  Offset batches_per_fetch = 2;
  SUBCASE("deleted") {
    REQUIRE(f.disk.remove(f.path(3)));
    batches_per_fetch = 3;  // a response ends where a segment is full
  }
  SUBCASE("emptied") { f.disk.put(f.path(3), ""); }
  SUBCASE("cut between two batches") {
    f.disk.put(f.path(3), f.batches[3]);
    first = 4;
  }
  SUBCASE("cut inside a batch") {
    f.disk.put(f.path(3), f.batches[3] + f.batches[4].substr(0, 65));
    first = 4;
  }
  REQUIRE(f.disk.remove(f.path(6)));
  f.log = f.load(true);
  REQUIRE(f.log->gaps() == std::vector<LogGap>{{first, 9}});
  for (Offset next = first; next < 9;) {
    const Offset offset = std::exchange(next, f.fill(next, next + batches_per_fetch));
    REQUIRE(next > offset);
  }
  f.check_complete();
  f.log.reset();
  f.log = f.load(false, 12);
  f.check_complete();
}

TEST_CASE("a gap stays as far as the leader lacks the records too, and the later records are kept") {
  GapFixture f;
  REQUIRE(f.disk.remove(f.path(3)));
  f.log = f.load(true);
  CHECK(f.fill(3, 6, 9) == 3);
  CHECK(f.fill(3, 4) == 4);
  CHECK(f.fill(4, 6, 9) == 4);
  CHECK(f.log->gaps() == std::vector<LogGap>{{4, 6}});
  CHECK(f.log->log_end_offset() == 12);
  SUBCASE("DeleteRecords ends the report") {
    f.log->set_high_watermark(12);
    REQUIRE(f.log->set_log_start_offset(6));
  }
  SUBCASE("a truncation into the gap ends the log before it") {
    REQUIRE(truncate(*f.log, 5));
    CHECK(f.log->log_end_offset() == 4);
  }
  CHECK(f.log->gaps().empty());
}

TEST_CASE("a power failure leaves no part of an unfinished segment in a gap") {
  GapFixture f;
  REQUIRE(f.disk.remove(f.path(3)));
  f.log = f.load(true);
  REQUIRE(f.disk.sync_directory(f.dir));
  REQUIRE(f.fill(3, 5) == 5);
  f.disk.power_loss();
  f.log = f.load(false, 12);
  REQUIRE(f.fill(3, 12) == 6);
  f.disk.power_loss();
  f.log = f.load(false, 12);
  f.check_complete();
}

TEST_CASE("a gap that compaction may have made is not reported") {
  GapFixture f;
  REQUIRE(f.disk.remove(f.path(3)));
  SUBCASE("the topic is compacted") { f.config.compact = true; }
  SUBCASE("it was compacted here") {
    REQUIRE(storage::write_checkpoint(f.disk, "/data", storage::kCleanerCheckpoint, {{f.tp, 6}}));
  }
  SUBCASE("it was compacted on the leader") { f.disk.put(f.path(0), f.batches[0] + f.batches[2]); }
  CHECK(f.load(true)->gaps().empty());
}
