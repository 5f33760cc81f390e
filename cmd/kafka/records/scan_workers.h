// ScanWorkers decompresses and filters the records of a tool's scans on all cores. Its threads start with the first
// slice. Destroy it after the scans' tasks, and before their executor.
#pragma once
#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "cmd/process/control_group.h"
#include "core/admin/browse/record_selection.h"
#include "storage/disk_pool.h"
#include "storage/fs.h"

namespace kz::cmd {

class ScanWorkers {
 public:
  explicit ScanWorkers(Executor& executor) : executor_(executor) {}

  void serve(admin::RecordSelection& selection) {
    selection.run_slice = std::bind_front(&ScanWorkers::run, this);
    selection.workers = count_;
  }

 private:
  static constexpr unsigned kCountMax = 8;  // each holds an uncompressed batch

  Task<void> run(std::function<void()> slice) {
    if (!pool_) pool_.emplace("kz-decode", count_, SIZE_MAX);
    Future<bool> ended;
    const bool queued = pool_->run(std::move(slice), executor_, std::bind_front(ended.callback(), true));
    KZ_ASSERT(queued);
    co_await ended;
  }

  Executor& executor_;
  const unsigned count_ = std::min(server::available_cpus(storage::posix_fs()), kCountMax);
  std::optional<storage::DiskPool> pool_;
};

}  // namespace kz::cmd
