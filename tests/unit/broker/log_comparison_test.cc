// Elections that compare the replicas' logs, and the order of logs.
#include "core/kafka/log_end.h"
#include "tests/unit/broker/controller_cluster.h"

namespace kz::broker::test {
namespace {

using kafka::ErrorCode;
using kafka::LogEnd;

// Partition t-0 on brokers that are down. The first is the last ISR member. Broker 9 is the controller.
struct Outage : Cluster {
  const TopicPartition tp{"t", 0};

  explicit Outage(ConfigMap config = {}, const std::vector<BrokerId>& replicas = {1, 2, 3}) {
    start(9);
    for (const BrokerId id : replicas) start(id);
    create_topic("t", {replicas}, std::move(config));
    for (auto id = replicas.rbegin(); id != replicas.rend(); ++id) stop(*id);
  }
  void stop(BrokerId id) {
    members.erase(id);
    if (zk.has(zkpath::broker(id))) admin.remove(zkpath::broker(id), -1, [](const ZkResult&) {});
    executor.run();
  }
  // What RestartFence writes.
  void mark_unverified() {
    zkdata::PartitionStateNode next = state("t", 0);
    next.unverified = true;
    ++next.leader_epoch;
    admin.set(zkpath::state(tp), zkdata::encode_partition_state(next), -1, [](const ZkResult& r) { REQUIRE(r.ok()); });
    executor.run();
  }
  void start_with(BrokerId id, kafka::LogReport end) {
    received[id].log_reports[tp] = end;
    start(id);
    executor.advance(ms(1000));
  }
  BrokerId leader() { return state("t", 0).leader; }
  ErrorCode request_election(bool unclean) {
    std::optional<ErrorCode> result;
    members.at(9)->controller->elect_leaders(unclean, {tp}, false, [&](PartitionErrors r) { result = r.at(tp); });
    executor.run();
    executor.advance(ms(11'000));
    return result.value();
  }
};

TEST_CASE(
    "the best log has the highest epoch, then the highest offset; without proof the order of preference decides") {
  const auto best = [](kafka::ReplicaLogReports reports) { return kafka::best_log({1, 2}, reports); };
  CHECK(best({{1, LogEnd{3, 50}}, {2, LogEnd{3, 100}}}) == 2);
  CHECK(best({{1, LogEnd{3, 100}}, {2, LogEnd{4, 60}}}) == 2);
  CHECK(best({{1, LogEnd{4, 60}}, {2, LogEnd{3, 100}}}) == 1);
  CHECK(best({{1, LogEnd{3, 100}}, {2, LogEnd{3, 100}}}) == 1);
  CHECK(best({{1, LogEnd{3, 50}}, {2, LogEnd{-1, 100}}}) == 2);  // retention has emptied the second log
  CHECK(best({{1, LogEnd{-1, 0}}, {2, LogEnd{0, 1}}}) == 2);
  CHECK(best({{1, std::nullopt}, {2, LogEnd{3, 100}}}) == 1);
  CHECK(best({{1, LogEnd{3, 50}}, {2, std::nullopt}}) == 1);
  CHECK(best({{2, std::nullopt}}) == 2);
  CHECK(best({}) == 1);
}

TEST_CASE("an unverified partition waits for every replica, and the best log leads") {
  Outage c;
  c.mark_unverified();
  c.start_with(1, LogEnd{0, 50});
  c.start_with(2, LogEnd{0, 70});
  CHECK(c.leader() == kNoLeader);
  CHECK(c.request_election(false) == ErrorCode::kPreferredLeaderNotAvailable);
  SUBCASE("with the same controller") {}
  SUBCASE("after a controller failover") { c.members.at(9)->session.expire(); }
  c.start_with(3, LogEnd{0, 100});
  CHECK(c.leader() == 3);
  CHECK(c.state("t", 0).isr == std::vector<BrokerId>{3});
  CHECK_FALSE(c.state("t", 0).unverified);
}

TEST_CASE("the last ISR member leads if no log is provably better") {
  Outage c;
  c.mark_unverified();
  c.start_with(3, std::nullopt);  // Apache's broker
  c.start_with(2, LogEnd{0, 50});
  c.start_with(1, LogEnd{0, 50});
  CHECK(c.leader() == 1);
  CHECK(c.members.at(9)->controller->unclean_elections() == 0);
}

TEST_CASE("a report from before a replica's restart elects nobody") {
  Outage c;
  c.mark_unverified();
  c.start_with(1, LogEnd{0, 50});
  c.start_with(2, LogEnd{0, 70});
  c.received[3].hold_reports = true;
  c.start_with(3, LogEnd{0, 10});
  REQUIRE(c.received[3].held_reports.size() == 1);
  c.received[3].hold_reports = false;
  c.mark_unverified();
  c.received[3].held_reports.front()({{c.tp, LogEnd{0, 100}}});
  c.executor.advance(ms(1000));
  CHECK(c.leader() == 2);
}

TEST_CASE("a silent replica delays neither other events nor an operator for long") {
  Outage c;
  c.mark_unverified();
  c.received[3].hold_reports = true;
  for (const BrokerId id : {1, 2, 3}) c.start_with(id, LogEnd{0, 10 * id});
  c.create_topic("other", {{1}});
  CHECK(c.state("other", 0).leader == 1);
  c.executor.advance(ms(30'000));
  CHECK(c.leader() == kNoLeader);
  CHECK(c.request_election(true) == ErrorCode::kNone);
  CHECK(c.leader() == 2);
}

TEST_CASE("an unclean election chooses the best live log") {
  Outage c;
  c.start_with(2, LogEnd{0, 70});
  c.start_with(3, LogEnd{0, 90});
  CHECK(c.leader() == kNoLeader);
  CHECK(c.request_election(true) == ErrorCode::kNone);
  CHECK(c.leader() == 3);
  CHECK(c.members.at(9)->controller->unclean_elections() == 1);
}

TEST_CASE("an unclean election includes a replica that registers while the logs are compared") {
  Outage c({}, {1, 2, 3, 4});
  const TopicPartition& tp = c.tp;
  c.received[2].log_reports[tp] = LogEnd{0, 50};
  c.received[3].hold_reports = true;
  c.received[4].hold_reports = true;
  for (const BrokerId id : {2, 3}) c.start(id);
  SUBCASE("for the first time") {}
  SUBCASE("again, after it was asked in vain") { c.start(4); }
  c.members.at(9)->controller->elect_leaders(true, {tp}, false, [](const PartitionErrors&) {});
  c.executor.advance(ms(1000));
  c.stop(4);
  c.received[4].hold_reports = false;
  c.received[4].log_reports[tp] = LogEnd{0, 100};
  c.start(4);
  c.executor.advance(ms(21'000));
  CHECK(c.state("t", 0).leader == 4);
}

TEST_CASE("a topic that allows unclean elections does not wait for the other replicas") {
  Outage c(ConfigMap{{"unclean.leader.election.enable", "true"}});
  c.mark_unverified();
  c.start_with(1, LogEnd{0, 50});
  CHECK(c.leader() == 1);
}

TEST_CASE("a reassignment removes no replica of an unverified partition") {
  Outage c;
  c.mark_unverified();
  c.start_with(1, LogEnd{0, 50});
  c.start_with(2, LogEnd{0, 70});
  c.members.at(9)->controller->alter_reassignments({{c.tp, std::vector<BrokerId>{1}}}, [](auto) {});
  c.executor.advance(ms(1000));
  CHECK(c.received[2].all<StopReplicaUpdate>().empty());
  c.start_with(3, LogEnd{0, 60});
  CHECK(c.leader() == 2);
}

TEST_CASE("an ISR whose members are all down is kept, so that any of them can lead") {
  Cluster c;
  c.put(zkpath::config("topics", "t"), zkdata::encode_config({}));
  c.put(zkpath::topic("t"), zkdata::encode_topic({{}, {{0, {{1, 2, 3}, {}, {}}}}}));
  c.put(zkpath::partitions("t"));
  c.put(zkpath::partition("t", 0));
  c.put(zkpath::state({"t", 0}), zkdata::encode_partition_state({1, 4, {1, 2, 3}}));
  c.start(9);
  CHECK(c.state("t", 0).leader == kNoLeader);
  CHECK(c.state("t", 0).isr == std::vector<BrokerId>{1, 2, 3});
  c.start(2);
  CHECK(c.state("t", 0).leader == 2);
  CHECK(c.state("t", 0).isr == std::vector<BrokerId>{2});
}

TEST_CASE("the last replica in an ISR stays there, even if a former replica is in it too") {
  Cluster c;
  c.put(zkpath::config("topics", "t"), zkdata::encode_config({}));
  c.put(zkpath::topic("t"), zkdata::encode_topic({{}, {{0, {{1, 2}, {}, {}}}}}));
  c.put(zkpath::partitions("t"));
  c.put(zkpath::partition("t", 0));
  c.put(zkpath::state({"t", 0}), zkdata::encode_partition_state({1, 4, {1, 9}}));
  c.start(9);
  c.start(1);
  CHECK(c.state("t", 0).leader == 1);
}

}  // namespace
}  // namespace kz::broker::test
