// The listeners that cluster.toml adds to those of kz deploy, for example for clients in another network. They are
// written with Kafka's own keys. Pure functions.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "cmd/deploy/model/spec.h"
#include "core/base/failure.h"
#include "core/findings/finding.h"
#include "core/kafka/endpoint.h"

namespace kz::deploy {

struct ExtraListener {
  kafka::Endpoint bound{};
  kafka::Endpoint advertised{};  // by default the bound address, or the host's if all interfaces are bound
};

// Whether the key is listeners, advertised.listeners or listener.security.protocol.map.
bool is_listener_list_key(std::string_view key);

// Whether the broker's settings select the inter-broker listener. They then have all listeners, and kz deploy adds
// none.
bool has_own_listeners(const HostSpec& host);

// The advertised listener that other brokers connect to.
Fallible<kafka::Endpoint> inter_broker_endpoint(const Settings& settings);

// Empty if the host has no broker or has its own listeners, or if check_extra_listeners() rejects the syntax of its
// keys.
std::vector<ExtraListener> extra_listeners(const HostSpec& host);

// Appends the host's extra listeners to the three keys of `settings`, which have those of kz deploy.
void append_extra_listeners(const HostSpec& host, Settings& settings);

// Reports invalid keys, and the listeners that would bypass `secure`.
void check_extra_listeners(const ClusterSpec& spec, Findings& out);

}  // namespace kz::deploy
