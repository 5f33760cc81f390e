// kz doctor: from an error, a host, a configuration file or a cluster to what is wrong and what to do.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kDoctorCommand;

}  // namespace kz::cmd
