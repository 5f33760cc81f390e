#include "cmd/server/common/liveness_probe.h"

#include <utility>

namespace kz::server {

void LivenessProbe::watch(Executor& reactor, std::string name, Duration limit) {
  reactors_.push_back({&reactor, std::move(name), limit, std::make_shared<std::atomic<bool>>(true), {}});
}

void LivenessProbe::watch(const storage::DiskPool& pool, Duration limit) { pools_.push_back({&pool, limit}); }

std::vector<LivenessProbe::StuckThread> LivenessProbe::check(TimePoint now) {
  std::vector<StuckThread> stuck;
  for (WatchedReactor& watched : reactors_) {
    if (watched.responded->exchange(false)) {
      watched.probed = now;
      watched.reactor->post([responded = watched.responded] { *responded = true; });
    } else if (now - watched.probed >= watched.limit) {
      stuck.push_back({watched.name, now - watched.probed});
    }
  }
  for (const WatchedPool& watched : pools_) {
    const Duration running = watched.pool->longest_running();
    if (running >= watched.limit) stuck.push_back({watched.pool->name(), running});
  }
  return stuck;
}

}  // namespace kz::server
