// Reactor is a single-threaded event loop (an Asio io_context) with timers and posted tasks. A connection stays on one
// reactor for its lifetime.
// The thread that runs the loop is the owner thread. It changes only through defer_blocking(). Only post(), stop() and
// on_thread() may be called from other threads, unless a function's comment says otherwise.
#pragma once
#include <chrono>
#include <memory>
#include <string>

#include "core/base/executor.h"
#include "core/bytes/slab.h"

namespace kz::net {

class Reactor final : public Executor {
 public:
  // `name` is the thread name shown by ps and in logs. The kernel keeps at most 15 characters.
  explicit Reactor(std::string name);
  ~Reactor() override;  // stops and joins the thread; pending tasks are destroyed without running
  Reactor(const Reactor&) = delete;
  Reactor& operator=(const Reactor&) = delete;

  // Runs the event loop on the calling thread until stop() is called.
  void run();
  // start_thread() calls run() on a new thread, and join() waits for that thread. Call each at most once.
  void start_thread();
  void join();
  // Makes run() return after the current event. Thread-safe and idempotent.
  void stop();

  // Posts from the owner thread take no lock. Posts from other threads are batched and share one wake-up.
  void post(Work work) override;
  TimerId at(TimePoint when, Work work) override;
  void cancel(TimerId id) override;
  // On the owner thread, returns the time cached at the start of the current event (see refresh_now()). On other
  // threads, reads the clocks.
  Now now() const override;
  TimePoint clock() const override { return {std::chrono::steady_clock::now().time_since_epoch().count()}; }
  // Updates the cached time. This happens automatically at the start of each event.
  void refresh_now();

  bool on_thread() const;
  const std::string& name() const;
  // Runs `fn` on the owner thread and blocks until it returns. Runs it inline if called on that thread. Intended for
  // startup and shutdown.
  void run_sync(Work fn);

  // Forbids file access in this reactor's events (core/base/blocking.h). Call it before run().
  void forbid_blocking();
  // For work that is normally quick but may block, such as a write to a file. If called on the owner thread of a
  // reactor, runs `work` after the current event and returns true. Otherwise returns false. `work` counts as running on
  // another thread. If it stalls, a standby thread calls `on_stall` and becomes the owner thread.
  static bool defer_blocking(Work work, Work on_stall);
  // Waits for the deferred work, and makes later calls of defer_blocking() return false. Call it from another thread.
  void finish_blocking();
  // The CPU time of all threads that have been the owner. Thread-safe.
  Duration cpu_time() const;

  // Buffers for recv and pread that all connections of this reactor share. Their contents are valid only during the
  // current event.
  MutableBytes receive_scratch();
  MutableBytes send_scratch();

  struct Impl;  // defined in reactor_impl.h for use by watch.cc
  Impl& impl() { return *impl_; }

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace kz::net
