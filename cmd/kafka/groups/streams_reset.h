// `kz streams-application-reset` resets a Kafka Streams application so that it reprocesses its input.
// Source: StreamsResetter.java @ 3.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kStreamsApplicationResetCommand;

}  // namespace kz::cmd
