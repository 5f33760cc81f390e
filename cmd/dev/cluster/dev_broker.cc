#include "cmd/dev/cluster/dev_broker.h"

#include "core/broker/admin/admin_manager.h"
#include "core/broker/group/coordinator.h"
#include "core/broker/kafka_apis.h"
#include "core/broker/topic_name.h"
#include "core/broker/txn/coordinator.h"

namespace kz::dev {
namespace {

constexpr const char* kOrigin = "built-in settings";  // shown in messages as the source of a value

// KafkaApis, with fault rules and with topics that can be created automatically while a broker is down.
class DevApis final : public RequestService, private broker::TopicAdmin {
 public:
  DevApis(const broker::Services& services, int brokers, const Host& host, ClientTraffic& traffic)
      : services_(services), brokers_(brokers), host_(host), traffic_(traffic) {
    broker::Services own = services;
    own.topics = this;
    apis_.emplace(std::move(own));
  }

  std::shared_ptr<ClientSession> on_open(ConnectionInfo connection) override {
    return with_faults(apis_->on_open(connection), {connection.client_address, connection.client_port}, traffic_, host_,
                       services_);
  }

 private:
  // An ordinary broker waits for enough live brokers. Here all ids are known, so stopped brokers get replicas too.
  void auto_create(std::vector<std::string> topics, Done done) override {
    std::vector<std::string> ordinary;
    std::vector<bool> is_ordinary;
    for (const std::string& name : topics) {
      const auto topic = with_stopped_brokers(name);
      if (topic) services_.admin->create_topics({*topic}, false, 0, nullptr, [](const auto&) {});
      if (!topic) ordinary.push_back(name);
      is_ordinary.push_back(!topic);
    }

    auto merge = [is_ordinary, done = std::move(done)](std::vector<kafka::ErrorCode> codes) mutable {
      for (ptrdiff_t i = 0; i < std::ssize(is_ordinary); ++i) {
        if (!is_ordinary[static_cast<size_t>(i)]) codes.insert(codes.begin() + i, kafka::ErrorCode::kNone);
      }
      done(std::move(codes));
    };
    services_.admin->auto_create(std::move(ordinary), std::move(merge));
  }

  // Returns the topic with an assignment if it needs more brokers than are live, and the cluster has that many.
  std::optional<broker::NewTopic> with_stopped_brokers(const std::string& name) const {
    const broker::MetadataImagePtr image = services_.broker.image();
    broker::NewTopic topic = broker::auto_topic(name, services_.broker.config());
    const int32_t partitions = std::exchange(topic.partitions, -1);
    const int32_t replicas = std::exchange(topic.replication_factor, -1);
    const auto live = static_cast<int32_t>(image->brokers().size());
    if (live == 0 || replicas <= live || replicas > brokers_ || !broker::valid_topic_name(name)) return std::nullopt;

    // Each partition gets all live brokers, which take turns as its leader, and then stopped ones.
    std::vector<BrokerId> ids;
    for (BrokerId id = 0; id < brokers_; ++id) ids.insert(image->alive(id) ? ids.begin() : ids.end(), id);
    for (int32_t p = 0; p < partitions; ++p) {
      topic.assignments[p].assign(ids.begin(), ids.begin() + replicas);
      std::rotate(ids.begin(), ids.begin() + 1, ids.begin() + live);
    }
    return topic;
  }

  const broker::Services& services_;
  const int brokers_;
  const Host& host_;
  ClientTraffic& traffic_;
  std::optional<broker::KafkaApis> apis_;
};

config::ConfigMap broker_defaults(const DevOptions& options) {
  const std::string replicas = std::to_string(std::min(options.brokers, 3));
  config::ConfigMap defaults{
      {"broker.id", "0"},
      {"default.replication.factor", replicas},
      {"offsets.topic.replication.factor", replicas},
      {"transaction.state.log.replication.factor", replicas},
      {"transaction.state.log.min.isr", options.brokers >= 3 ? "2" : "1"},
      {"group.initial.rebalance.delay.ms", "0"},
      // Otherwise leaders would move on a timer, in the middle of a test.
      {"auto.leader.rebalance.enable", "false"},
      {"kz.metrics.host", options.host},
  };
  // Kafka's default before 2.5. A failover takes seconds, and a busy machine does not cause one.
  if (options.brokers > 1) defaults["zookeeper.session.timeout.ms"] = "6000";
  // No other broker can be started while one is stopping, so a long wait for an in-sync replica would be useless.
  if (options.brokers > 1) defaults["controlled.shutdown.retry.backoff.ms"] = "400";
  return defaults;
}

}  // namespace

Fallible<void> DevBroker::start(BrokerId id, uint16_t port, uint16_t metrics_port, const std::string& zookeeper,
                                const config::ConfigMap& security) {
  config::ConfigMap own = broker_defaults(options_);
  own.insert(security.begin(), security.end());
  std::erase_if(own, [&](const auto& entry) { return options_.config.values.contains(entry.first); });
  // The remaining keys override --config.
  const char* const protocol = options_.secure ? "SASL_SSL" : "PLAINTEXT";
  own["zookeeper.connect"] = zookeeper;
  own["listeners"] = fmt::format("{}://{}:{}", protocol, options_.host, port);
  own["log.dirs"] = options_.broker_directory(id);
  if (options_.brokers > 1) own["broker.id"] = std::to_string(id);
  if (options_.metrics_port) own["kz.metrics.port"] = std::to_string(metrics_port);
  if (!options_.advertised_host.empty() || options_.listens_everywhere()) {
    // The broker replaces an empty host with this machine's name.
    own["advertised.listeners"] = fmt::format("{}://{}:{}", protocol, options_.advertised_host, port);
  }

  server::BrokerOptions broker;
  broker.properties = options_.config;
  broker.properties.add(kOrigin, own);
  broker.properties.values.erase("log.dir");
  broker.brokers_in_process = options_.brokers;
  // Apache's default listener has all addresses. kcat relies on that: it exits if one address of localhost refuses.
  broker.add_ipv6_loopback = options_.host == "127.0.0.1" || options_.host == "localhost";
  broker.on_fatal = options_.on_fatal;
  broker.give_up = options_.give_up;
  broker.hooks = this;
  KZ_TRY(server_, server::BrokerServer::start(storage::posix_fs(), std::move(broker)));

  const auto fence = [this](const std::string& transactional_id) {
    reactor_->post([this, transactional_id] { fence_producer(transactional_id, *services_, *reactor_); });
  };
  traffic_.fencers.with([&](auto& fencers) { fencers[server_->id()] = fence; });
  return {};
}

void DevBroker::stop(server::BrokerServer::End end, bool alone) {
  traffic_.fencers.with([&](auto& fencers) { fencers.erase(id()); });
  alone_ = alone;
  server_->stop(end);
  traffic_.positions.on_broker_stopped(id());
}

bool DevBroker::leads_as_in(const broker::MetadataImage& image) const {
  for (const auto& [name, topic] : image.topics()) {
    for (const auto& [number, info] : topic->partitions) {
      if (info.leader != id()) continue;
      const auto partition = server_->broker()->replicas().find(name, number);
      if (!partition || partition->check_leader(-1) != kafka::ErrorCode::kNone) return false;
      if (partition->state().isr.size() != info.isr.size()) return false;
    }
  }
  return !services_->groups->loading() && !services_->transactions->loading();
}

std::unique_ptr<RequestService> DevBroker::serve(broker::Services services) {
  return std::make_unique<DevApis>(services_.emplace(std::move(services)), options_.brokers, host_, traffic_);
}

}  // namespace kz::dev
