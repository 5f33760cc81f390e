// JobQueue runs jobs that block and cannot be interrupted on a bounded number of threads, in order of submission.
// Threads exist only while there are jobs. They are detached, so that the process never waits for them at exit, and a
// JobQueue must therefore never be destroyed. Thread-safe.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "core/base/mutex.h"

namespace kz::net {

class JobQueue {
 public:
  using JobId = uint64_t;
  JobQueue(size_t threads_max, size_t queued_max) : threads_max_(threads_max), queued_max_(queued_max) {}

  // Jobs with the same `key`, unless it is null, run one at a time. Returns 0, and drops the job, if the queue is full
  // or no thread can be started.
  JobId submit(const void* key, std::move_only_function<void()> run);
  // Drops the job unless it has started.
  void cancel(JobId id);

 private:
  struct Job {
    const void* key;
    std::move_only_function<void()> run;
  };
  void work();

  const size_t threads_max_, queued_max_;
  Mutex mutex_;
  std::map<JobId, Job> queued_ KZ_GUARDED_BY(mutex_);
  std::set<const void*> running_keys_ KZ_GUARDED_BY(mutex_);
  size_t threads_ KZ_GUARDED_BY(mutex_) = 0;
  JobId last_id_ KZ_GUARDED_BY(mutex_) = 0;
};

// Returns a queue that is never destroyed, and registers exit_now_if_jobs_run() as an exit handler.
JobQueue& new_job_queue(size_t threads_max, size_t queued_max);

// If a job of any queue is running, ends the process without its exit handlers, because those of OpenSSL and Kerberos
// must not run while a thread is inside the library. Call it at the end of main(): as an exit handler, it comes too
// late for a library that a job was the first to use.
void exit_now_if_jobs_run(int status);

}  // namespace kz::net
