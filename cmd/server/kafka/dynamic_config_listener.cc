#include "cmd/server/kafka/dynamic_config_listener.h"

#include <utility>

#include "core/broker/security/listener_security.h"
#include "core/config/network_threads.h"
#include "net/tls/tls_self_check.h"

namespace kz::server {
namespace {
constexpr Duration kCertificatesLook = ms(30000);  // whether their files were renewed
}

DynamicConfigListener::DynamicConfigListener(const Parts& parts)
    : parts_(parts),
      limited_hosts_(parts.lookups, [this] { follow_limits(); }),
      log_("kafka.server.KafkaServer", fmt::format("KafkaServer id={}", parts.broker.id())) {}

void DynamicConfigListener::follow() {
  const std::shared_ptr<const broker::KafkaConfig> config = parts_.broker.configs().current();
  const size_t threads = broker::network_threads(config->num_network_threads, parts_.cores);
  const bool changed = std::exchange(network_threads_, config->num_network_threads) != config->num_network_threads;
  if (changed && threads > parts_.reactors) {
    log_.warn("num.network.threads={}: {} are used until the next start", config->num_network_threads, parts_.reactors);
  } else if (changed && threads < static_cast<size_t>(config->num_network_threads)) {
    log_.info("num.network.threads={}: {} are used, as many as there are cores", config->num_network_threads, threads);
  }
  parts_.link.set_reactors_in_use(threads);
  follow_limits();
  parts_.storage.follow(*config);
  parts_.peers.follow(*config);
  if (!serving_) return;
  parts_.listeners.follow(*config);
  renew_peer_tls();
  follow_issuers();
  parts_.member.set_endpoints(parts_.listeners.advertised(*config));
}

void DynamicConfigListener::follow_limits() {
  parts_.link.set_limits(connection_limits(parts_.broker.configs(), parts_.broker.quotas(), limited_hosts_));
}

void DynamicConfigListener::begin_service() {
  watch_certificates();
  serving_ = true;
  follow();  // it may have changed since the listeners were bound
}

void DynamicConfigListener::watch_certificates() {
  certificates_timer_ = parts_.control.after(kCertificatesLook, [this] {
    if (parts_.listeners.look_at_certificates()) renew_peer_tls();
    watch_certificates();
  });
}

// What is wrong with the stores was told for the listener that has the same.
void DynamicConfigListener::renew_peer_tls() {
  const auto tls_of = [this](const std::string& listener) -> std::optional<net::TlsConfig> {
    const auto login = broker::peer_login(parts_.broker.configs(), parts_.broker.security().jaas, listener);
    if (!login || !login->tls || !net::try_handshake(*login->tls, *login->tls)) return std::nullopt;
    const auto access = PeerAccess::make(*login);
    return access ? std::optional(access->tls) : std::nullopt;
  };
  const std::shared_ptr<const broker::KafkaConfig> config = parts_.broker.configs().current();
  parts_.peers.set_tls(tls_of(config->inter_broker_listener), tls_of(config->control_listener));
}

void DynamicConfigListener::follow_issuers() {
  const auto issuers = parts_.broker.security().remote_issuers();
  std::erase_if(issuers_, [&](const auto& known) { return !issuers.contains(known.first); });
  for (const auto& [url, issuer] : issuers) {
    if (issuers_.contains(url)) continue;
    const auto trust = tls::read_kafka_settings("", [&options = issuer.options](const std::string& key) {
      const auto given = options.find(key);
      return given == options.end() ? std::nullopt : std::optional(given->second);
    });
    auto context = trust ? net::TlsContext::make(*trust, net::TlsSide::kClient) : std::unexpected(trust.error());
    if (!context) {
      log_.error("{} cannot be asked for keys: {}", url, context.error());
      continue;
    }
    issuers_.emplace(url, std::make_unique<IssuerKeys>(parts_.control, parts_.broker.security().credentials(), issuer,
                                                       net::TlsConfig{std::move(*context)}));
  }
}

}  // namespace kz::server
