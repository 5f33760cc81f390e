// How a leader tracks its followers and the ISR. Sources: KIP-497 (AlterPartition), Partition.scala @ 3.4.0.
#include "core/broker/replica/isr.h"

#include <doctest/doctest.h>

using namespace kz;
using namespace kz::broker;

namespace {
constexpr Duration kLag = ms(10000);
constexpr TimePoint second(int64_t n) { return TimePoint{n * 1000000000}; }
using Ids = std::vector<BrokerId>;

Isr three(Ids isr = {0, 1, 2}) {
  Isr out;
  out.become_leader(0, {0, 1, 2}, std::move(isr), false);
  return out;
}
}  // namespace

TEST_CASE("isr: the replicated offset is the minimum over the ISR, and unknown until all members have fetched") {
  Isr isr = three();
  CHECK(isr.replicated_offset(10, second(1), kLag) == -1);
  isr.on_fetch(1, 7, 0, 10, second(1));
  CHECK(isr.replicated_offset(10, second(1), kLag) == -1);
  isr.on_fetch(2, 9, 0, 10, second(1));
  CHECK(isr.replicated_offset(10, second(1), kLag) == 7);
  isr.on_fetch(1, 10, 0, 10, second(1));
  CHECK(isr.replicated_offset(10, second(1), kLag) == 9);
  CHECK_FALSE(isr.on_fetch(5, 10, 0, 10, second(1)));
}

TEST_CASE("isr: a follower joins once it reaches the high watermark and the leader epoch's start offset") {
  Isr isr = three({0, 1});
  isr.on_fetch(2, 5, 0, 10, second(1));
  CHECK_FALSE(isr.expand(2, 6, 0));
  CHECK_FALSE(isr.expand(2, 5, 6));
  CHECK(isr.expand(2, 5, 5) == Ids{0, 1, 2});
  CHECK_FALSE(isr.expand(2, 5, 5));  // already proposed
}

TEST_CASE("isr: the maximal ISR applies while an AlterPartition is in flight") {
  Isr isr = three({0, 1});
  isr.on_fetch(1, 10, 0, 10, second(1));
  isr.on_fetch(2, 6, 0, 10, second(1));
  CHECK(isr.replicated_offset(10, second(1), kLag) == 10);
  REQUIRE(isr.expand(2, 6, 0));
  CHECK(isr.maximal_size() == 3);
  CHECK(isr.replicated_offset(10, second(1), kLag) == 6);  // the controller may already have added it
  SUBCASE("accepted") {
    isr.commit({0, 1, 2});
    CHECK(isr.replicated_offset(10, second(1), kLag) == 6);
  }
  SUBCASE("rejected") {
    isr.abort_pending();
    CHECK(isr.maximal_size() == 2);
    CHECK(isr.replicated_offset(10, second(1), kLag) == 10);
  }
}

TEST_CASE("isr: a lagging follower is removed, but holds back the high watermark until the shrink is committed") {
  Isr isr = three();
  CHECK_FALSE(isr.shrink(10, second(0), kLag));  // the first check starts the lag timer
  isr.on_fetch(1, 10, 0, 10, second(5));
  CHECK(isr.shrink(20, second(11), kLag) == Ids{0, 1});
  isr.on_fetch(1, 20, 0, 20, second(12));
  CHECK(isr.replicated_offset(20, second(12), kLag) == -1);
  isr.commit({0, 1});
  CHECK(isr.replicated_offset(20, second(12), kLag) == 20);
}

TEST_CASE("isr: a member that is no longer a replica is removed") {
  Isr isr = three({0, 1, 7});
  CHECK(isr.shrink(0, second(0), kLag) == Ids{0, 1});
}

TEST_CASE("isr: a follower that always reaches the previous fetch's log end offset stays in sync") {
  Isr isr = three({0, 1});
  CHECK_FALSE(isr.shrink(0, second(0), kLag));
  Offset end = 0;
  for (int64_t s = 1; s < 60; ++s) {
    isr.on_fetch(1, end, 0, end + 100, second(s));
    end += 100;
    CHECK_FALSE(isr.shrink(end, second(s), kLag));
  }
  // The follower stops fetching.
  CHECK(isr.shrink(end, second(80), kLag) == Ids{0});
}

TEST_CASE("isr: a follower that the controller removed does not hold back the high watermark") {
  Isr isr = three();
  isr.on_fetch(1, 10, 0, 10, second(1));
  isr.on_fetch(2, 10, 0, 10, second(1));
  isr.become_leader(0, {0, 1, 2}, {0, 2}, true);
  isr.on_fetch(2, 20, 0, 20, second(2));
  CHECK(isr.replicated_offset(20, second(2), kLag) == 20);
}

TEST_CASE("isr: a caught-up follower outside the ISR is not waited for after its broker leaves") {
  Isr isr = three({0, 1});
  isr.on_fetch(2, 10, 0, 10, second(1));
  isr.on_fetch(1, 11, 0, 11, second(2));
  CHECK(isr.replicated_offset(11, second(2), kLag) == 10);
  isr.reset_follower(2);
  CHECK(isr.replicated_offset(11, second(2), kLag) == 11);
  isr.on_fetch(2, 10, 0, 11, second(3));  // it is back
  CHECK(isr.replicated_offset(11, second(3), kLag) == 11);
  isr.on_fetch(2, 11, 0, 11, second(4));
  CHECK(isr.replicated_offset(12, second(4), kLag) == 11);
}

TEST_CASE("isr: a follower holds back the high watermark until its removal is committed") {
  Isr isr = three({0, 1});
  isr.shrink(5, second(0), kLag);
  REQUIRE(isr.shrink(5, second(11), kLag) == Ids{0});
  CHECK(isr.replicated_offset(5, second(11), kLag) == -1);
  isr.commit({0});
  CHECK(isr.replicated_offset(5, second(11), kLag) == 5);
}

TEST_CASE("isr: each member confirms a round with its second fetch") {
  Isr isr = three({0, 1});
  isr.on_fetch(1, 10, 0, 10, second(1));
  const uint64_t first = isr.begin_confirmation();
  CHECK_FALSE(isr.owes_confirmation(2));
  isr.on_fetch(1, 10, 0, 10, second(2));  // may have been sent before the round
  CHECK_FALSE(isr.is_confirmed(first));

  const uint64_t next = isr.begin_confirmation();
  isr.on_fetch(1, 10, 0, 10, second(2));
  CHECK(isr.is_confirmed(first));
  CHECK_FALSE(isr.is_confirmed(next));
  CHECK(isr.owes_confirmation(1));
  isr.on_fetch(1, 10, 0, 10, second(2));
  CHECK(isr.is_confirmed(next));
  CHECK_FALSE(isr.owes_confirmation(1));

  Isr alone = three({0});
  CHECK(alone.is_confirmed(alone.begin_confirmation()));
}

TEST_CASE("isr: a silent follower of an idle partition leaves once it owes a confirmation") {
  Isr isr = three();
  CHECK_FALSE(isr.has_silent_follower(second(100), kLag));
  CHECK_FALSE(isr.shrink(10, second(100), kLag));
  isr.on_fetch(1, 10, 0, 10, second(101));
  isr.on_fetch(2, 10, 0, 10, second(101), std::make_shared<std::atomic<TimePoint>>(second(112)));
  CHECK_FALSE(isr.has_silent_follower(second(111), kLag));
  isr.on_fetch(1, 10, 0, 10, second(112));
  CHECK(isr.has_silent_follower(second(112), kLag));  // its session may no longer have the partition
  CHECK_FALSE(isr.shrink(10, second(112), kLag));

  const uint64_t round = isr.begin_confirmation();
  for (int i = 0; i < 2; ++i) isr.on_fetch(1, 10, 0, 10, second(112));
  CHECK(isr.shrink(10, second(112), kLag) == Ids{0, 1});
  CHECK_FALSE(isr.is_confirmed(round));  // a deposed leader gets no further
  isr.commit({0, 1});
  CHECK(isr.is_confirmed(round));
}
