// Simulates a ZooKeeper ensemble from one seed: servers, clients and faults. After the faults are healed, a new write
// must reach every server within a time limit, all trees must be equal, and abandoned sessions must expire along with
// their ephemeral nodes.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "tests/sim/ensemble/client.h"
#include "tests/sim/ensemble/faults.h"
#include "tests/sim/ensemble/operator.h"

namespace kz::sim {

class EnsembleSim {
 public:
  EnsembleSim(uint64_t seed, EnsembleScenario scenario);
  ~EnsembleSim();
  // Runs the simulation. Returns the first invariant violation, or nullopt.
  std::optional<std::string> run();
  // Sets the trace callback. With `logs`, the trace includes the servers' log lines.
  void on_trace(std::function<void(const std::string&)> line, bool logs = false);

  size_t committed() const { return order_.size(); }
  size_t elections() const { return order_.elections(); }
  size_t acknowledged() const { return total(&SimClient::acknowledged); }
  size_t reads() const { return total(&SimClient::reads); }
  size_t sessions() const { return total(&SimClient::sessions); }
  size_t events() const { return total(&SimClient::events); }
  size_t reconfigurations() const { return operator_.changes(); }

 private:
  size_t total(size_t (SimClient::*count)() const) const;
  bool run_until(TimePoint end, const std::function<bool()>& done);  // returns false on timeout
  // Restarts servers that have exited on a disk error, as a process supervisor would.
  void supervise();
  bool has_converged(const SimServer& server) const;  // up to date, or legitimately unable to serve
  bool may_be_closing(SessionId session) const;
  void check_end();

  EnsembleScenario scenario_;
  World world_;
  Network network_;
  CommittedHistory order_;
  SimServers servers_;
  std::vector<std::unique_ptr<SimClient>> clients_;
  Operator operator_;
  std::unique_ptr<Faults> faults_;
};

}  // namespace kz::sim
