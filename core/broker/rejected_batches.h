// RejectedBatches: which partitions of a connection's idempotent producer lack a batch that this broker has refused, so
// that the ones sent behind it are not taken for a gap.
// A producer numbers its batches for each partition and has up to five requests under way. When the first comes before
// this broker leads and the second just after, the second has the wrong sequence through no fault of its client, which
// could do nothing but begin again (OUT_OF_ORDER_SEQUENCE_NUMBER; librdkafka gives up for good); and a log that does
// not know the producer would take it for its first. So it shares the refusal, and the client repeats both in order.
// Thread rule: the connection's reactor.
#pragma once
#include <cstdint>
#include <map>

#include "core/base/topic_partition.h"
#include "core/kafka/error.h"

namespace kz::broker {

class RejectedBatches {
 public:
  // The most batches that an idempotent producer has in flight for one partition. Whatever comes later was sent by a
  // client that knew of the rejection, and a gap is a gap. Requests for other partitions do not count: librdkafka sends
  // one request per partition, and may have queued any number of them between two batches.
  static constexpr uint32_t kUnansweredMax = 5;

  // A request of batches with sequences begins.
  void begin_request() {
    if (++requests_ % kSweepEvery == 0) forget_old();
  }
  bool any() const { return !rejected_.empty(); }
  // An estimate of the memory held.
  size_t bytes() const { return bytes_; }
  // Counts a batch for this partition. True if it may have been sent behind a rejected one.
  bool note_batch(const TopicPartition& tp);
  // What to answer for a batch with this outcome: a gap behind a refused batch shares its refusal.
  kafka::ErrorCode settle(const TopicPartition& tp, kafka::ErrorCode outcome);
  // Whether it takes settle() to know.
  static bool concerns(kafka::ErrorCode outcome);

 private:
  struct Rejection {
    kafka::ErrorCode code;
    uint32_t request;            // the last one that had begun
    uint32_t later_batches = 0;  // for the same partition
  };
  static constexpr uint32_t kSweepEvery = 4096;  // requests; for partitions that get no further batch
  void forget_old();
  std::map<TopicPartition, Rejection> rejected_;
  uint32_t requests_ = 0;
  size_t bytes_ = 0;
};

}  // namespace kz::broker
