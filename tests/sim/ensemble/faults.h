// Injects faults into a simulated ensemble. Each fault ends after a random time or at heal().
// Owned by EnsembleSim; single-threaded.
#pragma once
#include <map>
#include <memory>
#include <vector>

#include "tests/sim/ensemble/server.h"

namespace kz::sim {

using SimServers = std::map<ServerId, std::unique_ptr<SimServer>>;

class Faults {
 public:
  Faults(World& world, Network& network, SimServers& servers, const EnsembleScenario& scenario);
  // Injects faults at the scenario's rate, from `begin` until heal().
  void start(Duration begin);
  // Ends all faults, often after one last power failure.
  void heal();
  void boot_later(ServerId id, Duration delay);

 private:
  struct Fault {
    int weight;
    void (Faults::*inject)(SimServer&);
  };
  static const std::vector<Fault> kFaults;

  void inject();
  void rack_without_power(SimServer&);
  void crash(SimServer& server);
  void restart(SimServer& server);
  void pause(SimServer& server);
  void partition(SimServer&);
  void break_connection(SimServer&);
  void disk_error(SimServer& server);
  void disk_full(SimServer& server);
  void disk_dead(SimServer& server);
  void power_cut_in_write(SimServer& server);
  void leader_without_power(SimServer&);
  // May isolate a new leader from most of its peers and power it off before it serves.
  void crash_new_leader(ServerId leader);
  void repair_disk_later(SimServer& server);

  World& world_;
  Network& network_;
  SimServers& servers_;
  const EnsembleScenario& scenario_;
  bool over_ = false;
};

}  // namespace kz::sim
