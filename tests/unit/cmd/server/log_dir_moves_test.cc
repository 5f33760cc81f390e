// Moving replicas between log directories, on a simulated disk with a manual clock and executor.
#include "core/broker/replica/log_dir_moves.h"

#include <map>
#include <optional>

#include "tests/unit/core/broker/manual_executor.h"
#include "tests/unit/storage/kafka/manager_fixture.h"

using namespace kz;
using namespace kz::test;
using kafka::ErrorCode;

namespace {

struct Moves : WatchedManagerFixture {
  explicit Moves(broker::LogDirMovesConfig config = {}) : m(started()), replicas(0, *m, ms(30000), {}) {
    config.backoff = ms(1000);
    moves.emplace(config, replicas, executor,
                  [this](std::move_only_function<void()> job) { disk_jobs.push_back(std::move(job)); });
  }
  // This broker leads the partition, or follows broker 1.
  std::shared_ptr<Log> host(const TopicPartition& tp, BrokerId leader = 0, LeaderEpoch epoch = 0) {
    broker::LeaderAndIsrUpdate leadership;
    leadership.partitions.push_back({tp, kId, 0, leader, epoch, {0}, 0, {0, 1}, true});
    REQUIRE(replicas.become_leader_or_follower(leadership).partitions.at(0).code == ErrorCode::kNone);
    return m->find_log(tp);
  }
  void write(Log& log, int batches, LeaderEpoch epoch = 0) {
    for (int i = 0; i < batches; ++i) REQUIRE(append(log, batch_of(1, kTime, {}, 1000), epoch));
    log.set_high_watermark(log.log_end_offset());
  }
  std::vector<ErrorCode> alter(broker::LogDirMoves::Destinations destinations) {
    std::optional<std::vector<ErrorCode>> out;
    moves->alter(std::move(destinations), [&](std::vector<ErrorCode> codes) { out = std::move(codes); });
    executor.run();
    disk();
    REQUIRE(out.has_value());
    return *out;
  }
  // Runs the queued disk jobs, but not the jobs that they queue.
  void disk() {
    for (auto& job : std::exchange(disk_jobs, {})) job();
    executor.run();
  }
  void run() {
    while (!disk_jobs.empty()) disk();
  }
  std::unique_ptr<storage::LogManager> m;
  broker::ReplicaManager replicas;
  ManualExecutor executor;
  std::vector<std::move_only_function<void()>> disk_jobs;
  std::optional<broker::LogDirMoves> moves;
};

const TopicPartition kTp{"t", 0};

}  // namespace

TEST_CASE("a replica moves while it is written to") {
  Moves f({.threads = 1, .round_bytes = 3000});
  const auto log = f.host(kTp);
  f.write(*log, 20);
  REQUIRE(f.m->directory_of(kTp) == "/a");
  CHECK(f.alter({{kTp, "/b"}}) == std::vector{ErrorCode::kNone});
  for (int i = 0; i < 5; ++i) {
    f.disk();
    f.write(*log, 1);
  }
  CHECK(f.m->future_of(kTp).log->log_end_offset() > 5);
  CHECK(f.m->directory_of(kTp) == "/a");
  f.run();
  CHECK(f.m->directory_of(kTp) == "/b");
  CHECK(log->log_end_offset() == 25);
  CHECK(log->read(24, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch));
  f.write(*log, 1);
  CHECK(f.alter({{kTp, "/a"}}) == std::vector{ErrorCode::kNone});
  f.run();
  CHECK(f.m->directory_of(kTp) == "/a");
}

TEST_CASE("AlterReplicaLogDirs returns the same errors as Kafka") {
  Moves f;
  f.host(kTp);
  broker::MetadataUpdate update;
  update.topics.push_back({"t", kId, {{1, {1, 0, 0, 0, {1}, {1}, {}}}}});
  f.replicas.apply_metadata(update);
  const TopicPartition later{"t", 1};
  CHECK(f.alter({{kTp, "/a"}, {kTp, "/nowhere"}, {later, "/a"}, {{"nope", 0}, "/b"}}) ==
        std::vector{ErrorCode::kNone, ErrorCode::kLogDirNotFound, ErrorCode::kReplicaNotAvailable,
                    ErrorCode::kUnknownTopicOrPartition});
  CHECK(f.disk_jobs.empty());
  f.host(later);
  CHECK(f.m->directory_of(later) == "/a");
}

TEST_CASE("the future log drops records that are truncated and replaced during a copy round") {
  Moves f({.threads = 1, .round_bytes = 1});
  const auto log = f.host(kTp, 1, 4);
  const auto fill = [&](LeaderEpoch epoch) {
    for (Offset o = log->log_end_offset(); o < 3; ++o)
      REQUIRE(follow(*log, batch_of(1, kTime, {.base_offset = o, .leader_epoch = epoch}), epoch));
  };
  fill(4);
  f.alter({{kTp, "/b"}});
  f.disk();
  f.disk();
  REQUIRE(f.m->future_of(kTp).log->log_end_offset() == 2);
  once(f.watched.before_read, [&] {
    REQUIRE(truncate(*log, 1, 4));
    fill(5);
  });
  f.run();
  REQUIRE(f.m->directory_of(kTp) == "/b");
  const std::string second = bytes_of(log->read(1, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch)->records);
  CHECK(BatchView(as_bytes(second)).leader_epoch() == 5);
}

TEST_CASE("the future log drops a stale tail that a compaction gap hides") {
  Moves f({.threads = 1, .round_bytes = 1});
  const auto log = f.host(kTp, 1, 4);
  const auto add = [&](Offset offset, LeaderEpoch epoch) {
    REQUIRE(follow(*log, batch_of(1, kTime, {.base_offset = offset, .leader_epoch = epoch}), epoch));
  };
  for (Offset o = 0; o < 3; ++o) add(o, 4);
  f.alter({{kTp, "/b"}});
  f.disk();
  f.disk();
  REQUIRE(f.m->future_of(kTp).log->log_end_offset() == 2);
  REQUIRE(truncate(*log, 1, 4));
  add(5, 5);  // the leader has compacted the start of its epoch away
  f.run();
  REQUIRE(f.m->directory_of(kTp) == "/b");
  CHECK(base_offsets(log->read(0, INT64_MAX, INT64_MAX, ReadLimit::kAtLeastOneBatch)->records) ==
        std::vector<Offset>{0, 5});
}

TEST_CASE("the future log starts over if the current log starts inside a batch that overlaps it") {
  Moves f({.threads = 1, .round_bytes = 1});
  const auto log = f.host(kTp, 1, 4);
  for (Offset o = 0; o < 3; ++o) REQUIRE(follow(*log, batch_of(1, kTime, {.base_offset = o, .leader_epoch = 4}), 4));
  f.alter({{kTp, "/b"}});
  f.disk();
  f.disk();
  REQUIRE(f.m->future_of(kTp).log->log_end_offset() == 2);
  REQUIRE(truncate(*log, 1, 4));
  REQUIRE(follow(*log, batch_of(10, kTime, {.base_offset = 1, .leader_epoch = 5}), 5));
  log->set_high_watermark(11);
  REQUIRE(log->set_log_start_offset(2));
  f.run();
  CHECK(f.m->directory_of(kTp) == "/b");
}

TEST_CASE("the future log follows truncation, DeleteRecords and a full reset of the current log") {
  Moves f({.threads = 1, .round_bytes = 1});  // a batch a round
  const auto log = f.host(kTp, 1, 4);
  REQUIRE(follow(*log, batch_of(10, kTime, {.leader_epoch = 4}), 4));
  REQUIRE(follow(*log, batch_of(10, kTime, {.base_offset = 10, .leader_epoch = 4}), 4));
  REQUIRE(follow(*log, batch_of(10, kTime, {.base_offset = 20, .leader_epoch = 4}), 4));
  f.alter({{kTp, "/b"}});
  f.disk();
  f.disk();
  const auto copy = f.m->future_of(kTp).log;
  REQUIRE(copy->log_end_offset() == 20);
  // Another leader has other records from offset 10 on.
  REQUIRE(truncate(*log, 10, 4));
  REQUIRE(follow(*log, batch_of(20, kTime, {.base_offset = 10, .leader_epoch = 5}), 5));
  f.disk();
  CHECK(copy->log_end_offset() == 10);
  log->set_high_watermark(30);
  REQUIRE(log->set_log_start_offset(10));
  f.disk();
  f.disk();
  CHECK(copy->log_end_offset() == 30);
  CHECK(copy->log_start_offset() == 10);
  CHECK(copy->latest_epoch() == 5);
  REQUIRE(restart(*log, 500, 5));
  REQUIRE(follow(*log, batch_of(1, kTime, {.base_offset = 500, .leader_epoch = 5}), 5));
  f.run();  // would otherwise have completed the move
  f.executor.advance(ms(1000));
  f.run();
  CHECK(f.m->directory_of(kTp) == "/b");
  CHECK(log->log_start_offset() == 500);
  CHECK(read_bases(*log, 500) == std::vector<Offset>{500});
}

TEST_CASE("concurrent moves are limited to the thread count and run in partition order") {
  Moves f({.threads = 2, .round_bytes = 1});
  broker::LogDirMoves::Destinations destinations;
  std::map<int, std::shared_ptr<Log>> logs;
  for (int p = 0; p < 3; ++p) {
    logs[p] = f.host({"t", p});
    f.write(*logs[p], 5);
    destinations.push_back({{"t", p}, f.m->directory_of({"t", p}) == "/a" ? "/b" : "/a"});
  }
  f.alter(destinations);
  f.disk();
  f.disk();
  CHECK(f.m->future_of({"t", 0}).log->log_end_offset() == 2);
  CHECK(f.m->future_of({"t", 1}).log->log_end_offset() == 2);
  CHECK(f.m->future_of({"t", 2}).log->log_end_offset() == 0);
  f.run();
  for (const auto& [tp, directory] : destinations) CHECK(f.m->directory_of(tp) == directory);
}

TEST_CASE("log directory moves respect their throttle") {
  Moves f({.threads = 1, .round_bytes = 1 << 20});
  const auto log = f.host(kTp);
  f.write(*log, 100);  // 100 KB and more
  f.replicas.alter_log_dirs_quota().set_rate(10'000);
  f.alter({{kTp, "/b"}});
  int seconds = 0;
  for (; f.m->future_of(kTp).log; ++seconds) {
    REQUIRE(seconds < 20);
    for (int i = 0; i < 10; ++i) {
      f.run();
      f.executor.advance(ms(100));
    }
  }
  CHECK(seconds >= 8);
  CHECK(log->log_end_offset() == 100);
}

TEST_CASE("a log directory move resumes after a broker restart") {
  Moves f({.threads = 1, .round_bytes = 1});
  f.write(*f.host(kTp), 5);
  f.alter({{kTp, "/b"}});
  f.disk();
  f.disk();
  f.moves.reset();
  f.disk_jobs.clear();  // the disk threads end before the logs
  f.m.reset();
  f.m = f.started();
  CHECK(f.m->future_of(kTp).log->log_end_offset() == 2);
  broker::ReplicaManager replicas(0, *f.m, ms(30000), {});
  f.moves.emplace(broker::LogDirMovesConfig{}, replicas, f.executor,
                  [&](std::move_only_function<void()> job) { f.disk_jobs.push_back(std::move(job)); });
  broker::LeaderAndIsrUpdate leadership;
  leadership.partitions.push_back({kTp, kId, 0, 0, 1, {0}, 0, {0}, false});
  replicas.become_leader_or_follower(leadership);
  f.moves->resume_moves({kTp});
  f.executor.run();
  f.run();
  CHECK(f.m->directory_of(kTp) == "/b");
  CHECK(f.m->find_log(kTp)->log_end_offset() == 5);
  f.moves.reset();
}

TEST_CASE("a move is canceled if the log has a corrupt batch") {
  Moves f({.threads = 1, .round_bytes = 1});
  const auto log = f.host(kTp);
  f.write(*log, 20);
  const int64_t size = log->size_bytes();
  const auto corrupt_second_batch = [&](int64_t position, int bit) {
    f.ManagerFixture::disk.flip_bit("/a/t-0/00000000000000000000.log", size / 20 + position, bit);
  };
  SUBCASE("an offset beyond the end of the log") { corrupt_second_batch(6, 0); }
  SUBCASE("an offset that skips records") { corrupt_second_batch(7, 3); }
  SUBCASE("a length") { corrupt_second_batch(9, 0); }
  SUBCASE("a record") { corrupt_second_batch(500, 0); }
  f.alter({{kTp, "/b"}});
  for (int rounds = 0; f.m->future_of(kTp).log; ++rounds) {
    REQUIRE(rounds < 1000);
    f.disk();
    f.executor.advance(ms(1000));
  }
  CHECK(f.m->directory_of(kTp) == "/a");
  CHECK(log->size_bytes() == size);
}
