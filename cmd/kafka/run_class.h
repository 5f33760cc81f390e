// kz run-class: kafka-run-class.sh, by which scripts start a tool of Kafka's by its class.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kRunClassCommand;

}  // namespace kz::cmd
