// BrokerFetch is one Fetch request of a client to one broker. It chooses the version, and its response names the topics
// in every version. All of kz's readers fetch through it. Use it on the client's executor.
#pragma once
#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/client/consumer/record_reader.h"
#include "core/client/kafka_client.h"
#include "core/kafka/message/fetch.h"

namespace kz::client {

class BrokerFetch {
 public:
  // Kafka 4.0 removed the versions before 4. Version 13 needs topic IDs, which Kafka 2.7 does not have.
  static constexpr int16_t kVersionMin = 4, kWithLastEpoch = 12, kWithTopicIds = 13;

  // Whether the broker takes topic IDs. One that has not been connected yet is assumed to.
  static bool takes_topic_ids(KafkaClient& client, BrokerId node) {
    const auto versions = client.connections().versions(node, kafka::FetchRequest::kApiKey);
    return !versions || versions->max >= kWithTopicIds;
  }

  // The broker fills its response in this order, except that the partitions of a topic stay together.
  void add(const TopicPartition& tp, kafka::Uuid topic_id, kafka::FetchRequest::FetchPartition position) {
    const auto [index, is_new] = indexes_.try_emplace(tp.topic, request.topics.size());
    if (is_new) {
      request.topics.push_back({.topic = tp.topic, .topic_id = topic_id});
      names_.emplace(topic_id, tp.topic);
    }
    position.partition = tp.partition;
    request.topics[index->second].partitions.push_back(position);
  }

  // A timeout of 0 stands for request.timeout.ms.
  void send(KafkaClient& client, BrokerId node, int32_t timeout_ms,
            std::move_only_function<void(Result<kafka::FetchResponse>)> done) && {
    const SendOptions options{.min_version = kVersionMin,
                              .max_version = names_.contains(kafka::Uuid()) ? kWithLastEpoch : kWithTopicIds,
                              .timeout_ms = timeout_ms};
    client.send_versioned<kafka::FetchRequest, kafka::FetchResponse>(
        node, std::bind_front(in_version, std::move(request)), options,
        [names = std::move(names_), then = std::move(done)](Result<kafka::FetchResponse> response,
                                                            int16_t version) mutable {
          if (response && version >= kWithTopicIds) {
            for (auto& topic : response->responses) topic.topic = names[topic.topic_id];
          }
          then(std::move(response));
        });
  }

  kafka::FetchRequest request;  // for the limits and the other options

 private:
  static kafka::FetchRequest in_version(kafka::FetchRequest sent, int16_t version) {
    if (version >= kWithLastEpoch) return sent;
    for (auto& topic : sent.topics) {
      for (auto& partition : topic.partitions) partition.last_fetched_epoch = -1;
    }
    return sent;
  }

  std::map<std::string, size_t> indexes_;  // in request.topics
  std::map<kafka::Uuid, std::string> names_;
};

// Returns one partition of a response to a fetch from the offset `from`.
inline FetchedChunk fetched_chunk(TopicPartition tp, Offset from, bool read_committed,
                                  const kafka::FetchResponse::PartitionData& data) {
  const Slice& records = data.records.slice();
  FetchedChunk chunk{std::move(tp), records, from, end_of_records(records.bytes(), from), read_committed, {}};
  if (!read_committed || !data.aborted_transactions) return chunk;
  for (const auto& a : *data.aborted_transactions) chunk.aborted.emplace_back(a.producer_id, a.first_offset);
  std::ranges::sort(chunk.aborted, {}, &std::pair<int64_t, Offset>::second);
  return chunk;
}

}  // namespace kz::client
