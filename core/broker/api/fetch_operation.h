// One Fetch request. Reads its partitions within the size limits and waits if fewer than min_bytes are available.
// Source: ReplicaManager.fetchMessages, DelayedFetch.scala @ 3.4.0.
#pragma once
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "core/broker/broker.h"
#include "core/broker/replica/alter_partition_manager.h"
#include "core/broker/replica/delayed_operation.h"
#include "core/broker/replica/fetch_session_cache.h"
#include "core/broker/replica/partition.h"
#include "core/broker/request/request_context.h"
#include "core/kafka/message/fetch.h"

namespace kz::broker {

// Owned by its reactor. It reads only the active entries of its session. A partition whose records are not in the page
// cache is empty until a disk thread has loaded them, so it does not delay the other partitions.
class FetchOperation final : public DelayedOperation {
 public:
  struct Options {
    BrokerId replica_id = -1;
    Duration max_wait{};
    int64_t min_bytes = 1;
    int64_t max_bytes = 0;
    FetchIsolation isolation = FetchIsolation::kHighWatermark;
    bool any_replica = false;  // the consumer may fetch from a follower (KIP-392)
    std::string rack{};        // client.rack; empty if not set, or if rack-aware replica selection is off
  };
  // isr (may be null) receives the ISR expansion when a follower has caught up.
  FetchOperation(Broker& broker, AlterPartitionManager* isr, RequestContext context, FetchSessionCache::Lease lease,
                 Options options);

  // Responds immediately if possible, otherwise waits. Its timer keeps a waiting operation alive.
  static void run(std::shared_ptr<FetchOperation> operation);
  void force_complete() override;
  // An estimate of the memory for reading this many partitions, excluding the session.
  static size_t memory_bytes(size_t partitions) { return sizeof(FetchOperation) + partitions * sizeof(Slot); }

 private:
  // One active entry of the session. Slots are in the session's order.
  struct Slot {
    FetchSession::Entry* entry = nullptr;
    std::shared_ptr<Partition> partition;  // null after an error
    PartitionRead result;
    bool unresolved = false;  // unknown or unauthorized: reported, but does not end the wait
    bool prefetching = false;
    bool report_position = false;   // the leader has yet to record the follower's position
    bool follower_current = false;  // the follower is in sync, and the partition has not changed since its report
  };
  using BytesByDirectory = std::map<std::string, int64_t>;
  bool from_follower() const { return options_.replica_id >= 0; }
  size_t held_bytes() const { return memory_bytes(slots_.size()) + lease_.session().bytes(); }
  // Creates the slots of the entries that have become active.
  void add_slots();
  void resolve(std::span<Slot> slots);
  static void fail_slot(Slot& slot, kafka::ErrorCode code);
  PartitionReadRequest read_request(const Slot& slot) const;
  bool may_be_on_another_leader(const Slot& slot) const;
  void read_all();
  void read(Slot& slot, int64_t max_bytes, bool at_least_one);
  void prefetch(Slot& slot, BytesByDirectory& prefetched);
  // Reports the follower's position to each partition, once per request, as soon as the partition has become leader.
  void update_follower_state();
  std::optional<BrokerId> preferred_read_replica(const Slot& slot) const;
  // Whether the leader's replication quota withholds this partition's records from the follower.
  bool should_throttle(const Slot& slot) const;
  bool is_long_poll() const { return options_.max_wait > Duration{} && options_.min_bytes > 0; }
  int64_t min_bytes() const;
  bool lingering() const { return linger_ > Duration{}; }
  bool is_satisfied() const;
  bool has_many_duplicates() const;
  void complete();
  // Returns the slot whose first batch is too expensive to convert on the reactor, if no other slot was converted.
  // Otherwise returns null.
  Slot* down_convert();
  void down_convert_on_worker(Slot& slot);
  static void set_converted(Slot& slot, std::expected<Slice, kafka::ErrorCode> converted);
  void respond();
  bool in_response(const Slot& slot) const { return !lease_.incremental() || slot.entry->must_respond(slot.result); }
  kafka::FetchResponse::PartitionData take_result(Slot& slot) const;
  void record_traffic(const Slot& slot) const;
  bool apply_fetch_quota();
  bool try_complete(bool timed_out) override;
  void unregister() override;

  Broker& broker_;
  AlterPartitionManager* const isr_;
  RequestContext context_;
  FetchSessionCache::Lease lease_;  // empty after the response
  const Options options_;
  TimePoint disk_deadline_;
  Duration linger_{};  // the first part of a follower's wait (FetchLinger); zero once it is over
  std::vector<Slot> slots_;
  int64_t readable_bytes_ = 0;
  bool must_respond_ = false;  // a partition has a backlog, an error, a diverging epoch or a preferred read replica
  bool needs_disk_ = false;    // a partition has records that are not in the page cache
  bool max_wait_over_ = false;
  bool waiting_ = false;
};

}  // namespace kz::broker
