#include "core/admin/brokers.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/admin/cluster.h"
#include "core/kafka/kraft/unregister_broker.h"
#include "core/kafka/message/api_versions.h"
#include "core/kafka/message/describe_cluster.h"

namespace kz::admin {
namespace {

using kafka::ErrorCode;

}  // namespace

Task<AdminResult<std::vector<NodeEndpoint>>> list_endpoints(Client& client, ListEndpointsOptions options) {
  std::vector<NodeEndpoint> out;
  if (options.include_fenced) {
    kafka::DescribeClusterRequest request;
    request.include_fenced_brokers = true;
    KZ_CO_TRY(const auto response,
              co_await client.send<kafka::DescribeClusterResponse>("listNodes", Route::any(), 2, request));
    if (response.body.error_code != ErrorCode::kNone) co_return error_of(response.body);
    for (const auto& b : response.body.brokers) out.push_back({b.broker_id, b.host, b.port, b.rack, b.is_fenced});
  } else {
    KZ_CO_TRY(const auto cluster, co_await describe_cluster(client));
    for (const auto& node : cluster.nodes) out.push_back({node.id, node.host, node.port, node.rack, false});
  }
  std::ranges::sort(out, {}, &NodeEndpoint::id);
  co_return std::move(out);
}

Task<AdminResult<void>> unregister_broker(Client& client, BrokerId id) {
  kafka::UnregisterBrokerRequest request{id};
  KZ_CO_TRY(const auto response,
            co_await client.send<kafka::UnregisterBrokerResponse>("unregisterBroker", Route::any(), 0, request));
  if (response.body.error_code != ErrorCode::kNone) co_return std::unexpected(AdminError::of(response.body.error_code));
  co_return AdminResult<void>();
}

Task<AdminResult<std::vector<BrokerApis>>> describe_api_versions(Client& client) {
  KZ_CO_TRY(const auto cluster, co_await describe_cluster(client));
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

}  // namespace kz::admin
