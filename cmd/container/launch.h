// Starts the servers of a container and stays with them until they exit.
#pragma once
#include "cmd/container/mapping/plan.h"

namespace kz::cmd::container {

// The configuration files of the plan must have been written. Returns the container's exit status.
int launch(const Plan& plan);

}  // namespace kz::cmd::container
