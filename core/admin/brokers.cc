#include "core/admin/brokers.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <utility>

#include "core/admin/cluster.h"
#include "core/kafka/api.h"
#include "core/kafka/kraft/unregister_broker.h"
#include "core/kafka/message/api_versions.h"
#include "core/kafka/message/describe_cluster.h"

namespace kz::admin {
namespace {

using kafka::ErrorCode;

constexpr ClientApi kClientApis34[] = {
#define X(key, name, max34, max27, flexible, inter) {key, #name, max34, false},
    KZ_KAFKA_API_TABLE(X)
#undef X
    // The KRaft APIs, which that table lacks. Source: the schemas @ 3.4.0.
    {52, "Vote", 0, true},
    {53, "BeginQuorumEpoch", 0, true},
    {54, "EndQuorumEpoch", 0, true},
    {55, "DescribeQuorum", 1, true},
    {59, "FetchSnapshot", 0, true},
    {62, "BrokerRegistration", 1, true},
    {63, "BrokerHeartbeat", 0, true},
    {64, "UnregisterBroker", 0, true},
};

// The APIs that are new or have changed since 3.4.0. Source: ApiKeys.java and the schemas @ 3.9.1.
constexpr ClientApi kClientApiChanges39[] = {
    {0, "Produce", 11, false},
    {1, "Fetch", 17, false},
    {2, "ListOffsets", 9, false},
    {8, "OffsetCommit", 9, false},
    {9, "OffsetFetch", 9, false},
    {10, "FindCoordinator", 6, false},
    {16, "ListGroups", 5, false},
    {18, "ApiVersions", 4, false},
    {22, "InitProducerId", 5, false},
    {24, "AddPartitionsToTxn", 5, false},
    {25, "AddOffsetsToTxn", 4, false},
    {26, "EndTxn", 4, false},
    {28, "TxnOffsetCommit", 4, false},
    {52, "Vote", 1, true},
    {53, "BeginQuorumEpoch", 1, true},
    {54, "EndQuorumEpoch", 1, true},
    {55, "DescribeQuorum", 2, false},
    {56, "AlterPartition", 3, false},
    {59, "FetchSnapshot", 1, true},
    {60, "DescribeCluster", 1, false},
    {62, "BrokerRegistration", 4, true},
    {63, "BrokerHeartbeat", 1, true},
    {64, "UnregisterBroker", 0, false},
    {66, "ListTransactions", 1, false},
    {68, "ConsumerGroupHeartbeat", 0, false},
    {69, "ConsumerGroupDescribe", 0, false},
    {70, "ControllerRegistration", 0, true},
    {71, "GetTelemetrySubscriptions", 0, false},
    {72, "PushTelemetry", 0, false},
    {73, "AssignReplicasToDirs", 0, true},
    {74, "ListClientMetricsResources", 0, false},
    {75, "DescribeTopicPartitions", 0, false},
    {76, "ShareGroupHeartbeat", 0, false},
    {77, "ShareGroupDescribe", 0, false},
    {78, "ShareFetch", 0, false},
    {79, "ShareAcknowledge", 0, false},
    {80, "AddRaftVoter", 0, false},
    {81, "RemoveRaftVoter", 0, false},
    {82, "UpdateRaftVoter", 0, true},
    {83, "InitializeShareGroupState", 0, false},
    {84, "ReadShareGroupState", 0, false},
    {85, "WriteShareGroupState", 0, false},
    {86, "DeleteShareGroupState", 0, false},
    {87, "ReadShareGroupStateSummary", 0, false},
};

// Source: ApiKeys.java and the schemas @ 4.4.0.
constexpr ClientApi kClientApis44[] = {
    {0, "Produce", 13, false},
    {1, "Fetch", 18, false},
    {2, "ListOffsets", 11, false},
    {3, "Metadata", 13, false},
    {8, "OffsetCommit", 10, false},
    {9, "OffsetFetch", 10, false},
    {10, "FindCoordinator", 6, false},
    {11, "JoinGroup", 9, false},
    {12, "Heartbeat", 4, false},
    {13, "LeaveGroup", 5, false},
    {14, "SyncGroup", 5, false},
    {15, "DescribeGroups", 6, false},
    {16, "ListGroups", 5, false},
    {17, "SaslHandshake", 1, false},
    {18, "ApiVersions", 5, false},
    {19, "CreateTopics", 7, false},
    {20, "DeleteTopics", 6, false},
    {21, "DeleteRecords", 2, false},
    {22, "InitProducerId", 5, false},
    {23, "OffsetForLeaderEpoch", 4, false},
    {24, "AddPartitionsToTxn", 5, false},
    {25, "AddOffsetsToTxn", 4, false},
    {26, "EndTxn", 5, false},
    {27, "WriteTxnMarkers", 2, false},
    {28, "TxnOffsetCommit", 6, false},
    {29, "DescribeAcls", 3, false},
    {30, "CreateAcls", 3, false},
    {31, "DeleteAcls", 3, false},
    {32, "DescribeConfigs", 4, false},
    {33, "AlterConfigs", 2, false},
    {34, "AlterReplicaLogDirs", 2, false},
    {35, "DescribeLogDirs", 5, false},
    {36, "SaslAuthenticate", 2, false},
    {37, "CreatePartitions", 3, false},
    {38, "CreateDelegationToken", 3, false},
    {39, "RenewDelegationToken", 2, false},
    {40, "ExpireDelegationToken", 2, false},
    {41, "DescribeDelegationToken", 3, false},
    {42, "DeleteGroups", 3, false},
    {43, "ElectLeaders", 2, false},
    {44, "IncrementalAlterConfigs", 1, false},
    {45, "AlterPartitionReassignments", 1, false},
    {46, "ListPartitionReassignments", 0, false},
    {47, "OffsetDelete", 0, false},
    {48, "DescribeClientQuotas", 1, false},
    {49, "AlterClientQuotas", 1, false},
    {50, "DescribeUserScramCredentials", 0, false},
    {51, "AlterUserScramCredentials", 0, false},
    {52, "Vote", 2, true},
    {53, "BeginQuorumEpoch", 1, true},
    {54, "EndQuorumEpoch", 1, true},
    {55, "DescribeQuorum", 2, false},
    {56, "AlterPartition", 3, true},
    {57, "UpdateFeatures", 2, false},
    {58, "Envelope", 0, true},
    {59, "FetchSnapshot", 1, true},
    {60, "DescribeCluster", 2, false},
    {61, "DescribeProducers", 0, false},
    {62, "BrokerRegistration", 4, true},
    {63, "BrokerHeartbeat", 2, true},
    {64, "UnregisterBroker", 0, false},
    {65, "DescribeTransactions", 0, false},
    {66, "ListTransactions", 2, false},
    {67, "AllocateProducerIds", 0, true},
    {68, "ConsumerGroupHeartbeat", 1, false},
    {69, "ConsumerGroupDescribe", 1, false},
    {70, "ControllerRegistration", 0, true},
    {71, "GetTelemetrySubscriptions", 0, false},
    {72, "PushTelemetry", 0, false},
    {73, "AssignReplicasToDirs", 0, true},
    {74, "ListConfigResources", 1, false},
    {75, "DescribeTopicPartitions", 0, false},
    {76, "ShareGroupHeartbeat", 1, false},
    {77, "ShareGroupDescribe", 1, false},
    {78, "ShareFetch", 2, false},
    {79, "ShareAcknowledge", 2, false},
    {80, "AddRaftVoter", 1, false},
    {81, "RemoveRaftVoter", 0, false},
    {82, "UpdateRaftVoter", 0, true},
    {83, "InitializeShareGroupState", 0, false},
    {84, "ReadShareGroupState", 0, false},
    {85, "WriteShareGroupState", 1, false},
    {86, "DeleteShareGroupState", 0, false},
    {87, "ReadShareGroupStateSummary", 1, false},
    {88, "StreamsGroupHeartbeat", 1, false},
    {89, "StreamsGroupDescribe", 1, false},
    {90, "DescribeShareGroupOffsets", 1, false},
    {91, "AlterShareGroupOffsets", 0, false},
    {92, "DeleteShareGroupOffsets", 0, false},
    {93, "StreamsGroupTopologyDescriptionUpdate", 0, false},
    {94, "UnregisterController", 0, false},
};

}  // namespace

Task<AdminResult<std::vector<NodeEndpoint>>> list_endpoints(Client& client, ListEndpointsOptions options) {
  std::vector<NodeEndpoint> out;
  if (options.include_fenced) {
    kafka::DescribeClusterRequest request;
    request.include_fenced_brokers = true;
    KZ_ADMIN_TRY(const auto response,
                 client.send<kafka::DescribeClusterResponse>("listNodes", Route::any(), 2, request));
    if (response.body.error_code != ErrorCode::kNone) co_return error_of(response.body);
    for (const auto& b : response.body.brokers) out.push_back({b.broker_id, b.host, b.port, b.rack, b.is_fenced});
  } else {
    KZ_ADMIN_TRY(const auto cluster, describe_cluster(client));
    for (const auto& node : cluster.nodes) out.push_back({node.id, node.host, node.port, node.rack, false});
  }
  std::ranges::sort(out, {}, &NodeEndpoint::id);
  co_return std::move(out);
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const EndpointRow& row) {
  const NodeEndpoint& e = row.endpoint;
  json = boost::json::object{{"id", e.id},           {"host", e.host},
                             {"port", e.port},       {"rack", boost::json::value_from(e.rack)},
                             {"state", row.state()}, {"endpoint_type", row.type()}};
}

Task<AdminResult<void>> unregister_broker(Client& client, BrokerId id) {
  kafka::UnregisterBrokerRequest request{id};
  KZ_ADMIN_TRY(const auto response,
               client.send<kafka::UnregisterBrokerResponse>("unregisterBroker", Route::any(), 0, request));
  if (response.body.error_code != ErrorCode::kNone) co_return std::unexpected(AdminError::of(response.body.error_code));
  co_return AdminResult<void>();
}

std::span<const ClientApi> client_apis(ClientRelease release) {
  if (release == ClientRelease::k44) return kClientApis44;
  static const std::vector<ClientApi> apis34 = [] {
    std::vector<ClientApi> known(std::begin(kClientApis34), std::end(kClientApis34));
    std::erase_if(known, [](const ClientApi& api) { return api.max_version < 0; });
    return known;
  }();
  static const std::vector<ClientApi> apis39 = [] {
    std::vector<ClientApi> known(std::begin(kClientApiChanges39), std::end(kClientApiChanges39));
    for (const ClientApi& api : apis34) {
      if (std::ranges::count(kClientApiChanges39, api.key, &ClientApi::key) == 0) known.push_back(api);
    }
    return known;
  }();
  return release == ClientRelease::k39 ? apis39 : apis34;
}

const ClientApi* find_client_api(ClientRelease release, int16_t key) {
  const std::span<const ClientApi> apis = client_apis(release);
  const auto found = std::ranges::find(apis, key, &ClientApi::key);
  return found == apis.end() ? nullptr : &*found;
}

Task<AdminResult<std::vector<BrokerApis>>> describe_api_versions(Client& client) {
  KZ_ADMIN_TRY(const auto cluster, describe_cluster(client));
  std::map<BrokerId, kafka::ApiVersionsRequest> requests;
  for (const auto& node : cluster.nodes) {
    kafka::ApiVersionsRequest& request = requests[node.id];
    request.client_software_name = "kz";
    request.client_software_version = KZ_VERSION;
  }
  const auto responses = co_await client.send_each<kafka::ApiVersionsResponse>("apiVersions", 0, std::move(requests));
  std::vector<BrokerApis> out;
  for (const auto& node : cluster.nodes) {
    BrokerApis& broker = out.emplace_back();
    broker.node = node;
    const auto& response = responses.at(node.id);
    if (!response) {
      broker.apis = std::unexpected(response.error());
      continue;
    }
    for (const auto& api : response->body.api_keys) {
      broker.apis->push_back({api.api_key, api.min_version, api.max_version});
    }
  }
  co_return std::move(out);
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ApiVersionRow& row) {
  const ClientApi* named = find_client_api(ClientRelease::k44, row.api.key);
  if (named == nullptr) named = find_client_api(ClientRelease::k34, row.api.key);  // APIs that Kafka 4.0 removed
  json = boost::json::object{{"broker", row.broker},
                             {"api_key", row.api.key},
                             {"api", named != nullptr ? boost::json::value(named->name) : boost::json::value()},
                             {"min_version", row.api.min_version},
                             {"max_version", row.api.max_version},
                             {"error", nullptr}};
}

}  // namespace kz::admin
