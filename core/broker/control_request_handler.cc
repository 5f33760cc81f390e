#include "core/broker/control_request_handler.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/planted_bugs.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

constexpr Duration kReminderPauseMin = ms(5);  // mostly a single write is waited for
constexpr Duration kReminderPauseMax = ms(5000);

struct Sender {
  BrokerId controller_id = -1;
  int32_t controller_epoch = 0;
};

Sender sender_of(const ControlRequest& order) {
  return std::visit([](const auto& body) { return Sender{body.controller_id, body.controller_epoch}; }, order.body);
}

bool numbers_plausible(const ControlRequest& order) {
  const auto plausible = [](int32_t number) { return number >= 0 && number < kPartitionNumbersMax; };
  if (const auto* metadata = std::get_if<MetadataUpdate>(&order.body)) {
    return std::ranges::all_of(metadata->topics, [&](const MetadataUpdate::Topic& topic) {
      return std::ranges::all_of(topic.partitions, [&](const auto& p) { return plausible(p.first); });
    });
  }
  const auto all = [&](const auto& partitions) {
    return std::ranges::all_of(partitions, [&](const auto& p) { return plausible(p.tp.partition); });
  };
  if (const auto* leadership = std::get_if<LeaderAndIsrUpdate>(&order.body)) return all(leadership->partitions);
  return all(std::get<StopReplicaUpdate>(order.body).partitions);
}

std::vector<std::string> deleted_topics(const MetadataUpdate& update) {
  std::vector<std::string> out;
  for (const MetadataUpdate::Topic& topic : update.topics) {
    const bool gone =
        std::ranges::any_of(topic.partitions, [](const auto& p) { return p.second.leader == kLeaderDuringDelete; });
    if (gone) out.push_back(topic.name);
  }
  return out;
}

}  // namespace

ControlRequestHandler::ControlRequestHandler(Broker& broker, ConfigChanges& configs, Executor& executor, Host host)
    : broker_(broker),
      configs_(configs),
      executor_(executor),
      host_(std::move(host)),
      log_("state.change.logger", fmt::format("Broker id={}", broker.id())) {}

void ControlRequestHandler::take(ControlRequest order, Done done) {
  // Never from inside the controller's step.
  auto request = std::make_shared<const ControlRequest>(std::move(order));
  executor_.post([this, w = std::weak_ptr<int>(alive_), request = std::move(request), d = std::move(done)]() mutable {
    if (w.expired() || stopped_) return;
    queue_.push_back({std::move(request), std::move(d)});
    if (busy_) return;
    busy_ = true;
    work_ = work();
    work_.start();
  });
}

void ControlRequestHandler::remind() {
  executor_.post([this, w = std::weak_ptr<int>(alive_)] {
    if (w.expired() || std::exchange(reminding_, true)) return;
    reminder_pause_ = std::clamp(2 * reminder_pause_, kReminderPauseMin, kReminderPauseMax);
    executor_.after(reminder_pause_, [this, w] {
      if (w.expired() || stopped_) return;
      reminding_ = false;
      run([&told = host_.on_leadership_change] { told({}); });
    });
  });
}

void ControlRequestHandler::stop() {
  stopped_ = true;
  queue_.clear();
  work_.reset();
}

Task<> ControlRequestHandler::work() {
  while (!queue_.empty()) {
    Order order = std::move(queue_.front());
    queue_.pop_front();
    reminder_pause_ = {};
    LeadershipResult result = co_await carry_out(order.request);
    order.done(std::move(result));
  }
  busy_ = false;
}

Task<LeadershipResult> ControlRequestHandler::carry_out(RequestPtr order) {
  LeadershipResult result;
  result.code = fence(*order);
  if (result.code != ErrorCode::kNone) co_return result;
  const bool read = co_await read_configs(order);
  if (!read) {
    result.code = ErrorCode::kStaleBrokerEpoch;
    co_return result;
  }
  result = co_await apply(order);
  if (const auto* metadata = std::get_if<MetadataUpdate>(&order->body)) {
    const std::vector<std::string> deleted = deleted_topics(*metadata);
    for (const std::string& topic : deleted) configs_.topic_deleted(topic);
    if (!deleted.empty() && host_.on_topics_deleted) host_.on_topics_deleted(deleted);
    if (host_.on_metadata) host_.on_metadata();
  }
  co_return result;
}

bool ControlRequestHandler::first_refusal(const ControlRequest& order) {
  const Sender sender = sender_of(order);
  const std::tuple now(sender.controller_id, sender.controller_epoch, order.broker_epoch);
  return std::exchange(rejected_, now) != now;
}

ErrorCode ControlRequestHandler::fence(const ControlRequest& order) {
  const Sender sender = sender_of(order);
  // A newer epoch than the known one: the controller has heard of the registration before its answer came here.
  if (order.broker_epoch != -1 && order.broker_epoch < broker_epoch_) {
    if (first_refusal(order)) {
      log_.info(
          "Ignoring an order of controller {} epoch {} to an earlier start of this broker: broker epoch {} is below {}",
          sender.controller_id, sender.controller_epoch, order.broker_epoch, broker_epoch_);
    }
    return ErrorCode::kStaleBrokerEpoch;
  }
  if (sender.controller_epoch < controller_epoch_ && !planted_bugs.accept_stale_controller) {
    if (first_refusal(order)) {
      log_.warn("Ignoring an order of controller {} since its epoch {} is old. Latest known controller epoch is {}",
                sender.controller_id, sender.controller_epoch, controller_epoch_);
    }
    return ErrorCode::kStaleControllerEpoch;
  }
  if (!numbers_plausible(order)) {
    log_.warn("Ignoring an order of controller {} epoch {}: it names partitions that no topic has",
              sender.controller_id, sender.controller_epoch);
    return ErrorCode::kInvalidRequest;
  }
  controller_epoch_ = sender.controller_epoch;
  return ErrorCode::kNone;
}

Task<bool> ControlRequestHandler::read_configs(const RequestPtr& order) {
  std::set<std::string> unread;
  if (const auto* leadership = std::get_if<LeaderAndIsrUpdate>(&order->body)) {
    for (const LeaderAndIsrPartition& p : leadership->partitions) {
      if (p.is_new || !broker_.replicas().store().find(p.tp)) unread.insert(p.tp.topic);
    }
  }
  return configs_.reload_topics(unread);
}

Future<LeadershipResult> ControlRequestHandler::apply(RequestPtr order) {
  Future<LeadershipResult> answer;
  auto job = [&broker = broker_, &executor = executor_, &told = host_.on_leadership_change, order = std::move(order),
              done = answer.callback()]() mutable {
    LeadershipResult result;
    ReplicaManager::LeadershipChange change;
    if (const auto* leadership = std::get_if<LeaderAndIsrUpdate>(&order->body)) {
      result = broker.become_leader_or_follower(*leadership, &change);
    } else if (const auto* stop = std::get_if<StopReplicaUpdate>(&order->body)) {
      result = broker.stop_replicas(*stop, &change);
    } else {
      broker.apply_metadata(std::get<MetadataUpdate>(order->body));
    }
    if (told && !change.empty()) told(change);
    executor.post([done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); });
  };
  run(std::move(job));
  return answer;
}

void ControlRequestHandler::run(std::move_only_function<void()> job) const {
  if (host_.run) {
    host_.run(std::move(job));
  } else {
    job();
  }
}

}  // namespace kz::broker
