// The partition assignors of the Java consumer, as pure functions. The group leader runs them.
// Source: RangeAssignor, RoundRobinAssignor, AbstractStickyAssignor, CooperativeStickyAssignor @ 3.4.0; KIP-54,
// KIP-429.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/client/cluster.h"
#include "core/kafka/consumer_protocol.h"

namespace kz::client {

enum class Strategy : uint8_t { kRange, kRoundRobin, kSticky, kCooperativeSticky };

// The protocol name in JoinGroup: "range", "roundrobin", "sticky" or "cooperative-sticky".
std::string_view strategy_name(Strategy strategy);
std::optional<Strategy> strategy_from_name(std::string_view name);
// Accepts a Java class name such as "org.apache.kafka.clients.consumer.RangeAssignor", or a protocol name.
std::optional<Strategy> strategy_from_class(std::string_view class_name);

// The subscription of one group member.
struct GroupMemberInfo {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::vector<std::string> topics;
  std::vector<TopicPartition> owned;  // its previous assignment; sticky strategies only
  int32_t generation = -1;            // the generation of that assignment
};
using GroupAssignment = std::map<std::string, std::vector<TopicPartition>>;  // by member id

// `partitions` maps each known topic to its partition count.
GroupAssignment assign_partitions(Strategy strategy, const std::vector<GroupMemberInfo>& members,
                                  const std::map<std::string, int32_t>& partitions);

// member_metadata() encodes a member's subscription for JoinGroup. The leader decodes it with read_member().
Slice member_metadata(Strategy strategy, const std::vector<std::string>& topics,
                      const std::vector<TopicPartition>& owned, int32_t generation);
std::optional<GroupMemberInfo> read_member(Strategy strategy, std::string member_id,
                                           std::optional<std::string> instance_id, const Slice& metadata);

// Defined in sticky.cc.
GroupAssignment assign_sticky(const std::vector<GroupMemberInfo>& members,
                              const std::map<std::string, int32_t>& partitions);

}  // namespace kz::client
