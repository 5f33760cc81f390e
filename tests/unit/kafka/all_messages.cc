#include "tests/unit/kafka/all_messages.h"

#include "core/kafka/api.h"
#include "core/kafka/consumer_protocol.h"
#include "core/kafka/message/all.h"
#include "core/kafka/storage_format/group_records.h"
#include "core/kafka/storage_format/transaction_records.h"

namespace kz::kafka::test {
namespace {

template <class M>
MessageType message_type() {
  return {&schema_of<M>(), [] {
            auto message = std::make_shared<M>();
            auto* bytes = reinterpret_cast<std::byte*>(message.get());
            return std::shared_ptr<std::byte>(std::move(message), bytes);
          }};
}

}  // namespace

int16_t last_golden_version(const schema::Message& message) {
  const ApiInfo* api = find_api(message.api_key);
  return api != nullptr ? api->max_version : message.last;
}

std::vector<ApiMessages> api_messages() {
  return {
#define X(key, name, max34, max27, flexible, inter) {message_type<name##Request>(), message_type<name##Response>()},
      KZ_KAFKA_API_TABLE(X)
#undef X
  };
}

std::vector<MessageType> stored_messages() {
  return {message_type<OffsetCommitKey>(),
          message_type<OffsetCommitValue>(),
          message_type<GroupMetadataKey>(),
          message_type<GroupMetadataValue>(),
          message_type<TransactionLogKey>(),
          message_type<TransactionLogValue>(),
          message_type<ConsumerProtocolSubscription>(),
          message_type<ConsumerProtocolAssignment>()};
}

std::vector<MessageType> all_messages() {
  std::vector<MessageType> out = stored_messages();
  for (const auto& [request, response] : api_messages()) {
    out.push_back(request);
    out.push_back(response);
  }
  return out;
}

}  // namespace kz::kafka::test
