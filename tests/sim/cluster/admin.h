// An administrator who changes kTopic while faults are injected, and who gives up on brokers afterward.
// Owned by ClusterSim; single-threaded.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/committed.h"
#include "tests/sim/cluster/protocol_client.h"

namespace kz::sim {

class SimAdmin : public SimProtocolClient {
 public:
  SimAdmin(World& world, Network& network, Committed& committed, const ClusterScenario& scenario, Party party);
  // Starts or ends the scenario's random operations.
  void set_active(bool active) { active_ = active; }
  // These send one request soon, and do not repeat it.
  void elect_uncleanly(const TopicPartition& tp);
  void assign(int32_t partition, std::vector<BrokerId> replicas);
  void configure_topic(std::string name, std::string value);
  void configure_brokers(std::string name, int64_t value);  // one request for each
  bool busy() const { return busy_ || !requested_.empty(); }
  size_t operations() const { return operations_; }  // that got a response

  // Called just before a random operation is sent.
  std::function<void()> on_operation;

 private:
  Task<> work() override;
  Task<> perform(AdminOperation operation);
  template <class Resp, class Req>
  Task<> submit(BrokerId node, Req request, std::string what);
  Task<> reassign_randomly(int32_t partition);
  Task<> reassign(int32_t partition, std::optional<std::vector<BrokerId>> target);  // nullopt cancels
  Task<> alter_config(int8_t resource_type, std::string resource, std::string name, std::string value);
  Task<> change_setting();
  Task<> delete_records(int32_t partition);
  Task<> elect(TopicPartition tp, bool unclean);
  BrokerId controller() const { return client_->cluster().controller; }

  World& world_;
  Committed& committed_;
  std::vector<std::function<Task<>()>> requested_;
  bool active_ = false, busy_ = false;
  size_t operations_ = 0;
};

}  // namespace kz::sim
