// The listener keys that Kafka 3.0 removed: host.name, port, advertised.host.name and advertised.port.
// Source: KafkaConfig.listeners and advertisedListeners @ 2.7.1.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "core/config/config_table.h"

namespace kz::config {

bool is_legacy_listener_key(std::string_view key);

// Whether host.name names one address, and a listener with this host binds all interfaces.
bool contradicts_host_name(const ConfigMap& properties, std::string_view listener_host);

// A value of listeners or advertised.listeners that the removed keys stand for.
struct LegacyListener {
  std::string key;
  std::string value;
  std::vector<std::string> sources;  // the removed keys that it was built from
};

// Returns a value for each of the two keys that `properties` lacks and for which it has a removed key. Returns none if
// it sets a protocol version of 3.0 or later, unless host.name is all that keeps the broker off the other interfaces.
// The values are not validated.
std::vector<LegacyListener> legacy_listeners(const ConfigMap& properties);
// Adds those values to `properties`.
void add_legacy_listeners(ConfigMap& properties);

}  // namespace kz::config
