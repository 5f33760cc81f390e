// The parts of the controller, each built only with the parts that it uses.
#include "tests/unit/core/broker/controller/controller_cluster.h"

namespace kz::broker::test {
namespace {

Task<> no_work() { co_return; }

// The controller of epoch 0. Brokers 1 to 3 are live, and t-0 is assigned to the first two.
struct PartsFixture : Cluster {
  PartsFixture() {
    put(zkpath::kControllerEpoch, "0");
    create_topic("t", {{1, 2}});
    context.topics["t"].partitions[0].assignment.replicas = {1, 2};
    for (const BrokerId id : {1, 2, 3}) {
      context.live[id].id = id;
      context.live[id].epoch = 1;
      channels.add(context.live[id]);
    }
  }
  void run(Task<> task) {
    events.enqueue({{}, [t = std::move(task)]() mutable { return std::move(t); }});
    executor.run();
  }

  const TopicPartition tp{"t", 0};
  ControllerConfig config;
  ControllerContext context;
  bool fenced = false;
  std::vector<std::string> watches;
  std::vector<ControlResponse> responses;
  ControllerEventManager events{executor, [] { return true; }, [] {}};
  ControllerZkClient client{config,
                            context,
                            admin,
                            executor,
                            events,
                            [this](ZkWatch, const std::string& path) { watches.push_back(path); },
                            [this] { fenced = true; }};
  ControllerChannelManager channels{
      config, context, events,
      [this](const zkdata::BrokerNode& to) { return std::make_unique<RecordingChannel>(received[to.id]); },
      [this](ControlResponse response) {
        responses.push_back(std::move(response));
        return no_work();
      }};
  LogComparison comparison{config, context, executor, events, channels};
};

// Broker 1 leads t-0.
struct StateMachinesFixture : PartsFixture {
  StateMachinesFixture() { run(partitions.create({tp})); }
  RequestBatch batch{context, 0, "PLAINTEXT", true, std::bind_front(&ControllerChannelManager::send, &channels)};
  PartitionStateMachine partitions{
      config, context, client, executor, events, batch, comparison, {}, [](const auto&) { return no_work(); }};
  ReplicaStateMachine replicas{context, client, batch, partitions};
  ReassignmentManager reassignments{config, context, client, events, batch, partitions, replicas};
};

TEST_CASE_FIXTURE(PartsFixture, "ControllerZkClient writes nothing after another controller was elected") {
  put(zkpath::delete_topic("t"));
  admin.set(zkpath::kControllerEpoch, "1", -1, [](const ZkResult&) {});
  run(client.delete_children(zkpath::kDeleteTopics, {"t"}));
  CHECK(fenced);
  CHECK(zk.has(zkpath::delete_topic("t")));
}

TEST_CASE_FIXTURE(PartsFixture, "ControllerZkClient retries repeated failures of a read once") {
  ZkResult read;
  read.code = ZkCode::kNoAuth;
  read.path = "/a";
  for (int i = 0; i < 2; ++i) {
    CHECK_FALSE(client.check_listing(read));
    executor.advance(ms(1));
  }
  executor.advance(ms(60'000));
  CHECK(watches == std::vector<std::string>{"/a"});
}

TEST_CASE_FIXTURE(PartsFixture, "ControllerElector resigns and runs again when /controller is deleted") {
  int resignations = 0;
  ControllerElector elector(
      config, client, executor, events, [](int32_t, int32_t) { return no_work(); }, [&] { ++resignations; });
  run(elector.run());
  CHECK(elector.epoch() == 1);
  admin.remove(zkpath::kController, -1, [](const ZkResult&) {});
  elector.on_znode_changed();
  executor.run();
  CHECK(resignations == 1);
  CHECK(elector.active());
  CHECK(elector.epoch() == 2);
}

TEST_CASE_FIXTURE(PartsFixture, "ControllerChannelManager drops the responses of an earlier controller epoch") {
  channels.send(1, {1, LeaderAndIsrUpdate{}});
  ++context.epoch;
  channels.send(2, {1, LeaderAndIsrUpdate{}});
  executor.run();
  REQUIRE(responses.size() == 1);
  CHECK(responses[0].broker == 2);
}

TEST_CASE_FIXTURE(PartsFixture, "LogComparison continues without a silent replica after a timeout") {
  context.partition(tp)->leadership = zkdata::PartitionStateNode();
  received[2].hold_reports = true;
  LogReports reports;
  comparison.collect_reports({tp}, {}, [&](LogReports collected) {
    reports = std::move(collected);
    return no_work();
  });
  executor.advance(ms(9999));
  CHECK(reports.empty());
  executor.advance(ms(1));
  CHECK(reports[tp].asked.size() == 2);
  CHECK(reports[tp].replicas.size() == 1);
}

TEST_CASE_FIXTURE(StateMachinesFixture, "PartitionStateMachine plans again after a version conflict") {
  zkdata::PartitionStateNode edited = state("t", 0);
  edited.leader_epoch = 7;
  admin.set(zkpath::state(tp), zkdata::encode_partition_state(edited), -1, [](const ZkResult&) {});
  context.live.erase(1);
  partitions.adopt_state(tp);
  run(partitions.elect_offline({tp}));
  executor.advance(ms(10));
  CHECK(state("t", 0).leader == 2);
  CHECK(state("t", 0).leader_epoch == 8);
}

TEST_CASE_FIXTURE(StateMachinesFixture,
                  "ReplicaStateMachine stops a removed replica again until the broker confirms its deletion") {
  context.partition(tp)->assignment.replicas = {1};
  run(replicas.remove({{tp, 2}}));
  CHECK(state("t", 0).isr == std::vector<BrokerId>{1});
  const auto repeats = [&] {
    received[2].requests.clear();
    replicas.stop_leftovers(2);
    batch.flush();
    return !received[2].all<StopReplicaUpdate>().empty();
  };
  CHECK(repeats());
  replicas.on_log_deleted(2, tp);
  CHECK_FALSE(repeats());
}

TEST_CASE_FIXTURE(StateMachinesFixture, "ReplicaStateMachine does not take a topic that has vanished for deleted") {
  context.partition(tp)->assignment.replicas = {1};
  run(replicas.remove({{tp, 2}}));
  context.remove_topic("t");
  received[2].requests.clear();
  replicas.stop_leftovers(2);
  batch.flush();
  CHECK_FALSE(received[2].all<StopReplicaUpdate>().at(0).partitions.at(0).delete_partition);
}

TEST_CASE_FIXTURE(StateMachinesFixture, "ReassignmentManager completes only when the target is in sync") {
  run(reassignments.alter({{tp, std::vector<BrokerId>{3}}}, [](const auto&) {}));
  run(reassignments.complete({tp}));
  CHECK(state("t", 0).leader == 1);
  context.partition(tp)->leadership->isr.push_back(3);
  run(reassignments.complete({tp}));
  CHECK(state("t", 0).leader == 3);
  CHECK(state("t", 0).isr == std::vector<BrokerId>{3});
}

TEST_CASE_FIXTURE(StateMachinesFixture, "TopicDeletionManager removes the znodes after the last replica") {
  TopicDeletionManager deletions(config, context, client, events, batch, replicas, reassignments, {});
  put(zkpath::delete_topic("t"));
  run(deletions.process_requests());
  for (const BrokerId id : {1, 2}) {
    CHECK(zk.has(zkpath::topic("t")));
    run(deletions.on_stop_replica_response(id, {}, {tp}));
  }
  CHECK_FALSE(zk.has(zkpath::topic("t")));
}

TEST_CASE("no edited state znode triggers an assertion of the state machines") {
  const std::vector<std::vector<BrokerId>> isrs{{}, {1}, {2, 2}, {9}, {-1, 2}, {3, 2, 1}};
  for (const BrokerId leader : {-2, -1, 1, 3, 9}) {
    for (const std::vector<BrokerId>& isr : isrs) {
      StateMachinesFixture f;
      zkdata::PartitionStateNode edited;
      edited.leader = leader;
      edited.leader_epoch = -5;
      edited.controller_epoch = 0;
      edited.isr = isr;
      f.admin.set(zkpath::state(f.tp), zkdata::encode_partition_state(edited), -1, [](const ZkResult&) {});
      f.context.live.erase(1);
      f.partitions.adopt_state(f.tp);
      f.run(f.partitions.elect_offline({f.tp}));
      f.run(f.replicas.set_offline({{f.tp, 1}}));
      f.run(f.partitions.elect_requested({.unclean = true, .partitions = {f.tp}, .done = [](const auto&) {}}, {}));
      f.executor.advance(ms(30'000));
      CHECK(f.state("t", 0).leader == 2);
    }
  }
}

}  // namespace
}  // namespace kz::broker::test
