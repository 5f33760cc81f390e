#include "cmd/tool/command_context.h"

#include <termios.h>
#include <unistd.h>

#include <cstdio>

#include "cmd/cli/option_table.h"
#include "cmd/environment/system_properties.h"
#include "cmd/process/standard_streams.h"
#include "core/text/text.h"

namespace kz::cmd {

void CommandContext::print_notice(std::string_view line) {
  if (format == Format::kClassic) return out.line(line);
  Output(STDERR_FILENO).line(line);
}

std::optional<int> CommandContext::confirm(const std::string& action, const std::vector<std::string>& warnings) {
  const bool dry_run = options.has("dry-run");
  if (!dry_run && !asks()) return std::nullopt;
  out.flush();
  if (!dry_run) print_target();
  for (const std::string& warning : warnings) std::fprintf(stderr, "%s\n", warning.c_str());
  if (!dry_run) return ask_to(action) ? std::nullopt : std::optional(1);
  print_notice("Would " + action + ".");
  return 0;
}

std::optional<int> CommandContext::confirm_unchanged(const std::string& action,
                                                     const std::function<std::string()>& basis,
                                                     const std::vector<std::string>& warnings) {
  if (!asks() || options.has("dry-run")) return confirm(action, warnings);
  const std::string before = basis();
  if (const auto status = confirm(action, warnings)) return status;
  if (basis() == before) return std::nullopt;
  std::fputs("Someone else changed this after the question, so nothing was changed; run the command again.\n", stderr);
  return 1;
}

bool CommandContext::asks() const { return invocation.by_own_name() && !options.has("yes") && can_ask(); }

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

bool can_ask() { return isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1; }

bool ask_to(const std::string& action) {
  // A line editor has turned off the echo. The lines that were pasted after its command are not an answer.
  termios saved{};
  const bool raw = ::tcgetattr(STDIN_FILENO, &saved) == 0 && (saved.c_lflag & ICANON) == 0;
  termios cooked = saved;
  cooked.c_lflag |= ICANON | ECHO;
  if (raw) ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &cooked);
  std::fprintf(stderr, "%s? [y/N] ", (upper(action.substr(0, 1)) + action.substr(1)).c_str());
  const std::optional<std::string> reply = read_answer();
  if (!reply) std::fputc('\n', stderr);  // Ctrl-D declines only this question
  if (raw) ::tcsetattr(STDIN_FILENO, TCSANOW, &saved);
  return reply && is_affirmative(*reply);
}

bool is_affirmative(std::string_view reply) { return lower(reply) == "y" || lower(reply) == "yes"; }

bool strict_exit(const Invocation& invocation) {
  const std::string wanted = lower(process_variable("KZ_STRICT_EXIT"));
  return invocation.by_own_name() || (!wanted.empty() && !is_listed(wanted, "0|false|no|off"));
}

}  // namespace kz::cmd
