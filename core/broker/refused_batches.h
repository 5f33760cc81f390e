// RefusedBatches: which partitions of a connection's idempotent producer lack a batch that this broker has refused, so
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

class RefusedBatches {
 public:
  // Unanswered requests of an idempotent producer, at most (max.in.flight.requests.per.connection): whatever comes
  // later was sent by a client that knew of the refusal, and a gap is a gap.
  static constexpr uint32_t kUnansweredMax = 5;

  // A request of batches with sequences begins.
  void begin_request() {
    ++requests_;
    if (!refused_.empty()) forget_answered();
  }
  bool any() const { return !refused_.empty(); }
  // An estimate of the memory held.
  size_t bytes() const { return bytes_; }
  // A batch for this partition may have been sent behind a refused one.
  bool any(const TopicPartition& tp) const { return refused_.contains(tp); }
  // What to answer for a batch with this outcome: a gap behind a refused batch shares its refusal.
  kafka::ErrorCode settle(const TopicPartition& tp, kafka::ErrorCode outcome);
  // Whether it takes settle() to know.
  static bool concerns(kafka::ErrorCode outcome);

 private:
  struct Refusal {
    kafka::ErrorCode code;
    uint32_t request;  // the last one that had begun
  };
  void forget_answered();
  std::map<TopicPartition, Refusal> refused_;
  uint32_t requests_ = 0;
  size_t bytes_ = 0;
};

}  // namespace kz::broker
