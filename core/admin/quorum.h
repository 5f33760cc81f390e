// Admin operations on the controller quorum of a KRaft cluster: describe it (KIP-836) and change its voters (KIP-853).
// On a cluster in ZooKeeper mode, they fail with kUnsupportedApi.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/kafka/endpoint.h"

namespace kz::admin {

// A replica of the metadata log.
struct QuorumReplica {
  BrokerId id = -1;
  const char* status = "";  // "Leader", "Follower" or "Observer"
  int64_t log_end_offset = 0;
  int64_t lag = 0;  // offsets behind the leader
  // In milliseconds since the epoch, by the leader's clock; -1 if unknown.
  int64_t last_fetch_timestamp = -1;
  int64_t last_caught_up_timestamp = -1;
  // Zero and empty before Kafka 3.9.
  kafka::Uuid directory_id{};
  std::vector<std::string> endpoints{};  // such as "CONTROLLER://host:9093"
};

struct QuorumDescription {
  BrokerId leader = -1;
  int32_t leader_epoch = 0;
  int64_t high_watermark = 0;
  // The lag of the voter with the lowest log end offset, in offsets and in time. The time is -1 if unknown.
  int64_t max_follower_lag = 0;
  int64_t max_follower_lag_ms = 0;
  std::vector<BrokerId> voters{};
  std::vector<BrokerId> observers{};
  std::vector<QuorumReplica> replicas{};  // the leader, then the other voters, then the observers
};
// Fails with kIllegalState if the quorum has no leader.
Task<AdminResult<QuorumDescription>> describe_quorum(Client& client);

struct VoterChange {
  std::string cluster_id;  // from describe_cluster(); the leader rejects a request for another cluster
  BrokerId id = -1;
  kafka::Uuid directory_id;                  // directory.id in the voter's meta.properties
  std::vector<kafka::Endpoint> endpoints{};  // the controller listeners; only used by add_voter()
};
Task<AdminResult<void>> add_voter(Client& client, VoterChange voter);
Task<AdminResult<void>> remove_voter(Client& client, VoterChange voter);

// Removes a controller's registration from the cluster metadata. Requires Kafka 4.4.
Task<AdminResult<void>> unregister_controller(Client& client, BrokerId id);

}  // namespace kz::admin
