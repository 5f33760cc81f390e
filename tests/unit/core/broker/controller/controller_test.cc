// The znodes that the controller writes and the requests that it sends when topics are created, expanded and deleted.
#include "core/broker/zk/zk_reads.h"
#include "tests/unit/core/broker/controller/controller_cluster.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

TEST_CASE("the first broker becomes controller with epoch 1") {
  Cluster c;
  Member& m = c.start(1);
  CHECK(m.controller->active());
  CHECK(m.controller->ready());
  CHECK(m.controller->epoch() == 1);
  CHECK(c.zk.data("/controller_epoch") == "1");
  CHECK(zkdata::decode_controller(c.zk.data("/controller"))->broker == 1);
  CHECK(c.zk.stat("/controller").ephemeral_owner == m.session.session_id());
  CHECK(zkdata::decode_feature_enabled(c.zk.data("/feature")));
  // The first request lists the live brokers.
  const auto updates = c.received[1].all<MetadataUpdate>();
  REQUIRE(!updates.empty());
  CHECK(updates[0].controller_id == 1);
  REQUIRE(updates[0].live_brokers.size() == 1);
  CHECK(updates[0].live_brokers[0].epoch == m.epoch);
}

TEST_CASE("a broker runs for controller if /controller is gone when it reacts to a change of that znode") {
  Cluster c;
  zkdata::ControllerNode other;
  other.broker = 2;
  c.put(zkpath::kController, zkdata::encode_controller(other));
  Member& member = c.start(1);
  REQUIRE(!member.controller->active());
  // The first change uses up the watch, so there is no event for the deletion.
  const auto succeeds = [](const ZkResult& r) { REQUIRE(r.ok()); };
  c.admin.set(zkpath::kController, zkdata::encode_controller(other), -1, succeeds);
  c.admin.remove(zkpath::kController, -1, succeeds);
  c.executor.run();
  CHECK(member.controller->active());
}

TEST_CASE("a failed election is repeated until its cause is removed") {
  Cluster c;
  c.put(zkpath::kControllerEpoch, "x");
  Member& member = c.start(1);
  c.executor.advance(2 * kReadRetryDelay);
  REQUIRE(!member.controller->active());
  c.admin.set(zkpath::kControllerEpoch, "4", -1, [](const ZkResult& r) { REQUIRE(r.ok()); });
  c.executor.advance(kReadRetryDelay);
  CHECK(member.controller->active());
  CHECK(c.zk.data(zkpath::kControllerEpoch) == "5");
}

TEST_CASE("a controller whose write is fenced continues with its queued events, and can be elected again") {
  Cluster c;
  Member& member = c.start(1);
  const auto succeeds = [](const ZkResult& r) { REQUIRE(r.ok()); };
  zkdata::TopicNode topic;
  topic.partitions[0].replicas = {1};
  zkdata::ControllerNode successor;
  successor.broker = 2;
  // The event for the topic runs first. The event for /controller is already queued when its write fails.
  c.admin.create(zkpath::topic("t"), zkdata::encode_topic(topic), ZkMode::kPersistent, succeeds);
  c.admin.set(zkpath::kControllerEpoch, "2", -1, succeeds);
  c.admin.set(zkpath::kController, zkdata::encode_controller(successor), -1, succeeds);
  c.executor.run();
  CHECK(!member.controller->active());
  CHECK(member.controller->active_controller() == 2);

  c.admin.remove(zkpath::kController, -1, succeeds);
  c.executor.run();
  CHECK(member.controller->active());
  CHECK(c.state("t", 0).leader == 1);
}

TEST_CASE("a broker that has won the election becomes the controller although the response was lost") {
  Cluster c;
  Member& first = c.start(1);
  Member& second = c.start(2);
  second.session.send_twice = zkpath::kController;
  // The reads that follow the claim fail.
  std::function<void()> fail_after_claim = [&] {
    if (!second.session.send_twice.empty()) return c.executor.post(fail_after_claim);
    second.session.failing[zkpath::kController] = ZkCode::kNoAuth;
  };
  SUBCASE("it can read the result") {}
  SUBCASE("it can read the result only later") { c.executor.post(fail_after_claim); }
  first.session.abandon();
  first.session.close();
  c.executor.run();
  second.session.failing.clear();
  c.executor.advance(kReadRetryDelay);
  CHECK(second.controller->ready());
  CHECK(second.controller->epoch() == 2);
  CHECK(c.zk.data(zkpath::kControllerEpoch) == "2");
}

TEST_CASE("a topic's znodes are written in Kafka's order and its leader is notified") {
  Cluster c;
  c.start(1);
  c.zk.writes.clear();
  c.received[1].requests.clear();
  c.create_topic("t", {{1}, {1}});
  const std::vector<std::string> expected = {
      "create /config/topics/t",
      "create /brokers/topics/t",
      "create /brokers/topics/t/partitions",
      "create /brokers/topics/t/partitions/0",
      "create /brokers/topics/t/partitions/1",
      "create /brokers/topics/t/partitions/0/state",
      "create /brokers/topics/t/partitions/1/state",
  };
  CHECK(c.zk.writes == expected);
  const zkdata::PartitionStateNode s = c.state("t", 1);
  CHECK(s.leader == 1);
  CHECK(s.leader_epoch == 0);
  CHECK(s.isr == std::vector<BrokerId>{1});
  CHECK(s.controller_epoch == 1);
  // LeaderAndIsr, then UpdateMetadata.
  REQUIRE(c.received[1].requests.size() == 2);
  const auto& leadership = std::get<LeaderAndIsrUpdate>(c.received[1].requests[0].body);
  CHECK(c.received[1].requests[0].broker_epoch == c.members[1]->epoch);
  REQUIRE(leadership.partitions.size() == 2);
  CHECK(leadership.partitions[0].is_new);
  CHECK(leadership.partitions[0].leader == 1);
  CHECK(!leadership.partitions[0].topic_id.is_zero());
  const auto& metadata = std::get<MetadataUpdate>(c.received[1].requests[1].body);
  REQUIRE(metadata.topics.size() == 1);
  CHECK(metadata.topics[0].partitions.size() == 2);
}

TEST_CASE("a topic without an id gets one") {
  Cluster c;
  c.start(1);
  c.put("/brokers/topics/old", R"({"version":1,"partitions":{"0":[1]}})");
  CHECK(!zkdata::decode_topic(c.zk.data("/brokers/topics/old"))->topic_id.is_zero());
  CHECK(c.state("old", 0).leader == 1);
}

TEST_CASE("the controller adopts an existing state znode of a new partition") {
  Cluster c;
  c.start(1);
  // Simulate a write whose response was lost, or a controller that crashed midway.
  c.create_topic("t", {{1}});
  c.put("/brokers/topics/t/partitions/1");
  zkdata::PartitionStateNode s;
  s.leader = 1;
  s.isr = {1};
  s.controller_epoch = 1;
  s.leader_epoch = 4;
  c.put(zkpath::state({"t", 1}), zkdata::encode_partition_state(s));
  c.received[1].requests.clear();
  zkdata::TopicNode node = *zkdata::decode_topic(c.zk.data("/brokers/topics/t"));
  node.partitions[1].replicas = {1};
  c.admin.set("/brokers/topics/t", zkdata::encode_topic(node), -1, [](const ZkResult&) {});
  c.executor.run();
  const auto updates = c.received[1].all<LeaderAndIsrUpdate>();
  REQUIRE(!updates.empty());
  CHECK(updates.back().partitions.at(0).leader == 1);
  CHECK(updates.back().partitions.at(0).leader_epoch == 4);
}

TEST_CASE("a replica that accepts a role just after it has rejected one is started again") {
  Cluster c;
  c.start(1);
  c.start(2);
  ReceivedRequests& second = c.received[2];
  second.hold_leadership = true;
  c.create_topic("t", {{1, 2}});
  c.put("/log_dir_event_notification/log_dir_event_0000000000", zkdata::encode_log_dir_event(2));
  REQUIRE(second.held_leadership.size() == 2);
  const auto respond = [&](size_t index, kafka::ErrorCode code) {
    second.requests.clear();
    LeadershipResult result;
    result.partitions.push_back({{"t", 0}, code});
    std::exchange(second.held_leadership[index], nullptr)(std::move(result));
    c.executor.run();
  };
  respond(0, kafka::ErrorCode::kKafkaStorageError);
  CHECK(second.all<StopReplicaUpdate>().size() == 1);
  respond(1, kafka::ErrorCode::kNone);
  CHECK(second.all<LeaderAndIsrUpdate>().size() == 1);
}

TEST_CASE("the metadata lists a failed replica that was outside the ISR as offline") {
  Cluster c;
  c.start(1);
  c.create_topic("t", {{1, 2}});
  ReceivedRequests& second = c.received[2];
  second.hold_leadership = true;
  c.start(2);
  REQUIRE(c.state("t", 0).isr == std::vector<BrokerId>{1});

  c.received[1].requests.clear();
  LeadershipResult result;
  result.partitions.push_back({{"t", 0}, kafka::ErrorCode::kKafkaStorageError});
  std::exchange(second.held_leadership.at(0), nullptr)(std::move(result));
  c.executor.run();
  const auto updates = c.received[1].all<MetadataUpdate>();
  CHECK(updates.at(0).topics.at(0).partitions.at(0).second.offline == std::vector<BrokerId>{2});
}

TEST_CASE("partitions can be added to a topic unless it is being deleted") {
  Cluster c;
  c.start(1);
  c.create_topic("t", {{1}});
  auto node = *zkdata::decode_topic(c.zk.data("/brokers/topics/t"));
  node.partitions[1].replicas = {1};
  c.admin.set("/brokers/topics/t", zkdata::encode_topic(node), -1, [](const ZkResult&) {});
  c.executor.run();
  CHECK(c.state("t", 1).leader == 1);
  // While a replica cannot be deleted, the topic remains and new partitions are reverted.
  c.received[1].stop_error = kafka::ErrorCode::kKafkaStorageError;
  c.put("/admin/delete_topics/t");
  REQUIRE(c.zk.has("/brokers/topics/t"));
  node.partitions[2].replicas = {1};
  c.admin.set("/brokers/topics/t", zkdata::encode_topic(node), -1, [](const ZkResult&) {});
  c.executor.run();
  CHECK(zkdata::decode_topic(c.zk.data("/brokers/topics/t"))->partitions.size() == 2);
  CHECK(!c.zk.has("/brokers/topics/t/partitions/2"));
}

TEST_CASE("topic deletion sends leader -2, stops and deletes the replicas, and removes the marker znode last") {
  Cluster c;
  c.start(1);
  c.create_topic("t", {{1}});
  c.received[1].requests.clear();
  c.zk.writes.clear();
  c.put("/admin/delete_topics/t");
  CHECK(!c.zk.has("/brokers/topics/t"));
  CHECK(!c.zk.has("/config/topics/t"));
  CHECK(!c.zk.has("/admin/delete_topics/t"));
  CHECK(c.zk.writes.back() == "delete /admin/delete_topics/t");
  const auto metadata = c.received[1].all<MetadataUpdate>();
  REQUIRE(!metadata.empty());
  CHECK(metadata[0].topics.at(0).partitions.at(0).second.leader == kLeaderDuringDelete);
  const auto stops = c.received[1].all<StopReplicaUpdate>();
  REQUIRE(stops.size() == 2);
  CHECK(!stops[0].partitions.at(0).delete_partition);
  CHECK(stops[1].partitions.at(0).delete_partition);
  CHECK(stops[1].partitions.at(0).leader_epoch == -2);
  // The name is free again.
  c.create_topic("t", {{1}});
  CHECK(c.state("t", 0).leader == 1);
}

TEST_CASE("topic deletion waits for a dead broker and resumes when it returns") {
  Cluster c;
  c.start(1);
  c.start(2);
  c.create_topic("t", {{1, 2}});
  c.members[2]->session.abandon();
  c.members[2]->session.close();
  c.executor.run();
  c.put("/admin/delete_topics/t");
  CHECK(c.zk.has("/brokers/topics/t"));
  c.start(2);
  CHECK(!c.zk.has("/brokers/topics/t"));
  CHECK(!c.zk.has("/admin/delete_topics/t"));
}

TEST_CASE("topic deletion does not wait for a broker that has failed after deleting its replica") {
  Cluster c;
  for (const BrokerId id : {1, 2, 3}) c.start(id);
  c.create_topic("t", {{2, 3}});
  c.members.erase(3);
  c.put("/admin/delete_topics/t");
  c.members.erase(2);
  c.executor.run();
  CHECK(c.members[1]->controller->blocked_deletions() == BlockedDeletions{{"t", {3}}});
  c.start(3);
  CHECK(!c.zk.has("/brokers/topics/t"));
}

TEST_CASE("a topic whose znode cannot be removed stays marked for deletion") {
  Cluster c;
  c.start(1);
  c.create_topic("t", {{1}});
  c.zk.undeletable = {zkpath::topic("t")};
  c.put("/admin/delete_topics/t");
  CHECK(c.zk.has("/admin/delete_topics/t"));
  c.create_topic("u", {{1}});
  CHECK(!c.zk.has(zkpath::state({"t", 0})));

  c.zk.undeletable = {};
  c.put("/admin/delete_topics/u");
  CHECK(c.zk.children(zkpath::kTopics).empty());
  CHECK(c.zk.children(zkpath::kDeleteTopics).empty());
}

TEST_CASE("a new controller removes the request for a topic that its predecessor has deleted") {
  Cluster c;
  c.put("/admin/delete_topics/gone");
  c.start(1);
  CHECK(!c.zk.has("/admin/delete_topics/gone"));
}

TEST_CASE("a request to delete an unknown topic is removed") {
  Cluster c;
  c.start(1);
  c.put("/admin/delete_topics/nope");
  CHECK(!c.zk.has("/admin/delete_topics/nope"));
}

TEST_CASE("registration waits for the broker's previous session and rejects a duplicate broker id") {
  Cluster c;
  Member& first = c.start(1);
  first.session.abandon();
  zkdata::BrokerNode node = first.node;
  FakeZkSession session(c.zk);
  Registration again(session, c.executor, c.rng);
  std::optional<Fallible<int64_t>> result;
  again.register_broker(node, 36'000, [&](Fallible<int64_t> r) { result = std::move(r); });
  c.executor.advance(ms(5000));
  CHECK(!result);
  first.session.close();
  c.executor.advance(ms(200));
  REQUIRE(result);
  CHECK(result->has_value());

  FakeZkSession other_session(c.zk);
  Registration other(other_session, c.executor, c.rng);
  node.endpoints[0].port = 1;
  result.reset();
  other.register_broker(node, 36'000, [&](Fallible<int64_t> r) { result = std::move(r); });
  c.executor.run();
  REQUIRE(result);
  REQUIRE(!result->has_value());
  // The error names the conflicting broker and the fix.
  CHECK(result->error().text() ==
        "Broker id 1 is taken by the broker at PLAINTEXT://localhost:9093: give this one another broker.id in its "
        "server.properties (and its own log.dirs), or stop the other");
}

TEST_CASE("registration reports that it cannot delete the znode of its expired session") {
  Cluster c;
  FakeZkSession session(c.zk);
  Registration registration(session, c.executor, c.rng);
  zkdata::BrokerNode node;
  node.id = 1;
  std::optional<Fallible<int64_t>> result;
  const auto join = [&] {
    result.reset();
    registration.register_broker(node, 1000, [&](Fallible<int64_t> r) { result = std::move(r); });
    c.executor.advance(ms(2000));
    REQUIRE(result);
  };
  join();
  c.zk.undeletable = {zkpath::broker(1)};
  session.expire();
  join();
  REQUIRE(!result->has_value());
  CHECK(result->error().text().contains("NOAUTH"));
  c.zk.undeletable = {};
  join();
  CHECK(result->has_value());
}

TEST_CASE("registration fails while another broker advertises the same address") {
  Cluster c;
  Member& first = c.start(1);
  FakeZkSession session(c.zk);
  zkdata::BrokerNode node;
  node.id = 2;
  node.endpoints = {{"INSIDE", "PLAINTEXT", "inside.example", 9092}, first.node.endpoints[0]};
  Registration second(session, c.executor, c.rng);
  std::optional<Fallible<int64_t>> result;
  const auto join = [&] {
    result.reset();
    second.register_broker(node, 36'000, [&](Fallible<int64_t> r) { result = std::move(r); });
    c.executor.run();
    REQUIRE(result);
  };
  join();
  REQUIRE(!result->has_value());
  CHECK(
      result->error().text().starts_with("Configured end points localhost:9093 in advertised listeners are already "
                                         "registered by broker 1: give each broker a unique, reachable address"));
  session.failing["/brokers/ids"] = ZkCode::kNoAuth;  // must not be treated as an empty list
  join();
  CHECK(!result->has_value());
  session.failing.clear();
  CHECK(!c.zk.has("/brokers/ids/2"));
  first.session.abandon();
  first.session.close();
  join();
  CHECK(result->has_value());
}

TEST_CASE("cluster id and generated broker ids") {
  Cluster c;
  Registration r(c.admin, c.executor, c.rng);
  std::string first;
  std::string second;
  r.cluster_id([&](Fallible<std::string> id) { first = *id; });
  c.executor.run();
  r.cluster_id([&](Fallible<std::string> id) { second = *id; });
  c.executor.run();
  CHECK(first.size() == 22);
  CHECK(first == second);
  std::vector<BrokerId> ids;
  for (int i = 0; i < 2; ++i) {
    r.generate_broker_id(1000, [&](Fallible<BrokerId> id) { ids.push_back(*id); });
    c.executor.run();
  }
  CHECK(ids == std::vector<BrokerId>{1001, 1002});
}
