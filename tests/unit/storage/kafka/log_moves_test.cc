// Tests moves between log directories (KIP-113): the on-disk state at each step, and the effect on users of the log.
#include "storage/kafka/names.h"
#include "tests/unit/storage/kafka/manager_fixture.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

namespace {

const TopicPartition kTp{"t", 0};

// Names of the partition's directories in a log directory.
std::vector<std::string> directories(sim::SimDisk& disk, const std::string& dir) {
  std::vector<std::string> out;
  for (const auto& name : disk.list(dir).value_or(std::vector<std::string>()))
    if (name.starts_with("t-0")) out.push_back(name);
  return out;
}

Result<bool> complete_move(LogManager& m, int64_t rest_max_bytes = INT64_MAX) {
  std::optional<Result<bool>> out;
  m.complete_move(kTp, rest_max_bytes, [&](Result<bool> r) { out = r; });
  REQUIRE(out.has_value());
  return *out;
}

// A log in /a that an idempotent producer writes to.
struct Moving : ManagerFixture {
  explicit Moving(int batches = 10) : m(started()) {
    REQUIRE(m->move_to(kTp, "/a").error().code == Errc::kNotFound);
    LogConfig config;
    config.segment_bytes = 600;
    REQUIRE(m->get_or_create(kTp, config, kId, true));
    log = m->find_log(kTp);
    for (int i = 0; i < batches; ++i) REQUIRE(write());
  }
  AppendResult write() {
    BatchOptions options;
    options.producer_id = 7;
    options.producer_epoch = 0;
    options.base_sequence = sequence;
    auto result = append(*log, batch_of(2, kTime, options), 3);
    if (result) sequence += 2;
    if (result) log->set_high_watermark(result->log_end_offset);
    return result;
  }
  void restart() {
    log.reset();
    m.reset();
    m = started();
    log = m->find_log(kTp);
  }
  std::string contents() {
    std::string out;
    for (Offset at = log->log_start_offset(); at < log->log_end_offset();) {
      const auto read = log->read(at, INT64_MAX, INT64_MAX, ReadLimit::kAtLeastOneBatch);
      REQUIRE(read);
      out += bytes_of(read->records);
      at = base_offsets(read->records).back() + 2;
    }
    return out;
  }
  std::unique_ptr<LogManager> m;
  std::shared_ptr<Log> log;
  int sequence = 0;
};

}  // namespace

TEST_CASE("a moved log continues in its new directory and existing references stay valid") {
  Moving f;
  const std::string before = f.contents();
  REQUIRE(f.m->directory_of(kTp) == "/a");  // the directory requested before the log was created
  REQUIRE(f.m->move_to(kTp, "/b"));
  CHECK(f.m->future_of(kTp).directory == "/b");
  CHECK(f.m->all().size() == 1);
  CHECK(complete_move(*f.m, 100) == false);  // the future log lags too far to block appends
  const auto reader = f.log->read(0, 100, INT64_MAX, ReadLimit::kAtLeastOneBatch);
  REQUIRE(complete_move(*f.m) == true);

  CHECK(f.m->find_log(kTp) == f.log);
  CHECK(f.m->directory_of(kTp) == "/b");
  CHECK(!f.m->future_of(kTp).log);
  CHECK(directories(f.disk, "/b") == std::vector<std::string>{"t-0"});
  REQUIRE(directories(f.disk, "/a").size() == 1);
  CHECK(directories(f.disk, "/a")[0].ends_with("-delete"));
  CHECK(f.contents() == before);
  CHECK(base_offsets(reader->records) == std::vector<Offset>{0});
  f.sequence -= 2;
  CHECK(f.write()->duplicate);
  REQUIRE(f.write());
  f.m->remove_due(kTime + 60'000);
  CHECK(directories(f.disk, "/a").empty());

  const std::string after = f.contents();
  f.restart();
  CHECK(f.contents() == after);
  CHECK(f.log->epoch_for_offset(0) == 3);
  CHECK(f.log->topic_id() == kId);
  f.sequence -= 2;
  CHECK(f.write()->duplicate);
}

TEST_CASE("a move removes its source if the disk is too full to rename it") {
  for (const bool shares_isr : {false, true}) {
    Moving f;
    f.m->shares_isr = [shares_isr](const TopicPartition&) { return shares_isr; };
    const std::string before = f.contents();
    REQUIRE(f.m->move_to(kTp, "/b"));
    f.disk.on_path_change([&f](const std::string&, const std::string& to) {
      if (to == "/b/t-0") f.disk.fail_operations(sim::SimDisk::Operation::kRename, 0, 1, Errc::kDiskFull);
    });
    REQUIRE(complete_move(*f.m) == true);
    CHECK(f.failed.empty());
    CHECK(directories(f.disk, "/a").empty());

    f.disk.power_loss();
    f.restart();
    CHECK(f.m->directory_of(kTp) == "/b");
    CHECK(f.contents() == before);
  }
}

TEST_CASE("a canceled move removes its copy if the disk is too full to rename it") {
  Moving f;
  REQUIRE(f.m->move_to(kTp, "/b"));
  f.disk.fail_operations(sim::SimDisk::Operation::kRename, 0, 100, Errc::kDiskFull);
  REQUIRE(f.m->move_to(kTp, "/a"));
  CHECK(f.failed.empty());
  f.disk.power_loss();
  CHECK(directories(f.disk, "/b").empty());
}

TEST_CASE("a log is deleted if the disk is too full to rename it, and a crash meanwhile leaves no gap") {
  for (int operations = 1;; ++operations) {
    Moving f;
    const std::string before = f.contents();
    REQUIRE(f.log->flush());
    f.disk.fail_operations(sim::SimDisk::Operation::kRename, 0, 100, Errc::kDiskFull);
    f.disk.cut_power_at(operations);
    const bool removed = f.m->remove(kTp).has_value();
    f.disk.power_loss();
    if (removed && f.failed.empty()) {
      CHECK(directories(f.disk, "/a").empty());
      break;
    }

    REQUIRE(operations < 200);
    f.disk.fail_operations(sim::SimDisk::Operation::kRename, 0, 0, Errc::kDiskFull);
    f.restart();
    if (f.log) CHECK(before.starts_with(f.contents()));
  }
}

TEST_CASE("a move removes its source if another log takes that directory offline during the final step") {
  Moving f;
  const std::string before = f.contents();
  REQUIRE(f.m->move_to({"other", 0}, "/a").error().code == Errc::kNotFound);
  Log& other = *make(*f.m, {"other", 0});
  REQUIRE(f.m->move_to(kTp, "/b"));
  f.disk.on_path_change([&other](const std::string&, const std::string& to) {
    if (to == "/b/t-0") other.storage_failed({Errc::kDiskFull, "write", 0}, "appending records");
  });
  REQUIRE(complete_move(*f.m) == true);
  CHECK(f.failed == std::vector<std::string>{"/a"});

  f.disk.power_loss();
  f.restart();
  CHECK(f.m->directory_of(kTp) == "/b");
  CHECK(f.contents() == before);
}

TEST_CASE("segments that the future log deleted do not outlive the move (KAFKA-16424)") {
  Moving f(30);
  REQUIRE(f.m->move_to(kTp, "/b"));
  Log& copy = dynamic_cast<Log&>(*f.m->future_of(kTp).log);
  REQUIRE(follow(copy, Slice::copy_of(f.contents())));
  copy.set_high_watermark(copy.log_end_offset());
  REQUIRE(copy.set_log_start_offset(50));
  copy.delete_old_segments({{}, kTime});
  const auto deleted_files = [&](const std::string& dir) {
    const std::vector<std::string> names = f.disk.list(dir).value();
    return std::ranges::count_if(
        names, [](const std::string& name) { return name.ends_with(kDeletedSuffix) && name != kManifestName; });
  };
  REQUIRE(deleted_files(copy.dir()) > 0);
  REQUIRE(complete_move(*f.m) == true);
  f.m->remove_due(kTime + 60'000);
  CHECK(deleted_files("/b/t-0") == 0);
}

TEST_CASE("the destination of a move has the log start offset before it takes over") {
  Moving f;
  REQUIRE(f.m->move_to(kTp, "/b"));
  REQUIRE(follow(dynamic_cast<Log&>(*f.m->future_of(kTp).log), Slice::copy_of(f.contents())));
  REQUIRE(f.log->set_log_start_offset(3));
  std::string checkpoint;
  f.disk.on_path_change([&](const std::string&, const std::string& to) {
    if (to == "/b/t-0") checkpoint = f.disk.contents("/b/log-start-offset-checkpoint");
  });
  REQUIRE(complete_move(*f.m) == true);
  f.disk.on_path_change({});
  CHECK(checkpoint == "0\n1\nt 0 3\n");
}

TEST_CASE("a future log that replaces a lost current log does not count as complete") {
  Moving f;
  REQUIRE(f.m->move_to(kTp, "/b"));
  f.log->set_completeness(kafka::LogCompleteness::as_leader_of(0));
  f.log.reset();
  f.m->shutdown();
  f.m.reset();
  REQUIRE(f.disk.remove_tree("/a"));
  f.m = f.started();
  CHECK(f.m->directory_of(kTp) == "/b");
  CHECK_FALSE(f.m->find(kTp)->completeness().is_complete());
}

TEST_CASE("a move restores the topic id of a future log that has lost it") {
  Moving f;
  REQUIRE(f.m->move_to(kTp, "/b"));
  f.log.reset();
  f.m.reset();
  REQUIRE(f.disk.remove("/b/" + directories(f.disk, "/b").at(0) + "/partition.metadata"));
  f.m = f.started();
  REQUIRE(complete_move(*f.m) == true);
  CHECK(f.disk.present("/b/t-0/partition.metadata"));
  CHECK(f.m->find_log(kTp)->flush());
}

TEST_CASE("a future log of a deleted topic is removed instead of promoted") {
  Moving f;
  REQUIRE(f.m->move_to(kTp, "/b"));
  REQUIRE(dynamic_cast<Log&>(*f.m->future_of(kTp).log).flusher().set_topic_id({9, 9}));
  CHECK(complete_move(*f.m).error().code == Errc::kCancelled);
  CHECK(f.m->directory_of(kTp) == "/a");
  CHECK(!f.m->future_of(kTp).log);
}

TEST_CASE("a move can be redirected or canceled by requesting another directory") {
  ManagerFixture f;
  auto m = f.started({"/a", "/b", "/c"});
  const auto log = make(*m, kTp);
  REQUIRE(append(*log, batch_of(2)));
  REQUIRE(m->move_to(kTp, "/b"));
  const auto future = m->future_of(kTp).log;
  REQUIRE(m->move_to(kTp, "/b"));
  CHECK(m->future_of(kTp).log == future);
  REQUIRE(m->move_to(kTp, "/c"));
  CHECK(m->future_of(kTp).directory == "/c");
  CHECK(directories(f.disk, "/b")[0].ends_with("-delete"));
  REQUIRE(m->move_to(kTp, "/a"));
  CHECK(!m->future_of(kTp).log);
  CHECK(complete_move(*m).error().code == Errc::kNotFound);
  CHECK(m->move_to(kTp, "/nowhere").error().code == Errc::kIo);
  CHECK(m->move_to({std::string(249, 'x'), 0}, "/b").error().code == Errc::kOutOfRange);
  // Deleting the partition during a move removes both directories.
  REQUIRE(m->move_to(kTp, "/b"));
  REQUIRE(m->remove(kTp));
  m->remove_due(kTime + 60'000);
  for (const char* dir : {"/a", "/b", "/c"}) CHECK(directories(f.disk, dir).empty());
}

TEST_CASE("a diverged future log does not replace the current log") {
  Moving f;
  REQUIRE(f.m->move_to(kTp, "/b"));
  const auto copy = f.m->future_of(kTp).log;
  REQUIRE(follow(dynamic_cast<Log&>(*copy), Slice::copy_of(f.contents())));
  REQUIRE(truncate(*f.log, 10));
  REQUIRE(append(*f.log, batch_of(10), 101));
  REQUIRE(copy->log_end_offset() == f.log->log_end_offset());
  CHECK(complete_move(*f.m) == false);
  REQUIRE(truncate(dynamic_cast<Log&>(*copy), 10));
  CHECK(complete_move(*f.m) == true);
}

TEST_CASE("a failed target directory cancels the move and leaves the current log usable") {
  Moving f;
  REQUIRE(f.m->move_to(kTp, "/b"));
  f.disk.fail_paths("/b/t-0");
  CHECK(!complete_move(*f.m));
  CHECK(f.failed == std::vector<std::string>{"/b"});
  CHECK(!f.m->future_of(kTp).log);
  CHECK(f.m->directory_of(kTp) == "/a");
  CHECK(f.write());
  CHECK(f.m->move_to(kTp, "/b").error().code == Errc::kIo);
}

TEST_CASE("a move survives a power loss at any of its final steps") {
  for (const bool kill : {false, true}) {
    bool done = false;
    for (int64_t n = 1; !done; ++n) {
      CAPTURE(kill);
      CAPTURE(n);
      Moving f(4);
      const std::string before = f.contents();
      REQUIRE(f.log->flush());
      REQUIRE(f.m->move_to(kTp, "/b"));
      f.m->write_checkpoints();
      f.disk.cut_power_at(n);
      f.m->complete_move(kTp, INT64_MAX, [](const Result<bool>&) {});
      done = !f.disk.powered_off();
      if (kill) f.disk.sync_all();  // a kill loses no written data
      f.disk.power_loss();
      if (f.disk.present("/a/t-0") && f.disk.present("/b/t-0")) REQUIRE(f.disk.remove_tree("/a/t-0"));  // the operator
      f.restart();
      REQUIRE(f.log != nullptr);
      CHECK(f.contents() == before);
      if (f.m->directory_of(kTp) == "/a") {
        REQUIRE(f.m->move_to(kTp, "/b"));
        REQUIRE(complete_move(*f.m) == true);
      }
      CHECK(f.contents() == before);
      f.m->remove_due(INT64_MAX);
      CHECK(directories(f.disk, "/a").empty());
      CHECK(directories(f.disk, "/b") == std::vector<std::string>{"t-0"});
    }
  }
}

TEST_CASE("a partition with two directories fails the start, and neither is changed") {
  Moving f;
  const std::string before = f.contents();
  f.m->shutdown();
  // An interrupted `mv` has copied everything, and has begun to remove the source.
  const std::vector<std::string> names = f.disk.list("/a/t-0").value();
  for (const std::string& name : names) f.disk.put("/b/t-0/" + name, f.disk.contents("/a/t-0/" + name));
  REQUIRE(f.disk.remove("/a/t-0/" + segment_file_name(0, kLogSuffix)));

  f.m = f.manager();
  REQUIRE(f.m->open());
  const auto loaded = f.m->load();
  REQUIRE(!loaded);
  CHECK(loaded.error().text().starts_with("Duplicate log directories for t-0 are found in both /a/t-0 (1 segment, "));
  CHECK(f.disk.list("/a/t-0")->size() == names.size() - 1);
  CHECK(f.disk.list("/b/t-0")->size() == names.size());
  CHECK(f.disk.present("/b/.kafka_cleanshutdown"));

  REQUIRE(f.disk.rename("/a/t-0", "/incomplete"));
  f.restart();
  CHECK(f.contents() == before);
}

TEST_CASE("a second future log of a partition is deleted, unless its directory fails during startup") {
  for (const bool fails : {false, true}) {
    ManagerFixture f;
    Rng rng(1);
    const std::vector<std::string> logs{"/a/t-0", "/b/" + future_directory_name(kTp, rng),
                                        "/b/" + future_directory_name(kTp, rng), "/b/unreadable-0"};
    for (const std::string& dir : logs) f.disk.put(dir + "/" + segment_file_name(0, kLogSuffix), "");
    if (fails) f.disk.fail_paths("/b/unreadable-0/");
    const auto m = f.started();
    m->remove_due(INT64_MAX);
    CHECK(append(*m->find_log(kTp), batch_of(1)));
    CHECK((m->future_of(kTp).log == nullptr) == fails);
    CHECK(directories(f.disk, "/b").size() == (fails ? 2u : 1u));
  }
}

TEST_CASE("a future log replaces a current log that was lost with its disk") {
  Moving f;
  const std::string before = f.contents();
  REQUIRE(f.m->move_to(kTp, "/b"));
  REQUIRE(follow(dynamic_cast<Log&>(*f.m->future_of(kTp).log), Slice::copy_of(before)));
  f.m->shutdown();
  REQUIRE(f.disk.remove_tree("/a"));
  f.restart();
  REQUIRE(f.log != nullptr);
  CHECK(f.contents() == before);
  CHECK(f.m->directory_of(kTp) == "/b");
}

// The failure removes the other future logs from the map that load() is processing. ASan detects a stale iterator.
TEST_CASE("a directory that fails while its needless future logs are deleted goes offline") {
  WatchedManagerFixture f;
  for (int partition = 0; partition < 3; ++partition) {
    const TopicPartition tp{"t", partition};
    Rng rng(1);
    f.disk.put("/a/" + partition_directory(tp) + "/" + segment_file_name(0, kLogSuffix), "");
    f.disk.put("/a/" + future_directory_name(tp, rng) + "/" + segment_file_name(0, kLogSuffix), "");
  }
  const auto m = f.manager();
  REQUIRE(m->open());
  f.watched.after_rename = [&] {  // the second deletion fails
    const auto deleted = [](const std::string& name) { return name.ends_with(kDeleteDirectorySuffix); };
    if (std::ranges::any_of(*f.disk.list("/a"), deleted)) f.disk.fail_paths(std::string(kFutureDirectorySuffix));
  };
  REQUIRE(m->load());
  CHECK(f.failed == std::vector<std::string>{"/a"});
  CHECK(m->find_log(kTp) != nullptr);
  CHECK(m->future_of(kTp).log == nullptr);
}
