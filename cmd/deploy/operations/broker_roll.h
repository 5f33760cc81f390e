// Starts and restarts the brokers of a plan without making a partition unavailable.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "cmd/deploy/operations/roll.h"

namespace kz::deploy {

// When this succeeds, all running brokers have recovered.
Fallible<void> roll_brokers(Roll& roll);

// Formats one list of a StopVerdict as indented lines, each preceded by a line break.
std::string partition_lines(const std::vector<std::string>& first, int64_t count);

}  // namespace kz::deploy
