#include "tests/sim/os/world.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"

namespace kz::sim {
namespace {
World* the_world = nullptr;
}

World::World(uint64_t seed) : rng(seed) {
  KZ_ASSERT(the_world == nullptr);
  the_world = this;
}

World::~World() {
  // The destructors of queued events may still use the world.
  while (!events_.empty()) events_.pop();
  the_world = nullptr;
}

World* World::current() { return the_world; }

void World::after(Duration delay, Work run) {
  events_.push({now + std::max(delay, Duration{0}), ++sequence_, std::move(run)});
}

void World::turn() {
  const TimePoint at = events_.top().at;
  Work run = std::move(events_.top().run);
  events_.pop();
  now = std::max(now, at);
  run();
}

void World::note(Party who, const std::string& what) const {
  if (trace) trace(fmt::format("{:>12.3f} {:>4} {}", elapsed_ms(), who, what));
}

}  // namespace kz::sim
