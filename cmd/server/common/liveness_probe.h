// LivenessProbe: finds threads that have stopped making progress. Not thread-safe; the watched reactors and pools must
// outlive it.
#pragma once
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "storage/disk_pool.h"

namespace kz::server {

class LivenessProbe {
 public:
  struct StuckThread {
    std::string name;
    Duration time;
  };

  // A reactor is stuck if it has not run posted work within `limit`.
  void watch(Executor& reactor, std::string name, Duration limit);
  // A pool is stuck if one of its jobs has been running for `limit`.
  void watch(const storage::DiskPool& pool, Duration limit);

  // Probes the reactors and returns the stuck threads. Call it periodically. A reactor's time is measured from the
  // first probe that it has not run.
  std::vector<StuckThread> check(TimePoint now);

 private:
  struct WatchedReactor {
    Executor* reactor;
    std::string name;
    Duration limit;
    std::shared_ptr<std::atomic<bool>> responded;
    TimePoint probed;
  };
  struct WatchedPool {
    const storage::DiskPool* pool;
    Duration limit;
  };
  std::vector<WatchedReactor> reactors_;
  std::vector<WatchedPool> pools_;
};

}  // namespace kz::server
