#include "core/admin/browse/produce_records.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <utility>

#include "core/admin/browse/topic_offsets.h"
#include "core/kafka/message/init_producer_id.h"
#include "core/kafka/message/produce.h"
#include "core/kafka/partitioner.h"

namespace kz::admin {
namespace {

constexpr int16_t kProduceWithBatches = 3;  // the first version with magic 2
// A broker is not ready until the controller has given it a block of producer ids.
constexpr Duration kProducerIdWaitMax = ms(3000), kProducerIdBackoff = ms(50);

// Returns kNoProducerId if the broker is too old, denies the request or stays without ids.
Task<AdminResult<int64_t>> new_producer_id(Client& client) {
  const TimePoint deadline = client.now().mono + kProducerIdWaitMax;
  while (true) {
    kafka::InitProducerIdRequest request{.transactional_id = std::nullopt};
    Route route = Route::any();
    const auto response =
        co_await client.send<kafka::InitProducerIdResponse>("initProducerId", std::move(route), 0, std::move(request));
    if (!response && response.error().code == AdminErrc::kUnsupportedApi) co_return kafka::kNoProducerId;
    if (!response) co_return std::unexpected(response.error());
    const kafka::ErrorCode code = response->body.error_code;
    if (code == kafka::ErrorCode::kNone) co_return response->body.producer_id;
    if (!kafka::error_retriable(code) || client.now().mono >= deadline) co_return kafka::kNoProducerId;
    co_await client.sleep(kProducerIdBackoff);
  }
}

Task<AdminResult<ProducedRecord>> produce_one(Client& client, TopicPartition tp, int64_t producer_id,
                                              NewRecord record) {
  const int64_t timestamp_ms = record.timestamp_ms.value_or(client.now().wall_ms);
  const bool idempotent = producer_id != kafka::kNoProducerId;
  kafka::BatchBuilder batch;
  if (idempotent) batch.options() = {.producer_id = producer_id, .producer_epoch = 0, .base_sequence = 0};
  batch.append(timestamp_ms, view_of(record.key), view_of(record.value), view_of(record.headers));
  kafka::ProduceRequest request;
  request.acks = -1;
  topic_entry(request.topic_data, tp.topic).partition_data.push_back({tp.partition, batch.finish()});
  Route route = Route::leader_of(tp);
  KZ_CO_TRY(const auto response, co_await client.send<kafka::ProduceResponse>("produce", std::move(route),
                                                                              kProduceWithBatches, std::move(request)));
  const auto& topics = response.body.responses;
  if (topics.empty() || topics[0].partition_responses.empty()) {
    co_return std::unexpected(AdminError::of(kafka::ErrorCode::kUnknownServerError, "the produce response is empty"));
  }
  const auto& result = topics[0].partition_responses[0];
  if (result.error_code == kafka::ErrorCode::kTopicAuthorizationFailed) {
    co_return std::unexpected(
        AdminError::of(result.error_code, fmt::format("the user lacks the Write permission on topic '{}'", tp.topic)));
  }
  if (result.error_code != kafka::ErrorCode::kNone) co_return error_of(result);
  const int64_t stored_ms = result.log_append_time_ms >= 0 ? result.log_append_time_ms : timestamp_ms;
  co_return ProducedRecord{tp.partition, result.base_offset, stored_ms, response.retried && !idempotent};
}

}  // namespace

Task<AdminResult<std::vector<ProduceTarget>>> plan_produce(Client& client, std::string topic,
                                                           const std::vector<NewRecord>& records) {
  std::vector<int32_t> named;
  for (const NewRecord& record : records) {
    if (record.partition) named.push_back(*record.partition);
  }
  KZ_CO_TRY(const Topics metadata, co_await await_topic(client, topic, std::move(named)));
  const client::Partitions& partitions = metadata.at(topic).partitions;
  const auto count = static_cast<int32_t>(partitions.size());
  std::vector<int32_t> available;
  for (const auto& entry : partitions) {
    if (entry.second.leader >= 0) available.push_back(entry.first);
  }
  const int32_t keyless = kafka::StickyPartitioner().partition(available, count, client.calls().client().rng());

  std::vector<ProduceTarget> targets;
  for (const NewRecord& record : records) {
    const int32_t by_key = record.key ? kafka::partition_for_key(as_bytes(*record.key), count) : keyless;
    ProduceTarget target{record.partition.value_or(by_key)};
    if (targets.empty() || targets.back().producer_id != kafka::kNoProducerId) {
      KZ_CO_TRY(target.producer_id, co_await new_producer_id(client));
    }
    targets.push_back(target);
  }
  co_return std::move(targets);
}

Task<AdminResult<std::vector<ProducedRecord>>> produce_records(Client& client, ProduceOptions options) {
  std::vector<ProducedRecord> produced;
  for (NewRecord& record : options.records) {
    const ProduceTarget target = options.targets.at(produced.size());
    TopicPartition tp{options.topic, target.partition};
    auto result = co_await produce_one(client, std::move(tp), target.producer_id, std::move(record));
    if (!result) {
      if (!produced.empty()) result.error().message += fmt::format(" (after {} stored records)", produced.size());
      co_return std::unexpected(std::move(result.error()));
    }
    produced.push_back(*result);
  }
  co_return std::move(produced);
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ProducedRecord& record) {
  json = boost::json::object{{"partition", record.partition},
                             {"offset", record.offset},
                             {"timestamp", record.timestamp_ms},
                             {"maybe_duplicated", record.maybe_duplicated}};
}

}  // namespace kz::admin
