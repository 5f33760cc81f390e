#include "cmd/container/mapping/broker_security.h"

#include <algorithm>

#include "core/text/text.h"
#include "core/zk/config/jaas.h"

namespace kz::cmd::container {
namespace {

using Endpoints = std::vector<kafka::Endpoint>;

constexpr const char* kBrokerJaasFile = "kz-kafka.jaas";
constexpr const char* kZooKeeperKeyFile = "kz-zookeeper-client.pem";

bool uses_tls(const kafka::Endpoint& listener) { return listener.security_protocol.ends_with("SSL"); }
bool uses_sasl(const kafka::Endpoint& listener) { return listener.security_protocol.starts_with("SASL"); }
std::string listener_prefix(const kafka::Endpoint& listener) {
  return "listener.name." + lower(listener.listener) + ".";
}

// Returns the path of a file in one of Bitnami's configuration directories, or "".
std::string bitnami_file(const Host& host, const std::string& name) {
  for (const char* directory : {"/bitnami/kafka/config/", "/opt/bitnami/kafka/config/"}) {
    if (host.exists(directory + name)) return directory + name;
  }
  return {};
}

// Sets a key from one of Bitnami's variables. Neither of two different values may win silently.
void require_value(Mapper& mapper, Settings& config, const std::string& key, const Setting& wanted) {
  const Setting& set = config.emplace(key, wanted).first->second;
  if (equals_ignore_case(trim(set.value), trim(wanted.value))) return;
  mapper.reject("{} sets {} to {}, but {} sets it to {}. Remove one of them", wanted.source, key, wanted.value,
                set.source, set.value);
}

// Confluent's and Apache's variables name files in /etc/kafka/secrets.
void map_secrets_directory(Mapper& mapper, Settings& config, const Endpoints& listeners) {
  constexpr std::pair<const char*, const char*> kFiles[] = {
      {"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location"},
      {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password"},
      {"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password"},
      {"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location"},
      {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password"}};
  for (const auto& [variable, key] : kFiles) {
    const auto name = mapper.take({variable});
    if (!name) continue;
    const std::string path = "/etc/kafka/secrets/" + name->value;
    // The original images read these variables only in some setups, so many files have stale ones next to the key.
    if (config.contains(key) && !mapper.host.exists(path)) {
      mapper.warn("Ignoring {}: {} does not exist, and {} is set", variable, path, config.at(key).source);
    } else if (std::ranges::none_of(listeners, uses_tls) && !mapper.host.exists(path)) {
      mapper.warn("Ignoring {}: {} does not exist, and no listener uses TLS", variable, path);
    } else if (const auto content = mapper.read(path, variable)) {
      mapper.assign(config, key, {std::string_view(key).ends_with(".location") ? path : *content, variable});
    }
  }
}

// Returns whether the variable selects PEM files instead of Java key stores.
bool take_is_pem(Mapper& mapper, const std::string& variable) {
  const auto type = mapper.take({variable});
  if (type && upper(type->value) != "JKS" && upper(type->value) != "PEM") {
    mapper.reject("{}={}: expected JKS or PEM", variable, type->value);
  }
  return type && upper(type->value) == "PEM";
}

// Returns whether Bitnami's certificate directory has a key. Stores that the configuration names have precedence.
bool map_certificate_directory(Mapper& mapper, Settings& config, bool pem, const std::optional<Setting>& truststore) {
  const std::string extension = pem ? "pem" : "jks";
  const std::string keys = bitnami_file(mapper.host, "certs/kafka.keystore." + extension);
  if (keys.empty()) return false;
  const bool has_key = config.contains("ssl.keystore.location") || config.contains("ssl.keystore.key");
  const bool has_trust = config.contains("ssl.truststore.location") || config.contains("ssl.truststore.certificates");
  if (has_trust && truststore) mapper.warn("Ignoring {}, because a trust store is configured", truststore->source);
  const std::string trusted =
      truststore ? truststore->value : bitnami_file(mapper.host, "certs/kafka.truststore." + extension);
  if (!pem) {
    if (!has_key) set_default(config, "ssl.keystore.location", keys, "the file exists");
    if (!has_trust && !trusted.empty()) set_default(config, "ssl.truststore.location", trusted, "the file exists");
    return true;
  }
  const auto inline_file = [&](const char* key, const std::string& path) {
    set_default(config, key, mapper.read(path, "KAFKA_TLS_TYPE=PEM").value_or(""), path);
  };
  if (!has_key) {
    set_default(config, "ssl.keystore.type", "PEM", "KAFKA_TLS_TYPE");
    inline_file("ssl.keystore.certificate.chain", keys);
    inline_file("ssl.keystore.key", keys.substr(0, keys.size() - extension.size()) + "key");
  }
  if (!has_trust && !trusted.empty()) {
    set_default(config, "ssl.truststore.type", "PEM", "KAFKA_TLS_TYPE");
    inline_file("ssl.truststore.certificates", trusted);
  }
  return true;
}

void map_bitnami_tls(Mapper& mapper, Settings& config, const Endpoints& listeners) {
  const bool pem = take_is_pem(mapper, "KAFKA_TLS_TYPE");
  const auto password = mapper.take({"KAFKA_CERTIFICATE_PASSWORD"});
  const auto truststore = mapper.take({"KAFKA_TLS_TRUSTSTORE_FILE"});
  const auto client_auth = mapper.take({"KAFKA_TLS_CLIENT_AUTH"});
  if (std::ranges::none_of(listeners, uses_tls)) {
    for (const auto& given : {password, truststore}) {
      if (given) mapper.warn("Ignoring {}, because no listener uses TLS", given->source);
    }
    if (client_auth && client_auth->value != "none") {
      mapper.reject("{} is set, but no listener uses TLS. Map a listener to SSL or SASL_SSL, or remove the variable",
                    client_auth->source);
    }
    if (config.contains("ssl.keystore.location")) mapper.warn("A key store is set, but no listener uses TLS");
    return;
  }
  if (client_auth) require_value(mapper, config, "ssl.client.auth", *client_auth);
  if (map_certificate_directory(mapper, config, pem, truststore)) {
    set_default(config, "ssl.client.auth", "required", "Bitnami's default");
  } else if (truststore) {
    require_value(mapper, config, "ssl.truststore.location", *truststore);
  }
  if (password) config.emplace("ssl.key.password", *password);
  for (const std::string store : {"ssl.keystore.", "ssl.truststore."}) {
    if (password && !pem && config.contains(store + "location")) config.emplace(store + "password", *password);
  }
  for (const kafka::Endpoint& listener : listeners) {
    if (!uses_tls(listener)) continue;
    if (const auto own = mapper.take({"KAFKA_TLS_" + listener.listener + "_CLIENT_AUTH"})) {
      require_value(mapper, config, listener_prefix(listener) + "ssl.client.auth", *own);
    }
  }
}

void map_zookeeper_tls(Mapper& mapper, Settings& config, const std::string& source) {
  require_value(mapper, config, "zookeeper.ssl.client.enable", {"true", source});
  const bool pem = take_is_pem(mapper, "KAFKA_ZOOKEEPER_TLS_TYPE");
  const std::string extension = pem ? "pem" : "jks";
  std::string keys = bitnami_file(mapper.host, "certs/zookeeper.keystore." + extension);
  if (pem && !keys.empty()) {
    // ZooKeeper's client reads the key and the certificate from one file.
    const std::string key = keys.substr(0, keys.size() - extension.size()) + "key";
    const std::string both = mapper.host.generated_path(kZooKeeperKeyFile);
    mapper.plan.files[both] =
        mapper.read(key, source).value_or("") + "\n" + mapper.read(keys, source).value_or("") + "\n";
    keys = both;
  }
  const auto given = mapper.take({"KAFKA_ZOOKEEPER_TLS_TRUSTSTORE_FILE"});
  const std::string trusted =
      given ? given->value : bitnami_file(mapper.host, "certs/zookeeper.truststore." + extension);
  for (const auto& [store, path] : {std::pair<std::string, std::string>("keystore", keys), {"truststore", trusted}}) {
    const std::string prefix = "zookeeper.ssl." + store + ".";
    if (!path.empty()) set_default(config, prefix + "location", path, source);
    if (!path.empty() && pem) set_default(config, prefix + "type", "PEM", source);
    if (const auto password = mapper.take({"KAFKA_ZOOKEEPER_TLS_" + upper(store) + "_PASSWORD"})) {
      config.emplace(prefix + "password", *password);
    }
  }
  if (!mapper.take_flag({"KAFKA_ZOOKEEPER_TLS_VERIFY_HOSTNAME"}).value_or(true)) {
    set_default(config, "zookeeper.ssl.endpoint.identification.algorithm", "", "KAFKA_ZOOKEEPER_TLS_VERIFY_HOSTNAME");
  }
}

// Returns the JAAS file that the broker gets unless KAFKA_OPTS names one, or "".
std::string map_zookeeper_client(Mapper& mapper, Settings& config, bool has_jaas_file) {
  const Setting protocol = mapper.take({"KAFKA_ZOOKEEPER_PROTOCOL"}).value_or(Setting{"PLAINTEXT", kDefaultSource});
  const std::string name = upper(protocol.value);
  if (name != "PLAINTEXT" && name != "SASL" && name != "SSL" && name != "SASL_SSL") {
    mapper.reject("{}={}: expected PLAINTEXT, SASL, SSL or SASL_SSL", protocol.source, protocol.value);
  }
  if (name.ends_with("SSL")) map_zookeeper_tls(mapper, config, protocol.source);
  const auto login = take_login(mapper, "KAFKA_ZOOKEEPER_USER", "KAFKA_ZOOKEEPER_PASSWORD");
  if (login && has_jaas_file) {
    mapper.reject(
        "KAFKA_ZOOKEEPER_USER cannot be combined with a JAAS file. Put the login in the file's Client section");
  } else if (login) {
    std::string path = mapper.host.generated_path(kBrokerJaasFile);
    mapper.plan.files[path] = "Client { " + jaas_module(zk::kDigestLoginModule, login, {}) + " };\n";
    return path;
  } else if (name.starts_with("SASL") && !has_jaas_file) {
    mapper.reject("{}={} requires KAFKA_ZOOKEEPER_USER and KAFKA_ZOOKEEPER_PASSWORD", protocol.source, protocol.value);
  }
  return {};
}

void map_sasl_users(Mapper& mapper, ServerPlan& broker, const Endpoints& listeners, bool has_jaas_file) {
  constexpr const char* kSource = "KAFKA_CLIENT_USERS, KAFKA_INTER_BROKER_USER";
  Settings& config = broker.config;
  const std::vector<Login> clients = take_logins(mapper, "KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS");
  std::optional<Login> own = take_login(mapper, "KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD");
  const auto shared = mapper.take({"KZ_USERS_SOURCE"}), reset = mapper.take({"KZ_RESET_USERS"});
  if (std::ranges::any_of(listeners, uses_sasl)) {
    broker.launch[kUsersSource] = shared.value_or(Setting{kOwnUsers, kDefaultSource});
    if (reset) broker.launch[kUsersToReplace] = *reset;
  }
  for (const std::string& name : split_list(reset ? reset->value : "", ",; ")) {
    if (std::ranges::count(clients, name, &Login::first) == 0 && !(own && own->first == name))
      mapper.warn("Ignoring {} in KZ_RESET_USERS, because no variable declares that user", name);
  }
  if (clients.empty() && !own) return;
  const char* given = clients.empty() ? "KAFKA_INTER_BROKER_USER" : "KAFKA_CLIENT_USERS";
  if (std::ranges::none_of(listeners, uses_sasl)) {
    return reject_unused_users(mapper, fmt::format("{} is set, but no listener uses SASL_PLAINTEXT or SASL_SSL", given),
                               "ALLOW_PLAINTEXT_LISTENER");
  }
  std::vector<Login> users = clients;
  if (own && std::ranges::find(users, *own) == users.end()) users.push_back(*own);
  set_default(config, "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "Bitnami's default");

  const std::string inter_broker =
      upper(value_of(config, config.contains("inter.broker.listener.name") ? "inter.broker.listener.name"
                                                                           : "security.inter.broker.protocol"));
  for (const kafka::Endpoint& listener : listeners) {
    if (!uses_sasl(listener)) continue;
    const bool logs_in =
        listener.listener == inter_broker && value_of(config, "sasl.mechanism.inter.broker.protocol") != sasl::kGssapi;
    if (logs_in && !own && !has_jaas_file) {
      own = clients[0];
      mapper.warn("KAFKA_INTER_BROKER_USER is not set, so the brokers log in to each other as {}", own->first);
    }
    const std::string own_mechanisms = listener_prefix(listener) + "sasl.enabled.mechanisms";
    const std::vector<std::string> mechanisms = comma_list(
        upper(value_of(config, config.contains(own_mechanisms) ? own_mechanisms : "sasl.enabled.mechanisms")));
    for (const std::string& mechanism : mechanisms) {
      const bool scram = mechanism.starts_with("SCRAM-");
      if (!scram && mechanism != "PLAIN") continue;
      if (logs_in) set_default(config, "sasl.mechanism.inter.broker.protocol", mechanism, kSource);
      if (scram) {
        for (const auto& [name, password] : users) broker.launch[kScramPrefix + name] = {password, kSource};
      }
      const std::string key = listener_prefix(listener) + lower(mechanism) + ".sasl.jaas.config";
      if (has_jaas_file || config.contains(key)) {
        if (!scram)
          mapper.warn("{} does not apply to PLAIN on {}, which has a JAAS configuration", given, listener.listener);
        continue;
      }
      config[key] = {jaas_module(scram ? zk::kScramLoginModule : zk::kPlainLoginModule, logs_in ? own : std::nullopt,
                                 scram ? std::vector<Login>() : users),
                     kSource};
    }
  }
}

}  // namespace

void map_broker_security(Mapper& mapper, ServerPlan& broker, const std::vector<kafka::Endpoint>& listeners) {
  map_secrets_directory(mapper, broker.config, listeners);
  map_bitnami_tls(mapper, broker.config, listeners);
  std::string jaas_file = bitnami_file(mapper.host, "kafka_jaas.conf");
  const bool has_jaas_file =
      !jaas_file.empty() || mapper.system_properties({"KAFKA_OPTS", "EXTRA_ARGS", "JAVA_TOOL_OPTIONS"})
                                .contains("java.security.auth.login.config");
  jaas_file += map_zookeeper_client(mapper, broker.config, has_jaas_file);
  if (!jaas_file.empty()) broker.launch[kJvmFlags] = {"-Djava.security.auth.login.config=" + jaas_file, jaas_file};
  map_sasl_users(mapper, broker, listeners, has_jaas_file);

  const bool unprotected =
      std::ranges::all_of(listeners, [](const auto& l) { return l.security_protocol == "PLAINTEXT"; });
  if (unprotected && mapper.is_off("ALLOW_PLAINTEXT_LISTENER"))
    mapper.reject("ALLOW_PLAINTEXT_LISTENER is off, but no listener uses TLS or SASL. Configure one, or set it to yes");
}

}  // namespace kz::cmd::container
