// kz e2e-latency: measures the time from sending a record to consuming it.
// Source: EndToEndLatency.java @ 3.9.1 for the positional arguments, and @ 4.4.0 for the options.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kE2eLatencyCommand;

}  // namespace kz::cmd
