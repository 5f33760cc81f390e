// Tests the log cleaner on whole logs: retained records, checkpoints, and crashes at every step.
#include <thread>

#include "storage/kafka/names.h"
#include "tests/unit/storage/kafka/cleaner_fixture.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

TEST_CASE("compaction keeps the last record of each key below the active segment and merges segments") {
  CleanerFixture f;
  f.start();
  f.write(40);
  const size_t segments = f.log->segment_count();
  REQUIRE(segments > 5);
  f.cleaner->wake_workers();
  CHECK(f.contents() == f.compacted(f.active_base()));
  CHECK(f.checkpoint() == f.entry(f.active_base()));
  // A clean log is not rewritten. After more writes, the cleaner merges the small segments.
  const int64_t size = f.log->size_bytes();
  f.cleaner->wake_workers();
  CHECK(f.log->size_bytes() == size);
  f.write(10);
  f.cleaner->wake_workers();
  CHECK(f.contents() == f.compacted(f.active_base()));
  CHECK(f.log->segment_count() < segments);
  // The old files are removed after the delete delay, and no temporary files remain.
  f.logs->remove_due(kTime + 60'000);
  const auto names = f.disk.list("/a/t-0");
  for (const std::string& name : *names) {
    if (name == kManifestName) continue;
    CHECK_MESSAGE((!name.ends_with(kDeletedSuffix) && !name.ends_with(kSwapSuffix) && !name.ends_with(kCleanedSuffix)),
                  name);
  }
  // Restart after a clean shutdown.
  f.cleaner->stop();
  f.logs->shutdown();
  const Contents before = f.contents();
  f.crash();
  f.start();
  CHECK(f.logs->was_clean());
  CHECK(f.contents() == before);
  CHECK(f.log->producers().at(0).last_sequence == 2 * f.written - 1);
}

TEST_CASE("nothing above the high watermark is cleaned") {
  CleanerFixture f;
  f.start();
  f.write(40);
  const Offset undecided = f.log->segments().view().segments[3]->base();
  f.log->set_high_watermark(undecided + 1);
  f.cleaner->wake_workers();
  CHECK(f.contents() == f.compacted(undecided));
  CHECK(f.checkpoint() == f.entry(undecided));
}

TEST_CASE("the cleaner makes several passes if the keys exceed the dedupe buffer") {
  CleanerFixture f;
  f.options.dedupe_buffer_bytes = 24 * 4;  // three keys of seven
  f.start();
  f.write(40);
  f.cleaner->wake_workers();  // repeats until the log is clean
  CHECK(f.contents() == f.compacted(f.active_base()));
  CHECK(f.checkpoint() == f.entry(f.active_base()));
}

TEST_CASE("a power loss or kill at any step of compaction loses no records") {
  for (const bool power : {true, false}) {
    bool finished = false;
    for (int64_t n = 1; !finished; ++n) {
      REQUIRE(n < 1000);
      CleanerFixture f(static_cast<uint64_t>(n));
      f.start();
      f.write(24);
      f.cleaner->wake_workers();  // leaves small segments for the next pass to merge
      f.write(18);
      REQUIRE(f.log->flush());
      f.logs->write_checkpoints();
      f.disk.sync_all();
      const Offset end = f.log->log_end_offset();
      const Offset cleaned = f.active_base();
      f.disk.cut_power_at(n);
      f.cleaner->wake_workers();
      finished = !f.disk.powered_off();
      f.log.reset();
      f.cleaner.reset();
      f.logs.reset();
      if (!power) f.disk.sync_all();
      f.disk.power_loss();
      f.failures.clear();

      INFO("operation ", n, power ? " power" : " kill");
      f.start();
      REQUIRE(f.log->log_end_offset() == end);
      // At every stage, no record is added or changed, and the latest record of each key is present.
      const Contents left = f.contents();
      for (const auto& [offset, record] : left) REQUIRE(record == f.all.at(offset));
      for (const auto& [offset, record] : f.compacted(cleaned)) REQUIRE(left.contains(offset));
      f.write(1);  // the producer's sequence continues
      f.cleaner->wake_workers();
      REQUIRE(f.contents() == f.compacted(f.active_base()));
      REQUIRE(f.failures.empty());
    }
  }
}

TEST_CASE("an I/O error in the cleaner takes the directory offline but a full disk does not") {
  CleanerFixture f;
  f.start();
  f.write(40);
  const Contents before = f.contents();
  SUBCASE("error") {
    f.disk.fail_paths(".cleaned", Errc::kIo, EIO);
    f.cleaner->wake_workers();
    CHECK(f.failures.size() == 1);
    f.disk.fail_paths("");
    f.crash();
    f.start();
  }
  SUBCASE("full") {
    f.disk.fail_paths(".cleaned", Errc::kDiskFull, ENOSPC);
    f.cleaner->wake_workers();
    CHECK(f.failures.empty());
    CHECK(f.contents() == before);
    f.disk.fail_paths("");
  }
  f.cleaner->wake_workers();
  CHECK(f.contents() == f.compacted(f.active_base()));
}

TEST_CASE("a cleaning keeps the old segments if the file of the new one is missing") {
  for (int64_t n = 1;; ++n) {
    CAPTURE(n);
    CleanerFixture f;
    f.start();
    f.write(20);
    const Contents needed = f.compacted(f.active_base());
    const int64_t before = f.disk.operations();
    f.disk.fail_nth_operation(n, Errc::kNotFound);  // for a rename, as if somebody had deleted the file
    f.cleaner->wake_workers();
    f.disk.fail_nth_operation(0);
    if (f.disk.operations() - before < n) break;

    f.cleaner->stop();
    f.logs->shutdown();
    f.crash();
    f.start();
    const Contents left = f.contents();
    for (const auto& [offset, record] : needed) REQUIRE(left.contains(offset));
  }
}

TEST_CASE("a cleaning that fails on a full disk leaves no temporary file in a directory that stays online") {
  for (int64_t n = 1;; ++n) {
    CAPTURE(n);
    CleanerFixture f;
    f.start();
    f.write(20);
    const int64_t before = f.disk.operations();
    f.disk.fail_nth_operation(n, Errc::kDiskFull);
    f.cleaner->wake_workers();
    f.disk.fail_nth_operation(0);
    if (f.disk.operations() - before < n) break;
    if (!f.failures.empty()) continue;
    const auto names = f.disk.list("/a/t-0");
    REQUIRE(names);
    for (const std::string& name : *names) CHECK_MESSAGE(!name.ends_with(kCleanedSuffix), name);
  }
}

TEST_CASE("a corrupt log is marked uncleanable with a single warning") {
  static std::vector<std::string> warnings;
  warnings.clear();
  CleanerFixture f;
  f.start();
  f.write(40);
  f.disk.flip_bit("/a/t-0/" + segment_file_name(f.log->segments().view().segments[2]->base(), kLogSuffix), 80, 0);
  const int64_t size = f.log->size_bytes();
  log::set_sink([](const log::Line& line) {
    if (line.level >= log::Level::kWarn) warnings.emplace_back(line.message);
  });
  f.cleaner->wake_workers();
  f.cleaner->wake_workers();
  log::set_sink(nullptr);
  CHECK(f.log->size_bytes() == size);
  CHECK(f.failures.empty());
  REQUIRE(warnings.size() == 1);
  CHECK(warnings[0].starts_with("Marking log t-0 in /a as uncleanable until the broker restarts: "));
}

TEST_CASE("a segment that was emptied by hand makes its log uncleanable, and leaves the directory online") {
  CleanerFixture f;
  f.start();
  f.write(40);
  f.disk.open_files().close_idle(SIZE_MAX);
  f.disk.put("/a/t-0/" + segment_file_name(f.log->segments().view().segments[2]->base(), kLogSuffix), "");
  const int64_t size = f.log->size_bytes();
  f.cleaner->wake_workers();
  CHECK(f.log->size_bytes() == size);
  CHECK(f.failures.empty());
}

TEST_CASE("truncation and deletion update the cleaner checkpoint") {
  CleanerFixture f;
  f.start();
  f.write(40);
  f.cleaner->wake_workers();
  const Offset clean = f.active_base();
  REQUIRE(f.checkpoint() == f.entry(clean));
  const Offset cut = clean - 4;
  REQUIRE(truncate(*f.log, cut));
  CHECK(f.checkpoint() == f.entry(cut));
  REQUIRE(f.logs->remove(kCompacted));
  CHECK(f.checkpoint() == "0\n0\n");
}

TEST_CASE("startup removes an invalid cleaner checkpoint, which would look valid after the log has grown") {
  CleanerFixture f;
  f.start();
  SUBCASE("the log is too short") { f.write(2); }
  SUBCASE("the log is gone") { REQUIRE(f.logs->remove(kCompacted)); }
  f.crash();
  f.disk.put("/a/cleaner-offset-checkpoint", f.entry(40));
  f.start();
  CHECK(f.checkpoint() == "0\n0\n");
}

TEST_CASE("segments that changed since they were read are not replaced") {
  CleanerFixture f;
  f.start();
  f.write(40);
  const auto facts = f.log->local().cleanable(0);
  REQUIRE(facts);
  CleaningPass pass(f.disk, f.log, log_state::cleaning_range(*facts, {}, kTime), {}, {1, 2}, kTime,
                    [](int64_t) { return true; });
  REQUIRE(pass.build_offset_map());
  auto next = pass.next();
  REQUIRE(next);
  REQUIRE(*next);
  SUBCASE("truncated") { REQUIRE(truncate(*f.log, f.active_base())); }
  SUBCASE("deleted") {
    REQUIRE(f.log->set_log_start_offset(f.log->segments().view().segments[1]->base()));
    REQUIRE(delete_old_segments(*f.log, kTime) == 1);
  }
  const size_t segments = f.log->segment_count();
  std::optional<Status> placed;
  f.log->replace_segments((*next)->old, (*next)->cleaned, (*next)->truncation_count, [&](Status ok) { placed = ok; });
  REQUIRE(placed);
  REQUIRE(!*placed);
  CHECK(placed->error().code == Errc::kCancelled);
  CHECK(f.log->segment_count() == segments);
  const auto names = f.disk.list("/a/t-0");
  for (const std::string& name : *names)
    CHECK_MESSAGE((!name.ends_with(kSwapSuffix) && !name.ends_with(kCleanedSuffix)), name);
}

TEST_CASE("tombstones are removed after delete.retention.ms and their keys stay deleted") {
  CleanerFixture f;
  f.start();
  const auto put = [&](std::optional<Bytes> value) {
    kafka::BatchBuilder b;
    b.append(kTime, as_bytes("gone"), value);
    const Offset at_offset = append(*f.log, b.finish())->first_offset;
    f.all[at_offset] = {"gone", std::string(as_text(value.value_or(Bytes{}))), !value, kTime};
    return at_offset;
  };
  put(as_bytes("x"));
  f.write(10);
  const Offset tombstone = put(std::nullopt);
  f.write(10);
  f.cleaner->wake_workers();
  CHECK(f.contents() == f.compacted(f.active_base()));
  REQUIRE(f.contents().contains(tombstone));
  f.wall += f.config.delete_retention_ms;
  f.write(10);
  f.cleaner->wake_workers();
  Contents expected = f.compacted(f.active_base());
  expected.erase(tombstone);
  CHECK(f.contents() == expected);
}

TEST_CASE("a follower of a compacted log rebuilds the same producer state") {
  CleanerFixture f;
  f.start();
  // This producer's only batch is superseded immediately, but its sequence number must survive.
  const BatchOptions rare{.producer_id = 9, .producer_epoch = 2, .base_sequence = 40};
  REQUIRE(append(*f.log, batch_of(2, kTime, rare)));
  REQUIRE(append(*f.log, batch_of(2, kTime)));
  f.write(20);
  f.cleaner->wake_workers();
  LogFixture other;
  const auto copy = other.create();
  for (Offset next = 0; next < f.log->log_end_offset(); next = copy->log_end_offset())
    REQUIRE(follow(*copy, Slice::copy_of(as_bytes(
                              bytes_of(f.log->read(next, 1000, INT64_MAX, ReadLimit::kAtLeastOneBatch)->records)))));
  REQUIRE(copy->producers().size() == 2);
  for (size_t i = 0; i < 2; ++i) {
    CHECK(copy->producers()[i].producer_id == f.log->producers()[i].producer_id);
    CHECK(copy->producers()[i].producer_epoch == f.log->producers()[i].producer_epoch);
    CHECK(copy->producers()[i].last_sequence == f.log->producers()[i].last_sequence);
  }
}

TEST_CASE("the cleaner is throttled by log.cleaner.io.max.bytes.per.second") {
  CleanerFixture f;
  f.config.segment_bytes = 4000;
  f.options.io_bytes_per_second_max = 100'000;
  f.start();
  f.write(300);
  // The cleaner reads everything twice. That margin covers the active segment and the last, unthrottled read.
  const double seconds_min = static_cast<double>(f.log->size_bytes()) / f.options.io_bytes_per_second_max;
  const auto begun = std::chrono::steady_clock::now();
  f.cleaner->wake_workers();
  CHECK(std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count() >= seconds_min);
  CHECK(f.contents() == f.compacted(f.active_base()));
}

TEST_CASE("a throttled cleaner resumes when its rate limit is raised") {
  CleanerFixture f;
  f.config.segment_bytes = 4000;
  f.options.io_bytes_per_second_max = 1;  // an hour for each buffer
  f.start();
  f.write(300);
  std::atomic<bool> raised{false};
  const std::jthread admin([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    raised = true;
    f.options.io_bytes_per_second_max = 1e9;
    f.cleaner->set_options(f.options);
  });
  f.cleaner->wake_workers();
  CHECK(raised.load());
  CHECK(f.contents() == f.compacted(f.active_base()));
}

TEST_CASE("with compact and delete policies compacted segments expire by record timestamp") {
  for (const bool del : {true, false}) {
    CAPTURE(del);
    CleanerFixture f;
    f.config.del = del;
    f.config.retention_ms = 10'000;
    f.start();
    f.write(40);
    f.wall = kTime + 5000;  // rewriting a segment must not reset its age
    f.cleaner->wake_workers();
    const Offset active = f.active_base();
    delete_old_segments(*f.log, f.wall);
    CHECK(f.contents() == f.compacted(active));
    f.wall = f.all.at(active).timestamp + f.config.retention_ms;
    delete_old_segments(*f.log, f.wall);
    CHECK(f.log->log_start_offset() == (del ? active : 0));
    if (del) f.all.erase(f.all.begin(), f.all.find(active));
    CHECK(f.contents() == f.compacted(active));
    f.write(20);
    f.cleaner->wake_workers();
    CHECK(f.contents() == f.compacted(f.active_base()));
    CHECK(f.checkpoint() == f.entry(f.active_base()));
  }
}

TEST_CASE("delete.retention.ms and file.delete.delay.ms of Long.MaxValue never expire") {
  CleanerFixture f;
  f.config.delete_retention_ms = f.config.file_delete_delay_ms = INT64_MAX;
  f.start();
  kafka::BatchBuilder b;
  b.append(kTime, as_bytes("gone"), std::nullopt);
  REQUIRE(append(*f.log, b.finish()));
  for (int i = 0; i < 2; ++i) {
    f.write(10);
    f.cleaner->wake_workers();
  }
  CHECK(f.contents().at(0) == Stored{"gone", "", true, kTime});
  f.logs->remove_due(kTime + 60'000);
  CHECK(std::ranges::any_of(*f.disk.list("/a/t-0"), [](const auto& name) { return name.ends_with(".log.deleted"); }));
}

TEST_CASE("a cleaning pass ends without removing records if the new settings retain more") {
  for (const auto hook : {&WatchedFs::before_read, &WatchedFs::before_sync}) {  // in the key scan, or before a swap
    for (const std::string_view setting : {"policy", "lag", "tombstones", "unrelated"}) {
      CAPTURE(setting);
      CleanerFixture f;
      f.fs = &f.watched;
      f.start();
      f.write(40);
      LogConfig changed = f.config;
      changed.compact = setting != "policy";
      if (setting == "lag") ++changed.min_compaction_lag_ms;
      if (setting == "tombstones") ++changed.delete_retention_ms;
      if (setting == "unrelated") ++changed.max_message_bytes;
      Contents at_change;
      once(f.watched.*hook, [&] {
        f.log->set_config(changed);
        at_change = f.contents();
      });
      f.cleaner->wake_workers();
      REQUIRE(at_change != f.compacted(f.active_base()));
      CHECK(f.contents() == (setting == "unrelated" ? f.compacted(f.active_base()) : at_change));

      f.log->set_config(f.config);
      f.cleaner->wake_workers();
      CHECK(f.contents() == f.compacted(f.active_base()));
      CHECK(f.failures.empty());
    }
  }
}

TEST_CASE("retention waits for a cleaning pass and runs before the next one") {
  CleanerFixture f;
  f.fs = &f.watched;
  f.options.dedupe_buffer_bytes = 24 * 4;  // the passes follow each other without a pause
  f.start();
  f.write(40);
  const Offset second = f.log->segments().list().at(1)->base();
  SUBCASE("DeleteRecords") {
    once(f.watched.before_read, [&] {
      REQUIRE(f.log->set_log_start_offset(second));
      f.logs->enforce_retention(at(kTime));
    });
  }
  SUBCASE("retention.ms") {
    f.config.del = true;
    f.log->set_config(f.config);
    const Now expired = at(f.all.at(second).timestamp + f.config.retention_ms);
    once(f.watched.before_read, [&f, expired] { f.logs->enforce_retention(expired); });
  }
  std::optional<Offset> first_base_after_pass;
  f.watched.before_sync = [&] {
    if (!first_base_after_pass && f.disk.present("/a/cleaner-offset-checkpoint"))
      first_base_after_pass = f.log->segments().first_base();
  };
  f.cleaner->wake_workers();
  f.watched.before_sync = [] {};
  CHECK(first_base_after_pass == second);
  CHECK(f.contents() == f.compacted(f.active_base()));
}

TEST_CASE("a log is not compacted while it moves to another log directory") {
  for (const bool completes : {true, false}) {
    CAPTURE(completes);
    for (const std::string_view begins : {"before the pass", "during the pass", "before a restart"}) {
      CAPTURE(begins);
      CleanerFixture f;
      f.fs = &f.watched;
      f.dirs = {"/a", "/b"};
      f.start();
      f.write(40);
      const auto begin_move = [&] { REQUIRE(f.logs->move_to(kCompacted, "/b")); };
      if (begins == "during the pass")
        once(f.watched.before_read, begin_move);
      else
        begin_move();
      if (begins == "before a restart") {
        f.logs->shutdown();
        f.crash();
        f.start();
      }
      f.cleaner->wake_workers();
      f.cleaner->wake_workers();
      CHECK(f.contents() == f.all);

      REQUIRE((completes ? f.complete_move() == true : f.logs->move_to(kCompacted, "/a").has_value()));
      f.cleaner->wake_workers();
      CHECK(f.contents() == f.compacted(f.active_base()));
    }
  }
}

TEST_CASE("a move starts again if the log was compacted while the destination was absent") {
  CleanerFixture f;
  f.dirs = {"/a", "/b"};
  f.start();
  f.write(40);
  REQUIRE(f.logs->move_to(kCompacted, "/b"));
  const std::string first_segment =
      bytes_of(f.log->read(0, INT64_MAX, INT64_MAX, ReadLimit::kAtLeastOneBatch)->records);
  REQUIRE(follow(dynamic_cast<Log&>(*f.logs->future_of(kCompacted).log), Slice::copy_of(first_segment)));
  const auto restart_with = [&](std::vector<std::string> dirs) {
    f.logs->shutdown();
    f.crash();
    f.dirs = std::move(dirs);
    f.start();
  };
  restart_with({"/a"});
  f.cleaner->wake_workers();
  restart_with({"/a", "/b"});
  const Contents before = f.contents();
  REQUIRE(before == f.compacted(f.active_base()));

  REQUIRE(!f.complete_move());
  CHECK(f.logs->directory_of(kCompacted) == "/a");
  CHECK(f.complete_move() == true);
  CHECK(f.contents() == before);
}
