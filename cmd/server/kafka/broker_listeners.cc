#include "cmd/server/kafka/broker_listeners.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>

#include "cmd/environment/allowed_urls.h"
#include "cmd/environment/issuer_keys.h"
#include "core/base/assert_may_block.h"
#include "core/base/error_text.h"
#include "core/broker/security/listener_security.h"
#include "core/sasl/scram.h"
#include "core/text/escape.h"
#include "core/text/text.h"
#include "net/kerberos/kerberos.h"
#include "net/kerberos/service_name.h"
#include "net/socket.h"
#include "net/tls/tls_self_check.h"
#include "storage/fs.h"

namespace kz::server {
namespace {

// Returns a hint if `listeners` is set dynamically, because the operator will not find that value in server.properties.
// Otherwise returns an empty string.
std::string stored_listeners_remedy(broker::Broker& self, const config::KafkaConfig& config) {
  config::ConfigMap stored;
  for (const config::ConfigEntry& entry : self.configs().describe_broker()) {
    if (entry.source == config::ConfigSource::kDynamicBrokerConfig) stored[entry.name] = entry.value.value_or("");
  }
  if (!stored.contains("listeners")) return {};
  return fmt::format(
      " listeners={0} comes from ZooKeeper (/config/brokers/{1}) and overrides the properties file. To remove it: "
      "kz configs --zookeeper {2} --alter --entity-type brokers --entity-name {1} --delete-config listeners{3}",
      stored["listeners"], self.id(), shell_quote_for_display(config.zookeeper_connect.value_or("HOST:PORT")),
      stored.contains("advertised.listeners") ? ",advertised.listeners" : "");
}

// Returns the modification times and inodes of the key files, as a string for comparison.
std::string store_times(const std::vector<std::string>& files) {
  std::string out;
  for (const std::string& file : files) {
    assert_may_block(file);
    struct stat info{};
    if (::stat(file.c_str(), &info) != 0) continue;
    out += fmt::format("{}.{} {} ", info.st_mtim.tv_sec, info.st_mtim.tv_nsec, info.st_ino);
  }
  return out;
}

std::string display_host(const std::string& host) { return host.empty() ? "0.0.0.0" : host; }

const kafka::Endpoint* listener_in(const std::vector<kafka::Endpoint>& all, const std::string& listener) {
  const auto at = std::ranges::find(all, listener, &kafka::Endpoint::listener);
  return at == all.end() ? nullptr : &*at;
}

bool is_inter_broker(const config::BrokerConfigs& configs, const kafka::Endpoint& endpoint) {
  const auto config = configs.current();
  return endpoint.listener == config->inter_broker_listener || endpoint.listener == config->control_listener;
}

std::string inter_broker_tls_error(const kafka::Endpoint& endpoint, const std::string& why, const char* remedy) {
  return fmt::format("listener {}: with these ssl.* settings brokers could not authenticate each other: {}. {}",
                     endpoint.listener, why, remedy);
}

// Formats Apache Kafka's error message, followed by the remedy.
std::string bind_failure(const kafka::Endpoint& endpoint, const Error& error) {
  std::string why = error_text(error), remedy;
  why[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(why[0])));  // Java's messages are capitalized
  if (error.code == Errc::kNotFound) {
    why = "Cannot assign requested address";
    remedy = fmt::format(
        " {} is not an address of this machine. In listeners, use one that `ip address` shows or leave the host empty; "
        "the address for clients belongs in advertised.listeners.",
        endpoint.host);
  } else if (error.code == Errc::kResolve) {
    remedy = " Correct the host in listeners, or add it to DNS or /etc/hosts.";
  } else if (error.code == Errc::kAddressInUse) {
    remedy = fmt::format(" `ss -ltnp 'sport = :{}'` shows which process has the port.", endpoint.port);
  }
  return fmt::format("Socket server failed to bind to {}:{}: {}.{}", display_host(endpoint.host), endpoint.port, why,
                     remedy);
}

// Says why a listener of 127.0.0.1 could not also bind ::1. On a machine without IPv6, no client can connect there
// either.
void warn_without_ipv6_loopback(const log::Logger& log, uint16_t port, const Error& error) {
  if (error.detail == EAFNOSUPPORT || error.detail == EADDRNOTAVAIL) return;
  if (error.code == Errc::kAddressInUse) {
    log.warn("Another program uses [::1]:{0}. Connect to 127.0.0.1:{0}, because localhost may reach that program.",
             port);
  } else {
    log.warn("Cannot listen on [::1]:{0}: {1}. Connect to 127.0.0.1:{0} instead of localhost.", port,
             error_text(error));
  }
}

// Names the SASL settings that Apache Kafka starts with, but that let no client in.
void warn_of_unused_logins(const log::Logger& log, const std::string& listener, const broker::ListenerSecurity& clients,
                           const config::BrokerConfigs& configs, const zk::JaasFile& jaas) {
  const std::string enabled = configs.listener_value(listener, "sasl.enabled.mechanisms").value_or(sasl::kGssapi);
  if (clients.sasl && !clients.kerberos && enabled.contains(sasl::kGssapi)) {
    log.warn(
        "Listener {} does not offer GSSAPI, because its JAAS configuration has no Krb5LoginModule. Add one, or remove "
        "GSSAPI from sasl.enabled.mechanisms",
        listener);
  }
  const auto is_user = [](const auto& option) { return option.first.starts_with("user_"); };
  const auto* plain = clients.mechanism(broker::kPlain);
  if (plain != nullptr && std::ranges::none_of(plain->login.options, is_user)) {
    log.warn(
        "Listener {} has no users for PLAIN, so every PLAIN login fails. To add users, set "
        "listener.name.{}.plain.sasl.jaas.config={} required user_alice=\"secret\";",
        listener, lower(listener), zk::kPlainLoginModule);
  }
  auto section = jaas.find(lower(listener) + ".KafkaServer");
  if (section == jaas.end()) section = jaas.find("KafkaServer");
  if (!clients.sasl || section == jaas.end()) return;
  for (const zk::JaasEntry& entry : section->second) {
    if (entry.is_built_in()) continue;
    log.warn("Listener {} ignores the login module {} in JAAS section {}: kz cannot load Java classes", listener,
             entry.module, section->first);
  }
}

}  // namespace

bool KeyFiles::have_changed() const { return load_failed || store_times(paths) != times; }

Fallible<LoadedListener> load_listener(const config::BrokerConfigs& configs, const zk::JaasFile& jaas,
                                       const kafka::Endpoint& endpoint) {
  LoadedListener out;
  KZ_TRY(out.clients, broker::listener_security(configs, jaas, endpoint));
  KZ_TRY(const auto settings, broker::listener_tls(configs, endpoint));
  if (auto& kerberos = out.clients.kerberos) {
    auto acceptor = net::kerberos_acceptor(kerberos->login);
    if (!acceptor) return failure("listener " + endpoint.listener, acceptor.error());
    kerberos->acceptor = std::move(*acceptor);
  }

  const auto& issuer = out.clients.issuer;
  if (issuer) KZ_RETURN_IF_ERROR(cmd::check_oauth_url("sasl.oauthbearer.jwks.endpoint.url", issuer->keys_url));
  if (settings) out.files.paths = {settings->key_store.location, settings->trust_store.location};
  if (issuer) out.files.paths.push_back(file_of_url(issuer->keys_url).value_or(""));
  std::erase(out.files.paths, "");
  out.files.times = store_times(out.files.paths);

  if (settings) {
    auto context = net::TlsContext::make(*settings, net::TlsSide::kServer);
    if (!context) return failure("listener " + endpoint.listener, context.error());
    out.tls.context = std::move(*context);
  }
  if (settings && is_inter_broker(configs, endpoint)) {
    if (const auto tried = net::try_handshake(*settings, *settings); !tried) {
      return failure(
          inter_broker_tls_error(endpoint, tried.error().text(),
                                 "The key store needs a valid certificate of an authority in the trust store"));
    }
  }

  if (const auto file = issuer ? file_of_url(issuer->keys_url) : std::nullopt) {
    const auto text = storage::posix_fs().read_file(*file);
    auto keys = text ? sasl::KeySet::parse(*text) : failure(error_text(text.error()));
    if (!keys) return failure(fmt::format("sasl.oauthbearer.jwks.endpoint.url={}", issuer->keys_url), keys.error());
    out.issuer_keys = std::make_shared<const sasl::KeySet>(std::move(*keys));
  }
  return out;
}

Fallible<void> try_listener(const config::BrokerConfigs& configs, const zk::JaasFile& jaas,
                            const kafka::Endpoint& endpoint, bool port_may_be_in_use) {
  KZ_RETURN_IF_ERROR(load_listener(configs, jaas, endpoint));
  const auto fd = net::listen_socket(endpoint.host, static_cast<uint16_t>(endpoint.port), 1, -1);
  if (fd || (port_may_be_in_use && fd.error().code == Errc::kAddressInUse)) return {};
  return failure(bind_failure(endpoint, fd.error()));
}

Fallible<void> check_listener_stores(const config::BrokerConfigs& now, const config::BrokerConfigs& wanted,
                                     const zk::JaasFile& jaas, const kafka::Endpoint& endpoint) {
  KZ_RETURN_IF_ERROR(load_listener(wanted, jaas, endpoint));
  if (!is_inter_broker(wanted, endpoint)) return {};
  const auto before = broker::listener_tls(now, endpoint).value_or(std::nullopt);
  const auto after = broker::listener_tls(wanted, endpoint).value_or(std::nullopt);
  // Skip the compatibility check if the current TLS settings are already invalid.
  if (!before || !after || !net::try_handshake(*before, *before)) return {};
  auto tried = net::try_handshake(*before, *after);
  if (tried) tried = net::try_handshake(*after, *before);
  if (tried) return {};
  return failure(inter_broker_tls_error(endpoint, tried.error().text(),
                                        "Add the new authority to the trust stores first, then change the keys"));
}

Fallible<void> check_own_password(const config::BrokerConfigs& configs, const zk::JaasFile& jaas,
                                  const StoredUsers& users) {
  const std::string listener = configs.current()->inter_broker_listener;
  auto peer = broker::peer_login(configs, jaas, listener);
  if (!peer || !peer->login.options.contains("username")) return {};
  auto& options = peer->login.options;
  const std::string user = options["username"], password = options["password"];
  const auto rejected = [&](const std::string& why, std::string remedy) {
    return failure(fmt::format("listener {} rejects this broker's own {} login: {}", listener, peer->mechanism, why),
                   std::move(remedy));
  };

  if (peer->mechanism == broker::kPlain) {
    const auto accepted = options.find("user_" + user);
    if (accepted != options.end() && accepted->second == password) return {};
    return rejected(accepted == options.end() ? "its login module has no option user_" + user
                                              : "password and user_" + user + " differ in its login module",
                    fmt::format("set password and user_{} to the same value", user));
  }

  const auto scram = sasl::scram_mechanism(peer->mechanism);
  const auto stored = users.find(user);
  if (!scram || stored == users.end() || options.contains("tokenauth")) return {};
  const auto entry = stored->second.find(peer->mechanism);
  const auto credential = entry == stored->second.end() ? std::nullopt : sasl::decode_scram_credential(entry->second);
  if (credential) {
    const std::string salted = sasl::salted_password(*scram, password, credential->salt, credential->iterations);
    if (sasl::make_scram_credential(*scram, salted, credential->salt, credential->iterations) == *credential) return {};
  }
  return rejected(fmt::format("ZooKeeper has {} password for user {}", credential ? "another" : "no", user),
                  fmt::format("store the password of the login module with `kz configs --zookeeper {} --alter --user "
                              "{} --add-config '{}=[password=PASSWORD]'`",
                              shell_quote_for_display(configs.current()->zookeeper_connect.value_or("HOST:PORT")),
                              shell_quote_for_display(user), peer->mechanism));
}

void BrokerListeners::configure_security(const std::string& listener, const LoadedListener& loaded) {
  broker::Security& security = broker_.security();
  if (loaded.issuer_keys) security.credentials().set_issuer_keys(loaded.clients.issuer->keys_url, loaded.issuer_keys);
  if (loaded.clients.unsecured_tokens) {
    log_.warn(
        "Listener {} accepts unsecured OAUTHBEARER tokens: any client can log in as any user. For production, set "
        "sasl.oauthbearer.jwks.endpoint.url",
        listener);
  }
  warn_of_unused_logins(log_, listener, loaded.clients, broker_.configs(), security.jaas);
  security.set_listener(listener, loaded.clients);
  loaded_[listener] = loaded;
}

std::map<std::string, KeyFiles> BrokerListeners::key_files() const {
  std::map<std::string, KeyFiles> out;
  for (const kafka::Endpoint& endpoint : configured_) {
    if (const KeyFiles& files = loaded_.at(endpoint.listener).files; !files.paths.empty() || files.load_failed)
      out[endpoint.listener] = files;
  }
  return out;
}

Fallible<void> BrokerListeners::bind(const kafka::Endpoint& endpoint, const config::KafkaConfig& config,
                                     const LoadedListener& loaded) {
  configure_security(endpoint.listener, loaded);
  net::KafkaListenOptions listen;
  listen.name = endpoint.listener;
  listen.protocol = endpoint.security_protocol;
  listen.tls = loaded.tls;
  listen.host = endpoint.host;
  listen.port = static_cast<uint16_t>(endpoint.port);
  listen.frame_max = static_cast<size_t>(config.socket_request_max_bytes);
  // These options apply only if set explicitly. Kafka's default buffer size of 100 KiB disables the kernel's
  // autotuning, and its default backlog of 50 delays bursts of new connections by seconds.
  const auto given = [this](const char* key, int32_t value) { return file_.contains(key) ? value : -1; };
  listen.send_buffer_bytes = given("socket.send.buffer.bytes", config.socket_send_buffer_bytes);
  listen.receive_buffer_bytes = given("socket.receive.buffer.bytes", config.socket_receive_buffer_bytes);
  listen.backlog = given("socket.listen.backlog.size", config.socket_listen_backlog_size);
  listen.idle_ms = config.connections_max_idle_ms;
  listen.process_bytes_max = memory_.frames;
  listen.retained_bytes_max = memory_.retained;
  listen.unauthenticated_bytes_max = memory_.unauthenticated;
  listen.handshake_bytes_max = memory_.handshakes;
  const auto port = socket_server_.bind(listen);
  if (!port) return failure(bind_failure(endpoint, port.error()));

  if (add_ipv6_loopback_) {
    listen.host = "::1";
    listen.port = *port;
    if (const auto added = socket_server_.bind(listen); !added) warn_without_ipv6_loopback(log_, *port, added.error());
  }

  configured_.push_back(endpoint);
  bound_.with([&](auto& bound) { bound.push_back({endpoint.listener, endpoint.host, *port}); });
  log::Logger("kafka.network.DataPlaneAcceptor")
      .info("Awaiting socket connections on {}:{}.", display_host(endpoint.host), *port);
  return {};
}

Fallible<void> BrokerListeners::open(const config::KafkaConfig& config) {
  // An empty host stands for the machine's name. Its lookup may wait for DNS, so it is done before the broker serves.
  if (std::ranges::count(config.advertised, "", &kafka::Endpoint::host) > 0) net::qualified_machine_name();

  for (const kafka::Endpoint& endpoint : config.bind_endpoints) {
    const auto loaded = load_listener(broker_.configs(), broker_.security().jaas, endpoint);
    const auto bound = loaded ? bind(endpoint, config, *loaded) : std::unexpected(loaded.error());
    if (!bound) return failure(bound.error().text() + stored_listeners_remedy(broker_, config));
  }
  return {};
}

void BrokerListeners::reconfigure(const config::KafkaConfig& config, const LoadedListeners& loaded) {
  const std::vector<kafka::Endpoint> before = configured_;
  const std::map<std::string, LoadedListener> loaded_before = loaded_;
  for (const kafka::Endpoint& old : before) {
    const kafka::Endpoint* now = listener_in(config.bind_endpoints, old.listener);
    const auto renewed = loaded.find(old.listener);
    if (now && renewed == loaded.end()) continue;
    if (now && !renewed->second) {
      log_.error("{}; keeping the previous settings", renewed->second.error());
      loaded_.at(old.listener).files.load_failed = true;
      continue;
    }

    if (now && *now == old) {
      configure_security(old.listener, *renewed->second);
      socket_server_.set_tls(old.listener, renewed->second->tls);
      continue;
    }

    log_.info("Closing listener {} on {}:{}", old.listener, display_host(old.host), old.port);
    // Connections are kept only if the security protocol is unchanged. Otherwise unauthenticated clients could stay.
    socket_server_.unbind(old.listener, now != nullptr && now->security_protocol == old.security_protocol);
    std::erase(configured_, old);
    bound_.with([&](auto& bound) { std::erase_if(bound, [&](const auto& b) { return b.name == old.listener; }); });
  }

  for (const kafka::Endpoint& endpoint : config.bind_endpoints) {
    if (listener_in(configured_, endpoint.listener) || !loaded.contains(endpoint.listener)) continue;
    const auto& added = loaded.at(endpoint.listener);
    const auto bound = added ? bind(endpoint, config, *added) : std::unexpected(added.error());
    if (bound) continue;

    log_.error("{}", bound.error());
    const kafka::Endpoint* old = listener_in(before, endpoint.listener);
    if (old && !bind(*old, config, loaded_before.at(old->listener)))
      log_.error("Listener {} is closed", endpoint.listener);
  }
}

std::vector<kafka::Endpoint> BrokerListeners::advertised(const config::KafkaConfig& config) const {
  std::vector<kafka::Endpoint> out = config.advertised;
  const std::vector<Listening> bound = listening();
  for (kafka::Endpoint& endpoint : out) {
    for (const Listening& l : bound) {
      if (l.name == endpoint.listener && endpoint.port == 0) endpoint.port = l.port;
    }
    if (endpoint.host.empty()) endpoint.host = net::qualified_machine_name();
  }
  return out;
}

}  // namespace kz::server
