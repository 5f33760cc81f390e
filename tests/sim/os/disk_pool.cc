// Implements storage::DiskPool on the virtual clock. Each job runs as one step of its process after a random delay, so
// the seed determines how jobs interleave with each other and with the reactor.
// The simulator has only one thread, so these functions take no lock.
#include "storage/disk_pool.h"

#include <map>
#include <utility>

#include "tests/sim/os/process.h"

namespace kz::storage {
namespace {

struct Pool {
  std::shared_ptr<sim::Process> process;
  bool syncs = false;
  TimePoint free_at;
  TimePoint throttled_until{};
};

// Simulator state is kept outside DiskPool, whose class definition is shared with the real implementation.
std::map<const DiskPool*, Pool>& pools() {
  static std::map<const DiskPool*, Pool> all;
  return all;
}

Duration work_time(const Pool& pool) {
  Rng& rng = pool.process->world().rng;
  const int64_t most_us = rng.chance(0.02) ? 400'000 : pool.syncs ? 1500 : 20'000;
  return std::chrono::microseconds{rng.between(50, most_us)};
}

}  // namespace

DiskPool::DiskPool(const std::string& name, size_t, size_t queue_max, Priority) : name_(name), queue_max_(queue_max) {
  pools()[this] = {sim::Process::current()->shared_from_this(), name == "kz-zk-sync", {}};
}

DiskPool::~DiskPool() {
  drain();
  pools().erase(this);
}

KZ_NO_LOCK_ANALYSIS bool DiskPool::submit(Job job) {
  Pool& pool = pools().at(this);
  if (queue_.size() >= queue_max_) return false;
  if (!pool.process->alive()) return true;
  queue_.push_back(std::move(job));
  const TimePoint now = pool.process->world().now;
  pool.free_at = std::max(pool.free_at, now) + work_time(pool);
  pool.process->later(pool.free_at - now, [this] {
    // The pool may have been destroyed or drained in the meantime.
    if (pools().contains(this)) work();
  });
  return true;
}

KZ_NO_LOCK_ANALYSIS void DiskPool::work() {
  if (queue_.empty()) return;
  Pool& pool = pools().at(this);
  sim::Process& process = *pool.process;
  const Duration hang = std::max(process.disk_hangs_until, pool.throttled_until) - process.world().now;
  if (hang > Duration{} && name_.starts_with("kafka-log")) {
    if (running_.empty()) running_.push_back(std::chrono::steady_clock::now());
    return process.later(hang, [this] {
      if (pools().contains(this)) work();
    });
  }
  running_.clear();
  Job job = std::move(queue_.front());
  queue_.pop_front();
  if (name_ != "kafka-log-clean" || !process.run_cleaner_step) return job();
  pool.throttled_until = process.world().now + process.run_cleaner_step(std::move(job));
}

KZ_NO_LOCK_ANALYSIS void DiskPool::drain() {
  // A queued append and its log own each other. After a crash it must run, and fail, so that they are freed. It may
  // wait behind a job of the job pool, such as the flush of a new log's topic id.
  const bool runs = pools().at(this).process->alive() || name_ == "kafka-log-write" || name_ == "kafka-log-job" ||
                    name_ == "kafka-log-sync";
  pools().at(this).process->disk_hangs_until = {};  // the caller blocks, and the simulator has only one thread

  // A real pool runs its jobs on its own threads, so none of their writes is left for the end of the caller's event.
  const bool was_in_event = std::exchange(sim::in_reactor_event, false);
  while (!queue_.empty()) {
    pools().at(this).throttled_until = {};
    if (runs) {
      work();
    } else {
      queue_.pop_front();
    }
  }
  sim::in_reactor_event = was_in_event;
}

KZ_NO_LOCK_ANALYSIS size_t DiskPool::queued() const { return queue_.size(); }

}  // namespace kz::storage
