// Keytabs that root can read in a container, but the servers' user cannot.
#pragma once
#include "cmd/container/mapping/mapper.h"

namespace kz::cmd::container {

// Gives the server a copy of each such keytab that its JAAS configuration names, and a JAAS configuration that names
// the copies. Records an error if Host::read() does not allow that. `role` is kKafka or kZooKeeper.
void copy_root_keytabs(Mapper& mapper, Role role, ServerPlan& server);

}  // namespace kz::cmd::container
