// A consumer group member on its own host. In each generation, the group leader picks one member to commit increasing
// offsets. After joining a generation, every member first fetches and checks the committed offset.
// Owned by ClusterSim; single-threaded.
#pragma once
#include <string>

#include "tests/sim/cluster/committed.h"
#include "tests/sim/cluster/group_offsets.h"
#include "tests/sim/cluster/protocol_client.h"

namespace kz::sim {

class SimGroupMember final : public SimProtocolClient {
 public:
  SimGroupMember(World& world, Network& network, Committed& committed, GroupOffsets& offsets,
                 const ClusterScenario& scenario, Party party, std::string group);

 private:
  Task<> work() override;
  // Each of these sends a request to the coordinator. They return false if the member must rejoin.
  Task<bool> join();
  Task<bool> sync(bool leads, std::string turn);
  Task<bool> fetch_committed_offset();
  Task<bool> commit();
  Task<bool> heartbeat();
  bool handle_error_code(kafka::ErrorCode code);
  // A separate connection to the coordinator, as in Kafka's consumer: JoinGroup blocks until all members have joined.
  BrokerId coordinator() const { return client::coordinator_of(coordinator_); }

  World& world_;
  Committed& committed_;
  GroupOffsets& offsets_;
  const std::string group_;
  BrokerId coordinator_ = client::kNoNode;
  std::string member_id_;
  int32_t generation_ = -1;
  int64_t joins_ = 0;
  bool is_committer_ = false;
  Offset offset_ = -1;  // the last committed offset that this member has seen
};

}  // namespace kz::sim
