// DelayedJobs holds jobs until a wall-clock deadline. LogDirectory uses it to implement file.delete.delay.ms.
#pragma once
#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <utility>

#include "core/base/mutex.h"

namespace kz::storage {

// Has no timer or thread: the owner calls run_due() periodically. Pending jobs are dropped on destruction. Thread-safe.
class DelayedJobs {
 public:
  void add(int64_t deadline_ms, std::move_only_function<void()> job) {
    MutexLock lock(mutex_);
    pending_.push_back({deadline_ms, std::move(job)});
  }

  // Runs the jobs whose deadline is at or before `now_ms`, in the order in which they were added and outside the lock.
  void run_due(int64_t now_ms) {
    for (;;) {
      std::move_only_function<void()> job;
      {
        MutexLock lock(mutex_);
        const auto it = std::ranges::find_if(pending_, [&](const Entry& entry) { return entry.deadline_ms <= now_ms; });
        if (it == pending_.end()) return;
        job = std::move(it->job);
        pending_.erase(it);
      }
      job();
    }
  }

 private:
  struct Entry {
    int64_t deadline_ms;
    std::move_only_function<void()> job;
  };

  Mutex mutex_;
  std::deque<Entry> pending_ KZ_GUARDED_BY(mutex_);
};

}  // namespace kz::storage
