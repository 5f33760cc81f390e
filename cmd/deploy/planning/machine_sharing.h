// Checks the hosts that are on one machine. Some of that shows in the spec, and the rest only in the facts.
#pragma once
#include "cmd/deploy/model/spec.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// Whether the spec reaches both hosts in the same way.
inline bool same_destination(const HostSpec& a, const HostSpec& b) { return a.ssh.destination == b.ssh.destination; }

// Reports the ports that two hosts of one machine both use. `a` and `b` may be the same object.
void check_shared_ports(const ClusterSpec& spec, const HostSpec& a, const HostSpec& b, Findings& out);
// The same for directories, including one inside another.
void check_shared_dirs(const HostSpec& a, const HostSpec& b, Findings& out);

}  // namespace kz::deploy
