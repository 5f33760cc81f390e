// Checks for missing and conflicting options, with the messages of Apache's tools.
// Source: CommandLineUtils.scala, ToolsUtils.scala @ 3.4.0.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/command.h"
#include "core/base/failure.h"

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

  bool ok() const { return result_.has_value(); }
  const Fallible<void>& result() const { return result_; }
  // The message for usage_and_die().
  std::string problem() const { return ok() ? "" : result_.error().text(); }

 private:
  const Parsed& parsed_;
  Fallible<void> result_;
};

// Checks that every entry is host:port.
Fallible<void> check_server_list(const std::string& servers);

// Copies the value of `old_name`, the tool's name for this option before Kafka 4, to --command-config.
Parsed with_command_config(Parsed parsed, const char* old_name);

// Returns the one option of the list that was given, or "" if none or several were.
std::string only_one(const Parsed& parsed, const OptionNames& options);

}  // namespace kz::cmd
