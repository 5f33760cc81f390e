// SimBroker: one machine of a simulated cluster, and the real broker on it (BrokerServer): its reactors, sockets,
// disk threads and files are simulated, nothing else. It can be stopped, killed (what is written stays), lose its power
// (what is not synced may go) and stand still. After each of its steps its replicas are compared with what is
// committed. Owned by ClusterSim; single-threaded.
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
  void stop();                // as its operator does: controlled shutdown
  void kill();                // SIGKILL
  void kill_with_watchdog();  // the same, and its ZooKeeper session is closed; up() until then
  void power_off();           // the rest of the world hears nothing
  void pause();
  void resume();
  void back_up_disk();                            // copies its log directories while it runs
  enum class Disk : uint8_t { kEmpty, kBackup };  // without a backup, both are empty
  void swap_disk_at_boot(Disk disk) { next_disk_ = disk; }
  // A client that heard no answer sends this batch again. It must lead.
  void repeat(int32_t partition, const std::string& batch);
  // The replica is to live in the next log directory.
  void move(int32_t partition);

  BrokerId id() const { return id_; }
  Party party() const { return kFirstBroker + id_; }
  bool up() const { return process_ != nullptr; }
  bool paused() const { return up() && process_->paused(); }
  bool serving() const { return serving_ && !stopping_; }
  SimDisk& disk() { return disk_; }
  // The controller as its clients are told; -1.
  BrokerId controller() const;
  // After a step in which it began to want another set of replicas recorded as in sync.
  std::function<void(SimBroker&, const broker::IsrChange&)> on_isr_wish;
  // Null: not hosted, or not up.
  std::shared_ptr<broker::Partition> partition(int32_t number, std::string_view topic = kTopic) const;
  const LogStore& store() const { return broker_->broker()->replicas().store(); }  // while it is up
  size_t moved() const { return moved_; }  // replicas that arrived in another log directory
  // The log's whole batches from its start to its end; empty when it cannot be read.
  std::string contents(int32_t number) const;

 private:
  struct Seen {  // of a partition, in this life of the broker
    LeaderEpoch epoch = -1;
    LeaderEpoch led = -1;
    Offset high_watermark = 0;
    Offset checked = 0;     // compared with what is committed up to there
    LeaderEpoch told = -1;  // in the metadata that clients get
    bool wishes = false;    // for another ISR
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
  std::map<std::string, std::string> backup_;  // contents by path
  std::optional<Disk> next_disk_;

  std::shared_ptr<Process> process_;
  std::unique_ptr<net::Reactor> home_;
  std::unique_ptr<server::BrokerServer> broker_;
  std::optional<std::string> ended_;  // why, once the program is to end
  bool serving_ = false, stopping_ = false;
  size_t moved_ = 0;
  std::map<TopicPartition, Seen> seen_;
  std::map<TopicPartition, LeaderEpoch> epochs_;  // in all its lives
};

}  // namespace kz::sim
