// One fetch request: reads its partitions within the limits and, when there is too little, waits for more.
// Source: ReplicaManager.fetchMessages, DelayedFetch.scala @ 3.4.0.
#pragma once
#include <memory>
#include <vector>

#include "core/broker/replica/delayed.h"
#include "core/broker/replica/fetch_session.h"
#include "core/broker/replica/isr_changes.h"
#include "core/broker/replica/partition.h"
#include "core/broker/request_context.h"
#include "core/broker/service.h"
#include "core/kafka/message/fetch.h"

namespace kz::broker {

// Owned by its reactor; registered with its partitions under the connection's id, so that a connection has one slot.
class FetchOperation final : public DelayedOperation {
 public:
  struct Options {
    int64_t min_bytes = 1;
    int64_t max_bytes = 0;
    FetchIsolation isolation = FetchIsolation::kHighWatermark;
    bool any_replica = false;  // a consumer that can be sent to the nearest
    std::string rack{};        // where it is; empty: it does not say, or replicas are not chosen by it
  };
  // isr (may be null): told when a follower has caught up.
  FetchOperation(Broker& broker, IsrChanges* isr, RequestContext context, kafka::FetchRequest request,
                 FetchSessions::Context session, Options options);

  // Answers now if it can (or must); else waits. The operation keeps itself alive through its partitions and timer.
  static void run(std::shared_ptr<FetchOperation> operation);
  void force_complete() override { check(true); }
  // An estimate of the memory that an operation for this request holds.
  static size_t memory_bytes(const kafka::FetchRequest& request);

 private:
  // One partition of the request, in its order.
  struct Slot {
    std::shared_ptr<Partition> partition;  // null: erroneous
    PartitionReadRequest read;
    PartitionRead result;
    Offset log_start_offset = -1;  // a follower's
    bool unresolved = false;       // unknown to the cluster: reported, but it does not end the wait
    bool noted = false;            // the leader knows that the follower is here
  };
  void resolve();
  void read_all();
  // What the leader learns of a follower from its request: once, as soon as it has taken over.
  void note_follower();
  std::optional<BrokerId> preferred_read_replica(const Slot& slot) const;
  // A follower that has to be slow gets nothing of this partition now.
  bool confirm(const Slot& slot) const;
  bool enough() const;
  void answer();
  // Returns the slot whose first batch is too expensive for the reactor if nothing else was converted, else null.
  Slot* down_convert();
  void down_convert_on_worker(Slot& slot);
  static void set_converted(Slot& slot, std::expected<Slice, kafka::ErrorCode> converted);
  void respond();
  bool beyond_quota(const kafka::FetchResponse& response);
  bool try_complete(bool timed_out) override;
  void unregister() override;

  Broker& broker_;
  IsrChanges* const isr_;
  RequestContext context_;
  kafka::FetchRequest request_;
  const FetchSessions::Context session_;
  const Options options_;
  const ConnId conn_;
  std::vector<Slot> slots_;
  int64_t readable_bytes_ = 0;
  bool must_answer_ = false;  // an error or a divergence was found
  bool waiting_ = false;
};

}  // namespace kz::broker
