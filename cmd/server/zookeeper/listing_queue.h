// ListingQueue runs the monitoring commands that list connections, sessions or watches. Their cost grows with what the
// clients have created, and anyone can send them, so they must not take the reactor from the quorum and the sessions.
// They run one at a time, and each is followed by a pause that is as long as its use of the reactor.
// Use it only on its executor.
#pragma once
#include <deque>
#include <functional>
#include <string>

#include "core/base/executor.h"
#include "net/file_job.h"

namespace kz::server {

class ListingQueue {
 public:
  static constexpr size_t kQueuedMax = 1024;

  explicit ListingQueue(Executor& executor) : executor_(executor) {}
  ~ListingQueue() { executor_.cancel(pause_); }

  // Calls `listing` in its turn, which is inside this call if the queue is idle. Returns false if the queue is full.
  [[nodiscard]] bool submit(std::move_only_function<void()> listing);
  // Called by a listing to finish on another thread. `format` must own all that it uses. The turn ends after `respond`.
  void finish_on_thread(std::move_only_function<std::string()> format,
                        std::move_only_function<void(std::string)> respond);

 private:
  void run_next();
  void end_turn(TimePoint began);

  enum class State : uint8_t { kIdle, kRunning, kFormatting, kPausing };
  Executor& executor_;
  State state_ = State::kIdle;
  std::deque<std::move_only_function<void()>> queued_;
  net::FileJob formatting_{executor_};
  TimerId pause_ = 0;
};

}  // namespace kz::server
