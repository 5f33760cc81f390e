// kz console-producer: lines of standard input as records. Source of behaviour: ConsoleProducer.scala @ 3.4.0.
#pragma once
#include <span>

#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kConsoleProducerCommand;

// Of console_producer_options.cc.
std::span<const Option> console_producer_options();

}  // namespace kz::cmd
