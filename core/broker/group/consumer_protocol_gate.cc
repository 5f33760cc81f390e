#include "core/broker/group/consumer_protocol_gate.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_reads.h"
#include "core/config/kafka_config.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/znode/paths.h"

namespace kz::broker {
namespace {

// Returns an empty string if the configuration allows the protocol.
std::string consumer_protocol_obstacle(const KafkaConfig& config) {
  if (std::ranges::count(config.group_coordinator_rebalance_protocols, "consumer") == 0) {
    return "group.coordinator.rebalance.protocols does not include consumer";
  }
  // Such a cluster may return to a release that cannot load a log with unknown record types (KIP-915).
  return config.protocol_version < 305 ? "inter.broker.protocol.version is below 3.5" : "";
}

kafka::ApiError consumer_protocol_rejection(const std::string& reason) {
  return {kafka::ErrorCode::kUnsupportedVersion,
          fmt::format("The consumer group protocol is not available: {}. Use group.protocol=classic.", reason)};
}

bool replicates_offsets_topic(const MetadataImage& image, BrokerId id) {
  const TopicInfo* topic = image.topic(kafka::kOffsetsTopic);
  return topic != nullptr && std::ranges::any_of(topic->partitions, [&](const auto& partition) {
           return std::ranges::count(partition.second.replicas, id) > 0;
         });
}

}  // namespace

ConsumerProtocolGate::ConsumerProtocolGate(const KafkaConfig& config, const ReplicaManager& replicas, ZkPort& zk,
                                           Executor& executor)
    : protocols_(config.group_coordinator_rebalance_protocols),
      own_reason_(consumer_protocol_obstacle(config)),
      replicas_(replicas),
      zk_(zk),
      executor_(executor),
      log_("kafka.coordinator.group.GroupCoordinator", fmt::format("GroupCoordinator {}", replicas.self())),
      rejection_(supported() ? kafka::ApiError{kafka::ErrorCode::kCoordinatorNotAvailable, ""}
                             : consumer_protocol_rejection(own_reason_)) {
  zk_.add_listener(this);
}

ConsumerProtocolGate::~ConsumerProtocolGate() {
  zk_.remove_listener(this);
  executor_.cancel(retry_timer_);
}

void ConsumerProtocolGate::start() {
  started_ = supported();
  const auto lacking = [](const std::string& name) { return name != "classic" && name != "consumer"; };
  if (const auto it = std::ranges::find_if(protocols_, lacking); it != protocols_.end()) {
    log_.warn("group.coordinator.rebalance.protocols includes {}, but kz has no share groups and no streams groups",
              *it);
  }
  read_registrations();
}

void ConsumerProtocolGate::on_watch(ZkWatch, const std::string& path) {
  if (path == zkpath::kBrokerIds) read_registrations();
}

void ConsumerProtocolGate::on_session_ready() { read_registrations(); }

void ConsumerProtocolGate::on_metadata() {
  if (registrations_known_) decide();
}

void ConsumerProtocolGate::read_registrations() {
  if (!started_) return;
  executor_.cancel(std::exchange(retry_timer_, 0));
  const auto outdated = [this, read = ++reads_, alive = lifetime_.token()] {
    return alive.expired() || read != reads_;
  };
  zk_.children(zkpath::kBrokerIds, true, [this, outdated](const ZkResult& listed) {
    if (outdated()) return;
    if (!listed.ok()) return retry_later(listed);
    std::vector<ZkRequest> requests;
    for (const std::string& name : listed.children) {
      if (const auto id = zkpath::broker_id_of(name)) requests.push_back(ZkRequest::get(zkpath::broker(*id)));
    }
    zk_all(zk_, std::move(requests), [this, outdated](const std::vector<ZkResult>& results) {
      if (!outdated()) on_registrations(results);
    });
  });
}

// The previous decision stays in effect until a read succeeds.
void ConsumerProtocolGate::retry_later(const ZkResult& failed) {
  if (session_ended(failed)) return;
  if (read_failed(failed))
    log_.warn("Cannot check which brokers support the consumer protocol. {}", read_failure(failed));
  retry_timer_ = executor_.after(kReadRetryDelay, [this] {
    retry_timer_ = 0;
    read_registrations();
  });
}

void ConsumerProtocolGate::on_registrations(const std::vector<ZkResult>& results) {
  if (const auto failed = std::ranges::find_if(results, read_failed); failed != results.end()) {
    return retry_later(*failed);
  }

  registered_.clear();
  for (const ZkResult& result : results) {
    const std::optional<BrokerId> id = zkpath::broker_id_of(result.path);
    if (!result.ok() || !id) continue;
    registered_.insert(*id);
    const Result<zkdata::BrokerNode> node = zkdata::decode_broker(*id, result.data);
    if (node && node->consumer_protocol) {
      unsupported_.erase(*id);
    } else {
      unsupported_.insert(*id);
    }
  }

  registrations_known_ = true;
  decide();
}

void ConsumerProtocolGate::decide() {
  // A stopped broker without the protocol still blocks it while that broker has a replica of __consumer_offsets,
  // because it could return as a coordinator. Its restart therefore does not make the protocol available for a moment.
  const MetadataImagePtr image = replicas_.image();
  std::erase_if(unsupported_,
                [&](BrokerId id) { return !registered_.contains(id) && !replicates_offsets_topic(*image, id); });

  std::optional<kafka::ApiError> next;
  if (!unsupported_.empty()) {
    next = consumer_protocol_rejection(
        fmt::format("broker {} is not kz, or does not offer the protocol", *unsupported_.begin()));
  }

  const std::optional<kafka::ApiError> before =
      rejection_.with([&](auto& current) { return std::exchange(current, next); });
  if (next && (!before || before->message != next->message)) log_.info("{}", next->message);
  if (!next && before && !before->message.empty()) log_.info("The consumer group protocol is now available");
}

void ConsumerProtocolGate::report(const kafka::ApiError& rejected, const std::string& client, TimePoint now) {
  if (rejected.code != kafka::ErrorCode::kUnsupportedVersion) return;
  const bool due = next_report_.with([&](TimePoint& next) {
    if (now < next) return false;
    next = now + ms(60'000);
    return true;
  });
  if (due) log_.warn("Rejected a ConsumerGroupHeartbeat request from {}. {}", client, rejected.message);
}

}  // namespace kz::broker
