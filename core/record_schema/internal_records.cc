#include "core/record_schema/internal_records.h"

#include <fmt/format.h>

#include "core/kafka/internal_topics.h"
#include "core/kafka/storage_format/consumer_group_records.h"
#include "core/kafka/storage_format/group_records.h"
#include "core/kafka/storage_format/transaction_records.h"

namespace kz::schema {
namespace {

template <class Value, class Key>
Fallible<InternalRecord> internal_record_of(const Key& key, std::optional<std::string_view> value) {
  std::string_view type = Key::kName;
  type.remove_suffix(std::string_view("Key").size());
  InternalRecord record{fmt::format("{{\"type\":\"{}\",{}", type, kafka::to_json(key, Key::kMaxVersion).substr(1))};
  if (!value) return record;
  int16_t version = 0;
  const auto decoded = kafka::decode_versioned<Value>(Slice::copy_of(*value), &version);
  if (!decoded) return failure(fmt::format("the value is not a valid {}", Value::kName));
  record.value = kafka::to_json(*decoded, version);
  return record;
}

}  // namespace

Fallible<InternalRecord> decode_internal_record(std::string_view topic, std::string_view key,
                                                std::optional<std::string_view> value) {
  const Slice bytes = Slice::copy_of(key);
  if (topic == kafka::kTransactionsTopic) {
    const auto transaction = kafka::decode_versioned<kafka::TransactionLogKey>(bytes);
    if (transaction) return internal_record_of<kafka::TransactionLogValue>(*transaction, value);
  } else if (const auto classic = kafka::decode_group_key(bytes)) {
    const auto* offset = std::get_if<kafka::OffsetCommitKey>(&*classic);
    if (offset != nullptr) return internal_record_of<kafka::OffsetCommitValue>(*offset, value);
    return internal_record_of<kafka::GroupMetadataValue>(std::get<kafka::GroupMetadataKey>(*classic), value);
  } else if (const auto group = kafka::decode_consumer_group_key(bytes)) {
    return std::visit([&]<class Key>(const Key& k) { return internal_record_of<typename Key::Value>(k, value); },
                      *group);
  }
  return failure("the key has an unknown record type");
}

}  // namespace kz::schema
