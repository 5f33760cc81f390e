// The leader's view of its followers: their positions, the ISR committed by the controller, and the pending ISR that
// the leader has proposed. While an AlterPartition is in flight, the high watermark uses the maximal ISR (the union of
// both). No acknowledged record can then be lost, whether or not the controller accepts the proposal.
// Source: Partition.scala, Replica.scala @ 3.4.0; KIP-497 (AlterPartition).
// Not thread-safe. The owning Partition holds the lock and passes in the time.
#pragma once
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace kz::broker {

struct FollowerPosition {
  BrokerId id = -1;
  Offset log_start = -1;  // both offsets are -1 until the follower has fetched from this leader
  Offset log_end = -1;
  std::optional<TimePoint> caught_up;  // when the follower last reached the leader's log end offset
};

// When the latest request of a follower's fetch session arrived. A session does not visit the partitions that the
// follower has fully replicated, so each of its requests counts as a fetch of those partitions.
using LastFetchTime = std::shared_ptr<const std::atomic<TimePoint>>;

class Isr {
 public:
  // Starts a leader epoch. Followers in `isr` get a full replica.lag.time.max.ms to fetch, counted from the next
  // shrink(). If led_before is set, the known follower positions are kept.
  void become_leader(BrokerId self, const std::vector<BrokerId>& replicas, std::vector<BrokerId> isr, bool led_before);
  void resign();

  // The ISR as last committed by the controller.
  const std::vector<BrokerId>& committed() const { return committed_; }
  bool in_maximal_isr(BrokerId id) const;
  // Size of the maximal ISR.
  size_t maximal_size() const;

  // Records a follower's fetch at `offset`, which is its log end offset. leader_end is the leader's log end offset.
  // Returns nullopt if the follower is not a replica of this partition.
  struct FetchUpdate {
    bool start_moved = false;  // the follower's log start offset changed
  };
  std::optional<FetchUpdate> on_fetch(BrokerId follower, Offset offset, Offset log_start, Offset leader_end,
                                      TimePoint now, const LastFetchTime& session = nullptr);
  // Call when the log has grown. The followers that had reached its end were caught up until their latest request.
  void on_append();
  // Clears the position of a follower whose broker has left the cluster. Unless it is in the maximal ISR, it no longer
  // holds back the high watermark.
  void reset_follower(BrokerId follower);
  // Returns the lowest log end offset among the maximal ISR and the caught-up followers. The high watermark may advance
  // to this offset. Returns -1 if one of those followers has not fetched yet.
  Offset replicated_offset(Offset leader_end, TimePoint now, Duration lag_max) const;
  // Whether `follower` has been at the leader's log end offset within lag_max.
  bool is_caught_up(BrokerId follower, Offset leader_end, TimePoint now, Duration lag_max) const;
  // Whether every follower in the maximal ISR has the records below `offset`.
  bool has_reached(Offset offset) const;
  // Returns the positions of all followers, or only of those in the committed ISR.
  std::vector<FollowerPosition> positions(bool in_sync_only) const;

  // A follower confirms a round with its second fetch after the round began. The first one may have been in flight, but
  // the second one was sent later, so the follower still followed this leader. Returns the number of the new round.
  uint64_t begin_confirmation() { return ++round_; }
  // Whether every follower in the maximal ISR has confirmed `round`.
  bool is_confirmed(uint64_t round) const;
  // Whether `follower` is in the maximal ISR and has not confirmed the latest round.
  bool owes_confirmation(BrokerId follower) const;
  // Whether a follower in the maximal ISR has not reported its position within lag_max.
  bool has_silent_follower(TimePoint now, Duration lag_max) const;

  // Each of these returns the ISR to propose to the controller, or nullopt. A proposal stays pending until commit() or
  // abort_pending(). expand() adds `follower` if it has reached both the high watermark and the start offset of the
  // leader epoch. shrink() removes the followers that have not caught up within lag_max, silent ones that owe a
  // confirmation, and former replicas.
  std::optional<std::vector<BrokerId>> expand(BrokerId follower, Offset high_watermark, Offset epoch_start);
  std::optional<std::vector<BrokerId>> shrink(Offset leader_end, TimePoint now, Duration lag_max);
  // The pending ISR, if any.
  const std::optional<std::vector<BrokerId>>& pending() const { return pending_; }

  // Applies the controller's ISR, which may differ from the proposal.
  void commit(std::vector<BrokerId> isr);
  // Call when the controller has rejected the proposal. A follower that was to be added, for example one that is
  // shutting down, does not hold back the high watermark until it fetches again.
  void abort_pending();

 private:
  struct Follower : FollowerPosition {
    Offset leader_end_at_fetch = -1;
    TimePoint last_fetch;
    TimePoint grace_began;
    LastFetchTime session;  // set while the follower is at the log end offset
    std::optional<TimePoint> last_caught_up() const;
    void detach_session();
    bool grace_pending = false;  // in the ISR at the start of this epoch; the next shrink() starts its lag timer
    uint64_t round_at_fetch = 0;
    uint64_t confirmed_round = 0;
    bool is_silent(TimePoint now, Duration lag_max) const;
  };
  bool is_caught_up(const Follower& f, Offset leader_end, TimePoint now, Duration lag_max) const;

  BrokerId self_ = -1;
  uint64_t round_ = 0;
  std::vector<Follower> followers_;
  std::vector<BrokerId> committed_;
  std::optional<std::vector<BrokerId>> pending_;
};

}  // namespace kz::broker
