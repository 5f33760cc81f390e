// Implements net::Reactor and net::Watch on the virtual clock. A reactor's work runs as steps of its process.
#include "net/reactor.h"

#include <map>

#include "core/base/check.h"
#include "core/base/lifetime.h"
#include "net/watch.h"
#include "tests/sim/os/process.h"

namespace kz::net {
namespace {

constexpr size_t kScratchBytes = 256 * 1024;

MutableBytes scratch(int which) {
  static std::byte buffers[2][kScratchBytes];
  return {buffers[which], kScratchBytes};
}

Duration wake_up() { return std::chrono::microseconds{sim::World::current()->rng.between(0, 60)}; }

std::vector<Executor::Work> deferred_work;

void run_deferred_work() {
  sim::in_reactor_event = false;
  for (auto& work : std::exchange(deferred_work, {})) work();
}

template <class F>
void run_event(F& event) {
  sim::in_reactor_event = true;
  event();
  run_deferred_work();
}

}  // namespace

struct Reactor::Impl {
  std::string name;
  std::shared_ptr<sim::Process> process;
  std::map<TimerId, Work> timers;
  TimerId last_timer = 0;
  Now now;
  Lifetime lifetime;
};

Reactor::Reactor(std::string name) : impl_(std::make_unique<Impl>()) {
  impl_->name = std::move(name);
  impl_->process = sim::Process::current()->shared_from_this();
  refresh_now();
}

Reactor::~Reactor() {
  while (!impl_->timers.empty()) const auto timers = std::exchange(impl_->timers, {});
}

void Reactor::run() {}
void Reactor::start_thread() {}
void Reactor::join() {}
void Reactor::forbid_blocking() {}
void Reactor::stop() {}

// Work that is still queued when the reactor is destroyed is dropped.
void Reactor::post(Work work) {
  impl_->process->later({}, [this, alive = impl_->lifetime.token(), work = std::move(work)]() mutable {
    if (alive.expired()) return;
    refresh_now();
    run_event(work);
  });
}

TimerId Reactor::at(TimePoint when, Work work) {
  const TimerId id = ++impl_->last_timer;
  impl_->timers.emplace(id, std::move(work));
  impl_->process->later(when - impl_->process->world().now + wake_up(), [this, alive = impl_->lifetime.token(), id] {
    if (alive.expired()) return;
    auto timer = impl_->timers.extract(id);
    if (!timer) return;
    refresh_now();
    run_event(timer.mapped());
  });
  return id;
}

// A stall sends the following writes of the log directory to a disk thread, which delays them.
bool Reactor::defer_blocking(Work work, Work on_stall) {
  if (!sim::in_reactor_event) return false;
  if (sim::World::current()->rng.chance(0.001)) on_stall();
  deferred_work.push_back(std::move(work));
  return true;
}

void Reactor::finish_blocking() { run_deferred_work(); }
Duration Reactor::cpu_time() const { return {}; }

void Reactor::cancel(TimerId id) { impl_->timers.erase(id); }
Now Reactor::now() const { return impl_->now; }
void Reactor::refresh_now() {
  const TimePoint now = impl_->process->clock();
  impl_->now = {now, impl_->process->world().wall_ms(now)};
}
bool Reactor::on_thread() const { return true; }
const std::string& Reactor::name() const { return impl_->name; }
void Reactor::run_sync(Work fn) { fn(); }
MutableBytes Reactor::receive_scratch() { return scratch(0); }
MutableBytes Reactor::send_scratch() { return scratch(1); }

struct Watch::State : std::enable_shared_from_this<Watch::State> {
  Reactor* reactor = nullptr;
  std::shared_ptr<sim::Process> process;
  sim::SocketPtr socket;
  int fd = -1;
  Callback readable, writable;
  bool alive = true, read_armed = false, write_armed = false, scheduled = false;

  bool due_read() const { return read_armed && socket->readable(); }
  bool due_write() const { return write_armed && socket->writable(); }
  void check() {
    if (scheduled || !alive || (!due_read() && !due_write())) return;
    scheduled = true;
    process->later(wake_up(), [self = shared_from_this()] { self->run(); });
  }
  void run() {
    scheduled = false;
    if (!alive) return;
    reactor->refresh_now();
    if (alive && due_read()) {
      read_armed = false;
      run_event(readable);
    }
    if (alive && due_write()) {
      write_armed = false;
      run_event(writable);
    }
    check();
  }
};

Watch::Watch(Reactor& reactor, int fd, Callback readable, Callback writable) : state_(std::make_shared<State>()) {
  state_->reactor = &reactor;
  state_->process = sim::Process::current()->shared_from_this();
  state_->socket = state_->process->socket(fd);
  state_->fd = fd;
  state_->readable = std::move(readable);
  state_->writable = std::move(writable);
  state_->socket->ready = [weak = state_->weak_from_this()] {
    if (const auto state = weak.lock()) state->check();
  };
}

Watch::~Watch() {
  if (state_->alive) state_->process->close(state_->fd);
  state_->alive = false;
}

int Watch::release() {
  state_->alive = false;
  return state_->fd;
}

int Watch::fd() const { return state_->fd; }

void Watch::arm_read(When when) {
  KZ_ASSERT(when == When::kReadable);  // other modes are for TLS, which is not simulated
  state_->read_armed = true;
  state_->check();
}

void Watch::arm_write() {
  state_->write_armed = true;
  state_->check();
}

}  // namespace kz::net
