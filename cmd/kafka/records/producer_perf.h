// kz producer-perf-test: how many records a cluster takes. Source of behaviour: ProducerPerformance.java @ 3.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kProducerPerfTestCommand;

}  // namespace kz::cmd
