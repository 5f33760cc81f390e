// Admin operations on individual brokers: their endpoints, their API versions and their registration.
#pragma once
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/client/cluster.h"

namespace kz::admin {

// ---- Endpoints ----

struct NodeEndpoint {
  BrokerId id = -1;
  std::string host;
  int32_t port = 0;
  std::optional<std::string> rack;
  bool fenced = false;
};
struct ListEndpointsOptions {
  bool include_fenced = false;  // requires Kafka 4.0
};
// Returns the brokers, sorted by id. For a client of KRaft controllers, returns the controllers.
Task<AdminResult<std::vector<NodeEndpoint>>> list_endpoints(Client& client, ListEndpointsOptions options);

// Removes a decommissioned broker's registration from a KRaft cluster. Fails with kUnsupportedApi in ZooKeeper mode.
Task<AdminResult<void>> unregister_broker(Client& client, BrokerId id);

// ---- API versions ----

struct SupportedApi {
  int16_t key = 0;
  int16_t min_version = 0;
  int16_t max_version = 0;
};
struct BrokerApis {
  client::ClusterNode node;
  AdminResult<std::vector<SupportedApi>> apis;
};
// Queries all brokers concurrently. Fails as a whole only if the broker list cannot be fetched.
Task<AdminResult<std::vector<BrokerApis>>> describe_api_versions(Client& client);

}  // namespace kz::admin
