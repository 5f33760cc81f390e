#include "cmd/kafka_client/client_config.h"

#include <algorithm>
#include <cstdio>

#include <future>
#include "cmd/cli/command.h"
#include "cmd/cli/command_target.h"
#include "cmd/environment/config_providers.h"
#include "cmd/environment/oauth_token.h"
#include "cmd/environment/system_properties.h"
#include "cmd/environment/zk_login.h"
#include "cmd/kafka_client/client_keys.h"
#include "cmd/kafka_client/properties_file.h"
#include "cmd/process/random_bytes.h"
#include "cmd/process/wait_policy.h"
#include "core/base/log.h"
#include "core/client/stall.h"
#include "core/sasl/builtin_classes.h"
#include "core/text/copy_mistakes.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "net/kerberos/kerberos.h"
#include "net/kerberos/service_name.h"
#include "net/socket.h"

namespace kz::cmd {
namespace {

constexpr std::string_view kRetryTimeoutKeys[] = {"default.api.timeout.ms", "delivery.timeout.ms", "max.block.ms"};

const char* config_class(ClientKind kind) {
  switch (kind) {
    case ClientKind::kAdmin:
      return "org.apache.kafka.clients.admin.AdminClientConfig";
    case ClientKind::kProducer:
      return "org.apache.kafka.clients.producer.ProducerConfig";
    case ClientKind::kConsumer:
      return "org.apache.kafka.clients.consumer.ConsumerConfig";
  }
  return "";
}

// The value of security.protocol is case-insensitive (KAFKA-15053).
std::string canonical_client_value(const ClientKey& key, const std::string& value) {
  if (key.key.name != "security.protocol") return value;
  const std::string canonical = upper(value);
  return config::parse_config(key.key, canonical) ? canonical : value;
}

std::map<std::string, std::string>& client_defaults() {
  static std::map<std::string, std::string> properties;
  return properties;
}

// The keys that schema_registry.h reads.
bool is_schema_registry_property(std::string_view key) {
  if (key == "schema.registry.url" || key.starts_with("schema.registry.ssl.")) return true;
  if (key.starts_with("schema.registry.")) key.remove_prefix(std::string_view("schema.registry.").size());
  return key == "basic.auth.user.info" || key == "basic.auth.credentials.source" || key == "bearer.auth.token" ||
         key == "bearer.auth.credentials.source";
}

bool resolves(const HostPort& server) {
  auto found = std::async(std::launch::async, [&] { return net::resolve(server.host, server.port).has_value(); });
  if (wait_policy().reports && found.wait_for(kReportStallAfter) != std::future_status::ready) {
    hint("waiting for the name " + server.host + " to resolve; " + client::kSlowLookupRemedy);
  }
  return found.get();
}

}  // namespace

bool is_client_property(const std::string& key) {
  return find_client_key(key) != nullptr || key.starts_with("ssl.") || key.starts_with("sasl.") ||
         is_schema_registry_property(key);
}

void set_client_defaults(const std::map<std::string, std::string>& configured) {
  client_defaults().clear();
  for (const auto& [key, value] : configured) {
    if (is_client_property(key)) client_defaults().emplace(key, value);
  }
}

ClientConfig::ClientConfig(ClientKind kind) : kind_(kind) {
  for (const auto& [key, value] : client_defaults()) {
    const ClientKey* known = find_client_key(key);
    if (known == nullptr || known->of(kind)) values_.emplace(key, value);
  }
}

std::expected<void, ToolError> ClientConfig::load(const std::string& path) {
  KZ_TRY(auto properties, read_properties_file(path));
  if (auto ok = resolve_variables(properties); !ok)
    return std::unexpected(config_exception(path + ": " + ok.error().text(), ""));
  for (const auto& [key, value] : properties) {
    if (is_ascii(key)) values_[key] = value;  // check() would log the others, which may include a secret
  }
  return {};
}

std::expected<void, ToolError> ClientConfig::check() const {
  const log::Logger logger(config_class(kind_));
  std::string unknown;
  for (const auto& [key, value] : values_) {
    const ClientKey* k = find_client_key(key);
    if (k == nullptr || !k->of(kind_)) {
      if (!is_schema_registry_property(key)) append_separated(unknown, ", ", key);
      continue;
    }
    if (auto parsed = config::parse_config(k->key, canonical_client_value(*k, value)); !parsed) {
      // The message for a range violation already names the allowed values; the one for a type error does not.
      config::ConfigKey unconstrained = k->key;
      unconstrained.constraint = config::Constraint::none();
      const bool out_of_range = config::parse_config(unconstrained, value).has_value();
      return std::unexpected(
          config_exception(parsed.error().text(), out_of_range ? "" : "allowed: " + config::config_allowed(k->key)));
    }
    if (!k->key.implemented && !sasl::is_builtin_class(key, value))
      logger.warn("{}={} has no effect in kz", key, value);
  }
  if (!unknown.empty()) logger.warn("These configurations '[{}]' were supplied but are not used yet.", unknown);
  for (const char* java : sasl::kPluginClassKeys) {
    if (text("security.protocol") == "PLAINTEXT" || !find_client_key(java) || text(java).empty()) continue;
    if (sasl::is_builtin_class(java, text(java))) continue;
    return std::unexpected(
        config_exception(std::string(java) + "=" + text(java) + ": Java classes cannot be loaded by kz",
                         "remove this key from the client configuration"));
  }
  if (const auto secured = tls(); !secured) return std::unexpected(config_exception(secured.error().text()));
  const auto account = sasl();
  if (!account) return std::unexpected(config_exception(account.error().text()));
  if (text("security.protocol") == "PLAINTEXT") hint_target().principal = "User:ANONYMOUS";
  if (*account) {
    const auto& login = (*account)->login.options;
    if ((*account)->kerberos) {
      const auto usable = net::check_kerberos_client(*sasl::kerberos_login(login));
      if (!usable) return std::unexpected(config_exception(usable.error().text()));
    }
    if (login.contains("username") && !login.contains("tokenauth"))
      hint_target().principal = "User:" + login.at("username");
  }
  return {};
}

Fallible<net::TlsConfig> ClientConfig::tls() const {
  if (!text("security.protocol").ends_with("SSL")) return net::TlsConfig{};
  KZ_RETURN_IF_ERROR(load_system_properties(Launcher::kKafkaTool));  // for the default trust store
  const auto settings = tls::read_kafka_settings("", [this](const std::string& key) -> std::optional<std::string> {
    return has(key) ? std::optional(text(key)) : std::nullopt;
  });
  if (!settings) return std::unexpected(settings.error());
  KZ_TRY(auto context, net::TlsContext::make(*settings, net::TlsSide::kClient));
  return net::TlsConfig{std::move(context)};
}

Fallible<std::optional<client::SaslAccount>> ClientConfig::sasl() const {
  if (!text("security.protocol").starts_with("SASL")) return std::nullopt;
  KZ_TRY(const zk::SystemProperties system, load_system_properties(Launcher::kKafkaTool));
  const std::string mechanism = text("sasl.mechanism");
  Fallible<client::SaslAccount> account;
  if (has("sasl.jaas.config")) {
    account = client::sasl_account(mechanism, text("sasl.jaas.config"));
  } else {
    KZ_TRY(const auto file, load_jaas_file(system));
    const auto section = file.find("KafkaClient");
    if (section == file.end() || section->second.empty()) {
      if (has("sasl.username")) {
        return failure("sasl.username and sasl.password are librdkafka's keys",
                       fmt::format("write sasl.jaas.config={} required username=\"NAME\" password=\"PASSWORD\";",
                                   mechanism == "PLAIN" ? zk::kPlainLoginModule : zk::kScramLoginModule));
      }
      return failure(
          "Could not find a 'KafkaClient' entry in the JAAS configuration: set sasl.jaas.config, or "
          "-Djava.security.auth.login.config=FILE in KAFKA_OPTS");
    }
    const zk::JaasEntry* const kerberos =
        mechanism == sasl::kGssapi ? zk::find_kerberos_module(section->second) : nullptr;
    account = client::sasl_account(mechanism, kerberos ? *kerberos : section->second[0]);
  }
  if (!account) return std::unexpected(account.error());
  if (mechanism == "OAUTHBEARER") {
    KZ_TRY(account->token, server::token_source(text("sasl.oauthbearer.token.endpoint.url"), account->login.options));
  } else if (mechanism == sasl::kGssapi) {
    KZ_TRY(const auto client, sasl::kafka_kerberos_client(account->login.options, text("sasl.kerberos.service.name")));
    account->kerberos = net::kerberos_initiator(client);
  }
  return std::move(*account);
}

std::string ClientConfig::text(const std::string& key) const {
  // With --timeout, PeerWatch ends the operations. These must not end them earlier.
  if (const auto timeout = wait_policy().timeout; timeout && std::ranges::count(kRetryTimeoutKeys, key) > 0) {
    constexpr int64_t kMarginMs = 60'000;
    return std::to_string(std::min<int64_t>(*timeout / ms(1) + kMarginMs, INT32_MAX));
  }
  const ClientKey* k = find_client_key(key);
  if (auto it = values_.find(key); it != values_.end()) {
    const std::string given(trim(it->second));
    if (k == nullptr) return given;
    return k->key.type == config::ConfigType::kBoolean ? lower(given) : canonical_client_value(*k, given);
  }
  if (k == nullptr) return {};
  const char* value = k->default_for(kind_);
  return value == nullptr ? "" : value;
}

int64_t ClientConfig::number(const std::string& key) const { return leading_integer<int64_t>(text(key)).value_or(0); }

int32_t ClientConfig::number32(const std::string& key) const {
  return static_cast<int32_t>(std::clamp<int64_t>(number(key), INT32_MIN, INT32_MAX));
}

std::vector<std::string> ClientConfig::list(const std::string& key) const { return comma_list(text(key)); }

std::expected<std::vector<HostPort>, ToolError> ClientConfig::bootstrap() const {
  const std::string value = text("bootstrap.servers");
  auto parsed = parse_bootstrap(value);
  if (!parsed.bad.empty()) {
    const HostPortParts parts = split_host_port(parsed.bad);
    const bool port = !parts.host.empty() && !parts.port.value_or("").empty();
    return std::unexpected(config_exception(
        (port ? "Invalid port in bootstrap.servers: " : "Invalid url in bootstrap.servers: ") + parsed.bad,
        "expected a comma-separated list of host:port"));
  }
  const log::Logger logger("org.apache.kafka.clients.ClientUtils");
  std::vector<HostPort> good;
  for (auto& server : parsed.servers) {
    if (resolves(server)) {
      good.push_back(std::move(server));
    } else {
      logger.warn("Couldn't resolve server {} from bootstrap.servers as DNS resolution failed for {}", server.text(),
                  server.host);
    }
  }
  if (good.empty()) {
    return std::unexpected(config_exception(
        "No resolvable bootstrap urls given in bootstrap.servers",
        parsed.servers.empty()
            ? "expected a comma-separated list of host:port"
            : "no name in " + value + " resolves on this machine; check the spelling, DNS and /etc/hosts"));
  }
  return good;
}

std::string ClientConfig::log_prefix() const {
  const std::string id = " clientId=" + text("client.id");
  switch (kind_) {
    case ClientKind::kAdmin:
      return "AdminClient" + id;
    case ClientKind::kProducer:
      return "Producer" + id;
    case ClientKind::kConsumer:
      return "Consumer" + id + ", groupId=" + text("group.id");
  }
  return {};
}

client::KafkaClientConfig ClientConfig::client_config(std::vector<HostPort> bootstrap) const {
  client::KafkaClientConfig c;
  const bool canonical = text("client.dns.lookup") == "resolve_canonical_bootstrap_servers_only";
  c.bootstrap = canonical ? net::canonical_servers(bootstrap) : std::move(bootstrap);
  c.client_id = text("client.id");
  c.log_prefix = log_prefix();
  c.request_timeout_ms = number32("request.timeout.ms");
  c.reconnect_backoff_ms = number32("reconnect.backoff.ms");
  c.reconnect_backoff_max_ms = number32("reconnect.backoff.max.ms");
  c.retry_backoff_ms = number32("retry.backoff.ms");
  c.metadata_max_age_ms = number32("metadata.max.age.ms");
  c.target = hint_target().words;
  c.apache_messages = wait_policy().apache_messages;
  c.warn_unreachable = c.apache_messages || !wait_policy().reports;  // otherwise a hint says more
  c.warn_bootstrap = c.warn_unreachable && kind_ != ClientKind::kAdmin;
  if (auto account = sasl(); account && *account)
    c.login = client::sasl_login(std::move(**account), server::random_bytes);
  return c;
}

std::map<std::string, std::string> key_values(const std::vector<std::string>& items) {
  std::map<std::string, std::string> out;
  for (const std::string& item : items) {
    const size_t eq = item.find('=');
    out[item.substr(0, eq)] = eq == std::string::npos ? "" : item.substr(eq + 1);
  }
  return out;
}

}  // namespace kz::cmd
