// Admin: topics and configurations through the API, with the error texts of Java's KafkaAdminClient; a change whose
// answer was lost is asked for again, and what the first try has done by then is not taken for an obstacle.
// Source: KafkaAdminClient.java @ 3.4.0; falls back where a 2.7 broker has less.
// Owner: one executor; callbacks never run inside the call. Not thread-safe.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/admin/admin_calls.h"
#include "core/client/cluster.h"

namespace kz::client {

struct NewTopic {
  std::string name;
  int32_t partitions = -1;                               // -1 = the broker's default (needs CreateTopics v4)
  int16_t replication_factor = -1;                       // likewise
  std::map<int32_t, std::vector<int32_t>> assignment{};  // replaces both
  std::vector<std::pair<std::string, std::string>> configs{};
  bool validate_only = false;  // the brokers say whether it could be done
};
struct NewPartitions {
  std::string topic;
  int32_t total = 0;
  std::optional<std::vector<std::vector<int32_t>>> assignment;
};
struct ConfigEntry {
  std::string name;
  std::optional<std::string> value;
  bool is_default = false;
  bool read_only = false;
  bool sensitive = false;
  int8_t source = 0;
};
struct Reassignment {
  std::vector<int32_t> replicas, adding, removing;
};
struct ClusterDescription {
  std::string id;
  BrokerId controller = -1;
  std::vector<ClusterNode> nodes;
};

class Admin {
 public:
  explicit Admin(KafkaClient& client, int32_t api_timeout_ms = 60000) : calls_(client, api_timeout_ms) {}

  // For every request that has no function here.
  AdminCalls& calls() { return calls_; }

  void list_topics(AdminDone<std::map<std::string, TopicInfo>> done);
  // Fails as a whole with the first topic's error, as allTopicNames() does.
  void describe_topics(std::vector<std::string> names, AdminDone<std::map<std::string, TopicInfo>> done);
  void create_topic(NewTopic topic, AdminDone<void> done);
  void delete_topics(std::vector<std::string> names, AdminDone<void> done);
  void create_partitions(std::vector<NewPartitions> topics, AdminDone<void> done);
  // Whether they could be.
  void validate_partitions(std::vector<NewPartitions> topics, AdminDone<void> done);
  void describe_topic_configs(std::vector<std::string> topics,
                              AdminDone<std::map<std::string, std::vector<ConfigEntry>>> done);
  void describe_cluster(AdminDone<ClusterDescription> done);
  // A broker without the API, or one that forbids it, is as if nothing were moving.
  void list_reassignments(AdminDone<std::map<TopicPartition, Reassignment>> done);

 private:
  void ask_partitions(std::vector<NewPartitions> topics, bool validate_only, AdminDone<void> done);

  AdminCalls calls_;
};

}  // namespace kz::client
