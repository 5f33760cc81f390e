#include "core/admin/browse/topic_offsets.h"

#include <fmt/format.h>

#include <utility>

#include "core/admin/partition_fetcher.h"

namespace kz::admin {

Task<AdminResult<Topics>> require_topic(Client& client, std::string topic, std::vector<int32_t> partitions) {
  using enum kafka::ErrorCode;
  std::vector<std::string> names(1, topic);
  AdminResult<Topics> topics = co_await describe_topics(client, std::move(names));
  if (topics && !topics->contains(topic)) topics = std::unexpected(AdminError::of(kUnknownTopicOrPartition));
  if (!topics) {
    AdminError& error = topics.error();
    if (error.kafka_error == kUnknownTopicOrPartition) error.message = fmt::format("topic '{}' does not exist", topic);
    if (error.kafka_error == kInvalidTopicException) error.message = fmt::format("invalid topic name '{}'", topic);
    if (error.kafka_error == kTopicAuthorizationFailed) {
      error.message = fmt::format("the user lacks the Describe permission on topic '{}'", topic);
    }
    co_return std::move(topics);
  }
  const client::Partitions& existing = topics->at(topic).partitions;
  if (existing.empty()) co_return std::unexpected(AdminError::of(kLeaderNotAvailable));
  for (const int32_t partition : partitions) {
    if (existing.contains(partition)) continue;
    AdminError error = AdminError::no_such_partition({topic, partition});
    error.message =
        fmt::format("topic '{}' has no partition {}; its last partition is {}", topic, partition, existing.size() - 1);
    co_return std::unexpected(std::move(error));
  }
  co_return std::move(topics);
}

// This does not ask the controller, which may be frozen while the other brokers work.
Task<AdminResult<Topics>> await_topic(Client& client, std::string topic, std::vector<int32_t> partitions) {
  constexpr Duration kPropagationMax = ms(250);
  constexpr Duration kPollInterval = ms(25);
  const TimePoint deadline = client.now().mono + kPropagationMax;
  while (true) {
    AdminResult<Topics> topics = co_await require_topic(client, topic, partitions);
    const bool may_be_stale = !topics && topics.error().code == AdminErrc::kNotFound && client.brokers().size() > 1;
    if (!may_be_stale || client.now().mono >= deadline) co_return std::move(topics);
    co_await client.sleep(kPollInterval);
  }
}

Task<AdminResult<OffsetsByPartition>> require_offsets(Client& client, ListOffsetsOptions options) {
  const std::vector<TopicPartition> partitions = options.partitions;
  const ByPartition<int64_t> found = co_await list_offsets(client, std::move(options));
  OffsetsByPartition offsets;
  for (const TopicPartition& tp : partitions) {
    const auto result = found.find(tp);
    if (result == found.end()) co_return std::unexpected(AdminError::no_such_partition(tp));
    if (!result->second) co_return std::unexpected(read_error(tp, result->second.error()));
    offsets.emplace(tp.partition, *result->second);
  }
  co_return std::move(offsets);
}

}  // namespace kz::admin
