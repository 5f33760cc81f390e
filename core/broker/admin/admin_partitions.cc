// The part of AdminManager that adds partitions. Source: ZkAdminManager.createPartitions,
// AdminZkClient.createNewPartitionsAssignment @ 3.4.0; KIP-195.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "core/broker/admin/admin_manager.h"
#include "core/broker/admin/topic_name.h"
#include "core/broker/zk/paths.h"
#include "core/broker/zk/zk_reads.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// The replicas of the partitions from `existing` on: those that the request names, or chosen ones. first: the replicas
// of partition 0.
std::expected<Assignments, ApiError> assign_added(const NewPartitions& wanted, int32_t existing,
                                                  const std::vector<BrokerId>& first,
                                                  const std::map<BrokerId, BrokerNode>& live, Rng& rng) {
  const int32_t increment = wanted.count - existing;
  std::vector<AssignmentBroker> brokers;
  std::vector<BrokerId> ids;
  for (const auto& [id, broker] : live) {
    brokers.push_back({id, broker.rack});
    ids.push_back(id);
  }
  if (!wanted.assignments) {
    const auto at = std::ranges::find_if(ids, [&](BrokerId id) { return !first.empty() && id >= first[0]; });
    const auto start = at == ids.end() ? 0 : static_cast<int32_t>(at - ids.begin());
    return assign_replicas(brokers, increment, static_cast<int32_t>(first.size()), rng, start, existing);
  }
  const auto refuse = [](std::string text) {
    return std::unexpected(ApiError{ErrorCode::kInvalidReplicaAssignment, std::move(text)});
  };
  std::vector<BrokerId> unknown;
  for (const auto& replicas : *wanted.assignments) {
    std::ranges::copy_if(replicas, std::back_inserter(unknown), [&](BrokerId id) { return !live.contains(id); });
  }
  if (!unknown.empty()) {
    return refuse(fmt::format("Unknown broker(s) in replica assignment: {}.", fmt::join(unknown, ", ")));
  }
  if (wanted.assignments->size() != static_cast<size_t>(increment)) {
    return refuse(fmt::format("Increasing the number of partitions by {} but {} assignments provided.", increment,
                              wanted.assignments->size()));
  }
  Assignments added;
  for (int32_t i = 0; i < increment; ++i) added[existing + i] = (*wanted.assignments)[static_cast<size_t>(i)];
  if (ApiError bad = check_added_assignment(added, first.size(), ids); !bad.ok())
    return std::unexpected(std::move(bad));
  return added;
}

}  // namespace

struct AdminManager::Growth {
  std::vector<NewPartitions> topics;
  TopicErrors results;
  std::vector<std::pair<std::string, int32_t>> added;
  size_t next = 0;
  int32_t made = 0;  // partitions
  bool validate_only = false;
  int32_t timeout_ms = 0;
  MayChange may;  // null: always
  TopicErrorsDone done;
};

void AdminManager::create_partitions(std::vector<NewPartitions> topics, bool validate_only, int32_t timeout_ms,
                                     MayChange may, TopicErrorsDone done) {
  auto growth = std::make_shared<Growth>();
  growth->topics = std::move(topics);
  growth->validate_only = validate_only;
  growth->timeout_ms = timeout_ms;
  growth->may = std::move(may);
  growth->done = std::move(done);
  post([this, growth] { grow_next(growth); });
}

void AdminManager::grow_next(std::shared_ptr<Growth> growth) {
  if (growth->next == growth->topics.size()) {
    finish_growth(std::move(growth));
    return;
  }
  std::string path = zkpath::topic(growth->topics[growth->next].topic);
  // ZooKeeper would reject the path, which must not look like a failed read.
  if (topic_name_problem(growth->topics[growth->next].topic)) {
    ZkResult absent;
    absent.code = ZkCode::kNoNode;
    return post([this, growth, absent] { grow(growth, absent); });
  }
  zk_.get(std::move(path), false, alive([this, growth](const ZkResult& node) { grow(growth, node); }));
}

void AdminManager::grow(std::shared_ptr<Growth> growth, const ZkResult& node) {
  const NewPartitions& wanted = growth->topics[growth->next++];
  const std::string& name = wanted.topic;
  const auto refuse = [&](ErrorCode code, std::string text) {
    growth->results[name] = {code, std::move(text)};
    grow_next(growth);
  };
  if (controller_.context().queued_for_deletion(name)) {
    return refuse(ErrorCode::kInvalidTopicException, "The topic is queued for deletion.");
  }
  if (read_failed(node)) return refuse(ErrorCode::kUnknownServerError, read_failure(node));
  auto topic = node.ok() ? decode_topic(node.data) : fail(Errc::kNotFound);
  if (node.ok() && !topic) return refuse(ErrorCode::kUnknownServerError, invalid_assignment_message(node.path));
  if (!topic || topic->partitions.empty()) {
    return refuse(ErrorCode::kUnknownTopicOrPartition, fmt::format("The topic '{}' does not exist.", name));
  }
  for (const auto& [index, p] : topic->partitions) {
    if (p.being_reassigned()) {
      return refuse(ErrorCode::kReassignmentInProgress,
                    fmt::format("A partition reassignment is in progress for the topic '{}'.", name));
    }
  }
  const auto existing = static_cast<int32_t>(topic->partitions.size());
  if (wanted.count < existing) {
    return refuse(ErrorCode::kInvalidPartitions,
                  fmt::format("Topic currently has {} partitions, which is higher than the requested {}.", existing,
                              wanted.count));
  }
  if (wanted.count == existing) {
    return refuse(ErrorCode::kInvalidPartitions, fmt::format("Topic already has {} partitions.", existing));
  }
  if (ApiError many = check_new_partitions(wanted.count - existing, growth->made); !many.ok()) {
    return refuse(many.code, std::move(many.message));
  }
  const std::vector<BrokerId>& first = topic->partitions.begin()->second.replicas;
  auto added = assign_added(wanted, existing, first, controller_.context().live, rng_);
  if (!added) return refuse(added.error().code, std::move(added.error().message));
  if (!growth->validate_only && growth->may && !growth->may(wanted.count - existing)) {
    ApiError quota = over_quota();
    return refuse(quota.code, std::move(quota.message));
  }
  growth->results[name] = {};
  growth->made += wanted.count - existing;
  for (int32_t i = 0; i < wanted.count; ++i) growth->added.emplace_back(name, i);
  if (growth->validate_only) return grow_next(growth);
  log_.info("Creating {} partitions for '{}' with the following replica assignment: {}.", added->size(), name, *added);
  for (auto& [index, replicas] : *added) topic->partitions[index].replicas = std::move(replicas);
  zk_.set(zkpath::topic(name), encode_topic(*topic), node.stat.version, alive([this, growth, name](const ZkResult& r) {
            if (!r.ok()) {
              log_.warn("Adding partitions to topic {} failed: ZooKeeper answered {}", name, zk_code_name(r.code));
              growth->results[name] = write_error(r.code);
            }
            grow_next(growth);
          }));
}

void AdminManager::finish_growth(std::shared_ptr<Growth> growth) {
  std::erase_if(growth->added, [&](const auto& p) { return !growth->results[p.first].ok(); });
  if (growth->validate_only || growth->added.empty()) {
    growth->done(std::move(growth->results));
    return;
  }
  const bool no_wait = growth->timeout_ms <= 0;
  wait_for(growth->added, {}, growth->timeout_ms, [growth, no_wait](const std::set<std::string>& missing) {
    for (auto& [topic, error] : growth->results) {
      if (error.ok() && (no_wait || missing.contains(topic))) error = {ErrorCode::kRequestTimedOut, {}};
    }
    growth->done(std::move(growth->results));
  });
}

}  // namespace kz::broker
