// The internal state of a Reactor, shared with watch.cc. Private to net/.
#pragma once
#include <deque>
#include <thread>
#include <unordered_map>
#include <vector>

#include "core/base/mutex.h"
#include "net/asio.h"
#include "net/reactor.h"
#include "net/socket_gate.h"
#include "net/standby_threads.h"

namespace kz::net {

struct Reactor::Impl {
  explicit Impl(std::string n) : name(std::move(n)), context(1), timer(context) {}

  struct Deadline {
    TimePoint when;
    TimerId id;
    // Reversed because std::push_heap builds a max-heap. The earliest deadline comes first, then the oldest timer.
    friend bool operator<(const Deadline& a, const Deadline& b) {
      return a.when != b.when ? a.when > b.when : a.id > b.id;
    }
  };

  // These three return false if another thread has become the owner.
  bool loop();  // runs until the reactor stops
  bool run_deferred();
  bool run_blocking_work();
  void set_owned(bool by_this_thread);
  void schedule_drain();
  void drain() noexcept KZ_EXCLUDES(inbox_mutex);
  void arm_timer();
  void fire_timers() noexcept;
  void drop_cancelled();
  void assert_owner() const;

  const std::string name;
  boost::asio::io_context context;
  boost::asio::steady_timer timer;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> guard{context.get_executor()};
  std::thread thread;
  std::atomic<std::thread::id> owner{};
  std::atomic<bool> stopping{false};
  std::atomic<SocketGate*> gate{nullptr};
  Now now;

  Mutex inbox_mutex;
  std::vector<Work> inbox KZ_GUARDED_BY(inbox_mutex);  // tasks from other threads
  bool inbox_wake_sent KZ_GUARDED_BY(inbox_mutex) = false;
  std::vector<Work> local, batch;  // tasks from the owner thread; tasks that drain() is running
  bool drain_scheduled = false;    // owner thread only

  struct BlockingWork {
    Work work, on_stall;
  };
  std::deque<BlockingWork> deferred;
  bool blocking_forbidden = false;
  bool started = false;            // a thread has entered loop()
  std::atomic<int> unfinished{0};  // deferred work that is queued or running
  std::atomic<bool> accepts_blocking{true};
  void count_finished() {
    if (--unfinished == 0 && !accepts_blocking) unfinished.notify_all();
  }
  StandbyThreads standby{[this] { return loop(); }};

  std::vector<Deadline> heap;
  std::unordered_map<TimerId, Work> timers;  // active timers; the heap may also hold canceled IDs
  TimerId last_timer = 0;
  TimePoint armed = TimePoint::max();

  std::unique_ptr<std::byte[]> receive_scratch, send_scratch;
};

}  // namespace kz::net
