#include "cmd/dev/dev.h"

#include <errno.h>
#include <fmt/format.h>
#include <unistd.h>

#include <climits>
#include <cstdio>

#include "cmd/cli/config_toml.h"
#include "cmd/dev/dev_console.h"
#include "cmd/dev/dev_verbs.h"
#include "cmd/environment/config_providers.h"
#include "cmd/process/container_user.h"
#include "cmd/process/daemon.h"
#include "cmd/process/logging.h"
#include "cmd/process/shutdown_deadline.h"
#include "cmd/server/dev_server.h"
#include "cmd/terminal/rows.h"
#include "core/base/error_text.h"
#include "core/base/failure.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "net/socket.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr int64_t kBrokersMax = 32;  // each has about 15 threads

constexpr Option kOptions[] = {
    {"brokers", ArgKind::kInt, "N",
     "Number of brokers. They get the ids 0, 1, ... and consecutive ports starting at --port. The default replication "
     "factor is the number of brokers, up to 3.",
     "1"},
    {"port", ArgKind::kInt, "PORT", "Port of the first broker. 0 picks a free port and prints it.", "9092"},
    {"zookeeper-port", ArgKind::kInt, "PORT", "ZooKeeper's client port. 0 picks a free port and prints it.", "2181"},
    {"metrics-port", ArgKind::kInt, "PORT",
     "Port of the first broker's metrics endpoint (/metrics for Prometheus, /live and /ready). The other brokers and "
     "then ZooKeeper use the following ports. 0 picks free ports and prints them. Disabled by default."},
    {"ui-port", ArgKind::kInt, "PORT",
     "Port of the web console. 0 picks a free port and prints it. Default: 8080, or a free port if that is taken."},
    {"no-ui", ArgKind::kFlag, "", "Do not start the web console."},
    {"data-dir", ArgKind::kString, "DIR",
     "Data directory. Default: $XDG_DATA_HOME/kz/dev or ~/.local/share/kz/dev, with the suffix -N for N brokers."},
    {"host", ArgKind::kString, "ADDRESS", "The address that all servers listen on.", "127.0.0.1"},
    {"advertised-host", ArgKind::kString, "NAME",
     "The host name advertised to clients. Default: --host, or this machine's name if --host is 0.0.0.0."},
    {"config", ArgKind::kString, "FILE",
     "A server.properties file for the brokers. kz dev overrides the listeners, zookeeper.connect and log.dirs, and "
     "also broker.id if there are several brokers."},
    {"fresh", ArgKind::kFlag, "", "Delete all existing data first. Only allowed on a directory that kz dev created."},
    {"verbose", ArgKind::kFlag, "", "Log to standard output instead of kz-dev.log in the data directory."},
    {.name = "output",
     .kind = ArgKind::kString,
     .metavar = kFormatNames,
     .help = "Output format. The field names are stable.",
     .short_name = 'o',
     .choices = kFormatNames},
};

constexpr Verb kDevVerbs[] = {
    {"status", "", "List the servers.", "output", run_dev_verb},
    {"start", "BROKER", "Start a stopped broker with its data.", "", run_dev_verb},
    {"stop", "[BROKER]", "Perform a controlled shutdown of a broker, or stop the whole cluster.", "", run_dev_verb},
    {"restart", "[BROKER]", "Restart one broker, or each in turn.", "", run_dev_verb},
    {"kill", "BROKER", "Simulate a crash of a broker.", "", run_dev_verb}};

int print_dev_error(const std::string& why) {
  std::fprintf(stderr, "kz dev: %s\n", why.c_str());
  return 1;
}

Fallible<config::ServerProperties> read_config(const std::string& file) {
  config::ServerProperties properties;
  if (file.empty()) return properties;
  KZ_TRY(const auto text, with_context(storage::posix_fs().read_file(file), file));
  const auto parsed = parse_properties(text);
  if (!parsed) return failure(file + ":" + std::to_string(parsed.error().detail) + ": malformed \\uxxxx escape");
  properties.add(file, *parsed);
  KZ_RETURN_IF_ERROR(with_context(resolve_variables(properties.values), file));
  return properties;
}

Fallible<uint16_t> port_of(const Parsed& parsed, const char* name) {
  const int64_t n = parsed.number(name);
  if (n >= 0 && n <= UINT16_MAX) return static_cast<uint16_t>(n);
  return failure("--" + std::string(name) + " " + std::to_string(n) + ": the port must be between 0 and 65535");
}

// Returns the line that lists the metrics endpoints, or "" if they are disabled.
std::string metrics_of(const server::DevServer& dev, const std::string& host) {
  if (dev.zookeeper_metrics_port() == 0) return "";
  std::string out = "metrics on ";
  for (const auto& b : dev.brokers()) out += "http://" + host_port_text(host, b.metrics_port) + "/metrics, ";
  return out + "ZooKeeper on http://" + host_port_text(host, dev.zookeeper_metrics_port()) + "/metrics\n";
}

// `kz` is the command by which the user started this program.
void print_banner(const std::string& kz, const server::DevServer& dev, const server::DevOptions& options,
                  const std::string& log, const ui::Console* console) {
  const std::string here = options.listens_everywhere() ? "localhost" : options.host;
  std::string_view name = options.advertised_host.empty() ? here : options.advertised_host;
  if (name.starts_with('[')) name = split_host_port(name).host;
  const std::string addresses = join(dev.brokers(), ",", [&](const auto& b) { return host_port_text(name, b.port); });
  const bool cluster = options.brokers > 1;
  // Without an address, the commands would go to the current context, or else to the default port.
  const bool by_default =
      dev.brokers().front().port == 9092 && (name == "127.0.0.1" || name == "localhost") && current_context().empty();
  const std::string server = by_default ? "" : " -b " + addresses;
  fmt::print("kz dev started: ZooKeeper on {}, {} on {}\n{}{}data in {}{}\n\n",
             host_port_text(options.host, dev.zookeeper_port()),
             cluster ? "brokers 0 to " + std::to_string(options.brokers - 1) : "broker", addresses,
             metrics_of(dev, here), console != nullptr ? "web console on " + console->url() + "\n" : "",
             options.data_dir, log);
  fmt::print(
      "Try:\n"
      "  {0} topics create hello -p 3{1}\n"
      "  echo world | {0} produce hello{1}\n"
      "  {0} consume hello{1}\n",
      kz, server);
  if (cluster) {
    const std::string where =
        options.data_dir == default_dev_directory(options.brokers) ? "" : " --data-dir " + options.data_dir;
    fmt::print(
        "  {0} dev stop 1{1}        # also: start, restart, kill, status\n"
        "  {0} topics describe hello{2}\n",
        kz, where, server);
  }
  std::printf("\nPress Ctrl-C to stop. The data is kept.\n");
  std::fflush(stdout);
}

Fallible<server::DevOptions> dev_options(const Parsed& parsed, int64_t brokers) {
  server::DevOptions options;
  options.brokers = static_cast<int>(brokers);
  KZ_TRY(const auto port, port_of(parsed, "port"));
  KZ_TRY(const auto zookeeper_port, port_of(parsed, "zookeeper-port"));
  if (port != 0 && port + brokers - 1 > UINT16_MAX) {
    return failure(fmt::format("--port {}: {} consecutive ports would exceed 65535", port, brokers));
  }
  if (parsed.has("metrics-port")) {
    KZ_TRY(const auto metrics, port_of(parsed, "metrics-port"));
    if (metrics + brokers > UINT16_MAX) {
      return failure(fmt::format("--metrics-port {}: {} consecutive ports would exceed 65535", metrics, brokers + 1));
    }
    options.metrics_port = metrics;
  }
  options.port = port;
  options.zookeeper_port = zookeeper_port;
  options.host = parsed.get("host");
  options.advertised_host = parsed.get("advertised-host");
  for (const char* name : {"host", "advertised-host"}) {
    if (const std::string host = parsed.get(name); host.find_first_of(" \t/,@") != std::string::npos) {
      return failure("--" + std::string(name) + " '" + host + "': expected a host name or an IP address");
    }
  }
  options.data_dir = parsed.has("data-dir") || !parsed.get("data-dir").empty() ? parsed.get("data-dir")
                                                                               : default_dev_directory(options.brokers);
  if (options.data_dir.empty() || options.data_dir.contains(',')) {
    return failure("--data-dir '" + options.data_dir +
                   "': expected a directory name with no comma (log.dirs is a list)");
  }
  options.fresh = parsed.has("fresh");
  KZ_TRY(options.config, read_config(parsed.get("config")));
  return options;
}

// Whether another process is listening on one of the requested ports.
bool has_port_conflict(const server::DevOptions& options) {
  const auto in_use = [&](uint16_t first, int count) {
    for (int i = 0; first != 0 && i < count; ++i) {
      const auto fd = net::listen_socket(options.host, static_cast<uint16_t>(first + i), 1, -1);
      if (fd) ::close(*fd);
      if (!fd && fd.error().code == Errc::kAddressInUse) return true;
    }
    return false;
  };
  return in_use(options.zookeeper_port, 1) || in_use(options.port, options.brokers) ||
         in_use(options.metrics_port.value_or(0), options.brokers + 1);
}

int run_dev(const Invocation& invocation, const Parsed& parsed) {
  const int64_t brokers = parsed.number("brokers");
  if (brokers < 1 || brokers > kBrokersMax) {
    return print_dev_error(fmt::format("--brokers {}: must be from 1 to {}", brokers, kBrokersMax));
  }
  auto read = dev_options(parsed, brokers);
  if (!read) return print_dev_error(read.error().text());
  server::DevOptions& options = *read;
  std::optional<uint16_t> ui_port;
  if (parsed.has("ui-port")) {
    const auto port = port_of(parsed, "ui-port");
    if (!port) return print_dev_error(port.error().text());
    ui_port = *port;
  }
  bool failed = false;
  options.on_fatal = [&failed](const std::string& why) {
    if (!std::exchange(failed, true)) std::fprintf(stderr, "kz dev: %s\n", why.c_str());
    request_stop();
  };
  options.give_up = stop_requested;

  if (!prepare_server_in_image({options.data_dir})) return 1;
  hold_stop_signals();
  std::string log;
  if (!parsed.has("verbose")) {
    // The log file is in the data directory, so verify and mark the directory before logging starts. --fresh is applied
    // here, because applying it later would delete the log file.
    auto lock =
        server::DevServer::prepare_directory(storage::posix_fs(), options.data_dir, options.fresh, options.brokers);
    if (!lock) return print_dev_error(lock.error().text());
    options.fresh = false;
    log = options.data_dir + "/kz-dev.log";
  }
  start_server_logging({.console = log.empty(), .file = log});
  // An unusable audit log prevents the start. start_dev_console() reports the other invalid settings.
  if (const auto settings = ui::read_settings(Parsed()); settings && !parsed.has("no-ui")) {
    if (const auto opened = ui::AuditLog::open(settings->audit_log); !opened) {
      stop_logging();
      return print_dev_error(opened.error().text());
    }
  }
  auto dev = server::DevServer::start(storage::posix_fs(), options);
  if (!dev) {
    stop_logging();
    if (stop_requested()) return failed ? 1 : 128 + wait_for_stop_signal();
    std::string why = dev.error().text();
    if (has_port_conflict(options)) {
      why = why.substr(0, why.find_last_not_of('.') + 1) +
            " (--port 0, --zookeeper-port 0 and --metrics-port 0 pick free ports)";
    }
    return print_dev_error(why);
  }
  const auto control = DevControl::listen(
      options.data_dir, [&](const auto& words) { return handle_dev_verb(**dev, options.host, words); });
  if (!control) {
    std::fprintf(stderr, "kz dev: %s/control: %s; `kz dev status`, start, stop and kill will not reach this instance\n",
                 options.data_dir.c_str(), error_text(control.error()).c_str());
  }
  std::unique_ptr<ui::Console> console;
  if (!parsed.has("no-ui")) {
    auto started = start_dev_console(**dev, options, ui_port);
    if (started) {
      console = std::move(*started);
    } else {
      std::fprintf(stderr, "kz dev: the web console is not available: %s\n", started.error().text().c_str());
    }
  }
  const bool in_path = std::string_view(program_invocation_name).find('/') == std::string_view::npos;
  print_banner(in_path ? "kz" : invocation.called_path, **dev, options, log.empty() ? "" : " (log file: kz-dev.log)",
               console.get());
  wait_for_stop_signal();
  const ShutdownDeadline deadline(kShutdownTimeout, "The next start recovers the logs");
  console.reset();
  if (control) (*control)->close();
  (*dev)->stop();
  dev->reset();
  return failed ? 1 : 0;
}

}  // namespace

const Command kDevCommand{
    .name = "dev",
    .aliases = {},
    .summary = "Run a local ZooKeeper and Kafka cluster",
    .synopsis = "[VERB] [OPTION]...",
    .description =
        "Starts a ZooKeeper server and a Kafka broker in one process, prints their addresses and the data directory, "
        "and runs until Ctrl-C. The defaults suit local development: the internal topics have one replica, and "
        "consumer groups have no initial rebalance delay.\n\n"
        "It also starts the web console (see `kz help ui`). If --host is not a loopback address, the console listens "
        "on it only if it has users, and otherwise on 127.0.0.1.\n\n"
        "With --brokers 3, it runs a cluster whose brokers you can stop and start individually from another terminal. "
        "If you started the cluster with --data-dir, pass the same option with each verb.\n\n"
        "The exit status is 1 if a port is in use, or if the data directory is in use, is not writable or was created "
        "for a different number of brokers.",
    .options = kOptions,
    .grammar = Grammar::kPlain,
    .run = run_dev,
    .examples =
        "kz dev\n"
        "kz dev --brokers 3 --fresh\n"
        "kz dev kill 2\n"
        "kz dev status -o json\n",
    .verbs = kDevVerbs,
    .common_options = "brokers|data-dir"};

}  // namespace kz::cmd
