// What a replica can prove about its log. The controller relies on it to elect a leader after an outage without waiting
// for the other replicas. Prior art: the clean shutdown detection of KIP-966.
#pragma once
#include <cstdint>
#include <optional>

#include "core/base/ids.h"

namespace kz::kafka {

// A log is complete if it has lost nothing since its replica last led. A running broker knows that. Only a
// clean shutdown preserves the knowledge, because a crash can take the unsynced records with it.
class LogCompleteness {
 public:
  // The log may have lost records.
  constexpr LogCompleteness() = default;
  // The log is complete, and `epoch` is the last one in which its replica led.
  static constexpr LogCompleteness as_leader_of(LeaderEpoch epoch) { return LogCompleteness(epoch); }

  constexpr bool is_complete() const { return code_ >= 0; }
  // The last epoch in which the replica led, or nullopt if the log is not complete.
  constexpr std::optional<LeaderEpoch> last_led_epoch() const {
    return code_ >= 0 ? std::optional(code_) : std::nullopt;
  }

  // The form in the clean shutdown marker and on the wire: the epoch, or a negative number if it is not complete.
  constexpr int32_t encode() const { return code_; }
  static constexpr LogCompleteness decode(int32_t code) {
    return code >= 0 ? LogCompleteness(code) : LogCompleteness();
  }

  friend bool operator==(LogCompleteness, LogCompleteness) = default;

 private:
  static constexpr int32_t kNotComplete = -2;

  explicit constexpr LogCompleteness(int32_t code) : code_(code) {}

  int32_t code_ = kNotComplete;
};

}  // namespace kz::kafka
