#include "core/broker/api/fetch_operation.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/broker/api/authorize/access.h"
#include "core/broker/replica/down_conversion.h"
#include "core/broker/replica/replica_selector.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// One topic's share of a response, for the topic metrics.
struct TopicFetchStats {
  TopicStats* traffic = nullptr;  // null if metrics are off or no requested partition is hosted here
  int64_t partitions = 0, bytes = 0, failed = 0;

  void add(const Partition& partition, ErrorCode code, size_t size) {
    traffic = partition.traffic().get();
    ++partitions;
    bytes += static_cast<int64_t>(size);
    if (code == ErrorCode::kCorruptMessage || code == ErrorCode::kUnknownServerError) ++failed;
  }
  void count(bool follower) const {
    if (traffic == nullptr) return;
    traffic->add(TopicMetric::kFetchRequests, partitions);
    if (failed > 0) traffic->add(TopicMetric::kFailedFetchRequests, failed);
    if (bytes == 0) return;
    if (follower) {
      traffic->all().add(TopicMetric::kReplicationBytesOut, bytes);
    } else {
      traffic->add(TopicMetric::kBytesOut, bytes);
    }
  }
};

}  // namespace

FetchOperation::FetchOperation(Broker& broker, AlterPartitionManager* isr, RequestContext context,
                               kafka::FetchRequest request, FetchSessions::Context session, Options options)
    : DelayedOperation(context.reactor()),
      broker_(broker),
      isr_(isr),
      context_(std::move(context)),
      request_(std::move(request)),
      session_(std::move(session)),
      options_(options),
      conn_(context_.connection().id) {}

size_t FetchOperation::memory_bytes(const kafka::FetchRequest& request) {
  constexpr size_t kWaiterBytes = 64;  // the entry in the partition's waiter list
  size_t bytes = sizeof(FetchOperation);
  for (const auto& topic : request.topics) {
    bytes += sizeof(topic) + topic.topic.size();
    bytes += topic.partitions.size() * (sizeof(kafka::FetchRequest::FetchPartition) + sizeof(Slot) + kWaiterBytes);
  }
  return bytes;
}

void FetchOperation::run(std::shared_ptr<FetchOperation> operation) {
  FetchOperation& op = *operation;
  op.resolve();
  op.read_all();
  if (op.request_.replica_id >= 0) op.update_follower_state();
  const bool any = std::ranges::any_of(op.slots_, [](const Slot& s) { return !s.unresolved; });
  if (op.request_.max_wait_ms <= 0 || !any || op.is_satisfied()) {
    op.complete();
    return;
  }
  op.waiting_ = true;
  op.context_.park_evictable(memory_bytes(op.request_));
  op.set_wanted_bytes(op.options_.min_bytes - op.readable_bytes_);
  for (const Slot& slot : op.slots_) {
    if (!slot.partition) continue;
    if (op.request_.replica_id >= 0) {
      slot.partition->add_follower_waiter(op.conn_, operation);
    } else {
      slot.partition->add_waiter(op.conn_, operation);
    }
  }
  op.context_.session().add_pending(operation);
  op.start(ms(op.request_.max_wait_ms));
}

void FetchOperation::resolve() {
  const bool by_id = context_.version() >= 13;
  const MetadataImagePtr image = by_id ? broker_.image() : nullptr;
  size_t count = 0;
  for (const auto& topic : request_.topics) count += topic.partitions.size();
  slots_.reserve(count);
  // Authorize after the session was expanded: the ACLs for its cached partitions may have changed.
  const Access access(broker_, context_);
  const bool follower = request_.replica_id >= 0;
  const bool follower_authorized = follower && access.cluster(kafka::AclOperation::kClusterAction);
  for (const auto& topic : request_.topics) {
    const TopicInfo* info = by_id ? image->topic(topic.topic_id) : nullptr;
    const std::string& name = info ? info->name : topic.topic;
    const bool known = info || !by_id;
    const bool may_read = follower ? follower_authorized : known && access.topic(kafka::AclOperation::kRead, name);
    for (const auto& p : topic.partitions) {
      Slot& slot = slots_.emplace_back();
      slot.read.offset = p.fetch_offset;
      slot.read.max_bytes = p.partition_max_bytes;
      slot.read.current_leader_epoch = p.current_leader_epoch;
      slot.read.last_fetched_epoch = p.last_fetched_epoch;
      slot.read.isolation = options_.isolation;
      slot.read.any_replica = options_.any_replica;
      if (by_id && !info) {
        slot.result.code = ErrorCode::kUnknownTopicId;
        slot.unresolved = true;
        continue;
      }
      if (!may_read) {
        slot.result.code = ErrorCode::kTopicAuthorizationFailed;
        slot.unresolved = true;
        continue;
      }
      auto partition = broker_.replicas().find_or_error(name, p.partition);
      if (!partition) {
        slot.result.code = partition.error();
        slot.unresolved = partition.error() == ErrorCode::kUnknownTopicOrPartition;
        continue;
      }
      slot.log_start_offset = p.log_start_offset;
      const kafka::Uuid id = (*partition)->topic_id();
      if (by_id && !id.is_zero() && id != topic.topic_id) {
        slot.result.code = ErrorCode::kInconsistentTopicId;
        continue;
      }
      slot.partition = std::move(*partition);
    }
  }
}

void FetchOperation::update_follower_state() {
  KZ_ASSERT(request_.replica_id >= 0);
  // The sender is not a replica of this partition. If it sent a leader epoch, it gets `with_epoch`.
  const auto reject = [&](Slot& slot, ErrorCode with_epoch) {
    slot.result = {};
    slot.result.code = slot.read.current_leader_epoch < 0 ? ErrorCode::kNotLeaderOrFollower : with_epoch;
    slot.partition->remove_waiter(conn_, this);
    slot.partition.reset();
    must_respond_ = true;
  };
  for (Slot& slot : slots_) {
    if (slot.follower_updated) continue;
    if (slot.partition && slot.result.code == ErrorCode::kOffsetOutOfRange &&
        std::ranges::count(slot.partition->state().replicas, request_.replica_id) == 0) {
      reject(slot, ErrorCode::kUnknownLeaderEpoch);
    }
    if (!slot.partition || slot.result.code != ErrorCode::kNone || slot.result.diverging_epoch) continue;
    if (slot.result.read_epoch < 0) continue;
    slot.follower_updated = true;
    auto change = slot.partition->follower_fetched(slot.result.read_epoch, request_.replica_id, slot.read.offset,
                                                   slot.log_start_offset, executor().now().mono);
    if (!change) {
      reject(slot, change.error());
      continue;
    }
    slot.result.high_watermark = slot.partition->log().high_watermark();
    if (*change && isr_ != nullptr) isr_->enqueue(std::move(**change));
  }
}

std::optional<BrokerId> FetchOperation::preferred_read_replica(const Slot& slot) const {
  if (options_.rack.empty()) return std::nullopt;
  const auto followers = slot.partition->followers(true);
  if (!followers || followers->empty()) return std::nullopt;
  return select_read_replica(*broker_.image(), broker_.id(), *followers, slot.read.offset, options_.rack,
                             context_.connection().listener);
}

// In-sync followers are never throttled. Source: ReplicaManager.shouldLeaderThrottle.
bool FetchOperation::should_throttle(const Slot& slot) const {
  if (request_.replica_id < 0 || !slot.partition->throttled_as_leader()) return false;
  if (!broker_.replicas().leader_quota().exceeded(executor().now().mono)) return false;
  const auto in_sync = slot.partition->followers(true);
  return in_sync && std::ranges::find(*in_sync, request_.replica_id, &FollowerPosition::id) == in_sync->end();
}

void FetchOperation::read_all() {
  int64_t limit = options_.max_bytes;
  bool at_least_one = true;  // the first non-empty partition returns a batch even if it exceeds the limits
  readable_bytes_ = 0;
  must_respond_ = false;
  for (Slot& slot : slots_) {
    if (!slot.partition) {
      must_respond_ = must_respond_ || !slot.unresolved;
      continue;
    }
    PartitionReadRequest read = slot.read;
    const auto preferred = preferred_read_replica(slot);
    const bool skip_records = preferred || should_throttle(slot);
    read.max_bytes = skip_records ? 0 : std::min(read.max_bytes, limit);
    read.at_least_one = at_least_one && !skip_records;
    slot.result = slot.partition->read(read);
    if (preferred && slot.result.code == ErrorCode::kNone) {
      slot.result.preferred_replica = *preferred;
      must_respond_ = true;
    }
    const auto bytes = static_cast<int64_t>(slot.result.records.size());
    if (bytes > 0) at_least_one = false;
    limit = std::max<int64_t>(0, limit - bytes);
    readable_bytes_ += bytes;
    must_respond_ = must_respond_ || slot.result.code != ErrorCode::kNone || slot.result.diverging_epoch.has_value();
  }
}

bool FetchOperation::is_satisfied() const { return must_respond_ || readable_bytes_ >= options_.min_bytes; }

bool FetchOperation::try_complete(bool timed_out) {
  // Partitions may have been removed or replaced since the last check.
  for (Slot& slot : slots_) {
    if (!slot.partition) continue;
    const TopicPartition& tp = slot.partition->topic_partition();
    const auto now = broker_.replicas().find_or_error(tp.topic, tp.partition);
    if (now && *now == slot.partition) continue;
    slot.partition->remove_waiter(conn_, this);
    slot.partition.reset();
    slot.result = {};
    slot.result.code = now ? ErrorCode::kNotLeaderOrFollower : now.error();
    slot.unresolved = false;
  }
  read_all();
  if (request_.replica_id >= 0) update_follower_state();
  if (!timed_out && !is_satisfied()) {
    set_wanted_bytes(options_.min_bytes - readable_bytes_);
    return false;
  }
  complete();
  return true;
}

void FetchOperation::unregister() {
  if (!waiting_) return;
  for (const Slot& slot : slots_) {
    if (slot.partition) slot.partition->remove_waiter(conn_, this);
  }
  context_.session().drop_pending(this);
}

void FetchOperation::complete() {
  if (context_.version() < kFirstVersionReadAsStored) {
    for (Slot& slot : slots_) {
      const ErrorCode code =
          slot.partition ? check_down_conversion(*slot.partition, context_.version()) : ErrorCode::kNone;
      if (code != ErrorCode::kNone) set_converted(slot, std::unexpected(code));
    }
  }
  Slot* const expensive = context_.version() < kFirstVersionWithBatches ? down_convert() : nullptr;
  expensive != nullptr ? down_convert_on_worker(*expensive) : respond();
}

void FetchOperation::set_converted(Slot& slot, std::expected<Slice, ErrorCode> converted) {
  if (converted) {
    slot.result.records = Chain(std::move(*converted));
  } else {
    slot.result = {};
    slot.result.code = converted.error();
  }
}

// Converted records stay in memory until the client reads them, so a response holds only as much as the reactor's
// budget covers. The client gets the rest with its next fetch.
FetchOperation::Slot* FetchOperation::down_convert() {
  CodecBudget budget = broker_.resources().reactor_budget(static_cast<size_t>(readable_bytes_));
  // Old clients list their partitions in a fixed order. A varying start keeps the last ones from starving.
  const size_t start = Rng(static_cast<uint64_t>(context_.correlation_id()))() % std::max<size_t>(slots_.size(), 1);
  Slot* expensive = nullptr;
  bool any = false;
  for (size_t i = 0; i < slots_.size(); ++i) {
    Slot& slot = slots_[(start + i) % slots_.size()];
    if (slot.result.records.empty()) continue;
    if (budget.bytes == 0) {
      slot.result.records = {};
      continue;
    }
    auto converted = down_convert_records(slot.result.records, broker_.replicas().store(), slot.read.offset,
                                          context_.version(), budget);
    if (converted || converted.error() != ErrorCode::kMessageTooLarge) {
      any = any || (converted && !converted->empty());
      set_converted(slot, std::move(converted));
      continue;
    }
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
  context_.park(memory_bytes(request_));
  broker_.resources().offload([this, self = shared_from_this(), &slot,
                               records = std::move(slot.result.records)]() mutable {
    if (context_.session().closed()) return false;
    CodecBudget budget = broker_.resources().worker_budget(0);
    auto converted =
        down_convert_records(records, broker_.replicas().store(), slot.read.offset, context_.version(), budget, 1);
    executor().post([this, self, &slot, converted = std::move(converted)]() mutable {
      if (!converted && converted.error() == ErrorCode::kMessageTooLarge) {
        log::Logger("kafka.server.KafkaApis")
            .warn(
                "The batch at offset {} of {}-{} is too large to down-convert for {}. Upgrade the client to Kafka 0.11 "
                "or later",
                slot.read.offset, slot.partition->topic_partition().topic, slot.partition->topic_partition().partition,
                context_.describe_client());
      }
      set_converted(slot, std::move(converted));
      respond();
    });
    return false;
  });
}

void FetchOperation::respond() {
  kafka::FetchResponse response;
  // Clients up to version 5 may not know KAFKA_STORAGE_ERROR. NOT_LEADER_OR_FOLLOWER makes them refresh their metadata.
  const bool old = context_.version() <= 5;
  response.responses.reserve(request_.topics.size());
  size_t i = 0;
  for (const auto& topic : request_.topics) {
    auto& out = response.responses.emplace_back();
    out.topic = topic.topic;
    out.topic_id = topic.topic_id;
    out.partitions.reserve(topic.partitions.size());
    TopicFetchStats fetched;
    for (const auto& p : topic.partitions) {
      Slot& slot = slots_[i++];
      PartitionRead& result = slot.result;
      auto& data = out.partitions.emplace_back();
      data.partition_index = p.partition;
      data.error_code =
          old && result.code == ErrorCode::kKafkaStorageError ? ErrorCode::kNotLeaderOrFollower : result.code;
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
      if (result.diverging_epoch) {
        data.diverging_epoch = {result.diverging_epoch->epoch, result.diverging_epoch->end_offset};
      }
      if (request_.replica_id >= 0 && slot.partition && slot.partition->throttled_as_leader()) {
        broker_.replicas().leader_quota().record(static_cast<int64_t>(result.records.size()), executor().now().mono);
      }
      if (slot.partition) fetched.add(*slot.partition, result.code, result.records.size());
      data.records = kafka::RecordsOut(std::move(result.records));
    }
    fetched.count(request_.replica_id >= 0);
  }
  KZ_ASSERT_MSG(i == slots_.size(), "the response has one entry per requested partition");
  if (request_.replica_id < 0 && apply_fetch_quota(response)) {
    response.responses.clear();
    broker_.fetch_sessions().skip(session_, response);
  } else {
    broker_.fetch_sessions().finish(session_, request_, response, context_.version(), executor().now().mono);
  }
  context_.respond(response);
}

// Applies the consumer's fetch quota. Returns true if the response must be empty; the consumer then fetches again.
bool FetchOperation::apply_fetch_quota(const kafka::FetchResponse& response) {
  ClientQuotas& quotas = context_.quotas();
  if (!quotas.any(QuotaKind::kFetch)) return false;
  const auto bytes = static_cast<double>(broker_.fetch_sessions().estimate_response_bytes(session_, response));
  const ClientQuotas::Fetched fetched = quotas.fetch(context_.quota_client(), bytes, executor().now().mono);
  context_.throttle(QuotaKind::kFetch, fetched.wait_ms);
  return !fetched.deliver;
}

}  // namespace kz::broker
