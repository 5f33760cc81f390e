// A simulated host that runs a real BrokerServer. Only its reactors, sockets, disk threads and files are simulated. The
// broker can be stopped, killed (written data survives), powered off (unsynced data may be lost) or paused. After each
// step, its replicas are compared with the committed records.
// Owned by ClusterSim; single-threaded.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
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
  void back_up_disk();  // copies the log directories of the running broker
  enum class Disk : uint8_t { kEmpty, kOneEmptyDirectory, kBackup };  // kBackup equals kEmpty if no backup exists
  void swap_disk_at_boot(Disk disk) { next_disk_ = disk; }
  // Corrupts or removes one file that recovery can do without, or shortens a log that was closed cleanly.
  void corrupt_file_at_boot() { corrupts_file_ = true; }
  // The next start has a wrong meta.properties, a locked directory or a directory listed twice, and must fail.
  void start_wrongly_at_boot() { starts_wrongly_ = true; }
  void hang_disk(Duration time);  // the disk threads make no progress, until the process ends at the latest
  // The operator gives up on this broker, which is down. Its disk does not count until readmit().
  void abandon();
  void readmit() { abandoned_ = false; }
  // Appends `batch` again, like a producer retry. This broker must be the leader.
  void repeat(int32_t partition, const std::string& batch);
  // Moves the replica to the next log directory.
  void move(int32_t partition);

  BrokerId id() const { return id_; }
  Party party() const { return kFirstBroker + id_; }
  bool up() const { return process_ != nullptr; }
  bool paused() const { return up() && process_->paused(); }
  bool serving() const { return serving_ && !stopping_; }
  bool abandoned() const { return abandoned_; }
  bool has_failed_directory() const;  // requires serving()
  // Returns the offset up to which the disk has the committed records. The broker may be down.
  Offset held(const TopicPartition& tp) { return committed_.held(tp, stored(tp)); }
  // If its log of `tp` belongs to a deleted topic, stops the broker and removes that log, as its error message asks.
  void remove_stale_log(const TopicPartition& tp);
  bool has_log(const TopicPartition& tp) { return !log_directories(disk_, tp).empty(); }  // on its disk
  // The operator has requested an unclean election because the partition's logs are lost.
  void allow_empty_log(const TopicPartition& tp) { emptied_.erase(tp); }
  SimDisk& disk() { return disk_; }
  // The controller id in this broker's metadata, or -1.
  BrokerId controller() const;
  // Called after a step in which this broker, as leader, proposed an ISR change.
  std::function<void(SimBroker&, const broker::IsrChange&)> on_isr_proposal;
  // Called just before this broker deletes `directory`, which is its replica of the partition.
  std::function<void(const TopicPartition&, const std::string& directory)> on_deletion;
  bool has_hosted(const TopicPartition& tp) const { return seen_.contains(tp); }  // since the boot
  // Returns the offset up to which a finished pass has compacted the replica. Requires up().
  Offset cleaned_to(const TopicPartition& tp);
  // Returns null if the broker is down or does not host the partition.
  std::shared_ptr<broker::Partition> partition(int32_t number, std::string_view topic = kTopic) const;
  const LogStore& store() const { return broker_->broker()->replicas().store(); }  // requires up()
  broker::Broker& running() { return *broker_->broker(); }                         // requires serving()
  size_t moved() const { return moved_; }  // completed moves between log directories
  // Returns the batches from the log start offset on, as far as the broker can read them. It must host the partition.
  StoredLog contents(int32_t number);

 private:
  struct Seen {                                  // a partition's state as observed since the last boot
    std::weak_ptr<broker::Partition> partition;  // a replica may be deleted and created again
    kafka::Uuid topic_id;
    LeaderEpoch epoch = -1;
    LeaderEpoch led = -1;
    Offset high_watermark = 0;
    Offset checked = 0;               // records below this offset have been verified
    LeaderEpoch advertised = -1;      // the leader epoch in Metadata responses
    BrokerId advertised_by = -1;      // the controller that it came from
    bool isr_change_pending = false;  // an ISR change is in flight
    std::string directory{};
    bool offline = false;
    Offset loaded_high_watermark = -1;  // the first one that was observed
    LeaderEpoch led_at_stop = -1;       // the epoch in which the previous process led when it ended
  };
  StoredLog stored(const TopicPartition& tp);
  // Runs a fault that removes data from the disk, and reports the batches that it destroyed.
  void lose_data(const std::function<void()>& fault);
  void lose_unsynced_data();  // also checks flush.messages
  void prepare_disk();        // for a boot
  void check_recovery();
  void swap_disk(Disk disk);
  void check_failed_writes();
  void check_settings();
  void before_path_change(const std::string& from, const std::string& to);
  void corrupt_file();
  void prepare_wrong_start(config::ConfigMap& properties);
  void remove_duplicates();
  void start();
  void after_step();
  void check(broker::Partition& partition);
  void check_role(broker::Partition& partition, const broker::Partition::State& state, Seen& seen);
  // Calls `visit` for the batches that end in [from, upper). Returns the offset after the last one.
  Offset read_batches(PartitionLog& log, Offset from, Offset upper, const std::function<void(Bytes)>& visit);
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
  std::set<TopicPartition> emptied_;  // had records on a disk that is gone, and has had no role since
  int64_t partial_writes_ = 0;        // at the last check
  std::string stale_log_;             // the directory to remove before the next boot
  bool corrupts_file_ = false;
  bool starts_wrongly_ = false;
  bool disk_has_hung_ = false;                     // since the boot
  std::move_only_function<void()> correct_start_;  // set during a wrong start; runs when the process ends
  bool has_duplicates_ = false;  // the last start failed because two logs of a partition have diverged
  // The first batch that a fault has destroyed since the log was loaded. Recovery may drop everything after it.
  std::map<TopicPartition, Offset> holes_;
  std::map<TopicPartition, Offset> unrecovered_;  // held() at the boot, until the log is loaded
  int64_t failed_syncs_ = 0;                      // at the last repair
  bool abandoned_ = false;

  std::shared_ptr<Process> process_;
  std::unique_ptr<net::Reactor> home_;
  std::unique_ptr<server::BrokerServer> broker_;
  std::optional<std::string> ended_;  // the exit reason, set when the process must exit
  bool serving_ = false, stopping_ = false;
  size_t moved_ = 0;
  TimePoint next_settings_check_;
  std::map<TopicPartition, Seen> seen_;
  // The highest leader epochs, across restarts.
  std::map<std::pair<TopicPartition, std::string>, LeaderEpoch> epochs_;  // by partition and topic id
  std::map<TopicPartition, LeaderEpoch> last_led_;  // at the last inspection of any process; -1 as a follower
};

}  // namespace kz::sim
