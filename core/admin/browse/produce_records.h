// Produces a few records as an admin operation. Unlike client::Producer it can share its Client with other operations.
// Use client::Producer for large volumes and for idempotence.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "core/admin/browse/record.h"
#include "core/admin/client.h"

namespace kz::admin {

struct ProduceOptions {
  std::string topic{};
  std::vector<NewRecord> records{};
};

struct ProducedRecord {
  int32_t partition = 0;
  Offset offset = 0;
  int64_t timestamp_ms = 0;       // the broker's time if the topic uses LogAppendTime
  bool maybe_duplicated = false;  // the request was sent again after its response was lost
};
// {"partition", "offset", "timestamp", "maybe_duplicated"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ProducedRecord& record);

// Sends the records one after the other with acks=all and returns where they were stored, in the same order. Never
// creates the topic: a missing topic or partition fails with kNotFound before anything is sent. Stops at the first
// record that fails; the message of the error then says how many records were stored before it.
Task<AdminResult<std::vector<ProducedRecord>>> produce_records(Client& client, ProduceOptions options);

}  // namespace kz::admin
