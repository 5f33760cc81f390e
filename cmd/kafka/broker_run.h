// Runs a broker in this process until it receives a stop signal. Source: Kafka.scala @ 3.4.0.
#pragma once
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/process/daemon.h"
#include "cmd/process/logging.h"
#include "cmd/server_setup/broker_setup.h"

namespace kz::cmd {

// Logs `mistakes` as warnings, serves, and returns the exit status. Reports startup progress to `daemon`, which is null
// in the foreground.
int run_broker(const Invocation& invocation, BrokerSetup setup, const std::vector<std::string>& mistakes,
               ServerLog logging, Daemon* daemon);

}  // namespace kz::cmd
