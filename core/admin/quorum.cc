#include "core/admin/quorum.h"

#include <algorithm>
#include <utility>

#include "core/kafka/kraft/describe_quorum.h"
#include "core/kafka/kraft/raft_voters.h"
#include "core/kafka/kraft/unregister_controller.h"
#include "core/text/host_port.h"

namespace kz::admin {
namespace {

using kafka::ErrorCode;

AdminResult<QuorumDescription> read_quorum(const kafka::DescribeQuorumResponse& response) {
  using Replica = kafka::DescribeQuorumResponse::ReplicaState;
  if (response.error_code != ErrorCode::kNone) return std::unexpected(AdminError::of(response.error_code));
  if (response.topics.empty() || response.topics[0].partitions.empty()) {
    return std::unexpected(AdminError::of(ErrorCode::kUnknownServerError));
  }
  const auto& partition = response.topics[0].partitions[0];
  if (partition.error_code != ErrorCode::kNone) return std::unexpected(AdminError::of(partition.error_code));
  const auto leader = std::ranges::find(partition.current_voters, partition.leader_id, &Replica::replica_id);
  if (leader == partition.current_voters.end()) {
    return std::unexpected(AdminError::illegal_state("The controller quorum has no leader."));
  }

  QuorumDescription out{partition.leader_id, partition.leader_epoch, partition.high_watermark};
  const auto slowest = std::ranges::min_element(partition.current_voters, {}, &Replica::log_end_offset);
  out.max_follower_lag = leader->log_end_offset - slowest->log_end_offset;
  if (slowest != leader) {
    const bool has_times = leader->last_caught_up_timestamp >= 0 && slowest->last_caught_up_timestamp >= 0;
    out.max_follower_lag_ms = has_times ? leader->last_caught_up_timestamp - slowest->last_caught_up_timestamp : -1;
  }
  const auto add = [&](const Replica& r, const char* status) {
    out.replicas.push_back({r.replica_id, status, r.log_end_offset, leader->log_end_offset - r.log_end_offset,
                            r.last_fetch_timestamp, r.last_caught_up_timestamp, r.replica_directory_id});

    const auto node = std::ranges::find(response.nodes, r.replica_id, &kafka::DescribeQuorumResponse::Node::node_id);
    if (node == response.nodes.end()) return;
    for (const auto& listener : node->listeners) {
      out.replicas.back().endpoints.push_back(listener.name + "://" +
                                              host_port_text(listener.host, static_cast<uint16_t>(listener.port)));
    }
  };
  add(*leader, "Leader");
  for (const Replica& r : partition.current_voters) {
    out.voters.push_back(r.replica_id);
    if (r.replica_id != partition.leader_id) add(r, "Follower");
  }
  for (const Replica& r : partition.observers) {
    out.observers.push_back(r.replica_id);
    add(r, "Observer");
  }
  return out;
}

template <class Response, class Request>
Task<AdminResult<void>> send_quorum_change(Client& client, const char* name, Request request) {
  KZ_CO_TRY(const auto response, co_await client.send<Response>(name, Route::any(), 0, std::move(request)));
  if (response.body.error_code != ErrorCode::kNone) co_return error_of(response.body);
  co_return AdminResult<void>();
}

}  // namespace

Task<AdminResult<QuorumDescription>> describe_quorum(Client& client) {
  kafka::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = "__cluster_metadata";
  topic.partitions.emplace_back().partition_index = 0;
  KZ_CO_TRY(const auto response, co_await client.send<kafka::DescribeQuorumResponse>(
                                     "describeMetadataQuorum", Route::any(), 0, std::move(request)));
  co_return read_quorum(response.body);
}

Task<AdminResult<void>> add_voter(Client& client, VoterChange voter) {
  kafka::AddRaftVoterRequest request{
      .cluster_id = voter.cluster_id, .voter_id = voter.id, .voter_directory_id = voter.directory_id};
  for (const auto& e : voter.endpoints) request.listeners.push_back({e.listener, e.host, static_cast<int16_t>(e.port)});
  return send_quorum_change<kafka::AddRaftVoterResponse>(client, "addRaftVoter", std::move(request));
}

Task<AdminResult<void>> remove_voter(Client& client, VoterChange voter) {
  kafka::RemoveRaftVoterRequest request{
      .cluster_id = voter.cluster_id, .voter_id = voter.id, .voter_directory_id = voter.directory_id};
  return send_quorum_change<kafka::RemoveRaftVoterResponse>(client, "removeRaftVoter", std::move(request));
}

Task<AdminResult<void>> unregister_controller(Client& client, BrokerId id) {
  return send_quorum_change<kafka::UnregisterControllerResponse>(client, "unregisterController",
                                                                 kafka::UnregisterControllerRequest{id});
}

}  // namespace kz::admin
