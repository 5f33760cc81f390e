// The rules by which a leader counts its followers: KIP-497 (AlterPartition), Partition.scala @ 3.4.0.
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

TEST_CASE("isr: what all in sync have is replicated; who was not heard of holds it back") {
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

TEST_CASE("isr: a follower outside joins once it has what is committed and what the epoch found") {
  Isr isr = three({0, 1});
  isr.on_fetch(2, 5, 0, 10, second(1));
  CHECK_FALSE(isr.expand(2, 6, 0));
  CHECK_FALSE(isr.expand(2, 5, 6));
  CHECK(isr.expand(2, 5, 5) == Ids{0, 1, 2});
  CHECK_FALSE(isr.expand(2, 5, 5));  // asked already
}

TEST_CASE("isr: until a wish is answered the largest set counts") {
  Isr isr = three({0, 1});
  isr.on_fetch(1, 10, 0, 10, second(1));
  isr.on_fetch(2, 6, 0, 10, second(1));
  CHECK(isr.replicated_offset(10, second(1), kLag) == 10);
  REQUIRE(isr.expand(2, 6, 0));
  CHECK(isr.maximal_size() == 3);
  CHECK(isr.replicated_offset(10, second(1), kLag) == 6);  // it may be in sync already, for all we know
  SUBCASE("recorded") {
    isr.commit({0, 1, 2});
    CHECK(isr.replicated_offset(10, second(1), kLag) == 6);
  }
  SUBCASE("refused") {
    isr.abort_pending();
    CHECK(isr.maximal_size() == 2);
    CHECK(isr.replicated_offset(10, second(1), kLag) == 10);
  }
}

TEST_CASE("isr: a follower leaves a lag time after it last had everything, and counts until that is recorded") {
  Isr isr = three();
  CHECK_FALSE(isr.shrink(10, second(0), kLag));  // the clock is looked at for the first time
  isr.on_fetch(1, 10, 0, 10, second(5));
  CHECK(isr.shrink(20, second(11), kLag) == Ids{0, 1});
  isr.on_fetch(1, 20, 0, 20, second(12));
  CHECK(isr.replicated_offset(20, second(12), kLag) == -1);
  isr.commit({0, 1});
  CHECK(isr.replicated_offset(20, second(12), kLag) == 20);
}

TEST_CASE("isr: one that always has what there was a fetch ago keeps up, however fast the log grows") {
  Isr isr = three({0, 1});
  CHECK_FALSE(isr.shrink(0, second(0), kLag));
  Offset end = 0;
  for (int64_t s = 1; s < 60; ++s) {
    isr.on_fetch(1, end, 0, end + 100, second(s));
    end += 100;
    CHECK_FALSE(isr.shrink(end, second(s), kLag));
  }
  // It stands still at its place.
  CHECK(isr.shrink(end, second(80), kLag) == Ids{0});
}

TEST_CASE("isr: one that the controller took out holds back nothing, however lately it had everything") {
  Isr isr = three();
  isr.on_fetch(1, 10, 0, 10, second(1));
  isr.on_fetch(2, 10, 0, 10, second(1));
  isr.become_leader(0, {0, 1, 2}, {0, 2}, true);
  isr.on_fetch(2, 20, 0, 20, second(2));
  CHECK(isr.replicated_offset(20, second(2), kLag) == 20);
}

TEST_CASE("isr: one whose broker has left is not waited for, though it fetched from the new leader before") {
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

TEST_CASE("isr: alone is who has nobody else in sync, whatever was asked") {
  Isr isr = three({0, 1});
  CHECK_FALSE(isr.leader_only(0));
  isr.shrink(5, second(0), kLag);
  REQUIRE(isr.shrink(5, second(11), kLag) == Ids{0});
  CHECK_FALSE(isr.leader_only(0));
  isr.commit({0});
  CHECK(isr.leader_only(0));
}
