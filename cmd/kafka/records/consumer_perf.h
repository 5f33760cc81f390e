// kz consumer-perf-test: measures consumer throughput. Source: ConsumerPerformance.scala @ 3.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kConsumerPerfTestCommand;

}  // namespace kz::cmd
