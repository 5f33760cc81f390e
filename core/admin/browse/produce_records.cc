#include "core/admin/browse/produce_records.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <utility>

#include "core/admin/browse/topic_offsets.h"
#include "core/kafka/message/produce.h"
#include "core/kafka/partitioner.h"

namespace kz::admin {
namespace {

constexpr int16_t kProduceWithBatches = 3;  // the first version with magic 2

kafka::ProduceRequest produce_request(const TopicPartition& tp, const NewRecord& record, int64_t timestamp_ms) {
  kafka::BatchBuilder batch;
  batch.append(timestamp_ms, view_of(record.key), view_of(record.value), view_of(record.headers));
  kafka::ProduceRequest request;
  request.acks = -1;
  topic_entry(request.topic_data, tp.topic).partition_data.push_back({tp.partition, batch.finish()});
  return request;
}

Task<AdminResult<ProducedRecord>> produce_one(Client& client, TopicPartition tp, NewRecord record) {
  const int64_t timestamp_ms = record.timestamp_ms.value_or(client.now().wall_ms);
  kafka::ProduceRequest request = produce_request(tp, record, timestamp_ms);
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
  co_return ProducedRecord{tp.partition, result.base_offset, stored_ms, response.retried};
}

}  // namespace

Task<AdminResult<std::vector<ProducedRecord>>> produce_records(Client& client, ProduceOptions options) {
  std::vector<int32_t> named;
  for (const NewRecord& record : options.records) {
    if (record.partition) named.push_back(*record.partition);
  }
  KZ_CO_TRY(const Topics metadata, co_await await_topic(client, options.topic, std::move(named)));
  const client::Partitions& partitions = metadata.at(options.topic).partitions;
  const auto count = static_cast<int32_t>(partitions.size());
  std::vector<int32_t> available;
  for (const auto& entry : partitions) {
    if (entry.second.leader >= 0) available.push_back(entry.first);
  }
  const int32_t keyless = kafka::StickyPartitioner().partition(available, count, client.calls().client().rng());

  std::vector<ProducedRecord> produced;
  for (NewRecord& record : options.records) {
    const int32_t by_key = record.key ? kafka::partition_for_key(as_bytes(*record.key), count) : keyless;
    TopicPartition tp{options.topic, record.partition.value_or(by_key)};
    auto result = co_await produce_one(client, std::move(tp), std::move(record));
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
