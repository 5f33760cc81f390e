#include "tests/sim/cluster/producer.h"

#include <fmt/format.h>

#include "tests/sim/os/addresses.h"

namespace kz::sim {
namespace {
constexpr size_t kOutstandingMax = 40;
constexpr int64_t kYearMs = int64_t{365} * 24 * 3600 * 1000;
}  // namespace

SimProducer::SimProducer(World& world, Network& network, Committed& committed, const ClusterScenario& scenario,
                         Party party)
    : committed_(committed),
      scenario_(scenario),
      party_(party),
      rng_(world.rng()),
      process_(std::make_shared<Process>(world, network, party)) {}

SimProducer::~SimProducer() {
  process_->end([this] {
    producer_.reset();
    client_.reset();
    connector_.reset();
    reactor_.reset();
  });
}

void SimProducer::start() {
  process_->step([this] {
    reactor_ = std::make_unique<net::Reactor>("producer");
    connector_ = std::make_unique<net::TcpConnector>(*reactor_);
    client::KafkaClientConfig config;
    config.client_id = mark();
    config.request_timeout_ms = 3000;
    for (BrokerId id = 0; id < scenario_.brokers; ++id)
      config.bootstrap.push_back({ip_of(kFirstBroker + id), kBrokerPort});
    client_ = std::make_unique<client::KafkaClient>(std::move(config), *connector_, *reactor_, rng_);
    client::ProducerConfig producer;
    producer.request_timeout_ms = 3000;
    producer.delivery_timeout_ms = producer.max_block_ms = 3'600'000;  // so that no delivery fails by timeout
    producer.batch_size = 300;
    producer_ = std::make_unique<client::Producer>(*client_, producer);
    producer_->set_listener([this](const client::Delivery& delivery) { delivered(delivery); });
    send();
  });
}

void SimProducer::send() {
  if (stopping_) return;
  if (outstanding() < kOutstandingMax) {
    const auto partition = static_cast<int32_t>(rng_.below(static_cast<uint64_t>(scenario_.partitions)));
    client::ProducerRecord record{};
    record.token = static_cast<uint64_t>(next_[partition]++);
    const std::string value = mark() + std::to_string(record.token);
    record.topic = kTopic;
    record.partition = partition;
    record.value = as_bytes(value);
    const std::string key = scenario_.shared_keys ? std::to_string(rng_.below(3)) : value;
    record.key = as_bytes(key);
    record.timestamp_ms = reactor_->now().wall_ms;
    if (scenario_.future_timestamps && rng_.chance(0.05)) record.timestamp_ms += kYearMs;
    ++sent_;
    producer_->send(record);
  }
  reactor_->after(std::chrono::microseconds{rng_.between(0, 2000 * (scenario_.think / ms(1)))}, [this] { send(); });
}

void SimProducer::delivered(const client::Delivery& delivery) {
  const TopicPartition tp{delivery.topic, delivery.partition};
  if (!delivery.ok()) {
    failed_ += delivery.records.size();
    if (!committed_.intact(tp)) return;  // the leader may have seen a gap in the sequence numbers
    return committed_.fail(fmt::format("{}-{}: producer {} failed to deliver {} records: {}: {}", tp.topic,
                                       tp.partition, party_, delivery.records.size(), delivery.exception,
                                       delivery.message));
  }
  acknowledged_ += delivery.records.size();
  delivered_[tp.partition] += std::ssize(delivery.records);
  if (delivery.base_offset < 0) return;
  Offset offset = delivery.base_offset;
  for (const auto& record : delivery.records)
    committed_.acknowledged(tp, offset++, mark() + std::to_string(record.token));
}

int64_t SimProducer::sent_to(int32_t partition) const {
  const auto it = next_.find(partition);
  return it == next_.end() ? 0 : it->second;
}

int64_t SimProducer::acknowledged_by(int32_t partition) const {
  const auto it = delivered_.find(partition);
  return it == delivered_.end() ? 0 : it->second;
}

}  // namespace kz::sim
