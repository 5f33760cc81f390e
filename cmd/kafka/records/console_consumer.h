// kz console-consumer: prints the records of topics to standard output. Source: ConsoleConsumer.scala @ 3.4.0.
#pragma once
#include <optional>
#include <span>
#include <string>

#include "cmd/cli/command.h"
#include "core/base/failure.h"
#include "core/text/java_regex.h"

namespace kz::cmd {

extern const Command kConsoleConsumerCommand;

// Defined in console_consumer_options.cc.
std::span<const Option> console_consumer_options();
// The command-line options that select which records are consumed.
struct ConsumePlan {
  std::optional<std::string> topic;
  std::optional<std::string> include;
  std::optional<JavaRegex> regex;  // compiled from `include` after the client configuration has been validated
  std::optional<int32_t> partition;
  int64_t start = -1;  // an offset, -1 for the log end or -2 for the log start
  int64_t max_messages = -1;
  int64_t timeout_ms = -1;
  bool skip_on_error = false;
  bool systest = false;
};
// Validates the options in the same order as Apache's tool and fills in `plan`.
Fallible<void> read_consume_plan(const Parsed& parsed, ConsumePlan& plan);

}  // namespace kz::cmd
