#include "cmd/kafka/kafka_server.h"

#include <algorithm>
#include <cstdio>

#include "cmd/checks/machine.h"
#include "cmd/cli/argument_advice.h"
#include "cmd/cli/help.h"
#include "cmd/environment/home_jars.h"
#include "cmd/environment/log4j.h"
#include "cmd/environment/system_properties.h"
#include "cmd/kafka/broker_run.h"
#include "cmd/process/container_user.h"
#include "cmd/server/kafka/broker_config.h"
#include "cmd/server/kafka/broker_listeners.h"
#include "cmd/server/node_storage.h"
#include "core/base/error_text.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr int kDaemonStartMs = 30000;
constexpr int kDaemonWaitMs = 5000;   // while the broker waits for another server
constexpr int kDaemonQuietMs = 1200;  // of that time, before the launcher shows the broker's warnings

struct StartArguments {
  bool daemon = false;
  std::string file;
  config::ConfigMap overrides;
};

int usage(const Invocation& invocation) {
  std::printf("USAGE: %s [-daemon] server.properties [--override property=value]*\n", invocation.script_name().c_str());
  if (!argument_advice(invocation).empty()) return 1;  // run_command() has named the cause
  hint("give the broker's file, such as config/server.properties; -daemon comes before it, and --override after it");
  return 1;
}

// The error is the complete message to print.
Fallible<StartArguments> parse(const std::vector<std::string>& args) {
  StartArguments out;
  size_t i = 0;
  if (i < args.size() && (args[i] == "-daemon" || args[i] == "--daemon")) {
    out.daemon = true;
    ++i;
  }
  if (i < args.size()) out.file = args[i++];
  std::string stray;
  for (; i < args.size(); ++i) {
    std::string word = args[i];
    if (word == "--override" || word.starts_with("--override=")) {
      if (word == "--override") {
        if (++i == args.size()) return failure("Option override requires an argument");
        word = args[i];
      } else {
        word = word.substr(std::string("--override=").size());
      }
      const size_t equals = word.find('=');
      out.overrides[word.substr(0, equals)] = equals == std::string::npos ? "" : word.substr(equals + 1);
    } else if (word.starts_with("-")) {
      return failure(word.substr(word.find_first_not_of('-') == std::string::npos ? 0 : word.find_first_not_of('-')) +
                     " is not a recognized option");
    } else {
      append_separated(stray, ",", word);
    }
  }
  if (!stray.empty()) return failure("Found non argument parameters: " + stray);
  return out;
}

// Whether a foreground broker writes log files: only if it was started through the script name or LOG_DIR is set. A
// daemon always writes them.
bool writes_log_files(const Invocation& invocation) {
  std::string_view name = invocation.called_path;
  name.remove_prefix(name.rfind('/') == std::string_view::npos ? 0 : name.rfind('/') + 1);
  return name.starts_with("kafka-server-start") || !process_variable("LOG_DIR").empty();
}

int cannot_start(const std::string& problem) {
  std::fprintf(stderr, "%s\n", problem.c_str());
  return 1;
}

// Returns the mistakes that do not prevent a start, and that the validation of the configuration does not find.
std::vector<std::string> listener_mistakes(const BrokerSetup& setup) {
  std::vector<std::string> out;
  for (const kafka::Endpoint& endpoint : setup.loaded.config.bind_endpoints) {
    if (const auto name = loopback_name_finding(endpoint.host, ""))
      out.push_back(name->message() + "; " + name->remedy());
  }
  if (setup.kraft) return out;  // there are no other brokers to log in to
  const config::BrokerConfigs configs(setup.options.properties.values);
  if (const auto login = server::check_own_password(configs, setup.options.jaas); !login)
    out.push_back(login.error().text());
  return out;
}

int start(const Invocation& invocation, const Parsed&) {
  // In a container, the whole configuration may come from the environment.
  const config::ConfigMap variables = container_variables();
  const bool in_environment = variables.contains("zookeeper.connect") || config::is_kraft_config(variables);
  if (invocation.args.empty() && !in_environment) return usage(invocation);
  if (!invocation.args.empty() && invocation.args[0] == "--help") {
    std::fputs(command_help(invocation).c_str(), stdout);
    return 0;
  }
  if (std::ranges::count(invocation.args, "--version") > 0) {
    std::printf("3.9.1 (kz " KZ_VERSION ")\n");
    return 0;
  }
  const auto arguments = parse(invocation.args);
  if (!arguments) {
    std::fprintf(stderr, "%s\n", arguments.error().text().c_str());
    return usage(invocation);
  }
  if (arguments->file.empty() && !in_environment) return usage(invocation);
  // Report an invalid configuration as a plain message, before any file is created.
  auto setup = read_broker_setup(arguments->file, arguments->overrides, variable_rule(invocation));
  if (!setup) return cannot_start(server::config_problems_text(setup.error()));
  if (!prepare_server_in_image(setup->kraft ? setup->kraft->dirs : setup->loaded.config.data_dirs)) return 1;
  if (setup->kraft) {
    const auto usable = server::check_node_storage(storage::posix_fs(), *setup->kraft);
    if (!usable) return cannot_start(usable.error().text());
  }
  const std::string directory = kafka_log_directory(invocation.called_path);
  const bool files = arguments->daemon || writes_log_files(invocation);
  const auto created = files ? create_log_directory(directory) : Status{};
  ServerLog logging{.broker_directory = files ? directory : ""};
  load_kafka_log4j(invocation.called_path, logging.broker_directory, LoggingServer::kBroker, logging);
  warn_of_jars(storage::parent_directory(invocation.called_path) + "/../libs", logging.warnings);
  const std::vector<std::string> mistakes = listener_mistakes(*setup);
  if (!arguments->daemon) return run_broker(invocation, std::move(*setup), mistakes, std::move(logging), nullptr);
  const std::string out = directory + "/kafkaServer.out";
  const auto cannot_log = [](const std::string& path, const Error& error) {
    std::fprintf(stderr, "kafka-server-start: %s: %s\n", path.c_str(), error_text(error).c_str());
    hint("set LOG_DIR to a directory that you can write to");
    return 1;
  };
  if (!created) return cannot_log(directory, created.error());
  auto daemon = Daemon::fork_off(out);
  if (!daemon) return cannot_log(out, daemon.error());
  if (daemon->is_daemon()) return run_broker(invocation, std::move(*setup), mistakes, std::move(logging), &*daemon);
  // Apache's script always returns 0 immediately. kz waits, so that it can report a failed start.
  for (const std::string& mistake : setup->loaded.mistakes) hint(mistake);
  for (const std::string& mistake : mistakes) hint(mistake);
  Daemon::State state = daemon->wait(kDaemonStartMs, kDaemonQuietMs);
  if (state == Daemon::State::kRunning) {
    if (!daemon->print_lines(" WARN ", "ZooKeeper") && daemon->waiting_for().starts_with("ZooKeeper") &&
        !daemon->output().contains("Connected.")) {
      const std::string& file = arguments->file;
      hint("waiting for " + daemon->waiting_for() +
           (file.empty() ? "" : "; `kz doctor " + shell_quote_for_display(file) + "` tests that address"));
    }
    state = daemon->wait(kDaemonWaitMs - kDaemonQuietMs, kDaemonWaitMs);
  }
  switch (state) {
    case Daemon::State::kServing:
      return 0;
    case Daemon::State::kRunning:
      std::fprintf(stderr, "kafka-server-start: the broker (process %d) is not ready yet%s%s\n", daemon->pid(),
                   daemon->waiting_for().empty() ? "" : ": it is waiting for ", daemon->waiting_for().c_str());
      hint("startup continues in the background; its output is in " + out);
      return 0;
    case Daemon::State::kExited:
      break;
  }
  constexpr size_t kOutputTailBytes = 2000;  // bytes of output to show, extended back to the start of a line
  const std::string text = daemon->output();
  std::fprintf(
      stderr, "kafka-server-start: the broker did not start; %s ends with:\n%s", out.c_str(),
      text.substr(text.size() > kOutputTailBytes ? text.rfind('\n', text.size() - kOutputTailBytes) + 1 : 0).c_str());
  return 1;
}

int stop(const Invocation& invocation, const Parsed&) {
  if (!invocation.args.empty() && invocation.args[0] == "--help") {
    std::fputs(command_help(invocation).c_str(), stdout);
    return 0;
  }
  // Newer scripts of Apache select servers with these options. Ignoring them would also stop the others.
  for (const std::string& argument : invocation.args) {
    if (!argument.starts_with("--node-id") && !argument.starts_with("--process-role")) continue;
    std::fprintf(stderr, "kafka-server-stop: %s is not supported. To stop one broker, send SIGTERM to its process.\n",
                 argument.c_str());
    return 1;
  }
  // The spaces exclude classes such as com.example.kafka.KafkaApplication.
  return signal_servers("kafka", find_servers(" kafka.Kafka ", {"kafka-server-start"}), process_variable("SIGNAL"));
}

}  // namespace

const Command kKafkaServerStartCommand{
    .name = "kafka-server-start",
    .aliases = {"kafka-server-start.sh", "kafka.Kafka"},
    .summary = "Start a Kafka broker",
    .synopsis = "[-daemon] server.properties [--override property=value]*",
    .description =
        "Starts a broker in the foreground and logs to standard output. If LOG_DIR is set or the command is run as "
        "kafka-server-start.sh, the broker also writes server.log, controller.log and state-change.log to $LOG_DIR and "
        "rolls them by size. ../config/log4j.properties, or the file that -Dlog4j.configuration in KAFKA_LOG4J_OPTS "
        "names, sets other levels, files and sizes. SIGTERM or SIGINT triggers a clean shutdown.\n\n"
        "-daemon must be the first argument. It runs the broker in the background and redirects its output to "
        "$LOG_DIR/kafkaServer.out. LOG_DIR defaults to ../logs, relative to the command, or /var/log/kz for /usr/bin. "
        "--override sets a property and may be repeated. --version prints the version.\n\n"
        "KAFKA_* environment variables override the file, and --override overrides both. The variable name is KAFKA_ "
        "or KAFKA_CFG_ followed by the key in upper case, with _ for a dot, __ for an underscore and ___ for a dash: "
        "for example KAFKA_BROKER_ID. If KAFKA_ZOOKEEPER_CONNECT or KAFKA_PROCESS_ROLES is set, the file is "
        "optional. Under the name kafka-server-start.sh and outside of kz's images, a variable that contradicts the "
        "file stops the start.\n\n"
        "kz accepts KRaft configuration for a single node with process.roles=broker,controller. Format its directories "
        "with `kz storage` first. The node keeps its metadata in an embedded ZooKeeper that listens on no port, and "
        "does not open the controller listener.\n\n"
        "Set kz.metrics.port to enable the metrics endpoint. It listens on loopback unless kz.metrics.host is set. It "
        "serves /metrics for Prometheus, a liveness check at /live, and a readiness check at /ready. The metric names "
        "match those of kafka_exporter and of the JMX exporter's sample rules.\n\n"
        "With -javaagent:jmx_prometheus_javaagent.jar=[HOST:]PORT:FILE in KAFKA_OPTS or EXTRA_ARGS, the broker serves "
        "that port with the rules in that file, as the JMX exporter does. Other agents and JMX_PORT have no effect.\n\n"
        "If the broker is killed, a small watchdog process closes its ZooKeeper session immediately. Other brokers "
        "then take over its partitions without waiting for zookeeper.session.timeout.ms. Set KZ_SESSION_WATCHDOG=off "
        "to disable the watchdog.",
    .options = {},
    .grammar = Grammar::kRaw,
    .run = start,
    .examples =
        "kz kafka-server-start config/server.properties\n"
        "kz kafka-server-start -daemon config/server.properties --override broker.id=1\n"
        "kz kafka-server-start config/kraft/server.properties\n"};

const Command kKafkaServerStopCommand{
    .name = "kafka-server-stop",
    .aliases = {"kafka-server-stop.sh"},
    .summary = "Stop all Kafka brokers on this machine",
    .synopsis = "",
    .description =
        "Sends SIGTERM to every broker process on this machine that the user is allowed to signal. It does not wait "
        "for them to exit. The exit status is 1 if there is none, so "
        "`while kz kafka-server-stop; do sleep 1; done` waits. Set SIGNAL to send another signal.",
    .options = {},
    .grammar = Grammar::kRaw,
    .run = stop,
    .examples = "kz kafka-server-stop\n"};

}  // namespace kz::cmd
