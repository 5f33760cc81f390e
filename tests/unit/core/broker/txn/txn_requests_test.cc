// Transaction requests against a single broker, including transactional offsets and crash recovery.
#include "core/kafka/record/builder.h"
#include "core/kafka/record/control.h"
#include "tests/unit/core/broker/member_node.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

namespace {

// Sends the requests of one transactional producer.
struct TxnClient {
  explicit TxnClient(Node& node, std::string transactional_id = "tx") : n(node), id(std::move(transactional_id)) {}
  Node& n;
  std::string id;
  int64_t producer_id = -1;
  int16_t epoch = -1;
  int32_t sequence = 0;

  ErrorCode find() {
    kafka::FindCoordinatorRequest request;
    request.key_type = 1;
    request.coordinator_keys = {id};
    return n.call<kafka::FindCoordinatorResponse>(request).coordinators.at(0).error_code;
  }
  ErrorCode init(int32_t timeout_ms = 60'000) {
    kafka::InitProducerIdRequest request;
    request.transactional_id = id;
    request.transaction_timeout_ms = timeout_ms;
    const auto response = n.call<kafka::InitProducerIdResponse>(request);
    if (response.error_code == ErrorCode::kNone) {
      producer_id = response.producer_id;
      epoch = response.producer_epoch;
      sequence = 0;
    }
    return response.error_code;
  }
  ErrorCode add(const std::string& topic, int32_t partition = 0, int16_t version = 3) {
    kafka::AddPartitionsToTxnRequest request;
    request.transactional_id = id;
    request.producer_id = producer_id;
    request.producer_epoch = epoch;
    request.topics.push_back({topic, {partition}});
    return n.call<kafka::AddPartitionsToTxnResponse>(request, version).results.at(0).results.at(0).error_code;
  }
  ErrorCode produce(const std::string& topic, std::string_view value) {
    kafka::BatchBuilder builder(
        {.producer_id = producer_id, .producer_epoch = epoch, .base_sequence = sequence++, .transactional = true});
    builder.append(1, std::nullopt, as_bytes(value));
    kafka::ProduceRequest request;
    request.transactional_id = id;
    request.acks = -1;
    request.timeout_ms = 1000;
    request.topic_data.push_back({topic, {{0, builder.finish()}}});
    return n.call<kafka::ProduceResponse>(request).responses.at(0).partition_responses.at(0).error_code;
  }
  ErrorCode commit_offset(const std::string& group, Offset offset) {
    kafka::AddOffsetsToTxnRequest add;
    add.transactional_id = id;
    add.producer_id = producer_id;
    add.producer_epoch = epoch;
    add.group_id = group;
    const ErrorCode added = n.call<kafka::AddOffsetsToTxnResponse>(add).error_code;
    if (added != ErrorCode::kNone) return added;
    kafka::TxnOffsetCommitRequest request;
    request.transactional_id = id;
    request.group_id = group;
    request.producer_id = producer_id;
    request.producer_epoch = epoch;
    request.topics.push_back({"t", {{0, offset, -1, ""}}});
    return n.call<kafka::TxnOffsetCommitResponse>(request).topics.at(0).partitions.at(0).error_code;
  }
  ErrorCode end(bool commit) {
    kafka::EndTxnRequest request;
    request.transactional_id = id;
    request.producer_id = producer_id;
    request.producer_epoch = epoch;
    request.committed = commit;
    return n.call<kafka::EndTxnResponse>(request).error_code;
  }
  std::string state() {
    kafka::DescribeTransactionsRequest request;
    request.transactional_ids = {id};
    return n.call<kafka::DescribeTransactionsResponse>(request).transaction_states.at(0).transaction_state;
  }
};

// Creates the topics t and __consumer_offsets, and returns an initialized producer.
TxnClient ready(Node& n) {
  TxnClient client(n);
  n.create("t", 2);
  n.create("__consumer_offsets", 3, 1, {{"cleanup.policy", "compact"}});
  CHECK(client.find() == ErrorCode::kCoordinatorNotAvailable);  // it is being created
  REQUIRE(client.find() == ErrorCode::kNone);
  REQUIRE(client.init() == ErrorCode::kNone);
  return client;
}

// Returns the committed offset of t-0, or -2 while a transaction has a pending offset.
Offset committed(Node& n, const std::string& group) {
  kafka::OffsetFetchRequest request;
  request.require_stable = true;
  auto& one = request.groups.emplace_back();
  one.group_id = group;
  one.topics.emplace().push_back({"t", {0}});
  const auto p = n.call<kafka::OffsetFetchResponse>(request).groups.at(0).topics.at(0).partitions.at(0);
  return p.error_code == ErrorCode::kUnstableOffsetCommit ? -2 : p.committed_offset;
}

// Returns the partition's last batch as a marker, or nullopt if it is not a control batch.
std::optional<kafka::EndTxnMarker> last_marker(Node& n, const std::string& topic, int32_t partition) {
  auto& log = n.data.store.log(topic, partition);
  const auto read = log.read(log.log_end_offset() - 1, 1 << 20, INT64_MAX, ReadLimit::kAtLeastOneBatch);
  const Slice bytes = *n.data.store.load(read->records);
  const kafka::BatchView batch(bytes.bytes());
  if (!batch.control()) return std::nullopt;
  kafka::RecordIterator records(batch, batch.body());
  kafka::RecordView record;
  REQUIRE(records.next(record));
  return *kafka::parse_end_txn_marker(record);
}

}  // namespace

TEST_CASE("a transaction creates __transaction_state and commits records and offsets with markers") {
  Node n;
  TxnClient p = ready(n);
  const auto config = *zkdata::decode_config(n.zk.data("/config/topics/__transaction_state"));
  CHECK(config.at("cleanup.policy") == "compact");
  CHECK(config.at("unclean.leader.election.enable") == "false");
  CHECK(zkdata::decode_topic(n.zk.data("/brokers/topics/__transaction_state"))->partitions.size() == 3);

  CHECK(p.add("nope") == ErrorCode::kUnknownTopicOrPartition);
  CHECK(p.add("__consumer_offsets") == ErrorCode::kTopicAuthorizationFailed);
  CHECK(p.add("t") == ErrorCode::kNone);
  CHECK(p.produce("t", "a") == ErrorCode::kNone);
  CHECK(p.commit_offset("g", 5) == ErrorCode::kNone);
  CHECK(committed(n, "g") == -2);
  CHECK(p.state() == "Ongoing");
  CHECK(!last_marker(n, "t", 0));
  CHECK(p.end(true) == ErrorCode::kNone);
  // This broker leads all partitions, so the markers are already written.
  CHECK(p.state() == "CompleteCommit");
  CHECK(committed(n, "g") == 5);
  CHECK(last_marker(n, "t", 0)->type == kafka::ControlType::kCommit);

  CHECK(p.commit_offset("g", 9) == ErrorCode::kNone);
  CHECK(p.end(false) == ErrorCode::kNone);
  CHECK(committed(n, "g") == 5);
}

TEST_CASE("transactions and fencing survive a crash") {
  Node n;
  TxnClient p = ready(n);
  p.add("t");
  p.commit_offset("g", 5);
  n.crash_and_restart();
  CHECK(committed(n, "g") == -2);
  CHECK(p.state() == "Ongoing");
  TxnClient next(n);
  CHECK(next.init() == ErrorCode::kConcurrentTransactions);  // aborts the open transaction
  CHECK(next.init() == ErrorCode::kNone);
  CHECK(next.producer_id == p.producer_id);
  CHECK(committed(n, "g") == -1);
  CHECK(p.end(true) == ErrorCode::kProducerFenced);
  CHECK(p.add("t", 0, 1) == ErrorCode::kInvalidProducerEpoch);  // old versions lack PRODUCER_FENCED
  CHECK(next.commit_offset("g", 7) == ErrorCode::kNone);
  CHECK(next.end(true) == ErrorCode::kNone);
  n.crash_and_restart();
  CHECK(committed(n, "g") == 7);
}

TEST_CASE("an open transaction is aborted after its timeout, and an idle id expires") {
  Node n({{"transaction.max.timeout.ms", "5000"},
          {"transaction.abort.timed.out.transaction.cleanup.interval.ms", "1000"},
          {"transaction.remove.expired.transaction.cleanup.interval.ms", "60000"},
          {"transactional.id.expiration.ms", "100000"},
          {"transaction.state.log.num.partitions", "1"},
          {"transaction.state.log.replication.factor", "1"},
          {"transaction.state.log.min.isr", "1"}});
  TxnClient p(n);
  n.create("t");
  p.find();
  CHECK(p.init(5001) == ErrorCode::kInvalidTransactionTimeout);
  CHECK(p.init(0) == ErrorCode::kInvalidTransactionTimeout);
  REQUIRE(p.init(5000) == ErrorCode::kNone);
  p.add("t");
  n.data.reactor.advance(ms(4000));
  CHECK(p.state() == "Ongoing");
  n.data.reactor.advance(ms(3000));
  CHECK(p.state() == "CompleteAbort");
  CHECK(last_marker(n, "t", 0)->type == kafka::ControlType::kAbort);
  CHECK(p.end(true) == ErrorCode::kProducerFenced);
  for (int i = 0; i < 4; ++i) n.data.reactor.advance(ms(60'000));
  CHECK(p.state().empty());
  CHECK(p.end(true) == ErrorCode::kInvalidProducerIdMapping);
}

TEST_CASE("idle ids expire even if their tombstones exceed max.message.bytes") {
  ConfigMap properties = kSmall;
  properties["message.max.bytes"] = "500";
  properties["transactional.id.expiration.ms"] = "1000";
  Node n(properties);
  TxnClient(n).find();
  for (int i = 0; i < 60; ++i)
    REQUIRE(TxnClient(n, std::string(50, 'x') + std::to_string(i)).init() == ErrorCode::kNone);
  n.data.reactor.advance(ms(2000));
  n.member->transactions().expire({n.data.reactor.now(), &n.data.reactor});
  n.data.reactor.run();
  CHECK(n.member->transactions().list()->empty());
  n.crash_and_restart();
  CHECK(n.member->transactions().list()->empty());
}

TEST_CASE("InitProducerId without a transactional id returns a new id in every version") {
  Node n;
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  for (int16_t version = 0; version <= 4; ++version) {
    const auto response = n.call<kafka::InitProducerIdResponse>(request, version);
    CHECK(response.error_code == ErrorCode::kNone);
    CHECK(response.producer_id == version);
    CHECK(response.producer_epoch == 0);
  }
  request.producer_id = 5;  // and no epoch
  CHECK(n.call<kafka::InitProducerIdResponse>(request).error_code == ErrorCode::kInvalidRequest);
  request.producer_id = -1;
  request.transactional_id = "";
  CHECK(n.call<kafka::InitProducerIdResponse>(request).error_code == ErrorCode::kInvalidRequest);
}

TEST_CASE("WriteTxnMarkers can abort a hanging transaction") {
  Node n;
  TxnClient p = ready(n);
  kafka::WriteTxnMarkersRequest request;
  request.markers.push_back({p.producer_id, p.epoch, false, {{"t", {0, 9}}, {"__consumer_offsets", {1}}}, 3});
  const auto response = n.call<kafka::WriteTxnMarkersResponse>(request);
  const auto& topics = response.markers.at(0).topics;
  CHECK(topics.at(0).partitions.at(0).error_code == ErrorCode::kNone);
  CHECK(topics.at(0).partitions.at(1).error_code == ErrorCode::kUnknownTopicOrPartition);
  CHECK(topics.at(1).partitions.at(0).error_code == ErrorCode::kNone);
  CHECK(last_marker(n, "t", 0)->coordinator_epoch == 3);
}

TEST_CASE(
    "a coordinator that has missed another one's leadership completes its transactions when it is elected again") {
  Node n;
  TxnClient p = ready(n);
  n.data.store.log("t", 0).sequences.emplace();
  const TopicPartition tp{"__transaction_state", coordinator_partition(p.id, 3)};
  const LeaderEpoch epoch = n.data.broker->replicas().find(tp.topic, tp.partition)->state().leader_epoch;
  kafka::WriteTxnMarkersRequest of_other;
  of_other.markers.push_back({p.producer_id, p.epoch, false, {{"t", {0}}}, epoch + 1});
  n.call<kafka::WriteTxnMarkersResponse>(of_other);
  REQUIRE(p.add("t") == ErrorCode::kNone);
  REQUIRE(p.end(false) == ErrorCode::kNone);
  n.data.reactor.advance(ms(1000));
  REQUIRE(p.state() == "PrepareAbort");

  LeaderAndIsrUpdate update;
  const BrokerId self = DataFixture::kSelf;
  update.partitions.push_back(
      {tp, n.data.broker->image()->topic(tp.topic)->id, 0, self, epoch + 2, {self}, epoch + 2, {self}, false});
  ReplicaManager::LeadershipChange change;
  REQUIRE(n.data.broker->replicas().become_leader_or_follower(update, &change).partitions.at(0).code ==
          ErrorCode::kNone);
  n.member->transactions().on_leadership_change(change);
  n.data.reactor.advance(ms(2000));
  CHECK(p.state() == "CompleteAbort");
  CHECK(last_marker(n, "t", 0)->coordinator_epoch == epoch + 2);
}

TEST_CASE("a marker for __consumer_offsets waits a limited time for the topic's metadata") {
  Node n;
  TxnClient client(n);
  client.find();
  REQUIRE(client.init() == ErrorCode::kNone);
  client.commit_offset("g", 1);
  REQUIRE(client.end(false) == ErrorCode::kNone);
  REQUIRE(client.state() == "PrepareAbort");
  CHECK(n.member->transactions().metrics().awaiting_leader == 1);
  SUBCASE("the topic appears") {
    n.create("__consumer_offsets", 3);
    n.data.reactor.advance(ms(1000));
    CHECK(last_marker(n, "__consumer_offsets", coordinator_partition("g", 3)));
  }
  SUBCASE("the topic never appears") {
    for (int second = 0; second < 45; ++second) n.data.reactor.advance(ms(1000));
  }
  CHECK(client.state() == "CompleteAbort");
  CHECK(n.member->transactions().metrics().awaiting_leader == 0);
}
