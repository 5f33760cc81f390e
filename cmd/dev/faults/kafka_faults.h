// Applies the fault rules to the requests of one Kafka connection.
#pragma once
#include <memory>

#include "cmd/dev/faults/host.h"
#include "cmd/dev/faults/rule_set.h"
#include "core/broker/broker.h"
#include "core/ports/net.h"

namespace kz::dev {

// The client id of the console and of `kz dev` itself. Their requests must not use up the rules of a test.
inline constexpr const char* kOwnClientId = "kz-dev";

// Wraps the session of the connection from `remote`. The references outlive the connection.
std::shared_ptr<ClientSession> with_faults(std::shared_ptr<ClientSession> session, HostPort remote, RuleSet& rules,
                                           const Host& host, const broker::Broker& broker);

}  // namespace kz::dev
