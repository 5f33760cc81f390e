#include "core/admin/group_lag.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/admin/records.h"

namespace kz::admin {
namespace {

// Committed offsets are fetched in batches of about this size. A larger decoded response would need more memory than
// the packed offsets of all groups.
constexpr size_t kOffsetsPerBatch = 5000;
constexpr size_t kGroupsInFirstBatch = 20;

std::optional<int64_t> committed_offset(const GroupOffsets& offsets, const TopicPartition& tp) {
  const auto at = std::lower_bound(offsets.begin(), offsets.end(), tp,
                                   [](const auto& entry, const TopicPartition& key) { return entry.first < key; });
  return at == offsets.end() || at->first != tp ? std::nullopt : committed_position(at->second);
}

// ConsumerGroupDescribe requires Describe on all of a group's topics. Without that, the offsets of the other topics are
// still visible, as in a classic group.
GroupDescription hidden_group_description() {
  GroupDescription out;
  out.state = "Unknown";
  out.coordinator.id = client::kNoNode;
  out.consumer_protocol = true;
  return out;
}

std::vector<PartitionLag> consumed_partitions(const GroupDescription& group, const GroupOffsets& committed) {
  std::vector<size_t> order;
  for (size_t i = 0; i < group.members.size(); ++i) order.push_back(i);
  std::stable_sort(order.begin(), order.end(), [&](size_t a, size_t b) {
    return group.members[a].assignment.size() > group.members[b].assignment.size();
  });
  std::vector<PartitionLag> out;
  std::set<TopicPartition> assigned;
  for (const size_t member : order) {
    for (const TopicPartition& tp : group.members[member].assignment) {
      out.push_back({tp, committed_offset(committed, tp), std::nullopt, member});
      assigned.insert(tp);
    }
  }
  for (const auto& [tp, offset] : committed) {
    if (!assigned.contains(tp)) out.push_back({tp, committed_position(offset), std::nullopt, std::nullopt});
  }
  return out;
}

}  // namespace

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PartitionLagRow& row) {
  const PartitionLag& p = row.partition;
  const auto member_field = [&](std::string GroupMember::* field) {
    return p.member ? boost::json::value(row.group.description.members[*p.member].*field) : boost::json::value();
  };
  json = boost::json::object{{"group", row.group.group},
                             {"topic", p.partition.topic},
                             {"partition", p.partition.partition},
                             {"current_offset", boost::json::value_from(p.committed)},
                             {"log_end_offset", boost::json::value_from(p.end)},
                             {"lag", boost::json::value_from(p.lag())},
                             {"consumer_id", member_field(&GroupMember::id)},
                             {"host", member_field(&GroupMember::host)},
                             {"client_id", member_field(&GroupMember::client_id)},
                             {"state", row.group.description.state}};
}

std::vector<GroupLags::Run> GroupLags::pack(const GroupOffsets& offsets) {
  std::vector<Run> runs;
  for (const auto& [tp, offset] : offsets) {
    const bool consecutive =
        !runs.empty() && *runs.back().topic == tp.topic &&
        tp.partition == runs.back().first_partition + static_cast<int32_t>(runs.back().offsets.size());
    if (!consecutive) runs.push_back({&*topics_.insert(tp.topic).first, tp.partition, {}});
    runs.back().offsets.push_back(offset);
  }
  for (Run& run : runs) run.offsets.shrink_to_fit();
  return runs;
}

GroupOffsets GroupLags::unpack(const std::vector<Run>& runs) {
  GroupOffsets out;
  for (const Run& run : runs) {
    int32_t partition = run.first_partition;
    for (const int64_t offset : run.offsets) out.push_back({{*run.topic, partition++}, offset});
  }
  return out;
}

const std::string* GroupLags::first_missing() const {
  const auto missing = std::ranges::find_if(groups_, [](const auto& g) { return !g.second.description.exists(); });
  return missing == groups_.end() ? nullptr : &missing->first;
}

void GroupLags::for_each(const std::function<void(const GroupLag&)>& visit) const {
  for (const auto& [name, group] : groups_) {
    GroupLag lag{name, group.description, consumed_partitions(group.description, unpack(group.committed))};
    auto end = end_offsets_.begin();
    for (PartitionLag& p : lag.partitions) {
      if (end == end_offsets_.end() || end->first != p.partition) end = end_offsets_.find(p.partition);
      if (end == end_offsets_.end()) continue;
      if (end->second) p.end = *end->second;
      ++end;
    }
    visit(lag);
  }
}

Task<AdminResult<GroupLags>> fetch_group_lags(Client& client, GroupSet groups) {
  auto described = co_await describe_groups(client, std::move(groups));
  co_return co_await fetch_described_lags(client, std::move(described));
}

Task<AdminResult<GroupLags>> fetch_described_lags(Client& client, ByGroup<GroupDescription> described) {
  GroupLags lags;
  for (auto& entry : described) {
    if (!entry.second && entry.second.error().kafka_error == kafka::ErrorCode::kTopicAuthorizationFailed) {
      entry.second = hidden_group_description();
    }
    if (!entry.second) co_return std::unexpected(entry.second.error());
    lags.groups_[entry.first].description = std::move(*entry.second);
  }
  described.clear();
  std::set<TopicPartition> partitions;
  size_t groups_done = 0, offsets_done = 0, batch_size = kGroupsInFirstBatch;
  for (auto next = lags.groups_.begin(); next != lags.groups_.end();) {
    GroupSet batch;
    for (; next != lags.groups_.end() && batch.size() < batch_size; ++next) {
      batch.emplace(next->first, next->second.description.coordinator.id);
    }
    groups_done += batch.size();
    const auto committed = co_await fetch_committed_offsets(client, std::move(batch));
    for (const auto& entry : committed) {
      if (!entry.second) co_return std::unexpected(entry.second.error());
      GroupLags::Group& group = lags.groups_.at(entry.first);
      group.committed = lags.pack(*entry.second);
      auto position = partitions.begin();  // an insertion hint: the offsets are sorted, and groups share most topics
      for (const auto& offset : *entry.second) position = std::next(partitions.insert(position, offset.first));
      for (const GroupMember& member : group.description.members) {
        partitions.insert(member.assignment.begin(), member.assignment.end());
      }
      offsets_done += entry.second->size();
    }
    batch_size = std::max<size_t>(1, kOffsetsPerBatch * groups_done / std::max<size_t>(1, offsets_done));
  }
  ListOffsetsOptions lookup{{partitions.begin(), partitions.end()}, offset_spec::kLatest};
  partitions.clear();
  auto end_offsets = co_await list_offsets(client, std::move(lookup));
  lags.end_offsets_ = std::move(end_offsets);
  co_return std::move(lags);
}

}  // namespace kz::admin
