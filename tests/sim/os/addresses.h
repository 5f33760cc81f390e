// IP addresses of simulated hosts.
#pragma once
#include <string>

#include "tests/sim/os/world.h"

namespace kz::sim {

std::string ip_of(Party host);

}  // namespace kz::sim
