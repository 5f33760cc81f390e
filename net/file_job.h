// FileJob runs a function that reads files, such as a key store, on another thread, and passes its result to an
// executor. The file may be on a mount that never responds, so nothing waits for the function: it may outlive the
// FileJob, and must own everything that it uses. Use a FileJob only on its executor.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "core/base/executor.h"

namespace kz::net {

class FileJob {
 public:
  // Jobs with the same `key`, unless it is null, run one at a time. The executor outlives the object.
  explicit FileJob(Executor& executor, const void* key = nullptr) : executor_(executor), key_(key) {}
  ~FileJob() { cancel(); }
  FileJob(const FileJob&) = delete;
  FileJob& operator=(const FileJob&) = delete;

  // Cancels the previous job, and calls done(work()) in a later event. `done` may destroy this object.
  template <class Work, class Done>
  void start(Work work, Done done) {
    const auto result = std::make_shared<std::optional<decltype(work())>>();
    start_erased([result, w = std::move(work)]() mutable { result->emplace(w()); },
                 [result, d = std::move(done)]() mutable { d(std::move(**result)); });
  }
  // Drops the callback, and the function unless it has started.
  void cancel();

 private:
  struct Shared;
  void start_erased(std::move_only_function<void()> work, std::move_only_function<void()> done);
  void submit();

  Executor& executor_;
  const void* const key_;
  std::shared_ptr<Shared> shared_;  // null if there is no job
  std::move_only_function<void()> done_;
  uint64_t job_ = 0;
  TimerId retry_timer_ = 0;
};

}  // namespace kz::net
