// The client and server sides of the verbs of `kz dev`. A verb is a request of the HTTP API, sent over the control
// socket as "METHOD NAME?QUERY". The request "stop" ends the whole cluster.
#pragma once
#include <string>

#include "cmd/cli/command.h"
#include "cmd/dev/dev_api.h"
#include "cmd/dev/dev_control.h"

namespace kz::cmd {

// The default data directory for these numbers of servers.
std::string default_dev_directory(int brokers, int zookeepers);

// Client side: sends the verb and its arguments to the running instance. Returns the exit status.
int run_dev_verb(const Invocation& invocation, const Parsed& parsed);

// Server side: a DevControl::Handler.
void handle_dev_verb(dev::DevApi& api, const DevControl::Request& request);

// Prints to standard error, and returns the exit status 1.
int print_dev_error(const std::string& why);

}  // namespace kz::cmd
