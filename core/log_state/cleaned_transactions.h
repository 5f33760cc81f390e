// Tracks the transactions seen during a cleaning pass, to decide which batches and markers can be discarded. Aborted
// data is discarded immediately. A marker is retained as long as any batch of its transaction remains.
// Source: CleanedTransactionMetadata in LogCleaner.scala @ 3.4.0.
#pragma once
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <vector>

#include "core/kafka/record/batch.h"
#include "core/log_state/aborted_entry.h"

namespace kz::log_state {

// Must be given the batches of one log in offset order. Not thread-safe.
class CleanedTransactions {
 public:
  // `aborted` lists all aborted transactions that overlap the range to be cleaned, in any order.
  explicit CleanedTransactions(std::vector<AbortedEntry> aborted);

  // Both return whether the batch can be discarded.
  bool on_data(const kafka::BatchView& batch);
  bool on_marker(const kafka::BatchView& batch);
  // Returns the aborted transactions whose markers were retained since the last call. They are the entries of the
  // cleaned segment's transaction index.
  std::vector<AbortedEntry> take_retained() { return std::exchange(kept_, {}); }

 private:
  struct Ongoing {
    AbortedEntry entry;
    bool seen = false;  // a data batch of this transaction was seen
  };
  void begin_up_to(Offset offset);

  std::vector<AbortedEntry> aborted_;  // sorted by first offset
  size_t next_ = 0;                    // index into aborted_
  boost::unordered_flat_map<int64_t, Ongoing> ongoing_aborted_;
  boost::unordered_flat_set<int64_t> ongoing_committed_;
  std::vector<AbortedEntry> kept_;
};

}  // namespace kz::log_state
