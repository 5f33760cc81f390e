#include "core/kafka/storage_format/consumer_group_records.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ConsumerGroupMetadataKey)
KZ_MESSAGE(ConsumerGroupMetadataValue)
KZ_MESSAGE(ConsumerGroupMemberMetadataKey)
KZ_MESSAGE(ConsumerGroupMemberMetadataValue)
KZ_MESSAGE(ConsumerGroupTargetAssignmentMetadataKey)
KZ_MESSAGE(ConsumerGroupTargetAssignmentMetadataValue)
KZ_MESSAGE(ConsumerGroupTargetAssignmentMemberKey)
KZ_MESSAGE(ConsumerGroupTargetAssignmentMemberValue)
KZ_MESSAGE(ConsumerGroupCurrentMemberAssignmentKey)
KZ_MESSAGE(ConsumerGroupCurrentMemberAssignmentValue)
KZ_MESSAGE(ConsumerGroupRegularExpressionKey)
KZ_MESSAGE(ConsumerGroupRegularExpressionValue)

namespace {

template <size_t kIndex = 0>
Result<ConsumerGroupRecordKey> decode_key_of_type(Reader& reader, int16_t type) {
  if constexpr (kIndex == std::variant_size_v<ConsumerGroupRecordKey>) {
    return fail(Errc::kUnsupportedVersion, "__consumer_offsets key", type);
  } else {
    using Key = std::variant_alternative_t<kIndex, ConsumerGroupRecordKey>;
    if (type != Key::kMinVersion) return decode_key_of_type<kIndex + 1>(reader, type);
    KZ_TRY(ConsumerGroupRecordKey decoded, decode_body<Key>(reader, type));
    return decoded;
  }
}

}  // namespace

Result<ConsumerGroupRecordKey> decode_consumer_group_key(const Slice& key) {
  Reader reader(key);
  const int16_t type = reader.i16();
  if (!reader.ok()) return fail(Errc::kMalformed, "__consumer_offsets key");
  return decode_key_of_type(reader, type);
}

}  // namespace kz::kafka
