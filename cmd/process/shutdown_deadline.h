// ShutdownDeadline terminates the process if a shutdown does not finish, for example because a thread is stuck.
#pragma once
#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>

#include "core/base/time.h"

namespace kz::cmd {

// For servers without a configurable timeout. It is below the 90 seconds after which systemd sends SIGKILL.
inline constexpr Duration kShutdownTimeout = ms(80'000);

class ShutdownDeadline {
 public:
  // Unless the object is destroyed within `timeout`, logs an error that ends with `consequence` and exits with
  // status 1.
  ShutdownDeadline(Duration timeout, std::string consequence);
  ~ShutdownDeadline();
  ShutdownDeadline(const ShutdownDeadline&) = delete;
  ShutdownDeadline& operator=(const ShutdownDeadline&) = delete;

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool finished_ = false;
  std::thread thread_;
};

}  // namespace kz::cmd
