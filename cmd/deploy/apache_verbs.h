// The verbs of `kz deploy` for clusters that run Apache's servers.
#pragma once
#include "cmd/deploy/verb.h"

namespace kz::deploy {

Fallible<int> run_adopt(const VerbCall& call);
Fallible<int> run_migrate(const VerbCall& call);
// `rollback --apache`
Fallible<int> run_return_to_apache(const VerbCall& call);

}  // namespace kz::deploy
