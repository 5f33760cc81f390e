// Sends every request in every version with and without the required ACLs. Sources: KafkaApis.scala, AclApis.scala @
// 3.4.0. tests/interop compares the responses with Apache's broker.
#include <set>

#include "core/broker/api/table.h"
#include "core/kafka/api.h"
#include "core/kafka/errors_in.h"
#include "core/kafka/record/builder.h"
#include "tests/unit/core/broker/member_node.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

namespace {

using enum kafka::AclOperation;
using kafka::ResourceType;

struct RequiredAcl {
  kafka::AclOperation operation;
  ResourceType type;
  std::string name;
};
RequiredAcl on_cluster(kafka::AclOperation operation) { return {operation, ResourceType::kCluster, "kafka-cluster"}; }
RequiredAcl on_topic(kafka::AclOperation operation, std::string name = "t") {
  return {operation, ResourceType::kTopic, std::move(name)};
}
RequiredAcl on_group(kafka::AclOperation operation) { return {operation, ResourceType::kGroup, "g"}; }
RequiredAcl on_transaction(kafka::AclOperation operation) { return {operation, ResourceType::kTransactionalId, "x"}; }

const ConfigMap kGuarded = [] {
  ConfigMap out = kSmall;
  out["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer";
  out["super.users"] = "User:admin";
  return out;
}();

// Returns the first authorization error in the response, or kNone.
template <class Resp>
ErrorCode authorization_error_in(const Resp& response) {
  ErrorCode found = ErrorCode::kNone;
  const auto look = [&](ErrorCode code) {
    const bool denied = kafka::error_name(code).ends_with("AUTHORIZATION_FAILED");
    if (denied) found = code;
    return denied;
  };
  kafka::any_error(response, look);
  return found;
}

// The ACLs that a request needs, in the order checked, each with the error returned if it is missing.
using RequiredAcls = std::vector<std::pair<RequiredAcl, ErrorCode>>;

struct Walk {
  Node node{kGuarded};
  std::set<int16_t> asked;
  kafka::Uuid topic_id;

  Walk() {
    grant(on_cluster(kCreate), true);
    CHECK(node.create("t").error_code == ErrorCode::kNone);
    grant(on_cluster(kCreate), false);
    topic_id = node.data.broker->image()->topic("t")->id;
  }

  void grant(const RequiredAcl& acl, bool given) {
    AclSet acls;
    if (given) acls.insert({"User:ANONYMOUS", "*", acl.operation, kafka::AclPermission::kAllow});
    node.data.broker->security().authorizer()->set({acl.type, kafka::PatternType::kLiteral, acl.name}, std::move(acls));
  }
  bool served(int16_t api_key) const { return find_served_api(api_key) != nullptr; }

  template <class Req, class Resp>
  void check_each(const std::function<Req(int16_t)>& make, const RequiredAcls& required,
                  int16_t first_version = Req::kMinVersion, int16_t last_version = INT16_MAX) {
    asked.insert(Req::kApiKey);
    if (!served(Req::kApiKey)) return;
    for (int16_t version = first_version; version <= std::min(last_version, served_max_version<Req>()); ++version) {
      INFO(Req::kName, " ", version);
      for (size_t given = 0; given <= required.size(); ++given) {
        for (size_t i = 0; i < required.size(); ++i) grant(required[i].first, i < given);
        const auto outcome = node.data.send(make(version), version, "test", next_connection_++);
        node.data.reactor.run();
        const ErrorCode expected = given < required.size() ? required[given].second : ErrorCode::kNone;
        if (outcome->pending() && expected == ErrorCode::kNone) continue;  // authorized and delayed
        CHECK(kafka::error_name(authorization_error_in(DataFixture::decode<Resp>(*outcome, version))) ==
              kafka::error_name(expected));
      }
      for (const auto& [acl, code] : required) grant(acl, false);
    }
  }
  template <class Req, class Resp>
  void check(const Req& request, const RequiredAcls& required, int16_t first_version = Req::kMinVersion,
             int16_t last_version = INT16_MAX) {
    check_each<Req, Resp>(std::function([&](int16_t) { return request; }), required, first_version, last_version);
  }

 private:
  ConnId next_connection_ = 100;
};

constexpr auto kTopicDenied = ErrorCode::kTopicAuthorizationFailed;
constexpr auto kGroupDenied = ErrorCode::kGroupAuthorizationFailed;
constexpr auto kClusterDenied = ErrorCode::kClusterAuthorizationFailed;
constexpr auto kTransactionDenied = ErrorCode::kTransactionalIdAuthorizationFailed;

#define API(name) kafka::name##Request, kafka::name##Response

void walk_records(Walk& walk) {
  kafka::ProduceRequest produce;
  produce.acks = 1;
  produce.topic_data.push_back({"t", {{0, DataFixture::batch({"v"})}}});
  walk.check<API(Produce)>(produce, {{on_topic(kWrite), kTopicDenied}}, 3);
  CHECK(walk.node.data.store.log("t", 0).log_end_offset() == 9);  // once a version, from 3 to 11

  kafka::FetchRequest fetch;
  fetch.replica_id = -1;
  fetch.session_epoch = -1;
  auto& topic = fetch.topics.emplace_back();
  topic.topic = "t";
  topic.topic_id = walk.topic_id;
  topic.partitions.emplace_back().partition_max_bytes = 1000;
  walk.check<API(Fetch)>(fetch, {{on_topic(kRead), kTopicDenied}});
  fetch.replica_id = fetch.replica_state.replica_id = 8;  // each version has one of them
  walk.check<API(Fetch)>(fetch, {{on_cluster(kClusterAction), kTopicDenied}});

  kafka::ListOffsetsRequest offsets;
  offsets.replica_id = -1;
  offsets.topics.push_back({"t", {{0, -1, -1}}});
  walk.check<API(ListOffsets)>(offsets, {{on_topic(kDescribe), kTopicDenied}});
  kafka::OffsetForLeaderEpochRequest epochs;
  epochs.topics.push_back({"t", {{0, -1, 0}}});
  walk.check<API(OffsetForLeaderEpoch)>(epochs, {{on_topic(kDescribe), kTopicDenied}});
  kafka::DeleteRecordsRequest records;
  records.topics.push_back({"t", {{0, 1}}});
  walk.check<API(DeleteRecords)>(records, {{on_topic(kDelete), kTopicDenied}});
  walk.check<API(DescribeProducers)>({{{"t", {0}}}}, {{on_topic(kRead), kTopicDenied}});
  kafka::InitProducerIdRequest producer;
  producer.transactional_id.reset();
  walk.check<API(InitProducerId)>(producer, {{on_topic(kWrite), kClusterDenied}});
  walk.check<API(InitProducerId)>(producer, {{on_cluster(kIdempotentWrite), kClusterDenied}});
}

void walk_groups(Walk& walk) {
  kafka::FindCoordinatorRequest find;
  find.key = "g";
  find.coordinator_keys = {"g"};
  walk.check<API(FindCoordinator)>(find, {{on_group(kDescribe), kGroupDenied}});
  kafka::JoinGroupRequest join;
  join.group_id = "g";
  join.session_timeout_ms = 10000;
  join.protocol_type = "consumer";
  join.protocols.push_back({"range", {}});
  walk.check<API(JoinGroup)>(join, {{on_group(kRead), kGroupDenied}});
  kafka::SyncGroupRequest sync;
  sync.group_id = "g";
  sync.protocol_type = sync.protocol_name = "x";
  walk.check<API(SyncGroup)>(sync, {{on_group(kRead), kGroupDenied}});
  kafka::HeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  walk.check<API(Heartbeat)>(heartbeat, {{on_group(kRead), kGroupDenied}});
  walk.check<API(ConsumerGroupHeartbeat)>({.group_id = "g", .subscribed_topic_names = std::vector<std::string>{"t"}},
                                          {{on_group(kRead), kGroupDenied}, {on_topic(kDescribe), kTopicDenied}});
  walk.check<API(ConsumerGroupDescribe)>({{"g"}}, {{on_group(kDescribe), kGroupDenied}});
  kafka::LeaveGroupRequest leave;
  leave.group_id = "g";
  walk.check<API(LeaveGroup)>(leave, {{on_group(kRead), kGroupDenied}});
  walk.check<API(DescribeGroups)>({{"g"}}, {{on_group(kDescribe), kGroupDenied}});
  walk.check<API(DeleteGroups)>({{"g"}}, {{on_group(kDelete), kGroupDenied}});

  kafka::OffsetCommitRequest commit;
  commit.group_id = "g";
  commit.topics.emplace_back().name = "t";
  commit.topics[0].partitions.emplace_back();
  walk.check<API(OffsetCommit)>(commit, {{on_group(kRead), kGroupDenied}, {on_topic(kRead), kTopicDenied}});
  kafka::OffsetFetchRequest fetch;
  fetch.group_id = "g";
  fetch.topics->push_back({"t", {0}});
  fetch.groups.emplace_back().group_id = "g";
  fetch.groups[0].topics->push_back({"t", {0}});
  walk.check<API(OffsetFetch)>(fetch, {{on_group(kDescribe), kGroupDenied}, {on_topic(kDescribe), kTopicDenied}});
  kafka::OffsetDeleteRequest remove;
  remove.group_id = "g";
  remove.topics.push_back({"t", {{0}}});
  // Topic errors appear only if the group has no error. The interop tests cover both cases.
  walk.grant(on_topic(kRead), true);
  walk.check<API(OffsetDelete)>(remove, {{on_group(kDelete), kGroupDenied}});
  walk.grant(on_topic(kRead), false);
}

void walk_transactions(Walk& walk) {
  kafka::FindCoordinatorRequest find;
  find.key_type = 1;
  find.key = "x";
  find.coordinator_keys = {"x"};
  if (walk.served(kafka::EndTxnRequest::kApiKey)) {  // otherwise this error is always returned
    walk.check<API(FindCoordinator)>(find, {{on_transaction(kDescribe), kTransactionDenied}}, 1);
  }
  kafka::AddPartitionsToTxnRequest partitions;
  partitions.transactional_id = "x";
  partitions.topics.push_back({"t", {0}});
  walk.check<API(AddPartitionsToTxn)>(
      partitions, {{on_transaction(kWrite), kTransactionDenied}, {on_topic(kWrite), kTopicDenied}}, 0, 3);
  for (const bool verify_only : {false, true}) {
    kafka::AddPartitionsToTxnRequest from_broker;
    from_broker.transactions.push_back({"x", 1, 0, verify_only, partitions.topics});
    walk.check<API(AddPartitionsToTxn)>(from_broker, {{on_cluster(kClusterAction), kClusterDenied}}, 4);
  }
  kafka::AddOffsetsToTxnRequest offsets;
  offsets.transactional_id = "x";
  offsets.group_id = "g";
  walk.check<API(AddOffsetsToTxn)>(offsets,
                                   {{on_transaction(kWrite), kTransactionDenied}, {on_group(kRead), kGroupDenied}});
  kafka::EndTxnRequest end;
  end.transactional_id = "x";
  walk.check<API(EndTxn)>(end, {{on_transaction(kWrite), kTransactionDenied}});
  kafka::TxnOffsetCommitRequest commit;
  commit.transactional_id = "x";
  commit.group_id = "g";
  commit.topics.emplace_back().name = "t";
  commit.topics[0].partitions.emplace_back();
  walk.check<API(TxnOffsetCommit)>(
      commit,
      {{on_transaction(kWrite), kTransactionDenied}, {on_group(kRead), kGroupDenied}, {on_topic(kRead), kTopicDenied}});
  walk.check<API(DescribeTransactions)>({{"x"}}, {{on_transaction(kDescribe), kTransactionDenied}});
  kafka::WriteTxnMarkersRequest markers;
  markers.markers.emplace_back().topics.push_back({"t", {0}});
  walk.check<API(WriteTxnMarkers)>(markers, {{on_cluster(kClusterAction), kClusterDenied}});
  walk.check<API(WriteTxnMarkers)>(markers, {{on_cluster(kAlter), kClusterDenied}});  // KIP-1037
  kafka::BatchBuilder batch({.producer_id = 1, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  batch.append(1, std::nullopt, as_bytes("v"));
  kafka::ProduceRequest produce;
  produce.transactional_id = "x";
  produce.acks = 1;
  produce.topic_data.push_back({"t", {{0, batch.finish()}}});
  walk.check<API(Produce)>(produce, {{on_transaction(kWrite), kTransactionDenied}, {on_topic(kWrite), kTopicDenied}},
                           3);
}

void walk_topics(Walk& walk) {
  kafka::MetadataRequest metadata;
  metadata.allow_auto_topic_creation = false;
  metadata.topics->emplace_back().name = "t";
  walk.check<API(Metadata)>(metadata, {{on_topic(kDescribe), kTopicDenied}});
  metadata.allow_auto_topic_creation = true;
  const auto missing = [&](int16_t version) {
    metadata.topics->at(0).name = "made-" + std::to_string(version);
    return metadata;
  };
  walk.check_each<API(Metadata)>(std::function<kafka::MetadataRequest(int16_t)>(missing),
                                 {{on_topic(kDescribe, "*"), kTopicDenied}, {on_cluster(kCreate), kTopicDenied}}, 4);
  kafka::CreateTopicsRequest create;
  create.validate_only = true;
  create.topics.push_back({"new", 1, 1, {}, {}});
  walk.check<API(CreateTopics)>(create, {{on_topic(kCreate, "new"), kTopicDenied}}, 1);
  walk.check_each<API(DeleteTopics)>(std::function([](int16_t version) {
                                       kafka::DeleteTopicsRequest request;
                                       request.topic_names = {"gone"};
                                       if (version >= 6) request.topics.emplace_back().name = "gone";
                                       return request;
                                     }),
                                     {{on_topic(kDelete, "gone"), kTopicDenied}});
  kafka::CreatePartitionsRequest grow;
  grow.topics.push_back({"t", 1, std::nullopt});
  walk.check<API(CreatePartitions)>(grow, {{on_topic(kAlter), kTopicDenied}});

  kafka::DescribeConfigsRequest describe;
  describe.resources.push_back({2, "t", std::nullopt});
  walk.check<API(DescribeConfigs)>(describe, {{on_topic(kDescribeConfigs), kTopicDenied}});
  describe.resources[0] = {4, "7", std::nullopt};
  walk.check<API(DescribeConfigs)>(describe, {{on_cluster(kDescribeConfigs), kClusterDenied}});
  kafka::AlterConfigsRequest alter;
  alter.resources.push_back({2, "t", {}});
  walk.check<API(AlterConfigs)>(alter, {{on_topic(kAlterConfigs), kTopicDenied}});
  kafka::IncrementalAlterConfigsRequest change;
  change.resources.push_back({8, "7", {}});
  walk.check<API(IncrementalAlterConfigs)>(change, {{on_cluster(kAlterConfigs), kClusterDenied}});
}

void walk_cluster(Walk& walk) {
  const RequiredAcls action = {{on_cluster(kClusterAction), kClusterDenied}};
  const RequiredAcls alter = {{on_cluster(kAlter), kClusterDenied}};
  const RequiredAcls describe = {{on_cluster(kDescribe), kClusterDenied}};
  walk.check<API(LeaderAndIsr)>({}, action);
  walk.check<API(StopReplica)>({}, action);
  walk.check<API(UpdateMetadata)>({}, action);
  walk.check<API(ControlledShutdown)>({99, -1}, action);
  walk.check<API(AlterPartition)>({99, -1, {}}, action);
  walk.check<API(AllocateProducerIds)>({99, -1}, action);
  walk.check<API(Envelope)>({}, action);

  kafka::DescribeAclsRequest acls;
  acls.resource_type_filter = acls.operation = acls.permission_type = 1;
  walk.check<API(DescribeAcls)>(acls, describe);
  kafka::CreateAclsRequest create;
  create.creations.push_back({2, "other", 3, "User:a", "*", 3, 3});
  walk.check<API(CreateAcls)>(create, alter);
  kafka::DeleteAclsRequest remove;
  remove.filters.push_back({2, "other", 3, std::nullopt, std::nullopt, 1, 1});
  walk.check<API(DeleteAcls)>(remove, alter);
  walk.check<API(DescribeUserScramCredentials)>({}, describe);
  kafka::AlterUserScramCredentialsRequest scram;
  scram.deletions.push_back({"nobody", 1});
  walk.check<API(AlterUserScramCredentials)>(scram, alter);
  walk.check<API(DescribeClientQuotas)>({}, {{on_cluster(kDescribeConfigs), kClusterDenied}});
  kafka::AlterClientQuotasRequest quotas;
  quotas.entries.push_back({{{"user", "a"}}, {}});
  walk.check<API(AlterClientQuotas)>(quotas, {{on_cluster(kAlterConfigs), kClusterDenied}});

  walk.check<API(DescribeLogDirs)>({}, describe, 3);  // older versions have no error code
  kafka::AlterReplicaLogDirsRequest dirs;
  dirs.dirs.push_back({"/data", {{"t", {0}}}});
  walk.check<API(AlterReplicaLogDirs)>(dirs, alter);
  kafka::ElectLeadersRequest elect;
  elect.topic_partitions->push_back({"t", {0}});
  elect.timeout_ms = 0;
  walk.check<API(ElectLeaders)>(elect, alter);
  walk.check<API(AlterPartitionReassignments)>({}, alter);
  walk.check<API(ListPartitionReassignments)>({}, describe);
  walk.check<API(UpdateFeatures)>({}, alter);
}

}  // namespace

TEST_CASE("every request requires the same ACLs as in Kafka, in every version") {
  Walk walk;
  walk_records(walk);
  walk_groups(walk);
  walk_transactions(walk);
  walk_topics(walk);
  walk_cluster(walk);
  // These APIs have no authorization error. They are open to all, filter their results, or check the token's owner.
  for (const auto key : {kafka::ApiKey::kApiVersions, kafka::ApiKey::kSaslHandshake, kafka::ApiKey::kSaslAuthenticate,
                         kafka::ApiKey::kListGroups, kafka::ApiKey::kListTransactions, kafka::ApiKey::kDescribeCluster,
                         kafka::ApiKey::kCreateDelegationToken, kafka::ApiKey::kRenewDelegationToken,
                         kafka::ApiKey::kExpireDelegationToken, kafka::ApiKey::kDescribeDelegationToken}) {
    walk.asked.insert(static_cast<int16_t>(key));
  }
  for (const ServedApi& range : served_apis()) {
    CHECK_MESSAGE(walk.asked.contains(range.api_key), kafka::api_name(range.api_key), " is not walked");
  }
}

TEST_CASE("Metadata lists only topics that the client may describe") {
  Walk walk;
  Node& node = walk.node;
  kafka::MetadataRequest all;
  all.topics.reset();
  all.include_topic_authorized_operations = true;
  const auto seen = [&] { return node.call<kafka::MetadataResponse>(all).topics; };
  CHECK(seen().empty());
  CHECK(node.call<kafka::MetadataResponse>(kafka::MetadataRequest{}, 0).topics.empty());  // all, in version 0
  walk.grant(on_topic(kRead), true);
  REQUIRE(seen().size() == 1);
  CHECK(seen()[0].topic_authorized_operations == ((1 << 3) | (1 << 8)));  // Read implies Describe

  kafka::MetadataRequest both;
  both.topics->emplace_back().name = "t";
  both.topics->emplace_back().name = "secret";
  const auto some = node.call<kafka::MetadataResponse>(both);
  REQUIRE(some.topics.size() == 2);
  CHECK(some.topics[0].error_code == ErrorCode::kNone);
  CHECK(some.topics[1].error_code == kTopicDenied);  // whether it exists or not
}

TEST_CASE("an unauthorized produce with acks=0 closes the connection") {
  Walk walk;
  kafka::ProduceRequest produce;
  produce.topic_data.push_back({"t", {{0, DataFixture::batch({"v"})}}});
  CHECK(walk.node.data.send(produce, 9)->closed);
}

namespace {
// Runs `event` between authorization and the handler, by hooking the log line of the first denial.
template <class Req, class Resp>
Resp send_with_race(DataFixture& data, const Req& request, std::function<void()> event) {
  static std::function<void()> due;
  due = std::move(event);
  log::set_sink([](const log::Line&) {
    if (due) std::exchange(due, nullptr)();
  });
  const auto outcome = data.send(request, served_max_version<Req>());
  log::set_sink(nullptr);
  REQUIRE_FALSE(static_cast<bool>(due));
  data.reactor.run();
  return DataFixture::decode<Resp>(*outcome, served_max_version<Req>());
}
}  // namespace

TEST_CASE("a topic created or deleted after authorization is not described, deleted or recreated without ACLs") {
  Walk walk;
  DataFixture& data = walk.node.data;
  const kafka::Uuid id{5, 6};
  const auto tell = [&](BrokerId leader) {
    MetadataUpdate update = data.cluster();
    update.topics.push_back({"secret", id, {{0, PartitionInfo{leader, 0, 0, 0, {7}, {7}, {}}}}});
    data.broker->apply_metadata(update);
    REQUIRE((data.broker->image()->topic(id) != nullptr) == (leader == 7));
  };
  kafka::MetadataRequest metadata;
  SUBCASE("described") {
    metadata.topics = {{id, std::nullopt}, {walk.topic_id, std::nullopt}};
    CHECK_FALSE(send_with_race<API(Metadata)>(data, metadata, [&] { tell(7); }).topics.at(0).name);
  }
  SUBCASE("deleted") {
    kafka::DeleteTopicsRequest request;
    request.topics = {{std::nullopt, id}, {std::nullopt, walk.topic_id}};
    const auto response = send_with_race<API(DeleteTopics)>(data, request, [&] { tell(7); });
    CHECK(response.responses.at(0).error_code == ErrorCode::kUnknownTopicId);
  }
  SUBCASE("recreated") {
    tell(7);
    walk.grant(on_topic(kDescribe, "secret"), true);
    metadata.allow_auto_topic_creation = true;
    metadata.topics = {{kafka::Uuid{}, "secret"}, {kafka::Uuid{}, "t"}};
    const auto response = send_with_race<API(Metadata)>(data, metadata, [&] { tell(kLeaderDuringDelete); });
    CHECK(response.topics.at(0).error_code == ErrorCode::kUnknownTopicOrPartition);
  }
}
