// FirstBatches: keeps a producer's second batch from overtaking its first one on a new leader (KAFKA-15591).
//
// A log accepts any sequence number from an unknown producer, because the producer's state may have expired. But the
// producer may also have sent earlier batches to the previous leader. If this one were appended, their retries would
// fail permanently. So it is rejected once with a retriable error. Producers retry in order: if the same batch arrives
// again and no earlier one has, there is none.
//
// Not thread-safe; guarded by the partition's lock. One object serves one period of leadership.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "core/base/time.h"

namespace kz::broker {

class FirstBatches {
 public:
  using Sequence = std::pair<int16_t, int32_t>;  // the producer epoch, and the batch's first sequence number

  // Whether producers may still have batches in flight to the previous leader. The first call starts that period.
  bool is_new_leader(TimePoint now) {
    if (!since_) since_ = now;
    return now - *since_ < kMetadataAgeMax;
  }
  // Returns true if this batch of an unknown producer may be appended.
  bool admit(int64_t producer_id, Sequence sequence) {
    const auto known = lowest_.find(producer_id);
    if (known == lowest_.end()) {
      // Evicting an entry instead would let producers reject each other's retries forever.
      if (lowest_.size() == kProducersMax) return true;
      lowest_.emplace(producer_id, sequence);
    } else if (known->second == sequence) {
      lowest_.erase(known);
      return true;
    } else if (known->second.first != sequence.first || sequence < known->second) {
      known->second = sequence;
    }
    return false;
  }
  // Call it for every batch that bypasses admit(). A stale entry would block all later batches, or admit one too early.
  void forget(int64_t producer_id) { lowest_.erase(producer_id); }

 private:
  static constexpr Duration kMetadataAgeMax = std::chrono::minutes(5);  // the default of metadata.max.age.ms
  static constexpr size_t kProducersMax = 256;  // further ones are admitted at once, as in Apache Kafka
  std::optional<TimePoint> since_;
  std::map<int64_t, Sequence> lowest_;  // the earliest rejected batch, by producer id
};

}  // namespace kz::broker
