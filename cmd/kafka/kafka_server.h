// The scripts kafka-server-start and kafka-server-stop: their arguments, log directory and daemon mode.
// Source: bin/kafka-server-start.sh, kafka-server-stop.sh, kafka-run-class.sh, Kafka.scala @ 3.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kKafkaServerStartCommand;
extern const Command kKafkaServerStopCommand;

}  // namespace kz::cmd
