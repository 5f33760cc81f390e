// A process on a simulated host. Its steps run one at a time and consume virtual time. They are deferred while the
// process is paused (SIGSTOP) and dropped after it exits. Its sockets are closed on exit. Single-threaded.
#pragma once
#include <deque>
#include <map>
#include <memory>

#include "tests/sim/os/network.h"
#include "tests/sim/os/world.h"

namespace kz::sim {

class Process : public std::enable_shared_from_this<Process> {
 public:
  Process(World& world, Network& network, Party host) : world_(world), network_(network), host_(host) {}
  // The process whose step is running, or null between steps.
  static Process* current();

  // Runs `work` now, or queues it if the process is busy or paused. Does nothing after end().
  void step(World::Work work);
  void later(Duration delay, World::Work work);  // schedules a step
  // Returns the time as the running step sees it. Each call advances that time slightly.
  TimePoint clock();

  void pause() { paused_ = true; }
  void resume();
  // Drops all pending steps and closes the sockets. Then runs `last`, which frees the process's objects.
  void end(World::Work last);
  bool alive() const { return alive_; }
  bool paused() const { return paused_; }
  Party host() const { return host_; }
  World& world() { return world_; }
  Network& network() { return network_; }

  // Until then, the threads of the log directories start no job.
  TimePoint disk_hangs_until;
  // Optional. Runs one step of the log cleaner, and returns how long its thread then starts no other.
  std::function<Duration(World::Work)> run_cleaner_step;
  // Called after each step, outside the step.
  std::function<void()> after_step;

  // ---- file descriptors ----
  int open(std::shared_ptr<Socket> socket);
  std::shared_ptr<Socket> socket(int fd) const;
  void close(int fd);

 private:
  void run(World::Work work);
  void drain();

  World& world_;
  Network& network_;
  const Party host_;
  bool alive_ = true;
  bool paused_ = false;
  bool drain_scheduled_ = false;
  TimePoint free_at_;  // the process is busy until then
  std::deque<World::Work> waiting_;
  std::map<uint64_t, World::Work> planned_;  // steps scheduled by later()
  uint64_t last_planned_ = 0;
  std::map<int, std::shared_ptr<Socket>> sockets_;
};

// Whether the real system would run the current code on a reactor's thread, and so could defer a write.
inline bool in_reactor_event = false;

}  // namespace kz::sim
