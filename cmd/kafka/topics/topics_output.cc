// The output of kz topics. Source: TopicCommand.java @ 3.9.1.
#include "cmd/kafka/topics/topics.h"

#include "core/text/join.h"

namespace kz::cmd {
namespace {

constexpr Column kPartitionColumns[] = {
    {"topic"},
    {"partition"},
    {.key = "leader",
     .tone = [](const boost::json::value& leader) { return leader.is_null() ? Tone::kBad : Tone::kPlain; }},
    {"replicas"},
    {"isr"},
    {"adding"},
    {"removing"},
    {.key = "topic_id", .wide = true},
    {.key = "configs", .wide = true}};

// Returns "topic a" or "3 topics (a, b, c)".
std::string topic_list_text(const std::vector<std::string>& topics) {
  if (topics.size() == 1) return "topic " + topics[0];
  return std::to_string(topics.size()) + " topics (" + join(topics, ", ") + ")";
}

}  // namespace

void describe(Output& out, const admin::TopicDescription& topic, const TopicOptions& options,
              const std::set<BrokerId>& live_brokers) {
  const std::string marked = topic.marked_for_deletion ? "\tMarkedForDeletion: true" : "";
  if (!options.problems.any() && (!options.overrides || !topic.configs.empty()) && !topic.partitions.empty()) {
    out.put("Topic: " + topic.name);
    if (!topic.id.is_zero()) out.put("\tTopicId: " + topic.id.to_string());
    out.put("\tPartitionCount: " + std::to_string(topic.partitions.size()));
    out.put("\tReplicationFactor: " + std::to_string(topic.replication_factor(topic.partitions.begin()->first)));
    out.put("\tConfigs: " + join(topic.configs, ",", key_equals_value));
    out.line(marked);
  }
  if (options.overrides) return;
  for (const auto& [index, p] : topic.partitions) {
    if (!options.problems.selects(topic, index, live_brokers)) continue;
    out.put("\tTopic: " + topic.name + "\tPartition: " + std::to_string(index) +
            "\tLeader: " + (p.leader < 0 ? "none" : std::to_string(p.leader)) + "\tReplicas: " + join(p.replicas, ",") +
            "\tIsr: " + join(p.isr, ","));
    if (const auto found = topic.reassignments.find(index); found != topic.reassignments.end()) {
      out.put("\tAdding Replicas: " + join(found->second.adding, ",") +
              "\tRemoving Replicas: " + join(found->second.removing, ","));
    }
    // Metadata responses have no eligible leader replicas (KIP-966), which only KRaft clusters use.
    if (!options.zookeeper) out.put("\tElr: N/A\tLastKnownElr: N/A");
    out.line(marked);
  }
}

void describe(Rows& rows, const admin::TopicDescription& topic, const TopicOptions& options,
              const std::set<BrokerId>& live_brokers) {
  if (options.overrides && topic.configs.empty()) return;
  for (const auto& [index, p] : topic.partitions) {
    if (options.problems.selects(topic, index, live_brokers)) rows.add_object(admin::PartitionRow{topic, index});
  }
}

Rows partition_rows(Format format) { return {format, kPartitionColumns}; }

Rows topic_rows(Format format) {
  static constexpr Column kColumns[] = {
      {"topic"}, {"partitions"}, {"replication_factor"}, {.key = "topic_id", .wide = true}};
  return {format, kColumns};
}

void warn_of_name_collisions(Output& out, const std::string& name) {
  if (name.find_first_of("._") == std::string::npos) return;
  out.line(
      "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. "
      "To avoid issues it is best to use either, but not both.");
}

ToolError no_such_topic(const std::string& pattern) {
  return about_missing(Missing::kTopic, illegal_argument("Topic '" + pattern + "' does not exist as expected"));
}

std::string delete_action_text(const std::vector<std::string>& topics) {
  return "delete " + topic_list_text(topics) + " with all records";
}

std::string add_partitions_action_text(const std::vector<std::string>& topics, const std::set<size_t>& counts_now,
                                       int32_t partitions) {
  return "increase " + topic_list_text(topics) + " from " + join(counts_now, " or ") + " to " +
         std::to_string(partitions) + " partitions, which cannot be undone";
}

}  // namespace kz::cmd
