// kz consumer-perf-test: measures consumer throughput. Source: ConsumerPerformance.java @ 3.9.1.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kConsumerPerfTestCommand;

}  // namespace kz::cmd
