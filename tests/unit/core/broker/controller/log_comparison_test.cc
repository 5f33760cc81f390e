// Elections that compare the replicas' logs, and the order of logs.
#include "core/broker/partition_election/leader_election.h"
#include "core/kafka/log_end.h"
#include "tests/unit/core/broker/controller/controller_cluster.h"

namespace kz::broker::test {
namespace {

using kafka::ErrorCode;
using kafka::LogCompleteness;
using kafka::LogEnd;

using Ids = std::vector<BrokerId>;

// Partition t-0 after a power failure in leader epoch 4. Its brokers are down, and broker 9 is the controller.
struct Outage : Cluster {
  const TopicPartition tp{"t", 0};

  explicit Outage(Ids isr = {1, 2, 3}, const ConfigMap& config = {}, int64_t wait_ms = 18'000,
                  Ids replicas = {1, 2, 3}) {
    election_wait_ms = wait_ms;
    put(zkpath::config("topics", "t"), zkdata::encode_config(config));
    put(zkpath::topic("t"), zkdata::encode_topic({{}, {{0, {std::move(replicas), {}, {}}}}}));
    put(zkpath::partitions("t"));
    put(zkpath::partition("t", 0));
    put(zkpath::state(tp), zkdata::encode_partition_state({isr.front(), 4, isr}));
    start(9);
  }
  void stop(BrokerId id) {
    members.erase(id);
    if (zk.has(zkpath::broker(id))) admin.remove(zkpath::broker(id), -1, [](const ZkResult&) {});
    executor.run();
  }
  void start_with(BrokerId id, kafka::LogReport end) {
    received[id].log_reports[tp] = end;
    start(id);
    executor.advance(ms(1000));
  }
  Ids isr() { return state("t", 0).isr; }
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

TEST_CASE("a log extends another one only if it has the same epochs at the same offsets") {
  const LogEnd other{3, 50, {{3, 20}, {1, 0}}};
  CHECK(kafka::extends(other, other));
  CHECK(kafka::extends({3, 60, {{3, 20}, {1, 0}}}, other));
  CHECK(kafka::extends({5, 70, {{5, 65}, {4, 50}, {3, 20}}}, other));
  CHECK(kafka::extends({5, 70, {{5, 65}}}, other));  // the earlier epochs are deleted, or were not reported
  CHECK(kafka::extends(other, {-1, 0}));
  CHECK_FALSE(kafka::extends({3, 40, {{3, 20}}}, other));
  CHECK_FALSE(kafka::extends({1, 90, {{1, 0}}}, other));
  CHECK_FALSE(kafka::extends({5, 70, {{5, 65}, {4, 45}, {3, 20}}}, other));
  CHECK_FALSE(kafka::extends({5, 70, {{5, 65}, {1, 0}}}, other));
}

TEST_CASE("after an outage the best log leads as soon as every replica has reported") {
  Outage c;
  CHECK(c.isr() == Ids{1, 2, 3});
  c.start_with(1, LogEnd{4, 50});
  c.start_with(2, LogEnd{4, 100});
  CHECK(c.leader() == kNoLeader);
  CHECK(c.request_election(false) == ErrorCode::kPreferredLeaderNotAvailable);
  c.start_with(3, LogEnd{4, 100});
  CHECK(c.leader() == 2);
  CHECK(c.isr() == Ids{2, 3});
  CHECK(c.state("t", 0).lossy_epoch == c.state("t", 0).leader_epoch);
  CHECK(c.members.at(9)->controller->unclean_elections() == 0);
}

TEST_CASE("the wait for a replica is bounded, whatever restarts in the meantime") {
  Outage c;
  c.executor.advance(ms(60'000));  // the wait has not begun
  c.start_with(1, LogEnd{4, 50});
  CHECK(c.members.at(9)->controller->election_wait_ms(c.tp, c.executor.now()) == 17'000);
  c.start_with(2, LogEnd{4, 70});
  for (int second = 2; second < 17; ++second) {
    if (second == 9) c.members.at(9)->session.expire();
    c.stop(2);
    c.start_with(2, LogEnd{4, 70});
  }
  CHECK(c.leader() == kNoLeader);
  c.executor.advance(ms(1500));
  CHECK(c.leader() == 2);
  CHECK_FALSE(c.state("t", 0).wait_until_ms);
}

TEST_CASE("a wait that ends while the replicas are asked still ends") {
  Outage c;
  c.start_with(1, LogEnd{4, 50});
  c.executor.advance(ms(15'000));
  c.received[2].hold_reports = true;
  c.start_with(2, LogEnd{4, 70});
  c.executor.advance(ms(3000));
  c.received[2].hold_reports = false;
  c.received[2].held_reports.back()(c.received[2].log_reports);
  c.executor.advance(ms(1000));
  CHECK(c.leader() == 2);
}

TEST_CASE("with a wait of -1, only an operator continues without a replica") {
  Outage c({1, 2, 3}, {}, -1);
  c.start_with(1, LogEnd{4, 50});
  c.start_with(2, LogEnd{4, 70});
  c.executor.advance(ms(600'000));
  CHECK(c.leader() == kNoLeader);
  CHECK(c.request_election(true) == ErrorCode::kNone);
  CHECK(c.leader() == 2);
}

TEST_CASE("the last leader leads at once after a clean shutdown, but not from a backup") {
  Outage c;
  c.start_with(2, LogEnd{.epoch = 2, .offset = 30, .completeness = LogCompleteness::as_leader_of(2)});
  CHECK(c.leader() == kNoLeader);
  c.start_with(1, LogEnd{.epoch = 3, .offset = 50, .completeness = LogCompleteness::as_leader_of(4)});
  CHECK(c.leader() == 1);
  CHECK(c.state("t", 0).lossy_epoch == -1);
}

TEST_CASE("the only ISR member waits for the others if it returns from the backup of a clean shutdown") {
  Outage c({1});
  c.start_with(1, LogEnd{.epoch = 2, .offset = 50, .completeness = LogCompleteness::as_leader_of(2)});
  CHECK(c.leader() == kNoLeader);
  c.start_with(2, LogEnd{4, 90, {{4, 50}, {2, 0}}});
  c.start_with(3, LogEnd{2, 50});
  CHECK(c.leader() == 2);
}

const LogEnd kLostLog{.missing = true, .lost = true};
const LogEnd kMissingLog{.missing = true};

TEST_CASE("a lost log does not lead, and does not begin the wait") {
  Outage c({1});
  c.start_with(1, kLostLog);
  c.executor.advance(ms(60'000));
  CHECK(c.leader() == kNoLeader);
  SUBCASE("the best of the other logs leads, even if it does not extend the first") {
    c.start_with(2, LogEnd{1, 12, {{1, 0}}});
    CHECK(c.leader() == kNoLeader);
    c.start_with(3, LogEnd{2, 11, {{2, 8}, {1, 0}}});
    CHECK(c.leader() == 3);
    CHECK(c.isr() == Ids{3});
  }
  SUBCASE("another log leads after the wait, even if it is empty") {
    c.start_with(2, LogEnd{-1, 0});
    CHECK(c.leader() == kNoLeader);
    c.executor.advance(ms(18'000));
    CHECK(c.leader() == 2);
    CHECK(c.isr() == Ids{2});
  }
  SUBCASE("replicas without a log do not replace it") {
    c.start_with(2, kMissingLog);
    c.start_with(3, kMissingLog);
    c.executor.advance(ms(60'000));
    CHECK(c.leader() == kNoLeader);
    CHECK(c.request_election(true) == ErrorCode::kNone);
    CHECK(c.leader() == 1);
  }
}

TEST_CASE("a lost log does not let a replica outside the ISR overtake a member that is down") {
  Outage c({1, 2});
  c.start_with(1, kLostLog);
  c.start_with(3, LogEnd{3, 10});
  c.executor.advance(ms(60'000));
  CHECK(c.leader() == kNoLeader);
  c.start_with(2, LogEnd{4, 50});
  CHECK(c.leader() == 2);
}

TEST_CASE("an ISR member leads without a log if nothing shows that it had one, or if the topic allows it") {
  Outage never_created({1}, {}, 18'000, {1});
  never_created.start_with(1, kMissingLog);
  CHECK(never_created.leader() == 1);
  Outage unclean({1}, {{"unclean.leader.election.enable", "true"}});
  unclean.start_with(1, kLostLog);
  CHECK(unclean.leader() == 1);
}

TEST_CASE("a wait that has ended during a second outage begins again") {
  Outage c;
  c.start_with(1, LogEnd{4, 50});
  c.stop(1);
  c.executor.advance(ms(60'000));
  c.start_with(1, LogEnd{-1, 0});
  c.start_with(2, LogEnd{4, 50});
  CHECK(c.leader() == kNoLeader);
  c.executor.advance(ms(17'000));
  CHECK(c.leader() == 2);
}

TEST_CASE("a log with a gap neither leads nor joins the ISR if an equal one is intact") {
  Outage c;
  c.start_with(1, LogEnd{.epoch = 4, .offset = 50, .completeness = LogCompleteness::as_leader_of(4), .has_gap = true});
  c.start_with(2, LogEnd{4, 50});
  c.start_with(3, LogEnd{4, 40});
  CHECK(c.leader() == 2);
  CHECK(c.isr() == Ids{2});
}

TEST_CASE("no log that lacks records of the first ISR member leads") {
  Outage c({1, 2});
  c.start_with(1, LogEnd{1, 10, {{1, 0}}});
  SUBCASE("a stale replica with a later epoch") {
    c.start_with(3, LogEnd{2, 12, {{2, 8}, {1, 0}}});
    c.executor.advance(ms(20'000));
    CHECK(c.leader() == 1);
  }
  SUBCASE("a shorter log, after that member has failed again") {
    c.start_with(2, LogEnd{1, 9, {{1, 0}}});
    c.stop(1);
    c.executor.advance(ms(60'000));
    CHECK(c.leader() == kNoLeader);
  }
  SUBCASE("unless it has a record of the last leader") {
    c.start_with(2, LogEnd{4, 9, {{4, 8}, {1, 0}}});
    c.executor.advance(ms(20'000));
    CHECK(c.leader() == 2);
  }
}

TEST_CASE("a shorter log of the last epoch does not join the ISR during the wait") {
  Outage c({1});
  c.start_with(2, LogEnd{4, 50});
  c.start_with(1, LogEnd{4, 70});
  CHECK(c.isr() == Ids{1});
}

TEST_CASE("a partition is served if either of two replicas fails again during the wait") {
  for (const BrokerId survivor : {1, 2}) {
    Outage c;
    c.start_with(1, LogEnd{4, 50});
    c.start_with(2, LogEnd{4, 70});
    c.stop(3 - survivor);
    CHECK(c.isr() == Ids{survivor});
    c.executor.advance(ms(20'000));
    CHECK(c.leader() == survivor);
  }
}

TEST_CASE("an ISR member on Apache's broker is treated as Apache's controller would") {
  Outage c;
  SUBCASE("it leads at once if it returns first") {
    c.start_with(2, std::nullopt);
    CHECK(c.leader() == 2);
  }
  SUBCASE("it does not replace a member that has returned before") {
    c.start_with(2, LogEnd{4, 50});
    c.start_with(1, std::nullopt);
    c.executor.advance(ms(20'000));
    CHECK(c.leader() == 2);
  }
  SUBCASE("unless that one is empty") {
    c.start_with(1, LogEnd{-1, 0});
    c.start_with(2, std::nullopt);
    c.executor.advance(ms(20'000));
    CHECK(c.leader() == 2);
  }
}

TEST_CASE("a partition waits for its only ISR member, even if that one's log has another topic id") {
  Outage c({1});
  c.start_with(1, LogEnd{.other_topic = true});
  c.start_with(2, LogEnd{-1, 0});
  c.start_with(3, LogEnd{4, 1});  // an operator has corrected the id of this log first
  c.executor.advance(ms(60'000));
  CHECK(c.leader() == kNoLeader);
  c.stop(1);
  c.start_with(1, LogEnd{4, 50});
  CHECK(c.leader() == 1);
}

TEST_CASE("a report from before a replica's restart elects nobody") {
  Outage c;
  c.start_with(1, LogEnd{4, 50});
  c.received[2].hold_reports = true;
  c.received[2].log_reports[c.tp] = LogEnd{4, 70};
  c.received[3].log_reports[c.tp] = LogEnd{4, 100};
  c.start(3);
  c.start_with(2, LogEnd{4, 70});
  c.stop(3);
  c.start_with(3, LogEnd{4, 10});
  c.received[2].hold_reports = false;
  c.received[2].held_reports.back()(c.received[2].log_reports);
  c.executor.advance(ms(1000));
  CHECK(c.leader() == 2);
}

TEST_CASE("a silent replica delays neither other events nor the election for long") {
  Outage c;
  c.received[3].hold_reports = true;
  for (const BrokerId id : {1, 2, 3}) c.start_with(id, LogEnd{4, 10 * id});
  c.create_topic("other", {{1}});
  CHECK(c.state("other", 0).leader == 1);
  c.executor.advance(ms(40'000));
  CHECK(c.leader() == 2);
}

TEST_CASE("without an ISR member, only an unclean election chooses the best live log") {
  Outage c({1});
  c.start_with(2, LogEnd{0, 70});
  c.start_with(3, LogEnd{0, 90});
  c.executor.advance(ms(60'000));
  CHECK(c.leader() == kNoLeader);
  CHECK(c.request_election(true) == ErrorCode::kNone);
  CHECK(c.leader() == 3);
  CHECK(c.state("t", 0).recovering);
  CHECK(c.members.at(9)->controller->unclean_elections() == 1);
}

TEST_CASE("a topic that allows unclean elections does not wait for the other replicas") {
  Outage c({1, 2}, {{"unclean.leader.election.enable", "true"}});
  c.start_with(1, LogEnd{0, 50});
  CHECK(c.leader() == 1);
}

TEST_CASE("an unclean election first asks a replica that has started meanwhile, but does not wait for its response") {
  ElectionInput input{.current = {kNoLeader, 5, {1}}, .unclean_allowed = true, .reports = {{2, LogEnd{-1, 0}}}};
  input.replicas = {{.id = 2, .broker_epoch = 20, .online = true, .asked = true},
                    {.id = 1, .broker_epoch = 21, .online = true}};
  const ElectionResult before = elect_leader(ElectionKind::kOffline, input);
  CHECK(before.needs_reports);
  CHECK_FALSE(before.state.has_value());

  input.replicas[1].asked = true;
  CHECK(elect_leader(ElectionKind::kOffline, input).state.value().leader == 2);
}

TEST_CASE("a reassignment removes no replica of a partition that waits") {
  Outage c;
  c.start_with(1, LogEnd{4, 50});
  c.start_with(2, LogEnd{4, 70});
  c.members.at(9)->controller->alter_reassignments({{c.tp, Ids{1}}}, [](auto) {});
  c.executor.advance(ms(1000));
  CHECK(c.received[2].all<StopReplicaUpdate>().empty());
  CHECK(c.state("t", 0).leader_epoch == 5);
  c.start_with(3, LogEnd{4, 60});
  CHECK(c.leader() == 2);
}

TEST_CASE("a new controller removes a broker that has restarted unnoticed from the ISR, before it tells it anything") {
  for (const BrokerId restarted : {1, 2}) {
    Cluster c;
    for (const BrokerId id : {9, 1, 2, 3}) c.start(id);
    c.create_topic("t", {{1, 2, 3}});
    c.members.at(9)->controller->shutdown();  // it keeps /controller, and handles nothing
    c.received[restarted].requests.clear();
    c.members.at(restarted)->session.expire();
    c.executor.advance(ms(1000));
    c.admin.remove(zkpath::kController, -1, [](const ZkResult&) {});
    c.executor.advance(ms(1000));
    CHECK(c.state("t", 0).leader == 3 - restarted);
    CHECK(c.state("t", 0).isr == Ids{3 - restarted, 3});
    CHECK(c.received[restarted].all<LeaderAndIsrUpdate>().at(0).partitions.at(0).isr == Ids{3 - restarted, 3});
  }
}

// Partition t-0 on brokers 1 and 2. The host of `lost` is gone, but still has its session. The other broker is killed.
struct UnnoticedFailure : Cluster {
  const BrokerId lost;
  const BrokerId killed;

  UnnoticedFailure(BrokerId lost_broker, bool new_controller) : lost(lost_broker), killed(3 - lost_broker) {
    for (const BrokerId id : {9, 1, 2}) start(id);
    create_topic("t", {{1, 2}});
    create_topic("with-controller", {{killed, 9}});
    received[lost].silent = true;
    members.at(lost)->controller->shutdown();
    if (new_controller) members.at(9)->controller->shutdown();
    end_session(killed);
    if (new_controller) {
      start(8);
      admin.remove(zkpath::kController, -1, [](const ZkResult&) {});
      executor.advance(ms(1000));
    }
  }
  void end_session(BrokerId id) {
    members.erase(id);
    if (zk.has(zkpath::broker(id))) admin.remove(zkpath::broker(id), -1, [](const ZkResult&) {});
    executor.advance(ms(1000));
  }
  void respond(size_t query) {
    received[lost].held_confirmations.at(query)({});
    executor.advance(ms(1000));
  }
  size_t last_query() { return received[lost].held_confirmations.size() - 1; }
};

TEST_CASE("an ISR does not shrink to a member that may have failed first") {
  for (const bool new_controller : {false, true}) {
    for (const BrokerId lost : {1, 2}) {
      CAPTURE(new_controller);
      CAPTURE(lost);
      UnnoticedFailure c(lost, new_controller);
      CHECK(c.state("t", 0).isr == Ids{1, 2});
      CHECK(c.state("with-controller", 0).leader == 9);

      c.end_session(c.lost);
      CHECK(c.state("t", 0).leader == kNoLeader);
      c.start(c.killed);
      c.executor.advance(ms(1000));
      CHECK(c.state("t", 0).leader == c.killed);
    }
  }
}

TEST_CASE("a postponed failover continues when the remaining member responds") {
  for (const bool new_controller : {false, true}) {
    for (const BrokerId slow : {1, 2}) {
      UnnoticedFailure c(slow, new_controller);
      c.respond(c.last_query());
      CHECK(c.state("t", 0).leader == slow);
      CHECK(c.state("t", 0).isr == Ids{slow});
    }
  }
}

TEST_CASE("an unclean election does not end a postponed failover") {
  UnnoticedFailure c(2, false);
  PartitionErrors results;
  c.members.at(9)->controller->elect_leaders(true, {{"t", 0}}, false, [&](PartitionErrors r) { results = r; });
  c.executor.advance(ms(1000));
  CHECK(results.at({"t", 0}) == ErrorCode::kEligibleLeadersNotAvailable);
  CHECK(c.state("t", 0).isr == Ids{1, 2});
}

TEST_CASE("a response from before the latest failure confirms no broker") {
  UnnoticedFailure c(2, false);
  const size_t earlier = c.last_query();
  c.start(7);
  c.end_session(7);
  c.respond(earlier);
  CHECK(c.state("t", 0).isr == Ids{1, 2});
}

TEST_CASE("a broker that returns during a postponed failover leaves the ISR before it is told anything") {
  UnnoticedFailure c(2, false);
  c.received[1].requests.clear();
  c.start(1);
  CHECK(c.state("t", 0).isr == Ids{2});
  for (const LeaderAndIsrUpdate& update : c.received[1].all<LeaderAndIsrUpdate>()) {
    for (const LeaderAndIsrPartition& told : update.partitions) CHECK(told.leader != 1);
  }
}

TEST_CASE("the last replica in an ISR stays there, even if a former replica is in it too") {
  Outage c({1, 9}, {}, 18'000, {1, 2});
  c.start_with(1, LogEnd{4, 50});
  c.executor.advance(ms(20'000));
  CHECK(c.leader() == 1);
}

}  // namespace
}  // namespace kz::broker::test
