// Lists all Kafka message types by schema, for tests that iterate over them.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/kafka/message_schema/schema.h"

namespace kz::kafka::test {

struct MessageType {
  const schema::Message* schema;
  std::shared_ptr<std::byte> (*make)();  // creates a default-initialized message
};
struct ApiMessages {
  MessageType request, response;
};

// The schemas of Kafka 3.9.1, the source of the golden files, by message name. Each is in the form that dump() prints.
const std::map<std::string, std::string>& golden_schemas();
// The newest version that Kafka 3.9.1 has of this message.
int16_t last_golden_version(const schema::Message& message);

std::vector<ApiMessages> api_messages();
std::vector<MessageType> stored_messages();
std::vector<MessageType> all_messages();
// The APIs of KIP-848 have no golden data, because Kafka 3.9.1 has only their first versions.
inline bool is_newer_api(const schema::Message& message) { return message.api_key > 67; }

}  // namespace kz::kafka::test
