// The verbs `backup` and `restore`. Their argument is the directory of the backup.
#pragma once
#include "cmd/deploy/verb.h"

namespace kz::deploy {

Fallible<int> run_backup(const VerbCall& call);
Fallible<int> run_restore(const VerbCall& call);

}  // namespace kz::deploy
