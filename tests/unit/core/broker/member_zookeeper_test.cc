// A broker whose ZooKeeper loses its data, expires the session or is modified by hand.
#include "tests/unit/core/broker/member_node.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

TEST_CASE("admin requests report that ZooKeeper has lost its data") {
  Node n;
  n.zk.lose_everything();
  n.session->expire();
  n.data.reactor.run();
  const auto rejected = n.create("t");
  CHECK(rejected.error_code == ErrorCode::kUnknownServerError);
  const std::string lost = "ZooKeeper no longer has any data for this Kafka cluster";
  CHECK(text(rejected.error_message).starts_with(lost));
  // `topics --describe` lists reassignments, and would retry NOT_CONTROLLER for a minute.
  const auto moves = n.call<kafka::ListPartitionReassignmentsResponse>(kafka::ListPartitionReassignmentsRequest{});
  CHECK(moves.error_code == ErrorCode::kUnknownServerError);
  CHECK(text(moves.error_message).starts_with(lost));
  kafka::AlterPartitionReassignmentsRequest move;
  move.topics.push_back({"t", {{0, std::vector<int32_t>{7}}}});
  CHECK(text(n.call<kafka::AlterPartitionReassignmentsResponse>(move).error_message).starts_with(lost));
  kafka::ElectLeadersRequest elect;
  elect.topic_partitions.emplace().push_back({"t", {0}});
  const auto elections = n.call<kafka::ElectLeadersResponse>(elect);
  REQUIRE(elections.replica_election_results.size() == 1);
  CHECK(text(elections.replica_election_results[0].partition_result.at(0).error_message).starts_with(lost));
}

TEST_CASE("a broker registers again without /cluster/id, unless /brokers/ids is new too") {
  for (const bool rebuilt : {false, true}) {
    Node n;
    FakeZkSession other_client(n.zk);
    const auto succeeds = [](const ZkResult& r) { REQUIRE(r.ok()); };
    other_client.remove(zkpath::kClusterId, -1, succeeds);
    n.data.reactor.run();
    if (rebuilt) {
      const std::vector<ZkOp> ops{ZkOp::remove(zkpath::broker(DataFixture::kSelf), -1),
                                  ZkOp::remove(zkpath::kBrokerIds, -1), ZkOp::create(zkpath::kBrokerIds, "")};
      other_client.multi(ops, succeeds);
      n.data.reactor.run();
    }
    n.session->expire();
    n.data.reactor.run();
    CHECK(n.member->registered() == !rebuilt);
  }
}

TEST_CASE("ElectLeaders reports NOT_CONTROLLER for each partition if its response has no other place for it") {
  Node n;
  n.create("t");
  kafka::ElectLeadersRequest request;
  request.topic_partitions.reset();
  bool resigned_before = true;
  SUBCASE("all partitions") {}
  SUBCASE("a named partition") { request.topic_partitions.emplace().push_back({"t", {0}}); }
  SUBCASE("all partitions, and the controller resigns with the request in its queue") { resigned_before = false; }
  if (resigned_before) n.member->controller().shutdown();
  const auto outcome = n.data.send(request, 0);
  n.member->controller().shutdown();
  n.data.reactor.run();
  const auto results = DataFixture::decode<kafka::ElectLeadersResponse>(*outcome, 0).replica_election_results;
  REQUIRE(results.size() == 1);
  CHECK(results[0].partition_result.at(0).error_code == ErrorCode::kNotController);
}

TEST_CASE("session expiry logs only a few warnings, regardless of the partition count") {
  Node n;
  n.create("t", 440);
  static int lines = 0;
  lines = 0;
  log::set_sink([](const log::Line& line) { lines += line.level >= log::Level::kWarn ? 1 : 0; });
  n.session->expire();
  n.data.reactor.run();
  log::set_sink(nullptr);
  CHECK(n.data.broker->image()->partition("t", 439)->leader == DataFixture::kSelf);
  CHECK(lines <= 3);
}

TEST_CASE("a broker doubts its leadership right after a pause, and then renews its lease") {
  Node n(ConfigMap{{"zookeeper.session.timeout.ms", "120000"}});
  const auto in_doubt_after = [&](Duration pause) {
    return n.data.broker->leadership_may_be_stale(n.data.reactor.clock() + pause);
  };
  for (const int64_t step_ms : {1000, 3000, 3000, 60'000, 3000}) {
    n.data.reactor.advance(ms(step_ms));
    CHECK_FALSE(in_doubt_after(ms(1000)));
    CHECK(in_doubt_after(ms(12'000)));  // enough to end the session if ZooKeeper has granted only 18 s
  }
}

TEST_CASE("a broker re-registers whenever its znode is deleted, also after a listener change") {
  Node n;
  FakeZkSession other_client(n.zk);
  const std::string path = zkpath::broker(DataFixture::kSelf);
  for (int port = 1; port <= 3; ++port) {
    const auto before = n.zk.stat(path).czxid;
    n.member->set_endpoints({{"PLAINTEXT", "PLAINTEXT", "broker.example", port}});
    n.data.reactor.run();
    other_client.remove(path, -1, [](const ZkResult& r) { REQUIRE(r.ok()); });
    n.data.reactor.run();
    REQUIRE(n.zk.has(path));
    CHECK(n.zk.stat(path).czxid > before);
    CHECK(n.member->registered());
  }
  CHECK(n.create("t").error_code == ErrorCode::kNone);
}

TEST_CASE("a broker is not registered after another session replaces its znode") {
  Node n;
  FakeZkSession other_client(n.zk);
  const std::string path = zkpath::broker(DataFixture::kSelf);
  other_client.remove(path, -1, [](const ZkResult& r) { REQUIRE(r.ok()); });
  other_client.create(path, "{}", ZkMode::kEphemeral, [](const ZkResult& r) { REQUIRE(r.ok()); });
  n.data.reactor.run();
  CHECK_FALSE(n.member->registered());
}

TEST_CASE("a broker registers when its id is free again, and gives up what the other process has gained") {
  Node n;
  n.create("t");
  FakeZkSession clone(n.zk);
  const auto succeeds = [](const ZkResult& r) { REQUIRE(r.ok()); };
  const std::string path = zkpath::broker(DataFixture::kSelf), state_path = zkpath::state({"t", 0});
  const std::string own_registration = n.zk.data(path);
  n.session->expire();
  clone.create(path, "{}", ZkMode::kEphemeral, succeeds);
  n.data.reactor.run();

  // The clone leads, and broker 8 has the records that were written since.
  auto topic = zkdata::decode_topic(n.zk.data(zkpath::topic("t"))).value();
  topic.partitions.at(0).replicas = {DataFixture::kSelf, 8};
  clone.set(zkpath::topic("t"), zkdata::encode_topic(topic), -1, succeeds);
  const auto read_state = [&] { return zkdata::decode_partition_state(n.zk.data(state_path), 0).value(); };
  auto state = read_state();
  state.leader = DataFixture::kSelf;
  state.leader_epoch += 2;
  state.isr = {DataFixture::kSelf, 8};
  clone.set(state_path, zkdata::encode_partition_state(state), -1, succeeds);
  for (int i = 0; i < 3; ++i) n.data.reactor.advance(ms(10'000));
  CHECK_FALSE(n.member->registered());
  CHECK(text(n.create("u").error_message).starts_with("Broker id 7 is taken"));

  SUBCASE("the clone is stopped") {
    clone.close();
    n.data.reactor.advance(ms(10'000));
    CHECK(n.member->registered());
    CHECK(n.create("u").error_code == ErrorCode::kNone);
    CHECK(read_state().leader != DataFixture::kSelf);
  }
  SUBCASE("but not if the clone has replaced it, and restarts much later") {
    SUBCASE("at another address") {}
    SUBCASE("at the same address, where each attempt waits") { clone.set(path, own_registration, -1, succeeds); }
    for (int i = 0; i < 30; ++i) n.data.reactor.advance(ms(10'000));
    clone.close();
    n.data.reactor.advance(ms(10'000));
    CHECK_FALSE(n.member->registered());
    CHECK(text(n.create("u").error_message).contains("Restart this one"));
  }
}

TEST_CASE("recreating a topic whose znodes were removed by hand explains the problem") {
  Node n;
  n.create("t");
  static std::string logged;
  logged.clear();
  log::set_sink([](const log::Line& line) {
    if (line.message.contains("were removed from ZooKeeper without a topic deletion")) logged = line.message;
  });
  for (const char* path : {"/partitions/0/state", "/partitions/0", "/partitions", ""}) {
    n.session->remove(zkpath::topic("t") + path, -1, [](const ZkResult& r) { REQUIRE(r.ok()); });
  }
  n.data.reactor.run();
  log::set_sink(nullptr);
  CHECK(logged.find("[t]") != std::string::npos);
  kafka::CreateTopicsRequest again;
  again.timeout_ms = 60'000;
  auto& topic = again.topics.emplace_back();
  topic.name = "t";
  topic.num_partitions = topic.replication_factor = 1;
  const auto outcome = n.data.send(again, 7, "test", 1);
  n.data.reactor.advance(ms(15'000));
  const auto rejected = DataFixture::decode<kafka::CreateTopicsResponse>(*outcome, 7).topics.at(0);
  CHECK(rejected.error_code == ErrorCode::kTopicAlreadyExists);
  CHECK(text(rejected.error_message)
            .starts_with("Topic 't' was removed from ZooKeeper without being deleted. To clean up"));
}

TEST_CASE("a broker that has lost its cluster reports itself as the controller") {
  Node n;
  MetadataUpdate update;
  update.controller_id = 9;
  for (const auto& [id, info] : n.data.broker->image()->brokers()) update.live_brokers.push_back(info);
  n.data.broker->apply_metadata(update);
  const auto controllers = [&] {
    return std::pair(n.call<kafka::MetadataResponse>(kafka::MetadataRequest{}).controller_id,
                     n.call<kafka::DescribeClusterResponse>(kafka::DescribeClusterRequest{}).controller_id);
  };
  CHECK(controllers() == std::pair(BrokerId{9}, BrokerId{9}));
  n.zk.lose_everything();
  n.session->expire();
  n.data.reactor.run();
  CHECK(controllers() == std::pair(DataFixture::kSelf, DataFixture::kSelf));
}

TEST_CASE("a broker does not join a different cluster that appears in its ZooKeeper") {
  Node n;
  n.create("t");
  n.zk.lose_everything();
  Registration others(*n.session, n.data.reactor, n.rng);
  others.ensure_paths([](Fallible<void> r) { REQUIRE(r.has_value()); });
  std::string theirs;
  others.cluster_id([&](Fallible<std::string> id) { theirs = *id; });
  n.data.reactor.run();
  n.session->expire();
  n.data.reactor.run();
  CHECK(n.zk.children(zkpath::kBrokerIds).empty());
  const std::string why = text(n.create("u").error_message);
  CHECK(why.starts_with("ZooKeeper now contains Kafka cluster " + theirs + ", but this broker belongs to cluster-id-"));
  CHECK(why.find("put back ZooKeeper's latest dataDir") != std::string::npos);
}
