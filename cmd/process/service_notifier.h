// ServiceNotifier reports the state of a server to systemd, for units with Type=notify.
// Each message is one datagram of KEY=VALUE lines to the Unix socket in $NOTIFY_SOCKET. Source: sd_notify(3).
#pragma once
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "core/base/time.h"

namespace kz::cmd {

// Thread-safe. Does nothing if $NOTIFY_SOCKET is not set. The first message that cannot be sent is logged as a warning.
class ServiceNotifier {
 public:
  // Starts a thread that extends the unit's start timeout until ready() or stopping(), because log recovery has no
  // upper bound. Create the notifier after hold_stop_signals() and after any fork.
  ServiceNotifier();
  ~ServiceNotifier();
  ServiceNotifier(const ServiceNotifier&) = delete;
  ServiceNotifier& operator=(const ServiceNotifier&) = delete;

  // Shows "Waiting for WHAT" in `systemctl status`.
  void waiting_for(std::string_view what);
  // Reports that startup is complete, and replaces the status text.
  void started();
  // Lets `systemctl start` return but keeps the status text, for a server that still waits for other servers.
  void ready();
  // Reports a shutdown that the process itself ends after `deadline`. Later calls of any method send nothing.
  void stopping(Duration deadline);

 private:
  enum class Phase : uint8_t { kStarting, kReady, kStopping };

  void advance(Phase phase, const std::string& message);
  void send(const std::string& message);  // requires mutex_

  std::string address_;
  std::mutex mutex_;
  std::condition_variable changed_;
  Phase phase_ = Phase::kStarting;
  bool warned_ = false;
  std::thread extender_;
};

}  // namespace kz::cmd
