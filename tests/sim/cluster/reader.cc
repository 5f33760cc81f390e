#include "tests/sim/cluster/reader.h"

#include "tests/sim/os/addresses.h"

namespace kz::sim {

SimReader::SimReader(World& world, Network& network, const ClusterScenario& scenario, Party party)
    : scenario_(scenario), rng_(world.rng()), process_(std::make_shared<Process>(world, network, party)) {}

SimReader::~SimReader() {
  process_->end([this] {
    consumer_.reset();
    client_.reset();
    connector_.reset();
    reactor_.reset();
  });
}

void SimReader::start() {
  process_->step([this] {
    reactor_ = std::make_unique<net::Reactor>("reader");
    connector_ = std::make_unique<net::TcpConnector>(*reactor_);
    client::KafkaClientConfig config;
    config.client_id = "reader";
    config.request_timeout_ms = 3000;
    for (BrokerId id = 0; id < scenario_.brokers; ++id)
      config.bootstrap.push_back({ip_of(kFirstBroker + id), kBrokerPort});
    client_ = std::make_unique<client::KafkaClient>(std::move(config), *connector_, *reactor_, rng_);
    client::ConsumerConfig consumer;
    consumer.read_committed = true;
    consumer.reset = client::OffsetReset::kNone;  // an out-of-range position is a violation
    consumer_ = std::make_unique<client::Consumer>(*client_, std::move(consumer));
    consumer_->set_chunk_listener([this](const client::FetchedChunk& chunk) { take(chunk); });
    consumer_->set_failure_listener(
        [this](const client::ConsumerFailure& failure) { failed_ = failure.exception + ": " + failure.message; });
    std::map<TopicPartition, std::optional<Offset>> all;
    for (int32_t p = 0; p < scenario_.partitions; ++p) all[{kTxnTopic, p}] = 0;
    consumer_->assign(std::move(all));
  });
}

void SimReader::take(const client::FetchedChunk& chunk) {
  std::vector<std::string>& to = values_[chunk.tp.partition];
  const auto intact = records_.read(chunk, [&](const client::ConsumedRecord& record) {
    to.emplace_back(as_text(record.value));
    return true;
  });
  if (!intact) failed_ = intact.error().text();
  consumer_->release(chunk.tp, chunk.records.size(), chunk.next);
}

}  // namespace kz::sim
