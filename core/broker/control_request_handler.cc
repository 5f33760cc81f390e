#include "core/broker/control_request_handler.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/backoff.h"
#include "core/base/planted_bugs.h"
#include "core/broker/zk/zk_reads.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/znode/paths.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// A deferred coordinator load usually waits for only one write.
constexpr ExponentialBackoff kLoadRetryBackoff{.initial = ms(5), .max = ms(5000)};

struct Sender {
  BrokerId controller_id = -1;
  int32_t controller_epoch = 0;
};

Sender sender_of(const ControlRequest& request) {
  return std::visit([](const auto& body) { return Sender{body.controller_id, body.controller_epoch}; }, request.body);
}

bool partition_numbers_in_range(const ControlRequest& request) {
  const auto in_range = [](int32_t number) { return number >= 0 && number < kPartitionNumberLimit; };
  if (const auto* metadata = std::get_if<MetadataUpdate>(&request.body)) {
    return std::ranges::all_of(metadata->topics, [&](const MetadataUpdate::Topic& topic) {
      return std::ranges::all_of(topic.partitions, [&](const auto& p) { return in_range(p.first); });
    });
  }
  const auto all = [&](const auto& partitions) {
    return std::ranges::all_of(partitions, [&](const auto& p) { return in_range(p.tp.partition); });
  };
  if (const auto* leadership = std::get_if<LeaderAndIsrUpdate>(&request.body)) return all(leadership->partitions);
  return all(std::get<StopReplicaUpdate>(request.body).partitions);
}

std::vector<std::string> deleted_topics(const MetadataUpdate& update) {
  std::vector<std::string> out;
  for (const MetadataUpdate::Topic& topic : update.topics) {
    const bool deleting =
        std::ranges::any_of(topic.partitions, [](const auto& p) { return p.second.leader == kLeaderDuringDelete; });
    if (deleting) out.push_back(topic.name);
  }
  return out;
}

// The internal topics that a LeaderAndIsr or UpdateMetadata request lists, with their ids.
std::map<std::string, kafka::Uuid> internal_topics_in(const ControlRequest& request) {
  std::map<std::string, kafka::Uuid> out;
  if (const auto* leadership = std::get_if<LeaderAndIsrUpdate>(&request.body)) {
    for (const LeaderAndIsrPartition& p : leadership->partitions)
      if (kafka::is_internal_topic(p.tp.topic)) out[p.tp.topic] = p.topic_id;
  } else if (const auto* metadata = std::get_if<MetadataUpdate>(&request.body)) {
    for (const MetadataUpdate::Topic& topic : metadata->topics)
      if (kafka::is_internal_topic(topic.name)) out[topic.name] = topic.id;
  }
  return out;
}

}  // namespace

ControlRequestHandler::ControlRequestHandler(BrokerId self, ReplicaManager& replicas, ConfigChanges& configs,
                                             ZkPort& zk, Executor& executor, Host host)
    : replicas_(replicas),
      configs_(configs),
      zk_(zk),
      executor_(executor),
      host_(std::move(host)),
      log_("state.change.logger", fmt::format("Broker id={}", self)) {}

void ControlRequestHandler::submit(ControlRequest request, Done done) {
  // Posted, so that the request is never applied in the middle of a controller event.
  auto shared = std::make_shared<const ControlRequest>(std::move(request));
  executor_.post(lifetime_.guard([this, shared = std::move(shared), d = std::move(done)]() mutable {
    if (stopped_) return;
    queue_.push_back({std::move(shared), std::move(d)});
    if (busy_) return;
    busy_ = true;
    work_ = work();
    work_.start();
  }));
}

void ControlRequestHandler::schedule_load_retry() {
  executor_.post(lifetime_.guard([this] {
    if (std::exchange(load_retry_scheduled_, true)) return;
    load_retry_backoff_ = kLoadRetryBackoff.next(load_retry_backoff_);
    executor_.after(load_retry_backoff_, lifetime_.guard([this] {
      if (stopped_) return;
      load_retry_scheduled_ = false;
      run([&notify = host_.on_leadership_change] { notify({}); });
    }));
  }));
}

void ControlRequestHandler::stop() {
  stopped_ = true;
  queue_.clear();
  work_.reset();
}

Task<> ControlRequestHandler::work() {
  while (!queue_.empty()) {
    QueuedRequest next = std::move(queue_.front());
    queue_.pop_front();
    load_retry_backoff_ = {};
    LeadershipResult result = co_await process(next.request);
    next.done(std::move(result));
  }
  busy_ = false;
}

Task<LeadershipResult> ControlRequestHandler::process(RequestPtr request) {
  LeadershipResult result;
  result.code = fence(*request);
  if (result.code != ErrorCode::kNone) co_return result;

  // A log must be created with its topic's configuration. If the session ends during that read, this broker's
  // registration has ended too, so the request is stale.
  bool read = co_await read_configs(request);
  if (read) read = co_await read_partition_counts(request);
  if (!read) {
    result.code = ErrorCode::kStaleBrokerEpoch;
    co_return result;
  }

  result = co_await apply(request);
  if (std::holds_alternative<LeaderAndIsrUpdate>(request->body) && host_.on_leader_and_isr) host_.on_leader_and_isr();
  if (const auto* metadata = std::get_if<MetadataUpdate>(&request->body)) {
    const std::vector<std::string> deleted = deleted_topics(*metadata);
    for (const std::string& topic : deleted) {
      configs_.topic_deleted(topic);
      counted_topics_.erase(topic);
    }
    if (!deleted.empty() && host_.on_topics_deleted) host_.on_topics_deleted(deleted);
    if (host_.on_metadata) host_.on_metadata();
  }
  co_return result;
}

bool ControlRequestHandler::is_new_rejection(const ControlRequest& request) {
  const Sender sender = sender_of(request);
  const std::tuple now(sender.controller_id, sender.controller_epoch, request.broker_epoch);
  return std::exchange(rejected_, now) != now;
}

// Returns the reason to reject a control request, or else remembers its controller epoch and returns kNone. A broker
// epoch of -1 means that the request carries none.
ErrorCode ControlRequestHandler::fence(const ControlRequest& request) {
  const Sender sender = sender_of(request);

  // The request was meant for an earlier registration of this broker (KIP-380). A higher broker epoch is accepted: the
  // controller may see the registration before ZooKeeper's response arrives here.
  if (request.broker_epoch != -1 && request.broker_epoch < broker_epoch_) {
    if (is_new_rejection(request)) {
      log_.info(
          "Ignoring a request from controller {} epoch {} since its broker epoch {} is below the current broker epoch "
          "{}",
          sender.controller_id, sender.controller_epoch, request.broker_epoch, broker_epoch_.load());
    }
    return ErrorCode::kStaleBrokerEpoch;
  }

  // A planted bug is a deliberate fault that only the simulator turns on, to show that it finds it.
  if (planted_bugs.accept_stale_controller) controller_epoch_ = sender.controller_epoch;
  // The request comes from a controller that has been replaced.
  if (sender.controller_epoch < controller_epoch_) {
    if (is_new_rejection(request)) {
      log_.warn("Ignoring a request from controller {} since its epoch {} is old. Latest known controller epoch is {}",
                sender.controller_id, sender.controller_epoch, controller_epoch_);
    }
    return ErrorCode::kStaleControllerEpoch;
  }

  // A topic's partition count is its highest partition number plus one, which must not overflow.
  // MetadataImage::apply() asserts this range.
  if (!partition_numbers_in_range(request)) {
    log_.warn("Ignoring a request from controller {} epoch {}: a partition number is out of range",
              sender.controller_id, sender.controller_epoch);
    return ErrorCode::kInvalidRequest;
  }

  controller_epoch_ = sender.controller_epoch;
  return ErrorCode::kNone;
}

Task<bool> ControlRequestHandler::read_configs(const RequestPtr& request) {
  std::set<std::string> unread;
  if (const auto* leadership = std::get_if<LeaderAndIsrUpdate>(&request->body)) {
    for (const LeaderAndIsrPartition& p : leadership->partitions) {
      if (p.is_new || !replicas_.store().find(p.tp)) unread.insert(p.tp.topic);
    }
  }
  return configs_.reload_topics(unread);
}

// The count stays as long as the topic exists, because another one would move groups away from their offsets.
// Source: KafkaServer.startup @ 3.4.0, which reads both counts once.
Task<bool> ControlRequestHandler::read_partition_counts(RequestPtr request) {
  const std::map<std::string, kafka::Uuid> topics = internal_topics_in(*request);
  for (const auto& [topic, id] : topics) {
    const auto counted = counted_topics_.find(topic);
    if (counted != counted_topics_.end() && (counted->second == id || counted->second.is_zero() || id.is_zero()))
      continue;
    auto reading = zk_send(zk_, ZkRequest::get(zkpath::topic(topic)));
    const ZkResult stored = co_await reading;
    if (session_ended(stored)) co_return false;
    const auto node = stored.ok() ? zkdata::decode_topic(stored.data) : fail(Errc::kNotFound);
    if (!node || node->partitions.empty()) continue;  // the next request with this topic tries again
    replicas_.set_coordinator_partition_count(topic, static_cast<int32_t>(node->partitions.size()));
    counted_topics_[topic] = id;
  }
  co_return true;
}

Future<LeadershipResult> ControlRequestHandler::apply(RequestPtr request) {
  Future<LeadershipResult> future;
  auto job = [&replicas = replicas_, &executor = executor_, &notify = host_.on_leadership_change,
              request = std::move(request), done = future.callback()]() mutable {
    LeadershipResult result;
    ReplicaManager::LeadershipChange change;
    if (const auto* leadership = std::get_if<LeaderAndIsrUpdate>(&request->body)) {
      result = replicas.become_leader_or_follower(*leadership, &change);
    } else if (const auto* stop = std::get_if<StopReplicaUpdate>(&request->body)) {
      result = replicas.stop_replicas(*stop, &change);
    } else {
      replicas.apply_metadata(std::get<MetadataUpdate>(request->body));
    }
    if (notify && !change.empty()) notify(change);
    executor.post([done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); });
  };
  run(std::move(job));
  return future;
}

void ControlRequestHandler::run(std::move_only_function<void()> job) const {
  if (host_.run) {
    host_.run(std::move(job));
  } else {
    job();
  }
}

}  // namespace kz::broker
