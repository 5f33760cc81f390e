// The server-side assignors of the consumer protocol, with random groups.
#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <map>

#include "core/broker/group/consumer/assignor.h"

namespace kz::broker::test {
namespace {

struct AssignedGroup {
  struct Member {
    std::vector<size_t> topics;
    PartitionIds partitions;
  };
  std::vector<int32_t> topics;  // the number of partitions; topic T has the id {1, T}
  std::vector<Member> members;

  // Returns the number of partitions that left a member.
  size_t assign(Assignor assignor) {
    AssignorInput input;
    for (size_t t = 0; t < topics.size(); ++t) input.topics.push_back({{1, t}, topics[t]});
    for (const Member& member : members) {
      const auto index =
          static_cast<size_t>(std::ranges::find(input.subscriptions, member.topics) - input.subscriptions.begin());
      if (index == input.subscriptions.size()) input.subscriptions.push_back(member.topics);
      input.members.push_back({index, &member.partitions});
    }
    const std::vector<PartitionIds> result = assign_partitions(assignor, input);
    size_t moved = 0;
    for (size_t m = 0; m < members.size(); ++m) {
      for (const PartitionId& id : members[m].partitions) moved += !std::ranges::binary_search(result[m], id);
      members[m].partitions = result[m];
    }
    return moved;
  }
  static bool subscribes(const Member& member, size_t topic) { return std::ranges::count(member.topics, topic) > 0; }

  // Every partition of a subscribed topic has one owner, which subscribes to it.
  bool valid() const {
    std::map<PartitionId, int> expected, actual;
    for (const Member& member : members) {
      for (const size_t t : member.topics) {
        for (int32_t p = 0; p < topics[t]; ++p) expected[{{1, t}, p}] = 1;
      }
      for (const PartitionId& id : member.partitions) actual[id] += subscribes(member, id.topic.low) ? 1 : 2;
    }
    return actual == expected;
  }
  // No partition could move to a subscriber that has at least two fewer.
  bool balanced() const {
    for (const Member& from : members) {
      for (const Member& to : members) {
        if (to.partitions.size() + 2 > from.partitions.size()) continue;
        if (std::ranges::any_of(from.partitions, [&](const auto& id) { return subscribes(to, id.topic.low); }))
          return false;
      }
    }
    return true;
  }
  void change(Rng& rng, double subscribe) {
    if (topics.empty()) topics.resize(rng.below(5) + 1, 1);
    topics[rng.below(topics.size())] += static_cast<int32_t>(rng.below(9));
    std::erase_if(members, [&](const Member&) { return rng.chance(0.2); });
    for (uint64_t n = rng.below(4); n > 0; --n) members.emplace_back();
    for (Member& member : members) {
      if (!member.topics.empty() && rng.chance(0.8)) continue;
      member.topics.clear();
      for (size_t t = 0; t < topics.size(); ++t) {
        if (rng.chance(subscribe)) member.topics.push_back(t);
      }
    }
  }
};

TEST_CASE("the uniform assignor is balanced and stable, also with differing subscriptions") {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    AssignedGroup group;
    for (int round = 0; round < 8; ++round) {
      group.change(rng, 0.6);
      group.assign(Assignor::kUniform);
      REQUIRE(group.valid());
      REQUIRE(group.balanced());
      REQUIRE(group.assign(Assignor::kUniform) == 0);
    }
  }
}

TEST_CASE("with equal subscriptions, the uniform assignor moves the fewest partitions") {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    AssignedGroup group;
    for (int round = 0; round < 8; ++round) {
      group.change(rng, 1);
      size_t total = 0, necessary = 0;
      for (const int32_t count : group.topics) total += static_cast<size_t>(count);
      std::vector<size_t> loads;
      for (const auto& member : group.members) loads.push_back(member.partitions.size());
      std::ranges::sort(loads, std::greater<>());
      for (size_t i = 0; i < loads.size(); ++i) {
        const size_t quota = total / loads.size() + (i < total % loads.size() ? 1 : 0);
        necessary += loads[i] - std::min(loads[i], quota);
      }
      REQUIRE(group.assign(Assignor::kUniform) == necessary);
      REQUIRE(group.valid());
      REQUIRE(group.balanced());
    }
  }
}

TEST_CASE("the range assignor splits each topic into consecutive ranges among its subscribers") {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    AssignedGroup group;
    for (int round = 0; round < 4; ++round) group.change(rng, 0.7);
    group.assign(Assignor::kRange);
    REQUIRE(group.valid());
    for (size_t t = 0; t < group.topics.size(); ++t) {
      std::vector<int32_t> in_member_order, counts;
      for (const auto& member : group.members) {
        if (!AssignedGroup::subscribes(member, t)) continue;
        counts.push_back(0);
        for (const PartitionId& id : member.partitions) {
          if (id.topic.low != t) continue;
          in_member_order.push_back(id.partition);
          ++counts.back();
        }
      }
      REQUIRE(std::ranges::is_sorted(in_member_order));
      REQUIRE(std::ranges::is_sorted(counts, std::greater<>()));
      if (!counts.empty()) REQUIRE(counts.front() - counts.back() <= 1);
    }
  }
}

TEST_CASE("a member that joins a large group takes only its share") {
  AssignedGroup group;
  group.topics.assign(20, 500);
  AssignedGroup::Member member;
  for (size_t t = 0; t < group.topics.size(); ++t) member.topics.push_back(t);
  group.members.assign(999, member);
  group.assign(Assignor::kUniform);
  group.members.push_back(member);
  CHECK(group.assign(Assignor::kUniform) == 10);
  CHECK(std::ranges::all_of(group.members, [](const auto& m) { return m.partitions.size() == 10; }));
}

}  // namespace
}  // namespace kz::broker::test
