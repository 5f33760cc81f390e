// One Fetch request. Reads its partitions within the size limits and waits if fewer than min_bytes are available.
// Source: ReplicaManager.fetchMessages, DelayedFetch.scala @ 3.4.0.
#pragma once
#include <memory>
#include <vector>

#include "core/broker/broker.h"
#include "core/broker/replica/alter_partition_manager.h"
#include "core/broker/replica/delayed_operation.h"
#include "core/broker/replica/fetch_session.h"
#include "core/broker/replica/partition.h"
#include "core/broker/request_context.h"
#include "core/kafka/message/fetch.h"

namespace kz::broker {

// Owned by its reactor. It registers with its partitions under the connection id, so each connection uses at most one
// waiter slot per partition.
class FetchOperation final : public DelayedOperation {
 public:
  struct Options {
    int64_t min_bytes = 1;
    int64_t max_bytes = 0;
    FetchIsolation isolation = FetchIsolation::kHighWatermark;
    bool any_replica = false;  // the consumer may fetch from a follower (KIP-392)
    std::string rack{};        // client.rack; empty if not set, or if rack-aware replica selection is off
  };
  // isr (may be null) receives the ISR expansion when a follower has caught up.
  FetchOperation(Broker& broker, AlterPartitionManager* isr, RequestContext context, kafka::FetchRequest request,
                 FetchSessions::Context session, Options options);

  // Responds immediately if possible, otherwise waits. Its partitions and its timer keep a waiting operation alive.
  static void run(std::shared_ptr<FetchOperation> operation);
  void force_complete() override { check(true); }
  // An estimate of the memory that an operation for this request holds.
  static size_t memory_bytes(const kafka::FetchRequest& request);

 private:
  // One partition of the request. Slots are in request order.
  struct Slot {
    std::shared_ptr<Partition> partition;  // null after an error
    PartitionReadRequest read;
    PartitionRead result;
    Offset log_start_offset = -1;   // as reported by a follower
    bool unresolved = false;        // unknown or unauthorized: reported, but does not end the wait
    bool follower_updated = false;  // the leader has recorded the follower's position
  };
  void resolve();
  void read_all();
  // Reports the follower's position to each partition, once per request, as soon as the partition has become leader.
  void update_follower_state();
  std::optional<BrokerId> preferred_read_replica(const Slot& slot) const;
  // Whether the leader's replication quota withholds this partition's records from the follower.
  bool should_throttle(const Slot& slot) const;
  bool is_satisfied() const;
  void complete();
  // Returns the slot whose first batch is too expensive to convert on the reactor, if no other slot was converted.
  // Otherwise returns null.
  Slot* down_convert();
  void down_convert_on_worker(Slot& slot);
  static void set_converted(Slot& slot, std::expected<Slice, kafka::ErrorCode> converted);
  void respond();
  bool apply_fetch_quota(const kafka::FetchResponse& response);
  bool try_complete(bool timed_out) override;
  void unregister() override;

  Broker& broker_;
  AlterPartitionManager* const isr_;
  RequestContext context_;
  kafka::FetchRequest request_;
  const FetchSessions::Context session_;
  const Options options_;
  const ConnId conn_;
  std::vector<Slot> slots_;
  int64_t readable_bytes_ = 0;
  bool must_respond_ = false;  // a partition has an error, a diverging epoch or a preferred read replica
  bool waiting_ = false;
};

}  // namespace kz::broker
