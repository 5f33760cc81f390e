#include "cmd/dev/dev.h"

#include <errno.h>

#include <climits>
#include <cstdio>

#include "cmd/process/daemon.h"
#include "cmd/dev/dev_verbs.h"
#include "cmd/environment/config_providers.h"
#include "cmd/process/logging.h"
#include "cmd/terminal/rows.h"
#include "cmd/server/dev_server.h"
#include "cmd/process/shutdown_deadline.h"
#include "core/base/error_text.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr int64_t kBrokersMax = 32;  // of some 15 threads each

constexpr Option kOptions[] = {
    {"brokers", ArgKind::kInt, "number",
     "A cluster of so many brokers, 0, 1 and so on, on --port and those that follow it. Topics have 3 "
     "replicas then, or as many as there are brokers.",
     "1"},
    {"port", ArgKind::kInt, "port", "The broker's port; 0 takes any free one and prints it.", "9092"},
    {"zookeeper-port", ArgKind::kInt, "port", "ZooKeeper's port; 0 takes any free one and prints it.", "2181"},
    {"metrics-port", ArgKind::kInt, "port",
     "Pages for monitors, /metrics (Prometheus), /live and /ready: the broker's on this port, those of further brokers "
     "and ZooKeeper's /metrics on the ports that follow; 0 takes any free ones and prints them. Default: none."},
    {"data-dir", ArgKind::kString, "directory",
     "Where the data is kept. Default: $XDG_DATA_HOME/kz/dev, else ~/.local/share/kz/dev; dev-3 for three brokers."},
    {"host", ArgKind::kString, "address", "The address that all servers listen on.", "127.0.0.1"},
    {"advertised-host", ArgKind::kString, "name",
     "The name that clients are told to connect to. Default: the host, or this machine's name when that is 0.0.0.0."},
    {"config", ArgKind::kString, "file",
     "A server.properties to start from. Listeners, zookeeper.connect and log.dirs are kz dev's own, and the broker.id "
     "of several brokers."},
    {"fresh", ArgKind::kFlag, "", "Begin with no data. Only on a directory that kz dev made."},
    {"verbose", ArgKind::kFlag, "", "Log to standard output instead of kz-dev.log in the data directory."},
    {.name = "output",
     .kind = ArgKind::kString,
     .metavar = kFormatNames,
     .help = "With status: print the servers in this form, with keys that stay.",
     .short_name = 'o',
     .choices = kFormatNames},
};

int complain(const std::string& why) {
  std::fprintf(stderr, "kz dev: %s\n", why.c_str());
  return 1;
}

std::expected<broker::ServerProperties, std::string> read_config(const std::string& file) {
  broker::ServerProperties properties;
  if (file.empty()) return properties;
  const auto text = storage::posix_fs().read_file(file);
  if (!text) return std::unexpected(file + ": " + error_text(text.error()));
  const auto parsed = parse_properties(*text);
  if (!parsed)
    return std::unexpected(file + ":" + std::to_string(parsed.error().detail) + ": malformed \\uxxxx escape");
  properties.add(file, *parsed);
  if (auto ok = resolve_variables(properties.values); !ok) return std::unexpected(file + ": " + ok.error());
  return properties;
}

std::expected<uint16_t, std::string> port_of(const Parsed& parsed, const char* name) {
  const int64_t n = parsed.number(name);
  if (n >= 0 && n <= UINT16_MAX) return static_cast<uint16_t>(n);
  return std::unexpected("--" + std::string(name) + " " + std::to_string(n) + ": a port is 0 to 65535");
}

// A line that says where the pages for monitors are; empty: there are none.
std::string metrics_of(const server::DevServer& dev, const std::string& host) {
  if (dev.zookeeper_metrics_port() == 0) return "";
  std::string out = "metrics on ";
  for (const auto& b : dev.brokers()) out += "http://" + host + ":" + std::to_string(b.metrics_port) + "/metrics, ";
  return out + "ZooKeeper's on http://" + host + ":" + std::to_string(dev.zookeeper_metrics_port()) + "/metrics\n";
}

// kz: how the user calls this program.
void greet(const std::string& kz, const server::DevServer& dev, const server::DevOptions& options,
           const std::string& log) {
  const std::string here = options.listens_everywhere() ? "localhost" : options.host;
  const std::string name = options.advertised_host.empty() ? here : options.advertised_host;
  std::string addresses;
  for (const auto& b : dev.brokers()) addresses += (addresses.empty() ? "" : ",") + name + ":" + std::to_string(b.port);
  const bool cluster = options.brokers > 1;
  std::printf(
      "kz dev started: ZooKeeper on %s:%u, %s on %s\n"
      "%sdata in %s%s\n"
      "\n"
      "Try:\n"
      "  %s topics --bootstrap-server %s --create --topic hello --partitions 3\n"
      "  echo world | %s console-producer --bootstrap-server %s --topic hello\n"
      "  %s console-consumer --bootstrap-server %s --topic hello --from-beginning\n",
      options.host.c_str(), dev.zookeeper_port(),
      cluster ? ("brokers 0 to " + std::to_string(options.brokers - 1)).c_str() : "broker", addresses.c_str(),
      metrics_of(dev, here).c_str(), options.data_dir.c_str(), log.c_str(), kz.c_str(), addresses.c_str(), kz.c_str(),
      addresses.c_str(), kz.c_str(), addresses.c_str());
  if (cluster) {
    const std::string where =
        options.data_dir == default_dev_directory(options.brokers) ? "" : " --data-dir " + options.data_dir;
    std::printf(
        "  %s dev stop 1%s        (start, kill and status as well)\n"
        "  %s topics --bootstrap-server %s --describe --topic hello\n",
        kz.c_str(), where.c_str(), kz.c_str(), addresses.c_str());
  }
  std::printf("\nCtrl-C stops it; the data stays.\n");
  std::fflush(stdout);
}

std::expected<server::DevOptions, std::string> dev_options(const Parsed& parsed, int64_t brokers) {
  server::DevOptions options;
  options.brokers = static_cast<int>(brokers);
  const auto port = port_of(parsed, "port");
  if (!port) return std::unexpected(port.error());
  const auto zookeeper_port = port_of(parsed, "zookeeper-port");
  if (!zookeeper_port) return std::unexpected(zookeeper_port.error());
  if (*port != 0 && *port + brokers - 1 > UINT16_MAX) {
    return std::unexpected("--port " + std::to_string(*port) + ": there are no " + std::to_string(brokers) +
                           " ports from there on");
  }
  if (parsed.has("metrics-port")) {
    const auto metrics = port_of(parsed, "metrics-port");
    if (!metrics) return std::unexpected(metrics.error());
    if (*metrics + brokers > UINT16_MAX) {
      return std::unexpected("--metrics-port " + std::to_string(*metrics) + ": there are no " +
                             std::to_string(brokers + 1) + " ports from there on");
    }
    options.metrics_port = *metrics;
  }
  options.port = *port;
  options.zookeeper_port = *zookeeper_port;
  options.host = parsed.get("host");
  options.advertised_host = parsed.get("advertised-host");
  for (const char* name : {"host", "advertised-host"}) {
    if (const std::string host = parsed.get(name); host.find_first_of(" \t/,@") != std::string::npos) {
      return std::unexpected("--" + std::string(name) + " '" + host + "': a host name or an address is needed");
    }
  }
  options.data_dir = parsed.has("data-dir") || !parsed.get("data-dir").empty() ? parsed.get("data-dir")
                                                                               : default_dev_directory(options.brokers);
  if (options.data_dir.empty() || options.data_dir.contains(',')) {
    return std::unexpected("--data-dir '" + options.data_dir +
                           "': a directory is needed, with no comma (log.dirs is a list)");
  }
  options.fresh = parsed.has("fresh");
  auto config = read_config(parsed.get("config"));
  if (!config) return std::unexpected(config.error());
  options.config = std::move(*config);
  return options;
}

int run_dev(const Invocation& invocation, const Parsed& parsed) {
  const int64_t brokers = parsed.number("brokers");
  if (brokers < 1 || brokers > kBrokersMax) {
    return complain("--brokers " + std::to_string(brokers) + ": 1 to " + std::to_string(kBrokersMax) + " are possible");
  }
  if (parsed.has("output") && (parsed.words().empty() || parsed.words()[0] != "status")) {
    return complain("--output goes with status: `kz dev status -o " + parsed.get("output") + "`");
  }
  if (!parsed.words().empty()) return run_dev_verb(kDevCommand, parsed);
  auto read = dev_options(parsed, brokers);
  if (!read) return complain(read.error());
  server::DevOptions& options = *read;
  bool failed = false;
  options.on_fatal = [&failed](const std::string& why) {
    if (!std::exchange(failed, true)) std::fprintf(stderr, "kz dev: %s\n", why.c_str());
    request_stop();
  };
  options.give_up = stop_requested;

  hold_stop_signals();
  std::string log;
  if (!parsed.has("verbose")) {
    // The log file lives in the directory, which must be ours before anything is written to it; --fresh keeps the lock
    // between the two steps by emptying in the first.
    auto lock =
        server::DevServer::prepare_directory(storage::posix_fs(), options.data_dir, options.fresh, options.brokers);
    if (!lock) return complain(lock.error());
    options.fresh = false;
    log = options.data_dir + "/kz-dev.log";
  }
  start_server_logging({.console = log.empty(), .file = log});
  auto dev = server::DevServer::start(storage::posix_fs(), options);
  if (!dev) {
    stop_logging();
    if (stop_requested()) return failed ? 1 : 128 + wait_for_stop_signal();
    std::string why = dev.error();
    if (const size_t taken = why.find("ddress already in use"); taken != std::string::npos) {
      why = why.substr(0, why.find_last_not_of('.') + 1) +
            " (--port 0, --zookeeper-port 0 and --metrics-port 0 take any free one)";
    }
    return complain(why);
  }
  const auto control = DevControl::listen(options.data_dir,
                                          [&](const auto& words) { return obey_dev_verb(**dev, options.host, words); });
  if (!control) {
    std::fprintf(stderr, "kz dev: %s/control: %s; `kz dev stop` and its like will not find this one\n",
                 options.data_dir.c_str(), error_text(control.error()).c_str());
  }
  const bool in_path = std::string_view(program_invocation_name).find('/') == std::string_view::npos;
  greet(in_path ? "kz" : invocation.called_path, **dev, options, log.empty() ? "" : " (log: kz-dev.log in it)");
  wait_for_stop_signal();
  const ShutdownDeadline deadline(kShutdownTimeout, "The next start recovers the logs");
  if (control) (*control)->close();
  (*dev)->stop();
  dev->reset();
  return failed ? 1 : 0;
}

}  // namespace

const Command kDevCommand{
    "dev",
    {},
    "run ZooKeeper and a broker, or several, in one process, for development",
    "[options] [{status|start|stop|kill} [BROKER]]",
    "Starts a ZooKeeper server and a Kafka broker that talk over loopback, prints where they listen, where the data is "
    "and what to try, and runs until Ctrl-C. Defaults suit one machine: the internal topics have one replica, and "
    "groups do not wait for more members before their first rebalance.\n\n"
    "With --brokers 3 it is a whole cluster, in which each broker can be stopped and started while the "
    "others run. From another terminal, `kz dev stop 2` stops broker 2 as a server is stopped that hands over its "
    "partitions first, `kz dev kill 2` ends it without a farewell, as kill -9 does, and `kz dev start 2` brings it "
    "back with its data. "
    "`kz dev status` shows all of them, and `kz dev stop` ends the whole. They find the kz dev that runs on a default "
    "directory; --data-dir names another, as at its start.\n\n"
    "A port that is taken, a directory in use, without permission or of another number of brokers are told in "
    "one line, exit status 1.",
    kOptions,
    Grammar::kPlain,
    run_dev};

}  // namespace kz::cmd
