// FairWorkers runs the jobs whose cost a user or a record decides, such as decompression, away from the reactor. Each
// holder has one job running at a time, so one holder cannot occupy all threads. The threads start with the first job.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/task.h"
#include "storage/disk_pool.h"

namespace kz::cmd::ui {

// Use it only on the executor's thread. The destructor waits for the running jobs, and the executor must then stop
// without running posted work.
class FairWorkers {
 public:
  FairWorkers(Executor& executor, std::string name, size_t threads)
      : executor_(executor), name_(std::move(name)), threads_(threads) {}

  // Destroying the task drops a job that still waits for its holder's turn. A started job continues, so it must own its
  // data.
  Task<void> run(std::string holder, std::function<void()> work) {
    Future<bool> finished;
    const auto job = std::make_shared<Job>(Job{std::move(work), finished.callback()});
    const auto [queue, is_first] = waiting_.try_emplace(std::move(holder));
    queue->second.push_back(job);
    if (is_first) start_next(queue);
    co_await finished;
  }

 private:
  struct Job {
    std::function<void()> work;
    std::function<void(bool)> done;
  };
  using Queues = std::map<std::string, std::deque<std::weak_ptr<Job>>>;

  void start_next(Queues::iterator queue) {
    std::shared_ptr<Job> job;
    for (; !job && !queue->second.empty(); queue->second.pop_front()) job = queue->second.front().lock();
    if (!job) return void(waiting_.erase(queue));
    if (!pool_) pool_.emplace(name_, threads_, SIZE_MAX);
    const bool queued = pool_->run(std::move(job->work), executor_, [this, queue, done = job->done] {
      start_next(queue);
      done(true);
    });
    KZ_ASSERT(queued);
  }

  Executor& executor_;
  const std::string name_;
  const size_t threads_;
  Queues waiting_;  // a holder is listed while one of its jobs runs
  std::optional<storage::DiskPool> pool_;
};

}  // namespace kz::cmd::ui
