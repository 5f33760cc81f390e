// Reconfigures the running ensemble: removes servers and adds them back as voters or observers.
// Owned by EnsembleSim; single-threaded.
#pragma once
#include <memory>

#include "core/zk/protocol/proto.h"
#include "tests/sim/ensemble/client_link.h"
#include "tests/sim/ensemble/committed_history.h"
#include "tests/sim/ensemble/scenario.h"

namespace kz::sim {

class Operator {
 public:
  Operator(World& world, Network& network, CommittedHistory& order, const EnsembleScenario& scenario);
  void start();
  void stop();
  size_t changes() const { return changes_; }  // acknowledged reconfigurations

 private:
  static constexpr Party kParty = kFirstClient - 1;
  void connect();
  void on_frame(const Slice& frame);
  void change();
  void again(Duration delay);

  World& world_;
  Network& network_;
  CommittedHistory& order_;
  const EnsembleScenario& scenario_;
  std::unique_ptr<ClientLink> link_;
  bool open_ = false;
  bool stopped_ = false;
  SessionId session_ = 0;
  uint64_t attempt_ = 0;
  size_t changes_ = 0;
};

}  // namespace kz::sim
