// Which histories of a group count as endless rebalancing.
#include "core/admin/group_progress.h"

#include <doctest/doctest.h>

#include <string_view>

namespace kz::admin {
namespace {

// Plays generations, in which each letter is a member. A group lags unless a test says otherwise.
struct HistoryFixture {
  GroupHistory history;
  GroupRecordLag group{.group = "g", .lag = {5}};
  int64_t now_ms = 1'000'000;
  Offset offset = 0;
  bool advances = true, is_static = false;

  std::optional<RebalancingGroup> play(std::initializer_list<std::string_view> generations, int64_t step_ms = 4000) {
    for (const std::string_view members : generations) {
      kafka::GroupMetadataValue value;
      for (const char name : members) {
        value.members.push_back(
            {.member_id = {name}, .client_id = {name}, .client_host = "/h", .rebalance_timeout = 300'000});
        if (is_static && name != 'A') value.members.back().group_instance_id = "static";
      }
      history.add_generation(now_ms, value);
      if (!members.empty()) history.add_commit(now_ms + 1, {"t", 0}, advances ? ++offset : offset);
      now_ms += step_ms;
    }
    return history.find_rebalancing(group, now_ms);
  }
};

TEST_CASE_FIXTURE(HistoryFixture, "a member that keeps leaving is named, until the group has been calm for a minute") {
  CHECK(!play({"A", "Ab", "A", "Ac", "A", "Ad"}));
  const auto found = play({"A", "Ae"});
  REQUIRE(found);
  CHECK((found->member == "d on h" && found->departures == 3 && found->seconds == 24));
  CHECK(!history.find_rebalancing(group, now_ms + 60'000));
}

TEST_CASE_FIXTURE(HistoryFixture, "ordinary changes of a group are not endless rebalancing") {
  SUBCASE("a start and a shutdown") { CHECK(!play({"a", "ab", "abc", "abcd", "abcde", "bcde", "cde", "de", "e", ""})); }
  SUBCASE("scaling out and in") { CHECK(!play({"A", "Ab", "Abc", "Abcd", "Abc", "Ab", "A"})); }
  SUBCASE("a rolling restart") {
    advances = false;
    CHECK(!play({"a", "ab", "abc", "abcd", "bcd", "bcde", "cde", "cdef", "def", "defg", "efg", "efgh"}));
  }
  SUBCASE("three rolling restarts") { CHECK(!play({"ab", "bc", "cd", "de", "ef", "fg", "gh"})); }
  SUBCASE("a job that runs again and again") { CHECK(!play({"a", "", "b", "", "c", "", "d", ""})); }
  SUBCASE("a job that finds nothing to do") {
    advances = false;
    group.lag.records = 0;
    CHECK(!play({"a", "", "b", "", "c", "", "d", ""}));
  }
  SUBCASE("restarts of a static member") {
    is_static = true;
    CHECK(!play({"Ab", "Ac", "Ad", "Ae", "Af"}));
  }
}

TEST_CASE_FIXTURE(HistoryFixture, "a group keeps rebalancing although none of its members stays") {
  SUBCASE("they crash at the same record") {
    advances = false;
    CHECK(play({"a", "", "b", "", "c", "", "d"}));
  }
  SUBCASE("they exceed max.poll.interval.ms") { CHECK(play({"a", "b", "c", "d"}, 301'000)); }
}

}  // namespace
}  // namespace kz::admin
