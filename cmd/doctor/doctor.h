// `kz doctor` diagnoses a cluster, an address, a configuration file, a log or an error message, and suggests fixes.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kDoctorCommand;

}  // namespace kz::cmd
