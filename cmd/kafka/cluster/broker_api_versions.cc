#include "cmd/kafka/cluster/broker_api_versions.h"

#include <algorithm>
#include <map>
#include <span>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/common/tool.h"
#include "cmd/process/logging.h"
#include "core/admin/cluster.h"
#include "core/kafka/api.h"

namespace kz::cmd {
namespace {

using kafka::ApiVersionsRequest;
using kafka::ApiVersionsResponse;

constexpr Option kBrokerApiVersionsOptions[] = {kBootstrapServerOption, kCommandConfigOption, kOutputOption};

constexpr KnownApi kKnownApis[] = {
#define X(key, name, max34, max27, flexible, inter) {key, #name, max34, false},
    KZ_KAFKA_API_TABLE(X)
#undef X
    // Their messages are not ours. Source: the schemas @ 3.4.0.
    {52, "Vote", 0, true},
    {53, "BeginQuorumEpoch", 0, true},
    {54, "EndQuorumEpoch", 0, true},
    {55, "DescribeQuorum", 1, true},
    {59, "FetchSnapshot", 0, true},
    {62, "BrokerRegistration", 1, true},
    {63, "BrokerHeartbeat", 0, true},
    {64, "UnregisterBroker", 0, true},
};

// What a client of 4.4.0 knows. Source: ApiKeys.java and the schemas @ 4.4.0.
constexpr KnownApi kNewerApis[] = {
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

const KnownApi* find_api(std::span<const KnownApi> known, int16_t key) {
  const auto found = std::ranges::find(known, key, &KnownApi::key);
  return found == known.end() ? nullptr : &*found;
}

std::string range_text(int16_t min, int16_t max) {
  return min == max ? std::to_string(min) : std::to_string(min) + " to " + std::to_string(max);
}

std::string api_text(const ApiVersionsResponse::ApiVersion& api, const KnownApi* known) {
  std::string out = known != nullptr ? known->name : "UNKNOWN";
  out += "(" + std::to_string(api.api_key) + "): " + range_text(api.min_version, api.max_version);
  if (known == nullptr) return out;
  if (known->max_version < api.min_version) return out + " [unusable: node too new]";
  if (api.max_version < 0) return out + " [unusable: node too old]";
  return out + " [usable: " + std::to_string(std::min(known->max_version, api.max_version)) + "]";
}

}  // namespace

std::expected<int, ToolError> show_api_versions(Tool& tool, ClientRelease release) {
  const auto cluster = tool.session.run(admin::describe_cluster);
  if (!cluster) return std::unexpected(cluster.error());
  std::map<BrokerId, ApiVersionsRequest> requests;
  for (const auto& node : cluster->nodes) {
    requests[node.id] = {.client_software_name = "kz", .client_software_version = KZ_VERSION};
  }
  const auto answers =
      tool.session.ask_each<ApiVersionsRequest, ApiVersionsResponse>("apiVersions", 0, std::move(requests));
  static constexpr Column kColumns[] = {{"broker"}, {"api_key"}, {"api"}, {"min_version"}, {"max_version"}, {"error"}};
  Rows rows(tool.format, kColumns);
  const boost::json::value none;
  bool failed = false;
  for (const auto& node : cluster->nodes) {
    const auto& answer = answers.at(node.id);
    const std::string error = answer ? "" : ToolError(answer.error()).to_string();
    failed = failed || !answer;
    if (tool.format == Format::kClassic) {
      std::string name = node.text();
      if (release == ClientRelease::k44) name.insert(name.size() - 1, " isFenced: false");
      tool.out.line(name + " -> " + (answer ? api_versions_text(answer->body.api_keys, release) : "ERROR: " + error));
      continue;
    }
    if (!answer) {
      rows.add(node.id, none, none, none, none, error);
      continue;
    }
    for (const auto& api : answer->body.api_keys) {
      const KnownApi* known = find_api(kNewerApis, api.api_key);
      if (known == nullptr) known = find_api(kKnownApis, api.api_key);  // those that 4.0 has given up
      rows.add(node.id, api.api_key, known != nullptr ? boost::json::value(known->name) : none, api.min_version,
               api.max_version, none);
    }
  }
  if (tool.format != Format::kClassic) rows.print(tool.out);
  return failed && tool.strict() ? 1 : 0;
}

namespace {

int run_broker_api_versions(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty() && !invocation.by_own_name()) {
    return usage_and_die(invocation, "This tool helps to retrieve broker version information.");
  }
  if (auto missing = missing_argument(parsed, {"bootstrap-server"}); !missing.empty()) {
    return usage_and_die(invocation, missing);
  }
  return run_tool(
      invocation, parsed, parsed.get("bootstrap-server"),
      [](Tool& tool) { return show_api_versions(tool, ClientRelease::k34); }, print_uncaught);
}

}  // namespace

std::string api_versions_text(const std::vector<ApiVersionsResponse::ApiVersion>& apis, ClientRelease release) {
  const std::span<const KnownApi> known =
      release == ClientRelease::k44 ? std::span<const KnownApi>(kNewerApis) : std::span<const KnownApi>(kKnownApis);
  std::map<int16_t, std::string> lines;
  for (const auto& api : apis) lines[api.api_key] = api_text(api, find_api(known, api.api_key));
  for (const KnownApi& api : known) {
    if (!api.kraft) lines.emplace(api.key, std::string(api.name) + "(" + std::to_string(api.key) + "): UNSUPPORTED");
  }
  std::string out = "(";
  for (const auto& [key, line] : lines) out += (out.size() == 1 ? "\n\t" : ",\n\t") + line;
  return out + "\n)";
}

const Command kBrokerApiVersionsCommand{
    .name = "broker-api-versions",
    .aliases = {"kafka-broker-api-versions", "kafka-broker-api-versions.sh", "kafka.admin.BrokerApiVersionsCommand",
                "org.apache.kafka.tools.BrokerApiVersionsCommand"},
    .summary = "Show the API versions that brokers support",
    .synopsis = "--bootstrap-server HOSTS",
    .description =
        "Prints for each broker the versions of each request that it takes and the newest that Kafka 3.4's "
        "clients can use, as Apache's kafka-broker-api-versions.sh does.",
    .options = kBrokerApiVersionsOptions,
    .grammar = Grammar::kJoptUncaught,
    .run = run_broker_api_versions,
    .examples = "kz broker-api-versions\n"};

}  // namespace kz::cmd
