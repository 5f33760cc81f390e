#include "cmd/run_class.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "cmd/environment/system_properties.h"
#include "cmd/run_command.h"

namespace kz::cmd {
namespace {

// If kz was installed over an Apache Kafka installation, scripts/install.sh kept the original script. Executes that
// script for classes that kz does not implement, so that Kafka Connect keeps working. Returns if there is no such
// script.
void exec_apache_script(const Invocation& invocation) {
  const std::string script = invocation.called_path + ".before-kz";
  if (access(script.c_str(), X_OK) != 0) return;
  std::vector<char*> argv = {const_cast<char*>(script.c_str())};
  for (const std::string& arg : invocation.args) argv.push_back(const_cast<char*>(arg.c_str()));
  argv.push_back(nullptr);
  execv(script.c_str(), argv.data());
}

// Removes the JVM options before the class name, which Apache's script passes on to java. Returns them in the syntax of
// _JAVA_OPTIONS.
std::string take_jvm_options(std::vector<std::string>& words) {
  constexpr std::string_view kWithValue[] = {"-cp",           "-classpath",    "--class-path", "-p",
                                             "--module-path", "--add-modules", "--add-opens",  "--add-exports"};
  std::string out;
  while (!words.empty() && (words[0].starts_with('-') || words[0].starts_with('@'))) {
    out += '"';
    for (const char c : words[0]) out += c == '"' ? std::string(R"("'"'")") : std::string(1, c);
    out += "\" ";
    const bool two = words.size() > 1 && std::ranges::count(kWithValue, std::string_view(words[0])) > 0;
    words.erase(words.begin(), words.begin() + (two ? 2 : 1));
  }
  return out;
}

int run_class(const Invocation& invocation, const Parsed& parsed) {
  std::vector<std::string> words = parsed.words();
  bool background = false;
  // -name and -loggc only control the JVM's output file and GC log, so they are ignored.
  while (!words.empty() && (words[0] == "-name" || words[0] == "-loggc" || words[0] == "-daemon")) {
    background = background || words[0] == "-daemon";
    const bool two = words[0] == "-name" && words.size() > 1;
    words.erase(words.begin(), words.begin() + (two ? 2 : 1));
  }
  const std::string jvm_options = take_jvm_options(words);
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
    // As on java's command line, the options override KAFKA_OPTS, and _JAVA_OPTIONS overrides them.
    if (!jvm_options.empty()) ::setenv("_JAVA_OPTIONS", (jvm_options + process_variable("_JAVA_OPTIONS")).c_str(), 1);
    return run_command(tool);
  }
  if (tool.command != nullptr) {
    std::fprintf(stderr, "kz run-class: -daemon applies only to servers, and %s is a tool\n", words[0].c_str());
    hint("use `nohup ... &` to run a tool in the background");
    return 1;
  }
  exec_apache_script(invocation);
  std::fprintf(stderr, "Error: Could not find or load main class %s\nCaused by: java.lang.ClassNotFoundException: %s\n",
               words[0].c_str(), words[0].c_str());
  const std::string_view why = unsupported_program_reason(words[0]);
  hint(why.empty() ? "kz supports only the classes that Kafka's scripts run; `kz help --names` lists them" : why);
  return 1;
}

}  // namespace

const Command kRunClassCommand{
    .name = "run-class",
    .aliases = {"kafka-run-class", "kafka-run-class.sh"},
    .summary = "Run a tool by the name of its Java class",
    .synopsis = "[-daemon] [-name NAME] [-loggc] [JVM-OPTION]... CLASS [OPTION]...",
    .description =
        "Runs the kz command that corresponds to an Apache main class. For example, kafka.admin.TopicCommand runs `kz "
        "topics`. -D options before CLASS set system properties. -name, -loggc and other JVM options are ignored. "
        "-daemon runs a server in the background.",
    .options = {},
    .grammar = Grammar::kRaw,
    .run = run_class,
    .examples = "kz run-class kafka.tools.GetOffsetShell --bootstrap-server localhost:9092\n"};

}  // namespace kz::cmd
