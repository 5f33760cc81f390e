// OffsetCommit and OffsetFetch version 0 keep offsets in ZooKeeper.
#include "tests/unit/core/broker/member_node.h"

namespace kz::broker::test {
namespace {

struct OldConsumer : Node {
  OldConsumer() { create("t", 100); }
  ErrorCode commit(const std::string& group, int32_t partition, Offset offset, std::string metadata = {}) {
    kafka::OffsetCommitRequest request;
    request.group_id = group;
    request.topics.emplace_back().name = "t";
    auto& p = request.topics[0].partitions.emplace_back();
    p.partition_index = partition;
    p.committed_offset = offset;
    p.committed_metadata = std::move(metadata);
    return call<kafka::OffsetCommitResponse>(request, 0).topics.at(0).partitions.at(0).error_code;
  }
  auto fetch_all(const std::string& group, std::vector<int32_t> partitions) {
    kafka::OffsetFetchRequest request;
    request.group_id = group;
    request.topics->push_back({"t", std::move(partitions)});
    return call<kafka::OffsetFetchResponse>(request, 0).topics.at(0).partitions;
  }
  std::pair<ErrorCode, Offset> fetch(const std::string& group, int32_t partition) {
    const auto p = fetch_all(group, {partition}).at(0);
    return {p.error_code, p.committed_offset};
  }
};

TEST_CASE("version 0 offsets are znodes, and need no coordinator") {
  OldConsumer n;
  CHECK(n.fetch("g", 0) == std::pair(ErrorCode::kUnknownTopicOrPartition, Offset{-1}));
  for (const Offset offset : {3, 4}) {
    CHECK(n.commit("g", 0, offset) == ErrorCode::kNone);
    CHECK(n.zk.data("/consumers/g/offsets/t/0") == std::to_string(offset));
    CHECK(n.fetch("g", 0) == std::pair(ErrorCode::kNone, offset));
  }
  n.session->send_twice = "/consumers/g/offsets/t/99";
  CHECK(n.commit("g", 99, 7) == ErrorCode::kNone);
  std::vector<int32_t> all;
  for (int32_t i = 0; i < 100; ++i) all.push_back(i);
  CHECK(n.fetch_all("g", all).at(99).committed_offset == 7);
  CHECK_FALSE(n.zk.has(zkpath::topic("__consumer_offsets")));
}

TEST_CASE("a rejected version 0 commit writes nothing") {
  OldConsumer n;
  CHECK(n.commit("g", 100, 1) == ErrorCode::kUnknownTopicOrPartition);
  CHECK(n.commit("g", 0, 1, std::string(5000, 'm')) == ErrorCode::kOffsetMetadataTooLarge);
  std::string deep = "g";
  for (int i = 0; i < 1000; ++i) deep += "/g";
  for (const std::string& group : std::vector<std::string>{"", "..", "../config", "g\x1b", "g\xff", deep}) {
    CHECK(n.commit(group, 0, 1) == ErrorCode::kUnknownServerError);
  }
  CHECK(n.zk.children("/consumers").empty());
}

TEST_CASE("an unreadable version 0 offset is an error, not a missing offset") {
  OldConsumer n;
  const std::string path = "/consumers/g/offsets/t/0";
  n.commit("g", 0, 3);
  SUBCASE("no permission") { n.session->failing[path] = ZkCode::kNoAuth; }
  SUBCASE("not a number") {
    n.session->set(path, "3x", -1, [](const ZkResult&) {});
  }
  CHECK(n.fetch("g", 0) == std::pair(ErrorCode::kUnknownServerError, Offset{-1}));
}

TEST_CASE("the queue of version 0 requests is bounded, and drains") {
  Node n;
  ZkOffsetStore store(*n.session, n.data.reactor);
  std::map<ErrorCode, int> outcomes;
  const auto fetch = [&] {
    store.fetch(std::string(30'000, 'g'), {{{"t", 0}}}, [&](const auto& entries) { ++outcomes[entries[0].error]; });
  };
  for (int i = 0; i < 1000; ++i) fetch();
  const int rejected = outcomes[ErrorCode::kRequestTimedOut];
  CHECK(rejected > 0);
  n.data.reactor.run();
  fetch();
  n.data.reactor.run();
  CHECK(outcomes[ErrorCode::kUnknownTopicOrPartition] == 1001 - rejected);
}

}  // namespace
}  // namespace kz::broker::test
