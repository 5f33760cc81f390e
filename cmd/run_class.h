// kz run-class (kafka-run-class.sh) runs a Kafka tool by the name of its Java class.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kRunClassCommand;

}  // namespace kz::cmd
