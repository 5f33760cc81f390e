// A client that makes the changes which must never go backward: an ACL, a topic's setting, and a block of producer ids.
// It also creates the znodes of another cluster. It does one job at a time.
// Owned by ClusterSim; single-threaded.
#pragma once
#include <functional>
#include <set>

#include "tests/sim/cluster/committed.h"
#include "tests/sim/cluster/protocol_client.h"

namespace kz::sim {

class SimMetadataWriter : public SimProtocolClient {
 public:
  SimMetadataWriter(World& world, Network& network, Committed& committed, const ClusterScenario& scenario, Party party);

  // Each of these begins a job, which ends at its first error.
  void add_acl(BrokerId via);
  void raise_retention(BrokerId via);
  // Requests more ids than a block has, and reports a violation if one has been issued before.
  void use_up_producer_ids(BrokerId via);
  void found_other_cluster();  // in an empty ZooKeeper
  bool busy() const { return job_ != nullptr; }

 private:
  Task<> work() override;
  template <class Resp, class Req>
  Task<> send_once(BrokerId via, Req request);
  Task<> request_producer_ids(BrokerId via);
  Task<> create_other_cluster();

  Committed& committed_;
  std::function<Task<>()> job_;
  int64_t changes_ = 0;
  std::set<int64_t> producer_ids_;
};

}  // namespace kz::sim
