#include "cmd/run_class.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "cmd/environment/system_properties.h"
#include "cmd/environment/zk_tls.h"
#include "cmd/jvm_only.h"
#include "cmd/tool/run_command.h"
#include "cmd/zk_client/four_letter_client.h"
#include "core/base/error_text.h"
#include "core/text/host_port.h"
#include "core/text/text.h"
#include "core/zk/config/jvm_flags.h"
#include "core/zk/pipeline/auth.h"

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

// The options that precede the class on the command line of kafka-run-class.sh or java.
struct LaunchOptions {
  bool background = false;
  std::string jvm;  // in the syntax of _JAVA_OPTIONS
};

// Moves the leading options from `words` to `options`.
void take_launch_options(std::vector<std::string>& words, LaunchOptions& options) {
  constexpr std::string_view kIgnoredWithValue[] = {"-name",         "-cp",         "-classpath",
                                                    "--class-path",  "-p",          "--module-path",
                                                    "--add-modules", "--add-opens", "--add-exports"};
  while (!words.empty() && (words[0].starts_with('-') || words[0].starts_with('@')) && words[0] != "--script") {
    const std::string option = std::move(words[0]);
    words.erase(words.begin());
    if (option == "-daemon") {
      options.background = true;
    } else if (std::ranges::count(kIgnoredWithValue, std::string_view(option)) > 0) {
      // `-cp $CLASSPATH` has no value, because kz's scripts do not set that variable.
      if (!words.empty() && !words[0].starts_with('-')) words.erase(words.begin());
    } else if (option != "-loggc") {
      options.jvm += '"';
      for (const char c : option) options.jvm += c == '"' ? std::string(R"("'"'")") : std::string(1, c);
      options.jvm += "\" ";
    }
  }
}

// As on java's command line, the options override KAFKA_OPTS, and _JAVA_OPTIONS overrides them.
void export_jvm_options(const LaunchOptions& options) {
  if (!options.jvm.empty()) ::setenv("_JAVA_OPTIONS", (options.jvm + process_variable("_JAVA_OPTIONS")).c_str(), 1);
}

// A script whose path has a space turns off word splitting, and so passes $EXTRA_ARGS as one word.
void split_extra_args(std::vector<std::string>& words) {
  const std::string extra = process_variable("EXTRA_ARGS");
  const auto whole = std::ranges::find(words, extra);
  if (extra.empty() || whole == words.end()) return;
  const std::vector<std::string> split = zk::split_jvm_options(extra, zk::OptionSyntax::kShellWords);
  words.insert(words.erase(whole), split.begin(), split.end());
}

// Returns the name of the script that runs this class, or an empty string.
std::string script_of_class(const std::string& name) {
  const Command* command = name.contains('.') ? find_command(name) : nullptr;
  if (command == nullptr) return {};
  const auto alias = std::ranges::find_if(command->aliases, [](std::string_view a) { return a.ends_with(".sh"); });
  return alias == command->aliases.end() ? "" : *alias;
}

// Translates the arguments of the kafka-run-class.sh at `path` into the command line of the script that has called it,
// and adds their options to `options`. Returns nullopt if run_class() must handle them.
std::optional<std::vector<std::string>> calling_script(const std::string& path, std::vector<std::string> words,
                                                       LaunchOptions& options) {
  split_extra_args(words);
  LaunchOptions all = options;
  take_launch_options(words, all);
  if (words.empty()) return std::nullopt;

  std::string name = script_of_class(words[0]);
  if (name.empty() || (all.background && !name.ends_with("-server-start.sh"))) return std::nullopt;
  // Apache's script has this word on its last line, which guides paste.
  if (name == "zookeeper-shell.sh" && words.size() > 2 && words[1] == "-server") words.erase(words.begin() + 1);
  if (!path.ends_with(".sh")) name.resize(name.size() - 3);
  words[0] = path.substr(0, path.rfind('/') + 1) + name;
  ::unsetenv("EXTRA_ARGS");  // its options were on the command line

  if (all.background && (words.size() < 2 || words[1] != "-daemon")) words.insert(words.begin() + 1, "-daemon");
  options = std::move(all);
  return words;
}

// Returns USER:PASSWORD->USER:HASH for each argument. Source: DigestAuthenticationProvider.main @ 3.9.
Fallible<std::string> compute_digests(const std::vector<std::string>& args, ZkProperties properties) {
  const std::string algorithm =
      properties.try_emplace("zookeeper.DigestAuthenticationProvider.digestAlg", "SHA1").first->second;
  std::string out;
  for (const std::string& login : args) {
    const std::string id = zk::Authenticator::digest_id(login, algorithm);
    if (id.empty()) return failure("unknown digest algorithm " + algorithm);
    out += login + "->" + id + "\n";
  }
  return out;
}

// Returns the server's response. Source: FourLetterWordMain.main @ 3.9, which also succeeds after its usage line.
Fallible<std::string> query_server(const std::vector<std::string>& args, ZkProperties properties) {
  if (args.size() != 3 && args.size() != 4) return "Usage: FourLetterWordMain <host> <port> <cmd> <secure(optional)>\n";
  const auto port = parse_port(args[1]);
  if (!port) return failure("the port " + args[1] + " is not a number from 1 to 65535");

  properties["zookeeper.client.secure"] = args.size() == 4 && lower(args[3]) == "true" ? "true" : "false";
  KZ_TRY(const net::TlsConfig tls, zk_client_tls(properties));
  const auto response = send_four_letter_word(args[0], *port, args[2], tls);
  if (!response) return failure("no response from " + args[0] + ":" + args[1] + ": " + error_text(response.error()));
  return *response + (response->empty() || response->ends_with('\n') ? "\n" : "\n\n");
}

// A class of ZooKeeper that guides run, and that has neither a script nor a kz command. `run` returns its output.
struct UtilityClass {
  std::string_view name;
  Fallible<std::string> (*run)(const std::vector<std::string>& args, ZkProperties properties);
};
constexpr UtilityClass kUtilityClasses[] = {
    {"org.apache.zookeeper.client.FourLetterWordMain", query_server},
    {"org.apache.zookeeper.server.auth.DigestAuthenticationProvider", compute_digests},
};

int run_utility(const UtilityClass& utility, const std::vector<std::string>& args) {
  const auto properties = load_system_properties(Launcher::kKafkaTool);
  const Fallible<std::string> output =
      properties ? utility.run(args, *properties) : std::unexpected(properties.error());
  if (output) return print_text(*output);
  std::fprintf(stderr, "kz run-class: %s\n", output.error().text().c_str());
  return 1;
}

int run_class(const Invocation& invocation, const Parsed& parsed) {
  std::vector<std::string> words = parsed.words();
  LaunchOptions options;
  take_launch_options(words, options);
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
  if (tool.command != nullptr && (!options.background || server)) {
    if (options.background) tool.args.insert(tool.args.begin(), "-daemon");
    export_jvm_options(options);
    return run_command(tool);
  }
  const auto utility = std::ranges::find(kUtilityClasses, words[0], &UtilityClass::name);
  const bool is_utility = utility != std::end(kUtilityClasses);
  if (is_utility && !options.background) {
    export_jvm_options(options);
    return run_utility(*utility, tool.args);
  }
  if (tool.command != nullptr || is_utility) {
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

std::optional<std::vector<std::string>> script_command_line(std::vector<std::string> args) {
  LaunchOptions options;
  take_launch_options(args, options);
  if (args.size() < 2 || args[0] != "--script") return std::nullopt;
  args.erase(args.begin());

  const std::string path = args[0];
  if (path.substr(path.rfind('/') + 1).starts_with("kafka-run-class")) {
    if (auto caller = calling_script(path, {args.begin() + 1, args.end()}, options)) args = std::move(*caller);
  }
  export_jvm_options(options);
  return args;
}

const Command kRunClassCommand{
    .name = "run-class",
    .aliases = {"kafka-run-class", "kafka-run-class.sh"},
    .summary = "Run a tool by the name of its Java class",
    .synopsis = "[-daemon] [-name NAME] [-loggc] [JVM-OPTION]... CLASS [OPTION]...",
    .description =
        "Runs the kz command that corresponds to an Apache main class. For example, kafka.admin.TopicCommand runs `kz "
        "topics`. -D options before CLASS set system properties. -name, -loggc and other JVM options are ignored. "
        "-daemon runs a server in the background.\n\n"
        "Two classes of ZooKeeper run too. org.apache.zookeeper.server.auth.DigestAuthenticationProvider USER:PASSWORD "
        "prints the id for a digest ACL or for superDigest. org.apache.zookeeper.client.FourLetterWordMain HOST PORT "
        "WORD [true] sends a four-letter word, over TLS with true.",
    .options = {},
    .grammar = Grammar::kRaw,
    .run = run_class,
    .examples = "kz run-class kafka.tools.GetOffsetShell --bootstrap-server localhost:9092\n"};

}  // namespace kz::cmd
