#include "core/broker/api/fetch_operation.h"

#include <algorithm>
#include <utility>

#include "core/broker/api/authorize/access.h"
#include "core/broker/api/leader_hints.h"
#include "core/broker/replica/down_conversion.h"
#include "core/broker/replica/replica_selector.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// How long a fetch may wait for the disk, if that is longer than its max_wait_ms.
constexpr Duration kFetchDiskWaitMax = ms(1000);

bool same_topic(const FetchSession::Key& a, const FetchSession::Key& b) {
  return a.topic_id == b.topic_id && a.topic == b.topic;
}

}  // namespace

FetchOperation::FetchOperation(Broker& broker, AlterPartitionManager* isr, RequestContext context,
                               FetchSessionCache::Lease lease, Options options)
    : DelayedOperation(context.reactor()),
      broker_(broker),
      isr_(isr),
      context_(std::move(context)),
      lease_(std::move(lease)),
      options_(std::move(options)),
      disk_deadline_(context_.now().mono + kFetchDiskWaitMax),
      max_wait_over_(!is_long_poll()) {}

void FetchOperation::run(std::shared_ptr<FetchOperation> operation) {
  FetchOperation& op = *operation;
  FetchSession& session = op.lease_.session();
  op.add_slots();

  // Only the first slots report the follower's position. Slots that are added during the wait do not, because by then
  // the follower may have restarted with a shorter log.
  for (Slot& slot : op.slots_) slot.report_position = op.from_follower();
  op.read_all();
  op.update_follower_state();

  // While records arrive steadily, a follower's fetch lingers briefly to collect more of them, like a producer's
  // linger.ms. That saves requests. FetchLinger chooses the time, which is zero on a quiet cluster.
  if (op.from_follower() && op.is_long_poll()) {
    const Duration linger = session.linger().on_request(op.executor().now().mono, op.readable_bytes_ > 0);
    op.linger_ = std::min(linger, op.options_.max_wait);
  }

  // Respond at once if there is enough to send, or if waiting is pointless or too expensive.
  const bool none_resolved = op.slots_.size() == session.size() && std::ranges::all_of(op.slots_, &Slot::unresolved);
  if (none_resolved || op.is_satisfied() || op.has_many_duplicates()) return op.complete();

  // Otherwise wait for the session to report changes. The first timer ends the linger, or else max_wait. A request that
  // is not a long poll gets here only because it waits for the disk.
  op.waiting_ = true;
  // Parking charges the memory of the request to its connection instead of the shared budgets. If all connections
  // together hold too much, the broker evicts the largest by closing them. The wanted bytes are how much must arrive
  // before try_complete() runs again, and add_pending() cancels the wait if the connection closes.
  op.context_.park_evictable(op.held_bytes());
  op.set_wanted_bytes(op.min_bytes() - op.readable_bytes_);
  session.set_waiter(&op);
  op.context_.session().add_pending(operation);
  op.count_as_waiting(op.broker_.replicas().traffic(), TopicMetric::kDelayedFetches);
  op.start(op.lingering() ? op.linger_ : op.is_long_poll() ? op.options_.max_wait : kFetchDiskWaitMax);
}

// Whether a full request lists the same partitions many times. Such a request is not allowed to wait, because each of
// its entries would add to the cost of every append to that partition.
bool FetchOperation::has_many_duplicates() const {
  constexpr size_t kDuplicatesMax = 16;
  if (lease_.incremental() || slots_.size() <= kDuplicatesMax) return false;
  std::vector<const Partition*> partitions;
  for (const Slot& slot : slots_) {
    if (slot.partition) partitions.push_back(slot.partition.get());
  }
  std::ranges::sort(partitions);
  return std::ranges::unique(partitions).size() > kDuplicatesMax;
}

void FetchOperation::force_complete() {
  disk_deadline_ = {};
  linger_ = {};
  check(true);
}

void FetchOperation::add_slots() {
  const auto& active = lease_.session().active();
  const size_t before = slots_.size();
  if (active.size() == before) return;
  slots_.resize(active.size());
  for (size_t i = before; i < active.size(); ++i) slots_[i].entry = active[i];
  resolve(std::span(slots_).subspan(before));
  const auto order = [](const Slot& slot) { return slot.entry->order(); };
  if (!std::ranges::is_sorted(slots_, {}, order)) std::ranges::sort(slots_, {}, order);
}

// Each request authorizes the partitions that it reads, because the ACLs may have changed since they were cached.
void FetchOperation::resolve(std::span<Slot> slots) {
  const bool by_id = context_.version() >= 13;
  const MetadataImagePtr image = by_id ? broker_.image() : nullptr;
  const Access access(broker_, context_);
  const bool follower_authorized = from_follower() && access.cluster(kafka::AclOperation::kClusterAction);
  const auto readable_name = [&](const FetchSession::Key& key) -> KafkaResult<std::string_view> {
    const TopicInfo* info = by_id ? image->topic(key.topic_id) : nullptr;
    if (by_id && !info) return std::unexpected(ErrorCode::kUnknownTopicId);
    const std::string_view name = info ? info->name : key.topic;
    if (from_follower() ? follower_authorized : access.topic(kafka::AclOperation::kRead, name)) return name;
    return std::unexpected(ErrorCode::kTopicAuthorizationFailed);
  };

  KafkaResult<std::string_view> topic;
  for (size_t i = 0; i < slots.size(); ++i) {
    Slot& slot = slots[i];
    const FetchSession::Key& key = slot.entry->key;
    if (i == 0 || !same_topic(key, slots[i - 1].entry->key)) topic = readable_name(key);
    auto partition = topic ? broker_.replicas().find_or_error(*topic, key.partition) : std::unexpected(topic.error());
    if (!partition) {
      slot.result.code = partition.error();
      slot.unresolved = !waiting_ && (!topic || partition.error() == ErrorCode::kUnknownTopicOrPartition);
    } else if (by_id && is_other_topic((*partition)->topic_id(), key.topic_id)) {
      slot.result.code = ErrorCode::kInconsistentTopicId;
    } else {
      slot.partition = std::move(*partition);
    }
  }
}

void FetchOperation::fail_slot(Slot& slot, ErrorCode code) {
  slot.partition.reset();
  slot.result = {};
  slot.result.code = code;
}

void FetchOperation::update_follower_state() {
  if (!from_follower()) return;
  const bool alive = broker_.image()->alive(options_.replica_id);

  // The sender is not a replica of this partition. If it sent a leader epoch, it gets `with_epoch`.
  const auto reject = [&](Slot& slot, ErrorCode with_epoch) {
    fail_slot(slot, slot.entry->params.current_leader_epoch < 0 ? ErrorCode::kNotLeaderOrFollower : with_epoch);
    must_respond_ = true;
  };
  for (Slot& slot : slots_) {
    if (!slot.report_position) continue;

    // A sender that is not a replica must not be told that its offset is out of range.
    const bool out_of_range = slot.partition && slot.result.code == ErrorCode::kOffsetOutOfRange;
    if (out_of_range && std::ranges::count(slot.partition->state().replicas, options_.replica_id) == 0) {
      reject(slot, ErrorCode::kUnknownLeaderEpoch);
    }

    // The fetch offset counts as the follower's log end offset only if the read found its log consistent with ours.
    // While this broker is still becoming leader, the read has no epoch, and a later pass reports.
    const bool consistent = slot.partition && slot.result.code == ErrorCode::kNone && !slot.result.diverging_epoch;
    if (!consistent || slot.result.read_epoch < 0) continue;

    // The partition keeps a pointer to the session's last fetch time. While the follower is at the log end offset, each
    // later request counts as a fetch of this partition, even if it skips the idle entry.
    slot.report_position = false;
    const auto& params = slot.entry->params;
    const FollowerFetch fetch{
        .session = lease_.session().last_fetch_time(), .leader_end = slot.result.upper_bound, .alive = alive};
    auto progress = slot.partition->follower_fetched(slot.result.read_epoch, options_.replica_id, params.fetch_offset,
                                                     params.log_start_offset, executor().now().mono, fetch);
    if (!progress) {
      reject(slot, progress.error());
      continue;
    }

    slot.follower_current = progress->in_sync;
    // Records may have been committed since the read. A follower that saw them in the high watermark would conclude
    // that it lags, and apply its throttle while acks=all producers wait for it.
    slot.result.high_watermark = std::min(slot.partition->log().high_watermark(), slot.result.upper_bound);
    // If the follower has caught up, the controller is asked to add it to the ISR.
    if (progress->expansion && isr_ != nullptr) isr_->enqueue(std::move(*progress->expansion));
  }

  // The follower confirms the leadership with its next requests, so this one must not wait, or leave the entry idle.
  for (Slot& slot : slots_) {
    if (!slot.partition || slot.result.read_epoch < 0 || !slot.partition->awaits_fetch_of(options_.replica_id))
      continue;
    slot.follower_current = false;
    must_respond_ = true;
  }
}

std::optional<BrokerId> FetchOperation::preferred_read_replica(const Slot& slot) const {
  if (options_.rack.empty()) return std::nullopt;
  const auto followers = slot.partition->followers(true);
  if (!followers || followers->empty()) return std::nullopt;
  return select_read_replica(*broker_.image(), broker_.id(), *followers, slot.entry->params.fetch_offset, options_.rack,
                             context_.connection().listener);
}

// In-sync followers are never throttled. Source: ReplicaManager.shouldLeaderThrottle. Neither is a follower that has
// reached the high watermark, which would be in Apache's ISR.
bool FetchOperation::should_throttle(const Slot& slot) const {
  if (!from_follower() || !slot.partition->throttled_as_leader()) return false;
  if (!broker_.replicas().leader_quota().exceeded(executor().now().mono)) return false;
  if (slot.entry->params.fetch_offset >= slot.partition->log().high_watermark()) return false;

  // The high watermark waits for a follower that has caught up, so throttling it would stall acks=all producers.
  const auto caught_up = [&](const FollowerPosition& f) {
    return f.id == options_.replica_id && f.caught_up &&
           executor().now().mono - *f.caught_up <= ms(broker_.config().replica_lag_time_max_ms);
  };
  if (const auto all = slot.partition->followers(false); all && std::ranges::any_of(*all, caught_up)) return false;

  const auto in_sync = slot.partition->followers(true);
  return in_sync && std::ranges::find(*in_sync, options_.replica_id, &FollowerPosition::id) == in_sync->end();
}

PartitionReadRequest FetchOperation::read_request(const Slot& slot) const {
  const auto& params = slot.entry->params;
  return {.offset = params.fetch_offset,
          .max_bytes = std::min<int64_t>(params.partition_max_bytes, options_.max_bytes),
          .current_leader_epoch = params.current_leader_epoch,
          .last_fetched_epoch = params.last_fetched_epoch,
          .isolation = options_.isolation,
          .any_replica = options_.any_replica};
}

// Whether an offset that is out of range here may be valid on the real leader. OFFSET_OUT_OF_RANGE would then make the
// consumer reset its position, and skip or repeat records. A consumer that sends a leader epoch is already protected
// (KIP-320), and one with a rack may have been sent to a follower, and then asks the leader (KIP-392).
bool FetchOperation::may_be_on_another_leader(const Slot& slot) const {
  const auto& params = slot.entry->params;
  if (options_.isolation == FetchIsolation::kLogEnd || params.current_leader_epoch >= 0) return false;
  if (params.fetch_offset < slot.partition->log().log_start_offset()) return false;

  // The doubt is read before the role. A deposed leader first changes its role and then ends the doubt, so the opposite
  // order could see the old role and no doubt.
  const bool in_doubt = broker_.leadership_may_be_stale(executor().clock());
  const Partition::State state = slot.partition->state();
  return state.is_leader ? in_doubt && state.replicas.size() > 1 : in_doubt || options_.rack.empty();
}

void FetchOperation::read(Slot& slot, int64_t max_bytes, bool at_least_one) {
  // Subscribe before reading, so that a change right after the read is not missed.
  slot.entry->subscribe(slot.partition, from_follower());
  slot.prefetching = slot.follower_current = false;

  PartitionReadRequest request = read_request(slot);
  const auto preferred = preferred_read_replica(slot);
  const bool skip_records = preferred || should_throttle(slot);
  request.max_bytes = skip_records ? 0 : std::min(request.max_bytes, max_bytes);
  request.at_least_one = at_least_one && !skip_records;
  slot.result = slot.partition->read(request);

  if (slot.result.code == ErrorCode::kOffsetOutOfRange && may_be_on_another_leader(slot)) {
    slot.result.code = ErrorCode::kNotLeaderOrFollower;
  }

  if (preferred && slot.result.code == ErrorCode::kNone) {
    slot.result.preferred_replica = *preferred;
    slot.result.at_end = false;
  }
}

// Loads about one response per log directory, so that a hung disk does not use up the share of the others.
void FetchOperation::prefetch(Slot& slot, BytesByDirectory& prefetched) {
  needs_disk_ = true;
  int64_t& bytes = prefetched[broker_.replicas().store().directory_of(slot.partition->topic_partition())];
  if (bytes > 0 && bytes >= options_.max_bytes) return;
  const PartitionReadRequest request = read_request(slot);
  bytes += std::max<int64_t>(1, std::min(request.max_bytes, slot.partition->log().size_bytes()));
  if (!std::exchange(slot.prefetching, true)) slot.partition->prefetch(request);
}

void FetchOperation::read_all() {
  BytesByDirectory prefetched;
  readable_bytes_ = 0;
  must_respond_ = false;

  // Each finished prefetch causes another pass, and so does the end of the linger. Such a pass keeps the records that
  // it has already read, if their partition is unchanged and they still fit.
  const bool keep_records = std::exchange(needs_disk_, false) || lingering();
  for (Slot& slot : slots_) {
    if (!slot.partition) {
      must_respond_ = must_respond_ || !slot.unresolved;
      continue;
    }

    const PartitionRead& result = slot.result;
    const auto had_bytes = static_cast<int64_t>(result.records.size());
    const bool is_still_valid = had_bytes > 0 && readable_bytes_ + had_bytes <= options_.max_bytes && keep_records;
    // Unless the partition has changed, another read is useless if the last one started at the end, or needs the disk.
    // Neither result has records. A finished prefetch counts as a change.
    const bool can_keep_result = result.at_end || result.needs_prefetch || is_still_valid;
    if (slot.entry->changed() || !can_keep_result) {
      // The first non-empty partition returns a batch even if it exceeds the limits.
      read(slot, std::max<int64_t>(0, options_.max_bytes - readable_bytes_), readable_bytes_ == 0);
    }
    if (result.needs_prefetch) prefetch(slot, prefetched);
    readable_bytes_ += static_cast<int64_t>(result.records.size());

    // Some results end the wait for min_bytes. One is a backlog: the size limit or the end of a segment has left out
    // records, and waiting would only delay them.
    const bool backlog = result.limited && readable_bytes_ > 0;
    must_respond_ = must_respond_ || backlog || result.code != ErrorCode::kNone || result.diverging_epoch ||
                    result.preferred_replica >= 0;
  }
}

int64_t FetchOperation::min_bytes() const {
  return lingering() ? std::max(options_.min_bytes, std::min(FetchLinger::kBatchBytes, options_.max_bytes))
                     : options_.min_bytes;
}

bool FetchOperation::is_satisfied() const {
  if (needs_disk_ && executor().now().mono < disk_deadline_) {
    // Apache Kafka reads from the disk before it responds, so clients may take an empty result for the end of the log.
    const bool consumer_would_get_nothing = readable_bytes_ == 0 && !must_respond_ && !from_follower();
    if (!is_long_poll() || consumer_would_get_nothing) return false;
  }
  return max_wait_over_ || must_respond_ || readable_bytes_ >= min_bytes();
}

bool FetchOperation::try_complete(bool timed_out) {
  lease_.session().collect_changes();
  // Partitions may have been removed or replaced since the last check.
  for (Slot& slot : slots_) {
    if (!slot.partition || !slot.entry->changed()) continue;
    const TopicPartition& tp = slot.partition->topic_partition();
    const auto now = broker_.replicas().find_or_error(tp.topic, tp.partition);
    if (!now || *now != slot.partition) fail_slot(slot, now ? ErrorCode::kNotLeaderOrFollower : now.error());
  }

  add_slots();
  read_all();
  update_follower_state();

  // The timer fires up to three times: at the end of the linger, of max_wait, and of the wait for the disk.
  const Duration lingered = timed_out ? std::exchange(linger_, {}) : Duration{};
  if (timed_out && lingered == Duration{}) max_wait_over_ = true;

  if (is_satisfied()) {
    complete();
    return true;
  }

  // Keep waiting. After max_wait, any new data is a reason to check again.
  if (timed_out) set_timer(max_wait_over_ ? disk_deadline_ - executor().now().mono : options_.max_wait - lingered);
  set_wanted_bytes(max_wait_over_ ? 1 : min_bytes() - readable_bytes_);
  return false;
}

void FetchOperation::unregister() {
  if (lease_) lease_.session().set_waiter(nullptr);
  context_.session().drop_pending(this);
}

void FetchOperation::complete() {
  if (context_.version() < kFirstVersionReadAsStored) {
    for (Slot& slot : slots_) {
      const ErrorCode code = slot.partition
                                 ? check_down_conversion(*slot.partition, context_.version(), from_follower())
                                 : ErrorCode::kNone;
      if (code != ErrorCode::kNone) set_converted(slot, std::unexpected(code));
    }
  }

  // Old clients need converted records. A batch that is too expensive for the reactor goes to a worker.
  Slot* const expensive = context_.version() < kFirstVersionWithBatches ? down_convert() : nullptr;
  expensive != nullptr ? down_convert_on_worker(*expensive) : respond();
}

void FetchOperation::set_converted(Slot& slot, std::expected<Slice, ErrorCode> converted) {
  if (converted) {
    slot.result.records = Chain(converted->empty() && slot.result.limited ? partial_message() : std::move(*converted));
  } else {
    slot.result = {};
    slot.result.code = converted.error();
  }
}

// Converted records stay in memory until the client reads them, so a response holds only as much as the reactor's
// budget covers. The client gets the rest with its next fetch.
FetchOperation::Slot* FetchOperation::down_convert() {
  // The budget limits the work of decompressing and rewriting to milliseconds. Each conversion deducts its share.
  CodecBudget budget = broker_.resources().reactor_budget(static_cast<size_t>(readable_bytes_));

  // Old clients list their partitions in a fixed order. A varying start keeps the last ones from starving. The seed
  // includes the time, because a client may use one correlation id for all requests.
  const int64_t seed = context_.correlation_id() + executor().now().wall_ms;
  const size_t start = Rng(static_cast<uint64_t>(seed))() % std::max<size_t>(slots_.size(), 1);

  Slot* expensive = nullptr;
  bool any = false;
  for (size_t i = 0; i < slots_.size(); ++i) {
    Slot& slot = slots_[(start + i) % slots_.size()];
    if (slot.result.records.empty()) continue;
    if (budget.bytes == 0) {
      slot.result.records = {};
      continue;
    }

    auto converted =
        down_convert_records(slot.result.records, slot.partition->traffic().get(), broker_.replicas().store(),
                             slot.entry->params.fetch_offset, context_.version(), budget);
    if (converted || converted.error() != ErrorCode::kMessageTooLarge) {
      any = any || (converted && !converted->empty());
      set_converted(slot, std::move(converted));
      continue;
    }

    // The rest of the budget does not cover this slot's first batch, so the conversion ends here. If nothing has been
    // converted yet, a worker takes that batch, so that the client makes progress.
    budget.bytes = 0;
    if (any) {
      slot.result.records = {};
    } else {
      expensive = &slot;
    }
  }
  return expensive;
}

void FetchOperation::down_convert_on_worker(Slot& slot) {
  context_.park(held_bytes());
  broker_.resources().offload([this, self = shared_from_this(), &slot,
                               records = std::move(slot.result.records)]() mutable {
    if (context_.session().closed()) return false;
    CodecBudget budget = broker_.resources().worker_budget(0);
    auto converted = down_convert_records(records, slot.partition->traffic().get(), broker_.replicas().store(),
                                          slot.entry->params.fetch_offset, context_.version(), budget, 1);
    executor().post([this, self, &slot, converted = std::move(converted)]() mutable {
      if (!converted && converted.error() == ErrorCode::kMessageTooLarge) {
        log::Logger("kafka.server.KafkaApis")
            .warn(
                "The batch at offset {} of {}-{} is too large to down-convert for {}. Upgrade the client to Kafka 0.11 "
                "or later",
                slot.entry->params.fetch_offset, slot.partition->topic_partition().topic,
                slot.partition->topic_partition().partition, context_.describe_client());
      }
      set_converted(slot, std::move(converted));
      respond();
    });
    return false;
  });
}

kafka::FetchResponse::PartitionData FetchOperation::take_result(Slot& slot) const {
  PartitionRead& result = slot.result;
  kafka::FetchResponse::PartitionData data;
  data.partition_index = slot.entry->key.partition;
  // Clients up to version 5 may not know KAFKA_STORAGE_ERROR. NOT_LEADER_OR_FOLLOWER makes them refresh their metadata.
  const bool old = context_.version() <= 5;
  data.error_code = old && result.code == ErrorCode::kKafkaStorageError ? ErrorCode::kNotLeaderOrFollower : result.code;
  data.high_watermark = result.high_watermark;
  data.last_stable_offset = result.last_stable_offset;
  data.log_start_offset = result.log_start_offset;
  data.preferred_read_replica = result.preferred_replica;

  if ((options_.isolation == FetchIsolation::kCommitted && result.code == ErrorCode::kNone) || slot.unresolved) {
    auto& aborted = data.aborted_transactions.emplace();
    for (const AbortedTxn& txn : result.aborted) aborted.push_back({txn.producer_id, txn.first_offset});
  } else {
    data.aborted_transactions.reset();
  }

  if (result.diverging_epoch)
    data.diverging_epoch = {result.diverging_epoch->epoch, result.diverging_epoch->end_offset};
  data.records = kafka::RecordsOut(std::move(result.records));
  return data;
}

void FetchOperation::record_traffic(const Slot& slot) const {
  const auto bytes = static_cast<int64_t>(slot.result.records.size());
  if (from_follower() && slot.partition->throttled_as_leader()) {
    broker_.replicas().leader_quota().record(bytes, executor().now().mono);
  }
  TopicStats* const traffic = slot.partition->traffic().get();
  if (traffic == nullptr) return;
  traffic->add(TopicMetric::kFetchRequests, 1);
  if (slot.result.code == ErrorCode::kCorruptMessage || slot.result.code == ErrorCode::kUnknownServerError) {
    traffic->add(TopicMetric::kFailedFetchRequests, 1);
  }
  if (bytes == 0) return;
  if (from_follower()) {
    traffic->all().add(TopicMetric::kReplicationBytesOut, bytes);
  } else {
    traffic->add(TopicMetric::kBytesOut, bytes);
  }
}

void FetchOperation::respond() {
  kafka::FetchResponse response;

  // A consumer over its quota gets an empty response. skip() returns the id of its existing session, if any, without
  // recording the results as sent.
  if (!from_follower() && apply_fetch_quota()) {
    response.session_id = FetchSessionCache::skip(std::move(lease_));
    return context_.respond(response);
  }

  const FetchSession::Key* previous = nullptr;
  for (Slot& slot : slots_) {
    if (slot.partition) record_traffic(slot);
    // An entry with nothing left to read becomes idle, and later requests skip it. A follower's entry also stays active
    // until the follower is in sync, because the leader still needs its position reports.
    const bool included = in_response(slot);
    const bool idle = slot.result.at_end && (!from_follower() || slot.follower_current);
    lease_.session().on_response(*slot.entry, slot.result, idle);
    if (!included) continue;

    const FetchSession::Key& key = slot.entry->key;
    if (previous == nullptr || !same_topic(key, *previous)) response.responses.push_back({key.topic, key.topic_id, {}});
    previous = &key;
    auto& data = response.responses.back().partitions.emplace_back(take_result(slot));

    // Tell a client that has asked the wrong broker where the leader is (KIP-951).
    const bool wrong_leader =
        data.error_code == ErrorCode::kNotLeaderOrFollower || data.error_code == ErrorCode::kFencedLeaderEpoch;
    if (wrong_leader && context_.version() >= kFirstFetchWithLeaderHints) {
      const MetadataImagePtr image = broker_.image();
      if (const TopicInfo* topic = image->topic(key.topic_id)) {
        data.current_leader = add_leader_hint(broker_, context_, topic->name, key.partition, response);
      }
    }
  }

  lease_.session().linger().on_response(executor().now().mono, readable_bytes_ > 0);
  // A follower's session may evict those of consumers. Any client can send a replica id, so the connection must also be
  // an inter-broker one. finish() caches the session of a full request if there is room, and returns its id, or else 0.
  const bool privileged = from_follower() && context_.session().traffic_class() == TrafficClass::kInterBroker;
  response.session_id = broker_.fetch_sessions().finish(std::move(lease_), privileged, executor().now().mono);
  context_.respond(response);
}

// Applies the consumer's fetch quota. Returns true if the response must be empty; the consumer then fetches again.
bool FetchOperation::apply_fetch_quota() {
  ClientQuotas& quotas = context_.quotas();
  if (!quotas.any(QuotaKind::kFetch)) return false;

  // Estimate the encoded size of the response, to within a few bytes per partition.
  constexpr size_t kFrameBytes = 22, kTopicBytes = 8, kPartitionBytes = 42;
  size_t bytes = kFrameBytes;
  const FetchSession::Key* previous = nullptr;
  for (const Slot& slot : slots_) {
    if (!in_response(slot)) continue;
    const FetchSession::Key& key = slot.entry->key;
    if (previous == nullptr || !same_topic(key, *previous)) bytes += kTopicBytes + key.topic.size();
    previous = &key;
    bytes += kPartitionBytes + slot.result.records.size();
  }

  const ClientQuotas::Fetched fetched =
      quotas.fetch(context_.quota_client(), static_cast<double>(bytes), executor().now().mono);
  context_.throttle(QuotaKind::kFetch, fetched.wait_ms);
  return !fetched.deliver;
}

}  // namespace kz::broker
