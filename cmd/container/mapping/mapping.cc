#include "cmd/container/mapping/mapping.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "cmd/cli/command_line.h"
#include "cmd/container/mapping/broker_mapping.h"
#include "cmd/container/mapping/mapper.h"
#include "cmd/container/mapping/zookeeper_mapping.h"
#include "cmd/process/log_level_list.h"
#include "core/config/environment.h"
#include "core/jmx/agent_option.h"
#include "core/text/edit_distance.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "core/zk/config/config_table.h"

namespace kz::cmd::container {
namespace {

// Variables that mean nothing to kz. The first match applies.
constexpr std::pair<const char*, const char*> kWithoutEffect[] = {
    {"KAFKA_JMX_* JMX_* JMXPORT JMXHOST JMXDISABLE ZOOKEEPER_JMX_*",
     "kz has no JMX port; KAFKA_KZ_METRICS_PORT and ZOO_ENABLE_PROMETHEUS_METRICS serve metrics, and "
     "-javaagent:jmx_prometheus_javaagent-VERSION.jar=PORT:FILE in KAFKA_OPTS replaces a JMX exporter sidecar"},
    {"KAFKA_HEAP_OPTS KAFKA_JVM_PERFORMANCE_OPTS KAFKA_GC_LOG_OPTS HEAP_OPTS JAVA_OPTS ZOO_HEAP_SIZE ZK_SERVER_HEAP "
     "KAFKA_DEBUG",
     "kz has no JVM"},
    {"LOG_DIR KAFKA_LOG_DIR ZOO_LOG_DIR", "logs go to standard output; KAFKA_LOG_DIRS sets the data directory"},
    {"*LOG4J*", "kz has no log4j; only the levels of the servers' loggers apply"},
    {"CONFLUENT_* KAFKA_CONFLUENT_* KAFKA_REST_* KAFKA_SCHEMA_REGISTRY_URL", "Confluent's components are not included"},
    {"KAFKA_CUB_* START_TIMEOUT ZOOKEEPER_SASL_ENABLED KAFKA_ZOOKEEPER_SASL_ENABLED",
     "there is no separate check before the start"},
    {"ZOOKEEPER_JAAS_LOGIN_RENEW", "Apache ZooKeeper has no such setting either"},
    {"KAFKA_SKIP_KRAFT_STORAGE_INIT", "kz formats only directories that are not formatted"},
    {"ALLOW_PLAINTEXT_LISTENER KAFKA_ALLOW_PLAINTEXT_LISTENER ALLOW_ANONYMOUS_LOGIN",
     "kz accepts clients without a login unless authentication is configured"},
    {"KAFKA_CONTROLLER_USER KAFKA_CONTROLLER_PASSWORD KAFKA_TLS_CONTROLLER_CLIENT_AUTH "
     "KAFKA_*SASL_MECHANISM_CONTROLLER_PROTOCOL",
     "the controller listener is not opened"},
    {"KAFKA_*MAX_REQUEST_SIZE KAFKA_*MAX_PARTITION_FETCH_BYTES "
     "KAFKA_SECURITY_PROTOCOL KAFKA_CFG_SECURITY_PROTOCOL KAFKA_SASL_MECHANISM KAFKA_CFG_SASL_MECHANISM "
     "KAFKA_BOOTSTRAP_SERVERS KAFKA_CLIENT_LISTENER_NAME KAFKA_CLIENT_SASL_MECHANISM* KAFKA_PRODUCER_* "
     "KAFKA_CONSUMER_* ZOO_CLIENT_USER ZOO_CLIENT_PASSWORD ZOOKEEPER_CLIENT_CNXN_SOCKET",
     "it is a setting of clients"},
    {"BITNAMI_* KAFKA_VERSION KAFKA_HOST ZOO_CONF_DIR ZOO_HC_TIMEOUT ZOOKEEPER_TRACE_FILE ZOOKEEPER_SERVER_CNXN_SOCKET",
     "it concerns only the original image"},
};

// The variables of the other images and of kz's console start like this.
constexpr const char* kReported = "KAFKA_* ZOO_* ZOOKEEPER_* KZ_UI_*";
// The servers read these themselves.
constexpr const char* kPassedOn = "KAFKA_OPTS KAFKA_HOME";

// A service named kafka gives every pod KAFKA_PORT=tcp://10.0.0.1:9092 and more.
void dismiss_service_links(Mapper& mapper) {
  for (const std::string& name : mapper.unread()) {
    if (!matches_any(name, kReported)) continue;
    if (matches_any(name, "*_SERVICE_HOST *_SERVICE_PORT *_SERVICE_PORT_* *_PORT_[0-9]*_TCP*") ||
        matches_any(name, "KAFKA_ENV_* ZOOKEEPER_ENV_* KZ_UI_ENV_*") ||
        (name.ends_with("_PORT") && mapper.peek(name).starts_with("tcp://"))) {
      mapper.dismiss(name, "Kubernetes or Docker sets it for a linked service");
    }
  }
}

std::optional<Setting> take_log_levels(Mapper& mapper) {
  std::vector<std::string> levels, sources;
  const auto add = [&](const std::string& list, const std::string& source) {
    if (const auto parsed = parse_log_levels(list); !parsed)
      return mapper.warn("Ignoring {}: {}", source, parsed.error());
    levels.push_back(list);
    sources.push_back(source);
  };
  // log4j's values name appenders after the level.
  const auto level_in = [](const Setting& setting) { return setting.value.substr(0, setting.value.find(',')); };
  if (const auto root = mapper.take({"KAFKA_LOG4J_ROOT_LOGLEVEL", "ZOOKEEPER_LOG4J_ROOT_LOGLEVEL", "ZOO_LOG_LEVEL",
                                     "ZOO_LOG4J_PROP", "LOG4J_ROOTLOGGER", "LOG_LEVEL"})) {
    add(level_in(*root), root->source);
  }
  constexpr std::string_view kLogger = "LOG4J_LOGGER_";
  for (const std::string& name : mapper.unread()) {
    const auto setting = name.starts_with(kLogger) ? mapper.take({name}) : std::nullopt;
    if (!setting) continue;
    add(fmt::format("{}={}", fmt::join(split_list(lower(name.substr(kLogger.size())), "_"), "."), level_in(*setting)),
        name);
  }
  for (const char* name : {"KAFKA_LOG4J_LOGGERS", "ZOOKEEPER_LOG4J_LOGGERS", kLogLevelVariable}) {
    if (const auto list = mapper.take({name})) add(list->value, name);
  }
  if (levels.empty()) return std::nullopt;
  return Setting{join(levels, ","), join(sources, ", ")};
}

// With the role all, the broker is a client of the ZooKeeper server in the same container.
void check_own_zookeeper_login(Mapper& mapper) {
  const Plan& plan = mapper.plan;
  if (!plan.zookeeper || lower(value_of(plan.zookeeper->config, "sessionRequireClientSASLAuth")) != "true") return;
  if (plan.broker->config.at("zookeeper.connect").source != kDefaultSource) return;
  const auto flags = mapper.system_properties({"KAFKA_OPTS", "EXTRA_ARGS", "JAVA_TOOL_OPTIONS"});
  if (plan.broker->launch.contains(kJvmFlags) || flags.contains("java.security.auth.login.config")) return;
  mapper.reject("{} requires the broker to log in. Set KAFKA_ZOOKEEPER_USER and KAFKA_ZOOKEEPER_PASSWORD",
                plan.zookeeper->config.at("sessionRequireClientSASLAuth").source);
}

// Source: the documented variables of kafka-map, UI for Apache Kafka and Kafdrop.
std::optional<ServerPlan> map_console(Mapper& mapper) {
  ServerPlan console;
  Settings& options = console.config;
  const auto take_option = [&](const char* option, Mapper::Names names) {
    if (const auto setting = mapper.take(names)) options[option] = *setting;
  };
  take_option("bootstrap-server",
              {"KAFKA_MAP_KAFKA_SERVERS", "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS", "KAFKA_BROKERCONNECT"});
  take_option("zookeeper", {"KAFKA_CLUSTERS_0_ZOOKEEPER"});
  take_option("port", {"KZ_UI_PORT", "SERVER_PORT"});
  take_option("public-url", {"KZ_UI_PUBLIC_URL"});
  take_option("command-config", {"KZ_UI_COMMAND_CONFIG"});
  if (mapper.take_flag({"KZ_UI_READ_ONLY", "KAFKA_CLUSTERS_0_READONLY"}).value_or(false)) {
    set_default(options, "read-only", "true", "KZ_UI_READ_ONLY or KAFKA_CLUSTERS_0_READONLY");
  }
  set_default(options, "host", "0.0.0.0");
  set_default(options, "port", "8080");

  const bool has_toml =
      !mapper.peek("KZ_CONFIG").empty() || mapper.host.exists(mapper.peek("HOME") + "/.config/kz/kz.toml");
  const auto user =
      mapper.take({"KZ_UI_USERNAME", "KAFKA_MAP_USERNAME", "DEFAULT_USERNAME", "SPRING_SECURITY_USER_NAME"});
  const auto password =
      mapper.take({"KZ_UI_PASSWORD", "KAFKA_MAP_PASSWORD", "DEFAULT_PASSWORD", "SPRING_SECURITY_USER_PASSWORD"});
  if (user || password || !has_toml) {
    console.launch[kConsoleUser] = user.value_or(Setting{"admin", kDefaultSource});
    console.launch[kConsolePassword] = password.value_or(Setting{"", "generated at each start"});
  }
  if (!mapper.plan.broker || options.contains("bootstrap-server")) return console;
  const std::string address = plaintext_address(mapper.plan.broker->config);
  if (!address.empty()) {
    set_default(options, "bootstrap-server", address, "derived from the listeners");
  } else if (!has_toml) {
    mapper.warn(
        "The console is not started, because no listener is PLAINTEXT. Set KAFKA_MAP_KAFKA_SERVERS and "
        "KZ_UI_COMMAND_CONFIG");
    return std::nullopt;
  }
  return console;
}

// "autopurge.purgeInterval" -> "AUTOPURGE_PURGE_INTERVAL"
std::string variable_spelling(std::string_view key) {
  std::string out;
  for (const char c : key) {
    if (c >= 'A' && c <= 'Z' && !out.empty() && out.back() >= 'a') out += '_';
    out += c == '.' ? '_' : c;
  }
  return upper(out);
}

std::string nearest_variable(const Mapper& mapper, const std::string& name) {
  // The prefix would count as similarity, so only the rest is compared.
  const std::string prefix =
      name.substr(0, name.find('_', matches_any(name, "KAFKA_CFG_* ZOO_CFG_*") ? name.find('_') + 1 : 0) + 1);
  std::vector<std::string> candidates;
  for (const std::string& known : mapper.known()) {
    if (known.starts_with(prefix) && known != name) candidates.push_back(known.substr(prefix.size()));
  }
  if (prefix.starts_with("KAFKA") && mapper.plan.broker) {
    for (const config::ConfigKey& key : config::broker_config_keys()) candidates.push_back(variable_spelling(key.name));
    candidates.insert(candidates.end(),
                      {"PROCESS_ROLES", "SUPER_USERS", "ALLOW_EVERYONE_IF_NO_ACL_FOUND", "ADVERTISED_HOST_NAME"});
  } else if (prefix.starts_with("ZOO")) {
    for (const std::string& key : zk::config_key_names()) candidates.push_back(variable_spelling(key));
  }
  const std::string near = nearest(name.substr(prefix.size()), candidates);
  return near.empty() ? "" : prefix + near;
}

// Whether a server of this container uses TLS or SASL, or the console runs, whose clusters may.
bool uses_tls_or_sasl(const Plan& plan) {
  const auto zookeeper_has = [&](const char* key) { return plan.zookeeper && plan.zookeeper->config.contains(key); };
  return plan.console || (plan.broker && has_secure_listener(plan.broker->config)) ||
         std::ranges::any_of(std::array{"secureClientPort", "sslQuorum", "client.portUnification", "portUnification"},
                             zookeeper_has);
}

// Whether ignoring the variable could admit a client that it was meant to keep out. `near` is the nearest known name.
bool is_needed_for_protection(const Mapper& mapper, const std::string& name, const std::string& near) {
  const std::string value = mapper.peek(name);
  // The suggestion for a long name may be quite another setting.
  constexpr size_t kTypoDistanceMax = 3;
  const std::string meant = edit_distance(name, near) <= kTypoDistanceMax ? near : name;
  if (meant != name && mapper.peek(meant) == value) return false;
  // Confluent's examples repeat each store of a listener under a name that its image reads only without the prefix.
  if (name.ends_with("_FILENAME") && !mapper.peek(name.substr(0, name.rfind('_')) + "_LOCATION").empty()) return false;
  const Protection protection = std::max(protection_of(name, value), protection_of(meant, value));
  return protection == Protection::kEnables || (protection == Protection::kNarrows && uses_tls_or_sasl(mapper.plan));
}

void report_unknown(Mapper& mapper, const std::string& name) {
  const std::string near = nearest_variable(mapper, name), value = lower(mapper.peek(name));
  std::string advice = near.empty() ? "" : " Did you mean " + near + "?";
  if (matches_any(name, "*_LISTENER_NAME_*_FILENAME *_LISTENER_NAME_*_CREDENTIALS")) {
    advice = " A listener's stores are set with its _LOCATION and _PASSWORD variables.";
  } else if (matches_any(name, "*_LISTENER_NAME_*_SSL_* *_LISTENER_NAME_*_SASL_*")) {
    advice = " In the name of a listener or a mechanism, write _ as __ and - as ___.";
  }
  if (name == "KAFKA_OPTS_FILE" && !value.empty()) {
    // The options may name a JAAS file or other security settings.
    mapper.reject("KAFKA_OPTS_FILE is not supported. Put the options of {} in KAFKA_OPTS", mapper.peek(name));
  } else if (is_needed_for_protection(mapper, name, near)) {
    mapper.reject("{} is a security setting, but it is unknown or its feature is not enabled. Correct or remove it.{}",
                  name, advice);
  } else if (near == "KZ_UI_READ_ONLY" && !value.empty() && value != "no" && value != "false") {
    // The console would accept changes.
    mapper.reject("{} is not a known variable.{}", name, advice);
  } else if (near.ends_with("ZOOKEEPER_CONNECT") && mapper.plan.broker &&
             mapper.plan.broker->config.contains("process.roles") &&
             mapper.plan.broker->config.at("process.roles").source == kDefaultSource) {
    // The broker would start a cluster of its own.
    mapper.reject("{} is not a known variable.{}", name, advice);
  } else if (matches_any(name, "ZOO_TLS_* ZOO_QUORUM_* ZOO_SERVER_USER* ZOO_SERVER_PASSWORD* KAFKA_ZOOKEEPER_TLS_*")) {
    mapper.warn("Ignoring {}: it is unknown, or its feature is not enabled.{}", name, advice);
  } else {
    mapper.warn("Ignoring the unknown variable {}.{}", name, advice);
  }
}

void report_unread(Mapper& mapper) {
  const Plan& plan = mapper.plan;
  for (const std::string name : {"KAFKA_OPTS", "EXTRA_ARGS", "JVMFLAGS", "SERVER_JVMFLAGS"}) {
    const auto is_jvm_option = [](const std::string& word) {
      return word.starts_with("-X") || (word.starts_with(jmx::kJavaAgent) && !jmx::parse_agent_option(word));
    };
    if (std::ranges::any_of(split_list(mapper.peek(name), " \t\n"), is_jvm_option)) {
      mapper.dismiss("the options other than -D in " + name, "kz has no JVM");
    }
  }
  const bool has_errors = !plan.errors.empty();  // a step may have stopped before it took its variables
  for (const std::string& name : mapper.unread()) {
    const auto* known =
        std::ranges::find_if(kWithoutEffect, [&](const auto& row) { return matches_any(name, row.first); });
    const bool of_console = matches_any(name, "KAFKA_MAP_* KAFKA_CLUSTERS_* KZ_UI_*");
    if (mapper.peek(name).contains(jmx::kJavaAgent) && matches_any(name, "KAFKA_*_OPTS"))
      continue;  // the server reports it
    if (matches_any(name, "KAFKA_HEAP_OPTS KAFKA_JVM_PERFORMANCE_OPTS KAFKA_GC_LOG_OPTS") &&
        mapper.peek(name).contains("-D")) {
      mapper.dismiss("the options other than -D in " + name, "kz has no JVM");
    } else if (known != std::end(kWithoutEffect) && !of_console) {
      mapper.dismiss(name, known->second);
    } else if (!matches_any(name, kReported) || matches_any(name, kPassedOn)) {
      continue;
    } else if (name.starts_with("ZOO") ? !plan.zookeeper : of_console ? !plan.console : !plan.broker) {
      mapper.dismiss(name, "it is for a server that does not run in this container");
    } else if (!has_errors || protection_of(name, mapper.peek(name)) == Protection::kNone) {
      report_unknown(mapper, name);
    }
  }
}

}  // namespace

Plan map_container(Role role, std::span<const std::string> environment, const Host& host) {
  Mapper mapper(environment, host);
  Plan& plan = mapper.plan;
  dismiss_service_links(mapper);
  const std::optional<Setting> levels = take_log_levels(mapper);
  if (role == Role::kKafka) plan.broker = map_broker(mapper, "");
  if (role == Role::kZooKeeper) plan.zookeeper = map_zookeeper(mapper, false);
  if (role == Role::kAll) {
    plan.zookeeper = map_zookeeper(mapper, true);
    const std::string address = value_of(plan.zookeeper->launch, kClientAddress);
    plan.broker = map_broker(mapper, address);
    if (!plan.broker->config.contains("zookeeper.connect")) {
      plan.notes.emplace_back("ZooKeeper is not started, because the broker has a KRaft-style configuration");
      plan.zookeeper.reset();
    }
    check_own_zookeeper_login(mapper);
  }
  if (role == Role::kUi || role == Role::kAll) plan.console = map_console(mapper);
  for (std::optional<ServerPlan>* server : {&plan.broker, &plan.zookeeper, &plan.console}) {
    if (*server && levels) (*server)->launch[kLogLevels] = *levels;
  }
  report_unread(mapper);
  return std::move(mapper).finish();
}

}  // namespace kz::cmd::container
