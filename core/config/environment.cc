#include "core/config/environment.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/config/kafka_config.h"
#include "core/config/legacy_listeners.h"
#include "core/text/copy_mistakes.h"
#include "core/text/text.h"

namespace kz::config {
namespace {

constexpr std::string_view kVariablePrefix = "KAFKA_", kExplicitPrefix = "KAFKA_CFG_";

struct EnvironmentVariable {
  std::string_view name, value;
};

std::vector<EnvironmentVariable> kafka_variables(std::span<const std::string> environment) {
  std::vector<EnvironmentVariable> out;
  for (const std::string_view entry : environment) {
    const size_t equals = entry.find('=');
    if (!entry.starts_with(kVariablePrefix) || equals == std::string_view::npos) continue;
    out.push_back({entry.substr(0, equals), entry.substr(equals + 1)});
  }
  return out;
}

std::string dotted_name(std::string_view variable) {
  variable.remove_prefix((variable.starts_with(kExplicitPrefix) ? kExplicitPrefix : kVariablePrefix).size());
  std::string out;
  while (!variable.empty()) {
    const size_t underscores = std::min({variable.find_first_not_of('_'), variable.size(), size_t{3}});
    out += underscores == 0 ? variable.front() : "._-"[underscores - 1];
    variable.remove_prefix(std::max<size_t>(underscores, 1));
  }
  return lower(out);
}

// Whether the name has the form listener.name.LISTENER.[MECHANISM.]KEY. An unescaped underscore in the listener or
// mechanism name turns into an extra dot and fails this check.
bool is_listener_key(std::string_view name) {
  const std::string_view base = listener_config_base(name);
  if (!find_broker_key(base)) return false;
  name.remove_prefix(name.find('.', std::string_view("listener.name.").size()) + 1);
  const std::string_view mechanism = name.substr(0, name.size() - base.size());
  constexpr std::string_view kMechanisms[] = {"",       "plain.", "scram-sha-256.", "scram-sha-512.", "oauthbearer.",
                                              "gssapi."};
  return std::ranges::find(kMechanisms, mechanism) != std::end(kMechanisms);
}

bool is_script_variable(std::string_view name) {
  return name.ends_with("_OPTS") || name == "KAFKA_HOME" || name == "KAFKA_VERSION" || name == "KAFKA_DEBUG";
}

// Returns the remedy if the ignored variable is a security setting of a container image, or else an empty string.
std::string_view remedy_for(const EnvironmentVariable& variable, const ConfigMap& config) {
  const std::string name = dotted_name(variable.name);
  // Confluent's examples repeat a listener's stores and passwords under these names, which its image ignores too.
  const bool is_repeated =
      name.ends_with(".credentials") ||
      (name.ends_with(".filename") && config.contains(name.substr(0, name.rfind('.')) + ".location"));
  if (name.starts_with("listener.name.") && (name.contains(".ssl.") || name.contains(".sasl.")) && !is_repeated) {
    return "write an underscore in a listener's name as __ and a dash in a mechanism's name as ___";
  }
  if (name == "ssl.truststore.filename" && !config.contains("ssl.truststore.location")) {
    return "set KAFKA_SSL_TRUSTSTORE_LOCATION to the file's path";
  }
  if (name == "tls.client.auth" && variable.value != "none" && !config.contains("ssl.client.auth")) {
    return "set KAFKA_SSL_CLIENT_AUTH";
  }
  if (name == "zookeeper.protocol" && !equals_ignore_case(variable.value, "PLAINTEXT")) {
    return "remove it, and use KAFKA_ZOOKEEPER_SSL_* for TLS and a JAAS file for SASL";
  }
  return {};
}

// Scripts and Kubernetes set KAFKA_PORT and KAFKA_HOST_NAME for a broker's clients. Only the entrypoint of the
// container images takes them for settings.
std::string applied_key_of_variable(std::string_view variable) {
  std::string key = key_of_variable(variable);
  return is_legacy_listener_key(key) ? "" : key;
}

// Returns the keys that configure the same setting, in order of precedence.
std::vector<std::string> names_of_setting(const std::string& key) {
  const std::vector<std::string> groups[] = {{"log.retention.ms", "log.retention.minutes", "log.retention.hours"},
                                             {"log.roll.ms", "log.roll.hours"},
                                             {"log.roll.jitter.ms", "log.roll.jitter.hours"},
                                             {"log.dirs", "log.dir"},
                                             {"broker.id", "node.id"}};
  for (const std::vector<std::string>& group : groups) {
    if (std::ranges::count(group, key) > 0) return group;
  }
  if (const std::string_view base = listener_config_base(key); !base.empty()) return {key, std::string(base)};
  return {key};
}

// Returns a text that is equal for all spellings and units of a value.
std::string comparable_value(const std::string& key, const std::string& text) {
  const ConfigKey* known = find_broker_or_listener_key(key);
  if (known == nullptr) return std::string(trim(text));
  const auto value = parse_config(*known, text);
  if (!value) return std::string(trim(text));
  const int64_t* number = std::get_if<int64_t>(&*value);
  if (number == nullptr) return known->sensitive() ? std::string(trim(text)) : config_to_string(*value);
  if (*number < 0 && key.starts_with("log.retention.")) return "-1";
  // The keys in hours and minutes have 32 bits.
  return std::to_string(*number * (key.ends_with(".hours") ? 3'600'000 : key.ends_with(".minutes") ? 60'000 : 1));
}

bool deletes_records(std::string_view key) {
  constexpr std::string_view kKeys[] = {"log.retention.hours", "log.retention.bytes", "log.cleanup.policy",
                                        "offsets.retention.minutes"};
  return std::ranges::count(kKeys, key) > 0;
}

}  // namespace

std::string key_of_variable(std::string_view variable) {
  if (!variable.starts_with(kVariablePrefix) || variable == "KAFKA_LOG_DIR") return {};
  std::string name = dotted_name(variable);
  if (name == "zookeeper.client.cnxn.socket") return "zookeeper.clientCnxnSocket";  // Confluent's spelling
  for (const ConfigKey& key : broker_config_keys()) {
    if (lower(key.name) == name) return std::string(key.name);
  }
  for (const RemovedConfigKey& key : removed_config_keys()) {
    if (lower(key.name) == name) return std::string(key.name);
  }
  // Bitnami's images restore the underscore in these two listener names.
  for (const std::string_view prefix : {"listener.name.sasl.ssl.", "listener.name.sasl.plaintext."}) {
    if (name.starts_with(prefix) && !is_listener_key(name)) name[std::string_view("listener.name.sasl").size()] = '_';
  }
  // Plug-ins read keys that the broker's table does not have.
  const bool of_plugin = name == kSuperUsersKey || name == kAllowWithoutAclsKey || name.starts_with("authorizer.") ||
                         name.starts_with("config.providers");
  return of_plugin || is_listener_key(name) || !idle_key_reason(name).empty() ? name : "";
}

ConfigMap config_from_environment(std::span<const std::string> environment) {
  ConfigMap out;
  for (const auto& [name, value] : kafka_variables(environment)) {
    const std::string key = applied_key_of_variable(name);
    if (!key.empty() && (name.starts_with(kExplicitPrefix) || !out.contains(key))) out[key] = value;
  }
  return out;
}

Fallible<std::vector<std::string>> ignored_variables(std::span<const std::string> environment) {
  const ConfigMap config = config_from_environment(environment);
  std::vector<std::string> out;
  for (const EnvironmentVariable& variable : kafka_variables(environment)) {
    if (is_script_variable(variable.name) || !applied_key_of_variable(variable.name).empty()) continue;
    if (const std::string_view remedy = remedy_for(variable, config); !remedy.empty() && !variable.value.empty()) {
      return failure(fmt::format("environment: {} is a security setting, but {} is not a configuration key; {}",
                                 variable.name, dotted_name(variable.name), remedy));
    }
    out.emplace_back(variable.name);
  }
  std::ranges::sort(out);
  return out;
}

std::vector<std::string> contradicting_variables(std::span<const std::string> environment,
                                                 const ServerProperties& written, const ConfigMap& resolved) {
  const ConfigMap applied = config_from_environment(environment);
  std::vector<std::string> out;
  for (const auto& [variable, value] : kafka_variables(environment)) {
    const std::string key = applied_key_of_variable(variable);
    if (key.empty() || applied.at(key) != value) continue;
    if (written.origin.contains(key) && written.origin.at(key).first == "--override") continue;

    const std::vector<std::string> names = names_of_setting(key);
    const auto set =
        std::ranges::find_if(names, [&](const std::string& name) { return written.values.contains(name); });
    const bool is_set = set != names.end();
    const std::string& other = is_set ? *set : names.back();
    if (!is_set && !deletes_records(other)) continue;
    const std::string shown = is_set ? written.values.at(other) : find_broker_key(other)->default_value;
    const std::string own = comparable_value(key, std::string(value));
    if (own == comparable_value(other, shown)) continue;
    if (resolved.contains(other) && own == comparable_value(other, resolved.at(other))) continue;

    std::string place = "the default, which the file does not change";
    if (is_set) {
      const auto& [file, line] = written.origin.at(other);
      place = line > 0 ? fmt::format("{}:{}", file, line) : file;
    }
    const bool secret = password_key(key) || is_secret_key(key) || key.starts_with("config.providers.");
    out.push_back(secret ? fmt::format("{} contradicts {} ({}); the values are secret", variable, other, place)
                         : fmt::format("{}={} contradicts {}={} ({})", variable, value, other, shown, place));
  }
  std::ranges::sort(out);
  return out;
}

}  // namespace kz::config
