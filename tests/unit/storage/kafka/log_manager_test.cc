// LogManager: directories, locks, clean and unclean stops, checkpoints, deletion, failing directories; meta.properties.
#include <unistd.h>

#include <filesystem>

#include "storage/kafka/clean_shutdown.h"
#include "storage/kafka/meta_properties.h"
#include "storage/kafka/names.h"
#include "storage/kafka/partition_metadata.h"
#include "tests/unit/storage/kafka/manager_fixture.h"
#include "tests/unit/temp_dir.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

TEST_CASE("logs are spread across directories and reloaded after a clean shutdown") {
  ManagerFixture f;
  {
    auto m = f.started();
    CHECK(!m->find({"t", 0}));
    for (int i = 0; i < 4; ++i) REQUIRE(append(*make(*m, {"t", i}), batch_of(i + 1)));
    CHECK(m->directory_of({"t", 0}) != m->directory_of({"t", 1}));
    m->find({"t", 3})->set_high_watermark(3);
    m->shutdown();
  }
  for (const char* dir : {"/a", "/b"}) {
    CHECK(f.disk.present(std::string(dir) + "/.kafka_cleanshutdown"));
    CHECK(f.disk.present(std::string(dir) + "/.lock"));
  }
  CHECK(f.disk.contents("/a/t-0/partition.metadata") == "version: 0\ntopic_id: AAAAAAAAAAEAAAAAAAAAAg");
  CHECK(f.disk.contents("/a/recovery-point-offset-checkpoint") == "0\n2\nt 0 1\nt 2 3\n");
  CHECK(f.disk.contents("/b/replication-offset-checkpoint") == "0\n2\nt 1 0\nt 3 3\n");
  CHECK(f.disk.contents("/a/log-start-offset-checkpoint") == "0\n0\n");
  {
    auto m = f.started();
    CHECK(m->was_clean());
    CHECK(!f.disk.present("/a/.kafka_cleanshutdown"));
    CHECK(m->all().size() == 4);
    CHECK(m->find({"t", 2})->log_end_offset() == 3);
    CHECK(m->find({"t", 3})->high_watermark() == 3);
    CHECK(m->find({"t", 2})->topic_id() == kId);
  }
  // The last manager did not shut down, so there is no clean shutdown marker.
  auto m = f.started();
  CHECK(!m->was_clean());
  CHECK(m->find({"t", 2})->log_end_offset() == 3);
}

TEST_CASE("a log that has accepted a record keeps its topic id through a power failure") {
  constexpr int kPartitions = 20;  // the disk decides at random which unsynced changes it loses
  ManagerFixture f;
  {
    const auto m = f.started({"/a"});
    for (int i = 0; i < kPartitions; ++i) {
      const auto log = make(*m, {"t", i});
      const bool is_leader = i % 2 == 0;
      REQUIRE((is_leader ? append(*log, batch_of(1)) : follow(*log, batch_of(1))));
    }
  }
  f.disk.power_loss();

  for (int i = 0; i < kPartitions; ++i) CHECK(read_partition_metadata(f.disk, fmt::format("/a/t-{}", i)) == kId);
}

TEST_CASE("a log stays complete only across a clean shutdown, and only if it ends where it did") {
  ManagerFixture f;
  {
    auto m = f.started();
    for (int i = 0; i < 2; ++i) {
      REQUIRE(append(*make(*m, {"t", i}), batch_of(3)));
      m->find({"t", i})->set_completeness(kafka::LogCompleteness::as_leader_of(42));
    }
    m->shutdown();
  }
  CHECK(*f.disk.read_file("/a/.kafka_cleanshutdown") == R"({"version":0,"brokerEpoch":-1,"kzLogs":{"t-0":[42,3]}})");
  f.started()->shutdown();  // a startup that fails
  kafka::LogCompleteness expected;
  SUBCASE("unchanged") { expected = kafka::LogCompleteness::as_leader_of(42); }
  SUBCASE("a crash, and then a startup that fails") {
    f.started();
    f.started()->shutdown();
  }
  SUBCASE("the log is shorter") { REQUIRE(f.disk.replace_file("/b/t-1/00000000000000000000.log", "")); }
  SUBCASE("Apache's marker") { REQUIRE(f.disk.replace_file("/b/.kafka_cleanshutdown", "")); }
  SUBCASE("an invalid marker") {
    REQUIRE(f.disk.replace_file("/b/.kafka_cleanshutdown", R"({"kzLogs":{"a":1,"b":[],"t-1":[4294967338,3]}})"));
  }
  CHECK(f.started()->find({"t", 1})->completeness() == expected);
}

TEST_CASE("locked, duplicate or unusable log directories are rejected") {
  ManagerFixture f;
  auto m = f.started();
  auto other = f.manager({"/b"});
  const auto locked = other->open();
  REQUIRE(!locked);
  CHECK(locked.error().text() ==
        "Failed to acquire lock on file .lock in /b. A Kafka instance in another process or thread is using this "
        "directory. Stop it, or give this broker different log.dirs");
  CHECK(f.manager({"/c", "/c"})->open().error().text() == "Duplicate log directory found: /c");
  f.disk.fail_paths("/d");
  CHECK(f.manager({"/d"})->open().error().text() ==
        "Shutdown broker because none of the specified log dirs from /d can be created or validated (/d: Input/output "
        "error). Set log.dirs to directories that the broker's user can write to, with all their files");
}

TEST_CASE("a new log does not inherit the checkpoints of an earlier log with its name") {
  for (const bool removed_by_hand : {false, true}) {
    ManagerFixture f;
    const TopicPartition tp{"t", 0};
    auto m = f.started({"/a"});
    const auto crash = [&] {
      f.disk.end();
      m.reset();
      f.disk.begin();
    };
    REQUIRE(append(*make(*m, tp), batch_of(10)));
    m->find(tp)->set_high_watermark(10);
    m->write_checkpoints();
    if (removed_by_hand) {
      crash();
      REQUIRE(f.disk.remove_tree("/a/t-0"));
      m = f.started({"/a"});
    } else {
      REQUIRE(m->remove(tp));
    }
    REQUIRE(append(*make(*m, tp), batch_of(3)));
    crash();
    m = f.started({"/a"});
    CHECK(m->find(tp)->log_end_offset() == 3);
    CHECK(m->find(tp)->high_watermark() == 0);
  }
}

TEST_CASE("a power failure neither empties the topic id of a flushed log nor brings back a deleted log") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    ManagerFixture f{.disk = sim::SimDisk(seed), .failed = {}};
    auto m = f.started({"/a"});
    for (int i = 0; i < 2; ++i) {
      const auto log = make(*m, {"t", i});
      REQUIRE(append(*log, batch_of(3)));
      REQUIRE(log->flush());
    }
    REQUIRE(m->remove({"t", 1}));
    f.disk.end();
    m.reset();
    f.disk.power_loss();
    m = f.started({"/a"});
    CHECK(m->find({"t", 0})->topic_id() == kId);
    CHECK_FALSE(m->find({"t", 1}));
  }
}

TEST_CASE("deletion renames the log immediately and removes it after the delay even across a restart") {
  ManagerFixture f;
  std::string renamed;
  const TopicPartition tp{std::string(249, 'x'), 7};
  {
    auto m = f.started({"/a"});
    auto log = make(*m, tp);
    REQUIRE(append(*log, batch_of(3)));
    REQUIRE(m->remove(tp));
    CHECK(!m->find(tp));
    CHECK(m->remove(tp).error().code == Errc::kNotFound);
    const auto names = f.disk.list("/a");
    for (const auto& name : *names)
      if (name.ends_with("-delete")) renamed = name;
    CHECK(renamed.size() == 255);
    CHECK(renamed.starts_with(std::string(200, 'x')));
    // Reads still succeed; appends are rejected.
    CHECK(log->read(0, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch).has_value());
    CHECK(append(*log, batch_of(1)).error().code == kafka::ErrorCode::kNotLeaderOrFollower);
    m->remove_due(kTime + 59'999);
    CHECK(f.disk.present("/a/" + renamed));
    // The same name can be used at once.
    CHECK(make(*m, tp)->log_end_offset() == 0);
  }
  auto m = f.started({"/a"});
  CHECK(m->all().size() == 1);
  CHECK(f.disk.present("/a/" + renamed));
  m->enforce_retention(at(kTime + 60'000));
  CHECK(!f.disk.present("/a/" + renamed));
}

TEST_CASE("a failed directory takes its logs offline and is reported once") {
  ManagerFixture f;
  auto m = f.started();
  auto log = make(*m, {"t", 0});
  auto other = make(*m, {"t", 1});
  REQUIRE(m->directory_of({"t", 0}) == "/a");
  f.disk.fail_paths("/a/t-0/00000000000000000000.log");
  CHECK(!append(*log, batch_of(1)));
  CHECK(f.failed == std::vector<std::string>{"/a"});
  CHECK(log->offline());
  CHECK(!other->offline());
  f.disk.fail_paths("");
  CHECK(append(*other, batch_of(1)));
  CHECK(!m->get_or_create({"u", 0}, {}, kId, false));
  REQUIRE(m->get_or_create({"u", 0}, {}, kId, true));
  CHECK(m->directory_of({"u", 0}) == "/b");
  CHECK(m->directories()[0].offline);
  m->write_checkpoints();
  m->shutdown();
  CHECK(!f.disk.present("/a/.kafka_cleanshutdown"));
  CHECK(f.disk.present("/b/.kafka_cleanshutdown"));
}

TEST_CASE("a directory that fails while its checkpoints do not change goes offline") {
  for (const Errc code : {Errc::kIo, Errc::kTooManyOpenFiles}) {
    ManagerFixture f;
    const auto m = f.started();
    const auto log = make(*m, {"t", 0});
    m->write_checkpoints();
    f.disk.fail_paths("/a", code);
    m->schedule(Maintenance::kHighWatermarks, at(kTime));
    CHECK(log->offline() == (code == Errc::kIo));
    CHECK(!m->directories()[1].offline);
  }
}

TEST_CASE("new logs avoid a full directory, although it has the fewest") {
  WatchedManagerFixture f;
  f.watched.full_directory = "/a";
  const auto m = f.started();
  for (int i = 0; i < 2; ++i) CHECK(make(*m, {"t", i})->dir().starts_with("/b/"));
  f.watched.full_directory.clear();
  m->schedule(Maintenance::kDiskSpace, at(kTime));
  CHECK(make(*m, {"t", 2})->dir() == "/a/t-2");
}

TEST_CASE("a log that cannot be created in one directory is created in the next") {
  for (const Errc code : {Errc::kDiskFull, Errc::kIo}) {
    ManagerFixture f;
    const auto m = f.started();
    f.disk.fail_operations(sim::SimDisk::Operation::kOpen, 0, 1, code);
    CHECK(make(*m, {"t", 0})->dir() == "/b/t-0");
    CHECK(!f.disk.present("/a/t-0"));
  }
}

TEST_CASE("the controller is notified when there is room for a log that could not be created") {
  ManagerFixture f;
  const auto m = f.started();
  int notifications = 0;
  m->on_directory_resumed = [&] { ++notifications; };
  const auto notifications_at = [&](int64_t elapsed_ms) {
    m->schedule(Maintenance::kDiskSpace, {TimePoint{} + ms(elapsed_ms), kTime});
    return notifications;
  };
  f.disk.set_capacity(f.disk.used_bytes());
  REQUIRE(!m->get_or_create({"t", 0}, {}, kId, true));
  CHECK(notifications_at(0) == 0);
  f.disk.set_capacity(INT64_MAX);
  CHECK(notifications_at(2000) == 1);

  f.disk.fail_paths("t-0", Errc::kTooManyOpenFiles);
  REQUIRE(!m->get_or_create({"t", 0}, {}, kId, false));
  CHECK(notifications_at(4000) == 1);
  CHECK(notifications_at(40'000) == 2);
  f.disk.fail_paths("");
  CHECK(m->get_or_create({"t", 0}, {}, kId, false));
  CHECK(notifications_at(80'000) == 2);
}

TEST_CASE("flush.ms flushes a log only after the interval has passed") {
  ManagerFixture f;
  auto m = f.started({"/a"});
  LogConfig config;
  config.flush_ms = 1000;
  REQUIRE(m->get_or_create({"t", 0}, config, {}, true));
  auto log = m->find_log({"t", 0});
  REQUIRE(append(*log, batch_of(2)));
  m->flush_dirty(at(kTime));
  CHECK(log->recovery_point() == 0);
  m->flush_dirty(at(kTime + 1000));
  CHECK(log->recovery_point() == 2);
}

TEST_CASE("flush.messages acknowledges an append only after the fsync") {
  ManagerFixture f;
  auto m = f.started({"/a"});
  LogConfig config;
  config.flush_messages = 1;
  REQUIRE(m->get_or_create({"t", 0}, config, {}, true));
  auto log = m->find_log({"t", 0});
  const int64_t before = f.disk.syncs();
  REQUIRE(append(*log, batch_of(2)));
  CHECK(log->recovery_point() == 2);
  CHECK(f.disk.syncs() > before);
  f.disk.power_loss();
  m.reset();
  auto again = f.started({"/a"});
  CHECK(again->find({"t", 0})->log_end_offset() == 2);
}

TEST_CASE("a recreated topic does not inherit the old log start offset") {
  ManagerFixture f;
  {
    auto m = f.started({"/a"});
    auto log = make(*m, {"t", 0});
    REQUIRE(append(*log, batch_of(6)));
    log->set_high_watermark(6);
    REQUIRE(log->set_log_start_offset(4));
    m->write_checkpoints();
    REQUIRE(m->remove({"t", 0}));
    REQUIRE(append(*make(*m, {"t", 0}), batch_of(2)));
  }  // a crash before the next checkpoints
  auto m = f.started({"/a"});
  CHECK(m->find_log({"t", 0})->log_start_offset() == 0);
  CHECK(m->find_log({"t", 0})->log_end_offset() == 2);
}

TEST_CASE("a checkpointed log start offset survives a crash") {
  ManagerFixture f;
  {
    auto m = f.started({"/a"});
    auto log = make(*m, {"t", 0});
    for (int i = 0; i < 3; ++i) REQUIRE(append(*log, batch_of(2)));
    log->set_high_watermark(6);
    REQUIRE(log->set_log_start_offset(3));
    m->write_checkpoints();
    CHECK(f.disk.contents("/a/log-start-offset-checkpoint") == "0\n1\nt 0 3\n");
  }
  auto m = f.started({"/a"});
  CHECK(m->find({"t", 0})->log_start_offset() == 3);
}

TEST_CASE("a synced log start offset survives a power failure, also if retention has just reached it") {
  for (const Offset start : {3, 4}) {
    ManagerFixture f;
    {
      auto m = f.started({"/a"});
      auto log = make(*m, {"t", 0});
      log->set_config({.segment_bytes = 100});
      for (int i = 0; i < 3; ++i) REQUIRE(append(*log, batch_of(2)));
      REQUIRE(log->flush());
      log->set_high_watermark(6);
      REQUIRE(log->set_log_start_offset(start));
      REQUIRE(delete_old_segments(*log, kTime) == start / 2);
      CHECK(log->durable_log_start_offset() == 0);
      const AsyncResult<Status> synced;
      log->sync_log_start_offset(synced.take());
      REQUIRE(synced.get());
      CHECK(log->durable_log_start_offset() == start);
      CHECK(f.disk.contents("/a/log-start-offset-checkpoint") == fmt::format("0\n1\nt 0 {}\n", start));
    }
    f.disk.power_loss();
    CHECK(f.started({"/a"})->find({"t", 0})->log_start_offset() == start);
  }
}

TEST_CASE("directories that are not partitions are ignored") {
  ManagerFixture f;
  f.disk.put("/a/lost+found/x", "1");
  f.disk.put("/a/notapartition/x", "1");
  f.disk.put("/a/topic-with-dashes-12/00000000000000000000.log", "");
  auto m = f.started({"/a"});
  CHECK(m->all().size() == 1);
  CHECK(m->find({"topic-with-dashes", 12}));
  CHECK(f.disk.present("/a/lost+found/x"));
}

TEST_CASE("real files: reads are file slices that outlive the segment's deletion") {
  const TempDir dir;
  const std::string& root = dir.path;
  {
    LogManagerOptions options;
    options.dirs = {root};
    options.defaults.file_delete_delay_ms = 0;
    LogManager m(posix_fs(), options);
    REQUIRE(m.open());
    REQUIRE(m.load({.recovery = 2}));
    LogConfig config = options.defaults;
    config.segment_bytes = 4000;
    for (int p = 0; p < 3; ++p) REQUIRE(m.get_or_create({"t", p}, config, kId, true));
    auto log = m.find_log({"t", 1});
    for (int i = 0; i < 100; ++i) REQUIRE(append(*log, batch_of(2, kTime + i, {}, 100)));
    CHECK(log->segment_count() > 5);
    auto r = log->read(0, 1000, INT64_MAX, ReadLimit::kAtLeastOneBatch);
    REQUIRE(r);
    REQUIRE(r->records.pieces().size() == 1);
    const auto slice = std::get<FileSlice>(r->records.pieces()[0]);
    log->set_high_watermark(200);
    REQUIRE(log->set_log_start_offset(100));
    CHECK(delete_old_segments(*log, kTime) > 0);
    m.remove_due(INT64_MAX);
    std::string bytes(static_cast<size_t>(slice.size), 0);
    CHECK(::pread(slice.fd, bytes.data(), bytes.size(), slice.position) == slice.size);
    CHECK(BatchView(as_bytes(bytes)).base_offset() == 0);
    CHECK(BatchView(as_bytes(bytes)).crc_ok());
    m.shutdown();
    CHECK(std::filesystem::file_size(root + "/t-1/" + segment_file_name(200, ".snapshot")) == 10);
  }
  LogManagerOptions options;
  options.dirs = {root};
  LogManager m(posix_fs(), options);
  REQUIRE(m.open());
  REQUIRE(m.load({.recovery = 2}));
  CHECK(m.was_clean());
  CHECK(m.find({"t", 1})->log_end_offset() == 200);
}

TEST_CASE("meta.properties is compatible with Kafka and mismatches use its error messages") {
  sim::SimDisk disk(1);
  disk.put("/a/meta.properties", "#\n#Sun Nov 22 10:00:00 UTC 2026\ncluster.id=abc\nversion=0\nbroker.id=4\n");
  disk.put("/b/x", "");
  const auto read = read_meta_properties(disk, {"/a", "/b"});
  REQUIRE(read);
  CHECK(read->broker_id == 4);
  CHECK(read->cluster_id == "abc");
  const std::string file = "/a/meta.properties";
  CHECK(check_meta_properties(*read, 4, "abc", file));
  CHECK(check_meta_properties(*read, -1, "", file));
  const std::string other_id = check_meta_properties(*read, 5, "abc", file).error().text();
  CHECK(other_id.starts_with("Configured broker.id 5 doesn't match stored broker.id Some(4) in meta.properties."));
  CHECK(
      other_id.ends_with("The data belongs to broker 4 according to /a/meta.properties: set broker.id=4. "
                         "For a new broker, point log.dirs at an empty directory"));
  const std::string other_cluster = check_meta_properties(*read, 4, "xyz", file).error().text();
  CHECK(other_cluster.starts_with("The Cluster ID xyz doesn't match stored clusterId Some(abc) in meta.properties."));
  CHECK(other_cluster.find("according to /a/meta.properties: correct zookeeper.connect") != std::string::npos);
  REQUIRE(write_meta_properties(disk, {"/a", "/b"}, *read, kTime));
  CHECK(disk.contents("/b/meta.properties") ==
        "#\n#Tue Nov 14 22:13:20 UTC 2023\ncluster.id=abc\nbroker.id=4\nversion=0\n");
  CHECK(disk.contents("/a/meta.properties").starts_with("#\n#Sun Nov 22"));  // not rewritten
  disk.put("/b/meta.properties", "version=0\nbroker.id=5\ncluster.id=abc\n");
  const std::string differ = read_meta_properties(disk, {"/a", "/b"}).error().text();
  CHECK(differ.starts_with("BrokerMetadata is not consistent across log.dirs"));
  CHECK(
      differ.ends_with("- /b -> {broker.id=5, cluster.id=abc, version=0}\nRemove the directories of other "
                       "brokers from log.dirs"));
  disk.put("/b/meta.properties", "version=1\nnode.id=5\ncluster.id=abc\n");
  CHECK(read_meta_properties(disk, {"/b"}).error().text().find("KRaft") != std::string::npos);
}

TEST_CASE("partition directory names, segment names and partition.metadata are parsed") {
  CHECK(parse_partition_directory("a-b-3") == TopicPartition{"a-b", 3});
  CHECK(!parse_partition_directory("a-"));
  CHECK(!parse_partition_directory("-3"));
  CHECK(!parse_partition_directory("a-3x"));
  CHECK(!parse_partition_directory("plain"));
  CHECK(segment_file_name(42, ".log") == "00000000000000000042.log");
  CHECK(offset_of_file("00000000000000000042.index") == 42);
  CHECK(!offset_of_file("leader-epoch-checkpoint"));
  CHECK(parse_partition_metadata("version: 0\ntopic_id:   AAAAAAAAAAEAAAAAAAAAAg\n") == kId);
  CHECK(!parse_partition_metadata("version: 1\ntopic_id: AAAAAAAAAAEAAAAAAAAAAg"));
  CHECK(!parse_partition_metadata(""));
}

TEST_CASE("a partition whose directory name is too long is rejected without failing the log directory") {
  ManagerFixture f;
  const auto m = f.started();
  const std::string topic(249, 't');
  f.disk.fail_paths("-100000", Errc::kInvalidArgument, ENAMETOOLONG);
  CHECK(!m->get_or_create({topic, 100'000}, {}, kId, true));
  CHECK(m->get_or_create({topic, 99'999}, {}, kId, true));
  CHECK(f.failed.empty());
}

TEST_CASE("index entries that maintenance has written survive a truncation, a crash and a clean shutdown") {
  ManagerFixture f;
  auto m = f.started({"/a"});
  auto log = make(*m, {"t", 0});
  const auto add = [&](int batches) {
    for (int i = 0; i < batches; ++i) REQUIRE(append(*log, batch_of(1, kTime + log->log_end_offset(), {}, 5000)));
  };
  const auto entries_in_files = [&] {
    const size_t offsets = f.disk.contents("/a/t-0/00000000000000000000.index").size() / OffsetIndex::kEntrySize;
    CHECK(f.disk.contents("/a/t-0/00000000000000000000.timeindex").size() / TimeIndex::kEntrySize == offsets);
    return offsets;
  };

  add(5);
  CHECK(entries_in_files() == 0);  // appends do not write them
  m->schedule(Maintenance::kActiveIndexes, at(kTime));
  CHECK(entries_in_files() == 4);
  add(2);
  m->schedule(Maintenance::kActiveIndexes, at(kTime));
  CHECK(entries_in_files() == 6);

  size_t expected = 6;
  SUBCASE("a truncation") {
    REQUIRE(truncate(*log, 3));
    expected = 2;
    CHECK(entries_in_files() == expected);
    m->shutdown();
  }
  SUBCASE("a crash") {}
  SUBCASE("a clean shutdown") {
    add(1);
    expected = 7;
    m->shutdown();
  }
  log.reset();
  m.reset();
  m = f.started({"/a"});
  CHECK(entries_in_files() == expected);
  CHECK(read_bases(*m->find_log({"t", 0}), 2).front() == 2);
}

TEST_CASE("a changed configuration reaches every log of its topic, including one that is being created") {
  WatchedManagerFixture f;
  const auto m = f.started();
  int64_t retention_ms = 1;
  m->config_of = [&](const std::string&) { return LogConfig{.retention_ms = retention_ms}; };
  const auto change_to = [&](int64_t value) {
    retention_ms = value;
    m->reload_configs("t");
  };
  const auto existing = make(*m, {"t", 0});
  const auto other_topic = make(*m, {"t2", 0});

  // The creation of a log renames its partition.metadata into place.
  f.watched.after_rename = [&] { change_to(2); };
  const auto created = make(*m, {"t", 1});
  CHECK(existing->config().retention_ms == 2);
  CHECK(created->config().retention_ms == 2);
  CHECK(other_topic->config().retention_ms == 1);

  f.watched.after_rename = [&] { change_to(3); };
  REQUIRE(m->move_to({"t", 0}, "/b"));
  f.watched.after_rename = [] {};
  const auto future = m->future_of({"t", 0}).log;
  CHECK(future->config().retention_ms == 3);

  retention_ms = 4;
  m->reload_configs(std::nullopt);
  CHECK(future->config().retention_ms == 4);
  CHECK(other_topic->config().retention_ms == 4);
}
