// kz streams-application-reset: a Kafka Streams application begins anew. Source of behaviour: StreamsResetter.java @
// 3.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kStreamsApplicationResetCommand;

}  // namespace kz::cmd
