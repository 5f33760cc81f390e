// kz consumer-perf-test: how fast records are read. Source of behaviour: ConsumerPerformance.scala @ 3.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kConsumerPerfTestCommand;

}  // namespace kz::cmd
