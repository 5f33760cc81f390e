#include "cmd/cli/command_target.h"

#include <algorithm>
#include <utility>

#include "cmd/cli/option_table.h"

namespace kz::cmd {

HintTarget& hint_target() {
  static HintTarget target;
  return target;
}

CommandWords target_words(const Invocation& invocation, const Parsed& options) {
  if (!invocation.context.empty()) return {"--context", invocation.context};
  CommandWords out;
  if (options.has("bootstrap-server")) out = {"-b", options.get("bootstrap-server")};
  for (const char* option : {"command-config", "producer.config", "consumer.config", "admin.config"}) {
    if (!options.has(option)) continue;
    out.insert(out.end(), {"--command-config", options.get(option)});
    break;
  }
  return out;
}

void append_target(CommandWords& command, const CommandWords& target) {
  const Command* const tool = command.size() > 1 && command[0] == "kz" ? find_command(command[1]) : nullptr;
  if (tool == nullptr || !connects(*tool) || find_option(*tool, "command-config") == nullptr) return;
  const auto has = [&](const char* word) { return std::ranges::count(command, word) > 0; };
  const bool has_target = (command[1] == "doctor" && command.size() > 2) || has("-b") || has("--context") ||
                          has("--bootstrap-server") || has("--zookeeper");
  if (has_target) return;
  const HintTarget& known = hint_target();
  // The console serves other clusters than that of its own command line.
  if (!has("--allow-principal") || known.servers.empty() || target != known.words) {
    command.insert(command.end(), target.begin(), target.end());
    return;
  }
  if (!known.principal.empty()) std::ranges::replace(command, std::string("User:NAME"), known.principal);
  command.insert(command.end(), {"-b", known.servers, "--command-config", "ADMIN_PROPERTIES"});
}

std::string suggest(CommandWords command) {
  append_target(command, hint_target().words);
  return quoted_command(command);
}

CompleteCommand for_target(CommandWords target) {
  return [words = std::move(target)](CommandWords& command) { append_target(command, words); };
}

}  // namespace kz::cmd
