#include "core/kafka/storage_format/scala_order.h"

#include <iterator>

#include "core/text/utf8.h"

namespace kz::kafka {

uint32_t partition_hash(const TopicPartition& tp) {
  return 31 * (31 + static_cast<uint32_t>(tp.partition)) + java_hash(tp.topic);
}

void order_members(std::vector<GroupMetadataValue::MemberMetadata>& members) {
  scala_order(members, [](const auto& m) { return java_hash(m.member_id); });
}

std::vector<TopicPartition> ordered_partitions(const TransactionLogValue& value) {
  std::vector<TopicPartition> all;
  if (value.transaction_status != 0 && value.transaction_partitions) {
    for (const auto& topic : *value.transaction_partitions) {
      for (const int32_t p : topic.partition_ids) all.push_back({topic.topic, p});
    }
  }
  scala_order(all, partition_hash);
  return all;
}

std::string_view transaction_state_name(int8_t state) {
  static constexpr std::string_view kStates[] = {"Empty",        "Ongoing",          "PrepareCommit",
                                                 "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                                 "Dead",         "PrepareEpochFence"};
  return state < 0 || static_cast<size_t>(state) >= std::size(kStates) ? std::string_view()
                                                                       : kStates[static_cast<size_t>(state)];
}

}  // namespace kz::kafka
