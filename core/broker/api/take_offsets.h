// Extracts the offsets from an OffsetCommit or TxnOffsetCommit request.
#pragma once
#include <utility>

#include "core/broker/group/group.h"
#include "core/broker/metadata_image.h"

namespace kz::broker {

// Moves the offsets of existing partitions out of the request, and adds an entry to the response for every partition.
// set_times(value, partition) fills in the commit and expiration times.
template <class Request, class Response, class SetTimes>
OffsetMap take_offsets(const MetadataImage& image, Request& request, Response& response, SetTimes set_times) {
  OffsetMap offsets;
  for (auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    out.name = topic.name;
    for (auto& p : topic.partitions) {
      const PartitionInfo* known = image.partition(topic.name, p.partition_index);
      const bool exists = known != nullptr && !known->replicas.empty();
      out.partitions.push_back(
          {p.partition_index, exists ? kafka::ErrorCode::kNone : kafka::ErrorCode::kUnknownTopicOrPartition});
      if (!exists) continue;
      CommittedOffset& value = offsets[{topic.name, p.partition_index}];
      value.offset = p.committed_offset;
      value.leader_epoch = p.committed_leader_epoch;
      value.metadata = std::move(p.committed_metadata).value_or("");
      set_times(value, p);
    }
  }
  return offsets;
}

}  // namespace kz::broker
