#include "core/admin/records.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/admin/configs.h"
#include "core/kafka/message/delete_records.h"
#include "core/kafka/message/list_offsets.h"

namespace kz::admin {
namespace {

using OnOffset = std::function<void(const TopicPartition&, AdminResult<int64_t>, BrokerId leader)>;

int16_t list_offsets_min_version(int64_t timestamp) {
  switch (timestamp) {
    case offset_spec::kMaxTimestamp:
      return 7;
    case offset_spec::kEarliestLocal:
      return 8;
    case offset_spec::kLatestTiered:
      return 9;
    case offset_spec::kEarliestPendingUpload:
      return 11;
    default:
      return 1;
  }
}

Task<void> stream_offsets(Client& client, ListOffsetsOptions options, OnOffset on_offset) {
  using Request = kafka::ListOffsetsRequest;
  using Response = kafka::ListOffsetsResponse;
  const auto add = [timestamp = options.timestamp, read_committed = options.read_committed,
                    replica_id = options.replica_id](Request& request, const TopicPartition& tp) {
    request.replica_id = replica_id;
    request.isolation_level = read_committed ? 1 : 0;
    auto& p = topic_entry(request.topics, tp.topic).partitions.emplace_back();
    p.partition_index = tp.partition;
    p.timestamp = timestamp;
  };
  const auto read = [](const Response& response, const auto& emit) {
    for (const auto& t : response.topics) {
      for (const auto& p : t.partitions) emit({t.name, p.partition_index}, p.error_code, p.offset);
    }
  };
  LeaderSearch search(client, std::move(options.partitions), std::move(options.metadata));
  return stream_from_leaders<int64_t, Request, Response>("listOffsets", list_offsets_min_version(options.timestamp),
                                                         std::move(search), add, read, std::move(on_offset));
}

}  // namespace

Task<ByPartition<int64_t>> list_offsets(Client& client, ListOffsetsOptions options) {
  ByPartition<int64_t> results;
  OnOffset collect = [&results](const TopicPartition& tp, AdminResult<int64_t> offset, BrokerId) {
    results.insert_or_assign(tp, std::move(offset));
  };
  co_await stream_offsets(client, std::move(options), std::move(collect));
  co_return std::move(results);
}

Task<TopicOffsets> list_topic_offsets(Client& client, ListOffsetsOptions options) {
  TopicOffsets results;
  OnOffset collect = [&results](const TopicPartition& tp, AdminResult<int64_t> offset, BrokerId leader) {
    PartitionOffset& p = results[tp.topic].emplace_back();
    p.partition = tp.partition;
    p.leader = leader;
    if (offset) {
      p.offset = *offset;
    } else {
      p.error = std::make_shared<const AdminError>(std::move(offset.error()));
    }
  };
  co_await stream_offsets(client, std::move(options), std::move(collect));
  for (auto& [topic, offsets] : results) std::ranges::sort(offsets, {}, &PartitionOffset::partition);
  co_return std::move(results);
}

std::string compacted_topic_text(const std::string& topic) {
  return "Topic " + topic +
         " is compacted, so its records cannot be deleted by offset; delete a key with a tombstone, or set "
         "cleanup.policy to compact,delete";
}

Task<AdminResult<void>> validate_delete_records(Client& client, DeleteRecordsOffsets offsets) {
  ListOffsetsOptions latest;
  for (const auto& entry : offsets) latest.partitions.push_back(entry.first);
  KZ_CO_RETURN_IF_ERROR(co_await verify_partitions(client, latest.partitions));
  DescribeConfigsOptions policies{.keys = std::vector<std::string>{"cleanup.policy"}};
  for (const auto& entry : offsets) {
    if (!policies.names.empty() && policies.names.back() == entry.first.topic) continue;
    policies.names.push_back(entry.first.topic);
  }
  const DescribedConfigs described = co_await describe_configs(client, std::move(policies));
  for (const auto& [topic, entries] : described) {
    for (const ConfigEntry& entry : entries.value_or(std::vector<ConfigEntry>())) {
      if (entry.name != "cleanup.policy" || entry.value != "compact") continue;
      co_return std::unexpected(AdminError::of(kafka::ErrorCode::kPolicyViolation, compacted_topic_text(topic)));
    }
  }
  const ByPartition<int64_t> ends = co_await list_offsets(client, std::move(latest));
  for (const auto& [tp, end] : ends) {
    if (!end) co_return std::unexpected(end.error());
    const int64_t offset = offsets.at(tp);
    if (offset >= -1 && offset <= *end) continue;
    co_return std::unexpected(AdminError::invalid_argument("Offset " + std::to_string(offset) + " is outside of " +
                                                           tp.text() + ", which ends at " + std::to_string(*end)));
  }
  co_return AdminResult<void>();
}

Task<ByPartition<int64_t>> delete_records(Client& client, DeleteRecordsOffsets offsets) {
  std::vector<TopicPartition> partitions;
  for (const auto& entry : offsets) partitions.push_back(entry.first);
  auto add = [before = std::move(offsets)](kafka::DeleteRecordsRequest& request, const TopicPartition& tp) {
    topic_entry(request.topics, tp.topic).partitions.push_back({tp.partition, before.at(tp)});
  };
  const auto read = [](const kafka::DeleteRecordsResponse& response, const auto& emit) {
    for (const auto& t : response.topics) {
      for (const auto& p : t.partitions) emit({t.name, p.partition_index}, p.error_code, p.low_watermark);
    }
  };
  return send_to_leaders<int64_t, kafka::DeleteRecordsRequest, kafka::DeleteRecordsResponse>(
      "deleteRecords", 0, LeaderSearch(client, std::move(partitions), {}), std::move(add), read);
}

}  // namespace kz::admin
