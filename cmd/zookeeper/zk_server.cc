// kz zk-server (zkServer.sh): start, start-foreground, stop, restart, status, version and print-cmd.
// Source: bin/zkServer.sh @ 3.8.0. The messages, output streams and exit statuses match the script.
#include "cmd/zookeeper/zk_server.h"
#include "cmd/cli/command_line.h"
#include "cmd/environment/home_jars.h"
#include "cmd/environment/log4j.h"
#include "cmd/environment/system_properties.h"
#include "cmd/process/logging.h"

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdio>
#include <cstring>

#include "cmd/cli/help.h"
#include "cmd/environment/config_file.h"
#include "cmd/environment/zk_tls.h"
#include "cmd/process/daemon.h"
#include "cmd/server_setup/zk_script_env.h"
#include "cmd/tool/command_context.h"
#include "cmd/tool/run_command.h"
#include "cmd/zk_client/four_letter_client.h"
#include "cmd/zookeeper/zk_run.h"
#include "core/ports/net.h"
#include "core/text/escape.h"
#include "core/text/host_port.h"
#include "core/text/text.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

std::expected<zk::ZooConfig, zk::ConfigError> load_script_config(const ZkScriptEnv& env) {
  const auto properties =
      load_system_properties(Launcher::kZooKeeperServer, [&env](const char* name) { return env.variable(name); });
  if (!properties) return std::unexpected(zk::ConfigError{properties.error().text()});
  return load_zoo_config(env.config_file, *properties);
}

// conf/log4j.properties sees the variables of the script as system properties.
ServerLog script_logging(const ZkScriptEnv& env) {
  auto properties = load_system_properties(Launcher::kZooKeeperServer, [&env](const char* name) {
                      return env.variable(name);
                    }).value_or(zk::SystemProperties());
  const std::string root_logger = env.variable("ZOO_LOG4J_PROP");
  properties.emplace("zookeeper.root.logger", root_logger.empty() ? "INFO,CONSOLE" : root_logger);
  properties.emplace("zookeeper.log.dir", env.log_dir);
  properties.emplace("zookeeper.log.file", env.log_name);
  ServerLog log = env.log;
  load_log4j(env.config_dir, properties, LoggingServer::kZooKeeper, log);
  warn_of_jars(env.bin_dir + "/../lib", log.warnings);
  return log;
}

int run_script_server(const ZkScriptEnv& env, zk::ZooConfig config, Daemon* daemon) {
  const auto variable = [&env](const char* name) { return env.variable(name); };
  return run_zookeeper(env.config_file, std::move(config), Launcher::kZooKeeperServer, variable, script_logging(env),
                       daemon);
}

// The script sleeps for a second after kill. kz waits for the process to exit, for at most this long.
constexpr int kStopWaitMs = 30000;

template <class... A>
void out(fmt::format_string<A...> f, A&&... a) {
  fmt::print(stdout, f, std::forward<A>(a)...);
  std::fflush(stdout);
}
template <class... A>
void err(fmt::format_string<A...> f, A&&... a) {
  fmt::print(stderr, f, std::forward<A>(a)...);
}

std::string own_path() {
  std::array<char, 4096> path{};
  const ssize_t n = ::readlink("/proc/self/exe", path.data(), path.size() - 1);
  return n > 0 ? std::string(path.data(), static_cast<size_t>(n)) : "kz";
}

// Whether the process is a ZooKeeper server. A stale pid file must not cause an unrelated process to be killed.
bool is_zookeeper(pid_t pid) {
  const std::string line = lower(command_line_of(pid));
  for (const char* word : {"zookeeper", "zkserver", "zk-server", "quorumpeermain"}) {
    if (line.find(word) != std::string::npos) return true;
  }
  return false;
}

struct Script {
  ZkScriptEnv env;
  std::string called;  // $0
  std::string config_text;
  bool config_readable = false;
  std::string data_dir;
  std::string pid_file;
  bool strict = false;  // see strict_exit()
};

int zk_server_usage(const Script& script) {
  err("Usage: {} [--config <conf-dir>] {{start|start-foreground|stop|version|restart|status|print-cmd}}\n",
      script.called);
  const auto& args = script.env.args;
  const std::string near = nearest(args.empty() ? "" : lower(args[0].substr(args[0].starts_with("--") ? 2 : 0)),
                                   {"start", "start-foreground", "stop", "version", "restart", "status", "print-cmd"});
  hint(near.empty() ? "the subcommand comes first, and the file after it: `" + script.called + " start [FILE]`"
                    : "did you mean " + near + "?");
  return script.strict ? 1 : 0;
}

void print_jmx_settings(const ZkScriptEnv& env) {
  const std::string jmx = env.variable("JMXDISABLE");
  if (!jmx.empty() && jmx != "false") return err("JMX disabled by user request\n");
  err("ZooKeeper JMX enabled by default\n");
  const std::string port = env.variable("JMXPORT");
  if (port.empty()) return;
  const auto or_else = [&](const char* name, const char* otherwise) {
    const std::string value = env.variable(name);
    return value.empty() ? std::string(otherwise) : value;
  };
  err("ZooKeeper remote JMX Port set to {}\n", port);
  err("ZooKeeper remote JMX authenticate set to {}\n", or_else("JMXAUTH", "false"));
  err("ZooKeeper remote JMX ssl set to {}\n", or_else("JMXSSL", "false"));
  err("ZooKeeper remote JMX log4j set to {}\n", or_else("JMXLOG4J", "true"));
  if (const std::string host = env.variable("JMXHOSTNAME"); !host.empty())
    err("ZooKeeper remote JMX Hostname set to {}\n", host);
}

void hint_at_config_file(const ZkScriptEnv& env) {
  const std::string sample = env.config_dir + "/zoo_sample.cfg";
  if (env.args.size() > 1) {
    hint(
        "a plain file name is looked up in the configuration directory; pass a path (./zoo.cfg), or set the "
        "directory with --config");
  } else if (storage::posix_fs().exists(sample)) {
    hint(fmt::format("to start with the sample configuration, run: cp {} {}", shell_quote_for_display(sample),
                     shell_quote_for_display(env.config_file)));
  } else {
    hint("pass the path of zoo.cfg after the subcommand, or its directory with --config");
  }
}

// Runs the part of the script that precedes the subcommand. Returns an exit status if that part fails.
std::optional<int> prepare(Script& script) {
  const auto& env = script.env;
  print_jmx_settings(env);
  err("Using config: {}\n", env.config_file);
  if (!env.log_valid) err("{}\n", env.log_valid.error());
  auto& fs = storage::posix_fs();
  if (auto text = fs.read_file(env.config_file)) {
    script.config_text = std::move(*text);
    script.config_readable = true;
  } else {
    err("grep: {}: {}\n", env.config_file, read_error_text(text.error()));
    hint_at_config_file(env);
  }
  script.data_dir = config_value(script.config_text, "dataDir");
  if (!env.variable("ZOO_DATADIR_AUTOCREATE_DISABLE").empty()) {
    const std::string log_dir = config_value(script.config_text, "dataLogDir");
    if (!fs.exists(script.data_dir + "/version-2")) {
      out("ZooKeeper data directory is missing at {} fix the path or run initialize\n", script.data_dir);
      return 1;
    }
    if (!log_dir.empty() && !fs.exists(log_dir + "/version-2")) {
      out("ZooKeeper txnlog directory is missing at {} fix the path or run initialize\n", log_dir);
      return 1;
    }
    script.env.variables["SERVER_JVMFLAGS"].insert(0, "-Dzookeeper.datadir.autocreate=false ");
  }
  script.pid_file = env.variable("ZOOPIDFILE");
  if (script.pid_file.empty()) script.pid_file = script.data_dir + "/zookeeper_server.pid";
  return std::nullopt;
}

void create_pid_and_log_directories(const Script& script) {
  auto& fs = storage::posix_fs();
  for (const std::string& dir : {storage::parent_directory(script.pid_file), script.env.log_dir}) {
    if (dir.empty() || fs.exists(dir)) continue;
    const bool holds_data = dir == script.data_dir;
    if (const Status created = holds_data ? fs.create_directories(dir) : create_log_directory(dir); !created)
      err("mkdir: cannot create directory '{}': {}\n", dir, std::strerror(static_cast<int>(created.error().detail)));
  }
}

// Returns the process in the pid file, if it is a running ZooKeeper server.
std::optional<pid_t> running_server(const Script& script) {
  const auto pid = read_pid_file(script.pid_file);
  return pid && process_alive(*pid) && is_zookeeper(*pid) ? pid : std::nullopt;
}

int start(const Script& script) {
  out("Starting zookeeper ... ");
  if (const auto pid = running_server(script)) {
    out("already running as process {}.\n", *pid);
    hint("use restart to apply a change; a second server on this machine needs its own dataDir and ports");
    return 1;
  }
  // Load the configuration before forking, so that errors appear on the terminal and not only in the .out file.
  auto config = load_script_config(script.env);
  if (!config) {
    out("FAILED TO START\n");
    err("{}\n", config.error().message);
    return script.config_readable && config.error().unsupported ? kExitBadConfig : 1;
  }
  const std::vector<std::string> mistakes = note_zoo_mistakes(script.env.config_file, *config);
  std::fflush(stdout);
  create_pid_and_log_directories(script);
  auto daemon = Daemon::fork_off(script.env.out_file);
  if (!daemon) {
    out("SERVER DID NOT START\n");
    err("{}: {}\n", script.env.out_file, std::strerror(static_cast<int>(daemon.error().detail)));
    hint(daemon.error().code == Errc::kPermission
             ? "start it as the user who owns this file's directory and dataDir, or use chown -R to take them over"
             : "set ZOO_LOG_DIR to a directory that you can write to");
    return 1;
  }
  if (daemon->is_daemon()) {
    return run_script_server(script.env, std::move(*config), &*daemon);
  }
  if (const Status written = write_pid_file(script.pid_file, daemon->pid()); !written) {
    out("FAILED TO WRITE PID\n");
    err("{}: {}\n", script.pid_file, std::strerror(static_cast<int>(written.error().detail)));
    hint("dataDir must be a directory that you can write to; the server's number belongs in the file myid inside it");
    return 1;
  }
  const bool failed = wait_for_start(*daemon) == Daemon::State::kExited;
  out("{}\n", failed ? "FAILED TO START" : "STARTED");
  if (failed) err("{}\n", daemon->last_line());
  print_zoo_mistakes(mistakes, *daemon);
  if (failed) hint("for details, see " + script.env.out_file);
  return failed ? 1 : 0;
}

int start_foreground(const Script& script) {
  auto config = load_script_config(script.env);
  if (!config) {
    err("{}\nInvalid config, exiting abnormally\n", config.error().message);
    return kExitBadConfig;
  }
  note_zoo_mistakes(script.env.config_file, *config);
  create_pid_and_log_directories(script);
  return run_script_server(script.env, std::move(*config), nullptr);
}

int stop(const Script& script) {
  out("Stopping zookeeper ... ");
  const auto readable = storage::posix_fs().read_file(script.pid_file);
  if (!readable && readable.error().code == Errc::kNotFound) {
    out("no zookeeper to stop (could not find file {})\n", script.pid_file);
    return script.strict && !script.config_readable ? 1 : 0;
  }
  if (!readable) {
    out("FAILED TO STOP\n");
    err("{}: {}\n", script.pid_file, std::strerror(static_cast<int>(readable.error().detail)));
    hint("run this as the user who owns dataDir, or with sudo");
    return 1;
  }
  const auto pid = read_pid_file(script.pid_file);
  const bool ours = pid && process_alive(*pid) && is_zookeeper(*pid);
  if (ours && ::kill(*pid, SIGTERM) != 0) {
    out("FAILED TO STOP\n");
    err("kill: ({}) - {}\n", *pid, std::strerror(errno));
    hint("the server is still running and belongs to another user; stop it as that user, or with sudo");
    return 1;
  }
  if (ours && !wait_for_exit(*pid, kStopWaitMs)) {
    out("FAILED TO STOP\n");
    hint(fmt::format("process {} did not exit within {} s after SIGTERM", *pid, kStopWaitMs / 1000));
    return 1;
  }
  if (!ours) {
    err("kill: ({}) - No such process\n", pid.value_or(0));
    if (pid && process_alive(*pid))
      hint(fmt::format("process {} is not a ZooKeeper server and was not signaled", *pid));
  }
  (void)storage::posix_fs().remove(script.pid_file);
  out("STOPPED\n");
  return 0;
}

struct ClientAddress {
  std::string port;
  std::string host = "localhost";
  bool secure = false;
};

// Returns what follows the semicolon in the server.N line of the static or the dynamic file; empty if nothing does.
std::string client_part_of_server_line(const std::string& text, const std::string& myid) {
  const auto of_server = [&](std::string_view config) {
    const std::string line = config_value(config, "server." + myid);
    const size_t semicolon = line.rfind(';');
    return semicolon == std::string::npos ? "" : line.substr(semicolon + 1);
  };
  std::string found = of_server(text);
  if (found.empty()) {
    out("Client port not found in static config file. Looking in dynamic config file.\n");
    const std::string dynamic = config_value(text, "dynamicConfigFile");
    found = of_server(storage::posix_fs().read_file(dynamic).value_or(""));
  }
  if (found.empty()) out("Client port not found in the server configs\n");
  return found;
}

// Finds the address that `status` connects to, printing the same progress messages as the script. Returns nullopt if no
// port is configured.
std::optional<ClientAddress> client_address(const Script& script) {
  const std::string& text = script.config_text;
  const auto digits = [](const std::string& s) {
    return !s.empty() && std::all_of(s.begin(), s.end(), [](unsigned char c) { return std::isdigit(c) != 0; });
  };
  ClientAddress address;
  if (std::string host = config_value(text, "clientPortAddress"); !host.empty()) address.host = std::move(host);
  address.port = config_value(text, "clientPort");
  if (!digits(address.port)) {
    address.port.clear();
    std::string myid = storage::posix_fs().read_file(script.data_dir + "/myid").value_or("");
    myid.erase(std::min(myid.find_last_not_of(" \t\r\n") + 1, myid.size()));
    if (!digits(myid)) {
      out("myid could not be determined, will not able to locate clientPort in the server configs.\n");
    } else {
      const std::string found = client_part_of_server_line(text, myid);
      const HostPortParts parts = split_host_port(found);
      if (parts.port) address.host = parts.host;
      address.port = parts.port.value_or(found);
    }
  }
  if (!address.port.empty()) return address;
  out("Client port not found. Looking for secureClientPort in the static config.\n");
  address.port = config_value(text, "secureClientPort");
  if (address.port.empty()) {
    out("Unable to find either secure or unsecure client port in any configs. Terminating.\n");
    return std::nullopt;
  }
  address.secure = true;
  address.host = config_value(text, "secureClientPortAddress");
  if (address.host.empty()) address.host = "localhost";
  return address;
}

int status(const Script& script) {
  const auto address = client_address(script);
  if (!address) return 1;
  out("Client port found: {}. Client address: {}. Client SSL: {}.\n", address->port, address->host, address->secure);
  // Like the script's Java client, take the TLS settings from the client's system properties.
  const auto system = load_system_properties(Launcher::kZooKeeperTool);
  if (!system) hint(system.error().text());
  ZkProperties properties = system.value_or(ZkProperties());
  properties["zookeeper.client.secure"] = address->secure ? "true" : "false";
  const auto tls = zk_client_tls(properties);
  if (!tls) hint(tls.error().text());
  const auto port = parse_port(trim(address->port));
  if (!port) {
    out("Error contacting service. It is probably not running.\n");
    hint("the client port " + address->port + " is not a number from 1 to 65535; correct it in " +
         script.env.config_file);
    return 1;
  }
  const auto response =
      tls ? send_four_letter_word(address->host, *port, "srvr", *tls) : Result<std::string>(fail(net::kTlsRejected));
  const admin::ZooKeeperHealth server = admin::parse_srvr(response.value_or(""));
  if (server.mode == admin::kNoQuorumMode) {
    out("Error contacting service. It is running, but serves no requests: it has no quorum of servers yet.\n");
    hint("`kz doctor " + shell_quote_for_display(script.env.config_file) +
         "` tests the connections to the other servers");
    return 1;
  }
  if (!server.mode.empty()) {  // Apache's script also succeeds for a read-only server
    out("Mode: {}\n", server.mode);
    return 0;
  }
  if (address->secure) {
    if (tls && !response &&
        (response.error().code == net::kTlsRejected || response.error().what == kClosedInTlsHandshake))
      hint(response.error().what);
    out(" \n"
        "Note: We used secureClientPort ({}) to establish connection, but we failed. The 'status'\n"
        "  command establishes a client connection to the server to execute diagnostic commands. Please make sure you\n"
        "  provided all the Client SSL connection related parameters in the CLIENT_JVMFLAGS environment variable! "
        "E.g.:\n"
        "  CLIENT_JVMFLAGS=\"-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty\n"
        "  -Dzookeeper.ssl.trustStore.location=/tmp/clienttrust.jks -Dzookeeper.ssl.trustStore.password=password\n"
        "  -Dzookeeper.ssl.keyStore.location=/tmp/client.jks -Dzookeeper.ssl.keyStore.password=password\n"
        "  -Dzookeeper.client.secure=true\" ./zkServer.sh status\n"
        " \n",
        address->port);
  }
  out("Error contacting service. It is probably not running.\n");
  if (const auto pid = running_server(script)) {
    hint(fmt::format("the server is running as process {}, but did not report its mode; see {}", *pid,
                     script.env.out_file));
  } else if (!response && response.error().code == Errc::kRefused) {
    hint("nothing is listening at " + host_port_text(address->host, *port) +
         "; a server from the subcommand start logs to " + script.env.out_file);
  }
  return 1;
}

int print_cmd(const Script& script) {
  out("\"{}\" zk-server --config \"{}\" start-foreground \"{}\" > \"{}\" 2>&1 < /dev/null\n", own_path(),
      script.env.config_dir, script.env.config_file, script.env.out_file);
  return 0;
}

int version() {
  out("Apache ZooKeeper, version 3.9.4 (kz " KZ_VERSION ")\n");
  return 0;
}

int run_zk_server(const Invocation& invocation, const Parsed&) {
  if (std::ranges::any_of(invocation.args, is_help_option)) return print_text(command_help(invocation));
  Script script;
  script.called = invocation.script_name();
  script.strict = strict_exit(invocation);
  Invocation given = invocation;
  // Releases before 3.4 ran in the foreground when a configuration file was the only argument.
  if (given.args.size() == 1 && storage::posix_fs().exists(given.args[0]))
    given.args.insert(given.args.begin(), "start-foreground");
  script.env = zk_script_env(given);
  export_client_flags(script.env);
  const std::string verb = script.env.args.empty() ? "" : script.env.args[0];
  if (verb == "version") return version();
  if (const auto failed = prepare(script)) return *failed;
  if (verb == "start") return start(script);
  if (verb == "start-foreground") return start_foreground(script);
  if (verb == "stop") return stop(script);
  if (verb == "restart") {
    const int stopped = stop(script);
    return stopped != 0 ? stopped : start(script);
  }
  if (verb == "status") return status(script);
  if (verb == "print-cmd") return print_cmd(script);
  return zk_server_usage(script);
}

constexpr Option kZkServerOptions[] = {
    {.name = "config",
     .kind = ArgKind::kString,
     .metavar = "conf-dir",
     .help = "The directory that contains zoo.cfg. Must come before the subcommand."},
};

}  // namespace

const Command kZkServerCommand{
    .name = "zk-server",
    .aliases = {"zkServer", "zkServer.sh"},
    .summary = "Start, stop or check a ZooKeeper server",
    .synopsis = "[--config CONF-DIR] {start|start-foreground|stop|restart|status|version|print-cmd} [ZOO.CFG]",
    .description =
        "Controls a ZooKeeper server, like zkServer.sh. The default configuration is ../conf/zoo.cfg or "
        "../etc/zookeeper/zoo.cfg, relative to the command. When run as kz, it also tries ../zookeeper/conf/zoo.cfg. "
        "--config or ZOOCFGDIR sets the configuration directory, and ZOOCFG sets the file name. The last argument may "
        "be a file name in that directory, or a path.\n\n"
        "start runs the server in the background and writes its process id to zookeeper_server.pid in dataDir, or to "
        "$ZOOPIDFILE. The server logs to zookeeper-$USER-server-$HOSTNAME.out in $ZOO_LOG_DIR. If audit.enable is set, "
        "the audit log is zookeeper_audit.log in the same directory. stop waits until the server has exited. status "
        "connects to the client port and prints the server's mode (leader, follower, observer or standalone).\n\n"
        "The server's exit status is 143 after SIGTERM, 130 after SIGINT, 2 for an invalid configuration, 3 for an "
        "unusable data directory, 14 if the election port cannot be bound, and 1 for other errors.",
    .options = kZkServerOptions,
    .grammar = Grammar::kRaw,
    .run = run_zk_server,
    .examples =
        "kz zk-server start /etc/zookeeper/zoo.cfg\n"
        "kz zk-server --config /etc/zookeeper status\n"
        "kz zk-server --config /etc/zookeeper stop\n",
};

}  // namespace kz::cmd
