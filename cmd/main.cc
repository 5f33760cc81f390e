// kz: one executable for every command. The command is chosen by argv[0] (kafka-topics.sh), else by argv[1] (kz
// topics).
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <string>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/cli/help.h"
#include "cmd/kafka/complete.h"
#include "cmd/terminal/output.h"
#include "cmd/process/process_title.h"
#include "cmd/cli/run_command.h"
#include "core/base/file_descriptors.h"
#include "core/text/escape.h"

namespace {

using namespace kz::cmd;

std::string base_name(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == std::string::npos ? path : path.substr(slash + 1);
}

// The path by which the program was called, without following links: a home directory is found through it.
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

// Where a standard stream was closed by the caller, the next file or socket would get its number, and be read as input
// or printed into. Reading what stands there instead finds the end, and writing fails as on a closed stream.
void occupy_standard_streams() {
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) {
    if (fcntl(fd, F_GETFD) < 0) (void)open("/dev/null", O_RDONLY);
  }
}

// As many files as the machine allows, as a JVM takes them: shells give 1,024, and a partition needs three.
void raise_file_limit() {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  const rlim_t soft = std::exchange(files.rlim_cur, files.rlim_max);
  if (setrlimit(RLIMIT_NOFILE, &files) != 0) files.rlim_cur = soft;
  if (files.rlim_cur != RLIM_INFINITY) kz::file_descriptor_budget().set_limit(static_cast<int64_t>(files.rlim_cur));
}

int unknown_command(const std::string& name) {
  if (const std::string_view why = jvm_only(name); !why.empty()) {
    std::fprintf(stderr, "kz: %.*s\n", static_cast<int>(why.size()), why.data());
    return 1;
  }
  std::fprintf(stderr, "kz: unknown command '%s'\n", name.c_str());
  std::vector<std::string> names{"help"};
  for (const Command* c : commands()) names.emplace_back(c->name);
  const std::string near = nearest(name, names);
  hint(near.empty() ? "`kz help` lists the commands" : "did you mean `kz " + near + "`?");
  return 1;
}

// A shell waits for it: a cluster that does not answer at once has nothing to offer. Status 3: a file may stand there,
// and no option.
int complete(std::vector<std::string> words) {
  std::signal(SIGALRM, [](int) { _exit(0); });
  alarm(1);
  if (std::freopen("/dev/null", "w", stderr) == nullptr) return 1;
  std::string text;
  for (const std::string& word : complete_word(words)) {
    // The shell shows the candidates on the terminal, and clients choose the names of groups.
    if (kz::printable_prefix(word) == word.size() && word.find_first_of("\t\n") == std::string::npos)
      text += word + "\n";
  }
  if (text.empty() && takes_word(std::move(words))) return 3;
  return print_text(text);
}

int help(const std::vector<std::string>& args) {
  if (args.empty()) return print_text(overview());
  if (args[0] == "--bash") return print_text(bash_completion());
  if (args[0] == "--zsh") return print_text(zsh_completion());
  if (args[0] == "--fish") return print_text(fish_completion());
  if (args[0] == "--markdown") return print_text(markdown_commands());
  if (args[0] == "--complete") return complete({args.begin() + 1, args.end()});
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
  return print_text(man ? man_page(*command) : command_help(*command));
}

int dispatch(int argc, char** argv) {
  Invocation invocation;
  invocation.called_path = called_path(argv[0]);
  invocation.called_as = base_name(argv[0]);
  std::vector<std::string> args(argv + 1, argv + argc);
  invocation.command = find_command(invocation.called_as);
  if (invocation.command == nullptr) {
    if (!jvm_only(invocation.called_as).empty()) return unknown_command(invocation.called_as);
    if (args.empty()) {
      std::fputs(overview().c_str(), stderr);
      return 1;
    }
    const std::string name = args[0];
    args.erase(args.begin());
    if (name == "help" || name == "--help" || name == "-h") return help(args);
    if (name == "--version" || name == "version") return print_text("kz " KZ_VERSION " (ZooKeeper 3.8, Kafka 3.4)\n");
    invocation.command = find_command(name);
    if (invocation.command == nullptr) return unknown_command(name);
    invocation.called_as = name;
  }
  invocation.args = std::move(args);
  escape_stderr_on_terminal();
  return run_command(invocation);
}

}  // namespace

int main(int argc, char** argv) {
  keep_arguments(argc, argv);
  occupy_standard_streams();
  raise_file_limit();
  try {
    return dispatch(argc, argv);
  } catch (const std::exception& e) {
    std::fprintf(stderr, "kz: %s\n", e.what());
    return 1;
  }
}
