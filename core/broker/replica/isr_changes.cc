#include "core/broker/replica/isr_changes.h"

#include <algorithm>
#include <utility>

#include "core/base/error_text.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {
constexpr int16_t kFirstAlterWithIds = 2;

std::string list(const std::vector<BrokerId>& ids) {
  std::string out;
  for (const BrokerId id : ids) out += (out.empty() ? "" : ",") + std::to_string(id);
  return out;
}
constexpr Duration kLookPauseMin = ms(10);

}  // namespace

IsrChanges::IsrChanges(ReplicaManager& replicas, Executor& executor, Duration lag_max, Send send)
    : replicas_(replicas),
      executor_(executor),
      lag_max_(lag_max),
      send_(std::move(send)),
      log_("kafka.cluster.Partition", "Partition broker=" + std::to_string(replicas.self())),
      alive_(std::make_shared<IsrChanges*>(this)) {
  look_ = executor_.after(std::max(lag_max_ / 2, kLookPauseMin), [this] { look_for_laggards(); });
}

IsrChanges::~IsrChanges() {
  *alive_ = nullptr;
  executor_.cancel(retry_);
  executor_.cancel(look_);
}

void IsrChanges::want(IsrChange change) {
  executor_.post([alive = alive_, change = std::move(change)]() mutable {
    if (*alive == nullptr) return;
    const TopicPartition tp = change.tp;
    (*alive)->waiting_.insert_or_assign(tp, std::move(change));
    (*alive)->submit();
  });
}

void IsrChanges::look_for_laggards() {
  look_ = executor_.after(std::max(lag_max_ / 2, kLookPauseMin), [this] { look_for_laggards(); });
  for (const auto& partition : replicas_.all()) {
    if (auto change = partition->lagging(executor_.now().mono)) {
      log_.info("Replicas of {}-{} fell behind: in sync are {}", change->tp.topic, change->tp.partition,
                list(change->isr));
      waiting_.insert_or_assign(change->tp, std::move(*change));
    }
  }
  submit();
}

void IsrChanges::submit() {
  if (under_way_ || retry_ != 0 || waiting_.empty()) return;
  sent_ = std::exchange(waiting_, {});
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
  under_way_ = true;
  send_(std::move(request), [alive = alive_](const Result<kafka::AlterPartitionResponse>& response, int16_t version) {
    if (*alive != nullptr) (*alive)->answered(response, version);
  });
}

void IsrChanges::later() {
  // 50 ms as Kafka's, growing to a second while the controller cannot be had.
  retry_ = executor_.after(ms(std::min<int64_t>(1000, int64_t{50} << std::min(tries_++, 5))), [this] {
    retry_ = 0;
    submit();
  });
}

void IsrChanges::answered(const Result<kafka::AlterPartitionResponse>& response, int16_t version) {
  under_way_ = false;
  std::map<TopicPartition, IsrChange> sent = std::exchange(sent_, {});
  bool again = false;
  if (!response || response->error_code != ErrorCode::kNone) {
    const std::string why =
        response ? std::string(kafka::error_name(response->error_code)) : error_text(response.error());
    if (tries_ == 0) log_.warn("The controller did not record which replicas are in sync: {}; trying again", why);
  } else {
    for (const auto& topic : response->topics) {
      for (const auto& answer : topic.partitions) {
        const auto it = std::ranges::find_if(sent, [&](const auto& entry) {
          const IsrChange& c = entry.second;
          return c.tp.partition == answer.partition_index &&
                 (version >= kFirstAlterWithIds ? c.topic_id == topic.topic_id : c.tp.topic == topic.topic_name);
        });
        if (it != sent.end() && settled(it->second, answer)) sent.erase(it);
      }
    }
    if (sent.empty()) tries_ = 0;
  }
  for (auto& [tp, change] : sent) {
    const auto partition = replicas_.find(tp.topic, tp.partition);
    if (!partition) continue;
    if (auto wish = partition->still_wanted(change)) {
      waiting_.try_emplace(tp, std::move(*wish));
      again = true;
    }
  }
  if (again) return later();
  submit();
}

bool IsrChanges::settled(const IsrChange& sent, const kafka::AlterPartitionResponse::PartitionData& answer) {
  const auto partition = replicas_.find(sent.tp.topic, sent.tp.partition);
  if (!partition) return true;
  switch (answer.error_code) {
    case ErrorCode::kNone:
      log_.info("In sync for {}-{}: {} (version {})", sent.tp.topic, sent.tp.partition, list(answer.isr),
                answer.partition_epoch);
      partition->isr_recorded(answer.leader_epoch, answer.partition_epoch, answer.isr, executor_.now().mono);
      return true;
    // The controller says that our epochs are right and that it did nothing.
    case ErrorCode::kOperationNotAttempted:
    case ErrorCode::kIneligibleReplica:
      partition->isr_refused(sent.leader_epoch, sent.partition_epoch);
      return true;
    // Our picture is old; the controller's next order brings another. Until then the largest set counts.
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kUnknownTopicId:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kInvalidRequest:
    case ErrorCode::kNewLeaderElected:
      log_.info("The in-sync replicas of {}-{} were not recorded: {}; the controller's next order decides",
                sent.tp.topic, sent.tp.partition, kafka::error_name(answer.error_code));
      return true;
    // Perhaps our own change, of which the controller lost ZooKeeper's answer: asked again, it says what is in force.
    case ErrorCode::kInvalidUpdateVersion:
      return false;
    default:
      log_.warn("The in-sync replicas of {}-{} were not recorded: {}; trying again", sent.tp.topic, sent.tp.partition,
                kafka::error_name(answer.error_code));
      return false;
  }
}

}  // namespace kz::broker
