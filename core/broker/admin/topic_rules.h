// Pure functions that validate new topics and compute their replica assignments. Error messages match Kafka's.
// Source: AdminUtils.scala, AdminZkClient.validateTopicCreate @ 3.4.0.
#pragma once
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/rng.h"
#include "core/broker/api_error.h"
#include "core/broker/config_types.h"
#include "core/broker/metadata_image.h"
#include "core/broker/zk/payloads.h"
#include "core/config/kafka_config.h"
#include "core/kafka/error.h"

namespace kz::broker {

// The maximum number of partitions that one request may create, across all its topics. A single topic reaches
// ZooKeeper's znode size limit (1 MB by default) earlier, at about 85,000 partitions with one replica.
inline constexpr int32_t kNewPartitionsMax = 100'000;
// Checks kNewPartitionsMax. `wanted` is for this topic, and `created` is for the request's earlier topics.
ApiError check_new_partitions(int32_t wanted, int32_t created);

using Assignments = std::map<int32_t, std::vector<BrokerId>>;

struct NewTopic {
  std::string name;
  int32_t partitions = -1;          // -1: num.partitions
  int32_t replication_factor = -1;  // -1: default.replication.factor
  Assignments assignments;          // if not empty, replaces the two counts above
  ConfigMap configs;
  std::vector<std::string> null_configs;  // keys with null values, which are rejected
};

// Returns the settings of an auto-created topic. Internal topics have their own.
NewTopic auto_topic(const std::string& name, const KafkaConfig& config);
// Returns the broker key that sets the replication factor of an auto-created topic.
const char* auto_replication_key(std::string_view topic);

struct AssignmentBroker {
  BrokerId id = -1;
  std::optional<std::string> rack;
};
// Assigns replicas round-robin, with a random start and a growing shift. Alternates racks if every broker has one.
// `brokers` must be sorted by id. When adding partitions, `start_index` replaces the random start and `first_partition`
// is the number of the first new partition.
std::expected<Assignments, ApiError> assign_replicas(const std::vector<AssignmentBroker>& brokers, int32_t partitions,
                                                     int32_t replication_factor, Rng& rng, int32_t start_index = -1,
                                                     int32_t first_partition = 0);
// Validates a manual assignment for a new topic, like validateTopicCreate.
ApiError check_assignment(const Assignments& assignments);
// Validates a manual assignment for added partitions, like validateReplicaAssignment.
ApiError check_added_assignment(const Assignments& assignments, size_t replication_factor,
                                const std::vector<BrokerId>& available);

}  // namespace kz::broker
