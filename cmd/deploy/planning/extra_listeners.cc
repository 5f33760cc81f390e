#include "cmd/deploy/planning/extra_listeners.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "cmd/deploy/planning/topology.h"
#include "core/base/failure.h"
#include "core/config/kafka_config.h"
#include "core/kafka/znode/payloads.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr const char* kBoundListenersKey = "listeners";
constexpr const char* kAdvertisedListenersKey = "advertised.listeners";
constexpr const char* kListenerProtocolsKey = "listener.security.protocol.map";
// As in Kafka, a listener that is named after a protocol needs no entry in the map.
constexpr const char* kProtocolNamedListeners =
    "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL,";

// A name with a dot would make the keys listener.name.NAME.KEY ambiguous.
Fallible<void> check_extra_listener(const kafka::Endpoint& endpoint) {
  const std::string& name = endpoint.listener;
  if (name == "PLAINTEXT" || name == "CLIENT" || name == "INTERNAL") {
    return failure(
        fmt::format("the listener name {} belongs to kz deploy, which derives it from address and port", name));
  }
  if (name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") != std::string::npos) {
    return failure(fmt::format("the listener name {} may contain only letters, digits, '_' and '-'", name));
  }
  if (endpoint.port >= 1 && endpoint.port <= UINT16_MAX) return {};
  return failure(fmt::format("the listener {} needs a port from 1 to 65535", name));
}

Fallible<std::vector<ExtraListener>> parse_extra_listeners(const HostSpec& host) {
  const auto value = [&host](const char* key) { return setting_value(host.broker->settings, key).value_or(""); };
  const std::string protocols = kProtocolNamedListeners + value(kListenerProtocolsKey);
  KZ_TRY(const auto bound, config::parse_listeners(value(kBoundListenersKey), protocols, true));
  KZ_TRY(const auto advertised, config::parse_listeners(value(kAdvertisedListenersKey), protocols, false));
  std::vector<ExtraListener> listeners;
  for (const kafka::Endpoint& endpoint : bound) {
    const auto given = std::ranges::find(advertised, endpoint.listener, &kafka::Endpoint::listener);
    ExtraListener listener{endpoint, given != advertised.end() ? *given : endpoint};
    std::string& address = listener.advertised.host;
    if (is_wildcard_address(address)) address = host.address;
    for (const kafka::Endpoint* each : {&listener.bound, &listener.advertised}) {
      KZ_RETURN_IF_ERROR(check_extra_listener(*each));
    }
    listeners.push_back(std::move(listener));
  }
  for (const char* key : {kAdvertisedListenersKey, kListenerProtocolsKey}) {
    for (const std::string& item : comma_list(value(key))) {
      const std::string name = upper(item.substr(0, item.find(':')));
      if (std::ranges::count(bound, name, &kafka::Endpoint::listener) > 0) continue;
      return failure(fmt::format("{} has {}, which is not in listeners", key, name));
    }
  }
  return listeners;
}

Fallible<void> check_own_listeners(const ClusterSpec& spec, const HostSpec& host) {
  const BrokerSpec& broker = *host.broker;
  if (spec.secure) return failure("secure = true determines the inter-broker listener", "remove the key that sets it");
  if (!broker.settings.contains(kBoundListenersKey)) {
    return failure("cluster.toml selects the inter-broker listener, so kz deploy derives no listeners",
                   "set kafka.listeners in the host's table, and kafka.advertised.listeners if they differ");
  }
  KZ_TRY(const kafka::Endpoint endpoint, inter_broker_endpoint(broker.settings));
  if (endpoint.port == broker.port) return {};
  return failure(fmt::format("port is {}, but the inter-broker listener has the port {}", broker.port, endpoint.port),
                 "use the same port in both");
}

}  // namespace

Fallible<kafka::Endpoint> inter_broker_endpoint(const Settings& settings) {
  // The other keys may have variables, which only the host can resolve.
  config::ConfigMap selected;
  for (const char* key :
       {kBoundListenersKey, kAdvertisedListenersKey, kListenerProtocolsKey, "control.plane.listener.name",
        "inter.broker.listener.name", "security.inter.broker.protocol"}) {
    if (settings.contains(key)) selected.emplace(key, settings.at(key));
  }
  const auto parsed = config::KafkaConfig::from(selected);
  if (!parsed) return failure(parsed.error().to_string());
  return *std::ranges::find(parsed->advertised, parsed->inter_broker_listener, &kafka::Endpoint::listener);
}

bool has_own_listeners(const HostSpec& host) {
  return host.broker && (host.broker->settings.contains("inter.broker.listener.name") ||
                         host.broker->settings.contains("security.inter.broker.protocol"));
}

bool is_listener_list_key(std::string_view key) {
  return key == kBoundListenersKey || key == kAdvertisedListenersKey || key == kListenerProtocolsKey;
}

std::vector<ExtraListener> extra_listeners(const HostSpec& host) {
  if (!host.broker || has_own_listeners(host)) return {};
  return parse_extra_listeners(host).value_or(std::vector<ExtraListener>());
}

void append_extra_listeners(const HostSpec& host, Settings& settings) {
  if (has_own_listeners(host)) {
    settings.erase(kAdvertisedListenersKey);
    for (const auto& [key, value] : host.broker->settings) {
      if (is_listener_list_key(key)) settings[key] = value;
    }
  }
  for (const ExtraListener& listener : extra_listeners(host)) {
    settings[kBoundListenersKey] += "," + zkdata::endpoint_url(listener.bound);
    settings[kAdvertisedListenersKey] += "," + zkdata::endpoint_url(listener.advertised);
    settings.try_emplace(kListenerProtocolsKey, "PLAINTEXT:PLAINTEXT");
    settings[kListenerProtocolsKey] += "," + listener.bound.listener + ":" + listener.bound.security_protocol;
  }
}

void check_extra_listeners(const ClusterSpec& spec, Findings& out) {
  for (const HostSpec* host : hosts_with(spec, Role::kBroker)) {
    if (has_own_listeners(*host)) {
      if (const auto valid = check_own_listeners(spec, *host); !valid)
        add_once(out, error_finding(Level::kProblem, "own_listeners_invalid", host->name, valid.error()));
      continue;
    }
    if (std::ranges::none_of(host->broker->settings,
                             [](const auto& entry) { return is_listener_list_key(entry.first); }))
      continue;
    const auto listeners = parse_extra_listeners(*host);
    if (!listeners) {
      add_once(out, Finding::problem("extra_listeners_invalid", host->name, {{"error", listeners.error().text()}}));
    } else if (spec.secure) {
      for (const ExtraListener& listener : *listeners) {
        if (listener.bound.security_protocol == "SASL_SSL") continue;
        add_once(out, Finding::problem(
                          "listener_insecure", host->name,
                          {{"listener", listener.bound.listener}, {"protocol", listener.bound.security_protocol}}));
      }
    }
  }
}

}  // namespace kz::deploy
