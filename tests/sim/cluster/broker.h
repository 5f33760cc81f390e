// A simulated host that runs a real BrokerServer. Only its reactors, sockets, disk threads and files are simulated. The
// broker can be stopped, killed (written data survives), powered off (unsynced data may be lost) or paused. After each
// step, its replicas are compared with the committed records.
// Owned by ClusterSim; single-threaded.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cmd/server/kafka/broker.h"
#include "net/reactor.h"
#include "tests/sim/cluster/committed.h"
#include "tests/sim/cluster/scenario.h"
#include "tests/sim/lib/sim_disk.h"
#include "tests/sim/os/process.h"

namespace kz::sim {

class SimBroker {
 public:
  SimBroker(World& world, Network& network, Committed& committed, const ClusterScenario& scenario, BrokerId id);
  ~SimBroker();

  void boot();
  void stop();                // controlled shutdown
  void kill();                // SIGKILL
  void kill_with_watchdog();  // SIGKILL, then its ZooKeeper session is closed; up() until then
  void power_off();           // peers get no FIN or RST
  void pause();
  void resume();
  void back_up_disk();                            // copies the log directories of the running broker
  enum class Disk : uint8_t { kEmpty, kBackup };  // kBackup equals kEmpty if no backup exists
  void swap_disk_at_boot(Disk disk) { next_disk_ = disk; }
  // Appends `batch` again, like a producer retry. This broker must be the leader.
  void repeat(int32_t partition, const std::string& batch);
  // Moves the replica to the next log directory.
  void move(int32_t partition);

  BrokerId id() const { return id_; }
  Party party() const { return kFirstBroker + id_; }
  bool up() const { return process_ != nullptr; }
  bool paused() const { return up() && process_->paused(); }
  bool serving() const { return serving_ && !stopping_; }
  SimDisk& disk() { return disk_; }
  // The controller id in this broker's metadata, or -1.
  BrokerId controller() const;
  // Called after a step in which this broker, as leader, proposed an ISR change.
  std::function<void(SimBroker&, const broker::IsrChange&)> on_isr_proposal;
  // Returns null if the broker is down or does not host the partition.
  std::shared_ptr<broker::Partition> partition(int32_t number, std::string_view topic = kTopic) const;
  const LogStore& store() const { return broker_->broker()->replicas().store(); }  // requires up()
  size_t moved() const { return moved_; }  // completed moves between log directories
  // Returns all batches of the log, or an empty string if it cannot be read.
  std::string contents(int32_t number) const;

 private:
  struct Seen {  // a partition's state as observed since the last boot
    LeaderEpoch epoch = -1;
    LeaderEpoch led = -1;
    Offset high_watermark = 0;
    Offset checked = 0;               // records below this offset have been verified
    LeaderEpoch advertised = -1;      // the leader epoch in Metadata responses
    bool isr_change_pending = false;  // an ISR change is in flight
    std::string directory;
  };
  void copy_tree(const std::string& path);
  void swap_disk(Disk disk);
  void start();
  void after_step();
  void check(broker::Partition& partition);
  void end(bool power);
  void note(const std::string& what) const { world_.note(party(), what); }

  World& world_;
  Network& network_;
  Committed& committed_;
  const ClusterScenario& scenario_;
  const BrokerId id_;
  SimDisk disk_;
  std::map<std::string, std::string> backup_;  // file contents by path
  std::optional<Disk> next_disk_;

  std::shared_ptr<Process> process_;
  std::unique_ptr<net::Reactor> home_;
  std::unique_ptr<server::BrokerServer> broker_;
  std::optional<std::string> ended_;  // the exit reason, set when the process must exit
  bool serving_ = false, stopping_ = false;
  size_t moved_ = 0;
  std::map<TopicPartition, Seen> seen_;
  std::map<TopicPartition, LeaderEpoch> epochs_;  // the highest leader epochs, across restarts
};

}  // namespace kz::sim
