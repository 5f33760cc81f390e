#include "cmd/container/container.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>

#include "cmd/cli/command_line.h"
#include "cmd/container/files.h"
#include "cmd/container/health.h"
#include "cmd/container/launch.h"
#include "cmd/container/mapping/mapping.h"
#include "cmd/container/messages.h"
#include "cmd/container/root_step.h"
#include "cmd/container/supervisor.h"
#include "cmd/container/system_host.h"
#include "cmd/environment/system_properties.h"
#include "cmd/process/daemon.h"
#include "cmd/tool/run_command.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace container {
namespace {

constexpr std::pair<std::string_view, Role> kRoles[] = {
    {"kafka", Role::kKafka}, {"zookeeper", Role::kZooKeeper}, {"ui", Role::kUi}, {"all", Role::kAll}};

Plan map_this_container(Role role) {
  std::vector<std::string> environment;
  for (char** variable = environ; *variable != nullptr; ++variable) environment.emplace_back(*variable);
  Plan plan = map_container(role, environment, SystemHost());
  for (const std::string& variable : environment) {
    if (variable.starts_with(kSecretVariablePrefix)) ::unsetenv(variable.substr(0, variable.find('=')).c_str());
  }
  return plan;
}

int print_plan(const Plan& plan) {
  std::string text;
  const auto add = [&](const std::string& title, const std::optional<ServerPlan>& server) {
    if (!server) return;
    append_separated(text, "\n", "# " + title + "\n" + describe_settings(server->config));
    if (!server->launch.empty()) text += "\n# Applied at the start\n" + describe_settings(server->launch);
  };
  add(SystemHost().generated_path(kZooKeeperFile), plan.zookeeper);
  add(SystemHost().generated_path(kBrokerFile), plan.broker);
  add("Options of kz ui", plan.console);
  const int status = print_text(text);
  for (const std::string& note : plan.notes) fmt::print(stderr, "note: {}\n", note);
  for (const std::string& warning : plan.warnings) fmt::print(stderr, "warning: {}\n", warning);
  for (const std::string& error : plan.errors) fmt::print(stderr, "error: {}\n", error);
  fmt::print(stderr, "{}", plan.remedy);
  return plan.errors.empty() ? status : 1;
}

int configure(const Plan& plan) {
  for (const std::string& note : plan.notes) print_message(log::Level::kInfo, note);
  for (const std::string& warning : plan.warnings) print_message(log::Level::kWarn, warning);
  for (const std::string& error : plan.errors) print_message(log::Level::kError, error);
  fmt::print("{}", plan.remedy);
  if (!plan.errors.empty()) return 1;
  const auto written = write_plan(plan);
  return written ? 0 : print_failure(written.error().text());
}

int launch_from_files(Role role) {
  auto server = read_server_plan(role == Role::kKafka ? kBrokerFile : kZooKeeperFile);
  if (!server) return print_failure(server.error().text());
  Plan plan;
  (role == Role::kKafka ? plan.broker : plan.zookeeper) = std::move(*server);
  return launch(plan);
}

// The script runs in a shell that then starts over, so that the variables it exports take effect.
int restart_after_init_script(const std::string& verb, std::string_view role) {
  print_message(log::Level::kInfo, "Running CUSTOM_INIT_SCRIPT");
  return exec_program({"bash", "-ec", R"(eval "$CUSTOM_INIT_SCRIPT"; unset CUSTOM_INIT_SCRIPT; exec "$@")",
                       "CUSTOM_INIT_SCRIPT", own_program(), "container", verb, std::string(role)});
}

int run_container(const Invocation& invocation, const Parsed& parsed) {
  const auto usage = [&](std::string message, std::string remedy) {
    return report_usage_error(invocation, {std::move(message), "", std::move(remedy)});
  };
  const std::vector<std::string>& words = parsed.words();
  const std::string& verb = invocation.verb;
  const std::string name = words.empty() ? process_variable("KZ_ROLE") : words[0];
  const auto* known =
      name.empty() ? kRoles : std::ranges::find(kRoles, name, &std::pair<std::string_view, Role>::first);
  if (known == std::end(kRoles)) return usage("unknown role '" + name + "'", "use kafka, zookeeper, ui or all");
  const Role role = known->second;
  // The images' HEALTHCHECK also runs in a container that only holds the tools.
  if (verb == "health" && words.empty() && !is_server_container()) return print_text("no server to check\n");
  if (verb == "health") return check_health(role, HealthLevel::kReady);
  if (verb == "live") return check_health(role, HealthLevel::kLive);
  if (verb == "print") return print_plan(map_this_container(role));
  if (verb != "run" && role != Role::kKafka && role != Role::kZooKeeper) {
    return usage(verb + " applies only to the roles kafka and zookeeper", "use `kz container run`");
  }

  ::dup2(STDOUT_FILENO, STDERR_FILENO);
  if (verb == "launch") return launch_from_files(role);
  // Process 1 ignores signals that have no handler, and a command in a variable may take long.
  for (const int signal : {SIGTERM, SIGINT}) std::signal(signal, [](int number) { ::_exit(kSignalStatus + number); });
  if (!process_variable("CUSTOM_INIT_SCRIPT").empty()) return restart_after_init_script(verb, known->first);
  const Plan plan = map_this_container(role);
  const int status = configure(plan);
  return status != 0 || verb == "configure" ? status : launch(plan);
}

constexpr Verb kContainerVerbs[] = {
    {"run", "[ROLE]",
     "Configure and launch. Started as root in an image, it first gives the data directories to user 1000. Like every "
     "command there, it then becomes that user, unless KZ_KEEP_ROOT is true. All output goes to standard output. "
     "SIGTERM triggers a controlled shutdown, after which the exit status is 143, or 0 for the console.",
     run_container},
    {"configure", "[ROLE]",
     "Write kafka.properties or zookeeper.properties to /etc/kafka, or to a temporary directory if that is not "
     "writable.",
     run_container},
    {"launch", "[ROLE]", "Start the server from the file that configure wrote.", run_container},
    {"print", "[ROLE]",
     "Show the resulting configuration with the source of each key, without secrets, and name the variables that have "
     "no effect. It changes nothing, but runs commands such as HOSTNAME_COMMAND.",
     run_container},
    {"health", "[ROLE]",
     "Exit with status 0 if the servers of this container are ready, and otherwise with 1. It needs no credentials, "
     "even if all listeners use TLS or SASL. Without ROLE, it also succeeds in a container that runs no server.",
     run_container},
    {"live", "[ROLE]", "Only check that the servers respond. It succeeds without a quorum.", run_container}};

}  // namespace
}  // namespace container

const Command kContainerCommand{
    .name = "container",
    .aliases = {},
    .summary = "Configure and run the servers of an image",
    .synopsis = "VERB [kafka|zookeeper|ui|all]",
    .description =
        "The command of kz's container images. It understands the environment variables and mounted files of "
        "wurstmeister's, Confluent's, Bitnami's, Apache's and Debezium's images and of the official ZooKeeper image, "
        "in any mix. The role defaults to $KZ_ROLE, and then to kafka. The role all is ZooKeeper, a broker and the web "
        "console.",
    .options = {},
    .grammar = Grammar::kPlain,
    .run = nullptr,
    .examples =
        "kz container print\n"
        "kz container run zookeeper\n"
        "kz container health\n",
    .verbs = container::kContainerVerbs};

}  // namespace kz::cmd
