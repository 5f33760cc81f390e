// PeerVersionCheck: detects Apache Kafka 3.5 to 3.9 brokers that cannot replicate from this one. A follower does not
// negotiate the Fetch version. It derives it from inter.broker.protocol.version, and from 3.5 on that version is newer
// than any that kz serves.
// Source: MetadataVersion.fetchRequestVersion @ 3.9.1.
#pragma once
#include <map>
#include <string>
#include <string_view>

#include "core/base/log.h"
#include "core/broker/metadata_image.h"
#include "core/client/broker_connections.h"

namespace kz::broker {

// The consequence and the remedy, for the end of a log line about such a broker.
inline constexpr std::string_view kNewerFollowerAdvice =
    "It cannot replicate from this broker, so partitions led by kz lose their redundancy. Set "
    "inter.broker.protocol.version=3.4 on every Apache Kafka broker of the cluster and restart them one by one, or "
    "take "
    "the kz brokers out of the cluster.";

// Queries every other live broker once per registration and logs an error for each incompatible one.
// Thread rule: one executor.
class PeerVersionCheck {
 public:
  // listener: inter.broker.listener.name. The references outlive the object.
  PeerVersionCheck(BrokerId self, std::string listener, client::ConnectionsConfig config, Connector& connector,
                   Executor& executor, Rng& rng);
  ~PeerVersionCheck();

  // Call it with each new image.
  void on_metadata(const MetadataImage& image);

 private:
  struct Peer {
    client::HostPort address;
    int attempts = 0;
    TimerId retry = 0;
  };
  void query_api_versions(BrokerId id);
  void query_protocol_version(BrokerId id);
  void retry_later(BrokerId id);

  const BrokerId self_;
  const std::string listener_;
  Executor& executor_;
  log::Logger log_;
  std::map<BrokerId, Peer> peers_;  // checked, or being checked
  client::BrokerConnections connections_;
};

}  // namespace kz::broker
