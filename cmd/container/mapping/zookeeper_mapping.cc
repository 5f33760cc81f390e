#include "cmd/container/mapping/zookeeper_mapping.h"

#include <algorithm>
#include <array>

#include "cmd/container/mapping/data_directories.h"
#include "core/text/host_port.h"
#include "core/text/properties.h"
#include "core/text/text.h"
#include "core/zk/config/config_table.h"
#include "core/zk/config/jaas.h"
#include "core/zk/monitoring/open_words.h"

namespace kz::cmd::container {
namespace {

constexpr const char* kServerJaasFile = "kz-zookeeper.jaas";
constexpr const char* kJaasKey = "java.security.auth.login.config";

// The names that differ from their key by more than case and separators.
constexpr std::pair<const char*, const char*> kZooKeeperAliases[] = {
    {"ZOOKEEPER_SSL_OCPS", "ssl.ocsp"},
    {"ZOOKEEPER_SSL_QUORUM_OCPS", "ssl.quorum.ocsp"},
    {"ZOO_PORT", "clientPort"},
    {"ZOO_PORT_NUMBER", "clientPort"},
    {"ZOO_AUTOPURGE_INTERVAL", "autopurge.purgeInterval"},
    {"ZOO_AUTOPURGE_RETAIN_COUNT", "autopurge.snapRetainCount"},
    {"ZOO_ADMIN_SERVER_PORT_NUMBER", "admin.serverPort"},
    {"ZOO_PROMETHEUS_METRICS_PORT_NUMBER", "metricsProvider.httpPort"}};

std::string without_separators(std::string_view name) {
  std::string out = lower(name);
  std::erase_if(out, [](char c) { return c == '.' || c == '_' || c == '-'; });
  return out;
}

bool is_boolean_key(const std::string& key) {
  const zk::ConfigKey* known = zk::find_config_key(key);
  return known != nullptr && known->syntax.kind == zk::ValueKind::kBool;
}

// Bitnami writes yes and no where ZooKeeper expects true and false.
void take_key(Mapper& mapper, Settings& config, const std::string& name, const std::string& key) {
  if (is_boolean_key(key)) {
    if (const auto on = mapper.take_flag({name})) mapper.assign(config, key, {*on ? "true" : "false", name});
  } else if (const auto setting = mapper.take({name})) {
    mapper.assign(config, key, *setting);
  }
}

void take_prefixed_keys(Mapper& mapper, Settings& config, std::string_view prefix) {
  static const std::map<std::string, std::string> kKeys = [] {
    std::map<std::string, std::string> keys;
    for (const std::string& key : zk::config_key_names()) keys.emplace(without_separators(key), key);
    return keys;
  }();
  constexpr std::string_view kProvider = "authprovider";
  for (std::string name : mapper.unread()) {
    if (!name.starts_with(prefix)) continue;
    const auto plain = [&] { return without_separators(std::string_view(name).substr(prefix.size())); };
    if (!kKeys.contains(plain()) && std::string_view(name).substr(prefix.size()).ends_with("_FILE")) {
      name.erase(name.rfind('_'));
    }
    if (const auto key = kKeys.find(plain()); key != kKeys.end()) {
      take_key(mapper, config, name, key->second);
    } else if (plain().starts_with(kProvider)) {
      take_key(mapper, config, name, "authProvider." + plain().substr(kProvider.size()));
    }
  }
}

// Takes a list of KEY=VALUE, separated by white space.
void assign_words(Mapper& mapper, Settings& config, const Setting& list) {
  for (const std::string& word : split_list(list.value, " \t\n")) {
    const size_t equals = word.find('=');
    if (equals == std::string::npos || equals == 0) {
      mapper.reject("{}: expected KEY=VALUE entries, separated by spaces", list.source);
    } else {
      mapper.assign(config, word.substr(0, equals), {word.substr(equals + 1), list.source});
    }
  }
}

// The official image has "server.1=a:2888:3888;2181 server.2=...". Confluent and Bitnami have "a:2888:3888;b:...",
// where the id is the position or, for Bitnami, follows "::".
void map_members(Mapper& mapper, Settings& config, const Setting& servers) {
  if (servers.value.contains('=')) return assign_words(mapper, config, servers);
  std::string key;
  int position = 0;
  for (std::string& entry : split_list(servers.value, ",; \t\n")) {
    if (parse_count(entry) && !key.empty()) {  // the client port of the previous entry
      config[key].value += ";" + entry;
      continue;
    }
    key = fmt::format("server.{}", ++position);
    if (const size_t mark = entry.find("::", entry.rfind(']') + 1); mark != std::string::npos) {
      key = "server." + entry.substr(mark + 2);
      entry.erase(mark);
    }
    config[key] = {entry, servers.source};
  }
}

void map_ensemble(Mapper& mapper, Settings& config, const std::string& id) {
  if (const auto count = mapper.take({"SERVER_COUNT"})) {
    constexpr int32_t kServersMax = 255;
    const int32_t servers = parse_count(count->value).value_or(0);
    if (servers < 1 || servers > kServersMax)
      mapper.reject("SERVER_COUNT={}: expected 1 to {}", count->value, kServersMax);
    for (int32_t i = 1; servers > 1 && i <= std::min(servers, kServersMax); ++i) {
      const std::string host = std::to_string(i) == id ? "0.0.0.0" : fmt::format("zookeeper-{}", i);
      config[fmt::format("server.{}", i)] = {host + ":2888:3888", count->source};
    }
  }
  if (const auto servers = mapper.take({"ZOO_SERVERS", "ZOOKEEPER_SERVERS"})) map_members(mapper, config, *servers);
  for (const std::string kind : {"group", "weight"}) {
    const auto list = mapper.take({"ZOOKEEPER_" + upper(kind) + "S"});
    int position = 0;
    for (const std::string& item : split_list(list ? list->value : "", ";")) {
      config[fmt::format("{}.{}", kind, ++position)] = {item, list->source};
    }
  }
}

// The variables of a disabled feature stay unread, and are then reported.
void map_bitnami_stores(Mapper& mapper, Settings& config, const std::string& side, const std::string& prefix) {
  for (const std::string store : {"keyStore", "trustStore"}) {
    const std::string name = "ZOO_TLS_" + side + "_" + upper(store);
    take_key(mapper, config, name + "_FILE", prefix + store + ".location");
    take_key(mapper, config, name + "_PASSWORD", prefix + store + ".password");
  }
  take_key(mapper, config, side == "CLIENT" ? "ZOO_TLS_CLIENT_AUTH" : "ZOO_TLS_QUORUM_CLIENT_AUTH",
           prefix + "clientAuth");
}

void map_bitnami_features(Mapper& mapper, Settings& config) {
  take_key(mapper, config, "ZOO_LISTEN_ALLIPS_ENABLED", "quorumListenOnAllIPs");
  take_key(mapper, config, "ZOO_ENABLE_ADMIN_SERVER", "admin.enableServer");
  take_key(mapper, config, "ZOO_ADMINSERVER_ENABLED", "admin.enableServer");
  if (mapper.take_flag({"ZOO_ENABLE_PROMETHEUS_METRICS"}).value_or(false)) {
    set_default(config, "metricsProvider.className",
                "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider", "ZOO_ENABLE_PROMETHEUS_METRICS");
  }
  if (mapper.take_flag({"ZOO_TLS_CLIENT_ENABLE"}).value_or(false)) {
    take_key(mapper, config, "ZOO_TLS_PORT_NUMBER", "secureClientPort");
    set_default(config, "secureClientPort", "3181", "ZOO_TLS_CLIENT_ENABLE");
    set_default(config, "clientPort", "2181", "Bitnami's default");
    map_bitnami_stores(mapper, config, "CLIENT", "ssl.");
  }
  if (mapper.take_flag({"ZOO_TLS_QUORUM_ENABLE"}).value_or(false)) {
    config["sslQuorum"] = {"true", "ZOO_TLS_QUORUM_ENABLE"};
    map_bitnami_stores(mapper, config, "QUORUM", "ssl.quorum.");
  }
}

void map_bitnami_users(Mapper& mapper, Settings& config, bool has_jaas_file) {
  std::string jaas;
  const auto add_section = [&](const char* name, const std::optional<Login>& own, const std::vector<Login>& users) {
    jaas += fmt::format("{} {{ {} }};\n", name, jaas_module(zk::kDigestLoginModule, own, users));
  };
  const bool authenticates = mapper.take_flag({"ZOO_ENABLE_AUTH"}).value_or(false);
  if (authenticates) {
    const std::vector<Login> users = take_logins(mapper, "ZOO_SERVER_USERS", "ZOO_SERVER_PASSWORDS");
    if (!users.empty()) add_section("Server", std::nullopt, users);
    if (users.empty() && !has_jaas_file)
      mapper.reject("ZOO_ENABLE_AUTH requires ZOO_SERVER_USERS and ZOO_SERVER_PASSWORDS");
    set_default(config, "authProvider.1", "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                "ZOO_ENABLE_AUTH");
    if (!config.contains("sessionRequireClientSASLAuth") && !config.contains("enforce.auth.enabled")) {
      // Bitnami's image keeps these clients out with an ACL on the root, which kz does not set.
      config["sessionRequireClientSASLAuth"] = {"true", "ZOO_ENABLE_AUTH"};
      mapper.plan.notes.emplace_back(
          "ZOO_ENABLE_AUTH rejects clients without a login. To admit them, set "
          "ZOO_SESSION_REQUIRE_CLIENT_SASL_AUTH=false");
    }
  }
  for (const auto& [users, feature] : {std::pair("ZOO_SERVER_USERS", "ZOO_ENABLE_AUTH"),
                                       std::pair("ZOO_QUORUM_SERVER_USERS", "ZOO_ENABLE_QUORUM_AUTH")}) {
    if (!mapper.peek(feature).empty() || !mapper.peek(feature + std::string("_FILE")).empty()) continue;
    if (mapper.take({users}))
      reject_unused_users(mapper, fmt::format("{} is set, but {} is not", users, feature), "ALLOW_ANONYMOUS_LOGIN");
  }
  if (!authenticates && mapper.is_off("ALLOW_ANONYMOUS_LOGIN"))
    mapper.reject("ALLOW_ANONYMOUS_LOGIN is off, but so is ZOO_ENABLE_AUTH. Set one of them to yes");

  if (mapper.take_flag({"ZOO_ENABLE_QUORUM_AUTH"}).value_or(false)) {
    const auto own = take_login(mapper, "ZOO_QUORUM_LEARNER_USER", "ZOO_QUORUM_LEARNER_PASSWORD");
    const std::vector<Login> users = take_logins(mapper, "ZOO_QUORUM_SERVER_USERS", "ZOO_QUORUM_SERVER_PASSWORDS");
    if (own && !users.empty()) {
      add_section("QuorumLearner", own, {});
      add_section("QuorumServer", std::nullopt, users);
    } else if (own || !users.empty() || !has_jaas_file) {
      mapper.reject(
          "ZOO_ENABLE_QUORUM_AUTH requires ZOO_QUORUM_LEARNER_USER, ZOO_QUORUM_SERVER_USERS and their passwords");
    }
    for (const std::string key : {"enableSasl", "learnerRequireSasl", "serverRequireSasl"}) {
      set_default(config, "quorum.auth." + key, "true", "ZOO_ENABLE_QUORUM_AUTH");
    }
  }
  if (jaas.empty()) return;
  if (has_jaas_file)
    return mapper.reject("Users from ZOO_* variables cannot be combined with a JAAS file. Remove one of them");
  const std::string path = mapper.host.generated_path(kServerJaasFile);
  mapper.plan.files[path] = jaas;
  config[kJaasKey] = {path, "the users in ZOO_* variables"};
}

// Returns the keys that variables set. The later steps have precedence.
Settings take_zookeeper_keys(Mapper& mapper, const std::string& id, bool has_jaas_file) {
  Settings config;
  take_prefixed_keys(mapper, config, "ZOOKEEPER_");
  for (const auto& [name, key] : kZooKeeperAliases) take_key(mapper, config, name, key);
  take_prefixed_keys(mapper, config, "ZOO_");
  map_bitnami_features(mapper, config);
  map_ensemble(mapper, config, id);
  take_prefixed_keys(mapper, config, "ZOO_CFG_");
  if (const auto extra = mapper.take({"ZOO_CFG_EXTRA"})) assign_words(mapper, config, *extra);
  map_bitnami_users(mapper, config, has_jaas_file || config.contains(kJaasKey));
  return config;
}

bool is_member_key(const std::string& key) {
  return key.starts_with("server.") || key.starts_with("group.") || key.starts_with("weight.");
}

// After a reconfiguration, the server has rewritten its file. A restarted container must not return to the old members.
void keep_reconfigured_members(const Host& host, Settings& config) {
  if (lower(value_of(config, "reconfigEnabled")) != "true") return;
  auto previous = to_map(
      parse_properties(host.read(host.generated_path(kZooKeeperFile)).value_or("")).value_or(std::vector<Property>()));
  if (!previous.contains("dynamicConfigFile")) return;
  std::erase_if(config, [](const auto& entry) { return is_member_key(entry.first); });
  set_default(config, "dynamicConfigFile", previous["dynamicConfigFile"], "the last reconfiguration");
}

// Confluent's variable overwrites the myid file. The others apply only if there is none. Returns the id in effect.
std::string choose_myid(Mapper& mapper, ServerPlan& server, const std::optional<Setting>& given) {
  const std::string path = value_of(server.config, "dataDir") + "/myid";
  const auto content = mapper.host.read(path);
  const std::string stored(trim(content.value_or("")));
  const bool overwrites = given && given->source == "ZOOKEEPER_SERVER_ID";
  const bool is_usable = content && stored.find_first_not_of("0123456789") == std::string::npos;
  if (!is_usable && !overwrites && mapper.host.exists(path)) {
    mapper.reject("Cannot use {}: {}. Correct the file, or overwrite it with ZOOKEEPER_SERVER_ID", path,
                  content ? "it does not hold a number" : content.error().text());
    return "1";
  }
  if (given && !parse_count(given->value)) mapper.reject("{}={}: expected a number", given->source, given->value);
  if (given && (stored.empty() || overwrites)) return (server.launch[kMyId] = *given).value;
  if (given && given->value != stored)
    mapper.warn("Ignoring {}={}, because {} has {}", given->source, given->value, path, stored);
  if (!stored.empty()) return stored;
  if (server.config.contains("server.2"))
    mapper.warn("Neither ZOO_MY_ID nor ZOOKEEPER_SERVER_ID is set; using the id 1");
  set_default(server.launch, kMyId, "1");
  return "1";
}

// The part of this server's line after the semicolon: "", "2181" or "0.0.0.0:2181".
std::string own_client_part(const Settings& config, const std::string& id) {
  const std::string line = value_of(config, "server." + id);
  return line.contains(';') ? line.substr(line.find(';') + 1) : "";
}

void choose_health_address(ServerPlan& server, const std::string& id) {
  const Settings& config = server.config;
  std::string address = own_client_part(config, id);
  if (address.empty()) {
    const bool tls_only = !config.contains("clientPort") && config.contains("secureClientPort");
    const std::string key = tls_only ? "secureClientPort" : "clientPort";
    if (tls_only) set_default(server.launch, kClientUsesTls, "true", "there is no clientPort");
    address = value_of(config, key + "Address") + ":" + (config.contains(key) ? value_of(config, key) : "2181");
  }
  if (!address.contains(':') || address.starts_with(':') || address.starts_with("0.0.0.0:")) {
    address = "127.0.0.1:" + std::string(split_host_port(address).port.value_or(address));
  }
  set_default(server.launch, kClientAddress, address, "derived from the client port");
}

// Whether a shell script may do more than tune the JVM and set the places of Java and the logs. Every word that is not
// known to be harmless counts as more.
bool sets_more_than_jvm_options(std::string_view script) {
  constexpr const char* kHarmless = "export -X* -server -Dfile.encoding=* ZK_*_HEAP=* JAVA_HOME=* ZOO_LOG*=*";
  constexpr const char* kEarlierFlags = "$JVMFLAGS ${JVMFLAGS} $SERVER_JVMFLAGS ${SERVER_JVMFLAGS}";
  for (std::string line : split_list(script, "\n")) {
    if (line.starts_with('#')) continue;
    std::erase_if(line, [](char c) { return c == '"' || c == '\'' || c == '\\'; });
    for (std::string word : split_list(line, " \t;")) {
      for (const std::string_view assignment : {"JVMFLAGS=", "SERVER_JVMFLAGS=", "CLIENT_JVMFLAGS="}) {
        if (word.starts_with(assignment)) word.erase(0, assignment.size());
      }
      if (word.empty() || matches_any(word, kEarlierFlags)) continue;
      // An expansion, a second command or a file of options can add any option.
      if (!matches_any(word, kHarmless) || matches_any(word, "*[$`&|<>(]* *VMOptionsFile*")) return true;
    }
  }
  return false;
}

// `loaded` is the mounted zoo.cfg that applies, or "".
void reject_ignored_zookeeper_files(Mapper& mapper, const std::string& loaded) {
  for (const char* path :
       {"/etc/confluent/docker/zookeeper.properties.template", "/opt/bitnami/scripts/zookeeper-env.sh"}) {
    reject_ignored_file(mapper, path, "Move your settings to ZOO_* variables, and remove the file");
  }
  if (const std::string name = mapper.peek("ZOOCFG"); !name.empty() && name != "zoo.cfg") {
    mapper.reject("ZOOCFG={}: kz does not apply this file. Mount it as /conf/zoo.cfg, and remove the variable", name);
  }

  std::set<std::string> directories{"/conf", "/bitnami/zookeeper/conf", "/opt/bitnami/zookeeper/conf",
                                    "/opt/zookeeper-3.4.13/conf", "/zookeeper/conf"};
  if (std::string chosen = mapper.peek("ZOOCFGDIR"); !chosen.empty()) {
    if (chosen.ends_with('/')) chosen.pop_back();
    if (chosen + "/zoo.cfg" != loaded)
      reject_ignored_file(mapper, chosen + "/zoo.cfg", "Mount it as /conf/zoo.cfg instead");
    directories.insert(chosen);
  }
  // zkServer.sh sources these. Source: bin/zkEnv.sh @ 3.8.0.
  for (const std::string& directory : directories) {
    for (const std::string& path : {directory + "/zookeeper-env.sh", directory + "/java.env"}) {
      if (!mapper.host.exists(path)) continue;
      if (const auto script = mapper.host.read(path); script && !sets_more_than_jvm_options(*script)) {
        mapper.dismiss(path, "kz has no JVM");
      } else {
        reject_ignored_file(mapper, path, "Put its -D options in the variable SERVER_JVMFLAGS, and remove the file");
      }
    }
  }
}

}  // namespace

ServerPlan map_zookeeper(Mapper& mapper, bool beside_console) {
  ServerPlan server;
  Settings& config = server.config;
  const auto flags =
      mapper.system_properties({"JAVA_TOOL_OPTIONS", "SERVER_JVMFLAGS", "JVMFLAGS", "KAFKA_OPTS", "EXTRA_ARGS"});
  for (const char* name : {"SERVER_JVMFLAGS", "JVMFLAGS"}) {
    const auto given = mapper.take({name});
    if (!given) continue;
    Setting& all = server.launch[kJvmFlags];
    all = {all.value + given->value + " ", all.source.empty() ? name : all.source + ", " + name};
  }
  const auto given_id = mapper.take({"ZOO_MY_ID", "ZOO_SERVER_ID", "ZOOKEEPER_SERVER_ID", "SERVER_ID"});
  Settings variables = take_zookeeper_keys(mapper, given_id ? given_id->value : "1", flags.contains(kJaasKey));
  const std::string file =
      mapper.load_first({"/conf/zoo.cfg", "/bitnami/zookeeper/conf/zoo.cfg", "/opt/bitnami/zookeeper/conf/zoo.cfg",
                         "/opt/zookeeper-3.4.13/conf/zoo.cfg", "/zookeeper/conf/zoo.cfg"},
                        config);
  reject_ignored_zookeeper_files(mapper, file);
  if (!file.empty()) {
    std::set<std::string> sources;
    for (const auto& [key, setting] : variables) {
      if (mapper.check_replaceable(file, config, key, setting) && sources.insert(setting.source).second) {
        mapper.dismiss(setting.source, file + " replaces the variables");
      }
    }
    if (!config.contains("dataDir")) mapper.reject("{}: dataDir is not set", file);
    set_default(server.launch, kMountedFile, file, "the file exists");
    choose_health_address(server, choose_myid(mapper, server, given_id));
    return server;
  }

  // wurstmeister's image reads no variables. It has ZooKeeper 3.4, which allows all commands and has no admin server.
  const bool no_variables = variables.empty();
  config = std::move(variables);
  // Confluent's image ignores ZOOKEEPER_DATA_DIR, so the data may be elsewhere.
  const bool binding = std::ranges::any_of(std::array{"dataDir", "dataLogDir"}, [&](const char* key) {
    return config.contains(key) && config.at(key).source.starts_with("ZOO_");
  });
  choose_zookeeper_directories(mapper, config, binding);
  const std::string id = choose_myid(mapper, server, given_id);
  // The file overrides -D options, so a default must not replace one.
  const auto unless_flag = [&](const std::string& key, std::string_view value) {
    if (!flags.contains("zookeeper." + key)) set_default(config, key, std::string(value));
  };
  unless_flag("tickTime", "2000");
  unless_flag("initLimit", "10");
  unless_flag("syncLimit", "5");
  unless_flag("4lw.commands.whitelist", no_variables ? zk::kOpenFourLetterWords : "srvr,ruok,mntr,isro");
  if (no_variables) unless_flag("autopurge.purgeInterval", "1");
  if (no_variables || beside_console) unless_flag("admin.enableServer", "false");
  if (lower(value_of(config, "standaloneEnabled")) == "false" &&
      std::ranges::none_of(config, [](const auto& entry) { return is_member_key(entry.first); })) {
    set_default(config, "server." + id, "localhost:2888:3888");
  }
  if (!config.contains("secureClientPort") && own_client_part(config, id).empty())
    set_default(config, "clientPort", "2181");
  choose_health_address(server, id);
  keep_reconfigured_members(mapper.host, config);
  return server;
}

}  // namespace kz::cmd::container
