// kafka-server-start and kafka-server-stop: one broker as a process. Source: bin/kafka-server-start.sh,
// kafka-server-stop.sh, kafka-run-class.sh, Kafka.scala @ 3.4.0.
#include "cmd/kafka/kafka_server.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "cmd/cli/command.h"
#include "cmd/cli/help.h"
#include "cmd/environment/config_providers.h"
#include "cmd/environment/system_properties.h"
#include "cmd/environment/zk_login.h"
#include "cmd/environment/zk_tls.h"
#include "cmd/process/daemon.h"
#include "cmd/process/logging.h"
#include "cmd/process/process_title.h"
#include "cmd/process/session_watchdog.h"
#include "cmd/process/shutdown_deadline.h"
#include "cmd/server/kafka/broker.h"
#include "cmd/server/kafka/broker_config.h"
#include "cmd/server/kafka/broker_zookeeper.h"
#include "core/base/error_text.h"
#include "core/broker/zk/zk_reads.h"
#include "core/config/environment.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr int kDaemonStartMs = 30000;
constexpr int kDaemonWaitMs = 5000;  // for others

struct StartArguments {
  bool daemon = false;
  bool version = false;
  std::string file;
  broker::ConfigMap overrides;
};

int usage(const Invocation& invocation) {
  std::printf("USAGE: %s [-daemon] server.properties [--override property=value]*\n", invocation.script_name().c_str());
  return 1;
}

// The whole message as the error.
std::expected<StartArguments, std::string> parse(const std::vector<std::string>& args) {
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
    if (word == "--version") {
      out.version = true;
    } else if (word == "--override" || word.starts_with("--override=")) {
      if (word == "--override") {
        if (++i == args.size()) return std::unexpected("Option override requires an argument");
        word = args[i];
      } else {
        word = word.substr(std::string("--override=").size());
      }
      const size_t equals = word.find('=');
      out.overrides[word.substr(0, equals)] = equals == std::string::npos ? "" : word.substr(equals + 1);
    } else if (word.starts_with("-")) {
      return std::unexpected(
          word.substr(word.find_first_not_of('-') == std::string::npos ? 0 : word.find_first_not_of('-')) +
          " is not a recognized option");
    } else {
      stray += (stray.empty() ? "" : ",") + word;
    }
  }
  if (!stray.empty()) return std::unexpected("Found non argument parameters: " + stray);
  return out;
}

bool set_in_environment(const char* name) {
  const char* given = std::getenv(name);
  return given != nullptr && *given != 0;
}

// Where kafka-run-class.sh puts logs: $LOG_DIR, else logs beside the directory of the script.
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

// KAFKA_LISTENERS=... and its like, as container images take them.
broker::ConfigMap container_variables() { return broker::config_from_environment(process_environment()); }

// Log files are written as by the script: always in the background, in the foreground when the command was called by
// the script's name or LOG_DIR says where.
bool writes_log_files(const Invocation& invocation) {
  std::string_view name = invocation.called_path;
  name.remove_prefix(name.rfind('/') == std::string_view::npos ? 0 : name.rfind('/') + 1);
  return name.starts_with("kafka-server-start") || set_in_environment("LOG_DIR");
}

// The configuration: file, environment, --override. The error is for standard error.
std::expected<broker::ServerProperties, std::string> server_properties(const StartArguments& arguments) {
  broker::ServerProperties out;
  if (!arguments.file.empty()) {
    const auto text = storage::posix_fs().read_file(arguments.file);
    if (!text) return std::unexpected("kafka-server-start: " + arguments.file + ": " + error_text(text.error()));
    const auto properties = parse_properties(*text);
    if (!properties) {
      return std::unexpected(arguments.file + ":" + std::to_string(properties.error().detail) +
                             ": malformed \\uxxxx escape");
    }
    out.add(arguments.file, *properties);
  }
  KZ_CHECK(broker::ignored_variables(process_environment()));
  out.add("environment", container_variables());
  out.add("--override", arguments.overrides);
  if (auto ok = resolve_variables(out.values); !ok) return std::unexpected("kafka-server-start: " + ok.error());
  return out;
}

// How the broker reaches and convinces ZooKeeper, and whom it lets in: properties and system properties.
std::expected<void, std::string> read_logins(server::BrokerOptions& options) {
  KZ_TRY(ZkProperties zookeeper, load_system_properties(Launcher::kKafkaServer));
  KZ_TRY(options.jaas, load_jaas_file(zookeeper));
  KZ_TRY(options.zookeeper_login, zk_client_login(zookeeper));
  options.zookeeper_frame_max = zk_frame_max(zookeeper, broker::kZkResponseBytesMax);
  add_kafka_properties({options.properties.values.begin(), options.properties.values.end()}, zookeeper);
  auto tls = zk_client_tls(zookeeper);
  if (!tls) return std::unexpected(tls.error());
  options.zookeeper_tls = std::move(*tls);
  return {};
}

int cannot_start(const std::string& problem) {
  std::fprintf(stderr, "%s\n", problem.c_str());
  return 1;
}

// log_dir: for the log files; "" = standard output only.
int serve(BrokerSetup setup, const std::string& log_dir, Daemon* daemon) {
  server::BrokerOptions options = std::move(setup.options);
  std::unique_ptr<SessionWatchdog> will;
  if (const char* wanted = std::getenv("KZ_LAST_WILL"); wanted == nullptr || std::string_view(wanted) != "off") {
    will = SessionWatchdog::make(server::zookeeper_of(setup.loaded.config, options), options.zookeeper_tls);
  }
  if (will) options.on_session = [&will](const broker::ZkClientPort::SavedSession& s) { will->remember(s); };
  add_to_title(kBrokerTitle);
  bool failed = false;
  options.on_fatal = [&failed](const std::string&) {
    failed = true;
    request_stop();
  };
  options.give_up = stop_requested;
  if (daemon != nullptr) options.on_waiting = [daemon](const std::string& what) { daemon->report_waiting(what); };
  hold_stop_signals();
  const log::Logger log("kafka.server.KafkaServer");
  if (!start_broker_logging(log::Level::kInfo, log_dir)) {
    log.warn("{}: no log file can be written there; log lines go to standard output only", log_dir);
  }
  if (const broker::ConfigMap variables = container_variables(); !variables.empty()) {
    std::string names;
    for (const auto& [name, value] : variables) names += (names.empty() ? "" : ", ") + name;
    log.info("Taken from KAFKA_... variables of the environment: {}", names);
  }
  if (const auto ignored = broker::ignored_variables(process_environment()); ignored && !ignored->empty()) {
    log.warn("Ignoring environment variables that name no configuration key: {}{}", fmt::join(*ignored, ", "),
             set_in_environment("KAFKA_LOG_DIR") ? " (KAFKA_LOG_DIRS says where data goes, LOG_DIR where log files go)"
                                                 : "");
  }
  if (set_in_environment("KAFKA_LOG4J_OPTS")) {
    log.warn("KAFKA_LOG4J_OPTS has no effect: there is no log4j; LOG_DIR says where log files go");
  }
  auto server = server::BrokerServer::start(storage::posix_fs(), std::move(options));
  if (!server && !failed && stop_requested()) {
    stop_logging();
    return kSignalStatus + wait_for_stop_signal();
  }
  if (!server) {
    log::Logger("kafka.Kafka$").error("Exiting Kafka due to fatal exception during startup.");
    stop_logging();
    std::fprintf(stderr, "%s\n", server.error().c_str());
    return 1;
  }
  if (daemon != nullptr) daemon->report_serving();
  const int signal = wait_for_stop_signal();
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
    (*server)->stop();
    server->reset();
  }
  stop_logging();
  return failed ? 1 : kSignalStatus + signal;
}

int start(const Invocation& invocation, const Parsed&) {
  // A container's start: everything in the environment.
  const bool in_environment = container_variables().contains("zookeeper.connect");
  if (invocation.args.empty() && !in_environment) return usage(invocation);
  if (!invocation.args.empty() && invocation.args[0] == "--help") {
    std::fputs(command_help(*invocation.command).c_str(), stdout);
    return 0;
  }
  const auto arguments = parse(invocation.args);
  if (!arguments) {
    std::fprintf(stderr, "%s\n", arguments.error().c_str());
    return usage(invocation);
  }
  if (arguments->version) {
    std::printf("3.4.0 (kz " KZ_VERSION ")\n");
    return 0;
  }
  if (arguments->file.empty() && !in_environment) return usage(invocation);
  // A wrong configuration is reported before anything is created, without log decoration.
  auto setup = read_broker_setup(arguments->file, arguments->overrides);
  if (!setup) return cannot_start(server::config_problems_text(setup.error()));
  const std::string directory = log_directory(invocation);
  const bool files = arguments->daemon || writes_log_files(invocation);
  const auto made = files ? storage::posix_fs().create_directories(directory) : Status{};
  if (!arguments->daemon) return serve(std::move(*setup), files ? directory : "", nullptr);
  const std::string out = directory + "/kafkaServer.out";
  if (!made) {
    std::fprintf(stderr, "kafka-server-start: %s: %s\n", directory.c_str(), error_text(made.error()).c_str());
    return 1;
  }
  auto daemon = Daemon::fork_off(out);
  if (!daemon) {
    std::fprintf(stderr, "kafka-server-start: %s: %s\n", out.c_str(), error_text(daemon.error()).c_str());
    return 1;
  }
  if (daemon->is_daemon()) return serve(std::move(*setup), directory, &*daemon);
  // The script returns 0 at once whatever happens; a broker that cannot start is told here.
  switch (daemon->wait(kDaemonStartMs, kDaemonWaitMs)) {
    case Daemon::State::kServing:
      return 0;
    case Daemon::State::kRunning:
      std::fprintf(stderr, "kafka-server-start: the broker (process %d) does not serve yet%s%s\n", daemon->pid(),
                   daemon->waiting_for().empty() ? "" : ": it waits for ", daemon->waiting_for().c_str());
      hint("it goes on in the background; its output is in " + out);
      return 0;
    case Daemon::State::kGone:
      break;
  }
  constexpr size_t kShown = 2000;  // bytes, and the rest of the line in which they begin
  const std::string said = daemon->output();
  std::fprintf(stderr, "kafka-server-start: the broker did not start; %s ends with:\n%s", out.c_str(),
               said.substr(said.size() > kShown ? said.rfind('\n', said.size() - kShown) + 1 : 0).c_str());
  return 1;
}

// As the script's grep finds them, kz's too; and those of kz that are just starting.
std::vector<pid_t> brokers() {
  std::vector<pid_t> found = find_processes({"java", "kafka.Kafka"});
  for (const pid_t pid : find_processes({"kafka-server-start"})) {
    char target[4096];
    const ssize_t n = ::readlink(("/proc/" + std::to_string(pid) + "/exe").c_str(), target, sizeof target);
    if (n <= 0) continue;
    std::string_view exe(target, static_cast<size_t>(n));
    exe.remove_prefix(exe.rfind('/') + 1);
    if (exe.starts_with("kz") && std::ranges::find(found, pid) == found.end()) found.push_back(pid);
  }
  return found;
}

int stop(const Invocation& invocation, const Parsed&) {
  if (!invocation.args.empty() && invocation.args[0] == "--help") {
    std::fputs(command_help(*invocation.command).c_str(), stdout);
    return 0;
  }
  const std::vector<pid_t> pids = brokers();
  if (pids.empty()) {
    std::puts("No kafka server to stop");
    return 1;
  }
  int status = 0;
  for (const pid_t pid : pids) {
    if (::kill(pid, SIGTERM) == 0) continue;
    std::fprintf(stderr, "kafka-server-stop: process %d: ", pid);
    std::perror("");
    status = 1;
  }
  return status;
}

}  // namespace

std::expected<BrokerSetup, std::vector<broker::ConfigProblem>> read_broker_setup(const std::string& file,
                                                                                 const broker::ConfigMap& overrides) {
  const auto reject = [](const std::string& message) {
    return std::unexpected(std::vector{broker::ConfigProblem{"", 0, "", "", message}});
  };
  BrokerSetup out;
  auto properties = server_properties({.file = file, .overrides = overrides});
  if (!properties) return reject(properties.error());
  out.options.properties = std::move(*properties);
  KZ_TRY(out.loaded, server::validate_broker_config(out.options.properties, storage::posix_fs()));
  if (auto ok = read_logins(out.options); !ok) return reject(ok.error());
  return out;
}

const Command kKafkaServerStartCommand{
    "kafka-server-start",
    {"kafka-server-start.sh", "kafka.Kafka"},
    "start a Kafka broker from a server.properties file",
    "[-daemon] server.properties [--override property=value]*",
    "Starts a broker in the foreground; log lines go to standard output and, when the command is called by this name "
    "or LOG_DIR is set, to server.log, controller.log and state-change.log in $LOG_DIR, set aside each hour. SIGTERM "
    "and SIGINT stop it cleanly.\n\n"
    "-daemon, only as the first argument, leaves it in the background with its output in $LOG_DIR/kafkaServer.out "
    "(LOG_DIR is logs beside the directory of the command unless set). --override, any number of times, goes over the "
    "file. --version after the file prints the version.\n\n"
    "KAFKA_LISTENERS, KAFKA_BROKER_ID and so on in the environment (the key in capitals, with _ for a dot, __ for an "
    "underscore and ___ for a dash; "
    "KAFKA_CFG_ too) go over the file and below --override; with KAFKA_ZOOKEEPER_CONNECT no file is needed. "
    "KAFKA_LOG4J_OPTS has no effect and is named at start.\n\n"
    "kz.metrics.port=9404 in the file, or by --override, opens a port for monitors on loopback (kz.metrics.host gives "
    "it another address): /metrics for Prometheus, /live, and /ready, which says what is missing. Metrics have the "
    "names that dashboards of the JMX exporter and of kafka_exporter use.\n\n"
    "A second, tiny process ends the broker's ZooKeeper session at once if the broker is killed, so that other brokers "
    "take over its partitions without waiting for zookeeper.session.timeout.ms. KZ_LAST_WILL=off goes without it.",
    {},
    Grammar::kRaw,
    start};

const Command kKafkaServerStopCommand{"kafka-server-stop",
                                      {"kafka-server-stop.sh"},
                                      "stop the Kafka brokers of this machine",
                                      "",
                                      "Sends SIGTERM to every broker process on this machine that it may stop.",
                                      {},
                                      Grammar::kRaw,
                                      stop};

}  // namespace kz::cmd
