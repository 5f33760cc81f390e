#include "net/file_job.h"

#include "core/base/guarded.h"
#include "net/job_queue.h"

namespace kz::net {
namespace {

constexpr size_t kFileThreadsMax = 64;
constexpr size_t kQueuedFileJobsMax = 4096;
constexpr Duration kResubmitDelay = ms(1000);

JobQueue& file_jobs() {
  static JobQueue& jobs = new_job_queue(kFileThreadsMax, kQueuedFileJobsMax);
  return jobs;
}

}  // namespace

struct FileJob::Shared {
  Shared(std::move_only_function<void()> function, FileJob* job) : work(std::move(function)), owner(job) {}
  std::move_only_function<void()> work;
  Guarded<FileJob*> owner;  // null once the job is canceled
};

void FileJob::start_erased(std::move_only_function<void()> work, std::move_only_function<void()> done) {
  cancel();
  shared_ = std::make_shared<Shared>(std::move(work), this);
  done_ = std::move(done);
  submit();
}

void FileJob::submit() {
  job_ = file_jobs().submit(key_, [shared = shared_] {
    shared->work();
    // Posts under the lock, because the executor may be destroyed right after the FileJob.
    shared->owner.with([&](FileJob* owner) {
      if (owner == nullptr) return;
      owner->executor_.post([shared] {
        FileJob* const self = shared->owner.with([](FileJob* alive) { return alive; });
        if (self == nullptr) return;
        self->shared_.reset();
        std::exchange(self->done_, nullptr)();
      });
    });
  });
  retry_timer_ = job_ != 0 ? 0 : executor_.after(kResubmitDelay, [this] { submit(); });
}

void FileJob::cancel() {
  if (!shared_) return;
  std::exchange(shared_, nullptr)->owner.with([](FileJob*& owner) { owner = nullptr; });
  executor_.cancel(std::exchange(retry_timer_, 0));
  file_jobs().cancel(job_);
  done_ = nullptr;
}

}  // namespace kz::net
