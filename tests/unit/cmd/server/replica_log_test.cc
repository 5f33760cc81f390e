// A replica with a real log: a leader append that is still queued must not be written after a role change.
#include <doctest/doctest.h>

#include <memory>
#include <optional>
#include <vector>

#include "core/broker/replica/partition.h"
#include "tests/unit/storage/kafka/log_fixture.h"

using namespace kz;
using namespace kz::test;
using kafka::ErrorCode;

namespace {

struct Replica : LogFixture {
  Replica() {
    // Simulate a slow disk: appends stay queued until run() is called.
    environment->slow_writes_left = 1000;
    environment->write_pool = [this](std::move_only_function<void()> job) {
      queued_jobs.push_back(std::move(job));
      return true;
    };
    log = create();
    partition = std::make_shared<broker::Partition>(0, tp, log);
    REQUIRE(partition->make_leader(partition_state(0, 4)));
    run();
  }
  broker::LeaderAndIsrPartition partition_state(BrokerId leader, LeaderEpoch epoch) const {
    broker::LeaderAndIsrPartition out;
    out.tp = tp;
    out.leader = leader;
    out.leader_epoch = epoch;
    out.isr = {leader};
    out.replicas = {0, 1};
    return out;
  }
  void begin_append() {
    const auto epoch = partition->check_append(1);
    REQUIRE(epoch);
    log->append_as_leader(batch_of(1), *epoch, AppendOrigin::kClient, 9, at(kTime),
                          [this](AppendResult r) { result = std::move(r); });
  }
  void run() {
    for (auto& job : std::exchange(queued_jobs, {})) job();
  }
  std::vector<std::move_only_function<void()>> queued_jobs;
  std::shared_ptr<Log> log;
  std::shared_ptr<broker::Partition> partition;
  std::optional<AppendResult> result;
};

}  // namespace

TEST_CASE("a queued append is rejected after the replica becomes a follower") {
  Replica f;
  f.begin_append();
  REQUIRE(f.partition->make_follower(f.partition_state(1, 5)));
  f.run();
  REQUIRE(f.result);
  REQUIRE(!*f.result);
  CHECK(f.result->error().code == ErrorCode::kNotLeaderOrFollower);
  CHECK(f.log->log_end_offset() == 0);
}

TEST_CASE("a queued append is rejected after the replica is stopped") {
  Replica f;
  f.begin_append();
  f.partition->stop();
  f.run();
  REQUIRE(f.result);
  CHECK(!*f.result);
  CHECK(f.log->log_end_offset() == 0);
}

TEST_CASE("a queued append is rejected after a leader epoch bump, and the new epoch starts at its offset") {
  Replica f;
  f.begin_append();
  REQUIRE(f.partition->make_leader(f.partition_state(0, 6)));
  CHECK(f.partition->state().leader_epoch_start_offset == INT64_MAX);
  f.run();
  REQUIRE(f.result);
  CHECK(!*f.result);
  CHECK(f.partition->state().leader_epoch_start_offset == 0);
  f.begin_append();
  f.run();
  CHECK(*f.result);
}
