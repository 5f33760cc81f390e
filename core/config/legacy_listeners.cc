#include "core/config/legacy_listeners.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "core/config/kafka_config.h"
#include "core/text/text.h"

namespace kz::config {
namespace {

using KeysByPrecedence = std::initializer_list<const char*>;

std::string trimmed_value_or(const ConfigMap& properties, const char* key, std::string_view fallback) {
  const auto found = properties.find(key);
  return std::string(found == properties.end() ? fallback : trim(found->second));
}

LegacyListener plaintext_listener(const ConfigMap& properties, const char* key, KeysByPrecedence host_keys,
                                  KeysByPrecedence port_keys) {
  LegacyListener out{key, "", {}};
  const auto first_of = [&](KeysByPrecedence keys, std::string_view fallback) {
    const auto given = std::ranges::find_if(keys, [&](const char* name) { return properties.contains(name); });
    if (given == keys.end()) return std::string(fallback);
    out.sources.emplace_back(*given);
    return trimmed_value_or(properties, *given, fallback);
  };

  const std::string host = first_of(host_keys, "");
  out.value = fmt::format("PLAINTEXT://{}:{}", host, first_of(port_keys, "9092"));
  return out;
}

// The removed keys advertise only the listener PLAINTEXT. Kafka 2.7 does not start if the brokers need another one, so
// such a file comes from a later release, which ignores them.
bool brokers_need_only_plaintext(const ConfigMap& properties) {
  const std::string protocol = trimmed_value_or(properties, "security.inter.broker.protocol", "PLAINTEXT");
  return equals_ignore_case(trimmed_value_or(properties, "inter.broker.listener.name", protocol), "PLAINTEXT") &&
         !properties.contains("control.plane.listener.name");
}

bool means_all_interfaces(std::string_view host) {
  return host == "0.0.0.0" || host.find_first_not_of("[]:0") == std::string_view::npos;
}

bool limits_binding(const ConfigMap& properties) {
  return !means_all_interfaces(trimmed_value_or(properties, "host.name", ""));
}

}  // namespace

bool contradicts_host_name(const ConfigMap& properties, std::string_view listener_host) {
  return limits_binding(properties) && means_all_interfaces(listener_host);
}

bool is_legacy_listener_key(std::string_view key) {
  return key == "host.name" || key == "port" || key == "advertised.host.name" || key == "advertised.port";
}

std::vector<LegacyListener> legacy_listeners(const ConfigMap& properties) {
  const auto has = [&](const char* key) { return properties.contains(key); };
  const bool of_kafka_3 =
      parse_protocol_version(trimmed_value_or(properties, "inter.broker.protocol.version", "2.7")) >= 300;
  if (of_kafka_3 && (has("listeners") || !limits_binding(properties))) return {};

  std::vector<LegacyListener> out;
  if (!has("listeners") && (has("host.name") || has("port"))) {
    out.push_back(plaintext_listener(properties, "listeners", {"host.name"}, {"port"}));
  }
  if (!has("advertised.listeners") && (has("advertised.host.name") || has("advertised.port")) &&
      brokers_need_only_plaintext(properties)) {
    out.push_back(plaintext_listener(properties, "advertised.listeners", {"advertised.host.name", "host.name"},
                                     {"advertised.port", "port"}));
  }
  return out;
}

void add_legacy_listeners(ConfigMap& properties) {
  for (LegacyListener& listener : legacy_listeners(properties)) properties[listener.key] = std::move(listener.value);
}

}  // namespace kz::config
