// The broker's group coordinator: the requests about groups and their members, in both protocols. Thread-safe.
// Source: GroupCoordinator.scala @ 3.4.0; GroupCoordinatorService.java @ 4.4.0.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "core/base/rng.h"
#include "core/broker/group/offset_metadata_manager.h"

namespace kz::broker {

class GroupCoordinator {
 public:
  // Timers run on `executor`. Both references must outlive the coordinator, and it must outlive the jobs
  // that it passes to `run_load`.
  GroupCoordinator(CoordinatorConfig config, ReplicaManager& replicas, Executor& executor, uint64_t seed,
                   CoordinatorLog::Run run_load = {});

  // Call on the executor.
  void startup();
  void shutdown();

  GroupMetadataManager& metadata() { return groups_; }
  OffsetMetadataManager& offsets() { return offsets_; }

  // ---- requests ----
  // A request that exceeds its client's share of a memory budget fails with kCoordinatorNotAvailable.
  // `member_bytes` is the memory that the member would need.
  void join(const std::string& group, JoinInput input, size_t member_bytes, Caller caller, JoinDone done);
  void sync(const std::string& group, SyncInput input, Caller caller, SyncDone done);
  kafka::ErrorCode heartbeat(const std::string& group, const std::string& member,
                             const std::optional<std::string>& instance, int32_t generation, Caller caller);
  kafka::ErrorCode leave(const std::string& group, const std::vector<MemberIdentity>& members, Caller caller,
                         std::vector<kafka::ErrorCode>& codes);
  // ConsumerGroupHeartbeat, after validate_heartbeat(). If it returns a regular expression, `done` is not called. The
  // caller then stores the resolution in `input` and calls again.
  std::optional<std::string> consumer_heartbeat(ConsumerHeartbeat& input, uint64_t acls_version, Caller caller,
                                                ConsumerHeartbeatDone done);
  ConsumerGroup::Description describe_consumer_group(const std::string& group);
  const ConsumerGroupConfig& consumer_config() const { return config_.consumer; }
  // Whether the group has such a member, and it uses the consumer protocol.
  bool has_consumer_member(const std::string& group, const std::string& member) const;
  struct Overview {
    std::string id;
    std::string protocol_type;
    std::string_view state;
    std::string_view type;  // "classic" or "consumer"
  };
  // An empty filter matches all groups. Filters ignore case.
  kafka::ErrorCode list(const std::vector<std::string>& states, const std::vector<std::string>& types,
                        std::vector<Overview>& out);
  struct Description {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    std::string state{};  // empty after an error
    std::string protocol_type{};
    std::string protocol{};
    struct Member {
      std::string id;
      std::optional<std::string> instance_id;
      std::string client_id;
      std::string client_host;
      Slice metadata;
      Slice assignment;
    };
    std::vector<Member> members{};
  };
  Description describe(const std::string& group);
  kafka::ErrorCode remove(const std::string& group, Caller caller);

  // Per-group values for the metrics endpoint.
  struct GroupMetrics {
    std::string id;
    GroupState state = GroupState::kEmpty;
    size_t members = 0;
    std::vector<std::pair<TopicPartition, Offset>> committed;
    std::optional<ConsumerGroupState> consumer_state{};  // replaces `state` if the group uses the consumer protocol
  };
  std::vector<GroupMetrics> metrics() const;
  bool loading() const { return groups_.coordinator_log().loading(); }  // whether any partition is being loaded
  // The group's partition of __consumer_offsets, and a partition's current coordinator epoch.
  int32_t partition_of(const std::string& group) const { return groups_.coordinator_log().partition_of(group); }
  KafkaResult<CoordinatorEpochPtr> coordinator_epoch(int32_t partition) const {
    return groups_.coordinator_log().coordinator_epoch(partition);
  }

 private:
  const CoordinatorConfig config_;
  const ReplicaManager& replicas_;
  Guarded<Rng> rng_;
  GroupMetadataManager groups_;
  OffsetMetadataManager offsets_;
};

}  // namespace kz::broker
