#include "tests/sim/cluster/admin.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <numeric>

#include "core/kafka/message/alter_partition_reassignments.h"
#include "core/kafka/message/create_partitions.h"
#include "core/kafka/message/delete_records.h"
#include "core/kafka/message/delete_topics.h"
#include "core/kafka/message/elect_leaders.h"
#include "core/kafka/message/incremental_alter_configs.h"

namespace kz::sim {
namespace {
constexpr int32_t kAdminTimeoutMs = 500;
constexpr int8_t kTopicResource = 2, kBrokerResource = 4;
}  // namespace

SimAdmin::SimAdmin(World& world, Network& network, Committed& committed, const ClusterScenario& scenario, Party party)
    : SimProtocolClient(world, network, scenario, party, "admin", kTopic), world_(world), committed_(committed) {}

void SimAdmin::elect_uncleanly(const TopicPartition& tp) {
  requested_.emplace_back([this, tp] { return elect(tp, true); });
}

void SimAdmin::assign(int32_t partition, std::vector<BrokerId> replicas) {
  requested_.emplace_back([=, this] { return reassign(partition, replicas); });
}

void SimAdmin::configure_topic(std::string name, std::string value) {
  requested_.emplace_back([=, this] { return alter_config(kTopicResource, kTopic, name, value); });
}

void SimAdmin::configure_brokers(std::string name, int64_t value) {
  for (BrokerId id = 0; id < scenario_.brokers; ++id) {
    requested_.emplace_back(
        [=, this] { return alter_config(kBrokerResource, std::to_string(id), name, std::to_string(value)); });
  }
}

Task<> SimAdmin::work() {
  while (!stopping_) {
    auto pausing = pause();
    co_await pausing;
    const bool draws = active_ && !scenario_.operations.empty() && rng_.chance(0.05);
    if (!draws && requested_.empty()) continue;
    busy_ = true;
    client_->request_metadata();
    for (int i = 0; i < 3; ++i) {
      auto refreshing = pause();
      co_await refreshing;
    }
    for (auto left = std::exchange(requested_, {}); !left.empty(); left.pop_back()) {
      auto sending = left.back()();
      co_await sending;
    }
    if (draws && active_) {
      on_operation();
      auto performing = perform(pick(rng_, scenario_.operations));
      co_await performing;
    }
    busy_ = false;
  }
}

template <class Resp, class Req>
Task<> SimAdmin::submit(BrokerId node, Req request, std::string what) {
  if (node < 0 || !client_->connections().knows(node)) co_return;
  world_.note(party_, what);
  auto pending_response = send_request<Resp>(node, std::move(request));
  const auto response = co_await pending_response;
  if (response) ++operations_;
}

Task<> SimAdmin::perform(AdminOperation operation) {
  const auto partition = static_cast<int32_t>(rng_.between(0, scenario_.partitions - 1));
  switch (operation) {
    case AdminOperation::kReassign:
      return reassign_randomly(partition);
    case AdminOperation::kChangePolicy:
      return alter_config(kTopicResource, kTopic, "cleanup.policy",
                          pick(rng_, {"delete", "delete", "compact", "compact,delete"}));
    case AdminOperation::kChangeSetting:
      return change_setting();
    case AdminOperation::kDeleteRecords:
      if (scenario_.may_lose_records()) return delete_records(partition);
      break;
    case AdminOperation::kDeleteTopic:  // the producers create it again
      if (scenario_.may_lose_records() && rng_.chance(0.4)) {
        kafka::DeleteTopicsRequest request{{{kTopic, {}}}, {kTopic}, kAdminTimeoutMs};
        return submit<kafka::DeleteTopicsResponse>(controller(), std::move(request), "DELETE TOPIC");
      }
      break;
    case AdminOperation::kAddPartition: {
      kafka::CreatePartitionsRequest request;
      request.topics.push_back({kTopic, scenario_.partitions + 1, std::nullopt});
      request.timeout_ms = kAdminTimeoutMs;
      if (scenario_.consumer_groups > 0) break;  // their expected assignment is fixed
      return submit<kafka::CreatePartitionsResponse>(controller(), std::move(request), "ADD PARTITION");
    }
    case AdminOperation::kElectPreferred:
      break;
  }
  return elect({kTopic, partition}, false);
}

Task<> SimAdmin::reassign_randomly(int32_t partition) {
  std::vector<int32_t> target(static_cast<size_t>(scenario_.brokers));
  std::iota(target.begin(), target.end(), 0);
  for (size_t i = target.size(); i > 1; --i) std::swap(target[i - 1], target[rng_.below(i)]);
  const int fewest = scenario_.may_lose_records() ? scenario_.min_insync : scenario_.replication_factor;
  target.resize(static_cast<size_t>(rng_.between(fewest, scenario_.brokers)));
  return reassign(partition, rng_.chance(0.15) ? std::nullopt : std::optional(target));
}

Task<> SimAdmin::reassign(int32_t partition, std::optional<std::vector<BrokerId>> target) {
  kafka::AlterPartitionReassignmentsRequest request{kAdminTimeoutMs, {{kTopic, {{partition, target}}}}};
  const std::string to = target ? fmt::format("to [{}]", fmt::join(*target, ",")) : "canceled";
  return submit<kafka::AlterPartitionReassignmentsResponse>(controller(), std::move(request),
                                                            fmt::format("REASSIGN {}-{} {}", kTopic, partition, to));
}

Task<> SimAdmin::alter_config(int8_t resource_type, std::string resource, std::string name, std::string value) {
  const BrokerId node = resource_type == kBrokerResource ? std::stoi(resource) : controller();
  kafka::IncrementalAlterConfigsRequest request{{{resource_type, resource, {{name, 0, value}}}}, false};
  return submit<kafka::IncrementalAlterConfigsResponse>(node, std::move(request),
                                                        fmt::format("CONFIGURE {} {}={}", resource, name, value));
}

Task<> SimAdmin::change_setting() {
  const auto of_topic = [this](std::string name, std::string value) {
    return alter_config(kTopicResource, kTopic, std::move(name), std::move(value));
  };
  const auto of_broker = [this](std::string name, int64_t value) {
    return alter_config(kBrokerResource, std::to_string(rng_.between(0, scenario_.brokers - 1)), std::move(name),
                        std::to_string(value));
  };
  const std::string side = rng_.chance(0.5) ? "leader" : "follower";
  switch (rng_.below(7)) {
    case 0:
      return of_topic("segment.bytes", std::to_string(rng_.between(500, 5000)));
    case 1:
      return of_topic("min.insync.replicas", std::to_string(rng_.between(1, scenario_.min_insync)));
    case 2:
      return of_topic("preallocate", scenario_.segment_bytes < 100'000 && rng_.chance(0.5) ? "true" : "false");
    case 3:
      return of_topic(side + ".replication.throttled.replicas", "*");
    case 4:
      return of_broker(side + ".replication.throttled.rate", rng_.between(10'000, 30'000));
    case 5:
      return of_broker("message.max.bytes", rng_.between(1'000'000, 2'000'000));  // a default of the logs
    default:
      return of_broker("num.replica.fetchers", rng_.between(1, 2));
  }
}

Task<> SimAdmin::delete_records(int32_t partition) {
  const TopicPartition tp{kTopic, partition};
  const Offset offset = rng_.chance(0.3) ? committed_.end(tp) : rng_.between(0, committed_.end(tp));
  committed_.allow_deletion(tp, offset);
  kafka::DeleteRecordsRequest request{{{kTopic, {{partition, offset}}}}, kAdminTimeoutMs};
  return submit<kafka::DeleteRecordsResponse>(client_->cluster().leader(tp), std::move(request),
                                              fmt::format("DELETE RECORDS of {} below {}", tp.text(), offset));
}

Task<> SimAdmin::elect(TopicPartition tp, bool unclean) {
  kafka::ElectLeadersRequest request;
  request.election_type = unclean ? 1 : 0;
  request.topic_partitions->push_back({tp.topic, {tp.partition}});
  request.timeout_ms = kAdminTimeoutMs;
  return submit<kafka::ElectLeadersResponse>(
      controller(), std::move(request), fmt::format("{} ELECTION of {}", unclean ? "UNCLEAN" : "PREFERRED", tp.text()));
}

}  // namespace kz::sim
