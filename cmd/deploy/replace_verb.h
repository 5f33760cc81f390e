// `kz deploy replace OLD NEW`: adds a host and removes another, which may be dead.
//
// The new host gets ids of its own, so that two machines never claim one id if the old one returns. Each phase is an
// `apply` or a `remove` that is recorded in cluster.toml, so repeating the command continues it.
#pragma once
#include "cmd/deploy/verb.h"

namespace kz::deploy {

Fallible<int> run_replace(const VerbCall& call);

}  // namespace kz::deploy
