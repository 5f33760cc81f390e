#include "cmd/server/kafka/dynamic_config_listener.h"

#include <algorithm>
#include <utility>

#include "cmd/environment/oauth_http.h"
#include "core/base/backoff.h"
#include "core/base/failure.h"
#include "core/broker/security/listener_security.h"
#include "core/config/network_threads.h"
#include "net/lookup.h"
#include "net/tls/tls_self_check.h"

namespace kz::server {
namespace {
// How often to check for renewed files.
constexpr ExponentialBackoff kCertificateCheckInterval{.initial = ms(500), .max = ms(30000)};
constexpr Duration kReportSlowLoadAfter = ms(5000);

// Whether binding the listener would wait for DNS.
bool needs_lookup(const kafka::Endpoint& endpoint) {
  return !endpoint.host.empty() && !net::has_address(endpoint.host);
}

// Errors are not logged here, because the listener that uses the same stores logs them.
std::optional<net::TlsConfig> load_peer_tls(const config::BrokerConfigs& configs, const zk::JaasFile& jaas,
                                            const std::string& listener) {
  const auto login = broker::peer_login(configs, jaas, listener);
  if (!login || !login->tls || !net::try_handshake(*login->tls, *login->tls)) return std::nullopt;
  const auto access = PeerAccess::make(*login);
  return access ? std::optional(access->tls) : std::nullopt;
}
}  // namespace

struct DynamicConfigListener::Loaded {
  LoadedListeners listeners;
  std::optional<net::TlsConfig> peer_tls, control_tls;
  std::map<std::string, Fallible<net::TlsConfig>> issuer_tls;  // by URL
};

int32_t wanted_network_threads(const config::BrokerConfigs& configs, unsigned cores) {
  return configs.value("num.network.threads") ? configs.current()->num_network_threads
                                              : config::default_network_threads(cores);
}

DynamicConfigListener::DynamicConfigListener(const Parts& parts)
    : parts_(parts),
      limited_hosts_(parts.lookups, [this] { reconfigure_limits(); }),
      files_job_(parts.control),
      log_("kafka.server.KafkaServer", fmt::format("KafkaServer id={}", parts.broker.id())) {}

void DynamicConfigListener::reconfigure() {
  const std::shared_ptr<const config::KafkaConfig> config = parts_.broker.configs().current();
  const int32_t wanted = wanted_network_threads(parts_.broker.configs(), parts_.cores);
  const size_t threads = config::network_threads(wanted, parts_.cores);
  const bool changed = std::exchange(network_threads_, wanted) != wanted;
  if (changed && threads > parts_.reactors) {
    log_.warn("num.network.threads={}: using {} threads until the next restart", wanted, parts_.reactors);
  } else if (changed && threads < static_cast<size_t>(wanted)) {
    log_.info("num.network.threads={}: using {} threads, one per CPU core", wanted, threads);
  }
  parts_.socket_server.set_reactors_in_use(threads);
  reconfigure_limits();
  parts_.storage.reconfigure(*config);
  parts_.peers.reconfigure(*config);
  if (!serving_) return;
  std::set<std::string> all;
  for (const kafka::Endpoint& endpoint : config->bind_endpoints) all.insert(endpoint.listener);
  update_listeners(std::move(all), kCertificateCheckInterval.initial);
}

void DynamicConfigListener::when_listeners_updated(std::move_only_function<void()> done) {
  if (!loading_) return done();
  waiting_.push_back(std::move(done));
}

void DynamicConfigListener::reconfigure_limits() {
  parts_.socket_server.set_limits(connection_limits(parts_.broker.configs(), parts_.broker.quotas(), limited_hosts_));
}

void DynamicConfigListener::begin_service() {
  serving_ = true;
  reconfigure();  // the configuration may have changed since the listeners were bound
}

DynamicConfigListener::Loaded DynamicConfigListener::load_files(const config::BrokerConfigs& configs,
                                                                const zk::JaasFile& jaas,
                                                                const std::set<std::string>& listeners) {
  const std::shared_ptr<const config::KafkaConfig> config = configs.current();
  Loaded out;
  for (const kafka::Endpoint& endpoint : config->bind_endpoints) {
    if (!listeners.contains(endpoint.listener)) continue;
    if (needs_lookup(endpoint) && !net::resolve_own_name(endpoint.host, 0)) {
      out.listeners[endpoint.listener] =
          failure(fmt::format("listener {}: cannot resolve {}", endpoint.listener, endpoint.host));
      continue;
    }
    auto& loaded = out.listeners[endpoint.listener] = load_listener(configs, jaas, endpoint);
    if (!loaded || !loaded->clients.issuer || loaded->issuer_keys) continue;
    auto tls = oauth_tls(loaded->clients.issuer->options);
    loaded->files.load_failed = !tls;  // so that it is tried again
    out.issuer_tls.emplace(loaded->clients.issuer->keys_url, std::move(tls));
  }
  out.peer_tls = load_peer_tls(configs, jaas, config->inter_broker_listener);
  out.control_tls = load_peer_tls(configs, jaas, config->control_listener);
  return out;
}

// This replaces a load in progress, so a change to other files takes effect even if the previous ones do not respond.
void DynamicConfigListener::update_listeners(std::set<std::string> listeners, Duration next_check) {
  const config::BrokerConfigs& configs = parts_.broker.configs();
  const zk::JaasFile& jaas = parts_.broker.security().jaas;
  files_job_.cancel();
  parts_.control.cancel(std::exchange(certificates_timer_, 0));
  const auto may_block = [](const kafka::Endpoint& e) { return is_secured(e) || needs_lookup(e); };
  if (std::ranges::none_of(configs.current()->bind_endpoints, may_block)) {
    return apply(load_files(configs, jaas, listeners));
  }
  loading_ = true;
  certificates_timer_ = parts_.control.after(kReportSlowLoadAfter, [this] {
    certificates_timer_ = 0;
    log_.warn(
        "Still waiting for key stores, trust stores or keytabs; the listeners keep their previous settings. Check the "
        "file system that has those files");
  });
  files_job_.start(
      [copy = configs.copy_of_layers(), jaas, names = std::move(listeners)] { return load_files(*copy, jaas, names); },
      [this, next_check](const Loaded& loaded) {
        parts_.control.cancel(certificates_timer_);
        watch_certificates(next_check);
        apply(loaded);
      });
}

void DynamicConfigListener::apply(const Loaded& loaded) {
  const std::shared_ptr<const config::KafkaConfig> config = parts_.broker.configs().current();
  parts_.listeners.reconfigure(*config, loaded.listeners);
  parts_.peers.set_tls(loaded.peer_tls, loaded.control_tls);
  update_issuers(loaded);
  parts_.member.set_endpoints(parts_.listeners.advertised(*config));
  loading_ = false;
  for (auto& done : std::exchange(waiting_, {})) done();
}

void DynamicConfigListener::watch_certificates(Duration delay) {
  certificates_timer_ = parts_.control.after(delay, [this, delay] {
    certificates_timer_ = 0;
    auto key_files = parts_.listeners.key_files();
    if (key_files.empty()) return;  // until the configuration changes
    auto find_changed = [all = std::move(key_files)] {
      std::set<std::string> changed;
      for (const auto& [listener, files] : all) {
        if (files.have_changed()) changed.insert(listener);
      }
      return changed;
    };
    files_job_.start(std::move(find_changed), [this, delay](std::set<std::string> changed) {
      if (changed.empty()) return watch_certificates(kCertificateCheckInterval.initial);
      for (const std::string& listener : changed)
        log_.info("Reloading the key and trust stores of listener {}", listener);
      // Back off, because a file that cannot be loaded is tried and logged again with each check.
      update_listeners(std::move(changed), kCertificateCheckInterval.next(delay));
    });
  });
}

void DynamicConfigListener::update_issuers(const Loaded& loaded) {
  const auto issuers = parts_.broker.security().remote_issuers();
  std::erase_if(issuers_, [&](const auto& known) { return !issuers.contains(known.first); });
  for (const auto& [url, tls] : loaded.issuer_tls) {
    if (issuers_.contains(url) || !issuers.contains(url)) continue;
    if (!tls) {
      log_.error("Cannot fetch keys from {}: {}", url, tls.error());
      continue;
    }
    issuers_.emplace(url, std::make_unique<IssuerKeys>(parts_.control, parts_.broker.security().credentials(),
                                                       issuers.at(url), *tls));
  }
}

}  // namespace kz::server
