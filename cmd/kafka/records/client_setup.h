// Converts a validated ClientConfig into the settings of a producer or consumer, with the same checks as the
// constructors of Java's clients.
// Source: ProducerConfig.postProcessParsedConfig, KafkaProducer.configureDeliveryTimeout, KafkaConsumer @ 3.4.0.
#pragma once
#include <expected>

#include "cmd/cli/command.h"
#include "cmd/kafka_client/client_config.h"
#include "cmd/kafka_client/tool_error.h"
#include "core/client/consumer/consumer.h"
#include "core/client/producer/producer.h"

namespace kz::cmd {

// For kz's own commands: the properties of --command-config and --bootstrap-server. They are not validated yet.
std::expected<ClientConfig, ToolError> command_client_config(ClientKind kind, const Parsed& options);

// These fail if settings conflict with each other.
std::expected<client::ProducerConfig, ToolError> producer_config(const ClientConfig& config);
std::expected<client::ConsumerConfig, ToolError> consumer_config(const ClientConfig& config);

struct ProducerSetup {
  client::ProducerConfig producer;
  client::KafkaClientConfig kafka;
};
struct ConsumerSetup {
  client::ConsumerConfig consumer;
  client::KafkaClientConfig kafka;
};
// Like the functions above, but these also parse bootstrap.servers. As in Java, an error is wrapped in a
// KafkaException.
std::expected<ProducerSetup, ToolError> producer_setup(const ClientConfig& config);
std::expected<ConsumerSetup, ToolError> consumer_setup(const ClientConfig& config);

}  // namespace kz::cmd
