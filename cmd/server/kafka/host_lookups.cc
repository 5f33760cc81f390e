#include "cmd/server/kafka/host_lookups.h"

#include <map>
#include <mutex>
#include <utility>

#include "net/lookup.h"

namespace kz::server {

struct HostLookups::State {
  std::mutex mutex;
  Executor* home = nullptr;
  // Emptied by the destructor. A callback may hold a client's request, so it must be destroyed while the reactors
  // exist, and not later on the resolver thread.
  std::map<uint64_t, Found> waiting;
  uint64_t last = 0;
};

HostLookups::HostLookups(Executor& home) : state_(std::make_shared<State>()) { state_->home = &home; }

HostLookups::~HostLookups() {
  decltype(State::waiting) dropped;  // destroyed after the lock is released
  std::lock_guard lock(state_->mutex);
  dropped.swap(state_->waiting);
}

void HostLookups::resolves(const std::string& host, std::move_only_function<void(bool found)> done) {
  if (!net::parse_numeric(host, 0).empty()) return done(true);
  find(host, [d = std::move(done)](const Result<std::vector<net::Address>>& found) mutable { d(found.has_value()); });
}

void HostLookups::find(const std::string& host, Found done) {
  uint64_t id = 0;
  {
    std::lock_guard lock(state_->mutex);
    id = ++state_->last;
    state_->waiting.emplace(id, std::move(done));
  }
  net::look_up(host, 0, [state = state_, id](const Result<std::vector<net::Address>>& found) {
    std::lock_guard lock(state->mutex);
    auto callback = state->waiting.extract(id);
    if (!callback) return;
    state->home->post([d = std::move(callback.mapped()), found]() mutable { d(found); });
  });
}

}  // namespace kz::server
