// The table of configuration keys of Kafka's admin client, producer and consumer.
// Source: AdminClientConfig, ProducerConfig, ConsumerConfig @ 3.4.0.
#pragma once
#include <span>
#include <string_view>

#include "cmd/kafka_client/client_config.h"
#include "core/config/config_table.h"

namespace kz::cmd {

struct ClientKey {
  config::ConfigKey key;  // name, type, default and constraint
  uint8_t kinds = 0;      // bit mask of the ClientKinds that have this key
  bool of(ClientKind kind) const { return (kinds & static_cast<uint8_t>(kind)) != 0; }
  const char* default_for(ClientKind) const { return key.default_value; }
};

std::span<const ClientKey> client_keys();
// Returns null for an unknown key.
const ClientKey* find_client_key(std::string_view name);

}  // namespace kz::cmd
