// The verbs that take no lock: they change nothing, or only run the operator's own command.
#pragma once
#include "cmd/deploy/verb.h"

namespace kz::deploy {

Fallible<int> run_check(const VerbCall& call);
Fallible<int> run_plan_verb(const VerbCall& call);
Fallible<int> run_status(const VerbCall& call);
Fallible<int> run_logs(const VerbCall& call);
Fallible<int> run_exec(const VerbCall& call);

}  // namespace kz::deploy
