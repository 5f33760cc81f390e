#include "core/broker/replica/alter_partition_manager.h"

#include <algorithm>
#include <utility>

#include "core/base/backoff.h"
#include "core/base/check.h"
#include "core/base/error_text.h"
#include "core/text/join.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {
constexpr int16_t kFirstAlterWithIds = 2;

constexpr Duration kShrinkIntervalMin = ms(10);

}  // namespace

AlterPartitionManager::AlterPartitionManager(ReplicaManager& replicas, Executor& executor, Duration lag_max, Send send)
    : replicas_(replicas),
      executor_(executor),
      lag_max_(lag_max),
      send_(std::move(send)),
      log_("kafka.cluster.Partition", "Partition broker=" + std::to_string(replicas.self())) {
  shrink_timer_ = executor_.after(std::max(lag_max_ / 2, kShrinkIntervalMin), [this] { shrink_isrs(); });
}

AlterPartitionManager::~AlterPartitionManager() {
  lifetime_.end();
  executor_.cancel(retry_);
  executor_.cancel(shrink_timer_);
}

void AlterPartitionManager::enqueue(IsrChange change) {
  executor_.post(lifetime_.guard([this, change = std::move(change)]() mutable {
    const TopicPartition tp = change.tp;
    unsent_.insert_or_assign(tp, std::move(change));
    submit();
  }));
}

void AlterPartitionManager::shrink_isrs() {
  shrink_timer_ = executor_.after(std::max(lag_max_ / 2, kShrinkIntervalMin), [this] { shrink_isrs(); });

  // A change that the controller rejected as stale normally ends with the next LeaderAndIsr request. But no such
  // request follows if the stale state was the controller's own, so a change that is still pending is sent again.
  for (const auto& [tp, change] : std::exchange(rejected_, {})) {
    const auto partition = replicas_.find(tp.topic, tp.partition);
    if (auto pending = partition ? partition->pending_isr_change(change) : std::nullopt)
      unsent_.try_emplace(tp, std::move(*pending));
  }

  for (const auto& partition : replicas_.all()) {
    if (auto change = partition->maybe_shrink_isr(executor_.now().mono)) {
      log_.info("Shrinking the ISR of {}-{} to {} because followers are lagging", change->tp.topic,
                change->tp.partition, join(change->isr, ","));
      unsent_.insert_or_assign(change->tp, std::move(*change));
    }
  }
  submit();
}

void AlterPartitionManager::submit() {
  if (in_flight_ || retry_ != 0 || unsent_.empty()) return;
  KZ_ASSERT_MSG(sent_.empty(), "only one AlterPartition request is in flight");
  sent_ = std::exchange(unsent_, {});

  // sent_ is sorted by topic, so the partitions of a topic are adjacent.
  kafka::AlterPartitionRequest request;
  request.broker_id = replicas_.self();
  for (const auto& [tp, change] : sent_) {
    if (request.topics.empty() || request.topics.back().topic_name != tp.topic) {
      request.topics.push_back({tp.topic, change.topic_id, {}});
    }
    auto& p = request.topics.back().partitions.emplace_back();
    p.partition_index = tp.partition;
    p.leader_epoch = change.leader_epoch;
    p.new_isr = change.isr;
    p.partition_epoch = change.partition_epoch;
  }

  in_flight_ = true;
  auto on_response = lifetime_.guard([this](const Result<kafka::AlterPartitionResponse>& response, int16_t version) {
    handle_response(response, version);
  });
  send_(std::move(request), std::move(on_response));
}

void AlterPartitionManager::schedule_retry() {
  // Start at Kafka's 50 ms and back off to one second while the controller is unavailable.
  constexpr ExponentialBackoff kBackoff{.initial = ms(50), .max = ms(1000)};
  retry_ = executor_.after(kBackoff.delay(tries_++), [this] {
    retry_ = 0;
    submit();
  });
}

void AlterPartitionManager::handle_response(const Result<kafka::AlterPartitionResponse>& response, int16_t version) {
  in_flight_ = false;
  std::map<TopicPartition, IsrChange> sent = std::exchange(sent_, {});

  // Each change that the response settles is removed from `sent`.
  bool retry = false;
  if (!response || response->error_code != ErrorCode::kNone) {
    const std::string reason =
        response ? std::string(kafka::error_name(response->error_code)) : error_text(response.error());
    if (tries_ == 0) log_.warn("AlterPartition request to the controller failed: {}; retrying", reason);
  } else {
    for (const auto& topic : response->topics) {
      for (const auto& result : topic.partitions) {
        const auto it = std::ranges::find_if(sent, [&](const auto& entry) {
          const IsrChange& c = entry.second;
          return c.tp.partition == result.partition_index &&
                 (version >= kFirstAlterWithIds ? c.topic_id == topic.topic_id : c.tp.topic == topic.topic_name);
        });
        if (it != sent.end() && handle_partition_result(it->second, result)) sent.erase(it);
      }
    }
    if (sent.empty()) tries_ = 0;
  }

  // The remaining changes are sent again, unless their partition has moved on to another epoch in the meantime.
  for (auto& [tp, change] : sent) {
    const auto partition = replicas_.find(tp.topic, tp.partition);
    if (!partition) continue;
    if (auto pending = partition->pending_isr_change(change)) {
      unsent_.try_emplace(tp, std::move(*pending));
      retry = true;
    }
  }

  if (retry) return schedule_retry();
  submit();
}

// While a proposed ISR is pending, the high watermark waits for the "maximal ISR": the members of both the committed
// and the proposed one. The proposal may be dropped only if the controller has certainly not applied it.
bool AlterPartitionManager::handle_partition_result(const IsrChange& sent,
                                                    const kafka::AlterPartitionResponse::PartitionData& result) {
  const auto partition = replicas_.find(sent.tp.topic, sent.tp.partition);
  // A topic that was deleted and created again starts with the same epochs.
  if (!partition || is_other_topic(partition->topic_id(), sent.topic_id)) return true;
  switch (result.error_code) {
    case ErrorCode::kNone:
      // No controller removes a leader from the ISR within its epoch, so this is not the state of our leadership.
      if (std::ranges::count(result.isr, replicas_.self()) != 1) {
        log_.warn("Ignoring the ISR [{}] of {}-{} from the controller: it must contain this broker, the leader, once",
                  join(result.isr, ","), sent.tp.topic, sent.tp.partition);
        rejected_.insert_or_assign(sent.tp, sent);
        return true;
      }
      log_.info("ISR of {}-{} updated to {} (partition epoch {})", sent.tp.topic, sent.tp.partition,
                join(result.isr, ","), result.partition_epoch);
      partition->on_isr_committed(result.leader_epoch, result.partition_epoch, result.isr, executor_.now().mono);
      return true;
    // The epochs are current and the controller made no change, so the committed ISR applies again.
    case ErrorCode::kOperationNotAttempted:
    case ErrorCode::kIneligibleReplica:
      partition->on_isr_rejected(sent.leader_epoch, sent.partition_epoch);
      return true;
    // Our state is stale. Keep using the maximal ISR until the next LeaderAndIsr request replaces it.
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kUnknownTopicId:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kInvalidRequest:
    case ErrorCode::kNewLeaderElected:
      log_.info("Failed to update the ISR of {}-{}: {}; waiting for the next LeaderAndIsr request", sent.tp.topic,
                sent.tp.partition, kafka::error_name(result.error_code));
      rejected_.insert_or_assign(sent.tp, sent);
      return true;
    // The controller may have written this change and lost ZooKeeper's response. A retry returns the current state.
    case ErrorCode::kInvalidUpdateVersion:
      return false;
    default:
      log_.warn("Failed to update the ISR of {}-{}: {}; retrying", sent.tp.topic, sent.tp.partition,
                kafka::error_name(result.error_code));
      return false;
  }
}

}  // namespace kz::broker
