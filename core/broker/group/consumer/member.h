// A member of a group that uses the consumer protocol, and the reconciliation that moves it toward its target.
// Source: ConsumerGroupMember.java, CurrentAssignmentBuilder.java @ 4.4.0; KIP-848, KIP-1251 (assignment epochs).
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/base/time.h"
#include "core/broker/coordinator_runtime/client_budget.h"
#include "core/broker/group/consumer/partition_id.h"
#include "core/kafka/storage_format/consumer_group_records.h"

namespace kz::broker {

// The topic names are sorted and distinct. The regular expression is never null; an empty one means none.
using ConsumerMetadata = kafka::ConsumerGroupMemberMetadataValue;

struct ConsumerMember {
  using Partitions = std::map<PartitionId, int32_t>;  // with the member epoch in which each was assigned

  std::string id;
  ConsumerMetadata metadata{.subscribed_topic_regex = ""};
  ClientBudget::Reservation memory;  // covers the metadata
  int32_t epoch = 0;
  int32_t previous_epoch = 0;
  PartitionIds target;
  Partitions assigned;
  Partitions revoking;             // taken away, but the member has not yet confirmed that it has released them
  bool awaits_partitions = false;  // other members still own a part of the target
  TimePoint session_deadline = TimePoint::max();
  TimePoint revocation_deadline = TimePoint::max();

  bool reconciled_to(int32_t target_epoch) const {
    return epoch == target_epoch && revoking.empty() && !awaits_partitions;
  }

  struct Reconciled {
    bool record_changed = false;
    bool assignment_changed = false;
  };
  // Takes the next step toward `wanted`. The member first releases what it loses. Then it gets the target epoch, and
  // each new partition that has no owner. `reported` is what the client says that it owns, if it says so. `owned` has
  // the assigned and revoking partitions of all members, and is kept up to date. While is_revoking(), it only revokes
  // what `wanted` lacks.
  Reconciled reconcile(int32_t target_epoch, const PartitionIds& wanted, const std::optional<PartitionIds>& reported,
                       std::set<PartitionId>& owned);
  // Whether the member still has to confirm that it has released a partition of `revoking`.
  bool is_revoking(const std::optional<PartitionIds>& reported) const;
  // Clears `partitions` and removes them from `owned`.
  static void release(Partitions& partitions, std::set<PartitionId>& owned);

  // Whether a heartbeat may carry this epoch. The previous epoch is valid, because a response may have been lost.
  bool accepts_epoch(int32_t received, const std::optional<PartitionIds>& reported) const;
  // Whether the member has owned the partition since an epoch, without interruption.
  bool has_owned_since(PartitionId partition, int32_t since) const;

  kafka::ConsumerGroupCurrentMemberAssignmentValue assignment_record() const;
  // Returns false if the record has partitions that are already in `owned`. Those are left out.
  bool restore_assignment(const kafka::ConsumerGroupCurrentMemberAssignmentValue& record, std::set<PartitionId>& owned);
};

}  // namespace kz::broker
