// DiskPool: the worker threads of one data directory (or of one duty, such as recovery). Whatever may take
// milliseconds - sync, open, delete, rebuild, cold reads - runs here and never on a reactor.
#pragma once
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <mutex>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/base/executor.h"

namespace kz::storage {

// Thread-safe. The destructor runs what is queued and then joins; jobs must not submit to a pool being destroyed.
class DiskPool {
 public:
  using Job = std::move_only_function<void()>;
  enum class Share : uint8_t { kEqual, kLeftOver };  // of the processors: what others leave
  // name: at most 15 characters, shown by ps and top. With one thread, jobs run in the order of submission.
  DiskPool(const std::string& name, size_t threads, size_t queue_max = 65536, Share share = Share::kEqual);
  ~DiskPool();
  DiskPool(const DiskPool&) = delete;
  DiskPool& operator=(const DiskPool&) = delete;

  // False when the queue is full (the job was not taken). Never waits.
  [[nodiscard]] bool submit(Job job);

  // Runs job() on a worker and then posts done(result) - done() for a void job - to `owner`.
  template <class F, class D>
  [[nodiscard]] bool run(F job, Executor& owner, D done) {
    return submit([job = std::move(job), &owner, done = std::move(done)]() mutable {
      if constexpr (std::is_void_v<std::invoke_result_t<F&>>) {
        job();
        owner.post(std::move(done));
      } else {
        owner.post([done = std::move(done), result = job()]() mutable { done(std::move(result)); });
      }
    });
  }

  // Waits until every job submitted before is finished.
  void drain();
  size_t queued() const;
  const std::string& name() const { return name_; }
  // For how long the oldest job in progress has been running; zero if there is none.
  Duration longest_running() const {
    const std::lock_guard lock(mutex_);
    return running_.empty() ? Duration{} : std::chrono::steady_clock::now() - running_.front();
  }

 private:
  void work();

  const std::string name_;
  const size_t queue_max_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::condition_variable idle_;
  std::deque<Job> queue_;
  std::list<std::chrono::steady_clock::time_point> running_;  // start times of the jobs in progress, oldest first
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace kz::storage
