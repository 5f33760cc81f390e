// An admin client and a scripted broker that serves the logs of one topic, t, the way Kafka does.
#pragma once
#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/admin/browse/record_page.h"
#include "core/admin/records.h"
#include "core/kafka/message/fetch.h"
#include "core/kafka/message/list_offsets.h"
#include "core/kafka/record/control.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::admin::fixture {

struct FakeLog {
  struct Entry {
    Offset offset = 0;
    int64_t timestamp_ms = 0;
    std::string value{};
    bool aborted = false;
  };
  struct Aborted {
    int64_t producer_id;
    Offset first, marker;
  };
  std::vector<Slice> batches{};
  std::vector<Entry> entries{};
  std::vector<Aborted> aborted{};
  Offset start = 0, end = 0;
  Offset epoch_start = 0;  // where the current leader's epoch starts

  // The offsets of `records` are relative to the end of the log.
  void append(std::vector<Entry> records, kafka::BatchOptions options = {}) {
    options.base_offset = end;
    kafka::BatchBuilder builder(options);
    for (Entry& record : records) {
      builder.append_at(static_cast<int32_t>(record.offset), record.timestamp_ms, std::nullopt, as_bytes(record.value));
      record.offset += options.base_offset;
      end = record.offset + 1;
      entries.push_back(std::move(record));
    }
    batches.push_back(builder.finish());
  }
  // All transactions have the same producer, so a reader that misses an abort marker drops committed records.
  void append_transaction(std::vector<Entry> records, bool commit) {
    const Offset first = end;
    for (Entry& record : records) record.aborted = !commit;
    append(std::move(records), {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
    if (!commit) aborted.push_back({7, first, end});
    const auto type = commit ? kafka::ControlType::kCommit : kafka::ControlType::kAbort;
    batches.push_back(kafka::build_end_txn_marker(end++, 0, 0, 7, 0, {type, 0}));
  }
};

template <class T>
Task<void> store_browse_result(Task<T> task, std::optional<T>& result) {
  T value = co_await task;
  result.emplace(std::move(value));
}

struct BrowseFixture {
  client::test::FakeExecutor executor;
  client::test::FakeConnector connector{executor};
  client::test::FakeCluster brokers{connector};
  Rng rng{3};
  client::test::CapturedLog log;
  std::unique_ptr<client::KafkaClient> kafka_client;
  std::unique_ptr<Client> admin;
  std::vector<FakeLog> logs;
  kafka::ErrorCode fetch_error = kafka::ErrorCode::kNone;
  int fetches = 0;
  size_t fetched_bytes = 0;
  int fetch_batches_max = INT32_MAX;  // per partition

  explicit BrowseFixture(int32_t partitions) : logs(static_cast<size_t>(partitions)) {
    client::KafkaClientConfig config;
    config.bootstrap = {{"boot", 9}};
    kafka_client = std::make_unique<client::KafkaClient>(config, connector, executor, rng);
    admin = std::make_unique<Client>(*kafka_client);
    brokers.add_topic("t", partitions);
    brokers.on<kafka::ListOffsetsRequest, kafka::ListOffsetsResponse>([this](const auto& request, int16_t) {
      kafka::ListOffsetsResponse response;
      for (const auto& wanted : request.topics[0].partitions) {
        auto& p = topic_entry(response.topics, "t").partitions.emplace_back();
        p.partition_index = wanted.partition_index;
        p.offset = offset_for(logs.at(wanted.partition_index), wanted.timestamp);
      }
      return response;
    });
    brokers.on<kafka::FetchRequest, kafka::FetchResponse>([this](const auto& r, int16_t) { return fetch(r); });
  }

  static Offset offset_for(const FakeLog& partition, int64_t timestamp) {
    if (timestamp < 0) return timestamp == offset_spec::kEarliest ? partition.start : partition.end;
    for (const FakeLog::Entry& e : partition.entries) {
      if (e.offset >= partition.start && e.timestamp_ms >= timestamp) return e.offset;
    }
    return -1;
  }

  // Truncates the data at the byte limits, except for the first batch of the response (KIP-74).
  kafka::FetchResponse fetch(const kafka::FetchRequest& request) {
    ++fetches;
    kafka::FetchResponse response;
    size_t total = 0;
    for (const auto& wanted : request.topics[0].partitions) {
      const FakeLog& partition = logs.at(wanted.partition);
      auto& topic = topic_entry(response.responses, "t");
      topic.topic_id = request.topics[0].topic_id;
      auto& p = topic.partitions.emplace_back();
      p.partition_index = wanted.partition;
      if (!topic.topic_id.is_zero() && topic.topic_id != brokers.cluster.topics[0].topic_id) {
        p.error_code = kafka::ErrorCode::kUnknownTopicId;
        continue;
      }
      const LeaderEpoch epoch = brokers.cluster.topics[0].partitions.at(wanted.partition).leader_epoch;
      if (wanted.current_leader_epoch >= 0 && wanted.current_leader_epoch < epoch) {
        p.error_code = kafka::ErrorCode::kFencedLeaderEpoch;
        continue;
      }
      // The previous leader wrote nothing that this one has, so the epochs diverge even if no record is lost.
      if (wanted.last_fetched_epoch >= 0 && wanted.last_fetched_epoch < epoch) {
        p.diverging_epoch = {wanted.last_fetched_epoch - 1, partition.epoch_start};
        p.high_watermark = p.last_stable_offset = partition.end;
        continue;
      }
      const bool in_range = wanted.fetch_offset >= partition.start && wanted.fetch_offset <= partition.end;
      p.error_code = in_range ? fetch_error : kafka::ErrorCode::kOffsetOutOfRange;
      if (p.error_code != kafka::ErrorCode::kNone) continue;
      p.high_watermark = p.last_stable_offset = partition.end;
      size_t limit =
          std::min<size_t>(wanted.partition_max_bytes, request.max_bytes - std::min<size_t>(total, request.max_bytes));
      std::string bytes;
      int batches = 0;
      for (const Slice& batch : partition.batches) {
        if (kafka::BatchView(batch.bytes()).last_offset() < wanted.fetch_offset) continue;
        if (batches++ == fetch_batches_max) break;
        if (total == 0 && bytes.empty()) limit = std::max(limit, batch.size());
        if (bytes.size() < limit) bytes += batch.text().substr(0, limit - bytes.size());
      }
      total += bytes.size();
      fetched_bytes += bytes.size();
      p.records = Slice::copy_of(bytes);
      for (const FakeLog::Aborted& a : partition.aborted) {
        if (a.marker >= wanted.fetch_offset) p.aborted_transactions->push_back({a.producer_id, a.first});
      }
    }
    return response;
  }

  // Fails if the operation needs more than `time`. By default it must not wait for any timer.
  template <class T>
  T run(Task<T> operation, Duration time = ms(0)) {
    std::optional<T> result;
    Task<void> task = store_browse_result(std::move(operation), result);
    task.start();
    executor.advance(time);
    REQUIRE(result.has_value());
    return std::move(*result);
  }
};

}  // namespace kz::admin::fixture
