// The state machine of the consumer protocol. tests/interop compares its responses with those of Apache Kafka 4.4.
#include <doctest/doctest.h>

#include "tests/unit/core/broker/group/consumer_group_driver.h"

namespace kz::broker::test {
namespace {

using kafka::ErrorCode;

// A client that sends all fields in each heartbeat. It owns a revoked partition until release().
struct DrivenConsumer {
  ConsumerGroupDriver& d;
  std::string id;
  std::vector<std::string> topics{"t"};
  std::string regex{};
  std::optional<std::string> instance{};
  int32_t epoch = 0;
  PartitionIds assigned{};
  std::set<PartitionId> owned{};

  ConsumerGroupDriver::Request request() const {
    return {
        "g",    id,     epoch, instance,     std::nullopt,
        10'000, topics, regex, std::nullopt, group_by_topic_id<ConsumerGroupDriver::Request::TopicPartitions>(owned)};
  }
  ErrorCode apply(const ConsumerHeartbeatResponse& response) {
    if (response.error_code != ErrorCode::kNone) return response.error_code;
    epoch = response.member_epoch;
    if (response.assignment) assigned = to_partition_ids(response.assignment->topic_partitions);
    owned.insert(assigned.begin(), assigned.end());
    return ErrorCode::kNone;
  }
  ErrorCode beat() { return apply(d.call(request())); }
  void release() { owned = std::set<PartitionId>(assigned.begin(), assigned.end()); }
  void forget() {
    epoch = 0;
    assigned.clear();
    owned.clear();
  }
  ErrorCode leave(int32_t how = -1) {
    forget();
    epoch = how;
    return beat();
  }
};

void settle_consumers(const std::vector<DrivenConsumer*>& consumers) {
  for (int round = 0; round < 4; ++round) {
    for (DrivenConsumer* consumer : consumers) {
      REQUIRE(consumer->beat() == ErrorCode::kNone);
      consumer->release();
    }
  }
}

struct TwoConsumers {
  TwoConsumers() { d.set_topic("t", 1, 4); }
  ConsumerGroupDriver d;
  DrivenConsumer a{d, "a"}, b{d, "b"};
};

TEST_CASE_FIXTURE(TwoConsumers, "a partition moves only after its owner has released it, also across failovers") {
  const auto beat = [&](DrivenConsumer& consumer, int32_t epoch, size_t partitions) {
    REQUIRE(consumer.beat() == ErrorCode::kNone);
    CHECK(consumer.epoch == epoch);
    CHECK(consumer.assigned.size() == partitions);
    const std::string before = d.described();
    d.fail_over();
    CHECK(d.described() == before);
  };
  beat(a, 2, 4);
  beat(b, 3, 0);
  beat(a, 2, 2);
  beat(a, 2, 2);
  beat(b, 3, 0);
  CHECK(d.group->state() == ConsumerGroupState::kReconciling);
  a.release();
  beat(a, 3, 2);
  beat(b, 3, 2);
  CHECK(d.group->state() == ConsumerGroupState::kStable);
  beat(a, 3, 2);
  CHECK(b.leave() == ErrorCode::kNone);
  CHECK(d.group->state() == ConsumerGroupState::kAssigning);
  beat(a, 4, 4);
  CHECK(a.leave() == ErrorCode::kNone);
  REQUIRE(d.group->deletable());
  d.store(d.group->tombstones());
  CHECK(d.log.empty());
}

TEST_CASE_FIXTURE(TwoConsumers, "a heartbeat gets no response before all earlier changes are replicated") {
  REQUIRE(a.beat() == ErrorCode::kNone);
  const auto joined = d.send(b.request());
  const auto revoked = d.send(a.request());
  CHECK((!*joined && !*revoked));
  REQUIRE(d.append(ErrorCode::kCoordinatorNotAvailable, false));
  CHECK(joined->value().error_code == ErrorCode::kCoordinatorNotAvailable);
  CHECK(revoked->value().error_code == ErrorCode::kCoordinatorNotAvailable);
  // Until the retry succeeds, the group accepts no changes.
  DrivenConsumer c{d, "c"};
  CHECK(c.beat() == ErrorCode::kCoordinatorNotAvailable);
  CHECK(d.group->members().size() == 2);
  d.advance(ms(250));
  d.replicate();
  d.fail_over();
  CHECK(d.group->members().size() == 2);
  const auto waiting = d.send(c.request());
  d.fail_over();
  CHECK(waiting->value().error_code == ErrorCode::kNotCoordinator);
}

TEST_CASE_FIXTURE(TwoConsumers, "an old member epoch is valid only after a lost response, or for a kept partition") {
  settle_consumers({&a, &b});
  const PartitionId kept = a.assigned.at(0), lost = b.assigned.at(0);
  a.epoch = 2;
  CHECK(a.beat() == ErrorCode::kNone);
  a.epoch = 2;
  a.owned.insert(lost);
  CHECK(a.beat() == ErrorCode::kFencedMemberEpoch);
  a.epoch = 4;
  CHECK(a.beat() == ErrorCode::kFencedMemberEpoch);
  d.fail_over();
  CHECK(d.group->check_commit("a", {}, 2, false, {kept}) == ErrorCode::kNone);
  CHECK(d.group->check_commit("a", {}, 2, false, {kept, lost}) == ErrorCode::kStaleMemberEpoch);
  CHECK(d.group->check_commit("b", {}, 2, true, {lost}) == ErrorCode::kIllegalGeneration);
  CHECK(d.group->check_commit("a", {}, 4, false, {kept}) == ErrorCode::kStaleMemberEpoch);
  CHECK(d.group->check_commit("", {}, -1, false, {kept}) == ErrorCode::kUnknownMemberId);
  CHECK(d.group->check_commit("", {}, -1, true, {kept}) == ErrorCode::kNone);
  CHECK(d.group->check_fetch("a", 2) == ErrorCode::kStaleMemberEpoch);
  CHECK(d.group->check_fetch("", -1) == ErrorCode::kNone);
}

TEST_CASE_FIXTURE(TwoConsumers, "a member is removed after its session timeout or its rebalance timeout") {
  REQUIRE((a.beat() == ErrorCode::kNone && b.beat() == ErrorCode::kNone && a.beat() == ErrorCode::kNone));
  d.advance(ms(9999));
  CHECK(a.beat() == ErrorCode::kNone);  // it still owns everything
  d.advance(ms(1));
  CHECK(a.beat() == ErrorCode::kUnknownMemberId);
  REQUIRE(b.beat() == ErrorCode::kNone);
  CHECK(b.assigned.size() == 4);
  d.advance(ms(44'000));
  d.fail_over();  // the session starts again
  d.advance(ms(44'999));
  CHECK(d.group->members().size() == 1);
  d.advance(ms(1));
  CHECK(d.group->state() == ConsumerGroupState::kEmpty);
}

TEST_CASE_FIXTURE(TwoConsumers, "a static member's successor takes over its partitions without a rebalance") {
  a.instance = "one";
  settle_consumers({&a, &b});
  const PartitionIds before = a.assigned;
  DrivenConsumer next{d, "next", {"t"}, "", "one"};
  CHECK(next.beat() == ErrorCode::kUnreleasedInstanceId);
  a.forget();
  CHECK(a.beat() == ErrorCode::kNone);  // it may repeat its own join
  REQUIRE(a.leave(-2) == ErrorCode::kNone);
  d.fail_over();
  settle_consumers({&b, &next});
  CHECK(next.assigned == before);
  CHECK(next.epoch == 3);
  d.fail_over();
  a.epoch = 3;
  CHECK(a.beat() == ErrorCode::kFencedInstanceId);
  CHECK(d.group->remove({{"", "one", {}}, {"x", {}, {}}}) ==
        std::vector{ErrorCode::kNone, ErrorCode::kUnknownMemberId});
}

TEST_CASE("no partition is lost if the log has only a part of a static member's replacement") {
  for (size_t written = 0; written <= 6; ++written) {
    CAPTURE(written);
    TwoConsumers t;
    t.a.instance = "one";
    settle_consumers({&t.a, &t.b});
    REQUIRE(t.a.leave(-2) == ErrorCode::kNone);
    t.d.send(DrivenConsumer{t.d, "next", {"t"}, "", "one"}.request());
    std::vector<GroupRecord> batch = t.d.group->next_batch(t.d.now);
    REQUIRE(batch.size() == 6);
    batch.resize(written);
    t.d.store(batch);
    t.d.fail_over();
    for (int round = 0; round < 2; ++round) {  // the successor never returns
      t.d.advance(ms(30'000));
      settle_consumers({&t.b});
    }
    CHECK(t.b.assigned.size() == 4);
  }
}

TEST_CASE_FIXTURE(TwoConsumers, "a group follows created, grown, re-created and deleted topics") {
  a.topics = {"late"};
  b.topics.clear();
  b.regex = "t.*";
  const auto expect = [&](size_t of_a, size_t of_b) {
    d.advance(ms(1000));
    settle_consumers({&a, &b});
    CHECK(a.assigned.size() == of_a);
    CHECK(b.assigned.size() == of_b);
  };
  expect(0, 4);
  const MetadataImagePtr old_image = d.image;
  d.set_topic("late", 2, 1);
  d.set_topic("t2", 3, 2);
  expect(1, 6);
  const MetadataImagePtr new_image = std::exchange(d.image, old_image);  // as from a slower thread
  expect(1, 6);
  d.image = new_image;
  d.fail_over();
  CHECK(d.group->subscribed_to("t2"));
  d.set_topic("late", 2, 3);
  expect(3, 6);
  d.set_topic("late", 4, 3);
  d.set_topic("t", 1, 0);
  expect(3, 2);
  CHECK(a.assigned.at(0).topic.low == 4);
  b.regex = "(";
  CHECK(b.beat() == ErrorCode::kInvalidRegularExpression);
  b.regex = "(\\pL{100}){9}";
  CHECK(b.beat() == ErrorCode::kInvalidRegularExpression);
}

TEST_CASE("the assignment interval delays a new target, but not the loss of an unsubscribed topic") {
  ConsumerGroupDriver d{ConsumerGroupConfig()};
  d.set_topic("t", 1, 4);
  DrivenConsumer a{d, "a"}, b{d, "b"};
  settle_consumers({&a, &b});
  CHECK(d.group->state() == ConsumerGroupState::kAssigning);
  CHECK(a.assigned.size() == 4);
  a.topics.clear();
  settle_consumers({&a, &b});
  CHECK((a.assigned.empty() && b.assigned.empty()));
  d.advance(ms(1000));
  settle_consumers({&a, &b});
  CHECK(b.assigned.size() == 4);
}

TEST_CASE_FIXTURE(TwoConsumers, "a member that drops a topic during a revocation loses its partitions at once") {
  d.set_topic("u", 2, 4);
  a.topics = b.topics = {"t", "u"};
  settle_consumers({&a});
  REQUIRE((b.beat() == ErrorCode::kNone && a.beat() == ErrorCode::kNone));
  REQUIRE(a.assigned.size() == 4);
  const kafka::Uuid dropped = a.assigned[0].topic;
  a.topics = {dropped.low == 1 ? "u" : "t"};
  REQUIRE(a.beat() == ErrorCode::kNone);
  CHECK(std::ranges::count(a.assigned, dropped, &PartitionId::topic) == 0);
  d.fail_over();
  REQUIRE(b.beat() == ErrorCode::kNone);
  CHECK(b.assigned.empty());  // nothing has been released yet
  settle_consumers({&a, &b});
  CHECK(a.assigned.size() + b.assigned.size() == 8);
}

TEST_CASE("members cannot exceed the group's size, the memory budget or the size of a record") {
  ConsumerGroupDriver d({.assignment_interval_ms = 0, .max_size = 2}, 100'000);
  d.set_topic("t", 1, 4);
  d.batch_bytes_max = 200;
  DrivenConsumer a{d, "a"}, b{d, "b"}, c{d, "c"};
  settle_consumers({&a});
  for (int i = 0; i < 1000; ++i) b.topics.push_back(std::to_string(i));
  CHECK(b.beat() == ErrorCode::kCoordinatorNotAvailable);
  b.topics.resize(100);
  CHECK(b.beat() == ErrorCode::kUnknownServerError);
  CHECK(d.group->members().size() == 1);
  settle_consumers({&a, &c});
  const size_t used = d.memory.used();
  d.fail_over();
  CHECK(d.memory.used() == used);  // restored members are charged too
  b.topics = {"t"};
  CHECK(b.beat() == ErrorCode::kGroupMaxSizeReached);
  CHECK((a.leave() == ErrorCode::kNone && c.leave() == ErrorCode::kNone));
  CHECK(d.memory.used() == 0);
  CHECK(d.log.size() == 2);
}

TEST_CASE_FIXTURE(TwoConsumers, "a group subscribes to at most 100,000 topics" * doctest::test_suite("slow")) {
  a.topics.clear();
  b.topics.clear();
  for (int i = 0; i < 99'999; ++i) (i % 2 == 0 ? a : b).topics.push_back(std::to_string(i));
  REQUIRE((a.beat() == ErrorCode::kNone && b.beat() == ErrorCode::kNone));
  DrivenConsumer c{d, "c", {"0", "t", "u"}};
  CHECK(c.beat() == ErrorCode::kInvalidRequest);
  c.topics = {"0", "t"};
  CHECK(c.beat() == ErrorCode::kNone);
  // A topic that the member drops makes room for another, unless other members subscribe to it too.
  c.topics = {"0", "u"};
  CHECK(c.beat() == ErrorCode::kNone);
  c.topics = {"t", "u"};
  CHECK(c.beat() == ErrorCode::kInvalidRequest);
}

TEST_CASE("with failed appends, lost responses and failovers, no partition has two owners and the group converges") {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    ConsumerGroupDriver d({.session_timeout_ms = INT32_MAX, .assignment_interval_ms = seed % 2 == 0 ? 0 : 100});
    d.batch_bytes_max = seed % 3 == 0 ? 200 : 1 << 20;  // a small limit splits steps into several batches
    d.set_topic("t", 1, 5);
    d.set_topic("u", 2, 3);
    std::vector<DrivenConsumer> consumers{
        {d, "a"}, {d, "b", {"t", "u"}}, {d, "c", {}, "t|u"}, {d, "d", {"u"}, "", "static"}};
    std::vector<ConsumerGroupDriver::Pending> pending(consumers.size());
    const auto receive = [&](size_t i, bool lost) {
      if (!pending[i] || !*pending[i]) return;
      const ConsumerHeartbeatResponse response = **std::exchange(pending[i], nullptr);
      const ErrorCode code = lost ? ErrorCode::kNone : consumers[i].apply(response);
      if (code == ErrorCode::kFencedMemberEpoch || code == ErrorCode::kUnknownMemberId || consumers[i].epoch < 0)
        consumers[i].forget();
    };
    for (int step = 0; step < 400; ++step) {
      const size_t i = rng.below(consumers.size());
      receive(i, rng.chance(0.1));
      if (rng.chance(0.3)) consumers[i].release();
      if (!pending[i]) {
        const bool leaves = rng.chance(0.05);
        if (leaves) consumers[i].forget();
        ConsumerGroupDriver::Request request = consumers[i].request();
        request.rebalance_timeout_ms = INT32_MAX;
        if (leaves) request.member_epoch = request.instance_id ? -2 : -1;
        pending[i] = d.send(std::move(request));
      }
      if (rng.chance(0.05)) d.append(ErrorCode::kCoordinatorNotAvailable, rng.chance(0.5));
      for (uint64_t n = rng.below(6); n > 0; --n) d.append();
      if (rng.chance(0.03)) d.fail_over();
      d.advance(ms(50));
      std::set<PartitionId> owned;
      for (const DrivenConsumer& consumer : consumers) {
        for (const PartitionId& partition : consumer.owned) {
          if (!owned.insert(partition).second) FAIL("two owners in step ", step);
        }
      }
    }
    for (int round = 0; round < 10; ++round) {
      for (size_t i = 0; i < consumers.size(); ++i) {
        d.advance(ms(100));
        d.replicate();
        receive(i, false);
        consumers[i].release();
        if (!pending[i]) pending[i] = d.send(consumers[i].request());
      }
    }
    REQUIRE(d.group->state() == ConsumerGroupState::kStable);
    size_t total = 0;
    for (const DrivenConsumer& consumer : consumers) total += consumer.owned.size();
    REQUIRE(total == 8);
  }
}

}  // namespace
}  // namespace kz::broker::test
