// Checks for missing and conflicting options, with the messages of Apache's tools.
// Source: CommandLineUtils.scala, ToolsUtils.scala @ 3.4.0.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/command.h"

namespace kz::cmd {

using OptionNames = std::vector<std::string_view>;

// Applies rules to a command line and keeps the first violation, so state them in the order of Apache's tool. `parsed`
// must outlive this object.
class OptionRules {
 public:
  explicit OptionRules(const Parsed& parsed) : parsed_(parsed) {}

  OptionRules& require(const OptionNames& required);
  // If `used` is given, no other option of `invalid` may be.
  OptionRules& exclude(std::string_view used, const OptionNames& invalid);
  OptionRules& reject_if(bool violated, std::string_view message);

  bool ok() const { return problem_.empty(); }
  // The message for usage_and_die().
  const std::string& problem() const { return problem_; }

 private:
  const Parsed& parsed_;
  std::string problem_;
};

// Returns the message for usage_and_die(), or "" if every entry is host:port.
std::string invalid_servers(const std::string& servers);

// Copies the value of `old_name`, the tool's name for this option before Kafka 4, to --command-config.
Parsed with_command_config(Parsed parsed, const char* old_name);

// Returns the one option of the list that was given, or "" if none or several were.
std::string only_one(const Parsed& parsed, const OptionNames& options);

}  // namespace kz::cmd
