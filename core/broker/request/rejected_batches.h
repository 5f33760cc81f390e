// RejectedBatches: tracks, for one connection, the partitions on which an idempotent producer's batch was rejected with
// a retriable error, so that the batches pipelined after it are not treated as a sequence gap.
//
// A producer has up to five batches in flight per partition. If the first arrives just before this broker becomes
// leader and the second just after, the second has an unexpected sequence number. OUT_OF_ORDER_SEQUENCE_NUMBER would
// force the producer to reset (it is fatal in librdkafka). The second batch therefore gets the same error as the first,
// and the client retries both in order. FirstBatches covers a producer that the log does not know.
//
// Thread rule: the connection's reactor.
#pragma once
#include <cstdint>
#include <map>

#include "core/base/topic_partition.h"
#include "core/kafka/error.h"

namespace kz::broker {

class RejectedBatches {
 public:
  // The maximum number of batches that an idempotent producer has in flight for one partition. The client sent any
  // later batch after it saw the rejection, so a gap there is real. Requests for other partitions are not counted:
  // librdkafka sends one request per partition and may have queued any number of them between two batches.
  static constexpr uint32_t kInFlightBatchesMax = 5;

  // Call it at the start of each Produce request that has sequence numbers.
  void begin_request() {
    if (++requests_ % kSweepEvery == 0) remove_stale();
  }
  bool any() const { return !rejected_.empty(); }
  // An estimate of the memory held.
  size_t bytes() const { return bytes_; }
  // Counts a batch for this partition. Returns true if it may have been pipelined after a rejected batch.
  bool note_batch(const TopicPartition& tp, int32_t first_sequence);
  // Records a batch's result and returns the error code for the response. A sequence gap after a rejected batch gets
  // that batch's error code.
  kafka::ErrorCode resolve_error(const TopicPartition& tp, kafka::ErrorCode outcome);
  // Whether a batch with this result must be passed to resolve_error().
  static bool is_tracked(kafka::ErrorCode outcome);

 private:
  struct Rejection {
    kafka::ErrorCode code;
    uint32_t request;              // the value of requests_ at the time of the rejection
    uint32_t later_batches = 0;    // for the same partition
    int32_t lowest_sequence = -1;  // of those batches; -1 before the first one
  };
  static constexpr uint32_t kSweepEvery = 4096;  // requests between sweeps for partitions that get no further batch
  void remove_stale();
  std::map<TopicPartition, Rejection> rejected_;
  uint32_t requests_ = 0;
  size_t bytes_ = 0;
};

}  // namespace kz::broker
