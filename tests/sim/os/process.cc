#include "tests/sim/os/process.h"

#include <utility>

#include "core/base/check.h"

namespace kz::sim {
namespace {
Process* running = nullptr;
}

Process* Process::current() { return running; }

void Process::step(World::Work work) {
  if (!alive_) return;
  if (paused_ || !waiting_.empty() || world_.now < free_at_ || running != nullptr) {
    waiting_.push_back(std::move(work));
    return drain();
  }
  run(std::move(work));
}

void Process::run(World::Work work) {
  const auto keep = shared_from_this();
  free_at_ = world_.now + std::chrono::microseconds{1};
  running = this;
  work();
  work = nullptr;  // destroy the captures inside the step
  running = nullptr;
  if (alive_ && after_step) after_step();
}

void Process::drain() {
  if (drain_scheduled_ || paused_ || waiting_.empty()) return;
  drain_scheduled_ = true;
  world_.after(free_at_ - world_.now, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->drain_scheduled_ = false;
    if (!self->alive_ || self->paused_ || self->waiting_.empty()) return;
    if (self->world_.now >= self->free_at_) {
      auto work = std::move(self->waiting_.front());
      self->waiting_.pop_front();
      self->run(std::move(work));
    }
    self->drain();
  });
}

void Process::later(Duration delay, World::Work work) {
  if (!alive_) return;
  planned_.emplace(++last_planned_, std::move(work));
  world_.after(delay, [weak = weak_from_this(), id = last_planned_] {
    const auto self = weak.lock();
    if (!self) return;
    if (auto planned = self->planned_.extract(id)) self->step(std::move(planned.mapped()));
  });
}

TimePoint Process::clock() {
  free_at_ = free_at_ + std::chrono::microseconds{world_.rng.between(0, 150)};
  return free_at_;
}

void Process::resume() {
  paused_ = false;
  drain();
}

void Process::end(World::Work last) {
  KZ_ASSERT(running == nullptr);
  alive_ = false;
  for (const auto& [fd, socket] : std::exchange(sockets_, {})) network_.close(socket);
  running = this;
  // Scheduled steps may hold objects that `last` frees.
  planned_.clear();
  waiting_.clear();
  last();
  last = nullptr;
  running = nullptr;
}

int Process::open(std::shared_ptr<Socket> socket) {
  const int fd = (1 << 20) + ++world_.next_fd;
  sockets_[fd] = std::move(socket);
  return fd;
}

std::shared_ptr<Socket> Process::socket(int fd) const {
  const auto it = sockets_.find(fd);
  return it == sockets_.end() ? nullptr : it->second;
}

void Process::close(int fd) {
  const auto it = sockets_.find(fd);
  if (it == sockets_.end()) return;
  const auto socket = std::move(it->second);
  sockets_.erase(it);
  network_.close(socket);
}

}  // namespace kz::sim
