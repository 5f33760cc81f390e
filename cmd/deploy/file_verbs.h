// The verbs that connect to no host.
#pragma once
#include "cmd/deploy/verb.h"

namespace kz::deploy {

Fallible<int> run_init(const VerbCall& call);
Fallible<int> run_render(const VerbCall& call);

}  // namespace kz::deploy
