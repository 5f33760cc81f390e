// Consumer and GroupMember: the order of revocation and commit, and the coordinator's errors.
// Rules: ConsumerCoordinator.java @ 3.9.1; KIP-429.
#include <doctest/doctest.h>

#include "tests/unit/core/client/consumer_fixture.h"

namespace kz::client {
namespace {

using kafka::ErrorCode;
using test::batch_of;
using test::ConsumerFixture;

// A member that has fetched three records of t-1, and whose application finishes a revocation only when it is told to.
struct SlowMember : ConsumerFixture {
  std::vector<std::vector<TopicPartition>> revoked;
  std::function<void()> resume;

  explicit SlowMember(Strategy strategy = Strategy::kRange)
      : ConsumerFixture({.group = {.strategies = {strategy}}, .reset = OffsetReset::kEarliest}) {
    auto_release = false;
    data[{1, 0}] = batch_of(0, {"a", "b", "c"});
    consumer->set_revocation_listener([this](const std::vector<TopicPartition>& list, std::function<void()> then) {
      if (list.empty()) return then();
      revoked.push_back(list);
      resume = std::move(then);
    });
    consumer->subscribe({"t"});
    executor.advance(ms(500));
    REQUIRE(read.size() == 3);
  }

  void on_next_heartbeat(ErrorCode code) {
    heartbeat_error = code;
    executor.advance(ms(3000));
  }

  void finish_revocation(Offset written) {
    consumer->release({"t", 1}, data[{1, 0}].size(), written);
    REQUIRE(resume != nullptr);
    std::exchange(resume, nullptr)();
    executor.advance(ms(500));
  }

  void assign_only(std::string topic, int32_t partition) {
    brokers.on<kafka::SyncGroupRequest, kafka::SyncGroupResponse>([=](const auto&, int16_t) {
      kafka::ConsumerProtocolAssignment assignment;
      assignment.assigned_partitions.push_back({topic, {partition}});
      kafka::SyncGroupResponse response;
      response.assignment = kafka::encode_assignment(assignment);
      return response;
    });
  }
};

TEST_CASE("a rebalance waits for the application, with heartbeats, and commits what it wrote meanwhile") {
  SlowMember f;
  f.on_next_heartbeat(ErrorCode::kRebalanceInProgress);
  CHECK(f.revoked == std::vector<std::vector<TopicPartition>>{{{"t", 0}, {"t", 1}}});
  CHECK_FALSE(f.consumer->stable());

  const int heartbeats = f.heartbeats;
  for (int i = 0; i < 20; ++i) f.on_next_heartbeat(ErrorCode::kRebalanceInProgress);
  CHECK(f.heartbeats == heartbeats + 20);
  CHECK(f.joins == 1);

  f.finish_revocation(2);
  CHECK(f.committed[1] == 2);
  CHECK(f.joins == 2);
  CHECK(f.consumer->stable());
}

TEST_CASE("a cooperative member commits a partition before it gives it up") {
  SlowMember f(Strategy::kCooperativeSticky);
  f.assign_only("t", 0);
  f.on_next_heartbeat(ErrorCode::kRebalanceInProgress);
  CHECK(f.revoked == std::vector<std::vector<TopicPartition>>{{{"t", 1}}});
  CHECK(f.joins == 2);

  f.finish_revocation(2);
  CHECK(f.committed[1] == 2);
  CHECK(f.joins == 3);
  CHECK(f.consumer->assignment() == std::vector<TopicPartition>{{"t", 0}});
}

TEST_CASE("a member that has dropped out revokes all partitions and commits nothing") {
  for (const Strategy strategy : {Strategy::kRange, Strategy::kCooperativeSticky}) {
    SlowMember f(strategy);
    f.on_next_heartbeat(ErrorCode::kUnknownMemberId);
    CHECK(f.revoked == std::vector<std::vector<TopicPartition>>{{{"t", 0}, {"t", 1}}});

    f.committed[1] = 3;  // by the next owner
    f.finish_revocation(2);
    CHECK(f.committed[1] == 3);
    CHECK(f.consumer->position({"t", 1}) == 3);
  }
}

TEST_CASE("a close during a revocation commits, and revokes each partition once") {
  SlowMember f;
  f.on_next_heartbeat(ErrorCode::kRebalanceInProgress);
  f.consumer->release({"t", 1}, 0, 2);
  f.consumer->close([] {});
  f.finish_revocation(-1);
  CHECK(f.committed[1] == 2);
  CHECK(f.revoked.size() == 1);
  CHECK(f.leaves == 1);
}

TEST_CASE("a fenced member revokes its partitions and does not rejoin") {
  SlowMember f;
  f.consumer->subscribe_matching([](const std::string&) { return true; });
  f.on_next_heartbeat(ErrorCode::kFencedInstanceId);
  CHECK(f.failures.size() == 1);
  CHECK(f.revoked.size() == 1);
  f.client->request_metadata();
  f.executor.advance(ms(500));
  CHECK(f.joins == 1);
}

TEST_CASE("a member keeps its ID after ILLEGAL_GENERATION") {
  SlowMember f;
  f.on_next_heartbeat(ErrorCode::kIllegalGeneration);
  std::string member_id;
  f.brokers.on<kafka::JoinGroupRequest, kafka::JoinGroupResponse>([&](const kafka::JoinGroupRequest& r, int16_t) {
    member_id = r.member_id;
    return std::optional<kafka::JoinGroupResponse>();
  });
  f.finish_revocation(-1);
  CHECK(member_id == "m1");
}

TEST_CASE("a member rejoins instead of consuming a topic that it has not subscribed to") {
  SlowMember f;
  f.assign_only("other", 0);
  f.on_next_heartbeat(ErrorCode::kRebalanceInProgress);
  f.finish_revocation(-1);
  CHECK(f.consumer->assignment().empty());
  CHECK(f.joins > 2);
}

TEST_CASE("a consumer that is no member commits without its instance ID") {
  ConsumerFixture f({.group = {.instance_id = "a"}});
  std::optional<std::string> instance_id = "no commit";
  f.brokers.on<kafka::OffsetCommitRequest, kafka::OffsetCommitResponse>(
      [&](const kafka::OffsetCommitRequest& r, int16_t) {
        instance_id = r.group_instance_id;
        return kafka::OffsetCommitResponse{};
      });
  f.consumer->assign({{{"t", 0}, -1}});
  f.executor.advance(ms(6000));
  CHECK_FALSE(instance_id.has_value());
}

TEST_CASE("OffsetFetch is retried only after a retriable error") {
  for (const ErrorCode code : {ErrorCode::kUnstableOffsetCommit, ErrorCode::kTopicAuthorizationFailed}) {
    ConsumerFixture f;
    int requests = 0;
    f.brokers.on<kafka::OffsetFetchRequest, kafka::OffsetFetchResponse>([&](const auto&, int16_t) {
      ++requests;
      kafka::OffsetFetchResponse response;
      response.groups.emplace_back().topics.emplace_back().partitions.emplace_back().error_code = code;
      return response;
    });
    f.consumer->subscribe({"t"});
    f.executor.advance(ms(1000));
    CHECK((requests > 1) == (code == ErrorCode::kUnstableOffsetCommit));
    CHECK(f.failures.empty() == (code == ErrorCode::kUnstableOffsetCommit));
  }
}

TEST_CASE("the commit before a rebalance outlasts a failover of the coordinator") {
  SlowMember f;
  f.on_next_heartbeat(ErrorCode::kRebalanceInProgress);
  f.commit_error = [] { return ErrorCode::kCoordinatorLoadInProgress; };
  f.finish_revocation(2);
  f.executor.advance(ms(20000));
  CHECK(f.joins == 1);

  f.commit_error = [] { return ErrorCode::kNone; };
  f.executor.advance(ms(500));
  CHECK(f.committed[1] == 2);
  CHECK(f.joins == 2);
}

TEST_CASE("the commit of a deleted topic delays a rebalance only briefly") {
  SlowMember f;
  f.on_next_heartbeat(ErrorCode::kRebalanceInProgress);
  f.commit_error = [] { return ErrorCode::kUnknownTopicOrPartition; };
  f.finish_revocation(2);
  f.executor.advance(ms(1000));
  CHECK(f.joins == 2);
}

TEST_CASE("a manual commit is retried after a retriable error") {
  for (const ErrorCode code : {ErrorCode::kNotCoordinator, ErrorCode::kUnknownTopicOrPartition}) {
    SlowMember f;
    f.commit_error = [next = code]() mutable { return std::exchange(next, ErrorCode::kNone); };
    f.consumer->release({"t", 1}, 0, 2);
    bool committed = false;
    f.consumer->commit_released([&](bool ok) { committed = ok; });
    f.executor.advance(ms(500));
    CHECK(committed);
  }
}

TEST_CASE("a commit during a cooperative rebalance waits for the new generation") {
  SlowMember f(Strategy::kCooperativeSticky);
  f.others_join = false;
  f.on_next_heartbeat(ErrorCode::kRebalanceInProgress);
  REQUIRE(f.joins == 2);
  const auto join = f.brokers.last_request;

  f.consumer->release({"t", 1}, 0, 2);
  f.consumer->commit_released([](bool) {});
  f.executor.advance(ms(500));
  CHECK(f.committed[1] == 0);

  kafka::JoinGroupResponse response;
  response.generation_id = 2;
  response.protocol_type = "consumer";
  response.protocol_name = "cooperative-sticky";
  response.member_id = "m1";
  f.assign_only("t", 1);
  f.brokers.reply(join.conn, join.id, join.version, response);
  f.executor.advance(ms(500));
  CHECK(f.committed[1] == 2);
}

TEST_CASE("close reports a rejected commit") {
  SlowMember f;
  f.commit_error = [] { return ErrorCode::kGroupAuthorizationFailed; };
  f.consumer->close([] {});
  f.finish_revocation(2);
  CHECK(f.consumer->close_error() == ErrorCode::kGroupAuthorizationFailed);
  CHECK(f.leaves == 1);
}

TEST_CASE("a consumer that has failed still commits what was written out") {
  ConsumerFixture f({.reset = OffsetReset::kEarliest});
  f.data[{0, 0}] = batch_of(0, {"a"});
  f.fetch_errors[1] = ErrorCode::kTopicAuthorizationFailed;
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(500));
  REQUIRE(f.failures.size() == 1);
  REQUIRE(f.read.size() == 1);
  f.consumer->close([] {});
  f.executor.advance(ms(500));
  CHECK(f.committed[0] == 1);
}

}  // namespace
}  // namespace kz::client
