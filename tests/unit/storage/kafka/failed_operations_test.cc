// Checks that a failed file operation is not mistaken for a missing or corrupt file. Each operation of a startup,
// truncation or move fails in turn. The data served afterward, and after the next restart, must match a run without the
// failure.
#include "storage/kafka/meta_properties.h"
#include "storage/kafka/names.h"
#include "tests/unit/storage/failure_sweep.h"
#include "tests/unit/storage/kafka/cleaner_fixture.h"
#include "tests/unit/storage/kafka/manager_fixture.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

namespace {

const TopicPartition kSwept{"t", 0};

// Describes all client-visible state of a log.
std::string visible_state(Log& log) {
  std::string out = fmt::format("{} [{}, {}) newest {}", log.topic_id().to_string(), log.log_start_offset(),
                                log.log_end_offset(), log.find_max_timestamp()->timestamp);
  for (Offset o = log.log_start_offset(); o < log.log_end_offset(); ++o) {
    const auto read = log.read(o, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch);
    REQUIRE(read);
    out += fmt::format(" {}@{}:{:x}", o, log.epoch_for_offset(o),
                       std::hash<std::string>{}(bytes_of(read->records)) & 0xffff);
  }
  for (const auto& txn : log.aborted_transactions(0, INT64_MAX)) out += fmt::format(" aborted {}", txn.first_offset);
  auto producers = log.producers();
  std::ranges::sort(producers, {}, &ProducerEntry::producer_id);
  for (const auto& p : producers)
    out += fmt::format(" producer {}:{}:{}", p.producer_id, p.last_sequence, p.current_txn_start_offset);
  return out;
}

// A log in /a with segments at 0, 3, 6 and 9: an idempotent batch and an aborted transaction in each.
struct SweepFixture : ManagerFixture {
  SweepFixture() : m(started()) {
    REQUIRE(m->get_or_create(kSwept, {.segment_bytes = 280}, kId, true));
    for (int i = 0; i < 4; ++i) {
      const int64_t time = kTime + i;
      REQUIRE(append(log(), batch_of(1, time, {.producer_id = 1, .producer_epoch = 0, .base_sequence = i}), i));
      REQUIRE(append(
          log(), batch_of(1, time, {.producer_id = 2, .producer_epoch = 0, .base_sequence = i, .transactional = true}),
          i));
      REQUIRE(append(log(), kafka::build_end_txn_marker(0, time, i, 2, 0, {kafka::ControlType::kAbort, 0}), i,
                     AppendOrigin::kCoordinator));
    }
    REQUIRE(disk.present(file(9, ".log")));
  }
  static std::string file(Offset base, std::string_view suffix) { return "/a/t-0/" + segment_file_name(base, suffix); }
  Log& log() const {
    const auto found = m->find_log(kSwept);
    REQUIRE(found);
    return *found;
  }
  bool all_online() const { return std::ranges::none_of(m->directories(), &LogStore::DirInfo::offline); }
  void start_again() {
    m.reset();
    m = started();
    REQUIRE(all_online());
  }
  std::unique_ptr<LogManager> m;
};

// `leave` prepares the directories as the previous process left them.
void sweep_start(const std::function<void(SweepFixture&)>& leave) {
  const auto seen = [](const SweepFixture& f) {
    return fmt::format("{} in {} segments, {} to {}", visible_state(f.log()), f.log().segment_count(), f.log().dir(),
                       f.m->future_of(kSwept).directory);
  };
  SweepFixture healthy;
  const std::string written = visible_state(healthy.log());
  leave(healthy);
  healthy.start_again();
  const std::string expected = seen(healthy);
  REQUIRE(expected.starts_with(written));
  sweep_failures([&](DiskFault& fault) {
    SweepFixture f;
    leave(f);
    f.m = f.manager();
    REQUIRE(fault.during(f.disk, [&] { return f.m->open() && f.m->load(); }));
    const auto ordered = f.m->get_or_create(kSwept, {}, *kafka::Uuid::parse("AAAAAAAAAAEAAAAAAAAAAw"), false);
    if (ordered && !f.log().offline()) REQUIRE(visible_state(f.log()) == written);
    if (f.all_online()) REQUIRE(!f.disk.present("/a/.kafka_cleanshutdown"));
    f.start_again();
    REQUIRE(seen(f) == expected);
  });
}

void sweep_truncation(const std::function<Status(Log&)>& cut) {
  const SweepFixture healthy;
  const std::string before = visible_state(healthy.log());
  REQUIRE(cut(healthy.log()));
  const std::string after = visible_state(healthy.log());
  sweep_failures([&](DiskFault& fault) {
    SweepFixture f;
    const Status done = fault.during(f.disk, [&] { return cut(f.log()); });
    if (fault.code == Errc::kTooManyOpenFiles) REQUIRE(f.all_online());
    REQUIRE(f.log().segment_count() > 0);
    if (f.all_online())
      REQUIRE(visible_state(f.log()) == (done ? after : before));
    else
      f.start_again();
    REQUIRE(cut(f.log()));
    REQUIRE(visible_state(f.log()) == after);
    f.start_again();
    REQUIRE(visible_state(f.log()) == after);
  });
}

}  // namespace

TEST_CASE("failed operations: startup after a clean shutdown") {
  sweep_start([](SweepFixture& f) { f.m->shutdown(); });
}

TEST_CASE("failed operations: startup after a crash") {
  sweep_start([](SweepFixture& f) {
    f.disk.put(SweepFixture::file(9, ".log"), f.disk.contents(SweepFixture::file(9, ".log")) + "torn");
  });
}

TEST_CASE("failed operations: startup that rebuilds an index" * doctest::test_suite("slow")) {
  sweep_start([](SweepFixture& f) {
    f.m->shutdown();
    f.disk.put(SweepFixture::file(3, ".index"), "odd");
  });
}

TEST_CASE("failed operations: startup that completes an interrupted compaction" * doctest::test_suite("slow")) {
  sweep_start([](SweepFixture& f) {
    f.m->write_checkpoints();
    f.disk.put(SweepFixture::file(0, ".log.swap"),
               f.disk.contents(SweepFixture::file(0, ".log")) + f.disk.contents(SweepFixture::file(3, ".log")));
  });
}

TEST_CASE("failed operations: startup that rolls back an interrupted compaction" * doctest::test_suite("slow")) {
  sweep_start([](SweepFixture& f) {
    f.m->write_checkpoints();
    f.disk.put(SweepFixture::file(0, ".log.cleaned"), "");
    f.disk.put(SweepFixture::file(3, ".log.swap"), "");
    f.disk.put(SweepFixture::file(6, ".log.swap"), "");
  });
}

TEST_CASE("failed operations: startup during a log directory move" * doctest::test_suite("slow")) {
  sweep_start([](SweepFixture& f) { REQUIRE(f.m->move_to(kSwept, "/b")); });
}

TEST_CASE("failed operations: startup with only a future log" * doctest::test_suite("slow")) {
  sweep_start([](SweepFixture& f) { REQUIRE(f.disk.rename("/a/t-0", "/b/t-0.1-future")); });
}

TEST_CASE("failed operations: a truncation") {
  for (const Offset offset : {3, 5, 10}) {
    CAPTURE(offset);
    sweep_truncation([offset](Log& log) { return truncate(log, offset); });
  }
}

TEST_CASE("failed operations: a full truncation to a new start offset") {
  for (const Offset offset : {3, 20}) {
    CAPTURE(offset);
    sweep_truncation([offset](Log& log) { return restart(log, offset); });
  }
}

TEST_CASE("failed operations: a segment roll followed by a batch that fits the old segment") {
  sweep_failures([](DiskFault& fault) {
    SweepFixture f;
    f.log().set_config({.segment_bytes = 400});
    (void)fault.during(f.disk, [&] { return append(f.log(), batch_of(10), 3); });
    if (!append(f.log(), batch_of(1), 3)) return;
    const std::string written = visible_state(f.log());
    f.start_again();
    REQUIRE(visible_state(f.log()) == written);
  });
}

TEST_CASE("failed operations: the segment of a failed roll does not return after a power failure") {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    LogFixture f(seed);
    f.environment->shares_isr = [](const TopicPartition&) { return false; };
    f.config.segment_bytes = 400;
    f.disk.sync_all();
    auto log = f.create();
    REQUIRE(append(*log, batch_of(10)));
    for (int i = 0; i < 2; ++i) REQUIRE(log->flush());  // the first flush leaves the directory marked as changed
    f.disk.fail_nth_operation(static_cast<int64_t>(1 + seed % 10), Errc::kDiskFull);
    std::ignore = append(*log, batch_of(10));
    f.disk.fail_nth_operation(0);
    if (!append(*log, batch_of(1)) || !log->flush()) continue;
    const Offset end = log->log_end_offset();
    log.reset();
    f.disk.power_loss();
    REQUIRE(f.load(false)->log_end_offset() == end);
  }
}

TEST_CASE("failed operations: an append that a full disk interrupts leaves no trace") {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    LogFixture f(seed);
    f.environment->shares_isr = [](const TopicPartition&) { return false; };
    const auto log = f.create();
    REQUIRE(append(*log, batch_of(1)));
    const std::string path = f.dir + "/" + segment_file_name(0, kLogSuffix);
    const std::string before = visible_state(*log) + f.disk.contents(path);
    f.disk.set_capacity(f.disk.used_bytes());
    REQUIRE(!append(*log, batch_of(1, kTime, {.producer_id = 1, .producer_epoch = 0, .base_sequence = 0}, 9000), 1));
    CHECK(!log->offline());
    CHECK(log->latest_epoch() == 0);
    CHECK(visible_state(*log) + f.disk.contents(path) == before);
  }
}

TEST_CASE("failed operations: completing a log directory move" * doctest::test_suite("slow")) {
  sweep_failures([](DiskFault& fault) {
    SweepFixture f;
    const std::string written = visible_state(f.log());
    REQUIRE(f.m->move_to(kSwept, "/b"));
    const auto end = [&] {
      const AsyncResult<Result<bool>> on_renamed;
      f.m->complete_move(kSwept, INT64_MAX, on_renamed.take());
      return on_renamed.get().value_or(false);
    };
    const bool on_renamed = fault.during(f.disk, end);
    if (!on_renamed && fault.code == Errc::kTooManyOpenFiles) REQUIRE(end());
    // The broker does not start with two directories. The documented remedy keeps the destination.
    if (f.disk.present("/a/t-0") && f.disk.present("/b/t-0")) {
      REQUIRE(fault.code != Errc::kTooManyOpenFiles);
      f.m.reset();
      REQUIRE(f.disk.remove_tree("/a/t-0"));
    }
    f.start_again();
    REQUIRE(visible_state(f.log()) == written);
  });
}

TEST_CASE("failed operations: truncation lowers the cleaner checkpoint") {
  sweep_failures([](DiskFault& fault) {
    CleanerFixture f;
    f.start();
    f.write(15);
    f.cleaner->wake_workers();
    const std::string high = f.checkpoint();
    f.cleaner = std::make_shared<LogCleaner>(f.disk, *f.logs, f.options, 7, false);
    const Status cut = fault.during(f.disk, [&] {
      f.cleaner->load();
      return truncate(*f.log, 2);
    });
    if (cut || truncate(*f.log, 2)) REQUIRE(f.checkpoint() != high);
  });
}

TEST_CASE("failed operations: retention keeps a segment without timestamps if stat fails") {
  sweep_failures([](DiskFault& fault) {
    LogFixture f;
    const auto log = f.create();
    REQUIRE(append(*log, batch_of(1, -1)));
    log->set_high_watermark(1);
    const int64_t now_ms = kTime + 2 * f.config.retention_ms;
    REQUIRE(f.disk.set_modified(f.dir + "/" + segment_file_name(0, kLogSuffix), now_ms));
    REQUIRE(fault.during(f.disk, [&] { return delete_old_segments(*log, now_ms); }) == 0);
  });
}

TEST_CASE("failed operations: a timestamp lookup continues past a segment whose stat fails") {
  sweep_failures([](DiskFault& fault) {
    LogFixture f;
    f.config.segment_bytes = 100;
    const auto log = f.create();
    REQUIRE(append(*log, batch_of(1, -1)));
    REQUIRE(append(*log, batch_of(1)));
    const auto found = fault.during(f.disk, [&] { return log->find_by_timestamp(kTime); });
    if (found) REQUIRE(found->offset == 1);
  });
}

TEST_CASE("failed operations: the recovery of a compacted log leaves no gap") {
  sweep_failures([](DiskFault& fault) {
    LogFixture f;
    f.config.compact = true;
    f.config.segment_bytes = 100;
    const auto log = f.create();
    for (int i = 0; i < 4; ++i) REQUIRE(append(*log, batch_of(1)));
    f.disk.flip_bit(f.dir + "/" + segment_file_name(1, kLogSuffix), 70, 0);
    (void)fault.during(f.disk, [&] { return load_log(f.disk, f.dir, f.tp, {.config = f.config}); });
    REQUIRE(f.load(false)->log_end_offset() == 1);
  });
}

TEST_CASE("failed operations: a log that could not be created leaves no directory") {
  sweep_failures([](DiskFault& fault) {
    ManagerFixture f;
    const auto m = f.started();
    const bool created = fault.during(f.disk, [&] { return m->get_or_create(kSwept, {}, kId, true).has_value(); });
    REQUIRE(f.disk.present("/a/t-0") + f.disk.present("/b/t-0") == (created ? 1 : 0));
  });
}

TEST_CASE("failed operations: the next LeaderAndIsr request writes the topic id") {
  sweep_failures([](DiskFault& fault) {
    ManagerFixture f;
    const auto m = f.started();
    REQUIRE(m->get_or_create(kSwept, {}, {}, true));
    const auto order = [&] { return m->get_or_create(kSwept, {}, kId, false); };
    (void)fault.during(f.disk, order);
    REQUIRE(order());
    REQUIRE(f.disk.present("/a/t-0/partition.metadata"));
  });
}

TEST_CASE("failed operations: an index rebuilt on a full disk is used under its temporary name") {
  LogFixture f;
  f.config.index_interval_bytes = 1;
  const auto log = f.create();
  for (int i = 0; i < 4; ++i) REQUIRE(append(*log, batch_of(1)));
  REQUIRE(log->close());
  f.disk.put(f.dir + "/" + segment_file_name(0, kIndexSuffix), "odd");
  WatchedFs full(f.disk);
  full.room_for_renames = false;
  const auto state = load_log(full, f.dir, f.tp, {.clean_shutdown = true, .config = f.config});
  REQUIRE(state);
  Segment& segment = *state->segments.at(0);
  REQUIRE(f.disk.rename(f.dir, "/data/moved"));
  segment.on_renamed("/data/moved");
  full.open_files().close_idle(SIZE_MAX);
  CHECK(segment.offset_index().lookup(2).offset == 2);
  CHECK(!f.disk.present("/data/moved/" + segment_file_name(0, kIndexSuffix)));
}

TEST_CASE("failed operations: an unreadable meta.properties is neither ignored nor overwritten") {
  ManagerFixture f;
  f.disk.put("/a/meta.properties", "broker.id=4\n");
  f.disk.fail_nth_operation(1, Errc::kPermission);
  CHECK(!write_meta_properties(f.disk, {"/a"}, {5, "abc"}, kTime));
  CHECK(f.disk.contents("/a/meta.properties") == "broker.id=4\n");
  f.disk.fail_paths("/a/meta.properties", Errc::kPermission);
  CHECK(!read_meta_properties(f.disk, {"/a", "/b"}));
  CHECK(f.started()->directories()[0].offline);
  const auto alone = f.manager({"/a"})->open();
  REQUIRE(!alone);
  CHECK(alone.error().text().contains("/a/meta.properties: permission denied"));
}

TEST_CASE("readers see the old segments until a full truncation completes") {
  LogFixture f;
  const auto log = f.create();
  REQUIRE(append(*log, batch_of(1)));
  size_t segments = 0;
  f.environment->schedule_after = [&](int64_t, std::move_only_function<void()>) { segments = log->segment_count(); };
  REQUIRE(restart(*log, 9));
  CHECK(segments == 1);
}
