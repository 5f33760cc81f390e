// Group requests that race with the coordinator's resignation.
#include <atomic>
#include <map>
#include <optional>
#include <thread>
#include <vector>

#include "core/broker/group/coordinator.h"
#include "core/kafka/internal_topics.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

// A coordinator that repeatedly gains and loses the only partition of __consumer_offsets.
struct FlappingCoordinator {
  FlappingCoordinator() {
    const std::string topic(kafka::kOffsetsTopic);
    f.make_topic(topic, 1);
    CoordinatorConfig config;
    config.partitions = 1;
    config.commit_required_acks = 1;
    groups.emplace(config, f.broker->replicas(), f.reactor, 1);
    groups->startup();
    gained.leaders.push_back(f.broker->replicas().find(topic, 0));
    lost.resigned.push_back({topic, 0});
  }
  ~FlappingCoordinator() { f.reactor.forget(); }

  DataFixture f;
  std::optional<GroupCoordinator> groups;
  ReplicaManager::LeadershipChange gained, lost;
};

// The next load would mistake a leftover group for the stored one and drop the stored offsets.
TEST_CASE("no group remains after resignation, even if it was created concurrently" * doctest::test_suite("slow")) {
  FlappingCoordinator c;
  GroupCoordinator& groups = *c.groups;

  // Another reactor joins members to new groups.
  std::atomic<bool> stop{false};
  std::atomic<int64_t> created{0};
  SteppedExecutor other;
  std::thread joiner([&] {
    for (int64_t i = 0; !stop.load(); ++i) {
      JoinInput input;
      input.session_timeout_ms = 10'000;
      input.require_known_member_id = true;
      input.protocol_type = "consumer";
      input.protocols = {{"range", {}}};
      groups.join("g" + std::to_string(i), std::move(input), 0, {other.now(), &other}, [&](const JoinResult& result) {
        if (result.error == kafka::ErrorCode::kMemberIdRequired) ++created;
      });
    }
  });
  size_t left = 0;
  constexpr int64_t kGroups = 20'000;
  for (int rounds = 0; rounds < 2000 || created.load() < kGroups; ++rounds) {
    groups.metadata().on_leadership_change(c.gained);
    for (int spin = 0; spin < 50; ++spin) std::this_thread::yield();
    groups.metadata().on_leadership_change(c.lost);
    left += groups.metadata().cache().size();
  }
  stop = true;
  joiner.join();
  CHECK(left == 0);
}

// A consumer that is told that it has no committed offset resets its position.
TEST_CASE("OffsetFetch never reports a committed offset as missing during resignation" * doctest::test_suite("slow")) {
  FlappingCoordinator c;
  GroupCoordinator& groups = *c.groups;
  const TopicPartition tp{"t", 0};
  groups.metadata().on_leadership_change(c.gained);
  OffsetMap offsets;
  offsets[tp].offset = 7;
  offsets[tp].commit_ms = c.f.reactor.now().wall_ms;
  kafka::ErrorCode committed = kafka::ErrorCode::kUnknownServerError;
  groups.offsets().commit("g", "", std::nullopt, -1, std::move(offsets), {c.f.reactor.now(), &c.f.reactor},
                          [&](OffsetCodes codes) { committed = codes.at(tp); });
  c.f.reactor.run();
  REQUIRE(committed == kafka::ErrorCode::kNone);

  std::atomic<bool> stop{false};
  std::atomic<int64_t> responses{0};
  std::atomic<int64_t> missing{0};
  std::thread reader([&] {
    while (!stop.load()) {
      std::map<TopicPartition, OffsetMetadataManager::FetchedOffset> out;
      if (groups.offsets().fetch("g", std::vector{tp}, false, out) != kafka::ErrorCode::kNone) continue;
      ++responses;
      if (out.at(tp).value.offset != 7) ++missing;
    }
  });
  constexpr int64_t kResponses = 20'000;
  for (int rounds = 0; rounds < 2000 || responses.load() < kResponses; ++rounds) {
    groups.metadata().on_leadership_change(c.lost);
    groups.metadata().on_leadership_change(c.gained);
    for (int spin = 0; spin < 50; ++spin) std::this_thread::yield();
  }
  stop = true;
  reader.join();
  CHECK(missing.load() == 0);
}

}  // namespace
}  // namespace kz::broker::test
