// Tests the state of a log after a power loss or disk failure at any operation.
#include "tests/unit/storage/kafka/log_fixture.h"

using namespace kz;
using namespace kz::test;

TEST_CASE("power loss at any operation loses only what was not flushed") {
  // Cut power at the n-th operation. All flushed records must survive in order.
  for (int64_t n = 1; n < 400; ++n) {
    LogFixture f(static_cast<uint64_t>(n));
    f.config.segment_bytes = static_cast<int64_t>(batch_of(2).size()) * 2;
    f.disk.sync_all();
    Offset durable = 0;
    Offset recovery_point = 0;
    bool finished = false;
    f.disk.cut_power_at(n);
    [&] {
      auto state = storage::create_log(f.disk, f.dir, f.tp, kTime, 86'400'000);
      if (!state) return;
      auto log = std::make_shared<Log>(std::move(*state), f.environment, f.config);
      for (int i = 0; i < 8; ++i) {
        bool ok = false;
        log->append_as_leader(batch_of(2, kTime + i), i / 3, AppendOrigin::kClient, 9, at(kTime),
                              [&](AppendResult r) { ok = r.has_value(); });
        if (!ok) return;
        if (i % 3 == 2) {
          if (!log->flush()) return;
          durable = log->log_end_offset();
          recovery_point = log->recovery_point();
        }
      }
      if (!log->close()) return;
      durable = log->log_end_offset();
      finished = true;
    }();
    if (!finished) f.disk.power_loss();
    if (!f.disk.present(f.dir)) {
      REQUIRE(durable == 0);
      continue;
    }
    if (finished) f.disk.power_loss();
    auto log = f.load(false, recovery_point);
    REQUIRE(log->log_end_offset() >= durable);
    for (Offset o = log->log_start_offset(); o < log->log_end_offset(); o += 2) {
      auto r = log->read(o, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch);
      REQUIRE(r);
      const std::string bytes = bytes_of(r->records);
      const BatchView batch(as_bytes(bytes));
      REQUIRE(batch.crc_ok());
      REQUIRE(batch.base_offset() == o);
      REQUIRE(batch.base_timestamp() == kTime + batch.base_offset() / 2);
      REQUIRE(log->epoch_for_offset(batch.base_offset()) == batch.base_offset() / 6);
    }
    REQUIRE(append(*log, batch_of(1), 9));
    if (finished) return;
  }
  FAIL("no run finished before the injected fault");
}

TEST_CASE("a flush after recovery makes the writes of a killed process durable") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    LogFixture f(seed);
    {
      const auto log = f.create();
      f.disk.sync_all();
      for (int i = 0; i < 8; ++i) REQUIRE(append(*log, batch_of(1)));
    }
    REQUIRE(f.load(false)->flush());
    f.disk.power_loss();
    REQUIRE(f.load(false, 8)->log_end_offset() == 8);
  }
}

TEST_CASE("a follower flushes as flush.messages requires before it fetches again") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    LogFixture f(seed);
    f.disk.sync_all();
    {
      const auto log = f.create();
      REQUIRE(append(*log, batch_of(2)));
      f.config.flush_messages = 2;
      log->set_config(f.config);
      log->fence(1, [&](Offset) { CHECK(log->recovery_point() == 2); });
      REQUIRE(follow(*log, batch_of(1, kTime, {.base_offset = 2, .leader_epoch = 1})));
      CHECK(log->recovery_point() == 2);
      REQUIRE(follow(*log, batch_of(1, kTime, {.base_offset = 3, .leader_epoch = 1})));
    }
    f.disk.power_loss();
    REQUIRE(f.load(false)->log_end_offset() == 4);
  }
}

TEST_CASE("truncated records do not reappear after a power failure") {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    LogFixture f(seed);
    f.config.segment_bytes = static_cast<int64_t>(batch_of(1).size()) * 3;
    {
      const auto log = f.create();
      for (int i = 0; i < 8; ++i) REQUIRE(append(*log, batch_of(1)));
      REQUIRE(log->flush());
      REQUIRE(truncate(*log, 2));
    }
    f.disk.power_loss();
    REQUIRE(f.load(false)->log_end_offset() == 2);
  }
}

TEST_CASE("an I/O error at any operation is reported, and a restart serves what was acknowledged and flushed") {
  for (int64_t n = 1; n < 400; ++n) {
    LogFixture f(static_cast<uint64_t>(n));
    f.config.segment_bytes = static_cast<int64_t>(batch_of(2).size()) * 2;
    f.disk.fail_nth_operation(n);
    Offset acknowledged = 0;
    bool failed = false;
    [&] {
      auto state = storage::create_log(f.disk, f.dir, f.tp, kTime, 86'400'000);
      failed = !state;
      if (failed) return;
      auto log = std::make_shared<Log>(std::move(*state), f.environment, f.config);
      for (int i = 0; i < 6 && !failed; ++i)
        log->append_as_leader(batch_of(2, kTime + i), 0, AppendOrigin::kClient, 9, at(kTime), [&](AppendResult r) {
          failed = !r;
          if (r) acknowledged = r->last_offset + 1;
        });
      failed = failed || !f.failures.empty() || !log->close();
    }();
    if (!failed) {
      REQUIRE(f.failures.empty());
      REQUIRE(acknowledged == 12);
      return;
    }
    f.disk.fail_nth_operation(0);
    if (!f.disk.present(f.dir)) continue;
    auto log = f.load(false);  // only the process died, so unsynced writes survive
    REQUIRE(log->log_end_offset() >= acknowledged);
    REQUIRE(append(*log, batch_of(1)));
  }
  FAIL("no run finished before the injected fault");
}

TEST_CASE("truncated records do not replace newer ones after a power loss") {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    for (const size_t batches_a_segment : {100, 2}) {
      CAPTURE(seed);
      CAPTURE(batches_a_segment);
      LogFixture f(seed);
      f.config.segment_bytes = static_cast<int64_t>(batch_of(5).size() * batches_a_segment);
      auto log = f.create();
      for (int i = 0; i < 8; ++i) REQUIRE(append(*log, batch_of(5), 1));
      REQUIRE(log->flush());
      const Offset checkpoint = log->recovery_point();
      REQUIRE(checkpoint == 40);
      REQUIRE(truncate(*log, 15));
      f.environment->background = [](auto) { return true; };  // a busy disk: background flushes never run
      for (int i = 0; i < 4; ++i) REQUIRE(append(*log, batch_of(5), 101));
      REQUIRE(log->flusher().write_epochs(storage::DirectorySync::kImmediate));
      f.disk.power_loss();
      f.environment->background = nullptr;
      log = f.load(false, checkpoint);
      CHECK(log->log_end_offset() >= 15);
      for (Offset next = 0; next < log->log_end_offset(); next += 5) {
        const std::string bytes = bytes_of(log->read(next, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch)->records);
        REQUIRE(!bytes.empty());
        const BatchView batch(as_bytes(bytes));
        REQUIRE(batch.crc_ok());
        REQUIRE(batch.base_offset() == next);
        CHECK(batch.leader_epoch() == (next < 15 ? 1 : 101));
        CHECK(log->epoch_for_offset(next) == batch.leader_epoch());
      }
    }
  }
}

// A replica with such a gap would rejoin the ISR without the lost records.
TEST_CASE("a power failure leaves no gap between the segments of a compacted log") {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    LogFixture f(seed);
    f.config.compact = true;
    f.config.segment_bytes = static_cast<int64_t>(batch_of(1).size()) * 2;
    f.environment->background = [](auto) { return true; };  // the flush that follows a roll comes too late
    {
      const auto log = f.create();
      f.disk.sync_all();
      for (int i = 0; i < 8; ++i) REQUIRE(append(*log, batch_of(1)));
    }
    f.environment->background = nullptr;
    f.disk.power_loss();
    const auto log = f.load(false);
    for (Offset offset = 0; offset < log->log_end_offset(); ++offset)
      REQUIRE(read_bases(*log, offset, 1) == std::vector{offset});
  }
}

TEST_CASE("bytes that recovery truncated do not come back after another power failure") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    LogFixture f(seed);
    const std::string segment = f.dir + "/00000000000000000000.log";
    {
      const auto log = f.create();
      for (int i = 0; i < 8; ++i) REQUIRE(append(*log, batch_of(1)));
    }
    f.disk.sync_all();
    f.disk.flip_bit(segment, 30, 0);
    REQUIRE(f.load(false)->log_end_offset() == 0);
    f.disk.power_loss();
    REQUIRE(f.disk.stat(segment)->size == 0);
  }
}
