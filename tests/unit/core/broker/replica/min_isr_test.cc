// A partition whose ISR is below min.insync.replicas. Source: Partition.maybeIncrementLeaderHW @ 3.9.1.
#include "core/broker/coordinator_runtime/coordinator_log.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

using kafka::ErrorCode;

// Broker 7 leads t-0.
struct MinIsrFixture : DataFixture {
  explicit MinIsrFixture(int min_isr) : DataFixture(ConfigMap{{"min.insync.replicas", std::to_string(min_isr)}}) {
    make_topic("t", 1);
    partition = broker->replicas().find("t", 0);
  }
  void lead(std::vector<BrokerId> isr, std::vector<BrokerId> replicas = {7, 8, 9}) {
    REQUIRE(partition->make_leader({{"t", 0}, {1, 2}, 0, kSelf, ++epoch, std::move(isr), 0, std::move(replicas)}));
    reactor.run();
  }
  // Appends one record. `response` is set when the append has completed.
  void write(int16_t acks) {
    std::vector<AppendEntry> entries;
    entries.push_back({"t", 0, batch({"a"})});
    AppendOptions options;
    options.acks = acks;
    options.timeout = ms(1000);
    response.reset();
    broker->replicas().append(reactor, options, std::move(entries), reactor.now(),
                              [this](const std::vector<AppendOutcome>& outcomes) { response = outcomes[0].code; });
  }
  // Returns the ISR expansion that the fetch causes.
  std::optional<IsrChange> fetch(BrokerId follower, Offset offset) {
    return partition->follower_fetched(epoch, follower, offset, 0, reactor.now().mono).value().expansion;
  }
  void commit(const std::optional<IsrChange>& change) {
    REQUIRE(change);
    partition->on_isr_committed(epoch, change->partition_epoch + 1, change->isr, reactor.now().mono);
    reactor.run();
  }
  Offset high_watermark() const { return partition->log().high_watermark(); }

  std::shared_ptr<Partition> partition;
  LeaderEpoch epoch = 0;
  std::optional<ErrorCode> response;
};

TEST_CASE("the high watermark stops below min.insync.replicas") {
  MinIsrFixture f(2);
  f.lead({7});
  f.write(1);
  CHECK(f.response == ErrorCode::kNone);
  CHECK(f.high_watermark() == 0);
  CHECK(f.partition->delete_records_before(1).error() == ErrorCode::kOffsetOutOfRange);
  SUBCASE("until the controller has committed a larger ISR") {
    const auto expansion = f.fetch(8, 1);
    CHECK(f.high_watermark() == 0);
    f.commit(expansion);
  }
  SUBCASE("until the setting is lowered") { f.broker->set_topic_overrides("t", {{"min.insync.replicas", "1"}}); }
  SUBCASE("until a reassignment has removed the other replicas") {
    f.lead({7});
    CHECK(f.high_watermark() == 0);
    f.lead({7}, {7});
  }
  CHECK(f.high_watermark() == 1);
}

TEST_CASE("a follower that has only reached a stopped high watermark does not join the ISR") {
  MinIsrFixture f(2);
  f.lead({7});
  f.write(1);
  f.write(1);
  CHECK(!f.fetch(8, 0));
  CHECK(!f.fetch(8, 1));
  f.write(1);
  f.commit(f.fetch(8, 2));  // the log end offset at its previous fetch
  CHECK(f.high_watermark() == 2);
}

TEST_CASE("moving a partition with fewer replicas than min.insync.replicas does not stop the high watermark") {
  MinIsrFixture f(2);
  LeaderAndIsrPartition moving{{"t", 0}, {1, 2}, 0, DataFixture::kSelf, ++f.epoch, {7}, 0, {8, 7}};
  moving.adding = {8};
  REQUIRE(f.partition->make_leader(moving));
  f.reactor.run();
  f.write(1);
  CHECK(f.high_watermark() == 1);
}

TEST_CASE("the high watermark needs no more in-sync replicas than the partition has") {
  MinIsrFixture f(3);
  f.write(1);
  CHECK(f.high_watermark() == 1);
  f.lead({7, 8});
  f.write(1);
  f.fetch(8, 2);
  CHECK(f.high_watermark() == 1);
  f.lead({7, 8}, {7, 8});
  f.fetch(8, 2);
  CHECK(f.high_watermark() == 2);
}

TEST_CASE("a write with acks=all keeps waiting when the ISR falls below min.insync.replicas") {
  MinIsrFixture f(2);
  f.lead({7, 8});
  FakeLog& log = f.store.log("t", 0);
  SUBCASE("after the append") {}
  SUBCASE("during the append") { log.hold_appends = true; }
  f.write(-1);
  f.lead({7});
  for (auto& append : std::exchange(log.held, {})) append();
  f.reactor.run();
  CHECK(!f.response);
  f.commit(f.fetch(9, 1));
  CHECK(f.response == ErrorCode::kNone);
}

TEST_CASE("below min.insync.replicas, a coordinator loads its log as soon as the ISR has it") {
  MinIsrFixture f(3);
  f.lead({7, 8});
  f.write(1);
  CoordinatorLog log("t", 1, f.broker->replicas());
  const auto elected = log.on_election({{f.partition}, {}});
  size_t skipped = 0, records = 0;
  const auto load = [&] { return log.load_records(elected.at(0), 1000, skipped, [&](auto&&...) { ++records; }); };
  CHECK(!load());
  SUBCASE("the follower fetches") { f.fetch(8, 1); }
  SUBCASE("the follower leaves the ISR") { f.lead({7}); }
  CHECK(load());
  CHECK(records == 1);
  CHECK(f.high_watermark() == 0);
}

// Source: shouldWaitForReplicaToJoinIsr in Partition.maybeIncrementLeaderHW @ 3.9.1.
TEST_CASE("a leader that is alone in its ISR waits for a follower that keeps up") {
  MinIsrFixture f(1);
  f.lead({7}, {7, 8});

  // A write arrives during each round trip, so the follower is never at the log end offset.
  f.write(1);
  CHECK(!f.fetch(8, 0));
  f.write(1);
  CHECK(!f.fetch(8, 1));
  CHECK(f.high_watermark() == 2);
  f.write(-1);
  CHECK(f.high_watermark() == 2);
  CHECK(!f.response);

  SUBCASE("until it has joined the ISR") {
    f.commit(f.fetch(8, 2));
    f.fetch(8, 3);
  }
  SUBCASE("until its broker has left the cluster") { f.partition->broker_left(8); }
  SUBCASE("until it has not fetched for replica.lag.time.max.ms") {
    CHECK(!f.partition->maybe_shrink_isr(f.reactor.now().mono + ms(30'000)));
    CHECK(f.high_watermark() == 2);
    CHECK(!f.partition->maybe_shrink_isr(f.reactor.now().mono + ms(30'001)));
  }
  f.reactor.run();
  CHECK(f.high_watermark() == 3);
  CHECK(f.response == ErrorCode::kNone);
}

}  // namespace
}  // namespace kz::broker::test
