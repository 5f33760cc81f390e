// kafka-server-start runs one broker as a process, and kafka-server-stop stops it.
// Source: bin/kafka-server-start.sh, kafka-server-stop.sh, kafka-run-class.sh, Kafka.scala @ 3.4.0.
#include "cmd/kafka/kafka_server.h"

#include <fmt/ranges.h>

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "cmd/checks/machine.h"
#include "cmd/cli/argument_advice.h"
#include "cmd/cli/command.h"
#include "cmd/cli/help.h"
#include "cmd/environment/config_providers.h"
#include "cmd/environment/home_jars.h"
#include "cmd/environment/log4j.h"
#include "cmd/environment/system_properties.h"
#include "cmd/environment/zk_login.h"
#include "cmd/environment/zk_tls.h"
#include "cmd/process/container_user.h"
#include "cmd/process/daemon.h"
#include "cmd/process/logging.h"
#include "cmd/process/process_title.h"
#include "cmd/process/service_notifier.h"
#include "cmd/process/shutdown_deadline.h"
#include "cmd/server/common/jmx_exporter.h"
#include "cmd/server/common/jps_entry.h"
#include "cmd/server/embedded_zookeeper.h"
#include "cmd/server/kafka/broker.h"
#include "cmd/server/kafka/broker_config.h"
#include "cmd/server/kafka/broker_listeners.h"
#include "cmd/server/kafka/broker_zookeeper.h"
#include "cmd/server/kafka/session_watchdog.h"
#include "cmd/server/node_storage.h"
#include "core/base/error_text.h"
#include "core/broker/metrics_endpoint/metrics_writer.h"
#include "core/broker/zk/zk_reads.h"
#include "core/config/environment.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "core/text/overridden_lines.h"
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

bool set_in_environment(const char* name) {
  const char* given = std::getenv(name);
  return given != nullptr && *given != 0;
}

// The log directory of kafka-run-class.sh: $LOG_DIR, or ../logs relative to the script.
std::string log_directory(const Invocation& invocation) {
  if (set_in_environment("LOG_DIR")) return std::getenv("LOG_DIR");
  const size_t slash = invocation.called_path.rfind('/');
  const std::string bin = slash == std::string::npos ? "." : invocation.called_path.substr(0, slash);
  return bin + "/../logs";
}

std::vector<std::string> process_environment() {
  std::vector<std::string> all;
  for (char** variable = environ; *variable != nullptr; ++variable) all.emplace_back(*variable);
  return all;
}

// The variables that apply over the file. `kz container` has already merged them into a file that it generated.
std::vector<std::string> environment_over(const std::string& file) {
  // A pipe, as from the shell's <(...), can be read only once.
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(file, ignored)) return process_environment();
  const auto text = storage::posix_fs().read_file(file);
  return text && text->starts_with(config::kVariablesAppliedLine) ? std::vector<std::string>() : process_environment();
}

// Configuration from variables such as KAFKA_LISTENERS, following the convention of Kafka's container images.
config::ConfigMap container_variables() { return config::config_from_environment(process_environment()); }

// Whether a foreground broker writes log files: only if it was started through the script name or LOG_DIR is set. A
// daemon always writes them.
bool writes_log_files(const Invocation& invocation) {
  std::string_view name = invocation.called_path;
  name.remove_prefix(name.rfind('/') == std::string_view::npos ? 0 : name.rfind('/') + 1);
  return name.starts_with("kafka-server-start") || set_in_environment("LOG_DIR");
}

// Loads the JAAS file and the broker's SASL and TLS settings for ZooKeeper, from its configuration and the system
// properties.
Fallible<void> read_logins(server::BrokerOptions& options, bool embedded_zookeeper) {
  KZ_TRY(ZkProperties zookeeper, load_system_properties(Launcher::kKafkaServer));
  KZ_TRY(options.jaas, load_jaas_file(zookeeper));
  if (embedded_zookeeper) return {};
  KZ_TRY(options.zookeeper_login, zk_client_login(zookeeper));
  options.zookeeper_frame_max = zk_frame_max(zookeeper, broker::kZkResponseBytesMax);
  add_kafka_properties({options.properties.values.begin(), options.properties.values.end()}, zookeeper);
  KZ_TRY(options.zookeeper_tls, zk_client_tls(zookeeper));
  return {};
}

int cannot_start(const std::string& problem) {
  std::fprintf(stderr, "%s\n", problem.c_str());
  return 1;
}

// The servers of one process, in the order of their start.
struct RunningServers {
  std::unique_ptr<server::JmxExporter> jmx_exporter;     // null without its -javaagent option
  std::unique_ptr<server::EmbeddedZooKeeper> zookeeper;  // null without KRaft configuration
  std::unique_ptr<server::BrokerServer> broker;
};

Fallible<std::unique_ptr<RunningServers>> start_servers(server::BrokerOptions options,
                                                        const std::optional<config::KraftNode>& kraft) {
  const log::Logger log("kafka.server.KafkaServer");
  auto out = std::make_unique<RunningServers>();
  KZ_TRY(out->jmx_exporter, server::JmxExporter::start({Launcher::kKafkaServer, broker::example_mbeans}));
  options.jmx_exporter = out->jmx_exporter.get();
  if (kraft) {
    const std::string path = server::metadata_store_path(*kraft);
    log.info("Accepting KRaft configuration: the metadata is kept in {} by an embedded ZooKeeper without a port", path);
    for (const std::string& note : kraft->notes) log.warn("{}", note);
    KZ_TRY(out->zookeeper, server::EmbeddedZooKeeper::start(storage::posix_fs(), path, options.on_fatal));
    options.embedded_zookeeper = out->zookeeper->dialer();
  }
  KZ_TRY(out->broker, server::BrokerServer::start(storage::posix_fs(), std::move(options)));
  if (kraft) {
    // Testcontainers and health checks wait for the first words of these lines.
    log.info("Transitioning from RECOVERY to RUNNING: the logs are loaded, and the broker accepts requests");
    log.info("Kafka Server started: kz node {} with an embedded ZooKeeper, serving the protocol of Kafka 3.9",
             kraft->id);
  }
  return out;
}

// Returns the mistakes that do not prevent a start, and that the validation of the configuration does not find.
std::vector<std::string> listener_mistakes(const BrokerSetup& setup) {
  std::vector<std::string> out;
  for (const kafka::Endpoint& endpoint : setup.loaded.config.bind_endpoints) {
    if (const auto name = loopback_name_finding(endpoint.host, "")) out.push_back(name->what + "; " + name->remedy);
  }
  if (setup.kraft) return out;  // there are no other brokers to log in to
  const config::BrokerConfigs configs(setup.options.properties.values);
  if (const auto login = server::check_own_password(configs, setup.options.jaas); !login)
    out.push_back(login.error().text());
  return out;
}

int serve(const Invocation& invocation, BrokerSetup setup, const std::vector<std::string>& mistakes, ServerLog logging,
          Daemon* daemon) {
  server::BrokerOptions options = std::move(setup.options);
  std::unique_ptr<SessionWatchdog> watchdog;
  // An embedded ZooKeeper ends with the broker, and closes the old session at its next start.
  if (const char* setting = std::getenv("KZ_SESSION_WATCHDOG");
      !setup.kraft && (setting == nullptr || std::string_view(setting) != "off")) {
    watchdog = SessionWatchdog::make(server::zookeeper_of(setup.loaded.config, options), options.zookeeper_tls);
  }
  if (watchdog)
    options.on_session = [&watchdog](const broker::ZkClientPort::SavedSession& s) { watchdog->set_session(s); };
  const std::vector<std::string> class_args(invocation.args.begin() + (daemon != nullptr ? 1 : 0),
                                            invocation.args.end());
  add_class_to_title("kafka.Kafka", class_args);
  bool failed = false;
  options.on_fatal = [&failed](const std::string&) {
    failed = true;
    request_stop();
  };
  options.give_up = stop_requested;
  hold_stop_signals();
  const log::Logger log("kafka.server.KafkaServer");
  if (daemon != nullptr) logging.out_file = daemon->out_file();
  start_server_logging(logging);
  const server::JpsEntry jps("kafka.Kafka", class_args, Launcher::kKafkaServer);
  if (const config::ConfigMap variables = config::config_from_environment(setup.environment); !variables.empty()) {
    log.info("Configuration keys set by KAFKA_* environment variables: {}",
             join(variables, ", ", [](const auto& variable) { return variable.first; }));
  }
  if (const auto ignored = config::ignored_variables(setup.environment); ignored && !ignored->empty()) {
    log.warn("Ignoring environment variables that match no configuration key: {}{}", fmt::join(*ignored, ", "),
             set_in_environment("KAFKA_LOG_DIR") ? " (use KAFKA_LOG_DIRS for data, LOG_DIR for log files)" : "");
  }
  for (const std::string& line : setup.overridden) log.warn("{}", line);
  for (const std::string& mistake : mistakes) log.warn("{}", mistake);
  ServiceNotifier notifier;
  options.on_waiting = [daemon, &notifier](const std::string& what) {
    if (daemon != nullptr) daemon->report_waiting(what);
    notifier.waiting_for(what);
  };
  auto server = start_servers(std::move(options), setup.kraft);
  if (!server && !failed && stop_requested()) {
    stop_logging();
    return kSignalStatus + wait_for_stop_signal();
  }
  if (!server) {
    log::Logger("kafka.Kafka$").error("Exiting Kafka due to fatal exception during startup.");
    stop_logging();
    std::fprintf(stderr, "%s\n", server.error().text().c_str());
    return 1;
  }
  if (daemon != nullptr) daemon->report_serving();
  notifier.started();
  const int signal = wait_for_stop_signal();
  notifier.stopping(ms(setup.loaded.config.kz_shutdown_timeout_ms));
  if (!failed) {
    log::Logger("org.apache.kafka.common.utils.LoggingSignalHandler")
        .info("Terminating process due to signal {}", signal == SIGINT   ? "SIGINT"
                                                      : signal == SIGHUP ? "SIGHUP"
                                                                         : "SIGTERM");
  }
  {
    const ShutdownDeadline deadline(
        ms(setup.loaded.config.kz_shutdown_timeout_ms),
        "The next start recovers the logs. If the disks need more time, raise kz.shutdown.timeout.ms");
    (*server)->broker->stop();
    server->reset();
  }
  stop_logging();
  return failed ? 1 : kSignalStatus + signal;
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
  const std::string directory = log_directory(invocation);
  const bool files = arguments->daemon || writes_log_files(invocation);
  const auto created = files ? create_log_directory(directory) : Status{};
  ServerLog logging{.broker_directory = files ? directory : ""};
  load_kafka_log4j(invocation.called_path, logging.broker_directory, LoggingServer::kBroker, logging);
  warn_of_jars(storage::parent_directory(invocation.called_path) + "/../libs", logging.warnings);
  const std::vector<std::string> mistakes = listener_mistakes(*setup);
  if (!arguments->daemon) return serve(invocation, std::move(*setup), mistakes, std::move(logging), nullptr);
  const std::string out = directory + "/kafkaServer.out";
  const auto cannot_log = [](const std::string& path, const Error& error) {
    std::fprintf(stderr, "kafka-server-start: %s: %s\n", path.c_str(), error_text(error).c_str());
    hint("set LOG_DIR to a directory that you can write to");
    return 1;
  };
  if (!created) return cannot_log(directory, created.error());
  auto daemon = Daemon::fork_off(out);
  if (!daemon) return cannot_log(out, daemon.error());
  if (daemon->is_daemon()) return serve(invocation, std::move(*setup), mistakes, std::move(logging), &*daemon);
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

// `written` holds the file.
Fallible<void> check_variables_agree(const std::vector<std::string>& environment, config::ServerProperties written,
                                     const config::ConfigMap& overrides) {
  written.add("--override", overrides);
  // The file may refer to the variable itself, as in ${env:KAFKA_BROKER_ID}. The caller reports an invalid reference.
  config::ConfigMap resolved = written.values;
  resolved.merge(config::config_from_environment(environment));
  if (!resolve_variables(resolved)) resolved.clear();
  std::erase_if(resolved, [&](const auto& entry) { return !written.values.contains(entry.first); });
  const std::vector<std::string> lines = config::contradicting_variables(environment, written, resolved);
  if (lines.empty()) return {};
  return failure(fmt::format(
      "the environment contradicts the configuration:\n  {}\nUnset these variables to keep the configuration, or write "
      "their values into the file. To let variables override the file, run the command as `kz kafka-server-start` or "
      "`kz storage`",
      fmt::join(lines, "\n  ")));
}

// Merges the file, the environment and --override. Sets `warnings` to the file's lines that later ones override.
Fallible<config::ServerProperties> merge_sources(const std::string& file, const config::ConfigMap& overrides,
                                                 VariableRule rule, std::vector<std::string>& warnings) {
  config::ServerProperties out;
  if (!file.empty()) {
    const auto text = storage::posix_fs().read_file(file);
    if (!text) return failure(file + ": " + error_text(text.error()) + unreadable_file_advice(file));
    const auto properties = parse_properties(*text);
    if (!properties) {
      return failure(file + ":" + std::to_string(properties.error().detail) + ": malformed \\uxxxx escape");
    }
    out.add(file, *properties);
    warnings = overridden_lines(file, *properties);
  }
  const std::vector<std::string> environment = environment_over(file);
  if (rule == VariableRule::kMustAgree && !file.empty())
    KZ_RETURN_IF_ERROR(check_variables_agree(environment, out, overrides));
  out.add("environment", config::config_from_environment(environment));
  out.add("--override", overrides);
  KZ_RETURN_IF_ERROR(resolve_variables(out.values));
  return out;
}

}  // namespace

VariableRule variable_rule(const Invocation& invocation) {
  const bool by_script_name = !invocation.by_own_name() || invocation.script_name() == invocation.called_path;
  return by_script_name && !storage::posix_fs().exists(kImageMark) ? VariableRule::kMustAgree : VariableRule::kOverride;
}

Fallible<config::ServerProperties> read_server_properties(const std::string& file, const config::ConfigMap& overrides,
                                                          VariableRule rule) {
  std::vector<std::string> warnings;
  return merge_sources(file, overrides, rule, warnings);
}

std::expected<BrokerSetup, std::vector<config::ConfigProblem>> read_broker_setup(const std::string& file,
                                                                                 const config::ConfigMap& overrides,
                                                                                 VariableRule rule) {
  const auto reject = [](const std::string& message) {
    return std::unexpected(std::vector{config::ConfigProblem{"", 0, "", "", message}});
  };
  BrokerSetup out;
  auto properties = merge_sources(file, overrides, rule, out.overridden);
  if (!properties) return reject("kafka-server-start: " + properties.error().text());
  out.environment = environment_over(file);
  if (const auto ignored = config::ignored_variables(out.environment); !ignored) return reject(ignored.error().text());
  if (config::is_kraft_config(properties->values)) {
    auto node = config::translate_kraft_config(*properties);
    if (!node) return std::unexpected(std::vector{std::move(node.error())});
    out.kraft = std::move(*node);
  }
  out.options.properties = out.kraft ? out.kraft->broker : std::move(*properties);
  KZ_TRY(out.loaded, server::validate_broker_config(out.options.properties, storage::posix_fs()));
  if (auto ok = read_logins(out.options, out.kraft.has_value()); !ok) return reject(ok.error().text());
  return out;
}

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
        "$LOG_DIR/kafkaServer.out. LOG_DIR defaults to ../logs, relative to the command. --override sets a property "
        "and may be repeated. --version prints the version.\n\n"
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
