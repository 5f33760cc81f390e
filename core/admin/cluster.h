// Admin operations on the cluster as a whole: its id, controller and brokers.
#pragma once
#include <boost/json/value_from.hpp>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/client/cluster.h"

namespace kz::admin {

struct ClusterDescription {
  std::string id;            // empty if the broker reports none
  BrokerId controller = -1;  // -1 if there is none
  std::vector<client::ClusterNode> nodes;

  std::vector<BrokerId> broker_ids() const;
};
// {"cluster_id", "controller", "brokers": [id, ...]}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ClusterDescription& cluster);

// Describes the cluster as any one broker sees it. For a client of KRaft controllers, the nodes are the controllers.
Task<AdminResult<ClusterDescription>> describe_cluster(Client& client);

// Describes the cluster as the controller sees it, or else as the best-informed bootstrap server does. Later
// Route::any() requests go to the same broker, so that they avoid brokers that are cut off from the controller.
Task<AdminResult<ClusterDescription>> find_cluster(Client& client);

}  // namespace kz::admin
