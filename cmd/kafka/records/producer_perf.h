// kz producer-perf-test: measures producer throughput and latency. Source: ProducerPerformance.java @ 3.9.1.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kProducerPerfTestCommand;

}  // namespace kz::cmd
