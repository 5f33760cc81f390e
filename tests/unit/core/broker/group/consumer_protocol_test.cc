// The consumer protocol on a single broker: the gate, changes of protocol, offsets, deletion and authorization.
#include "core/kafka/internal_topics.h"
#include "core/kafka/record/builder.h"
#include "tests/unit/core/broker/member_node.h"

namespace kz::broker::test {
namespace {

struct ConsumerProtocolNode {
  explicit ConsumerProtocolNode(ConfigMap more = {}) : n(with_defaults(std::move(more))) {
    n.create("t", 2);
    kafka::FindCoordinatorRequest request;
    request.coordinator_keys = {"g"};
    n.call<kafka::FindCoordinatorResponse>(request);
  }
  static ConfigMap with_defaults(ConfigMap config) {
    config.insert({{"offsets.topic.num.partitions", "1"}, {"group.consumer.assignment.interval.ms", "0"}});
    config.insert(kSmall.begin(), kSmall.end());
    return config;
  }
  kafka::ConsumerGroupHeartbeatResponse beat(int32_t epoch, std::optional<std::string> regex = std::nullopt) {
    kafka::ConsumerGroupHeartbeatRequest request{
        .group_id = "g", .member_id = "a", .member_epoch = epoch, .rebalance_timeout_ms = 1000};
    if (!regex) request.subscribed_topic_names = std::vector<std::string>{"t"};
    request.subscribed_topic_regex = std::move(regex);
    request.topic_partitions.emplace();
    return n.call<kafka::ConsumerGroupHeartbeatResponse>(request);
  }
  ConsumerGroup::Description describe() {
    return n.call<kafka::ConsumerGroupDescribeResponse>(kafka::ConsumerGroupDescribeRequest{{"g"}}).groups.at(0);
  }
  // "TYPE STATE", or an empty string.
  std::string listed() {
    const auto groups = n.call<kafka::ListGroupsResponse>(kafka::ListGroupsRequest()).groups;
    return groups.empty() ? "" : groups[0].group_type + " " + groups[0].group_state;
  }
  ErrorCode join_classic() {
    kafka::JoinGroupRequest request;
    request.group_id = "g";
    request.session_timeout_ms = request.rebalance_timeout_ms = 10'000;
    request.protocol_type = "other";
    request.protocols.push_back({"range", {}});
    return n.call<kafka::JoinGroupResponse>(request, 3).error_code;
  }
  ErrorCode commit(const std::string& member, int32_t epoch, int16_t version = 9) {
    kafka::OffsetCommitRequest request;
    request.group_id = "g";
    request.member_id = member;
    request.generation_id = epoch;
    request.topics.emplace_back().name = "t";
    request.topics[0].partitions.emplace_back().committed_offset = 7;
    return n.call<kafka::OffsetCommitResponse>(request, version).topics.at(0).partitions.at(0).error_code;
  }
  size_t offsets() {
    std::map<TopicPartition, OffsetMetadataManager::FetchedOffset> out;
    REQUIRE(n.member->groups().offsets().fetch("g", std::nullopt, false, out) == ErrorCode::kNone);
    return out.size();
  }
  ErrorCode delete_group() {
    return n.call<kafka::DeleteGroupsResponse>(kafka::DeleteGroupsRequest{{"g"}}).results.at(0).error_code;
  }
  // Appends a record behind the coordinator's back, and restarts the broker.
  void append_and_restart(const GroupRecord& record) {
    kafka::BatchBuilder builder;
    builder.append(1, record.key.bytes(), record.value ? std::optional(record.value->bytes()) : std::nullopt);
    kafka::ProduceRequest request;
    request.acks = 1;
    request.topic_data.push_back({std::string(kafka::kOffsetsTopic), {{0, builder.finish()}}});
    n.data.send(request, 9, "__admin_client");
    n.data.reactor.run();
    n.crash_and_restart();
  }
  Node n;
};

TEST_CASE("the consumer protocol is offered only while every broker's registration has it") {
  ConsumerProtocolNode c;
  REQUIRE(c.beat(0).member_epoch == 2);
  zkdata::BrokerNode other = *zkdata::decode_broker(8, c.n.zk.data("/brokers/ids/7"));
  CHECK(other.consumer_protocol);
  other.endpoints.at(0).port = 9093;
  FakeZkSession session(c.n.zk);
  const auto register_other = [&](const char* path) {
    session.create(path, zkdata::encode_broker(other), ZkMode::kEphemeral, [](const ZkResult&) {});
    c.n.data.reactor.run();
  };
  register_other("/brokers/ids/8");
  CHECK(c.beat(2).error_code == ErrorCode::kNone);
  other.consumer_protocol = false;
  register_other("/brokers/ids/9");
  CHECK(c.beat(2).error_code == ErrorCode::kUnsupportedVersion);
  CHECK(text(c.beat(2).error_message).contains("broker 9 is not kz"));
  CHECK(c.describe().group_state == "Stable");
  session.close();
  c.n.data.reactor.run();
  CHECK(c.beat(2).error_code == ErrorCode::kNone);
}

TEST_CASE("the broker's configuration can rule out the consumer protocol") {
  for (const ConfigMap::value_type& setting :
       ConfigMap{{"inter.broker.protocol.version", "3.4"}, {"group.coordinator.rebalance.protocols", "classic"}}) {
    ConsumerProtocolNode c{ConfigMap{setting}};
    CHECK(c.beat(0).error_code == ErrorCode::kUnsupportedVersion);
    CHECK(text(c.beat(0).error_message).contains(setting.first));
    CHECK(c.describe().error_code == ErrorCode::kUnsupportedVersion);
    CHECK(!c.n.zk.data("/brokers/ids/7").contains("kz_group_protocols"));
  }
}

TEST_CASE("only an empty group changes its protocol, and it keeps its offsets") {
  ConsumerProtocolNode c;
  REQUIRE(c.beat(0).member_epoch == 2);
  CHECK(c.commit("a", 2, 8) == ErrorCode::kUnsupportedVersion);
  CHECK(c.commit("a", 3) == ErrorCode::kStaleMemberEpoch);
  CHECK(c.commit("a", 2) == ErrorCode::kNone);
  c.n.crash_and_restart();
  CHECK(c.listed() == "consumer Stable");
  CHECK(c.join_classic() == ErrorCode::kInconsistentGroupProtocol);
  CHECK(c.delete_group() == ErrorCode::kNonEmptyGroup);
  REQUIRE(c.beat(-1).error_code == ErrorCode::kNone);
  CHECK(c.join_classic() == ErrorCode::kNone);
  CHECK(c.beat(0).error_code == ErrorCode::kGroupIdNotFound);
  c.n.data.reactor.advance(ms(11'000));
  c.n.crash_and_restart();
  CHECK(c.listed() == "classic Empty");
  CHECK(c.beat(0).member_epoch == 2);
  c.n.crash_and_restart();
  CHECK(c.offsets() == 1);
  c.n.data.reactor.advance(ms(46'000));
  CHECK(c.listed() == "consumer Empty");
  CHECK(c.delete_group() == ErrorCode::kNone);
  c.n.crash_and_restart();
  CHECK(c.listed() == "");
}

TEST_CASE("the offsets of a subscribed topic neither expire nor can be deleted") {
  ConsumerProtocolNode c({{"offsets.retention.minutes", "1"}, {"offsets.retention.check.interval.ms", "10000"}});
  REQUIRE(c.beat(0).member_epoch == 2);
  REQUIRE(c.commit("a", 2) == ErrorCode::kNone);
  for (int i = 0; i < 10; ++i) {
    c.n.data.reactor.advance(ms(10'000));
    REQUIRE(c.beat(2).error_code == ErrorCode::kNone);
  }
  const kafka::OffsetDeleteRequest request{"g", {{"t", {{0}}}}};
  CHECK(c.n.call<kafka::OffsetDeleteResponse>(request).topics.at(0).partitions.at(0).error_code ==
        ErrorCode::kGroupSubscribedToTopic);
  CHECK(c.offsets() == 1);
  REQUIRE(c.beat(-1).error_code == ErrorCode::kNone);
  c.n.data.reactor.advance(ms(10'000));
  c.n.crash_and_restart();
  CHECK(c.listed() == "");
}

TEST_CASE("a classic record that Apache Kafka wrote later replaces a group of the consumer protocol") {
  ConsumerProtocolNode c;
  REQUIRE(c.beat(0).member_epoch == 2);
  const Slice key = kafka::encode_versioned(kafka::GroupMetadataKey{"g"}, 2);
  const PartitionLog& log = c.n.data.store.log(std::string(kafka::kOffsetsTopic), 0);
  const Offset before = log.log_end_offset();
  c.append_and_restart({key, kafka::encode_versioned(kafka::GroupMetadataValue{"consumer", 1}, 3)});
  CHECK(c.listed() == "classic Empty");
  CHECK(log.log_end_offset() == before + 1 + 5);  // a tombstone for each of its records
  c.n.crash_and_restart();
  CHECK(log.log_end_offset() == before + 1 + 5);
}

TEST_CASE("a regular expression matches only the topics that the member may describe") {
  ConsumerProtocolNode c({{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                          {"allow.everyone.if.no.acl.found", "true"}});
  c.n.create("t2", 1);
  const auto hide = [&](const char* topic, bool hidden) {
    AclSet acls;
    if (hidden) acls.insert({"User:other", "*", kafka::AclOperation::kDescribe, kafka::AclPermission::kAllow});
    c.n.data.broker->security().authorizer()->set({kafka::ResourceType::kTopic, kafka::PatternType::kLiteral, topic},
                                                  std::move(acls));
  };
  CHECK(c.beat(0, "[").error_code == ErrorCode::kInvalidRegularExpression);
  CHECK(c.listed() == "");
  REQUIRE(c.commit("", -1) == ErrorCode::kNone);
  CHECK(c.beat(0, "[").error_code == ErrorCode::kInvalidRegularExpression);
  CHECK(c.listed() == "classic Empty");
  hide("t2", true);
  CHECK(c.beat(0, "t.*").assignment.value().topic_partitions.size() == 1);
  CHECK(c.beat(0, "[").error_code == ErrorCode::kInvalidRegularExpression);
  hide("t2", false);
  c.n.data.reactor.advance(ms(1000));
  CHECK(c.beat(2, "t.*").assignment.value().topic_partitions.size() == 2);
  hide("t2", true);
  CHECK(c.describe().error_code == ErrorCode::kTopicAuthorizationFailed);
  CHECK(c.describe().members.empty());
}

}  // namespace
}  // namespace kz::broker::test
