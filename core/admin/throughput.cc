#include "core/admin/throughput.h"

#include <chrono>
#include <utility>

#include "core/admin/log_dirs.h"
#include "core/admin/records.h"

namespace kz::admin {
namespace {

LogSample::Partition* sampled_partition(LogSample& sample, const std::string& topic, int32_t partition) {
  const auto partitions = sample.topics.find(topic);
  if (partitions == sample.topics.end()) return nullptr;
  const auto found = partitions->second.find(partition);
  return found == partitions->second.end() ? nullptr : &found->second;
}

}  // namespace

Task<LogSample> sample_logs(Client& client, Topics topics) {
  LogSample sample;
  ListOffsetsOptions lookup;
  for (const auto& topic : topics) {
    if (topic.second.internal) continue;
    for (const auto& p : topic.second.partitions) {
      sample.topics[topic.first][p.first].leader = p.second.leader;
      if (p.second.leader >= 0) lookup.partitions.push_back({topic.first, p.first});
    }
  }
  lookup.metadata = std::move(topics);
  const TopicOffsets offsets = co_await list_topic_offsets(client, std::move(lookup));
  sample.time = client.now();
  for (const auto& topic : offsets) {
    for (const PartitionOffset& result : topic.second) {
      LogSample::Partition* p = sampled_partition(sample, topic.first, result.partition);
      if (p != nullptr && !result.error) p->end_offset = result.offset;
    }
  }
  DescribeLogDirsOptions describe;
  for (const auto& broker : client.brokers()) describe.brokers.push_back(broker.first);
  const BrokerLogDirs described = co_await describe_log_dirs(client, std::move(describe));
  for_each_replica(described, [&](BrokerId broker, const TopicPartition& tp, const ReplicaLog& log) {
    LogSample::Partition* p = sampled_partition(sample, tp.topic, tp.partition);
    if (p != nullptr && p->leader == broker && !log.is_future) p->size_bytes = log.size_bytes;
  });
  co_return std::move(sample);
}

void WriteRate::add(const WriteRate& other) {
  records_per_second += other.records_per_second;
  if (other.bytes_per_second) bytes_per_second = bytes_per_second.value_or(0) + *other.bytes_per_second;
  if (other.size_bytes) size_bytes = size_bytes.value_or(0) + *other.size_bytes;
  size_complete = size_complete && other.size_complete;
}

std::map<std::string, WriteRate> write_rates(const LogSample& before, const LogSample& after) {
  const double seconds = std::chrono::duration<double>(after.time.mono - before.time.mono).count();
  const auto rate = [seconds](int64_t from, int64_t to) {
    return from < 0 || to <= from || seconds <= 0 ? 0 : static_cast<double>(to - from) / seconds;
  };
  std::map<std::string, WriteRate> rates;
  for (const auto& [name, partitions] : after.topics) {
    const auto earlier = before.topics.find(name);
    WriteRate& total = rates[name];
    for (const auto& [index, now] : partitions) {
      const bool known = earlier != before.topics.end() && earlier->second.contains(index);
      const LogSample::Partition then = known ? earlier->second.at(index) : LogSample::Partition();
      total.records_per_second += rate(then.end_offset, now.end_offset);
      total.size_complete = total.size_complete && now.size_bytes >= 0;
      if (now.size_bytes < 0) continue;
      // Replicas differ in size after retention or compaction, so the sizes of two leaders are not comparable.
      total.add({0, then.leader == now.leader ? rate(then.size_bytes, now.size_bytes) : 0, now.size_bytes});
    }
  }
  return rates;
}

}  // namespace kz::admin
