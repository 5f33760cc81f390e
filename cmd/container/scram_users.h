// Applies the SCRAM users of a broker's variables; see core/broker/security/declared_users.h for the rules. Each
// function runs in its own process and returns its exit status.
#pragma once
#include "cmd/container/mapping/plan.h"

namespace kz::cmd::container {

// Whether the broker has a SASL listener. Even without users it needs the step, which removes those that it had.
bool follows_users(const ServerPlan& broker);
// Runs before the broker starts. Waits for ZooKeeper if necessary.
int apply_users(const ServerPlan& broker);

// Whether confirm_users() has anything to do.
bool needs_confirmation(const ServerPlan& broker);
// Waits until the broker has registered, and applies the users again. Until then, the broker may have had no id, and
// other brokers could not tell that it still needs its users.
int confirm_users(const ServerPlan& broker);

}  // namespace kz::cmd::container
