#include "net/job_queue.h"

#include <pthread.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <system_error>
#include <thread>
#include <utility>

namespace kz::net {
namespace {
std::atomic<size_t> all_job_threads = 0;
}  // namespace

JobQueue::JobId JobQueue::submit(const void* key, std::move_only_function<void()> run) {
  const MutexLock lock(mutex_);
  if (queued_.size() >= queued_max_) return 0;
  if (threads_ < threads_max_ && !running_keys_.contains(key)) {
    try {
      std::thread([this] { work(); }).detach();
      ++threads_;
      ++all_job_threads;
    } catch (const std::system_error&) {
      if (threads_ == 0) return 0;
    }
  }
  queued_.emplace(++last_id_, Job{key, std::move(run)});
  return last_id_;
}

void JobQueue::cancel(JobId id) {
  MutexLock lock(mutex_);
  const auto job = queued_.extract(id);
  lock.unlock();  // before the job's captures are destroyed
}

// A thread may end while jobs are queued: each of those has the key of a running job, whose thread takes it.
void JobQueue::work() {
  pthread_setname_np(pthread_self(), "blocking-job");
  MutexLock lock(mutex_);
  for (auto next = queued_.begin(); next != queued_.end();) {
    const void* const key = next->second.key;
    if (key != nullptr && !running_keys_.insert(key).second) {
      ++next;
      continue;
    }
    auto run = std::move(queued_.extract(next).mapped().run);
    lock.unlock();
    std::exchange(run, nullptr)();
    lock.lock();
    running_keys_.erase(key);
    next = queued_.begin();
  }
  --threads_;
  --all_job_threads;
}

JobQueue& new_job_queue(size_t threads_max, size_t queued_max) {
  ::on_exit([](int status, void*) { exit_now_if_jobs_run(status); }, nullptr);
  return *new JobQueue(threads_max, queued_max);
}

void exit_now_if_jobs_run(int status) {
  if (all_job_threads == 0) return;
  std::fflush(nullptr);
  ::_exit(status);
}

}  // namespace kz::net
