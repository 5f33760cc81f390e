// kz console-producer: sends each line of standard input as a record. Source: ConsoleProducer.scala @ 3.4.0.
#pragma once
#include <span>

#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kConsoleProducerCommand;

// Defined in console_producer_options.cc.
std::span<const Option> console_producer_options();

}  // namespace kz::cmd
