#include "cmd/process/shutdown_deadline.h"

#include <unistd.h>

#include <utility>

#include "core/base/log.h"

namespace kz::cmd {

ShutdownDeadline::ShutdownDeadline(Duration timeout, std::string consequence)
    : thread_([this, timeout, consequence = std::move(consequence)] {
        std::unique_lock lock(mutex_);
        if (changed_.wait_for(lock, timeout, [this] { return finished_; })) return;
        ::alarm(5);  // logging itself may be stuck; SIGALRM then terminates the process
        log::Logger("kz.Shutdown")
            .error("Shutdown did not finish within {} ms. Exiting now. {}", timeout / ms(1), consequence);
        std::this_thread::sleep_for(ms(500));  // let the logging thread flush; other threads may still log
        ::_exit(1);
      }) {}

ShutdownDeadline::~ShutdownDeadline() {
  {
    const std::lock_guard lock(mutex_);
    finished_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

}  // namespace kz::cmd
