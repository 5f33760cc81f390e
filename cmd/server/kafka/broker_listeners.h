// BrokerListeners: the ports of a broker, at start and when `listeners` changes while it runs: new ones are bound at
// once, removed ones closed together with their connections, moved ones keep theirs. Keys, certificates and users are
// those of the configuration as it is now, for connections that open from then on.
// Source: DynamicListenerConfig in DynamicBrokerConfig.scala @ 3.4.0, which leaves a listener that moves where it is.
// Thread rule: one thread at a time, none of the link's reactors; listening() from any.
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <vector>

#include "cmd/process/memory_limits.h"
#include "core/base/guarded.h"
#include "core/base/log.h"
#include "core/broker/service.h"
#include "core/config/kafka_config.h"
#include "net/kafka/socket_server.h"

namespace kz::server {

// A listener as it is bound.
struct Listening {
  std::string name;
  std::string host;  // "" = all
  uint16_t port = 0;
};

// A broker::Security::StoreCheck: loads what a start would. Where brokers speak to each other, those that have made the
// change and those that have not must accept each other.
std::string unusable_store(const broker::BrokerConfigs& now, const broker::BrokerConfigs& wanted,
                           const zk::JaasFile& jaas, const broker::Endpoint& endpoint);

// Loads the listener's keys and logins and binds its address as a start would, then closes the socket.
std::expected<void, std::string> try_listener(const broker::BrokerConfigs& configs, const zk::JaasFile& jaas,
                                              const broker::Endpoint& endpoint, bool port_may_be_in_use);

class BrokerListeners {
 public:
  // The link and the broker outlive the object. file: server.properties, for keys whose defaults are not Kafka's here.
  BrokerListeners(net::SocketServer& link, broker::Broker& broker, const BrokerMemory& memory,
                  const broker::ConfigMap& file)
      : link_(link), broker_(broker), memory_(memory), file_(file) {}

  // At start: binds all. The error is Kafka's text.
  std::expected<void, std::string> open(const broker::KafkaConfig& config);
  // Later: what differs. What cannot be bound is told in the log, and tried again with the next change.
  void follow(const broker::KafkaConfig& config);
  // Certificates that were renewed in their files count from now on. False: none were.
  bool look_at_certificates();

  std::vector<Listening> listening() const {
    return bound_.with([](const auto& bound) { return bound; });
  }
  // What clients are told: a port 0 becomes the one that is bound, an empty host this machine's name.
  std::vector<broker::Endpoint> advertised(const broker::KafkaConfig& config) const;

 private:
  std::expected<void, std::string> bind(const broker::Endpoint& endpoint, const broker::KafkaConfig& config);
  // Sets up who its clients are, and gives the keys and certificates that it shows.
  std::expected<net::TlsConfig, std::string> secure(const broker::Endpoint& endpoint);
  void secure_again(const broker::Endpoint& endpoint);

  net::SocketServer& link_;
  broker::Broker& broker_;
  const BrokerMemory memory_;
  const broker::ConfigMap& file_;
  std::vector<broker::Endpoint> wanted_;            // as configured, of those that are bound
  std::map<std::string, std::string> store_times_;  // by listener: when its key and trust stores were written
  Guarded<std::vector<Listening>> bound_;
  log::Logger log_{"kafka.network.SocketServer"};
};

}  // namespace kz::server
