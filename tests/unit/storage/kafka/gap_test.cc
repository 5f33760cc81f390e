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
  // The offsets of the gaps.
  using Ranges = std::vector<std::pair<Offset, Offset>>;
  Ranges gaps() const {
    Ranges out;
    for (const LogGap& gap : log->gaps()) out.emplace_back(gap.first, gap.end);
    return out;
  }
  bool read_fails(Offset offset) const {
    const auto read = log->read(offset, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch);
    return !read && read.error().code == Errc::kCorrupt;
  }
  void remove_manifest() { REQUIRE(disk.remove(dir + "/" + storage::kManifestName)); }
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
  REQUIRE(f.gaps() == GapFixture::Ranges{{first, 9}});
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
  CHECK(f.gaps() == GapFixture::Ranges{{4, 6}});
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
  f.remove_manifest();
  SUBCASE("the topic is compacted") { f.config.compact = true; }
  SUBCASE("it was compacted here") {
    REQUIRE(storage::write_checkpoint(f.disk, "/data", storage::kCleanerCheckpoint, {{f.tp, 6}}));
  }
  SUBCASE("it was compacted on the leader") { f.disk.put(f.path(0), f.batches[0] + f.batches[2]); }
  CHECK(f.load(true)->gaps().empty());
}

TEST_CASE("reads fail at a missing segment, across restarts, until it is filled, put back or given up") {
  for (const bool compact : {false, true}) {
    for (const Offset base : {0, 3, 6, 9}) {
      for (const std::string_view remedy : {"fill", "put back", "give up"}) {
        CAPTURE(compact);
        CAPTURE(base);
        CAPTURE(remedy);
        GapFixture f;
        f.config.compact = compact;
        const std::string contents = f.disk.contents(f.path(base));
        REQUIRE(f.disk.remove(f.path(base)));
        for (const bool clean : {true, false}) {
          f.log.reset();
          f.disk.sync_all();
          f.log = f.load(clean, 12);
          REQUIRE(f.gaps() == GapFixture::Ranges{{base, base + 3}});
          CHECK((f.log->log_start_offset() == 0 && f.log->log_end_offset() == 12));
          for (Offset offset = 0; offset < 12; ++offset) CHECK(f.read_fails(offset) == (offset / 3 == base / 3));
          CHECK(!f.log->find_by_timestamp(kTime + 1));
          CHECK(!f.log->find_max_timestamp());
          CHECK(!f.log->local().cleanable(0));
          CHECK(f.log->segments().unreadable().empty());
        }

        if (remedy == "fill") REQUIRE(f.fill(base, base + 3) == base + 3);
        REQUIRE(f.log->close());
        if (remedy == "put back") f.disk.put(f.path(base), contents);
        if (remedy == "give up") f.remove_manifest();
        f.log = f.load(true, 12);
        CHECK(!f.log->has_missing_segments());
        CHECK(!f.read_fails(base));
        if (remedy != "give up") f.check_complete();
      }
    }
  }
}

TEST_CASE("a transaction whose marker may be in a missing segment is not served as committed") {
  GapFixture f;
  REQUIRE(f.disk.remove(f.path(3)));
  f.log = f.load(true);
  const auto read = [&](Offset from) { return f.log->read_committed(from, INT64_MAX, 12, ReadLimit::kStrict); };
  CHECK(base_offsets(read(0).value().records) == std::vector<Offset>{0});
  CHECK(read(1).error().code == Errc::kCorrupt);
  CHECK(read(6));
}

TEST_CASE("a gap of a compacted log is filled with what the leader has kept of it") {
  for (const Offset kept : {5, 6}) {
    GapFixture f;
    f.config.compact = true;
    REQUIRE(f.disk.remove(f.path(3)));
    f.log = f.load(true);
    CHECK(f.fill(3, kept, 8) == 6);
    CHECK(read_bases(*f.log, 3).front() == kept);
    CHECK(f.load(false, 12)->gaps().empty());
  }
}

TEST_CASE("filling a gap at the end of the log restores the producer state") {
  GapFixture f;
  f.log = f.load(true);
  REQUIRE(truncate(*f.log, 3));
  REQUIRE(f.log->flush());
  REQUIRE(f.disk.remove(f.path(0)));
  REQUIRE(f.disk.remove(f.path(3)));
  std::ignore = storage::remove_snapshot(f.disk, f.dir, 3);
  f.log = f.load(false, 3);
  REQUIRE(f.fill(0, 3) == 3);
  CHECK(f.log->txn_state(9, 0).open);
}

TEST_CASE("retention does not wait for a missing first segment") {
  GapFixture f;
  REQUIRE(f.disk.remove(f.path(0)));
  f.log = f.load(true);
  f.log->set_high_watermark(6);
  CHECK(delete_old_segments(*f.log, kTime + f.config.retention_ms) == 0);
  CHECK(delete_old_segments(*f.log, kTime + f.config.retention_ms + 1) == 2);
  CHECK(f.load(false, 12)->gaps().empty());
}

TEST_CASE("a malformed manifest proves nothing") {
  CHECK(storage::parse_manifest("0\n1\n3 70 2\n") == storage::SegmentManifest{{3, {70, 2}}});
  for (const char* text : {"", "0\n1\n3 70 2", "0\n2\n3 70 2\n", "0\n1\n3 70\n", "0\n1\n3 70 2 1\n", "0\n1\n-3 70 2\n"})
    CHECK(storage::parse_manifest(text).empty());
}
