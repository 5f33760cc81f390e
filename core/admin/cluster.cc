#include "core/admin/cluster.h"

#include <boost/json.hpp>
#include <utility>

#include "core/kafka/message/metadata.h"

namespace kz::admin {

std::vector<BrokerId> ClusterDescription::broker_ids() const {
  std::vector<BrokerId> ids;
  for (const client::ClusterNode& node : nodes) ids.push_back(node.id);
  return ids;
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ClusterDescription& cluster) {
  json = boost::json::object{{"cluster_id", cluster.id},
                             {"controller", cluster.controller},
                             {"brokers", boost::json::value_from(cluster.broker_ids())}};
}

Task<AdminResult<ClusterDescription>> describe_cluster(Client& client) {
  // Metadata has the same information as DescribeCluster, which Kafka 2.7 lacks.
  Future<AdminResult<TypedResponse<kafka::MetadataResponse>>> pending;
  client.calls().fetch_nodes("listNodes", pending.callback());
  KZ_CO_TRY(const auto response, co_await pending);
  ClusterDescription out{response.body.cluster_id.value_or(""), response.body.controller_id, {}};
  for (const auto& b : response.body.brokers) {
    out.nodes.push_back({b.node_id, b.host, static_cast<uint16_t>(b.port), b.rack});
  }
  co_return std::move(out);
}

Task<AdminResult<ClusterDescription>> find_cluster(Client& client) {
  Future<AdminResult<TypedResponse<kafka::MetadataResponse>>> pending;
  client.calls().find_informed_broker(pending.callback());
  KZ_CO_TRY(auto best, co_await pending);
  if (best.body.controller_id >= 0 && best.body.brokers.size() > 1) {
    kafka::MetadataRequest request;
    auto direct =
        co_await client.send<kafka::MetadataResponse>("listNodes", Route::controller(), 1, std::move(request));
    if (direct && !direct->body.brokers.empty()) {
      best = std::move(*direct);
      client.calls().client().adopt(best.body);
      client.calls().prefer(best.broker);
    }
  }
  const client::Cluster cluster = client::cluster_from(std::move(best.body));
  ClusterDescription out{cluster.id, cluster.controller, {}};
  for (const auto& [id, node] : cluster.nodes) out.nodes.push_back(node);
  co_return std::move(out);
}

}  // namespace kz::admin
