#include "cmd/kafka/run_class.h"

#include <unistd.h>

#include <cstdio>

#include "cmd/cli/command_line.h"
#include "cmd/cli/run_command.h"

namespace kz::cmd {
namespace {

// Where kz was installed into the home of an Apache Kafka, that one's script (scripts/install.sh moved it aside)
// starts what kz has no counterpart of: its Connect works on. Returns when there is none.
void run_original(const Invocation& invocation) {
  const std::string script = invocation.called_path + ".before-kz";
  if (access(script.c_str(), X_OK) != 0) return;
  std::vector<char*> argv = {const_cast<char*>(script.c_str())};
  for (const std::string& arg : invocation.args) argv.push_back(const_cast<char*>(arg.c_str()));
  argv.push_back(nullptr);
  execv(script.c_str(), argv.data());
}

int run_class(const Invocation& invocation, const Parsed& parsed) {
  std::vector<std::string> words = parsed.words();
  bool background = false;
  // What concerns the JVM: the name of its output and of its garbage collector's.
  while (!words.empty() && (words[0] == "-name" || words[0] == "-loggc" || words[0] == "-daemon")) {
    background = background || words[0] == "-daemon";
    const bool two = words[0] == "-name" && words.size() > 1;
    words.erase(words.begin(), words.begin() + (two ? 2 : 1));
  }
  if (words.empty()) {
    std::printf("USAGE: %s [-daemon] [-name servicename] [-loggc] classname [opts]\n",
                invocation.script_name().c_str());
    return 1;
  }
  Invocation tool = invocation;
  tool.called_as = words[0];
  tool.command = find_command(words[0]);
  tool.args.assign(words.begin() + 1, words.end());
  const bool server = tool.command != nullptr && tool.command->grammar == Grammar::kRaw;
  if (tool.command != nullptr && (!background || server)) {
    if (background) tool.args.insert(tool.args.begin(), "-daemon");
    return run_command(tool);
  }
  if (tool.command != nullptr) {
    std::fprintf(stderr, "kz run-class: -daemon is for servers, and %s is a tool\n", words[0].c_str());
    hint("`nohup ... &` leaves it in the background");
    return 1;
  }
  run_original(invocation);
  std::fprintf(stderr, "Error: Could not find or load main class %s\nCaused by: java.lang.ClassNotFoundException: %s\n",
               words[0].c_str(), words[0].c_str());
  const std::string_view why = jvm_only(words[0]);
  hint(why.empty() ? "kz knows the classes of Kafka's own scripts; `kz help --names` lists them" : why);
  return 1;
}

}  // namespace

const Command kRunClassCommand{
    .name = "run-class",
    .aliases = {"kafka-run-class", "kafka-run-class.sh"},
    .summary = "start a tool by the name of its Java class",
    .synopsis = "[-daemon] [-name NAME] [-loggc] CLASS [OPTION]...",
    .description =
        "Does what the command does whose original has this class: kafka.admin.TopicCommand is kz topics. -name and "
        "-loggc, which are for a JVM, are accepted; -daemon leaves a server in the background.",
    .options = {},
    .grammar = Grammar::kRaw,
    .run = run_class};

}  // namespace kz::cmd
