// Errors that need a fault at one particular file operation, which the cluster simulator seldom or never hits.
#include "storage/kafka/names.h"
#include "tests/unit/storage/kafka/manager_fixture.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

namespace {

using FileOperation = sim::SimDisk::Operation;

// Ten batches of two records, two batches in each segment.
struct SegmentedLog : LogFixture {
  SegmentedLog() {
    config.segment_bytes = 250;
    log = create();
    for (int i = 0; i < 10; ++i) REQUIRE(append(*log, batch_of(2, kTime, of_producer(2 * i))));
    log->set_high_watermark(20);
    REQUIRE(log->segment_count() == 5);
  }
  static BatchOptions of_producer(int32_t sequence) {
    return {.producer_id = 7, .producer_epoch = 0, .base_sequence = sequence};
  }
  std::string segment(Offset base) const { return dir + "/" + segment_file_name(base, kLogSuffix); }
  void close_without_snapshots() {
    REQUIRE(log->close());
    const auto names = disk.list(dir);
    for (const std::string& name : *names) {
      if (name.ends_with(kSnapshotSuffix)) REQUIRE(disk.remove(dir + "/" + name));
    }
  }
  std::shared_ptr<Log> log;
};

// A control batch whose key is too short, with a valid checksum.
Slice invalid_marker(Offset offset) {
  BatchBuilder builder({.base_offset = offset,
                        .leader_epoch = 0,
                        .producer_id = 7,
                        .producer_epoch = 0,
                        .transactional = true,
                        .control = true});
  builder.append(kTime, as_bytes("x"), as_bytes("x"));
  return builder.finish();
}

}  // namespace

TEST_CASE("a segment that retention cannot delete takes the log offline, and an offline log rejects every operation") {
  SegmentedLog f;
  f.disk.fail_operations(FileOperation::kRename, 0, 1, Errc::kIo);
  const AsyncResult<Result<int>> deleted;
  f.log->delete_old_segments(at(2 * kTime), deleted.take());
  CHECK_FALSE(deleted.get());
  CHECK(f.log->offline());
  CHECK(f.failures.size() == 1);
  CHECK(f.log->find_by_timestamp(kTime).error().code == Errc::kIo);
  CHECK(f.log->find_max_timestamp().error().code == Errc::kIo);
  CHECK(f.log->set_log_start_offset(10).error().code == Errc::kIo);
  CHECK(f.load(false)->log_end_offset() == 20);
}

TEST_CASE("a log goes offline if its start offset moves back and the checkpoint cannot be written") {
  SegmentedLog f;
  f.environment->checkpoint_log_starts = []() -> Status { return fail(Errc::kDiskFull, "checkpoint"); };
  REQUIRE(f.log->set_log_start_offset(10));
  CHECK(truncate(*f.log, -1).error().code == Errc::kInvalidArgument);
  CHECK_FALSE(truncate(*f.log, 6));
  CHECK(f.log->offline());
}

TEST_CASE("a log goes offline if the removal of a failed roll's files cannot be synced") {
  SegmentedLog f;
  f.environment->shares_isr = [](const TopicPartition&) { return false; };
  f.disk.fail_paths(f.segment(20), Errc::kDiskFull);
  f.disk.fail_operations(FileOperation::kSyncDirectory, 0, 1, Errc::kIo);
  CHECK_FALSE(append(*f.log, batch_of(2)));
  CHECK(f.log->offline());
}

TEST_CASE("an empty log stays usable if it cannot restart at the base offset of a fetched batch") {
  LogFixture f;
  const auto log = f.create();
  REQUIRE(restart(*log, 5));
  const Slice batch = batch_of(5, kTime, {.base_offset = 3, .leader_epoch = 0});
  f.disk.fail_operations(FileOperation::kList, 0, 1, Errc::kTooManyOpenFiles);
  CHECK_FALSE(follow(*log, batch));
  CHECK(log->log_end_offset() == 5);
  CHECK(follow(*log, batch));
  CHECK(log->log_end_offset() == 8);
}

TEST_CASE("a corrupt flushed segment stops neither the replay of producers nor reads of other segments") {
  for (const int batch : {0, 1}) {
    SegmentedLog f;
    f.close_without_snapshots();
    const auto batch_bytes = std::ssize(f.disk.contents(f.segment(4))) / 2;
    f.disk.flip_bit(f.segment(4), batch * batch_bytes + static_cast<int64_t>(kafka::kMagicPosition), 4);
    const auto log = f.load(false, 20);
    CHECK(log->log_end_offset() == 20);
    CHECK(append(*log, batch_of(2, kTime, f.of_producer(18)))->duplicate);
    CHECK(log->read(4 + 2 * batch, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch).error().code == Errc::kCorrupt);
    CHECK(read_bases(*log, 8) == std::vector<Offset>{8, 10});
  }
}

TEST_CASE("an invalid transaction marker ends an unflushed log, and is skipped in a flushed segment") {
  SegmentedLog f;
  CHECK_FALSE(append(*f.log, invalid_marker(0), 0, AppendOrigin::kCoordinator));
  f.close_without_snapshots();
  const std::string first_batch = f.disk.contents(f.segment(4)).substr(0, batch_of(2).size());
  f.disk.put(f.segment(4), first_batch + std::string(invalid_marker(6).text()));
  f.disk.put(f.segment(16), f.disk.contents(f.segment(16)) + std::string(invalid_marker(20).text()));
  CHECK(f.load(false, 16)->log_end_offset() == 20);
}

TEST_CASE("index entries stay in memory while the disk has no space for them") {
  LogFixture f;
  f.config.index_interval_bytes = 0;
  const auto log = f.create();
  f.disk.fail_paths("index", Errc::kDiskFull);
  for (int i = 0; i < 1500; ++i) REQUIRE(append(*log, batch_of(1, kTime + i)));
  f.disk.fail_paths("");
  REQUIRE(log->close());
  CHECK(f.load(true)->find_by_timestamp(kTime + 700)->offset == 700);
}

TEST_CASE("a search by time reports a compressed batch that cannot be read") {
  LogFixture f;
  const auto log = f.create();
  Slice batch = batch_of(50, kTime, {.codec = kafka::Codec::kGzip, .leader_epoch = 0});
  std::ranges::fill(batch.mutable_bytes().subspan(kafka::kBatchHeaderSize + 10), std::byte{0xff});
  kafka::MutableBatch(batch.mutable_bytes()).update_crc();
  REQUIRE(follow(*log, batch));
  CHECK_FALSE(log->find_by_timestamp(kTime + 40));
}

TEST_CASE("a new log directory is used only after its name and those of its parents are durable") {
  for (const int synced : {0, 1}) {
    ManagerFixture f;
    f.disk.fail_operations(FileOperation::kSyncDirectory, synced, 1, Errc::kIo);
    CHECK_FALSE(f.manager({"/srv/kafka"})->open());
    auto m = f.started({"/srv/kafka"});
    REQUIRE(append(*make(*m, {"t", 0}), batch_of(3)));
    REQUIRE(m->find_log({"t", 0})->flush());
    f.disk.end();
    m.reset();
    f.disk.power_loss();
    CHECK(f.disk.present("/srv/kafka/t-0"));
  }
}

TEST_CASE("a checkpoint does not count as written before its directory is synced") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    LogFixture f(seed);
    f.disk.sync_all();
    CheckpointWriter writer(f.disk, "/data");
    const log_state::OffsetCheckpoint entries{{f.tp, 7}};
    const CheckpointWriter::Content files[] = {{kLogStartCheckpoint, &entries}};
    f.disk.fail_operations(FileOperation::kSyncDirectory, 0, 1, Errc::kTooManyOpenFiles);
    REQUIRE_FALSE(writer.write(files));
    REQUIRE(writer.write(files));
    f.disk.power_loss();
    CHECK(f.disk.present("/data/log-start-offset-checkpoint"));
  }
}
