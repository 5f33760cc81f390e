// ---- The job queue ----
// A thread that submits a job either becomes the writer or leaves the job in the queue. It never blocks for the writer
// role, because that role may be waiting in a disk thread's queue.
#include <list>
#include <utility>

#include "storage/kafka/log.h"

namespace kz::storage {

namespace {
// A reactor must also serve its own connections, so it hands the queue to a disk thread after this many jobs.
constexpr int kReactorJobsMax = 64;
}  // namespace

void Log::enqueue(Job job) {
  std::list<Job> one;  // allocated outside the lock
  one.push_back(std::move(job));
  {
    std::lock_guard lock(mutex_);
    jobs_.splice(jobs_.end(), one);
    if (std::exchange(writer_active_, true)) return;
  }
  if (env().slow_writes_left.load(std::memory_order_relaxed) > 0 && env().slow_append_pool &&
      env().slow_append_pool([self = shared_from_this()] { self->drain_queue(true); }))
    return;
  drain_queue(false);
}

// Called after each job. Releases the writer role and returns false if the queue is empty.
bool Log::has_more_jobs() {
  std::lock_guard lock(mutex_);
  writer_active_ = !jobs_.empty();
  return writer_active_;
}

// Passes the writer role to a disk thread. Returns false if the pool rejects the job.
bool Log::hand_off_to_disk_thread() {
  return env().background([self = shared_from_this()] { self->drain_queue(true); });
}

// Requires the writer role. The last job's callback runs after the role is released, so that a thread that it wakes
// finds the log idle.
void Log::drain_queue(bool on_disk_thread) {
  int jobs = 0;
  for (bool more = true; more;) {
    if (!on_disk_thread && ++jobs > kReactorJobsMax && env().background) {
      if (hand_off_to_disk_thread()) return;
      jobs = 0;
    }
    std::list<Job> job;
    {
      std::lock_guard lock(mutex_);
      KZ_ASSERT(writer_active_ && !jobs_.empty());
      const auto* change = std::get_if<Change>(&jobs_.front());
      if (change == nullptr || !change->many_files || on_disk_thread || !env().background)
        job.splice(job.begin(), jobs_, jobs_.begin());
    }
    if (job.empty()) {
      if (hand_off_to_disk_thread()) return;
      on_disk_thread = true;  // the pool is saturated, so run the job inline
      continue;
    }
    if (auto* append = std::get_if<LeaderAppend>(&job.front())) {
      AppendFollowUp follow_up;
      AppendResult result = [&] {
        std::lock_guard running(job_mutex_);
        return write_batch(*append, follow_up, on_disk_thread);
      }();
      if (follow_up.disk_thread) {
        {
          std::lock_guard lock(mutex_);
          jobs_.splice(jobs_.begin(), job);
        }
        if (hand_off_to_disk_thread()) return;
        on_disk_thread = true;
        continue;
      }
      more = has_more_jobs();
      if (!follow_up.sync || !result) {
        append->done(std::move(result));
        continue;
      }
      run_in_background([self = shared_from_this(), result = *result, done = std::move(append->done)]() mutable {
        if (auto ok = self->flush_to(result.last_offset + 1, false); !ok)
          done(std::unexpected(AppendFailure{kafka::ErrorCode::kKafkaStorageError, "flush failed", {}}));
        else
          done(result);
      });
    } else {
      Finish finish = [&] {
        std::lock_guard running(job_mutex_);
        return std::get<Change>(job.front()).run();
      }();
      more = has_more_jobs();
      finish();
    }
  }
}

// Returns an error if the log is offline or closed, or if the job is fenced by a newer role.
std::optional<AppendFailure> Log::check_writable(LeaderEpoch epoch, bool as_leader) const {
  using kafka::ErrorCode;
  if (offline()) return AppendFailure{ErrorCode::kKafkaStorageError, "The log directory is offline.", {}};
  if (closed_) return AppendFailure{ErrorCode::kNotLeaderOrFollower, "The log is closed.", {}};
  // A job submitted before a role change is rejected. The client retries, and its batch is appended in the new epoch.
  if (epoch < 0 || epoch > role_epoch_ || (epoch == role_epoch_ && as_leader == is_leader_)) return std::nullopt;
  return AppendFailure{
      as_leader ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kFencedLeaderEpoch, "The leader epoch has changed.", {}};
}

void Log::begin_leader_epoch(LeaderEpoch epoch, OffsetDone done) {
  {
    std::lock_guard lock(mutex_);
    if (epoch >= role_epoch_) {
      role_epoch_ = epoch;
      is_leader_ = true;
    }
  }
  const auto work = [this, epoch] {
    std::lock_guard lock(mutex_);
    if (epoch >= 0 && epochs_.assign(epoch, log_end_)) epoch_begun_ = true;
    return log_end_.load();
  };
  enqueue(change(work, std::move(done)));
}

void Log::fence(LeaderEpoch epoch, OffsetDone done) {
  {
    std::lock_guard lock(mutex_);
    if (epoch >= role_epoch_) {
      role_epoch_ = epoch;
      is_leader_ = false;
    }
  }
  enqueue(change([this] { return log_end_.load(); }, std::move(done)));
}

}  // namespace kz::storage
