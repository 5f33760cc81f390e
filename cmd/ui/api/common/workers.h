// Workers runs blocking or slow functions away from the reactor. Its threads start with the first job.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "cmd/ui/api/common/api_error.h"
#include "core/base/task.h"
#include "storage/disk_pool.h"

namespace kz::cmd::ui {

// Use it only on the executor's thread. The destructor waits for the queued jobs, so the executor must outlive it.
class Workers {
 public:
  Workers(Executor& executor, std::string name, size_t threads)
      : executor_(executor), name_(std::move(name)), threads_(threads) {}

  // The job outlives a canceled task, so it must own its data. Fails with kTooManyRequests if the queue is full.
  template <class T>
  Task<ApiResult<T>> run(std::function<T()> job) {
    if (!pool_) pool_.emplace(name_, threads_, kQueueMax);
    Future<T> result;
    if (!pool_->run(std::move(job), executor_, result.callback())) {
      co_return api_failure(ApiErrc::kTooManyRequests, "The console is busy", "try again in a moment");
    }
    co_return co_await result;
  }

 private:
  static constexpr size_t kQueueMax = 16;

  Executor& executor_;
  const std::string name_;
  const size_t threads_;
  std::optional<storage::DiskPool> pool_;
};

}  // namespace kz::cmd::ui
