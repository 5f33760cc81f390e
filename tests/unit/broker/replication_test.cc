// Whom a broker copies from as its roles change. Source: ReplicaFetcherManager.scala @ 3.4.0.
#include "core/broker/replica/replica_fetcher_manager.h"

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <vector>

#include "core/kafka/message/fetch.h"
#include "core/kafka/record/builder.h"
#include "tests/unit/broker/data/fake_log.h"
#include "tests/unit/client/fake_broker.h"

namespace kz::broker::test {
namespace {

struct ReplicationFixture {
  client::test::FakeExecutor executor;
  client::test::FakeConnector connector{executor};
  Rng rng{5};
  FakeStore store;
  ReplicaManager replicas{0, store, ms(30000), {}};
  std::set<std::string> asked;  // hosts of leaders
  std::unique_ptr<ReplicaFetcherManager> replication;

  ReplicationFixture() {
    connector.refuse = [this](const std::string& host, uint16_t) {
      asked.insert(host);
      return false;
    };
    MetadataUpdate update;
    for (const BrokerId id : {0, 1, 2, 3}) {
      update.live_brokers.push_back({id, {{"PLAINTEXT", "PLAINTEXT", "b" + std::to_string(id), 9092}}, {}, 1});
    }
    replicas.apply_metadata(update);
    ReplicationConfig config;
    config.fetcher.quota = &replicas.follower_quota();
    config.fetcher.suspected_leaders = &replicas.suspected_leaders();
    replication = std::make_unique<ReplicaFetcherManager>(config, replicas, connector, executor, rng);
  }
  // The hosts that are asked for the first time after the order.
  std::set<std::string> order(int32_t partition, BrokerId leader, LeaderEpoch epoch) {
    asked.clear();
    LeaderAndIsrPartition p;
    p.tp = {"t", partition};
    p.leader = leader;
    p.leader_epoch = epoch;
    p.isr = p.replicas = {0, 1, 2, 3};
    REQUIRE(replicas.become_leader_or_follower({1, 1, {p}, {}}).partitions.at(0).code == kafka::ErrorCode::kNone);
    replication->roles_changed({p.tp});
    executor.advance(ms(10));
    return asked;
  }
};

TEST_CASE("a broker that is about to stop goes on copying, and begins with nothing new") {
  ReplicationFixture f;
  CHECK(f.order(0, 1, 0) == std::set<std::string>{"b1"});
  CHECK(f.order(1, 0, 0).empty());
  f.replication->begin_shutdown();
  CHECK(f.order(1, 3, 1).empty());  // led here until now
  CHECK(f.order(0, 2, 1) == std::set<std::string>{"b2"});
}

TEST_CASE("a leader whose connection breaks while it is asked is doubted") {
  ReplicationFixture f;
  client::test::FakeCluster leaders(f.connector);
  leaders.max_version[kafka::FetchRequest::kApiKey] = kafka::FetchRequest::kMaxVersion;
  f.order(0, 1, 0);
  const ConnId connection = f.connector.last();
  f.order(1, 2, 0);
  const auto is_suspected = [&](BrokerId id) {
    return f.replicas.suspected_leaders().is_suspected(id, f.executor.now().mono);
  };
  CHECK(!is_suspected(1));
  f.connector.drop(connection);
  f.executor.advance(ms(1));
  CHECK(is_suspected(1));
  CHECK(!is_suspected(2));
}

TEST_CASE("a leader that has not yet heard of its role is asked again within milliseconds") {
  ReplicationFixture f;
  client::test::FakeCluster leaders(f.connector);
  int asked = 0;
  leaders.on<kafka::FetchRequest, kafka::FetchResponse>([&](const kafka::FetchRequest& request, int16_t) {
    if (request.topics.empty()) return std::optional<kafka::FetchResponse>{};
    kafka::FetchResponse response;
    auto& topic = response.responses.emplace_back();
    topic.topic = request.topics[0].topic;
    topic.topic_id = request.topics[0].topic_id;
    auto& partition = topic.partitions.emplace_back();
    partition.error_code = kafka::ErrorCode::kNotLeaderOrFollower;
    ++asked;
    return std::optional(response);
  });
  f.order(0, 1, 0);
  f.executor.advance(ms(50));
  CHECK(asked >= 3);
  f.executor.advance(ms(60000));  // and seldom when that lasts
  CHECK(asked < 80);
}

TEST_CASE("a leader without this broker's inter.broker.listener.name is named once, with what to do") {
  ReplicationFixture f;
  MetadataUpdate update;
  update.live_brokers.push_back({1, {{"OUTSIDE", "PLAINTEXT", "b1", 9092}}, {}, 1});
  f.replicas.apply_metadata(update);
  static std::vector<std::string> lines;
  lines.clear();
  log::set_sink([](const log::Line& line) {
    if (line.message.find("listener") != std::string_view::npos) lines.emplace_back(line.message);
  });
  f.order(0, 1, 0);
  f.replication->metadata_changed();
  f.executor.advance(ms(1000));
  log::set_sink(nullptr);
  REQUIRE(lines.size() == 1);
  CHECK(lines[0] ==
        "Broker 1 has no listener PLAINTEXT, by which this one speaks to other brokers (inter.broker.listener.name, "
        "control.plane.listener.name): the partitions that it leads cannot be replicated. Give all brokers a listener "
        "of that name, or this "
        "one the name that they have");
}

TEST_CASE("another number of fetchers spreads the partitions anew, and each has one") {
  ReplicationFixture f;
  client::test::FakeCluster leaders(f.connector);
  std::map<ConnId, client::test::FakeCluster::Asked> polls;
  std::multiset<int32_t> partitions;
  leaders.on<kafka::FetchRequest, kafka::FetchResponse>([&](const kafka::FetchRequest& request, int16_t) {
    polls[leaders.last_request.conn] = leaders.last_request;
    for (const auto& p : request.topics.at(0).partitions) partitions.insert(p.partition);
    return std::optional<kafka::FetchResponse>{};
  });
  for (int32_t p = 0; p < 6; ++p) f.order(p, 1, 0);
  for (const int32_t count : {2, 3, 1}) {
    f.replication->set_fetchers(count);
    f.executor.advance(ms(10));
    partitions.clear();
    for (const auto& [conn, poll] : std::exchange(polls, {}))
      leaders.reply(conn, poll.id, poll.version, kafka::FetchResponse{});
    f.executor.advance(ms(10));
    CHECK(std::ssize(polls) == count);
    CHECK(partitions == std::multiset<int32_t>{0, 1, 2, 3, 4, 5});
  }
}

TEST_CASE("a throttled follower that is behind keeps its rate by itself, with a leader that knows of none") {
  constexpr Offset kBatches = 100;
  std::string throttled = "0:0";
  Offset committed = kBatches;
  bool slow = false;
  SUBCASE("behind") { slow = true; }
  SUBCASE("another replica is named") { throttled = "0:2"; }
  SUBCASE("it has all that is committed") { committed = 0; }
  kafka::BatchBuilder builder;
  builder.append(1, std::nullopt, as_bytes(std::string_view("record")));
  const Slice batch = builder.finish();
  ReplicationFixture f;
  f.replicas.follower_quota().set_rate(static_cast<int64_t>(batch.size()));
  f.store.config_of = [&](const std::string&) {
    LogConfig config;
    config.follower_throttled_replicas = {throttled};
    return config;
  };
  client::test::FakeCluster leaders(f.connector);
  leaders.on<kafka::FetchRequest, kafka::FetchResponse>([&](const kafka::FetchRequest& request, int16_t) {
    if (request.topics.at(0).partitions.at(0).fetch_offset == kBatches) return std::optional<kafka::FetchResponse>{};
    kafka::FetchResponse response;
    response.responses.emplace_back().topic = "t";
    auto& partition = response.responses[0].partitions.emplace_back();
    partition.high_watermark = committed;
    partition.records = kafka::RecordsOut(batch);
    return std::optional(response);
  });
  f.executor.advance(ms(60'000));  // no clock is at its beginning
  f.order(0, 1, 0);
  const FakeLog& copy = f.store.log("t", 0);
  if (slow) {
    f.executor.advance(ms(30'000));
    CHECK(copy.log_end_offset() >= 25);
    CHECK(copy.log_end_offset() <= 40);
    f.replicas.follower_quota().set_rate(INT64_MAX);
    f.executor.advance(ms(1000));
  }
  CHECK(copy.log_end_offset() == kBatches);
}

TEST_CASE("a follower asks for nothing until the cut of the epoch before has ended, then for all at once") {
  ReplicationFixture f;
  client::test::FakeCluster leaders(f.connector);
  std::vector<Offset> offsets;
  leaders.on<kafka::FetchRequest, kafka::FetchResponse>([&](const kafka::FetchRequest& request, int16_t) {
    for (const auto& p : request.topics.at(0).partitions) offsets.push_back(p.fetch_offset);
    return std::optional<kafka::FetchResponse>{};
  });
  f.order(0, -1, 6);
  FakeLog& copy = f.store.log("t", 0);
  kafka::BatchBuilder builder;
  builder.append(1, std::nullopt, as_bytes(std::string_view("record")));
  const Slice batch = builder.finish();
  for (int i = 0; i < 3; ++i) copy.append_as_follower(batch, 6, {}, [](const AppendResult&) {});
  copy.busy = true;
  f.order(0, 1, 7);
  f.order(1, 1, 7);
  copy.truncate_to(2, 6, [](Status) {});
  copy.drain_queue();
  f.executor.advance(ms(10));
  CHECK(offsets == std::vector<Offset>{2, 0});
}

}  // namespace
}  // namespace kz::broker::test
