#include "tests/unit/core/kafka/all_messages.h"

#include <fstream>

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

const std::map<std::string, std::string>& golden_schemas() {
  static const auto schemas = [] {
    std::ifstream in(KZ_SOURCE_DIR "/tests/golden/kafka_schema/kafka-3.9.1.txt");
    std::map<std::string, std::string> blocks;
    for (std::string line, name; std::getline(in, line);) {
      if (!line.starts_with(' ')) name = line.substr(0, line.find(' '));
      blocks[name] += line + '\n';
    }
    return blocks;
  }();
  return schemas;
}

int16_t last_golden_version(const schema::Message& message) {
  const std::string& text = golden_schemas().at(message.name);  // starts with "NAME FIRST-LAST"
  return static_cast<int16_t>(std::stoi(text.substr(text.find('-') + 1)));
}

std::vector<ApiMessages> api_messages() {
  return {
#define X(key, name, flexible) {message_type<name##Request>(), message_type<name##Response>()},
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
