// The verbs that lock the hosts and change their servers.
#pragma once
#include "cmd/deploy/operations/remove_host.h"
#include "cmd/deploy/verb.h"

namespace kz::deploy {

Fallible<int> run_apply(const VerbCall& call);
Fallible<int> run_rollback(const VerbCall& call);
Fallible<int> run_start(const VerbCall& call);
Fallible<int> run_stop(const VerbCall& call);
Fallible<int> run_restart(const VerbCall& call);
// For the host in the first argument.
Fallible<RemoveOptions> removal_options(const VerbCall& call);
Fallible<int> run_remove(const VerbCall& call);
Fallible<int> run_destroy(const VerbCall& call);

}  // namespace kz::deploy
