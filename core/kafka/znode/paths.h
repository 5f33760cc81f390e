// The znode paths of a Kafka cluster, relative to the chroot. Source: kafka/zk/ZkData.scala @ 3.4.0.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/topic_partition.h"

namespace kz::zkpath {

inline constexpr const char* kController = "/controller";
inline constexpr const char* kControllerEpoch = "/controller_epoch";
inline constexpr const char* kClusterId = "/cluster/id";
inline constexpr const char* kBrokerIds = "/brokers/ids";
inline constexpr const char* kBrokerSeqId = "/brokers/seqid";
inline constexpr const char* kTopics = "/brokers/topics";
inline constexpr const char* kConfigChanges = "/config/changes";
inline constexpr const char* kConfigChangePrefix = "/config/changes/config_change_";
inline constexpr const char* kDeleteTopics = "/admin/delete_topics";
inline constexpr const char* kReassign = "/admin/reassign_partitions";
inline constexpr const char* kPreferredElection = "/admin/preferred_replica_election";
inline constexpr const char* kIsrNotifications = "/isr_change_notification";
inline constexpr const char* kLogDirNotifications = "/log_dir_event_notification";
inline constexpr const char* kLogDirEventPrefix = "/log_dir_event_notification/log_dir_event_";
inline constexpr const char* kProducerIdBlock = "/latest_producer_id_block";
inline constexpr const char* kAclChanges = "/kafka-acl-changes";
inline constexpr const char* kPrefixedAclChanges = "/kafka-acl-extended-changes";
inline constexpr const char* kTokenChanges = "/delegation_token/token_changes";
inline constexpr const char* kFeature = "/feature";
inline constexpr const char* kDefaultEntity = "<default>";

// The persistent znodes that every broker creates at startup, with null data.
const std::vector<std::string>& persistent();

std::string broker(BrokerId id);
// kz only: while this znode exists, no broker of kz registers with this id. Apache Kafka never lists the children of
// its parent.
std::string retired_broker(BrokerId id);
// kz only: the ids of the broker's log directories; see disk_evidence.h. It has the same parent.
std::string log_dir_ids(BrokerId id);
std::string topic(std::string_view name);
std::string partitions(std::string_view topic);
std::string partition(std::string_view topic, int32_t partition);
std::string state(const TopicPartition& tp);
// type: "topics", "clients", "users", "brokers", "ips".
std::string config(std::string_view type, std::string_view entity);
std::string delete_topic(std::string_view name);
// /consumers/GROUP/offsets, and the offset of one partition below it.
std::string consumer_offsets(std::string_view group);
std::string consumer_offset(std::string_view group, const TopicPartition& tp);

// Converts a user name or client id to and from the URL-encoded form that znode names use.
// Source: Sanitizer.java @ 3.4.0.
std::string sanitize(std::string_view name);
std::string desanitize(std::string_view znode_name);

// Returns the last component of the path.
std::string_view base_name(std::string_view path);
// Parses the id at the end of a /brokers/ids/<id> path or name. Returns nullopt if it is not a valid id.
std::optional<BrokerId> broker_id_of(std::string_view path);
// Parses the sequence number at the end of a sequential znode's name. Returns nullopt if there is none.
std::optional<int64_t> sequence_of(std::string_view name);

}  // namespace kz::zkpath
