#include "core/kafka/storage_format/share_records.h"

#include "core/kafka/message_schema/describe.h"
#include "core/text/join.h"

namespace kz::kafka {
namespace {

constexpr const char* kTooShort = "the record is truncated";

std::string json_field(const char* name, int64_t value) {
  return ",\"" + std::string(name) + "\":" + std::to_string(value);
}

// Java prints tagged fields at their position in the schema instead of last, so the JSON is assembled by hand.
template <class Value>
std::string end_of_json(const Value& v) {
  const auto batch_json = [](const ShareStateBatch& b) {
    return to_json(schema::struct_of<ShareStateBatch>(), schema::address_of(b), 0);
  };
  return ",\"stateBatches\":[" + join(v.state_batches, ",", batch_json) + "]}";
}
template <class Value>
std::string complete_count(const Value& v) {
  return v.delivery_complete_count == -1 ? "" : json_field("deliveryCompleteCount", v.delivery_complete_count);
}

std::string share_json(const ShareSnapshotValue& v) {
  return "{\"snapshotEpoch\":" + std::to_string(v.snapshot_epoch) + json_field("stateEpoch", v.state_epoch) +
         json_field("leaderEpoch", v.leader_epoch) + json_field("startOffset", v.start_offset) + complete_count(v) +
         json_field("createTimestamp", v.create_timestamp) + json_field("writeTimestamp", v.write_timestamp) +
         end_of_json(v);
}
std::string share_json(const ShareUpdateValue& v) {
  return "{\"snapshotEpoch\":" + std::to_string(v.snapshot_epoch) + json_field("leaderEpoch", v.leader_epoch) +
         json_field("startOffset", v.start_offset) + complete_count(v) + end_of_json(v);
}

template <class Value>
Fallible<std::string> share_value_of(Reader& reader) {
  const auto value = decode_body<Value>(reader, 0);
  if (!value) return failure(kTooShort);
  return "{\"version\":\"0\",\"data\":" + share_json(*value) + "}";
}

}  // namespace

KZ_MESSAGE(ShareStateKey)
KZ_MESSAGE(ShareSnapshotValue)
KZ_MESSAGE(ShareUpdateValue)

std::optional<int16_t> share_key_type(Bytes key) {
  Reader reader(key);
  const int16_t type = reader.i16();
  return reader.ok() ? std::optional(type) : std::nullopt;
}

Fallible<std::string> share_key_json(Bytes key) {
  Reader reader(key);
  const int16_t type = reader.i16();
  const auto decoded = decode_body<ShareStateKey>(reader, 0);
  if (!decoded) return failure(kTooShort);
  return "{\"type\":\"" + std::to_string(type) + "\",\"data\":" + to_json(*decoded, 0) + "}";
}

Fallible<std::string> share_value_json(int16_t type, Bytes value) {
  Reader reader(value);
  const int16_t version = reader.i16();
  if (!reader.ok()) return failure(kTooShort);
  if (version != 0) return failure("the value has version " + std::to_string(version) + ", not 0");
  return type == ShareStateKey::kSnapshot ? share_value_of<ShareSnapshotValue>(reader)
                                          : share_value_of<ShareUpdateValue>(reader);
}

}  // namespace kz::kafka
