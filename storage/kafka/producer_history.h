// Batches that a producer sends again and that its state no longer has. The state keeps the last five, and a snapshot
// one of them (Kafka's format), while a producer may have more to repeat: those that it sent to the leader before, and
// to the next one meanwhile. The log has them, near each other, so it is asked when such a batch comes: a start reads
// nothing for it, and appends in order never do.
#pragma once
#include <memory>
#include <optional>
#include <span>

#include "core/base/time.h"
#include "core/log/producer_state.h"
#include "storage/kafka/segment.h"

namespace kz::storage {

// How much of one log may be searched. A search blocks the log's appends, and one request can ask for thousands.
// Without budget an old batch is rejected as out of order, which is what Kafka always does.
class HistoryBudget {
 public:
  // Refills for the time that has passed, and tells whether a search may begin.
  bool available(TimePoint now);
  void spend(int64_t bytes) { left_ -= bytes; }

 private:
  static constexpr int64_t kBurstBytes = int64_t{2} << 30;
  int64_t left_ = kBurstBytes;
  TimePoint refilled_;
};

// The batch with the same producer, epoch and sequences, in front of offset `before`; nullopt: it is not there, or
// further away than what one producer sends in one go. Reads headers, backwards, of at most 128 MiB of log.
// `segments`: oldest first.
Result<std::optional<log_state::ProducerBatch>> find_batch(std::span<const std::shared_ptr<Segment>> segments,
                                                           const log_state::ProducerBatchInfo& wanted, Offset before,
                                                           HistoryBudget& budget);

}  // namespace kz::storage
