// SimServer: one machine of a simulated ensemble, and the real QuorumZooKeeperServer on it: its reactor, sockets, disk
// threads and files are simulated, nothing else. It can be stopped, killed (what is written stays), lose its power
// (what is not synced may go; also in the middle of a job on the disk), stand still, and meet errors and a full disk.
// After each of its steps what it holds is compared with the order.
// Owned by EnsembleSim; single-threaded.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "cmd/server/zookeeper/quorum_zookeeper.h"
#include "tests/sim/ensemble/order.h"
#include "tests/sim/ensemble/scenario.h"
#include "tests/sim/lib/sim_disk.h"
#include "tests/sim/os/process.h"

namespace kz::sim {

class ServerView;

class SimServer {
 public:
  SimServer(World& world, Network& network, Order& order, const EnsembleScenario& scenario, ServerId id);
  ~SimServer();

  void boot();
  void stop();       // as its operator does
  void kill();       // SIGKILL: the kernel closes its connections and keeps what was written
  void power_off();  // the rest of the world hears nothing
  void pause();
  void resume();

  ServerId id() const { return id_; }
  bool up() const { return process_ != nullptr; }
  bool paused() const { return up() && process_->paused(); }
  SimDisk& disk() { return disk_; }
  // Of a server that is up.
  ServerView view() const;
  bool serving() const;
  bool leads() const;
  bool knows_leader() const;  // it leads, whether it serves or not
  Zxid last() const { return last_; }
  Duration led_for() const { return world_.now - service_since_; }  // or followed

  // It leads and has chosen its epoch; nobody was told yet.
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
  Order& order_;
  const EnsembleScenario& scenario_;
  const ServerId id_;
  SimDisk disk_;

  std::shared_ptr<Process> process_;
  std::unique_ptr<net::Reactor> reactor_;
  std::unique_ptr<server::QuorumZooKeeperServer> server_;
  std::optional<std::string> failed_;
  const void* service_ = nullptr;  // that was seen last
  TimePoint service_since_;
  election::ServerState state_ = election::ServerState::kLooking;
  int64_t epoch_ = -1;  // that it leads
  Zxid last_ = 0;       // applied while serving
};

}  // namespace kz::sim
