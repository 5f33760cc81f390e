// zookeeper-server-start.sh and zookeeper-server-stop.sh, as Kafka ships them.
// Source: bin/zookeeper-server-start.sh, bin/zookeeper-server-stop.sh, bin/kafka-run-class.sh @ 3.4.0.
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "cmd/cli/help.h"
#include "cmd/environment/home_jars.h"
#include "cmd/environment/log4j.h"
#include "cmd/environment/system_properties.h"
#include "cmd/process/daemon.h"
#include "cmd/process/logging.h"
#include "cmd/tool/run_command.h"
#include "cmd/zookeeper/zk_run.h"
#include "cmd/zookeeper/zk_server.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

std::string out_file(const Invocation& invocation) {
  const std::string dir = kafka_log_directory(invocation.called_path);
  (void)create_log_directory(dir);  // errors surface on open
  return dir + "/zookeeper.out";
}

int start_script(const Invocation& invocation, const Parsed&) {
  std::vector<std::string> args = invocation.args;
  if (args.empty()) {
    std::printf("USAGE: %s [-daemon] zookeeper.properties\n", invocation.script_name().c_str());
    return 1;
  }
  if (is_help_option(args[0])) return print_text(command_help(invocation));
  const bool background = args[0] == "-daemon" || args[0] == "--daemon";
  if (background) args.erase(args.begin());
  if (args.size() != 1) {
    std::fprintf(stderr, "Invalid config, exiting abnormally: one configuration file is expected\n");
    hint("the arguments are [-daemon] FILE, in this order");
    return kExitBadConfig;
  }
  const auto properties = load_system_properties(Launcher::kKafkaServer);
  auto config =
      properties ? load_zoo_config(args[0], *properties) : std::unexpected(zk::ConfigError{properties.error().text()});
  if (!config) {
    std::fprintf(stderr, "%s\nInvalid config, exiting abnormally\n", config.error().message.c_str());
    return kExitBadConfig;
  }
  const std::vector<std::string> mistakes = note_zoo_mistakes(args[0], *config);
  ServerLog log;
  const bool as_script = background || !invocation.by_own_name();
  load_kafka_log4j(invocation.called_path, as_script ? kafka_log_directory(invocation.called_path) : "",
                   LoggingServer::kZooKeeper, log);
  warn_of_jars(storage::parent_directory(invocation.called_path) + "/../libs", log.warnings);
  const auto run = [&](Daemon* daemon) {
    return run_zookeeper(args[0], std::move(*config), Launcher::kKafkaServer, process_variable, std::move(log), daemon);
  };
  if (!background) return run(nullptr);
  const std::string out = out_file(invocation);
  auto daemon = Daemon::fork_off(out);
  if (!daemon) {
    std::fprintf(stderr, "%s: %s\n", out.c_str(), std::strerror(static_cast<int>(daemon.error().detail)));
    hint("set LOG_DIR to a directory that you can write to");
    return 1;
  }
  if (daemon->is_daemon()) return run(&*daemon);
  // Apache's script does not wait. kz waits, so that it can report a failed start.
  const bool failed = wait_for_start(*daemon) == Daemon::State::kExited;
  print_zoo_mistakes(mistakes, *daemon);
  if (!failed) return 0;
  std::fprintf(stderr, "The ZooKeeper server did not start: %s\n", daemon->last_line().c_str());
  hint("for details, see " + out);
  return 1;
}

int stop_script(const Invocation& invocation, const Parsed&) {
  if (!invocation.args.empty() && is_help_option(invocation.args[0])) return print_text(command_help(invocation));
  const auto servers = find_servers("QuorumPeerMain", {"zookeeper-server-start", "zkServer", "zk-server"});
  return signal_servers("zookeeper", servers, process_variable("SIGNAL"));
}

constexpr Option kStartOptions[] = {
    {.name = "daemon", .help = "Run in the background; output goes to zookeeper.out in $LOG_DIR.", .one_dash = true},
};

}  // namespace

const Command kZooKeeperServerStartCommand{
    .name = "zookeeper-server-start",
    .aliases = {"zookeeper-server-start.sh", "org.apache.zookeeper.server.quorum.QuorumPeerMain"},
    .summary = "Start ZooKeeper from zookeeper.properties",
    .synopsis = "[-daemon] FILE",
    .description =
        "Runs a ZooKeeper server in the foreground and logs to standard output until it receives SIGTERM or SIGINT. "
        "With -daemon, the server runs in the background. -Dzookeeper.* settings are read from KAFKA_OPTS, EXTRA_ARGS "
        "and JAVA_TOOL_OPTIONS. With -javaagent:jmx_prometheus_javaagent.jar=[HOST:]PORT:FILE in one of them, the "
        "server serves that port with the rules in that file, as the JMX exporter does.",
    .options = kStartOptions,
    .grammar = Grammar::kRaw,
    .run = start_script,
    .examples =
        "kz zookeeper-server-start config/zookeeper.properties\n"
        "kz zookeeper-server-start -daemon config/zookeeper.properties\n",
};

const Command kZooKeeperServerStopCommand{
    .name = "zookeeper-server-stop",
    .aliases = {"zookeeper-server-stop.sh"},
    .summary = "Stop all ZooKeeper servers on this machine",
    .synopsis = "",
    .description =
        "Sends SIGTERM to every kz or Apache ZooKeeper server on this machine that the user is allowed to signal. Set "
        "SIGNAL to send another signal.",
    .options = {},
    .grammar = Grammar::kRaw,
    .run = stop_script,
    .examples = "kz zookeeper-server-stop\n",
};

}  // namespace kz::cmd
