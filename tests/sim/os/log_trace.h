// A sink for log::set_sink() that writes the log lines of simulated processes to the trace.
#pragma once
#include "core/base/log.h"

namespace kz::sim {

void log_to_trace(const log::Line& line);

}  // namespace kz::sim
