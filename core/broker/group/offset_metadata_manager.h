// Commits, fetches, deletes and expires the offsets of groups. Thread-safe, unless noted.
// Source: GroupCoordinator.handleCommitOffsets, handleTxnCommitOffsets, GroupMetadataManager.getOffsets @ 3.4.0;
// KIP-447.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/age_clock.h"
#include "core/broker/group/group_metadata_manager.h"

namespace kz::broker {

class OffsetMetadataManager {
 public:
  OffsetMetadataManager(const CoordinatorConfig& config, const ReplicaManager& replicas, Executor& executor,
                        GroupMetadataManager& groups)
      : config_(config), replicas_(replicas), executor_(executor), groups_(groups) {}
  ~OffsetMetadataManager() { shutdown(); }

  // Start and stop the periodic calls of expire_offsets(). Call all three on the executor.
  void startup();
  void shutdown() { executor_.cancel(std::exchange(expiry_timer_, 0)); }
  void expire_offsets(Caller caller);

  // `generation` is the member epoch in a group that uses the consumer protocol.
  void commit(const std::string& group, const std::string& member, const std::optional<std::string>& instance,
              int32_t generation, OffsetMap offsets, Caller caller, Group::CommitDone done);
  // Returns the group's partition of __consumer_offsets, or the error with which commit_in_txn() would reject it.
  KafkaResult<TopicPartition> txn_partition_of(const std::string& group) const;
  // TxnOffsetCommit: the offsets take effect when the transaction commits. Old clients send no member (generation -1).
  void commit_in_txn(const std::string& group, const std::string& member, const std::optional<std::string>& instance,
                     int32_t generation, VerifiedProducer producer, OffsetMap offsets, Caller caller,
                     Group::CommitDone done);
  struct FetchedOffset {
    CommittedOffset value;  // offset -1: none
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
  };
  // OffsetFetch. Without `partitions`, returns all offsets of the group. Only the consumer protocol checks the member.
  kafka::ErrorCode fetch(const std::string& group, const std::optional<std::vector<TopicPartition>>& partitions,
                         bool require_stable, std::map<TopicPartition, FetchedOffset>& out,
                         const std::string& member = {}, int32_t member_epoch = -1);
  // OffsetDelete. If it returns kNone, `codes` holds the result for each partition.
  kafka::ErrorCode remove_offsets(const std::string& group, const std::vector<TopicPartition>& partitions,
                                  Caller caller, OffsetCodes& codes);

 private:
  // Validates and commits offsets. `producer` is set for a transactional commit.
  void store(const GroupSlotPtr& slot, const std::string& member, const std::optional<std::string>& instance,
             int32_t generation, std::optional<VerifiedProducer> producer, OffsetMap offsets, Caller caller,
             Group::CommitDone done);
  // Returns false if the client may not store the offset.
  bool reserve_offset(const Group& group, const TopicPartition& tp, CommittedOffset& value, bool transactional,
                      const ClientName& client);
  void schedule_expiry();

  const CoordinatorConfig& config_;
  const ReplicaManager& replicas_;
  Executor& executor_;
  GroupMetadataManager& groups_;
  TimerId expiry_timer_ = 0;
  AgeClock ages_;  // executor thread
  Lifetime lifetime_;
};

}  // namespace kz::broker
