#include "core/broker/replica/partition.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/planted_bugs.h"
#include "core/broker/replica/replication_quota.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/message/list_offsets.h"

namespace kz::broker {

using kafka::ErrorCode;
using kafka::ListOffsetsRequest;

namespace {

ErrorCode read_error(const Error& error) {
  switch (error.code) {
    case Errc::kOutOfRange:
      return ErrorCode::kOffsetOutOfRange;
    case Errc::kCorrupt:
    case Errc::kChecksum:
      return ErrorCode::kCorruptMessage;
    default:
      return ErrorCode::kKafkaStorageError;
  }
}

}  // namespace

Partition::Partition(BrokerId self, TopicPartition tp, std::shared_ptr<PartitionLog> log, Duration lag_max,
                     std::shared_ptr<TopicStats> traffic)
    : self_(self), tp_(std::move(tp)), log_(std::move(log)), lag_max_(lag_max), traffic_(std::move(traffic)) {
  configure(log_->config());
}

PartitionMetrics Partition::metrics() const {
  PartitionMetrics out = guarded_.with([&](const Inner& s) {
    PartitionMetrics f;
    f.behind = s.behind;
    if (!s.is_leader) return f;
    f.leads = true;
    f.leader_is_preferred = !s.replicas.empty() && s.replicas.front() == self_;
    f.reassigning = s.reassigning;
    f.replicas = static_cast<int32_t>(s.replicas.size() - std::min(s.adding, s.replicas.size()));
    f.in_sync = static_cast<int32_t>(s.isr.size());
    f.min_in_sync = static_cast<int32_t>(s.min_isr());
    return f;
  });

  out.offline = log_->offline();
  out.log_start = log_->log_start_offset();
  out.log_end = log_->log_end_offset();
  out.high_watermark = log_->high_watermark();
  out.last_stable = log_->last_stable_offset();
  out.bytes = log_->size_bytes();
  out.segments = static_cast<int64_t>(log_->segment_count());
  const ProducerSummary producers = log_->producer_summary();
  out.producer_ids = static_cast<int64_t>(producers.producers);
  out.oldest_txn_timestamp = producers.oldest_txn_timestamp;
  return out;
}

KafkaResult<bool> Partition::make_leader(const LeaderAndIsrPartition& requested) {
  // ReplicaManager has rejected requests that violate this.
  KZ_ASSERT(requested.leader == self_ && std::ranges::count(requested.isr, self_) == 1);

  // Step 1: accept the new epoch. Its start offset is unknown until the log reports it to on_epoch_started().
  const bool newer = guarded_.with([&](Inner& s) {
    if (requested.leader_epoch <= s.leader_epoch) return false;
    // A broker that did not lead before also resets what belongs to one period of leadership: the size of the
    // uncommitted records, and the first batches of unknown producers.
    s.leader_epoch_start_offset = INT64_MAX;
    s.log_leader_epoch = requested.leader_epoch;
    if (!s.is_leader) {
      s.becoming_leader = true;
      s.first_leader_epoch = requested.leader_epoch;
      s.uncommitted = {};
      s.first_batches = {};
    }
    return true;
  });
  if (!newer) return std::unexpected(ErrorCode::kStaleControllerEpoch);

  // Step 2: start the epoch in the log before any append can use it. An append in progress ends below the epoch's start
  // offset. The callback may run before or after step 3.
  log_->begin_leader_epoch(requested.leader_epoch,
                           [weak = weak_from_this(), epoch = requested.leader_epoch](Offset start) {
                             if (const auto self = weak.lock()) self->on_epoch_started(epoch, start);
                           });

  // Step 3: publish the leadership. From here on, check_append() returns the new epoch.
  const bool leader_changed = guarded_.with([&](Inner& s) {
    const bool was_leader = s.is_leader;
    s.is_leader = true;
    s.leader = self_;
    s.leader_epoch = requested.leader_epoch;
    s.partition_epoch = requested.partition_epoch;
    s.isr = requested.isr;
    s.replicas = requested.replicas;
    s.adding = requested.adding.size();
    s.reassigning = !requested.adding.empty() || !requested.removing.empty();
    s.behind = 0;
    s.followers.become_leader(self_, requested.replicas, requested.isr, was_leader);
    advance_high_watermark(s);
    return !was_leader;
  });

  wake_all();
  return leader_changed;
}

bool Partition::may_have_overtaken(int64_t producer_id, FirstBatches::Sequence sequence, bool after_rejection,
                                   TimePoint now) {
  // A batch is at risk after a rejection, and on a new leader. A follower counts too, because it may become the leader
  // before the batch is appended.
  const bool at_risk = guarded_.with([&](Inner& s) {
    if (sequence.second > 0 && (!s.is_leader || s.first_batches.is_new_leader(now) || after_rejection)) return true;
    // This batch can still be rejected. The one behind it must then not be taken for the producer's first.
    s.first_batches.forget(producer_id);
    return false;
  });
  if (!at_risk) return false;
  const bool known = log_->has_producer(producer_id);
  return guarded_.with([&](Inner& s) {
    if (known) s.first_batches.forget(producer_id);
    return !known && (!s.is_leader || !s.first_batches.admit(producer_id, sequence));
  });
}

void Partition::on_epoch_started(LeaderEpoch epoch, Offset start) {
  const bool awaited = guarded_.with([&](Inner& s) {
    if (s.log_leader_epoch != epoch) return false;
    s.leader_epoch_start_offset = start;
    s.becoming_leader = false;
    if (s.leader_epoch != epoch) return false;  // make_leader() has not finished yet, or the epoch is over
    advance_high_watermark(s);
    return true;
  });
  if (awaited) wake_all();
}

KafkaResult<bool> Partition::make_follower(const LeaderAndIsrPartition& requested) {
  KZ_ASSERT(requested.leader != self_);
  const auto leader_changed = guarded_.with([&](Inner& s) -> KafkaResult<bool> {
    if (requested.leader_epoch <= s.leader_epoch) return std::unexpected(ErrorCode::kStaleControllerEpoch);
    const bool changed = s.is_leader || s.leader != requested.leader;
    s.is_leader = false;
    s.leader = requested.leader;
    s.leader_epoch = requested.leader_epoch;
    s.partition_epoch = requested.partition_epoch;
    s.follows_in_sync = std::ranges::count(requested.isr, self_) > 0;
    s.isr.clear();  // only the leader tracks the ISR
    s.followers.resign();
    s.replicas = requested.replicas;
    return changed;
  });

  // Fence the log, so that it rejects the appends that were admitted in an older epoch and are still queued.
  bool fences = leader_changed.has_value();
  if (planted_bugs.append_after_resigning) fences = false;
  if (fences) log_->fence(requested.leader_epoch, {});
  wake_all();
  return leader_changed;
}

void Partition::stop() {
  const LeaderEpoch epoch = guarded_.with([](Inner& s) {
    s.is_leader = false;
    s.leader = -1;
    s.isr.clear();
    s.followers.resign();
    return s.leader_epoch;
  });
  log_->fence(epoch, {});
  wake_all();
}

KafkaResult<LeaderEpoch> Partition::check_append(int16_t acks) const {
  return guarded_.with([&](const Inner& s) -> KafkaResult<LeaderEpoch> {
    if (!s.is_leader) {
      if (planted_bugs.append_after_resigning) return s.leader_epoch;
      return std::unexpected(ErrorCode::kNotLeaderOrFollower);
    }
    KZ_ASSERT(s.leader == self_ && s.first_leader_epoch <= s.leader_epoch);
    KZ_ASSERT_MSG(s.isr.size() <= s.followers.maximal_size(), "the maximal ISR contains the committed ISR");
    if (acks == -1 && s.isr.size() < s.min_isr()) {
      return std::unexpected(ErrorCode::kNotEnoughReplicas);
    }
    return s.leader_epoch;
  });
}

AppendProgress Partition::after_append(LeaderEpoch epoch, Offset end_offset, int64_t appended_bytes) {
  return guarded_.with([&](Inner& s) {
    KZ_ASSERT_MSG(epoch <= s.leader_epoch, "leader epochs never decrease");

    // The log has grown, so the followers that were at its end are now behind, and their waiting fetches are woken.
    if (appended_bytes > 0) {
      s.followers.on_append();
      s.follower_listeners.notify(appended_bytes);
    }

    // The records may be committed already, if the followers replicated them before this call. Otherwise their size is
    // kept until the high watermark passes them, to wake the consumers with it. That happens at once if the leader has
    // no follower to wait for.
    if (const Offset high_watermark = log_->high_watermark(); high_watermark >= end_offset) {
      on_committed(s, high_watermark, appended_bytes);
    } else {
      s.uncommitted.add(appended_bytes);
      advance_high_watermark(s);
    }

    // Since check_append(), this broker may have lost the leadership, or the ISR may have shrunk.
    AppendProgress progress{.high_watermark = log_->high_watermark()};
    if (!s.has_led_since(epoch)) {
      progress.code = ErrorCode::kNotLeaderOrFollower;
    } else if (progress.high_watermark >= end_offset && s.followers.maximal_size() < s.min_isr()) {
      progress.code = ErrorCode::kNotEnoughReplicasAfterAppend;
    }
    return progress;
  });
}

KafkaResult<bool> Partition::committed(LeaderEpoch epoch, Offset end_offset) const {
  return guarded_.with([&](const Inner& s) -> KafkaResult<bool> {
    KZ_ASSERT_MSG(epoch <= s.leader_epoch, "leader epochs never decrease");
    if (!s.has_led_since(epoch)) return std::unexpected(ErrorCode::kNotLeaderOrFollower);
    if (log_->offline()) return std::unexpected(ErrorCode::kKafkaStorageError);
    if (log_->high_watermark() < end_offset) return false;
    if (s.followers.maximal_size() < s.min_isr()) {
      return std::unexpected(ErrorCode::kNotEnoughReplicasAfterAppend);
    }
    return true;
  });
}

bool Partition::isr_has_whole_log() const {
  return guarded_.with([&](const Inner& s) {
    if (s.becoming_leader) return false;
    const Offset end = log_->log_end_offset();
    return log_->high_watermark() >= end || (s.is_leader && s.followers.has_reached(end));
  });
}

ErrorCode Partition::check_leader(const Inner& s, LeaderEpoch current_leader_epoch, bool any_replica) const {
  // Check the epoch before leadership: a fenced client must refresh its metadata either way.
  if (current_leader_epoch >= 0) {
    if (current_leader_epoch < s.leader_epoch) return ErrorCode::kFencedLeaderEpoch;
    if (current_leader_epoch > s.leader_epoch) return ErrorCode::kUnknownLeaderEpoch;
  }
  return s.is_leader || (any_replica && s.leader >= 0) ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

ErrorCode Partition::check_leader(LeaderEpoch current_leader_epoch, bool any_replica) const {
  return guarded_.with([&](const Inner& s) { return check_leader(s, current_leader_epoch, any_replica); });
}

KafkaResult<Offset> Partition::delete_records_before(Offset offset) {
  if (const ErrorCode code = check_leader(-1); code != ErrorCode::kNone) return std::unexpected(code);
  if (log_->offline()) return std::unexpected(ErrorCode::kKafkaStorageError);
  // As in Partition.deleteRecordsOnLeader, cleanup.policy must include "delete".
  if (!log_->config().del) return std::unexpected(ErrorCode::kPolicyViolation);

  const Offset high_watermark = log_->high_watermark();
  const Offset target = offset == -1 ? high_watermark : offset;
  if (target < 0 || target > high_watermark) return std::unexpected(ErrorCode::kOffsetOutOfRange);

  if (target > log_->log_start_offset()) {
    if (!log_->set_log_start_offset(target)) return std::unexpected(ErrorCode::kKafkaStorageError);
  }
  wake_all();
  return target;
}

KafkaResult<std::vector<FollowerPosition>> Partition::followers(bool in_sync_only) const {
  return guarded_.with([&](const Inner& s) -> KafkaResult<std::vector<FollowerPosition>> {
    if (!s.is_leader) return std::unexpected(ErrorCode::kNotLeaderOrFollower);
    return s.followers.positions(in_sync_only);
  });
}

std::optional<IsrChange> Partition::make_isr_change(const Inner& s) const {
  if (!s.followers.pending()) return std::nullopt;
  KZ_ASSERT_MSG(s.is_leader && s.isr == s.followers.committed(), "a proposal is based on the committed ISR");
  const std::vector<BrokerId>& proposed = *s.followers.pending();
  KZ_ASSERT_MSG(std::ranges::count(proposed, self_) == 1, "a leader never removes itself");
  KZ_ASSERT_MSG(proposed.size() < s.isr.size() || proposed.size() == s.isr.size() + 1,
                "a proposal removes replicas or adds one");
  return IsrChange{tp_, request_topic_id(), s.leader_epoch, s.partition_epoch, proposed};
}

void Partition::advance_high_watermark(Inner& s) const {
  if (!s.is_leader || s.becoming_leader || s.high_watermark_stopped()) return;

  // The high watermark is the lowest log end offset of the replicas that count as in sync. It never moves backward.
  const Offset end = log_->log_end_offset();
  Offset replicated_offset = s.followers.replicated_offset(end, s.latest_time, lag_max_);
  KZ_ASSERT(replicated_offset <= end);
  KZ_ASSERT_MSG(s.followers.has_reached(replicated_offset), "the maximal ISR has every committed record");
  if (planted_bugs.commit_before_isr) replicated_offset = end;
  if (replicated_offset <= log_->high_watermark()) return;

  log_->set_high_watermark(replicated_offset);
  // The byte count is an upper bound. A waiter that finds too little data keeps waiting.
  const int64_t bytes = std::max<int64_t>(1, s.uncommitted.reveal(replicated_offset, end));
  on_committed(s, replicated_offset, bytes);
}

void Partition::on_committed(Inner& s, Offset high_watermark, int64_t bytes) {
  // Erasing a waiter under the lock never destroys it: the operation holds a reference of its own until it has called
  // remove_waiter().
  while (!s.waiters.empty() && s.waiters.begin()->first <= high_watermark) {
    s.waiters.begin()->second->wake(0);
    s.waiters.erase(s.waiters.begin());
  }
  s.consumer_listeners.notify(bytes);
  s.follower_listeners.notify(PartitionListener::kOffsetsOnly);
}

void Partition::wake_log_start_waiters(Inner& s) {
  for (auto it = s.waiters.lower_bound(kFollowerLogStart); it != s.waiters.end(); ++it) it->second->wake(0);
}

KafkaResult<FollowerProgress> Partition::follower_fetched(LeaderEpoch read_epoch, BrokerId follower, Offset offset,
                                                          Offset log_start, TimePoint now, const FollowerFetch& fetch) {
  return guarded_.with([&](Inner& s) -> KafkaResult<FollowerProgress> {
    KZ_ASSERT_MSG(read_epoch <= s.leader_epoch, "leader epochs never decrease");
    if (!s.has_led_since(read_epoch)) return std::unexpected(ErrorCode::kNotLeaderOrFollower);
    s.advance_time(now);
    // The session keeps a follower caught up until the next append, so it applies only at the current log end offset.
    const Offset end = log_->log_end_offset();
    const bool confirms = s.followers.owes_confirmation(follower);
    const auto update = s.followers.on_fetch(follower, offset, log_start, fetch.leader_end.value_or(end), now,
                                             offset >= end ? fetch.session : nullptr);
    if (!update) return std::unexpected(ErrorCode::kUnknownLeaderEpoch);
    if (update->start_moved || confirms) wake_log_start_waiters(s);
    // A broker that has lost its ZooKeeper session may go on fetching. It cannot join the ISR, so the high watermark
    // must not wait for it either. Source: Partition.isReplicaIsrEligible @ 3.9.1.
    if (!fetch.alive && !s.followers.in_maximal_isr(follower)) s.followers.reset_follower(follower);

    // A follower normally joins the ISR when it reaches the high watermark. But while the ISR is too small, the high
    // watermark is stopped and can be far behind the records acknowledged with acks=1. The follower must then have
    // caught up with the log end offset too.
    std::optional<IsrChange> change;
    const bool lags =
        s.high_watermark_stopped() && !s.followers.is_caught_up(follower, log_->log_end_offset(), now, lag_max_);
    if (!lags && s.followers.expand(follower, log_->high_watermark(), s.leader_epoch_start_offset))
      change = make_isr_change(s);

    advance_high_watermark(s);
    // The fetch session stops reading a partition only if `in_sync` is set. A recently caught-up follower outside the
    // ISR can hold back the high watermark until its time runs out. A fetch notices that moment sooner than the
    // periodic check, so the other followers keep reporting until the high watermark has reached them.
    const bool in_sync = std::ranges::count(s.isr, follower) > 0 && log_->high_watermark() >= offset;
    return FollowerProgress{std::move(change), in_sync};
  });
}

Partition::Confirmation Partition::begin_confirmation() {
  has_begun_confirmation_ = true;
  return guarded_.with([](Inner& s) {
    const Confirmation begun{s.leader_epoch, s.followers.begin_confirmation()};
    s.follower_listeners.notify(0);
    return begun;
  });
}

KafkaResult<bool> Partition::is_confirmed(const Confirmation& confirmation) const {
  return guarded_.with([&](const Inner& s) -> KafkaResult<bool> {
    if (!s.has_led_since(confirmation.epoch)) return std::unexpected(ErrorCode::kNotLeaderOrFollower);
    return s.followers.is_confirmed(confirmation.round);
  });
}

void Partition::broker_left(BrokerId id) {
  guarded_.with([&](Inner& s) {
    if (!s.is_leader) return;
    s.followers.reset_follower(id);
    s.follower_listeners.notify(PartitionListener::kOffsetsOnly);  // if it still fetches, it must report its position
    wake_log_start_waiters(s);
    advance_high_watermark(s);
  });
}

std::optional<IsrChange> Partition::maybe_shrink_isr(TimePoint now) {
  // No follower can fetch from an offline log. They must stay in the ISR, so that the controller can elect one of them.
  if (log_->offline()) return std::nullopt;
  return guarded_.with([&](Inner& s) -> std::optional<IsrChange> {
    // A follower outside the ISR that has stopped fetching holds back the high watermark only until its time runs out.
    s.advance_time(now);
    advance_high_watermark(s);
    // has_silent_follower() needs a report from each follower, also while the partition is idle.
    if (kafka::is_internal_topic(tp_.topic)) s.follower_listeners.notify(PartitionListener::kOffsetsOnly);

    if (!s.is_leader || !s.followers.shrink(log_->log_end_offset(), now, lag_max_)) return std::nullopt;
    return make_isr_change(s);
  });
}

void Partition::on_isr_committed(LeaderEpoch leader_epoch, int32_t partition_epoch, std::vector<BrokerId> isr,
                                 TimePoint now) {
  guarded_.with([&](Inner& s) {
    if (!s.is_leader || s.leader_epoch != leader_epoch || partition_epoch < s.partition_epoch) return;
    s.partition_epoch = partition_epoch;
    if (traffic_ && isr.size() != s.isr.size()) {
      traffic_->all().add(isr.size() < s.isr.size() ? TopicMetric::kIsrShrinks : TopicMetric::kIsrExpands, 1);
    }
    s.isr = isr;
    s.followers.commit(std::move(isr));
    s.advance_time(now);
    advance_high_watermark(s);
  });
  wake_all();
}

void Partition::on_isr_rejected(LeaderEpoch leader_epoch, int32_t partition_epoch) {
  guarded_.with([&](Inner& s) {
    if (s.leader_epoch != leader_epoch || s.partition_epoch != partition_epoch) return;
    s.followers.abort_pending();
    advance_high_watermark(s);
  });
}

std::optional<IsrChange> Partition::pending_isr_change(const IsrChange& sent) const {
  return guarded_.with([&](const Inner& s) -> std::optional<IsrChange> {
    if (!s.is_leader || s.leader_epoch != sent.leader_epoch || s.partition_epoch != sent.partition_epoch) return {};
    return make_isr_change(s);
  });
}

void Partition::follow_high_watermark(LeaderEpoch epoch, Offset leader_high_watermark) {
  guarded_.with([&](Inner& s) {
    if (s.is_leader || s.leader_epoch != epoch) return;
    KZ_ASSERT_MSG(s.isr.empty() && !s.followers.pending(), "a follower has no ISR state");
    s.behind = std::max<Offset>(0, leader_high_watermark - log_->log_end_offset());
    const Offset known = std::min(leader_high_watermark, log_->log_end_offset());
    if (known <= log_->high_watermark()) return;
    log_->set_high_watermark(known);
    s.consumer_listeners.notify(0);
  });
}

void Partition::subscribe(PartitionListener& listener, bool follower) {
  guarded_.with([&](Inner& s) {
    (follower ? s.consumer_listeners : s.follower_listeners).remove(listener);
    (follower ? s.follower_listeners : s.consumer_listeners).add(listener);
  });
}

void Partition::unsubscribe(PartitionListener& listener) {
  guarded_.with([&](Inner& s) {
    s.consumer_listeners.remove(listener);
    s.follower_listeners.remove(listener);
  });
}

void Partition::add_waiter(Offset offset, std::shared_ptr<DelayedOperation> waiter) {
  guarded_.with([&](Inner& s) {
    // A request may list a partition many times.
    const auto next = s.waiters.upper_bound(offset);
    if (next != s.waiters.begin() && std::prev(next)->first == offset && std::prev(next)->second == waiter) return;
    s.waiters.emplace_hint(next, offset, std::move(waiter));
  });
}

void Partition::remove_waiter(Offset offset, const DelayedOperation* waiter) {
  std::shared_ptr<DelayedOperation> removed;  // destroyed after the lock is released
  guarded_.with([&](Inner& s) {
    const auto [first, last] = s.waiters.equal_range(offset);
    const auto found = std::find_if(first, last, [&](const auto& entry) { return entry.second.get() == waiter; });
    if (found != last) removed = std::move(s.waiters.extract(found).mapped());
  });
}

void Partition::wake_all() {
  guarded_.with([](Inner& s) {
    for (const auto& [offset, waiter] : s.waiters) waiter->wake(0);
    s.consumer_listeners.notify(0);
    s.follower_listeners.notify(0);
  });
}

void Partition::release_waiters() {
  const auto released = guarded_.with([](Inner& s) { return std::exchange(s.waiters, {}); });
}

void Partition::configure(const LogConfig& config) {
  guarded_.with([&](Inner& s) {
    s.min_insync_replicas = config.min_insync_replicas;
    s.cap_min_insync_replicas = config.cap_min_insync_replicas;
    advance_high_watermark(s);
  });
  throttled_as_leader_ = includes_replica(config.leader_throttled_replicas, tp_.partition, self_);
  throttled_as_follower_ = includes_replica(config.follower_throttled_replicas, tp_.partition, self_);
}

// ---- Fetch, ListOffsets and OffsetsForLeaderEpoch ----

Offset Partition::readable_end(FetchIsolation isolation, Offset high_watermark, Offset last_stable) const {
  if (isolation == FetchIsolation::kLogEnd) return log_->log_end_offset();
  if (planted_bugs.expose_undecided) return high_watermark;
  return isolation == FetchIsolation::kHighWatermark ? high_watermark : last_stable;
}

void Partition::prefetch(const PartitionReadRequest& request) {
  const Offset upper = readable_end(request.isolation, log_->high_watermark(), log_->last_stable_offset());
  log_->prefetch({request.offset, std::max<int64_t>(request.max_bytes, 0), upper}, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->wake_all();
  });
}

PartitionRead Partition::read(const PartitionReadRequest& request) const {
  PartitionRead out;
  // While this broker is becoming leader, its log end offset can still change, so a follower gets an empty result. An
  // error would make an Apache follower back off for a second.
  bool too_early = false;
  out.code = guarded_.with([&](const Inner& s) {
    too_early = s.becoming_leader && request.isolation == FetchIsolation::kLogEnd;
    if (!too_early) out.read_epoch = s.leader_epoch;
    return check_leader(s, request.current_leader_epoch, request.any_replica);
  });
  if (out.code != ErrorCode::kNone) return out;

  if (log_->offline()) {
    out.code = ErrorCode::kKafkaStorageError;
    return out;
  }
  const Offset high_watermark = log_->high_watermark();
  const Offset last_stable = log_->last_stable_offset();
  const Offset start = log_->log_start_offset();
  // A read that comes too early gets an empty result instead of any of the following errors.
  const auto reject = [&](ErrorCode code) {
    out = PartitionRead{};
    if (!too_early) out.code = code;
  };

  // The reader names the epoch of its last batch. Its log diverges from ours if we do not have that epoch, or if the
  // epoch ends here before the fetch offset. It then gets no records, only the point to truncate to.
  if (request.last_fetched_epoch >= 0) {
    const EpochEnd end = log_->end_offset_for_epoch(request.last_fetched_epoch);
    if (end.epoch < 0 || end.end_offset < 0) {
      reject(ErrorCode::kOffsetOutOfRange);
      return out;
    }
    if (end.epoch < request.last_fetched_epoch || end.end_offset < request.offset) out.diverging_epoch = end;
  }
  if (too_early && out.diverging_epoch) return {};

  out.high_watermark = high_watermark;
  out.last_stable_offset = last_stable;
  out.log_start_offset = start;
  if (out.diverging_epoch) return out;

  // An offset between `upper` and the log end offset is valid, but there is nothing to read there yet.
  const Offset upper = out.upper_bound = readable_end(request.isolation, high_watermark, last_stable);
  const auto beyond_log_end = [&] { return request.offset > upper && request.offset > log_->log_end_offset(); };
  if (request.offset < start || beyond_log_end()) {
    reject(ErrorCode::kOffsetOutOfRange);
    return out;
  }
  out.at_end = !too_early && request.offset >= upper;
  const bool no_room = request.max_bytes <= 0 && !request.at_least_one;
  if (too_early || out.at_end || no_room) return out;

  const int64_t max_bytes = std::max<int64_t>(request.max_bytes, 0);
  const bool committed = request.isolation == FetchIsolation::kCommitted;
  // kWouldBlock means that the records are not in the page cache.
  auto read = log_->read_cached({.from = request.offset,
                                 .max_bytes = max_bytes,
                                 .upper_bound = upper,
                                 .at_least_one = request.at_least_one,
                                 .committed = committed});

  if (!read) {
    out.needs_prefetch = read.error().code == Errc::kWouldBlock;
    if (!out.needs_prefetch) reject(read_error(read.error()));
    return out;
  }

  // The read is limited if no batch fit, if its one batch exceeded the limit, or if it stopped before `upper`.
  out.records = std::move(read->records);
  out.limited = out.records.empty() ? !request.at_least_one
                                    : static_cast<int64_t>(out.records.size()) > max_bytes ||
                                          (read->end_offset >= 0 && read->end_offset < upper);
  if (committed) out.aborted = std::move(read->aborted);
  return out;
}

KafkaResult<std::optional<TimestampOffset>> Partition::offset_for_timestamp(int64_t timestamp,
                                                                            std::optional<FetchIsolation> isolation,
                                                                            LeaderEpoch current_leader_epoch,
                                                                            bool any_replica) const {
  // Right after an election, the high watermark can be below offsets that clients saw on the previous leader. The
  // latest offset must not move backward, so clients retry until the high watermark has reached the start of this
  // leader epoch (KIP-207). That is decided together with the role, and before the offset to return is read.
  bool lagging = false;
  LeaderEpoch leader_epoch = -1;
  const ErrorCode code = guarded_.with([&](const Inner& s) {
    lagging = isolation && s.leader_epoch_start_offset > log_->high_watermark();
    leader_epoch = s.leader_epoch;
    return check_leader(s, current_leader_epoch, any_replica);
  });
  if (code != ErrorCode::kNone) return std::unexpected(code);
  if (log_->offline()) return std::unexpected(ErrorCode::kKafkaStorageError);

  Offset limit = log_->log_end_offset();
  if (isolation == FetchIsolation::kCommitted) limit = log_->last_stable_offset();
  if (isolation == FetchIsolation::kHighWatermark) limit = log_->high_watermark();

  if (timestamp == ListOffsetsRequest::kLatest) {
    if (lagging) return std::unexpected(ErrorCode::kOffsetNotAvailable);
    return TimestampOffset{-1, limit, leader_epoch};
  }

  if (timestamp == ListOffsetsRequest::kEarliest) {
    const Offset start = log_->log_start_offset();
    const LeaderEpoch epoch = log_->epoch_for_offset(start);
    return TimestampOffset{-1, start, epoch};
  }

  // A record at or above the limit is not visible to this client yet, and counts as not found.
  const auto found =
      timestamp == ListOffsetsRequest::kMaxTimestamp ? log_->find_max_timestamp() : log_->find_by_timestamp(timestamp);
  if (!found) return std::unexpected(read_error(found.error()));
  if (found->offset >= 0 && found->offset < limit) return *found;
  if (lagging) return std::unexpected(ErrorCode::kOffsetNotAvailable);
  return std::optional<TimestampOffset>{};
}

KafkaResult<EpochEnd> Partition::end_offset_for_epoch(LeaderEpoch current_leader_epoch, LeaderEpoch epoch) const {
  if (const ErrorCode code = check_leader(current_leader_epoch); code != ErrorCode::kNone) return std::unexpected(code);
  if (log_->offline()) return std::unexpected(ErrorCode::kKafkaStorageError);
  if (state().becoming_leader) return std::unexpected(ErrorCode::kNotLeaderOrFollower);
  return log_->end_offset_for_epoch(epoch);
}

}  // namespace kz::broker
