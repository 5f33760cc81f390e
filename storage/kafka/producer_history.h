// Finds duplicates of batches that are no longer in the producer state. The state holds the last five batches of each
// producer, and Kafka's snapshot format holds only one. After a leader change a producer may retry more than that:
// batches sent to the old leader and to the new one. These batches are close together in the log, so the log is
// searched when such a retry arrives. Startup and in-order appends never search.
#pragma once
#include <memory>
#include <optional>
#include <span>

#include "core/base/time.h"
#include "core/log_state/producer_state.h"
#include "storage/kafka/segment.h"

namespace kz::storage {

// A token bucket that limits how many bytes of one log are searched. A search blocks the log's appends, and one request
// can trigger thousands. When the budget is exhausted, an old batch is rejected as out of order, which is what Kafka
// always does.
class HistoryBudget {
 public:
  // Refills the budget for the elapsed time and returns whether a search may begin.
  bool available(TimePoint now);
  void spend(int64_t bytes) { left_ -= bytes; }

 private:
  static constexpr int64_t kBurstBytes = int64_t{2} << 30;
  int64_t left_ = kBurstBytes;
  TimePoint refilled_;
};

// Searches backward from offset `before` for a batch with the same producer id, epoch and sequence numbers. Reads only
// headers and covers at most 128 MiB of the log. Stops at a transaction marker of the producer. Returns nullopt if
// there is no match. `segments` is ordered oldest first.
Result<std::optional<log_state::ProducerBatch>> find_batch(std::span<const std::shared_ptr<Segment>> segments,
                                                           const log_state::ProducerBatchInfo& wanted, Offset before,
                                                           HistoryBudget& budget);

}  // namespace kz::storage
