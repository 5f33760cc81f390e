// What the constructors of Java's producer and consumer make of a configuration that was checked. Source:
// ProducerConfig.postProcessParsedConfig, KafkaProducer.configureDeliveryTimeout, KafkaConsumer @ 3.4.0.
#pragma once
#include <expected>

#include "cmd/kafka/common/client_config.h"
#include "core/client/consumer/consumer.h"
#include "core/client/producer/producer.h"

namespace kz::cmd {

// What the properties mean; refuses what contradicts itself.
std::expected<client::ProducerConfig, JavaException> producer_config(const ClientConfig& config);
std::expected<client::ConsumerConfig, JavaException> consumer_config(const ClientConfig& config);

struct ProducerSetup {
  client::ProducerConfig producer;
  client::KafkaClientConfig kafka;
};
struct ConsumerSetup {
  client::ConsumerConfig consumer;
  client::KafkaClientConfig kafka;
};
// The same with the brokers to start from. What is refused comes as the cause of a KafkaException.
std::expected<ProducerSetup, JavaException> producer_setup(const ClientConfig& config);
std::expected<ConsumerSetup, JavaException> consumer_setup(const ClientConfig& config);

}  // namespace kz::cmd
