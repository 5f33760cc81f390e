// The syntax that commands accept under `kz COMMAND` in addition to Apache's: verbs, short names, units, and the
// options that all commands share. It is translated into the options of the command's table before those are parsed.
#pragma once
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/command.h"
#include "core/base/time.h"

namespace kz::cmd {

struct Translation {
  std::vector<std::string> args;
  std::string verb{};                    // Verb::name in one of Apache's tools, or empty
  std::optional<std::string> context{};  // --context
  std::optional<Duration> timeout{};     // --timeout with a unit
};

// Under an Apache script name, this only removes --context.
std::expected<Translation, UsageError> translate_arguments(const Invocation& invocation);

// Returns the option that receives the next argument of a verb, or null. `words` are the verb and the arguments
// so far, without options.
const Option* next_verb_option(const Command& command, const std::vector<std::string>& words);

// Converts a value such as 3d or 10GB to a plain number if the key ends in .ms, .bytes or similar. Returns any other
// value unchanged.
std::string plain_config_value(std::string_view key, std::string value);

}  // namespace kz::cmd
