#include "cmd/deploy/planning/secure_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "cmd/deploy/planning/extra_listeners.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/property_escape.h"
#include "core/text/text.h"
#include "core/zk/config/jaas.h"

namespace kz::deploy {
namespace {

constexpr const char* kHostUser = "kz-host";  // the user name of every host certificate
constexpr std::string_view kClientFileHeader = "# Kafka client properties, written by kz deploy";
constexpr const char* kInlineTrustKey = "ssl.truststore.certificates";

// A trailing '*' matches any suffix. The broker's keys also match after "listener.name.NAME.".
constexpr std::string_view kSecureBrokerKeys[] = {
    "advertised.listeners",
    "allow.everyone.if.no.acl.found",
    "authorizer.class.name",
    "control.plane.listener.name",
    "inter.broker.listener.name",
    "listener.security.protocol.map",
    "listeners",
    "principal.builder.class",
    "sasl.enabled.mechanisms",
    "sasl.jaas.config",
    "scram-sha-256.sasl.jaas.config",
    "scram-sha-512.sasl.jaas.config",
    "security.inter.broker.protocol",
    "ssl.client.auth",
    "ssl.endpoint.identification.algorithm",
    "ssl.key.password",
    "ssl.keystore.*",
    "ssl.principal.mapping.rules",
    "ssl.truststore.*",
    "super.users",
    "zookeeper.ssl.client.enable",
    "zookeeper.ssl.endpoint.identification.algorithm",
    "zookeeper.ssl.keystore.*",
    "zookeeper.ssl.truststore.*",
};
constexpr std::string_view kSecureZooKeeperKeys[] = {
    "admin.*",
    "client.certReload",
    "client.portUnification",
    "clientPort",
    "portUnification",
    "secureClientPort",
    "ssl.clientAuth",
    "ssl.keyStore.*",
    "ssl.quorum.clientAuth",
    "ssl.quorum.clientHostnameVerification",
    "ssl.quorum.hostnameVerification",
    "ssl.quorum.keyStore.*",
    "ssl.quorum.trustStore.*",
    "ssl.trustStore.*",
    "sslQuorum",
    "sslQuorumReloadCertFiles",
};

bool is_secure_key(Role role, std::string_view key) {
  constexpr std::string_view kListenerPrefix = "listener.name.";
  constexpr std::string_view kPropertyPrefix = "zookeeper.";  // zoo.cfg also accepts the names of system properties
  if (role == Role::kBroker && key.starts_with(kListenerPrefix)) {
    key.remove_prefix(key.find('.', kListenerPrefix.size()) + 1);
  } else if (role == Role::kZooKeeper && key.starts_with(kPropertyPrefix)) {
    key.remove_prefix(kPropertyPrefix.size());
  }
  std::span<const std::string_view> patterns = kSecureZooKeeperKeys;
  if (role == Role::kBroker) patterns = kSecureBrokerKeys;
  return std::ranges::any_of(patterns, [key](std::string_view pattern) { return matches_key_pattern(pattern, key); });
}

Settings kafka_store_settings(const HostSpec& host, const std::string& prefix) {
  return {{prefix + "ssl.keystore.type", "PEM"},
          {prefix + "ssl.keystore.location", key_store_path(host)},
          {prefix + "ssl.truststore.type", "PEM"},
          {prefix + "ssl.truststore.location", trust_store_path(host)}};
}

void make_broker_secure(const HostSpec& host, Settings& settings) {
  const BrokerSpec& broker = *host.broker;
  const auto listeners = [&broker](std::string_view address) {
    return fmt::format("CLIENT://{},INTERNAL://{}", host_port_text(address, broker.port),
                       host_port_text(address, broker.internal_port));
  };
  settings["listeners"] = listeners(bind_address(host));
  settings["advertised.listeners"] = listeners(host.address);
  settings["listener.security.protocol.map"] = "CLIENT:SASL_SSL,INTERNAL:SSL";
  settings["inter.broker.listener.name"] = "INTERNAL";
  settings.merge(kafka_store_settings(host, ""));
  settings.merge(kafka_store_settings(host, "zookeeper."));
  settings["zookeeper.ssl.client.enable"] = "true";

  settings["listener.name.internal.ssl.client.auth"] = "required";
  // One name for all hosts, so that adding a host does not change super.users on the others.
  settings["ssl.principal.mapping.rules"] =
      fmt::format("RULE:^CN=.*,OU={},O=.*$/{}/", pki::kHostCertificateUnit, kHostUser);
  settings["sasl.enabled.mechanisms"] = "SCRAM-SHA-256,SCRAM-SHA-512";
  std::vector<std::string> scram_listeners{"client"};
  for (const ExtraListener& extra : extra_listeners(host)) scram_listeners.push_back(lower(extra.bound.listener));
  for (const std::string& listener : scram_listeners) {
    for (const char* mechanism : {"scram-sha-256", "scram-sha-512"}) {
      settings[fmt::format("listener.name.{}.{}.sasl.jaas.config", listener, mechanism)] =
          fmt::format("{} required kzReservedUser=\"{}\";", zk::kScramLoginModule, kHostUser);
    }
  }
  settings["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer";
  settings["allow.everyone.if.no.acl.found"] = "false";
  settings["super.users"] = fmt::format("User:{}", kHostUser);
}

void make_zookeeper_secure(const HostSpec& host, Settings& settings) {
  if (auto address = settings.extract("clientPortAddress"))
    settings.try_emplace("secureClientPortAddress", address.mapped());
  settings["secureClientPort"] = std::to_string(host.zookeeper->client_port);
  settings["admin.enableServer"] = "false";  // it has no authentication
  settings["sslQuorum"] = "true";
  settings["client.certReload"] = "true";
  settings["sslQuorumReloadCertFiles"] = "true";
  for (const std::string prefix : {"ssl.", "ssl.quorum."}) {
    settings[prefix + "keyStore.location"] = key_store_path(host);
    settings[prefix + "trustStore.location"] = trust_store_path(host);
    settings[prefix + "clientAuth"] = "need";
  }
  // The CA issues certificates only to hosts of this cluster. A check of the source address would add nothing, and it
  // fails behind NAT and without reverse DNS.
  settings["ssl.quorum.clientHostnameVerification"] = "false";
}

// One line, so that it is easy to copy and to replace.
std::string inline_trust_line(const std::vector<Authority>& trusted) {
  return fmt::format("{}={}", kInlineTrustKey, escape_property(trust_store_text(trusted), false));
}

void check_secure_server(const HostSpec& host, Role role, Findings& findings) {
  const Settings& settings = spec_settings(host, role);
  for (const auto& [key, value] : settings) {
    if (!is_secure_key(role, key) || is_listener_list_key(key)) continue;  // see check_extra_listeners()
    add_once(findings, Finding::problem("secure_key_set", host.name, {{"key", key}}));
  }
  const bool broker = role == Role::kBroker;
  const char* const enabling_key = broker ? "kz.metrics.port" : "metricsProvider.className";
  const char* const address_key = broker ? "kz.metrics.host" : "metricsProvider.httpHost";
  const std::string address = setting_value(settings, address_key).value_or(broker ? "127.0.0.1" : "");
  if (!settings.contains(enabling_key) || is_loopback(address)) return;
  add_once(findings,
           Finding::warning("metrics_unprotected", host.name, {{"key", enabling_key}, {"address_key", address_key}}));
}

}  // namespace

bool is_secure_release(const HostSpec& host, const Release& release) {
  const char* const key = release.role == Role::kBroker ? "ssl.keystore.location" : "ssl.keyStore.location";
  return setting_value(release_settings(release), key) == key_store_path(host);
}

void make_secure(const HostSpec& host, Role role, Settings& settings) {
  std::erase_if(settings, [role](const auto& setting) { return is_secure_key(role, setting.first); });
  if (role == Role::kBroker) return make_broker_secure(host, settings);
  make_zookeeper_secure(host, settings);
}

Findings check_secure_spec(const ClusterSpec& spec) {
  Findings findings;
  if (!spec.secure) return findings;
  for (const Role role : kRoles) {
    for (const HostSpec* host : hosts_with(spec, role)) check_secure_server(*host, role, findings);
  }
  return findings;
}

void check_secure_change(const ClusterSpec& spec, const HostSpec& host, const ServerFacts& server,
                         const Release& target, Findings& findings) {
  const std::string where = "cluster " + spec.name;
  if (is_secure_release(host, target) != spec.secure) {
    add_once(findings, Finding::problem("rollback_changes_secure", where, {{"secure", spec.secure}}));
  } else if (server.running() && is_secure_release(host, *server.started) != spec.secure) {
    add_once(findings, Finding::problem("secure_changes", where, {{"secure", spec.secure}}));
  } else if (!spec.secure && server.current && is_secure_release(host, *server.current)) {
    add_once(findings, Finding::warning("secure_removed", where));
  }
}

Settings host_client_settings(const ClusterSpec& spec, const HostSpec& host) {
  std::vector<std::string> servers;
  for (const HostSpec* other : hosts_with(spec, Role::kBroker)) {
    servers.push_back(host_port_text(other->address, other->broker->internal_port));
  }
  Settings settings = kafka_store_settings(host, "");
  settings["bootstrap.servers"] = join(servers, ",");
  settings["security.protocol"] = "SSL";
  return settings;
}

Settings scram_client_settings(const std::string& user, const std::string& password) {
  return {{"security.protocol", "SASL_SSL"},
          {"sasl.mechanism", "SCRAM-SHA-512"},
          {"sasl.jaas.config",
           fmt::format("{} required username=\"{}\" password=\"{}\";", zk::kScramLoginModule, user, password)}};
}

Fallible<void> check_user_name(std::string_view user) {
  const std::string name = lower(user);
  if (name.empty() || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._@-") != std::string::npos) {
    return failure(fmt::format("invalid user name \"{}\"", user), "use only letters, digits and the characters ._@-");
  }
  if (user == kHostUser) return failure(fmt::format("the user name {} is reserved for hosts", user), "choose another");
  return {};
}

std::string trust_store_text(const std::vector<Authority>& trusted) {
  std::string text;
  for (const Authority& authority : trusted) text += authority.pem;
  return text;
}

std::string client_file_text(const ClusterSpec& spec, const std::vector<Authority>& trusted, const std::string& user,
                             const std::string& password) {
  std::string text = fmt::format("{} for the cluster {}.\nbootstrap.servers={}\n", kClientFileHeader, spec.name,
                                 bootstrap_servers(spec));
  if (!spec.secure) return text;
  for (const auto& [key, value] : scram_client_settings(user, password)) text += fmt::format("{}={}\n", key, value);
  return text + "ssl.truststore.type=PEM\n" + inline_trust_line(trusted) + "\n";
}

bool is_client_file(std::string_view text) { return text.starts_with(kClientFileHeader); }

bool client_file_trusts(const std::string& text, const std::vector<Authority>& trusted) {
  const std::string certificates = parse_settings(text)[kInlineTrustKey];
  return std::ranges::any_of(trusted, [&](const Authority& one) { return certificates.contains(trim(one.pem)); });
}

std::string with_client_trust(const std::string& text, const std::vector<Authority>& trusted) {
  const size_t start = ("\n" + text).find(fmt::format("\n{}=", kInlineTrustKey));
  if (start == std::string::npos) return text;
  const size_t end = std::min(text.find('\n', start), text.size());
  if (text[end - 1] == '\\') return text;  // the user has wrapped the line
  return text.substr(0, start) + inline_trust_line(trusted) + text.substr(end);
}

}  // namespace kz::deploy
