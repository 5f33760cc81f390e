#include "core/broker/peer_versions.h"

#include <algorithm>
#include <utility>

#include "core/broker/api/table.h"
#include "core/broker/config_types.h"
#include "core/config/kafka_config.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/message/api_versions.h"
#include "core/kafka/message/describe_configs.h"
#include "core/kafka/message/fetch.h"

namespace kz::broker {
namespace {

constexpr const char* kProtocolVersionKey = "inter.broker.protocol.version";
constexpr int kVersionCheckAttemptsMax = 7;

bool has_newer_fetch(const kafka::ApiVersionsResponse& response) {
  return std::ranges::any_of(response.api_keys, [](const auto& api) {
    return api.api_key == kafka::FetchRequest::kApiKey && api.max_version > find_served_api(api.api_key)->max_version;
  });
}

std::optional<std::string> protocol_version_in(const kafka::DescribeConfigsResponse& response) {
  for (const auto& result : response.results) {
    for (const auto& config : result.configs) {
      if (config.name == kProtocolVersionKey) return config.value;
    }
  }
  return std::nullopt;
}

}  // namespace

PeerVersionCheck::PeerVersionCheck(BrokerId self, std::string listener, client::ConnectionsConfig config,
                                   Connector& connector, Executor& executor, Rng& rng)
    : self_(self),
      listener_(std::move(listener)),
      executor_(executor),
      log_("kafka.server.KafkaServer", "KafkaServer id=" + std::to_string(self)),
      connections_(std::move(config), connector, executor, rng) {}

PeerVersionCheck::~PeerVersionCheck() {
  connections_.close();
  for (const auto& [id, peer] : peers_) executor_.cancel(peer.retry);
}

void PeerVersionCheck::on_metadata(const MetadataImage& image) {
  // A restarted broker may have a different release or setting, so it is checked again.
  std::erase_if(peers_, [&](const auto& entry) {
    if (image.alive(entry.first)) return false;
    executor_.cancel(entry.second.retry);
    connections_.forget(entry.first);
    return true;
  });
  for (const auto& [id, broker] : image.brokers()) {
    const Endpoint* endpoint = broker.endpoint(listener_);
    if (id == self_ || endpoint == nullptr) continue;
    const auto [peer, added] = peers_.try_emplace(id);
    peer->second.address = {endpoint->host, static_cast<uint16_t>(endpoint->port)};
    if (added) query_api_versions(id);
  }
}

// ApiVersions comes first because it needs no ACL and is sufficient to recognize kz and Kafka up to 3.4.
void PeerVersionCheck::query_api_versions(BrokerId id) {
  connections_.set_address(id, peers_.at(id).address);
  client::SendOptions options;
  options.max_version = 2;  // later versions need the name of the client's software
  connections_.send<kafka::ApiVersionsRequest, kafka::ApiVersionsResponse>(
      id, {}, options, [this, id](Result<kafka::ApiVersionsResponse> response, int16_t) {
        if (!response) return retry_later(id);
        if (has_newer_fetch(*response)) return query_protocol_version(id);
        connections_.forget(id);
      });
}

void PeerVersionCheck::query_protocol_version(BrokerId id) {
  kafka::DescribeConfigsRequest request;
  request.resources.push_back(
      {kafka::config_resource::kBroker, std::to_string(id), std::vector<std::string>{kProtocolVersionKey}});
  connections_.send<kafka::DescribeConfigsRequest, kafka::DescribeConfigsResponse>(
      id, std::move(request), {}, [this, id](Result<kafka::DescribeConfigsResponse> response, int16_t) {
        if (!response) return retry_later(id);
        connections_.forget(id);
        const std::optional<std::string> version = protocol_version_in(*response);
        if (!version) {
          log_.warn(
              "Broker {} runs Apache Kafka 3.5 or later, and does not let this broker read its {}. If that is unset or "
              "above 3.4: {}",
              id, kProtocolVersionKey, kNewerFollowerAdvice);
        } else if (config::parse_protocol_version(*version) == 0) {
          log_.error("Broker {} runs Apache Kafka with {}={:.40}, and kz supports 3.4 at most. {}", id,
                     kProtocolVersionKey, *version, kNewerFollowerAdvice);
        }
      });
}

void PeerVersionCheck::retry_later(BrokerId id) {
  const auto peer = peers_.find(id);
  if (peer == peers_.end() || ++peer->second.attempts >= kVersionCheckAttemptsMax) return;
  executor_.cancel(peer->second.retry);
  // Apache's broker registers shortly before it accepts connections.
  peer->second.retry = executor_.after(ms(1000 << peer->second.attempts), [this, id] { query_api_versions(id); });
}

}  // namespace kz::broker
