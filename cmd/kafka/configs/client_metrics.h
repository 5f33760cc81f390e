// kz client-metrics: manages the subscriptions that select which metrics brokers collect from clients (KIP-714).
// Source: ClientMetricsCommand.java @ 4.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kClientMetricsCommand;

}  // namespace kz::cmd
