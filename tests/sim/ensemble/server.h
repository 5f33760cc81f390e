// A simulated host that runs a real QuorumZooKeeperServer. Only its reactor, sockets, disk threads and files are
// simulated. The server can be stopped, killed (written data survives), powered off (unsynced data may be lost, even
// during a disk job) or paused. Its disk can fail or fill up. After each step, its state is compared with the committed
// history.
// Owned by EnsembleSim; single-threaded.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "cmd/server/zookeeper/zookeeper.h"
#include "tests/sim/ensemble/committed_history.h"
#include "tests/sim/ensemble/scenario.h"
#include "tests/sim/lib/sim_disk.h"
#include "tests/sim/os/process.h"

namespace kz::sim {

class ServerView;

class SimServer {
 public:
  SimServer(World& world, Network& network, CommittedHistory& order, const EnsembleScenario& scenario, ServerId id);
  ~SimServer();

  void boot();
  void stop();       // graceful shutdown
  void kill();       // SIGKILL: the kernel closes its connections and keeps what was written
  void power_off();  // peers get no FIN or RST
  void pause();
  void resume();

  ServerId id() const { return id_; }
  bool up() const { return process_ != nullptr; }
  bool paused() const { return up() && process_->paused(); }
  SimDisk& disk() { return disk_; }
  // Requires up().
  ServerView view() const;
  bool serving() const;
  bool leads() const;
  bool has_leader_role() const;  // it has the leader role, even if it is not serving yet
  Zxid last() const { return last_; }
  Duration led_for() const { return world_.now - service_since_; }  // time since it started serving

  // Called when this server, as leader, has chosen its epoch but not yet sent it.
  std::function<void(ServerId)> on_epoch_chosen;

 private:
  std::optional<zk::ZooConfig> configuration();
  void start();
  void after_step();
  void check();
  void end(bool power);
  void note(const std::string& what) const { world_.note(id_, what); }

  World& world_;
  Network& network_;
  CommittedHistory& order_;
  const EnsembleScenario& scenario_;
  const ServerId id_;
  SimDisk disk_;

  std::shared_ptr<Process> process_;
  std::unique_ptr<net::Reactor> reactor_;
  std::unique_ptr<server::ZooKeeperServer> server_;
  std::optional<std::string> failed_;
  const void* service_ = nullptr;  // the last observed ServerView::service()
  TimePoint service_since_;
  election::ServerState state_ = election::ServerState::kLooking;
  int64_t epoch_ = -1;  // the epoch that it leads
  Zxid last_ = 0;       // the last zxid applied while serving
};

}  // namespace kz::sim
