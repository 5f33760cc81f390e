// Tests loading a log after a clean shutdown, a crash, a torn write or corruption.
#include "storage/kafka/names.h"
#include "storage/kafka/producer_snapshot.h"
#include "tests/unit/storage/kafka/log_fixture.h"

using namespace kz;
using namespace kz::test;

namespace {

std::string segment(Offset base) { return "/data/t-0/" + storage::segment_file_name(base, ".log"); }
std::string index(Offset base) { return "/data/t-0/" + storage::segment_file_name(base, ".index"); }
std::string time_index(Offset base) { return "/data/t-0/" + storage::segment_file_name(base, ".timeindex"); }

// Five batches of two records from one producer.
std::shared_ptr<Log> write_five(LogFixture& f) {
  auto log = f.create();
  for (int i = 0; i < 5; ++i)
    REQUIRE(append(*log, batch_of(2, kTime + i, {.producer_id = 3, .producer_epoch = 1, .base_sequence = 2 * i}), i));
  return log;
}

std::vector<Offset> all_bases(Log& log) {
  std::vector<Offset> out;
  for (Offset next = log.log_start_offset(); next < log.log_end_offset();) {
    const auto bases = read_bases(log, next);
    REQUIRE(!bases.empty());
    out.insert(out.end(), bases.begin(), bases.end());
    REQUIRE(bases.back() >= next);
    next = bases.back() + 1;
    while (next < log.log_end_offset() && !read_bases(log, next).empty() && read_bases(log, next).front() < next)
      ++next;
  }
  return out;
}

}  // namespace

TEST_CASE("after a clean shutdown producer state and epochs load without a log scan") {
  LogFixture f;
  REQUIRE(write_five(f)->close());
  CHECK(f.disk.present("/data/t-0/00000000000000000010.snapshot"));
  CHECK(f.disk.contents("/data/t-0/leader-epoch-checkpoint") == "0\n5\n0 0\n1 2\n2 4\n3 6\n4 8\n");
  // Corruption in the middle goes undetected, which proves that the log is not scanned.
  f.disk.flip_bit(segment(0), 100, 0);
  auto log = f.load(true);
  CHECK(log->log_end_offset() == 10);
  CHECK(log->recovery_point() == 10);
  CHECK(log->producers().at(0).last_sequence == 9);
  CHECK(log->latest_epoch() == 4);
  CHECK(append(*log, batch_of(1), 4)->first_offset == 10);
}

TEST_CASE("a corrupt log still loads after a clean shutdown when producer state must be rebuilt") {
  LogFixture f;
  const size_t batch = batch_of(2, kTime, {.producer_id = 3, .producer_epoch = 1, .base_sequence = 0}).size();
  f.config.segment_bytes = static_cast<int32_t>(3 * batch);
  REQUIRE(write_five(f)->close());
  REQUIRE(f.disk.present(segment(6)));
  for (const char* offset : {"06", "10"}) {
    f.disk.put("/data/t-0/000000000000000000" + std::string(offset) + ".snapshot", "damaged, too");
  }
  f.disk.flip_bit(segment(0), static_cast<int64_t>(batch) + 8, 6);  // the length of the second batch
  const auto log = f.load(true);
  CHECK(log->log_end_offset() == 10);
  REQUIRE(log->producers().size() == 1);
  CHECK(log->producers().at(0).last_sequence == 9);
  CHECK(read_bases(*log, 6).front() == 6);
}

TEST_CASE("an out-of-range index entry hides no records after a clean shutdown") {
  LogFixture f;
  f.config.index_interval_bytes = 1;
  REQUIRE(write_five(f)->close());
  const std::string whole = f.disk.contents(index(0));
  REQUIRE(whole.size() >= 8);
  for (const std::string position : {"\x7f\xff\xff\xff", "\xff\xff\xff\xf0"}) {
    f.disk.put(index(0), whole.substr(0, whole.size() - 4) + position);
    const auto log = f.load(true);
    CHECK(log->log_end_offset() == 10);
    CHECK(all_bases(*log) == std::vector<Offset>{0, 2, 4, 6, 8});
    REQUIRE(log->close());
  }
}

TEST_CASE("recovered leader epochs are persisted by the next clean shutdown") {
  LogFixture f;
  write_five(f).reset();  // crash before the leader epoch checkpoint is written
  REQUIRE(f.load(false)->close());
  const auto log = f.load(true);
  CHECK(log->latest_epoch() == 4);
  CHECK(log->end_offset_for_epoch(1).end_offset == 4);
}

TEST_CASE("a torn tail of any length is truncated to the last whole batch") {
  LogFixture f;
  write_five(f).reset();
  const std::string whole = f.disk.contents(segment(0));
  const size_t batch = batch_of(2, kTime, {.producer_id = 3, .producer_epoch = 1, .base_sequence = 0}).size();
  REQUIRE(whole.size() == 5 * batch);
  for (size_t size = 3 * batch; size <= whole.size(); ++size) {
    f.disk.put(segment(0), std::string_view(whole).substr(0, size));
    auto log = f.load(false);
    const auto kept = static_cast<Offset>(size / batch);
    REQUIRE(log->log_end_offset() == 2 * kept);
    REQUIRE(log->size_bytes() == kept * static_cast<int64_t>(batch));
    REQUIRE(log->producers().at(0).last_sequence == 2 * kept - 1);
    REQUIRE(log->latest_epoch() == kept - 1);
    // The producer's next sequence is accepted, so the recovered state is correct.
    REQUIRE(append(
        *log,
        batch_of(2, kTime, {.producer_id = 3, .producer_epoch = 1, .base_sequence = static_cast<int32_t>(2 * kept)}),
        7));
  }
}

TEST_CASE("recovery truncates at a batch with any corrupt byte") {
  LogFixture f;
  write_five(f).reset();
  const std::string whole = f.disk.contents(segment(0));
  const size_t batch = whole.size() / 5;
  for (size_t at = 3 * batch; at < 4 * batch; ++at) {
    f.disk.put(segment(0), whole);
    f.disk.flip_bit(segment(0), static_cast<int64_t>(at), static_cast<int>(at % 8));
    auto log = f.load(false);
    // The base offset and the leader epoch lie outside the CRC: a flip there may pass, or break the order.
    const size_t in_batch = at - 3 * batch;
    if (in_batch < 8 || (in_batch >= 12 && in_batch < 16)) {
      REQUIRE(log->log_end_offset() >= 6);
    } else {
      REQUIRE(log->log_end_offset() == 6);
    }
  }
}

TEST_CASE("recovery logs an error when it truncates valid batches after a corrupt one") {
  static std::string errors;
  errors.clear();
  log::set_sink([](const log::Line& line) {
    if (line.level == log::Level::kError) errors += line.message;
  });
  LogFixture f;
  write_five(f).reset();
  const std::string whole = f.disk.contents(segment(0));
  const size_t batch = whole.size() / 5;
  f.disk.put(segment(0), std::string_view(whole).substr(0, whole.size() - 10));
  CHECK(f.load(false)->log_end_offset() == 8);
  CHECK(errors.empty());  // a torn tail
  f.disk.put(segment(0), whole);
  f.disk.flip_bit(segment(0), static_cast<int64_t>(batch + 70), 0);
  CHECK(f.load(false)->log_end_offset() == 2);
  log::set_sink(nullptr);
  CHECK(errors.contains("kz set-aside /data/t-0/set-aside-tail-4-10-recovery --replay"));
}

TEST_CASE("recovery leaves no offset gap after an unsynced segment that lost whole batches") {
  for (const bool compact : {false, true}) {
    LogFixture f;
    f.config.compact = compact;
    f.config.segment_bytes = static_cast<int64_t>(batch_of(2).size()) * 2;
    f.environment->background = [](auto) { return true; };  // a busy disk: background flushes never run
    {
      auto log = f.create();
      for (int i = 0; i < 6; ++i) REQUIRE(append(*log, batch_of(2, kTime + i)));
    }
    REQUIRE(f.load(false)->log_end_offset() == 12);  // a restart alone syncs nothing
    const std::string whole = f.disk.contents(segment(4));
    f.disk.put(segment(4), std::string_view(whole).substr(0, whole.size() / 2));
    CHECK(f.load(false, 10)->log_end_offset() == 6);  // the checkpoint may predate a truncation
    CHECK(!f.disk.present(segment(8)));
  }
}

TEST_CASE("recovery keeps the gaps that a follower has copied, whatever the cleanup policy is now") {
  for (const bool flushed : {false, true}) {
    LogFixture f;
    f.config.segment_bytes = static_cast<int64_t>(batch_of(2).size());
    if (!flushed) f.environment->background = [](auto) { return true; };
    {
      const auto log = f.create();
      for (const Offset base : {0, 10, 20})
        REQUIRE(follow(*log, batch_of(2, kTime, {.base_offset = base, .leader_epoch = 1})));
    }
    CHECK(f.load(false)->log_end_offset() == 22);
  }
}

TEST_CASE("a partial batch after the last record of a segment does not cost the later segments") {
  LogFixture f;
  f.config.segment_bytes = static_cast<int64_t>(batch_of(2).size());
  {
    const auto log = f.create();
    for (int i = 0; i < 3; ++i) REQUIRE(append(*log, batch_of(2)));
  }
  f.disk.put(segment(0), f.disk.contents(segment(0)) + f.disk.contents(segment(2)).substr(0, 70));
  CHECK(f.load(false)->log_end_offset() == 6);
}

TEST_CASE("a corrupt epoch checkpoint does not truncate a formerly compacted log") {
  LogFixture f;
  f.config.segment_bytes = static_cast<int64_t>(batch_of(2).size());
  {
    const auto log = f.create();
    for (const Offset base : {0, 10, 20})
      REQUIRE(follow(*log, batch_of(2, kTime, {.base_offset = base, .leader_epoch = 1})));
    REQUIRE(log->segment_count() == 3);
    REQUIRE(log->close());
  }
  f.disk.put("/data/t-0/leader-epoch-checkpoint", "?");
  const auto log = f.load(true, 22);
  CHECK(log->log_end_offset() == 22);
  CHECK(log->latest_epoch() == 1);
}

TEST_CASE("recovery deletes segments after the truncation point and skips those below the recovery point") {
  LogFixture f;
  f.config.segment_bytes = static_cast<int64_t>(batch_of(2).size()) * 2;
  {
    auto log = f.create();
    for (int i = 0; i < 10; ++i) REQUIRE(append(*log, batch_of(2, kTime + i)));
    REQUIRE(log->segment_count() == 5);
  }
  f.disk.flip_bit(segment(0), 100, 1);  // below the recovery point, so undetected
  f.disk.flip_bit(segment(8), 40, 1);   // its first batch
  auto log = f.load(false, 6);
  CHECK(log->log_end_offset() == 8);
  CHECK(log->segment_count() == 3);
  CHECK(!f.disk.present(segment(12)));
  CHECK(!f.disk.present(index(16)));
  CHECK(log->recovery_point() == 6);
  CHECK(append(*log, batch_of(1))->first_offset == 8);
}

TEST_CASE("missing and corrupt indexes are rebuilt identically") {
  LogFixture f;
  f.config.index_interval_bytes = 100;
  f.config.segment_bytes = 1500;
  {
    auto log = f.create();
    for (int i = 0; i < 40; ++i) REQUIRE(append(*log, batch_of(2, kTime + 10 * i)));
    REQUIRE(log->segment_count() >= 3);
    REQUIRE(log->close());
  }
  const std::string first = f.disk.contents(index(0));
  const std::string first_times = f.disk.contents(time_index(0));
  REQUIRE(first.size() > 40);
  SUBCASE("missing") { REQUIRE(f.disk.remove(index(0))); }
  SUBCASE("odd size") { f.disk.put(index(0), first.substr(0, 13)); }
  SUBCASE("an unclean stop rebuilds them all") {
    f.disk.put(index(0), std::string(4096, '\0'));
    f.disk.put(time_index(0), std::string(1200, '\0'));
  }
  const bool unclean =
      f.disk.contents(segment(0)).empty() || (f.disk.present(index(0)) && f.disk.contents(index(0)).size() == 4096);
  auto log = f.load(!unclean);
  CHECK(f.disk.contents(index(0)) == first);
  CHECK(f.disk.contents(time_index(0)) == first_times);
  CHECK(all_bases(*log).size() == 40);
  CHECK(log->find_by_timestamp(kTime + 105)->offset == 22);
}

TEST_CASE("recovery after a crash does not write to empty index files") {
  LogFixture f;
  REQUIRE(f.create()->close());
  for (const std::string& path : {index(0), time_index(0)}) REQUIRE(f.disk.set_modified(path, kTime));
  const auto log = f.load(false);
  for (const std::string& path : {index(0), time_index(0)}) CHECK(f.disk.stat(path).value().mtime_ms == kTime);
}

TEST_CASE("startup removes orphaned indexes and files left by deletion or compaction") {
  LogFixture f;
  REQUIRE(write_five(f)->close());
  f.disk.put("/data/t-0/00000000000000000077.index", "12345678");
  f.disk.put("/data/t-0/00000000000000000000.log.deleted", "x");
  f.disk.put("/data/t-0/00000000000000000000.log.cleaned", "x");
  f.disk.put("/data/t-0/leader-epoch-checkpoint.tmp", "x");
  SUBCASE("plain") {
    auto log = f.load(true);
    CHECK(log->log_end_offset() == 10);
  }
  SUBCASE("an incomplete .swap is dropped") {
    f.disk.put("/data/t-0/00000000000000000000.log.swap", "x");
    auto log = f.load(true);
    CHECK(log->log_end_offset() == 10);
    CHECK(!f.disk.present("/data/t-0/00000000000000000000.log.swap"));
  }
  SUBCASE("a complete .swap replaces its range") {
    REQUIRE(f.disk.remove("/data/t-0/00000000000000000000.log.cleaned"));
    const std::string whole = f.disk.contents(segment(0));
    f.disk.put("/data/t-0/00000000000000000000.log.swap", whole.substr(whole.size() / 5 * 4));  // compacted to the last
    auto log = f.load(true);
    CHECK(log->log_end_offset() == 10);
    CHECK(read_bases(*log, 0) == std::vector<Offset>{8});
  }
  CHECK(!f.disk.present("/data/t-0/00000000000000000077.index"));
  CHECK(!f.disk.present("/data/t-0/00000000000000000000.log.deleted"));
  CHECK(!f.disk.present("/data/t-0/00000000000000000000.log.cleaned"));
  CHECK(!f.disk.present("/data/t-0/leader-epoch-checkpoint.tmp"));
}

TEST_CASE("a log that ends below its checkpointed start offset restarts at that offset") {
  LogFixture f;
  write_five(f).reset();
  auto log = f.load(false, 0, 500);
  CHECK(log->log_start_offset() == 500);
  CHECK(log->log_end_offset() == 500);
  CHECK(!f.disk.present(segment(0)));
  CHECK(append(*log, batch_of(1))->first_offset == 500);
}

TEST_CASE("segments that recovery deleted below the log start offset do not return after a power failure") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    LogFixture f(seed);
    REQUIRE(append(*f.create(), batch_of(3)));
    f.disk.sync_all();
    REQUIRE(f.load(false, 0, 6)->log_start_offset() == 6);
    f.disk.power_loss();
    CHECK_FALSE(f.disk.present(f.dir + "/00000000000000000000.log"));
  }
}

TEST_CASE("the checkpointed log start offset applies to reads and leader epochs") {
  LogFixture f;
  REQUIRE(write_five(f)->close());
  auto log = f.load(true, 0, 5);
  CHECK(log->log_start_offset() == 5);
  CHECK(log->read(4, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch).error().code == Errc::kOutOfRange);
  CHECK(log->end_offset_for_epoch(2).end_offset == 6);
  CHECK(log->epoch_for_offset(4) == -1);
}

TEST_CASE("a corrupt producer snapshot or epoch checkpoint is rebuilt from the log") {
  LogFixture f;
  REQUIRE(write_five(f)->close());
  SUBCASE("snapshot") { f.disk.flip_bit("/data/t-0/00000000000000000010.snapshot", 20, 0); }
  SUBCASE("epochs") { f.disk.put("/data/t-0/leader-epoch-checkpoint", "0\n7\n1 x\n"); }
  SUBCASE("partition.metadata emptied by a power loss") { f.disk.put("/data/t-0/partition.metadata", ""); }
  auto log = f.load(true);
  CHECK(log->producers().at(0).last_sequence == 9);
  CHECK(log->latest_epoch() == 4);
  CHECK(log->end_offset_for_epoch(1).end_offset == 4);
}

TEST_CASE("open and aborted transactions survive a crash") {
  LogFixture f;
  const auto transactional = [](int64_t id, int32_t sequence) {
    return batch_of(1, kTime,
                    {.producer_id = id, .producer_epoch = 0, .base_sequence = sequence, .transactional = true});
  };
  {
    auto log = f.create();
    REQUIRE(append(*log, transactional(1, 0)));  // 0
    REQUIRE(append(*log, transactional(2, 0)));  // 1
    REQUIRE(append(*log, kafka::build_end_txn_marker(0, kTime, 0, 1, 0, {kafka::ControlType::kAbort, 0}), 0,
                   AppendOrigin::kCoordinator));  // 2
    REQUIRE(append(*log, transactional(1, 1)));   // 3
  }
  const std::string entry = f.disk.contents("/data/t-0/00000000000000000000.txnindex");
  auto log = f.load(false);
  CHECK(f.disk.contents("/data/t-0/00000000000000000000.txnindex") == entry);
  log->set_high_watermark(4);
  CHECK(log->last_stable_offset() == 1);
  CHECK(log->aborted_transactions(0, 4).size() == 1);
  CHECK(log->producers().at(0).current_txn_start_offset == 3);
}

TEST_CASE("rebuilding indexes after a clean shutdown preserves producer sequences") {
  // Rebuilding a segment removes later producer snapshots. That must not be mistaken for a log without snapshots.
  LogFixture f;
  f.config.segment_bytes = static_cast<int64_t>(batch_of(2).size()) * 2;
  REQUIRE(write_five(f)->close());
  for (const Offset base : {Offset{0}, Offset{4}, Offset{8}}) REQUIRE(f.disk.remove(index(base)));
  auto log = f.load(true);
  CHECK(log->log_end_offset() == 10);
  REQUIRE(log->producers().size() == 1);
  CHECK(log->producers().at(0).last_sequence == 9);
  // A retry of the last batch is detected as a duplicate.
  const auto again =
      append(*log, batch_of(2, kTime + 4, {.producer_id = 3, .producer_epoch = 1, .base_sequence = 8}), 4);
  REQUIRE(again);
  CHECK(again->first_offset == 8);
  CHECK(log->log_end_offset() == 10);
}
