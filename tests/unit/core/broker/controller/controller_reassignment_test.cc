// Partition reassignment by request and by znode, including replacement, cancellation and controller failover.
#include "core/broker/zk/zk_reads.h"
#include "tests/unit/core/broker/controller/controller_cluster.h"
#include "tests/unit/core/client/fake_broker.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

namespace {

using Moved = std::vector<BrokerId>;
const TopicPartition kT{"t", 0};

struct Moving : Cluster {
  Moving() {
    for (const BrokerId id : {1, 2, 3, 4}) start(id);
    create_topic("t", {{1, 2}, {1}});
  }
  Controller& controller() {
    const BrokerId id = zkdata::decode_controller(zk.data(zkpath::kController))->broker;
    return *members.at(id)->controller;
  }
  kafka::ErrorCode reassign(std::optional<Moved> replicas) {
    std::optional<ReassignmentErrors> results;
    controller().alter_reassignments({{kT, std::move(replicas)}}, [&](auto r) { results = std::move(r); });
    executor.run();
    REQUIRE(results);
    return results->at(kT).code;
  }
  zkdata::ReplicaAssignment assignment() { return zkdata::decode_topic(zk.data(zkpath::topic("t")))->partitions.at(0); }
  // Sends an AlterPartition request with this ISR on behalf of the leader.
  void join(Moved isr) {
    const zkdata::PartitionStateNode now = state("t", 0);
    kafka::AlterPartitionRequest request;
    request.broker_id = now.leader;
    request.broker_epoch = members[now.leader]->epoch;
    auto& topic = request.topics.emplace_back();
    topic.topic_id = zkdata::decode_topic(zk.data(zkpath::topic("t")))->topic_id;
    auto& p = topic.partitions.emplace_back();
    p.leader_epoch = now.leader_epoch;
    p.new_isr = std::move(isr);
    p.partition_epoch = now.partition_epoch;
    std::optional<kafka::AlterPartitionResponse> response;
    controller().alter_partitions(request, 2, [&](auto r) { response = std::move(r); });
    executor.run();
    REQUIRE(response);
    CHECK(response->topics.at(0).partitions.at(0).error_code == kafka::ErrorCode::kNone);
  }
  // Writes the state znode without telling the controller.
  void make_leader(BrokerId id, Moved isr) {
    zkdata::PartitionStateNode s = state("t", 0);
    s.isr = std::move(isr);
    s.leader = id;
    ++s.leader_epoch;
    admin.set(zkpath::state(kT), zkdata::encode_partition_state(s), -1, [](const ZkResult&) {});
    executor.run();
  }
  bool log_deleted(BrokerId id) {
    for (const StopReplicaUpdate& stop : received[id].all<StopReplicaUpdate>()) {
      for (const StopReplicaPartition& p : stop.partitions) {
        if (p.tp == kT && p.delete_partition) return true;
      }
    }
    return false;
  }
};

}  // namespace

TEST_CASE("a reassignment starts the new replicas, moves the leader and deletes the old replicas") {
  Moving c;
  CHECK(c.reassign(Moved{3, 4}) == kafka::ErrorCode::kNone);
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{3, 4, 1, 2}, {3, 4}, {1, 2}});
  CHECK(c.state("t", 0).leader == 1);
  const LeaderAndIsrPartition started = c.received[3].all<LeaderAndIsrUpdate>().back().partitions.at(0);
  CHECK(started.is_new);
  CHECK(started.adding == Moved{3, 4});
  CHECK(started.leader_epoch == c.state("t", 0).leader_epoch);
  CHECK(!c.received[1].all<LeaderAndIsrUpdate>().back().partitions.at(0).is_new);

  c.join({1, 2, 3});
  CHECK(c.assignment().being_reassigned());
  c.join({1, 2, 3, 4});
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{3, 4}, {}, {}});
  CHECK(c.state("t", 0).leader == 3);
  CHECK(c.state("t", 0).isr == Moved{3, 4});
  CHECK(c.log_deleted(1));
  CHECK(c.log_deleted(2));
  CHECK(!c.log_deleted(3));
  const MetadataUpdate seen = c.received[2].all<MetadataUpdate>().back();
  CHECK(seen.topics.at(0).partitions.at(0).second.replicas == Moved{3, 4});
  // The topic's other partition is unchanged.
  CHECK(zkdata::decode_topic(c.zk.data(zkpath::topic("t")))->partitions.at(1).replicas == Moved{1});
}

TEST_CASE("a reassignment keeps the old replicas until one of the new ones leads") {
  Moving c;
  c.reassign(Moved{3, 4});
  // Before KIP-497, the leader writes the ISR itself. It removes the new replicas again after the controller has seen
  // the ISR with them, and before the controller's election.
  std::function<void()> shrink_when_complete = [&] {
    zkdata::PartitionStateNode s = c.state("t", 0);
    if (s.isr.size() < 4) return c.executor.post(shrink_when_complete);
    s.isr = {1, 2};
    c.admin.set(zkpath::state(kT), zkdata::encode_partition_state(s), -1, [](const ZkResult&) {});
  };
  c.executor.post(shrink_when_complete);
  c.join({1, 2, 3, 4});
  c.executor.advance(ms(1000));
  REQUIRE(c.state("t", 0).isr == Moved{1, 2});
  CHECK(c.state("t", 0).leader == 1);
  CHECK(c.assignment().being_reassigned());
  CHECK(!c.log_deleted(1));
  CHECK(!c.log_deleted(2));

  c.join({1, 2, 3, 4});
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{3, 4}, {}, {}});
  CHECK(c.state("t", 0).leader == 3);
  CHECK(c.log_deleted(1));
}

TEST_CASE("a removed replica that has stayed in the ISR keeps its log, and must catch up when it is added again") {
  Moving c;
  c.zk.read_only = {zkpath::state(kT)};
  c.reassign(Moved{1});
  REQUIRE(c.state("t", 0).isr == Moved{1, 2});
  CHECK(!c.log_deleted(2));

  CHECK(c.reassign(Moved{2}) == kafka::ErrorCode::kInvalidReplicaAssignment);
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{1}, {}, {}});

  c.zk.read_only = {};
  CHECK(c.reassign(Moved{2}) == kafka::ErrorCode::kNone);
  CHECK(c.state("t", 0).isr == Moved{1});
  CHECK(c.state("t", 0).leader == 1);
  CHECK(!c.log_deleted(1));

  c.join({1, 2});
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{2}, {}, {}});
  CHECK(c.state("t", 0).leader == 2);
}

TEST_CASE("a removed replica that has stayed the leader is added again") {
  Moving c;
  c.reassign(Moved{3, 4});
  c.make_leader(3, {1, 2, 3});
  c.zk.read_only = {zkpath::state(kT)};
  c.reassign(std::nullopt);
  REQUIRE(c.state("t", 0).leader == 3);
  c.zk.read_only = {};

  SUBCASE("it hands the leadership to an assigned replica, and must catch up") {
    CHECK(c.reassign(Moved{3}) == kafka::ErrorCode::kNone);
    CHECK(c.state("t", 0).isr == Moved{1, 2});
    CHECK(c.state("t", 0).leader == 1);
    CHECK(!c.log_deleted(1));
  }
  SUBCASE("it goes on leading if it is the only replica in sync") {
    c.join({3});
    CHECK(c.reassign(Moved{3}) == kafka::ErrorCode::kNone);
    CHECK(c.assignment() == zkdata::ReplicaAssignment{{3}, {}, {}});
    CHECK(c.state("t", 0).leader == 3);
    CHECK(!c.log_deleted(3));
  }
}

TEST_CASE("a reassignment is not replaced or canceled if that may drop the only in-sync replica") {
  Moving c;
  c.reassign(Moved{3, 4});
  c.join({1, 2, 3});
  std::optional<Moved> request;
  SUBCASE("the leader has shrunk the ISR in ZooKeeper") { c.make_leader(3, {3}); }
  SUBCASE("the state cannot be read") {
    c.make_leader(3, {3});
    c.members[1]->session.failing[zkpath::state(kT)] = ZkCode::kNoAuth;
  }
  SUBCASE("the other ISR member is left over from an earlier assignment") {
    c.start(5);
    c.make_leader(3, {3, 5});
    c.put("/isr_change_notification/isr_change_0000000000", zkdata::encode_partition_list({kT}));
    request = Moved{5};
  }
  CHECK(c.reassign(request) != kafka::ErrorCode::kNone);
  c.members[1]->session.failing.clear();
  c.executor.advance(kReadRetryDelay);
  CHECK(c.assignment().adding == Moved{3, 4});
  CHECK(c.state("t", 0).leader == 3);
  CHECK(!c.log_deleted(3));
}

TEST_CASE("a dropped replica keeps its log if the state cannot be read, and the controller says so") {
  Moving c;
  c.reassign(Moved{3, 4});
  c.members.erase(3);
  c.members.erase(4);
  c.executor.run();
  c.members[1]->session.failing[zkpath::state(kT)] = ZkCode::kNoAuth;
  const client::test::CapturedLog captured;
  CHECK(c.reassign(std::nullopt) == kafka::ErrorCode::kNone);
  c.start(3);
  CHECK(!c.log_deleted(3));
  CHECK(std::ranges::any_of(captured.lines(), [](const auto& line) { return line.contains("t-0 on broker 3"); }));
}

TEST_CASE("a reassignment can be replaced and canceled") {
  Moving c;
  CHECK(c.reassign(std::nullopt) == kafka::ErrorCode::kNoReassignmentInProgress);
  c.reassign(Moved{3, 2});
  c.join({1, 2, 3});
  CHECK(c.assignment().replicas == Moved{3, 2});

  c.reassign(Moved{4, 2});
  c.reassign(Moved{1, 2});
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{1, 2, 3}, {1}, {3}});
  CHECK(c.log_deleted(4));
  CHECK(c.reassign(std::nullopt) == kafka::ErrorCode::kNone);
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{2, 3}, {}, {}});
  CHECK(!c.log_deleted(3));
  CHECK(c.state("t", 0).leader >= 2);
}

TEST_CASE("canceling a reassignment moves leadership off the added replica") {
  Moving c;
  c.reassign(Moved{3, 2});
  // Simulate a failure and restart of the old leader.
  c.make_leader(3, {1, 3, 2});
  CHECK(c.reassign(std::nullopt) == kafka::ErrorCode::kNone);
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{2, 1}, {}, {}});
  CHECK(c.state("t", 0).leader == 2);
  CHECK(c.state("t", 0).isr == Moved{1, 2});
  CHECK(c.log_deleted(3));
}

TEST_CASE("a new controller replaces a leader that its predecessor has dropped, if a replica is in sync") {
  Moving c;
  // The assignment is that after a cancellation, and the state is that before it.
  const auto fail_over_with_isr = [&](Moved isr) {
    c.make_leader(3, std::move(isr));
    c.admin.remove(zkpath::kController, -1, [](const ZkResult&) {});
    c.executor.run();
  };
  fail_over_with_isr({3});
  CHECK(c.state("t", 0).leader == 3);
  CHECK(c.received[3].all<StopReplicaUpdate>().empty());

  fail_over_with_isr({3, 2});
  CHECK(c.state("t", 0).leader == 2);
  CHECK(c.state("t", 0).isr == Moved{2});
  CHECK(c.received[3].all<StopReplicaUpdate>().size() == 1);
  CHECK(!c.log_deleted(3));
}

TEST_CASE("a dropped leader is replaced at once if the failed controller was in the ISR") {
  Moving c;
  c.make_leader(3, {3, 1, 2});
  // Broker 4 becomes the controller. It postpones the failure of broker 1 until broker 2 or 3 has responded.
  for (const BrokerId id : {2, 3}) {
    c.members.at(id)->controller->shutdown();
    c.received[id].silent = true;
  }
  c.members.erase(1);
  c.executor.run();
  CHECK(c.state("t", 0).leader == 2);
  CHECK(c.state("t", 0).isr == Moved{1, 2});

  REQUIRE(c.received[2].held_confirmations.size() == 1);
  c.received[2].held_confirmations.front()({});
  c.executor.run();
  CHECK(c.state("t", 0).leader == 2);
  CHECK(c.state("t", 0).isr == Moved{2});
}

TEST_CASE("a new controller resumes a reassignment") {
  Moving c;
  c.reassign(Moved{3, 2});
  const LeaderEpoch epoch = c.state("t", 0).leader_epoch;
  c.members[1]->session.abandon();
  c.members[1]->session.close();
  c.executor.run();
  CHECK(c.controller().epoch() == 2);
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{3, 2, 1}, {3}, {1}});
  CHECK(c.state("t", 0).leader == 2);
  CHECK(c.state("t", 0).leader_epoch > epoch);
  c.join({2, 3});
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{3, 2}, {}, {}});
  CHECK(c.state("t", 0).leader == 2);
}

TEST_CASE("a broker that was down during a reassignment keeps its old log, unless the topic was deleted") {
  Moving c;
  c.reassign(Moved{3, 1});
  c.members[2]->session.abandon();
  c.members[2]->session.close();
  c.executor.run();
  c.join({1, 3});
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{3, 1}, {}, {}});
  CHECK(!c.log_deleted(2));

  c.received[2] = {};
  c.start(2);
  REQUIRE(c.received[2].all<StopReplicaUpdate>().size() == 1);
  CHECK(!c.log_deleted(2));

  c.members[2]->session.abandon();
  c.members[2]->session.close();
  c.put(zkpath::delete_topic("t"));
  c.start(2);
  CHECK(c.log_deleted(2));

  c.received[2] = {};
  c.members[2]->session.abandon();
  c.members[2]->session.close();
  c.start(2);
  CHECK(!c.log_deleted(2));
}

TEST_CASE("/admin/reassign_partitions shrinks as reassignments complete and is then deleted") {
  Moving c;
  const TopicPartition second{"t", 1};
  c.put(zkpath::kReassign, zkdata::encode_reassignment({{kT, {3, 2}}, {second, {4}}, {{"nope", 0}, {1}}}));
  CHECK(*zkdata::decode_reassignment(c.zk.data(zkpath::kReassign)) == ListedReplicas{{kT, {3, 2}}, {second, {4}}});
  CHECK(c.assignment().adding == Moved{3});
  c.join({1, 2, 3});
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{3, 2}, {}, {}});
  CHECK(*zkdata::decode_reassignment(c.zk.data(zkpath::kReassign)) == ListedReplicas{{second, {4}}});
  // A reassignment request overrides the entry in the znode.
  std::optional<ReassignmentErrors> results;
  c.controller().alter_reassignments({{second, std::nullopt}}, [&](auto r) { results = std::move(r); });
  c.executor.run();
  CHECK(results->at(second).ok());
  CHECK(!c.zk.has(zkpath::kReassign));
  // The znode is watched again, and is deleted if it is malformed.
  c.put(zkpath::kReassign, "{");
  CHECK(!c.zk.has(zkpath::kReassign));
  c.put(zkpath::kReassign, zkdata::encode_reassignment({{kT, {2, 3}}}));
  CHECK(c.assignment() == zkdata::ReplicaAssignment{{2, 3}, {}, {}});
  CHECK(!c.zk.has(zkpath::kReassign));
}

TEST_CASE("a topic can be deleted during a reassignment") {
  Moving c;
  const TopicPartition other{"u", 0};
  c.create_topic("u", {{1}});
  c.put(zkpath::kReassign, zkdata::encode_reassignment({{kT, {3}}, {other, {2}}}));
  c.put(zkpath::delete_topic("t"));
  CHECK(!c.zk.has(zkpath::topic("t")));
  for (const BrokerId id : {1, 2, 3}) CHECK(c.log_deleted(id));
  CHECK(*zkdata::decode_reassignment(c.zk.data(zkpath::kReassign)) == ListedReplicas{{other, {2}}});
}

TEST_CASE("reassignments are paused while the topic's deletion waits for a broker") {
  Moving c;
  c.reassign(Moved{3});
  c.members[2]->session.abandon();
  c.members[2]->session.close();
  c.executor.run();
  c.put(zkpath::delete_topic("t"));
  CHECK(c.zk.has(zkpath::topic("t")));
  CHECK(c.reassign(Moved{4}) == kafka::ErrorCode::kUnknownTopicOrPartition);
  // The same holds after controller failover.
  c.members[1]->session.abandon();
  c.members[1]->session.close();
  c.executor.run();
  CHECK(c.assignment().being_reassigned());
  c.start(1);
  c.start(2);
  CHECK(!c.zk.has(zkpath::topic("t")));
}

TEST_CASE("the controller queries a replica that a reassignment has added after its log directory fails") {
  Moving c;
  REQUIRE(c.reassign(Moved{3, 4}) == kafka::ErrorCode::kNone);
  c.join({1, 2, 3});
  c.received[3].requests.clear();
  c.put(std::string(zkpath::kLogDirEventPrefix) + "0000000000", zkdata::encode_log_dir_event(3));
  const auto sent = c.received[3].all<LeaderAndIsrUpdate>();
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].partitions.at(0).tp == kT);
}
