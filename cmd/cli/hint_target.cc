#include "cmd/cli/hint_target.h"

#include "cmd/cli/command_target.h"
#include "cmd/cli/option_table.h"
#include "core/text/escape.h"

namespace kz::cmd {

namespace {

constexpr std::string_view kGrantCommand = "acls --add --allow-principal ", kAnyUser = "User:NAME";

std::string completed_grant(std::string words) {
  const HintTarget& target = hint_target();
  if (const size_t user = words.find(kAnyUser); user != std::string::npos && !target.principal.empty())
    words.replace(user, kAnyUser.size(), shell_quote_for_display(target.principal));
  if (target.servers.empty()) return words;
  return words + " -b " + shell_quote_for_display(target.servers) + " --command-config ADMIN_PROPERTIES";
}

}  // namespace

std::string add_target(std::string text, const std::string& options, bool listings) {
  for (size_t begin = 0, end = 0; (begin = text.find("`kz ", end)) != std::string::npos; ++end) {
    end = text.find('`', begin + 1);
    if (end == std::string::npos) break;
    const std::string words = text.substr(begin + 4, end - begin - 4);
    const Command* command = find_command(words.substr(0, words.find(' ')));
    if (command == nullptr || !connects(*command) || find_option(*command, "command-config") == nullptr) continue;
    if (words.contains(" explain ")) continue;  // needs no cluster
    const bool has_target = words.starts_with("doctor ") || words.contains(" -b ") || words.contains(" --context ") ||
                            words.contains(" --bootstrap-server ") || words.contains(" --zookeeper ");
    const bool lists = words.ends_with("list") || words.ends_with("--describe");
    if (has_target || (lists && !listings)) continue;
    const std::string completed = words.starts_with(kGrantCommand) ? completed_grant(words) : words + options;
    text.replace(begin + 4, words.size(), completed);
    end = begin + 4 + completed.size();
  }
  return text;
}

std::string with_target(const Invocation& invocation, const Parsed& options, std::string advice) {
  std::string target;
  if (!invocation.context.empty()) {
    target = " --context " + shell_quote_for_display(invocation.context);
  } else {
    if (options.has("bootstrap-server")) target = " -b " + shell_quote_for_display(options.get("bootstrap-server"));
    if (options.has("command-config"))
      target += " --command-config " + shell_quote_for_display(options.get("command-config"));
  }
  return add_target(std::move(advice), target);
}

}  // namespace kz::cmd
