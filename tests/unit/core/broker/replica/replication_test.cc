// Which leaders a broker fetches from as its roles change. Source: ReplicaFetcherManager.scala @ 3.4.0.
#include "core/broker/replica/replica_fetcher_manager.h"

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/broker/replica/alter_partition_manager.h"
#include "core/kafka/message/fetch.h"
#include "core/kafka/record/builder.h"
#include "tests/unit/core/broker/api/fake_log.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::broker::test {
namespace {

struct ReplicationFixture {
  client::test::FakeExecutor executor;
  client::test::FakeConnector connector{executor};
  Rng rng{5};
  FakeStore store;
  ReplicaManager replicas{0, store, ms(30000), {}};
  std::set<std::string> asked;  // hosts of leaders
  kafka::Uuid topic_id;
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
  // Applies a LeaderAndIsr update and returns the hosts that the broker then connects to.
  std::set<std::string> set_leader(int32_t partition, BrokerId leader, LeaderEpoch epoch, bool in_sync = true) {
    asked.clear();
    LeaderAndIsrPartition p;
    p.tp = {"t", partition};
    p.topic_id = topic_id;
    p.leader = leader;
    p.leader_epoch = epoch;
    p.isr = p.replicas = {0, 1, 2, 3};
    if (!in_sync) std::erase(p.isr, 0);
    REQUIRE(replicas.become_leader_or_follower({1, 1, {p}, {}}).partitions.at(0).code == kafka::ErrorCode::kNone);
    replication->roles_changed({p.tp});
    executor.advance(ms(10));
    return asked;
  }
};

TEST_CASE("during shutdown a broker keeps replicating but does not start following partitions that it led") {
  ReplicationFixture f;
  CHECK(f.set_leader(0, 1, 0) == std::set<std::string>{"b1"});
  CHECK(f.set_leader(1, 0, 0).empty());
  f.replication->begin_shutdown();
  CHECK(f.set_leader(1, 3, 1).empty());  // led here until now
  CHECK(f.set_leader(0, 2, 1) == std::set<std::string>{"b2"});
}

TEST_CASE("a leader repeats an ISR change that the controller has rejected, until it gets a new epoch") {
  ReplicationFixture f;
  int requests = 0;
  const auto reject = [&](const kafka::AlterPartitionRequest&, AlterPartitionManager::ResponseHandler respond) {
    ++requests;
    kafka::AlterPartitionResponse response;
    response.topics.push_back({"t", {}, {{0, kafka::ErrorCode::kUnknownTopicOrPartition}}});
    f.executor.post([response, r = std::move(respond)]() mutable { r(response, 1); });
  };
  const AlterPartitionManager manager(f.replicas, f.executor, ms(30000), reject);
  f.set_leader(0, 0, 0);  // no follower ever fetches
  for (int s = 0; s < 120; ++s) f.executor.advance(ms(1000));
  CHECK((requests > 2 && requests < 10));
  f.set_leader(0, 1, 1);
  requests = 0;
  for (int s = 0; s < 60; ++s) f.executor.advance(ms(1000));
  CHECK(requests == 0);
}

TEST_CASE("a leader ignores an AlterPartition response whose ISR lacks the leader") {
  ReplicationFixture f;
  std::vector<BrokerId> isr{1, 2};
  const auto accept = [&](const kafka::AlterPartitionRequest&, AlterPartitionManager::ResponseHandler respond) {
    kafka::AlterPartitionResponse response;
    response.topics.push_back({"t", {}, {{0, kafka::ErrorCode::kNone}}});
    auto& result = response.topics[0].partitions[0];
    result.leader_epoch = 0;
    result.partition_epoch = 1;
    result.isr = isr;
    f.executor.post([response, r = std::move(respond)]() mutable { r(response, 1); });
  };
  const AlterPartitionManager manager(f.replicas, f.executor, ms(30000), accept);
  f.set_leader(0, 0, 0);  // no follower ever fetches
  for (int s = 0; s < 120; ++s) f.executor.advance(ms(1000));
  CHECK(f.replicas.find("t", 0)->state().isr == std::vector<BrokerId>{0, 1, 2, 3});
  isr = {0};
  for (int s = 0; s < 30; ++s) f.executor.advance(ms(1000));
  CHECK(f.replicas.find("t", 0)->state().isr == isr);
}

TEST_CASE("a late AlterPartition response does not change the ISR of a topic that was created again") {
  ReplicationFixture f;
  AlterPartitionManager::ResponseHandler respond;
  const auto hold = [&](const kafka::AlterPartitionRequest&, AlterPartitionManager::ResponseHandler handler) {
    respond = std::move(handler);
  };
  const AlterPartitionManager manager(f.replicas, f.executor, ms(30000), hold);
  f.topic_id = {1, 1};
  f.set_leader(0, 0, 0);  // no follower ever fetches
  for (int s = 0; s < 120; ++s) f.executor.advance(ms(1000));
  REQUIRE(static_cast<bool>(respond));

  kafka::AlterPartitionResponse response;
  response.topics.push_back({"t", f.topic_id, {{0, kafka::ErrorCode::kNone}}});
  auto& result = response.topics[0].partitions[0];
  result.leader_epoch = 0;
  result.partition_epoch = 1;
  result.isr = {0};
  f.replicas.stop_replicas({1, 1, {{{"t", 0}, -2, true}}});
  f.topic_id = {2, 2};
  f.set_leader(0, 0, 0);
  respond(response, 2);
  CHECK(f.replicas.find("t", 0)->state().isr == std::vector<BrokerId>{0, 1, 2, 3});
}

TEST_CASE("a leader is suspected when its connection breaks during a fetch") {
  ReplicationFixture f;
  client::test::FakeCluster leaders(f.connector);
  leaders.max_version[kafka::FetchRequest::kApiKey] = kafka::FetchRequest::kMaxVersion;
  f.set_leader(0, 1, 0);
  const ConnId connection = f.connector.last();
  f.set_leader(1, 2, 0);
  const auto is_suspected = [&](BrokerId id) {
    return f.replicas.suspected_leaders().is_suspected(id, f.executor.now().mono);
  };
  CHECK(!is_suspected(1));
  f.connector.drop(connection);
  f.executor.advance(ms(1));
  CHECK(is_suspected(1));
  CHECK(!is_suspected(2));
}

TEST_CASE("a fetch that fails with NOT_LEADER_OR_FOLLOWER is retried within milliseconds") {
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
  f.set_leader(0, 1, 0);
  f.executor.advance(ms(50));
  CHECK(asked >= 3);
  f.executor.advance(ms(60000));  // the backoff grows while the error persists
  CHECK(asked < 80);
}

TEST_CASE("a leader without the inter-broker listener is logged once, with the fix") {
  ReplicationFixture f;
  MetadataUpdate update;
  update.live_brokers.push_back({1, {{"OUTSIDE", "PLAINTEXT", "b1", 9092}}, {}, 1});
  f.replicas.apply_metadata(update);
  static std::vector<std::string> lines;
  lines.clear();
  log::set_sink([](const log::Line& line) {
    if (line.message.find("listener") != std::string_view::npos) lines.emplace_back(line.message);
  });
  f.set_leader(0, 1, 0);
  f.replication->metadata_changed();
  f.executor.advance(ms(1000));
  log::set_sink(nullptr);
  REQUIRE(lines.size() == 1);
  CHECK(
      lines[0] ==
      "Broker 1 has no listener PLAINTEXT, which this broker uses to reach other brokers (inter.broker.listener.name, "
      "control.plane.listener.name): the partitions that it leads cannot be replicated. Configure the same "
      "listener name on all brokers");
}

TEST_CASE("changing num.replica.fetchers assigns each partition to exactly one fetcher") {
  ReplicationFixture f;
  client::test::FakeCluster leaders(f.connector);
  std::map<ConnId, client::test::FakeCluster::ReceivedRequest> polls;
  std::multiset<int32_t> partitions;
  leaders.on<kafka::FetchRequest, kafka::FetchResponse>([&](const kafka::FetchRequest& request, int16_t) {
    polls[leaders.last_request.conn] = leaders.last_request;
    for (const auto& p : request.topics.at(0).partitions) partitions.insert(p.partition);
    return std::optional<kafka::FetchResponse>{};
  });
  for (int32_t p = 0; p < 6; ++p) f.set_leader(p, 1, 0);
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

TEST_CASE("a lagging follower enforces its throttle even if the leader has none") {
  constexpr Offset kBatches = 100;
  std::string throttled = "0:0";
  Offset committed = kBatches;
  bool slow = false;
  SUBCASE("behind") { slow = true; }
  SUBCASE("the throttle names another replica") { throttled = "0:2"; }
  SUBCASE("the follower has all committed records") { committed = 0; }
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
  f.executor.advance(ms(60'000));  // a real clock does not start near zero
  f.set_leader(0, 1, 0);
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

TEST_CASE("a follower's throttle also delays the lagging partitions that have not received records yet") {
  constexpr int32_t kPartitions = 50, kInSync = 0;
  kafka::BatchBuilder builder;
  builder.append(1, std::nullopt, as_bytes(std::string_view("record")));
  const Slice batch = builder.finish();
  ReplicationFixture f;
  f.replicas.follower_quota().set_rate(static_cast<int64_t>(batch.size()));
  f.store.config_of = [](const std::string&) {
    LogConfig config;
    config.follower_throttled_replicas = {"*"};
    return config;
  };

  // Each response has room for one batch. The first ones are empty, so that all partitions join the fetches.
  bool has_records = false;
  int requests_without_in_sync = 0;
  client::test::FakeCluster leaders(f.connector);
  leaders.on<kafka::FetchRequest, kafka::FetchResponse>([&](const kafka::FetchRequest& request, int16_t) {
    kafka::FetchResponse response;
    response.responses.emplace_back().topic = "t";
    bool has_room = has_records, lists_in_sync = false;
    for (const auto& requested : request.topics.at(0).partitions) {
      auto& partition = response.responses[0].partitions.emplace_back();
      partition.partition_index = requested.partition;
      partition.high_watermark = requested.partition == kInSync ? 0 : 1;
      lists_in_sync = lists_in_sync || requested.partition == kInSync;
      if (requested.fetch_offset < partition.high_watermark && std::exchange(has_room, false))
        partition.records = kafka::RecordsOut(batch);
    }
    if (!lists_in_sync) ++requests_without_in_sync;
    // The fake leader cannot delay a response. This error makes the follower wait instead.
    if (has_room || !has_records) response.error_code = kafka::ErrorCode::kUnknownServerError;
    return std::optional(response);
  });
  f.executor.advance(ms(60'000));  // a real clock does not start near zero
  for (int32_t i = 0; i < kPartitions; ++i) f.set_leader(i, 1, 0);
  const auto copied = [&] {
    Offset sum = 0;
    for (int32_t i = 0; i < kPartitions; ++i) sum += f.store.log("t", i).log_end_offset();
    return sum;
  };

  has_records = true;
  f.executor.advance(ms(20'000));
  CHECK(copied() >= 8);
  CHECK(copied() <= 25);
  f.executor.advance(ms(120'000));
  CHECK(copied() == kPartitions - 1);
  CHECK(requests_without_in_sync == 0);
}

TEST_CASE("a follower whose log directory has failed stops fetching") {
  kafka::BatchBuilder builder;
  builder.append(1, std::nullopt, as_bytes(std::string_view("record")));
  const Slice batch = builder.finish();
  ReplicationFixture f;
  SUBCASE("without a throttle") {}
  SUBCASE("with a throttle that the download exceeds") {
    f.replicas.follower_quota().set_rate(1);
    f.store.config_of = [](const std::string&) {
      LogConfig config;
      config.follower_throttled_replicas = {"*"};
      return config;
    };
  }
  int downloads = 0;
  client::test::FakeCluster leaders(f.connector);
  leaders.on<kafka::FetchRequest, kafka::FetchResponse>([&](const kafka::FetchRequest&, int16_t) {
    ++downloads;
    // The log has a record whose flush has failed.
    FakeLog& log = f.store.log("t", 0);
    log.append_as_follower(batch, 0, f.executor.now(), [](const AppendResult&) {});
    log.is_offline = true;
    kafka::FetchResponse response;
    response.responses.emplace_back().topic = "t";
    auto& partition = response.responses[0].partitions.emplace_back();
    partition.high_watermark = 2;
    partition.records = kafka::RecordsOut(batch);
    return std::optional(response);
  });
  f.executor.advance(ms(60'000));  // a real clock does not start near zero
  f.set_leader(0, 1, 0);
  for (int s = 0; s < 60; ++s) f.executor.advance(ms(1000));
  CHECK(downloads == 1);
  CHECK(f.store.log("t", 0).log_end_offset() == 1);
  CHECK(f.store.log("t", 0).high_watermark() == 0);
}

TEST_CASE("a follower reports a log start offset that its own retention has advanced, once it is durable") {
  ReplicationFixture f;
  client::test::FakeCluster leaders(f.connector);
  Offset reported = -1;
  leaders.on<kafka::FetchRequest, kafka::FetchResponse>([&](const kafka::FetchRequest& request, int16_t) {
    reported = request.topics.at(0).partitions.at(0).log_start_offset;
    return std::optional<kafka::FetchResponse>{};
  });
  f.set_leader(0, -1, 6);
  FakeLog& copy = f.store.log("t", 0);
  kafka::BatchBuilder builder;
  builder.append(1, std::nullopt, as_bytes(std::string_view("record")));
  const Slice batch = builder.finish();
  for (int i = 0; i < 3; ++i) copy.append_as_follower(batch, 6, {}, [](const AppendResult&) {});
  copy.set_high_watermark(3);
  f.set_leader(0, 1, 7);
  REQUIRE(reported == 0);

  REQUIRE(copy.set_log_start_offset(3));
  kafka::FetchResponse response;
  response.responses.emplace_back().topic = "t";
  auto& partition = response.responses[0].partitions.emplace_back();
  partition.high_watermark = partition.log_start_offset = 3;
  const auto respond = [&] {
    const auto poll = leaders.last_request;
    leaders.reply(poll.conn, poll.id, poll.version, response);
    f.executor.advance(ms(10));
  };
  copy.hold_start_syncs = true;
  respond();
  CHECK(reported == 0);

  REQUIRE(copy.start_syncs.size() == 1);
  copy.durable_start = 3;
  copy.start_syncs[0]({});
  f.executor.advance(ms(10));
  response.responses.clear();
  respond();
  CHECK(reported == 3);
}

TEST_CASE("a follower starts over if the leader's log starts inside a batch that overlaps its own") {
  for (const Offset base_offset : {0, 1}) {
    ReplicationFixture f;
    client::test::FakeCluster leaders(f.connector);
    leaders.on<kafka::FetchRequest, kafka::FetchResponse>(
        [](const kafka::FetchRequest&, int16_t) { return std::optional<kafka::FetchResponse>{}; });
    const auto batch_at = [](Offset offset, int records) {
      kafka::BatchBuilder builder({.base_offset = offset});
      for (int i = 0; i < records; ++i) builder.append(1, std::nullopt, as_bytes(std::string_view("record")));
      return builder.finish();
    };
    f.set_leader(0, -1, 6);
    FakeLog& copy = f.store.log("t", 0);
    copy.append_as_follower(batch_at(0, 1), 6, {}, [](const AppendResult&) {});
    copy.set_high_watermark(1);
    f.set_leader(0, 1, 7);

    kafka::FetchResponse response;
    response.responses.emplace_back().topic = "t";
    auto& partition = response.responses[0].partitions.emplace_back();
    partition.high_watermark = base_offset + 2;
    partition.log_start_offset = 1;
    partition.records = Chain(batch_at(base_offset, 2));
    const auto poll = leaders.last_request;
    leaders.reply(poll.conn, poll.id, poll.version, response);
    f.executor.advance(ms(10));
    CHECK(copy.restarted_at.has_value() == (base_offset == 0));
  }
}

TEST_CASE("a follower that rejoins compares its last batch with the leader's, and an ISR member does not") {
  ReplicationFixture f;
  client::test::FakeCluster leaders(f.connector);
  std::vector<Offset> offsets;
  leaders.on<kafka::FetchRequest, kafka::FetchResponse>([&](const kafka::FetchRequest& request, int16_t) {
    offsets.push_back(request.topics.at(0).partitions.at(0).fetch_offset);
    return std::optional<kafka::FetchResponse>{};
  });
  const auto respond = [&](const kafka::FetchResponse& response) {
    const auto poll = leaders.last_request;
    leaders.reply(poll.conn, poll.id, poll.version, response);
    f.executor.advance(ms(10));
  };
  f.set_leader(0, -1, 6);
  FakeLog& copy = f.store.log("t", 0);
  const auto batch_with = [](std::string_view value) {
    kafka::BatchBuilder builder;
    builder.append(1, std::nullopt, as_bytes(value));
    return builder.finish();
  };
  copy.append_as_follower(batch_with("record"), 6, {}, [](const AppendResult&) {});
  kafka::FetchResponse response;
  response.responses.emplace_back().topic = "t";
  auto& partition = response.responses[0].partitions.emplace_back();
  partition.high_watermark = 1;
  SUBCASE("in sync") {
    f.set_leader(0, 1, 7);
    CHECK(offsets == std::vector<Offset>{1});
  }
  SUBCASE("the same batch") {
    f.set_leader(0, 1, 7, false);
    partition.records = Chain(copy.read(0, 1000, 1, ReadLimit::kAtLeastOneBatch)->records);
    respond(response);
    CHECK(offsets == std::vector<Offset>{0, 1});
    respond({});  // a fetch session does not repeat the high watermark
    CHECK(copy.high_watermark() == 1);
  }
  SUBCASE("a batch of a later epoch, which the leader's epoch cache has forgotten") {
    f.set_leader(0, 1, 7, false);
    Slice batch = Slice::copy_of(batch_with("other").text());
    kafka::MutableBatch(batch.mutable_bytes()).set_leader_epoch(7);
    partition.records = Chain(batch);
    respond(response);
    CHECK(copy.log_end_offset() == 0);
  }
  SUBCASE("the leader sends no records") {
    f.set_leader(0, 1, 7, false);
    respond(response);
    f.executor.advance(ms(10'000));
    respond(response);
    CHECK(offsets == std::vector<Offset>{0, 0, 1});
  }
  SUBCASE("another batch, after which the leader sends no records") {
    copy.append_as_follower(batch_with("record"), 6, {}, [](const AppendResult&) {});
    f.set_leader(0, 1, 7, false);
    partition.high_watermark = 2;
    Slice batch = Slice::copy_of(batch_with("other").text());
    kafka::MutableBatch(batch.mutable_bytes()).set_base_offset(1);
    partition.records = Chain(batch);
    respond(response);
    partition.records = Chain();
    f.executor.advance(ms(10'000));
    respond(response);
    CHECK(offsets == std::vector<Offset>{1, 0, 0});  // a fetch at 2 would let the follower join the ISR
  }
  SUBCASE("another batch, in a log with a later epoch than the leader's") {
    copy.begin_leader_epoch(5, {});
    copy.append_as_follower(batch_with("record"), 9, {}, [](const AppendResult&) {});
    copy.begin_leader_epoch(9, {});
    copy.append_as_follower(batch_with("record"), 9, {}, [](const AppendResult&) {});
    copy.append_as_follower(batch_with("record"), 9, {}, [](const AppendResult&) {});
    f.set_leader(0, 1, 7, false);
    for (const std::string_view value : {"other", "record"}) {
      Slice batch = Slice::copy_of(batch_with(value).text());
      kafka::MutableBatch(batch.mutable_bytes()).set_base_offset(offsets.back());
      partition.records = Chain(batch);
      respond(response);
    }
    CHECK(copy.log_end_offset() == 2);
  }
}

TEST_CASE("a follower fetches only after the previous epoch's truncation has completed") {
  ReplicationFixture f;
  client::test::FakeCluster leaders(f.connector);
  std::vector<Offset> offsets;
  leaders.on<kafka::FetchRequest, kafka::FetchResponse>([&](const kafka::FetchRequest& request, int16_t) {
    for (const auto& p : request.topics.at(0).partitions) offsets.push_back(p.fetch_offset);
    return std::optional<kafka::FetchResponse>{};
  });
  f.set_leader(0, -1, 6);
  FakeLog& copy = f.store.log("t", 0);
  kafka::BatchBuilder builder;
  builder.append(1, std::nullopt, as_bytes(std::string_view("record")));
  const Slice batch = builder.finish();
  for (int i = 0; i < 3; ++i) copy.append_as_follower(batch, 6, {}, [](const AppendResult&) {});
  copy.busy = true;
  f.set_leader(0, 1, 7);
  f.set_leader(1, 1, 7);
  copy.truncate_to(2, 6, [](Status) {});
  copy.drain_queue();
  f.executor.advance(ms(10));
  CHECK(offsets == std::vector<Offset>{2, 0});
}

}  // namespace
}  // namespace kz::broker::test
