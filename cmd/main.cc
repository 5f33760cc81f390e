// The entry point of kz. The command is selected by argv[0] (kafka-topics.sh) or, failing that, by argv[1] (kz topics).
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <string>
#include <utility>
#include <vector>

#include "cmd/cli/command_line.h"
#include "cmd/cli/help.h"
#include "cmd/cli/option_table.h"
#include "cmd/complete.h"
#include "cmd/config_reference.h"
#include "cmd/container/root_step.h"
#include "cmd/environment/log4j.h"
#include "cmd/jvm_only.h"
#include "cmd/process/process_title.h"
#include "cmd/process/standard_streams.h"
#include "cmd/run_class.h"
#include "cmd/tool/run_command.h"
#include "core/base/file_descriptor_budget.h"
#include "core/text/copy_mistakes.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "net/job_queue.h"

namespace {

using namespace kz::cmd;

std::string base_name(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == std::string::npos ? path : path.substr(slash + 1);
}

// Returns the path by which the program was invoked, without resolving symbolic links. Commands locate their
// installation directory relative to it.
std::string called_path(const std::string& argv0) {
  if (argv0.find('/') != std::string::npos) return argv0;
  const char* path = std::getenv("PATH");
  std::string rest = path != nullptr ? path : "";
  while (!rest.empty()) {
    const size_t colon = rest.find(':');
    const std::string candidate = rest.substr(0, colon) + "/" + argv0;
    if (access(candidate.c_str(), X_OK) == 0) return candidate;
    rest = colon == std::string::npos ? "" : rest.substr(colon + 1);
  }
  return argv0;
}

// If the caller closed a standard stream, the next file or socket would reuse its descriptor and receive stray I/O.
// Opens /dev/null read-only in its place: reads return EOF, and writes fail as they would on a closed stream.
void occupy_standard_streams() {
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) {
    if (fcntl(fd, F_GETFD) < 0) (void)open("/dev/null", O_RDONLY);
  }
}

// Raises the open file limit to the hard limit, as the JVM does. The usual soft limit is 1,024, and each partition
// needs three files.
void raise_file_limit() {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  const rlim_t soft = std::exchange(files.rlim_cur, files.rlim_max);
  if (setrlimit(RLIMIT_NOFILE, &files) != 0) files.rlim_cur = soft;
  if (files.rlim_cur != RLIM_INFINITY) kz::file_descriptor_budget().set_limit(static_cast<int64_t>(files.rlim_cur));
}

int unknown_command(const std::string& name, const std::vector<std::string>& args = {}) {
  if (const std::string_view why = unsupported_program_reason(name); !why.empty()) {
    std::fprintf(stderr, "kz: %.*s\n", static_cast<int>(why.size()), why.data());
    return 1;
  }
  if (const std::string advice = kz::lookalike_advice(name); !advice.empty()) {
    std::fprintf(stderr, "kz: in the command's name, %s\n", advice.c_str());
    return 1;
  }
  if (name.starts_with('-')) {
    std::fprintf(stderr, "kz: expected a command before %s\n", name.c_str());
    hint(name.starts_with("-D") ? "`kz help` lists the commands; in a script, add only the -D option after \"$JAVA\", "
                                  "and not Apache's whole line"
                                : "`kz help` lists the commands");
    return 1;
  }
  std::fprintf(stderr, "kz: unknown command '%s'\n", name.c_str());
  if (const Command* noun = args.empty() ? nullptr : find_command(args[0]);
      noun != nullptr && std::ranges::count(verbs_of(*noun), name) > 0) {
    std::vector<std::string> swapped = args;
    swapped.insert(swapped.begin() + 1, name);
    hint("did you mean `kz " + kz::join(swapped, " ", kz::shell_quote_for_display) + "`?");
    return 1;
  }
  std::vector<std::string> names{"help"};
  for (const Command* c : commands()) names.emplace_back(c->name);
  const std::string near = nearest(name, names);
  hint(near.empty() ? "`kz help` lists the commands" : "did you mean `kz " + near + "`?");
  return 1;
}

// Prints the completion candidates. Gives up after a second, because the user's shell is blocked. Exit status 3 tells
// the shell that the word is an option's value, so it should offer file names only.
int complete(std::vector<std::string> words) {
  std::signal(SIGALRM, [](int) { _exit(0); });
  alarm(1);
  if (dup2(open("/dev/null", O_WRONLY), STDERR_FILENO) < 0) return 1;
  std::string text;
  for (const std::string& word : complete_word(words)) {
    // Clients choose group ids. Skip those that are unsafe to show on a terminal, or that would be taken for an option.
    if (kz::printable_prefix(word) == word.size() && word.find_first_of("\t\n") == std::string::npos && !word.empty() &&
        !word.starts_with('-')) {
      text += word + "\n";
    }
  }
  if (text.empty() && is_option_value(std::move(words))) return 3;
  return print_text(text);
}

int help(const std::vector<std::string>& args) {
  if (args.empty()) return print_text(overview());
  if (args[0] == "--bash") return print_text(bash_completion());
  if (args[0] == "--zsh") return print_text(zsh_completion());
  if (args[0] == "--fish") return print_text(fish_completion(takes_no_file));
  if (args[0] == "--markdown") return print_text(markdown_commands());
  if (args[0] == "--config-keys") return print_text(markdown_config_keys());
  if (args[0] == "--candidates") return complete({args.begin() + 1, args.end()});
  if (args[0] == "--names") {
    std::string names;
    for (const Command* c : commands()) {
      names += c->name;
      for (const char* alias : c->aliases) names += " " + std::string(alias);
      names += "\n";
    }
    return print_text(names);
  }
  const bool man = args[0] == "--man";
  if (man && args.size() == 1) return print_text(man_overview());
  const Command* command = find_command(args[man ? 1 : 0]);
  if (command == nullptr) return unknown_command(args[man ? 1 : 0]);
  return print_text(man ? man_page(*command) : command_help(*command, kz::join(std::span(args).subspan(1), " ")));
}

// Allows the shared options before the command: kz --context production status.
void move_command_first(std::vector<std::string>& args) {
  constexpr std::string_view kWithValue[] = {
      "-b", "--bootstrap-server", "--command-config", "--context", "--timeout", "-o", "--output"};
  size_t at = 0;
  while (at < args.size()) {
    const std::string name = args[at].substr(0, args[at].find('='));
    const bool has_value = std::ranges::count(kWithValue, name) > 0;
    if (!has_value && name != "-y" && name != "--yes") break;
    at += has_value && name == args[at] ? 2 : 1;
  }
  if (at < args.size())
    std::rotate(args.begin(), args.begin() + static_cast<std::ptrdiff_t>(at),
                args.begin() + static_cast<std::ptrdiff_t>(at) + 1);
}

// Starts kz again as if the script were a link to it, so that ps shows the same command line. A POSIX shell cannot set
// argv[0].
int exec_as_script(const char* program, std::vector<std::string> command_line) {
  if (find_command(base_name(command_line[0])) == nullptr) return unknown_command(base_name(command_line[0]));
  std::vector<char*> argv;
  for (std::string& word : command_line) argv.push_back(word.data());
  argv.push_back(nullptr);
  execvp(program, argv.data());
  std::perror(program);
  return 1;
}

int dispatch(int argc, char** argv) {
  Invocation invocation;
  invocation.called_path = called_path(argv[0]);
  invocation.called_as = base_name(argv[0]);
  std::vector<std::string> args(argv + 1, argv + argc);
  invocation.command = is_nickname(invocation.called_as) ? nullptr : find_command(invocation.called_as);
  if (invocation.command == nullptr) {
    if (!unsupported_program_reason(invocation.called_as).empty()) return unknown_command(invocation.called_as);
    if (auto script = script_command_line(args)) return exec_as_script(argv[0], std::move(*script));
    move_command_first(args);
  }
  // Nothing before this may open a file.
  const bool is_named = invocation.command == nullptr && !args.empty();
  if (!container::drop_root(is_named ? find_command(args[0]) : invocation.command,
                            {args.begin() + (is_named ? 1 : 0), args.end()})) {
    return 1;
  }
  if (invocation.command == nullptr) {
    if (args.empty()) {
      std::fputs(overview().c_str(), stderr);
      return 1;
    }
    const std::string name = args[0];
    args.erase(args.begin());
    if (name == "help" || name == "--help" || name == "-h") return help(args);
    if (name == "--version" || name == "version") return print_text("kz " KZ_VERSION " (ZooKeeper 3.9, Kafka 3.9)\n");
    invocation.command = find_command(name);
    if (invocation.command == nullptr) return unknown_command(name, args);
    invocation.called_as = is_nickname(name) ? invocation.command->name : name;
  } else {
    prctl(PR_SET_NAME, invocation.called_as.c_str());  // for top and pgrep; it is "kz" after exec_as_script()
    if (!invocation.called_as.starts_with("zk")) load_tools_log4j(invocation.called_path);
  }
  invocation.args = std::move(args);
  const int status = run_command(invocation);
  if (status != 0) container::hint_at_dropped_root(invocation.args);
  // Apache's tools ignore a failed write.
  return report_lost_output() && status == 0 && invocation.by_own_name() ? 1 : status;
}

}  // namespace

int main(int argc, char** argv) {
  save_argv_location(argc, argv);
  occupy_standard_streams();
  replace_standard_streams();
  raise_file_limit();
  int status = 1;
  try {
    status = dispatch(argc, argv);
  } catch (const std::bad_alloc&) {
    std::fputs(
        "kz: out of memory; check the size of the input, and the limits of this process (ulimit -v, ulimit -d)\n",
        stderr);
  } catch (const std::exception& e) {
    std::fprintf(stderr, "kz: %s\n", e.what());
  }
  kz::net::exit_now_if_jobs_run(status);
  return status;
}
