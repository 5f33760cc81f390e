#include "net/job_queue.h"

#include <pthread.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <system_error>
#include <thread>
#include <utility>

namespace kz::net {

JobQueue::JobId JobQueue::submit(const void* key, std::move_only_function<void()> run) {
  const MutexLock lock(mutex_);
  if (queued_.size() >= queued_max_) return 0;
  if (threads_ < threads_max_ && !running_keys_.contains(key)) {
    try {
      std::thread([this] { work(); }).detach();
      ++threads_;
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

bool JobQueue::idle() {
  const MutexLock lock(mutex_);
  return threads_ == 0;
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
}

JobQueue& new_job_queue(size_t threads_max, size_t queued_max) {
  auto* const jobs = new JobQueue(threads_max, queued_max);
  const auto skip_destructors = [](int status, void* queue) {
    if (static_cast<JobQueue*>(queue)->idle()) return;
    std::fflush(nullptr);
    ::_exit(status);
  };
  ::on_exit(skip_destructors, jobs);
  return *jobs;
}

}  // namespace kz::net
