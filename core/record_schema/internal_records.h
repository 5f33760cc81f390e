// Decodes the records of __consumer_offsets and __transaction_state to JSON, with the field names that Kafka 4's
// formatters print. Pure function.
#pragma once
#include <optional>

#include "core/base/failure.h"
#include "core/record_schema/codec.h"

namespace kz::schema {

struct InternalRecord {
  std::string key{};  // has a field "type", such as "OffsetCommit"
  std::optional<std::string> value{};
};

// `topic` is one of the two.
Fallible<InternalRecord> decode_internal_record(std::string_view topic, std::string_view key,
                                                std::optional<std::string_view> value);

}  // namespace kz::schema
