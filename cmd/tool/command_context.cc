#include "cmd/tool/command_context.h"

#include <unistd.h>

#include <cstdio>
#include <iostream>

#include "cmd/cli/option_table.h"
#include "cmd/environment/system_properties.h"
#include "core/text/text.h"

namespace kz::cmd {

void CommandContext::print_notice(std::string_view line) {
  if (format == Format::kClassic) return out.line(line);
  Output(STDERR_FILENO).line(line);
}

std::optional<int> CommandContext::confirm(const std::string& action) {
  if (options.has("dry-run")) {
    print_notice("Would " + action + ".");
    return 0;
  }
  if (!invocation.by_own_name() || options.has("yes") || isatty(STDIN_FILENO) == 0 || isatty(STDERR_FILENO) == 0)
    return std::nullopt;
  out.flush();
  print_target();
  const std::string question = upper(action.substr(0, 1)) + action.substr(1);
  std::fprintf(stderr, "%s? [y/N] ", question.c_str());
  std::string reply;
  if (std::getline(std::cin, reply) && is_affirmative(reply)) return std::nullopt;
  return 1;
}

void CommandContext::print_target() {
  if (!invocation.by_own_name()) return;
  const std::string context = invocation.context.empty() ? "No context" : "Context " + invocation.context;
  const std::string zookeeper =
      options.has("zookeeper") ? options.get("zookeeper") : options.get("authorizer-properties");
  const std::string cluster =
      cluster_id ? "cluster " + cluster_id() + " at " + options.get("bootstrap-server") : "ZooKeeper at " + zookeeper;
  std::fprintf(stderr, "%s, %s\n", context.c_str(), cluster.c_str());
}

bool CommandContext::strict() const { return format != Format::kClassic || strict_exit(invocation); }

bool is_affirmative(std::string_view reply) { return lower(reply) == "y" || lower(reply) == "yes"; }

bool strict_exit(const Invocation& invocation) {
  const std::string wanted = lower(process_variable("KZ_STRICT_EXIT"));
  return invocation.by_own_name() || (!wanted.empty() && !is_listed(wanted, "0|false|no|off"));
}

}  // namespace kz::cmd
