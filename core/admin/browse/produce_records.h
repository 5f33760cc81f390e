// Produces a few records as an admin operation. Unlike client::Producer it can share its Client with other operations.
// Use client::Producer for large volumes.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "core/admin/browse/record.h"
#include "core/admin/client.h"

namespace kz::admin {

// Where and how one record is sent. The record is the first and only batch of its producer id, so the leader recognizes
// each repetition and responds with the original offset (KIP-98). One id for all records would not do, because a leader
// remembers only the last five batches of a producer.
struct ProduceTarget {
  int32_t partition = 0;
  int64_t producer_id = kafka::kNoProducerId;  // without one, a repetition is stored again
};

struct ProduceOptions {
  std::string topic{};
  std::vector<NewRecord> records{};
  std::vector<ProduceTarget> targets{};  // one for each record
};

struct ProducedRecord {
  int32_t partition = 0;
  Offset offset = 0;
  int64_t timestamp_ms = 0;       // the broker's time if the topic uses LogAppendTime
  bool maybe_duplicated = false;  // the request was sent again, without a producer id, after its response was lost
};
// {"partition", "offset", "timestamp", "maybe_duplicated"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ProducedRecord& record);

// Returns a target for each of the records, which must outlive the task. A missing topic or partition fails with
// kNotFound. The targets have no producer ids if the cluster does not grant any.
Task<AdminResult<std::vector<ProduceTarget>>> plan_produce(Client& client, std::string topic,
                                                           const std::vector<NewRecord>& records);
// Sends the records one after the other with acks=all and returns where they were stored, in the same order. Never
// creates the topic. Stops at the first record that fails; the message of the error then says how many records were
// stored before it.
Task<AdminResult<std::vector<ProducedRecord>>> produce_records(Client& client, ProduceOptions options);

}  // namespace kz::admin
