#include "cmd/dev/dev.h"

#include <errno.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <atomic>
#include <boost/json/serialize.hpp>
#include <climits>
#include <cstdio>
#include <thread>

#include "cmd/cli/config_toml.h"
#include "cmd/dev/cluster/dev_broker.h"
#include "cmd/dev/dev_admin.h"
#include "cmd/dev/dev_console.h"
#include "cmd/dev/dev_verbs.h"
#include "cmd/dev/ephemeral.h"
#include "cmd/environment/config_providers.h"
#include "cmd/environment/dev_login.h"
#include "cmd/process/container_user.h"
#include "cmd/process/daemon.h"
#include "cmd/process/logging.h"
#include "cmd/process/shutdown_deadline.h"
#include "cmd/terminal/rows.h"
#include "core/base/error_text.h"
#include "core/base/failure.h"
#include "core/text/escape.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "net/socket.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr uint16_t kToolsDefaultPort = 9092;
constexpr int64_t kBrokersMax = 32;  // each has about 15 threads
constexpr int64_t kZooKeepersMax = 9;

constexpr Option kOptions[] = {
    {.name = "brokers",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Number of brokers. They get the ids 0, 1, ... and consecutive ports starting at --port. The default "
             "replication factor is the number of brokers, up to 3. With a verb, it selects the cluster that was "
             "started with it.",
     .default_value = "1",
     .of_sub = kEveryVerb},
    {.name = "zookeepers",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Number of ZooKeeper servers. They get the ids 1, 2, ... and consecutive ports starting at "
             "--zookeeper-port. With a verb, it selects the cluster that was started with it.",
     .default_value = "1",
     .of_sub = kEveryVerb},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "TOPIC",
     .help = "At the start, a topic to create unless it exists, as NAME[:PARTITIONS[:REPLICAS]]. With a verb, the "
             "topic to match.",
     .repeatable = true,
     .of_sub = "(none)|requests|fault add"},
    {"secure", ArgKind::kFlag, "",
     "Require TLS and a SCRAM login on the brokers. Writes client settings for Java and librdkafka to security/ in the "
     "data directory. kz's tools use them by themselves."},
    {"port", ArgKind::kInt, "PORT", "Port of the first broker. 0 picks a free port and prints it.", "9092"},
    {"zookeeper-port", ArgKind::kInt, "PORT",
     "Client port of the first ZooKeeper server. 0 picks a free port and prints it.", "2181"},
    {"metrics-port", ArgKind::kInt, "PORT",
     "Port of the first broker's metrics endpoint (/metrics for Prometheus, /live and /ready). The other brokers and "
     "then ZooKeeper use the following ports. 0 picks free ports and prints them. Disabled by default."},
    {"ui-port", ArgKind::kInt, "PORT",
     "Port of the web console. 0 picks a free port and prints it. Default: 8080, or a free port if that is taken."},
    {"no-ui", ArgKind::kFlag, "", "Do not start the web console."},
    {"api-port", ArgKind::kInt, "PORT",
     "Serve the verbs as an HTTP API on this port, to all users and without a login. 0 picks a free port and prints "
     "it. Disabled by default."},
    {"api-host", ArgKind::kString, "ADDRESS",
     "The address of --api-port. Anyone who can reach it controls the cluster and can read the password of --secure.",
     "127.0.0.1"},
    {.name = "data-dir",
     .kind = ArgKind::kString,
     .metavar = "DIR",
     .help = "Data directory. Default: $XDG_DATA_HOME/kz/dev or ~/.local/share/kz/dev, with the suffix -N for N "
             "brokers, or -N-M with M ZooKeeper servers.",
     .of_sub = kEveryVerb},
    {"host", ArgKind::kString, "ADDRESS",
     "The address that all servers listen on. Brokers on 127.0.0.1 also listen on ::1.", "127.0.0.1"},
    {"advertised-host", ArgKind::kString, "NAME",
     "The host name advertised to clients. Default: --host, or this machine's name if --host is 0.0.0.0."},
    {"config", ArgKind::kString, "FILE",
     "A server.properties file for the brokers. kz dev rejects listeners and advertised.listeners. It overrides "
     "zookeeper.connect and log.dirs, and also broker.id if there are several brokers."},
    {.name = "override",
     .kind = ArgKind::kString,
     .metavar = "KEY=VALUE",
     .help = "A setting for the brokers. It overrides --config. An unknown key is an error.",
     .repeatable = true},
    {"ephemeral", ArgKind::kFlag, "",
     "Start a cluster for one test: with free ports, the HTTP API, a temporary directory, and without kz.toml. Prints "
     "one line of JSON when it is ready. When standard input closes, it deletes its data and exits."},
    {"fresh", ArgKind::kFlag, "", "Delete all existing data first. Only allowed on a directory that kz dev created."},
    {"verbose", ArgKind::kFlag, "", "Log to standard output instead of kz-dev.log in the data directory."},
    {.name = "keep-session",
     .help =
         "Leave the broker's ZooKeeper session open, as a crash of Apache Kafka or of a whole machine does. The broker "
         "keeps its partitions until the session expires, after zookeeper.session.timeout.ms.",
     .of_sub = "kill"},
    {.name = "from",
     .kind = ArgKind::kString,
     .metavar = "servers|clients",
     .help = "Whose traffic no longer reaches the server. Default: servers.",
     .choices = "servers|clients",
     .of_sub = "isolate"},
    {.name = "member",
     .kind = ArgKind::kString,
     .metavar = "ID",
     .help = "Evict only the members with this member id, group.instance.id or client.id. Default: all members.",
     .of_sub = "evict"},
    {.name = "api",
     .kind = ArgKind::kString,
     .metavar = "API",
     .help = "The requests to match, such as produce, offset-commit or, for a fault, zookeeper.create.",
     .of_sub = "requests|fault add"},
    {.name = "broker",
     .kind = ArgKind::kInt,
     .metavar = "ID",
     .help = "Match only requests to this broker.",
     .of_sub = "requests|fault add"},
    {.name = "partition",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Match only this partition.",
     .of_sub = "fault add"},
    {.name = "group",
     .kind = ArgKind::kString,
     .metavar = "GROUP",
     .help = "Match only this group.",
     .of_sub = "requests|fault add"},
    {.name = "client-id",
     .kind = ArgKind::kString,
     .metavar = "ID",
     .help = "Match only clients with this client.id.",
     .of_sub = "requests|fault add"},
    {.name = "path",
     .kind = ArgKind::kString,
     .metavar = "ZNODE",
     .help = "A fault matches only this znode and those below it. expire-session selects the owner of this ephemeral "
             "znode.",
     .of_sub = "expire-session|fault add"},
    {.name = "error",
     .kind = ArgKind::kString,
     .metavar = "NAME",
     .help =
         "Respond with this error, such as NOT_ENOUGH_REPLICAS, instead of executing the matching part of the request.",
     .of_sub = "fault add"},
    {.name = "delay",
     .kind = ArgKind::kLong,
     .metavar = "DURATION",
     .help = "Execute the request, and delay its response.",
     .of_sub = "fault add",
     .unit = Unit::kMilliseconds},
    {.name = "drop-response",
     .help = "Execute the request, and close the connection instead of responding.",
     .of_sub = "fault add"},
    {.name = "times",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Apply the fault to this number of requests. Default: until it is removed.",
     .of_sub = "fault add"},
    {.name = "hits",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "The number of hits to wait for. Default: the fault's --times, or 1.",
     .of_sub = "fault wait"},
    {.name = "members",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "The number of members to wait for. Default: at least one.",
     .of_sub = "wait group"},
    {.name = "lag",
     .kind = ArgKind::kLong,
     .metavar = "N",
     .help = "Wait instead until at most this number of records follow the group's committed offsets. The group may be "
             "empty.",
     .of_sub = "wait group"},
    {.name = "timeout",
     .kind = ArgKind::kLong,
     .metavar = "DURATION",
     .help = "Fail after this time. Default: 30s.",
     .of_sub = "fault wait|wait group|wait stable",
     .unit = Unit::kMilliseconds},
    {.name = "output",
     .kind = ArgKind::kString,
     .metavar = kFormatNames,
     .help = "Output format. The field names are stable.",
     .short_name = 'o',
     .choices = kFormatNames,
     .of_sub = "status|requests|fault add|fault list"},
};

constexpr Verb kDevVerbs[] = {
    {"", "", "Start the cluster."},
    {"status", "", "List the servers with their states and roles.", run_dev_verb},
    {"start", "SERVER", "Start a stopped server with its data, and wait until it is in sync.", run_dev_verb},
    {"stop", "[SERVER]", "Shut down a server gracefully, or the whole cluster.", run_dev_verb},
    {"restart", "[SERVER]", "Restart one server, or each broker in turn. Each is in sync before the next one stops.",
     run_dev_verb},
    {"kill", "SERVER", "Simulate a crash of a server. Without --keep-session, the failover is immediate.",
     run_dev_verb},
    {"pause", "SERVER",
     "Freeze a server, like a long GC pause. Its connections stay open. The failover follows after some seconds.",
     run_dev_verb},
    {"resume", "[SERVER]", "Let a paused server continue, or all of them.", run_dev_verb},
    {"isolate", "SERVER",
     "Cut a server off from the other servers, or from the clients. The other side still reaches it.", run_dev_verb},
    {"heal", "[SERVER]", "End the isolation of a server, or of all.", run_dev_verb},
    {"expire-session", "[SESSION]", "Expire a ZooKeeper session.", run_dev_verb},
    {"evict", "GROUP", "Remove members from a consumer group, as after their session timeout.", run_dev_verb},
    {"requests", "", "List the recent requests of Kafka clients, oldest first.", run_dev_verb},
    {"fault add", "", "Fail, delay or drop the responses to clients. The oldest fault that matches a request applies.",
     run_dev_verb},
    {"fault list", "", "List the faults with their hit counts.", run_dev_verb},
    {"fault wait", "ID", "Wait until requests have hit a fault.", run_dev_verb},
    {"fault remove", "ID", "Remove a fault.", run_dev_verb},
    {"fault clear", "", "Remove all faults.", run_dev_verb},
    {"wait group", "GROUP",
     "Wait until a consumer group is stable and its members fetch their partitions, so that they receive the next "
     "record.",
     run_dev_verb},
    {"wait stable", "", "Wait until all failovers are complete and the running replicas are in sync.", run_dev_verb}};

int print_dev_error(const std::string& why) {
  std::fprintf(stderr, "kz dev: %s\n", why.c_str());
  return 1;
}

// A broker only warns of an unknown key, and nobody reads the log of a test that passes.
Fallible<void> check_key_is_known(const config::ConfigMap& setting) {
  config::ServerProperties alone;
  alone.add("", config::ConfigMap{{"zookeeper.connect", "localhost"}});
  alone.add("--override", setting);
  const auto loaded = config::load_config(alone);
  if (!loaded) return {};  // the broker judges the value, together with the other settings

  constexpr std::string_view kIgnored = " and is ignored";
  for (std::string mistake : loaded->mistakes) {
    if (mistake.contains("is not a known key")) return failure(mistake.erase(mistake.rfind(kIgnored), kIgnored.size()));
  }
  return {};
}

Fallible<config::ServerProperties> read_config(const std::string& file, const std::vector<std::string>& overrides) {
  config::ServerProperties properties;
  if (!file.empty()) {
    KZ_TRY(const auto text, with_context(storage::posix_fs().read_file(file), file));
    const auto parsed = parse_properties(text);
    if (!parsed) return failure(file + ":" + std::to_string(parsed.error().detail) + ": malformed \\uxxxx escape");
    properties.add(file, *parsed);
    KZ_RETURN_IF_ERROR(with_context(resolve_variables(properties.values), file));
  }

  for (const std::string& setting : overrides) {
    const size_t equals = setting.find('=');
    if (equals == 0 || equals == std::string::npos) return failure("--override '" + setting + "': expected KEY=VALUE");
    const config::ConfigMap entry{{setting.substr(0, equals), setting.substr(equals + 1)}};
    KZ_RETURN_IF_ERROR(check_key_is_known(entry));
    properties.add("--override", entry);
  }

  for (const char* key : {"listeners", "advertised.listeners", "advertised.host.name", "advertised.port"}) {
    if (!properties.values.contains(key)) continue;
    return failure(fmt::format("{}: {} cannot be set for kz dev", properties.origin[key].first, key),
                   "remove it, and use --host, --port, --advertised-host or --secure");
  }
  return properties;
}

// Reads the first of `count` consecutive ports. Returns nullopt if the option is absent and has no default.
Fallible<std::optional<uint16_t>> port_of(const Parsed& parsed, const char* name, int count = 1) {
  if (parsed.get(name).empty()) return std::nullopt;
  const int64_t n = parsed.number(name);
  if (n < 0 || n > UINT16_MAX) return failure(fmt::format("--{} {}: the port must be between 0 and 65535", name, n));
  if (n + count - 1 > UINT16_MAX)
    return failure(fmt::format("--{} {}: {} consecutive ports would exceed 65535", name, n, count));
  return static_cast<uint16_t>(n);
}

Fallible<int> count_of(const Parsed& parsed, const char* name, int64_t max) {
  const int64_t n = parsed.number(name);
  if (n < 1 || n > max) return failure(fmt::format("--{} {}: must be from 1 to {}", name, n, max));
  return static_cast<int>(n);
}

// `kz` is the command by which the user started this program. `endpoints` has a line for each further service.
void print_banner(const std::string& kz, dev::DevCluster& running, const std::string& endpoints, const char* log) {
  const dev::DevOptions& options = running.options();
  const dev::Snapshot now = running.snapshot();
  const std::string name = options.client_host();
  const std::string addresses = dev::addresses_of(now.brokers, name);
  const bool cluster = options.brokers > 1;
  // Without an address, the commands would go to the current context, or else to the default port.
  const bool by_default =
      options.port == kToolsDefaultPort && (name == "127.0.0.1" || name == "localhost") && current_context().empty();
  const std::string server = by_default ? "" : " -b " + shell_quote_for_display(addresses);
  const auto url = [&](const auto& s) {
    return "http://" + host_port_text(options.local_host(), s.metrics_port) + "/metrics";
  };
  const std::string metrics =
      fmt::format("metrics on {}, ZooKeeper on {}\n", join(now.brokers, ", ", url), join(now.zookeepers, ", ", url));
  fmt::print("kz dev started: ZooKeeper on {}, {} on {}\n{}{}data in {}{}\n\n",
             dev::addresses_of(now.zookeepers, options.host),
             cluster ? "brokers 0 to " + std::to_string(options.brokers - 1) : "broker", addresses,
             options.metrics_port ? metrics : "", endpoints, options.data_dir, log);
  fmt::print(
      "Try:\n"
      "  {0} topics create hello -p 3{1}\n"
      "  echo world | {0} produce hello{1}\n"
      "  {0} consume hello{1}\n",
      kz, server);
  if (cluster) {
    const std::string where = options.data_dir == default_dev_directory(options.brokers, options.zookeepers)
                                  ? ""
                                  : " --data-dir " + shell_quote_for_display(options.data_dir);
    fmt::print(
        "  {0} dev stop 1{1}        # also: start, kill, pause, isolate, fault, status\n"
        "  {0} topics describe hello{2}\n",
        kz, where, server);
  }
  std::printf("\nPress Ctrl-C to stop. The data is kept.\n");
  std::fflush(stdout);
}

struct DevCommandLine {
  dev::DevOptions options;
  std::vector<admin::NewTopic> topics;
  std::optional<uint16_t> ui_port, api_port;
  bool console = true;
};

Fallible<DevCommandLine> read_command_line(const Parsed& parsed) {
  DevCommandLine out;
  dev::DevOptions& options = out.options;
  KZ_TRY(options.brokers, count_of(parsed, "brokers", kBrokersMax));
  KZ_TRY(options.zookeepers, count_of(parsed, "zookeepers", kZooKeepersMax));
  KZ_TRY(const auto port, port_of(parsed, "port", options.brokers));
  KZ_TRY(const auto zookeeper_port, port_of(parsed, "zookeeper-port", options.zookeepers));
  KZ_TRY(options.metrics_port, port_of(parsed, "metrics-port", options.brokers + options.zookeepers));
  KZ_TRY(out.ui_port, port_of(parsed, "ui-port"));
  KZ_TRY(out.api_port, port_of(parsed, "api-port"));
  options.ephemeral = parsed.has("ephemeral");
  out.console = !parsed.has("no-ui") && (!options.ephemeral || out.ui_port);
  if (options.ephemeral) {
    for (const char* name : {"data-dir", "fresh", "verbose"}) {
      if (parsed.has(name)) return failure(fmt::format("--ephemeral cannot be combined with --{}", name));
    }
    out.api_port = out.api_port.value_or(0);
  }
  if (parsed.has("api-host") && !out.api_port) return failure("--api-host requires --api-port");
  if (parsed.get("api-host").empty()) return failure("--api-host is empty", "0.0.0.0 means all addresses");
  for (const std::string& list : parsed.all("topic")) {
    for (const std::string& topic : comma_list(list)) {
      KZ_TRY(out.topics.emplace_back(), dev::parse_topic(topic));
    }
  }
  options.port = options.ephemeral && !parsed.has("port") ? uint16_t{0} : *port;
  options.zookeeper_port = options.ephemeral && !parsed.has("zookeeper-port") ? uint16_t{0} : *zookeeper_port;
  options.host = parsed.get("host");
  options.advertised_host = parsed.get("advertised-host");
  for (const char* name : {"host", "advertised-host"}) {
    if (const std::string host = parsed.get(name); host.find_first_of(" \t/,@") != std::string::npos) {
      return failure("--" + std::string(name) + " '" + host + "': expected a host name or an IP address");
    }
  }
  options.data_dir = parsed.has("data-dir") || !parsed.get("data-dir").empty()
                         ? parsed.get("data-dir")
                         : default_dev_directory(options.brokers, options.zookeepers);
  if (options.data_dir.empty() || options.data_dir.contains(',')) {
    return failure("--data-dir '" + options.data_dir +
                   "': expected a directory name with no comma (log.dirs is a list)");
  }
  options.fresh = parsed.has("fresh");
  options.secure = parsed.has("secure");
  KZ_TRY(options.config, read_config(parsed.get("config"), parsed.all("override")));
  return out;
}

// Whether another process is listening on one of the requested ports.
bool has_port_conflict(const dev::DevOptions& options) {
  const auto in_use = [&](uint16_t first, int count) {
    for (int i = 0; first != 0 && i < count; ++i) {
      const auto fd = net::listen_socket(options.host, static_cast<uint16_t>(first + i), 1, -1);
      if (!fd && fd.error().code == Errc::kAddressInUse) return true;
    }
    return false;
  };
  return in_use(options.zookeeper_port, options.zookeepers) || in_use(options.port, options.brokers) ||
         in_use(options.metrics_port.value_or(0), options.brokers + options.zookeepers);
}

// Logs the changes of partition leaders, with one line for each topic and pair of brokers. It samples the brokers'
// metadata, so it can miss a leader that lasts for less than its interval.
class LeaderChangeLog {
 public:
  explicit LeaderChangeLog(dev::DevCluster& cluster) : cluster_(cluster) {
    for (const dev::ServerStatus& server : cluster.snapshot().brokers) images_[server.id] = nullptr;
    sample();
    thread_ = std::jthread([this](const std::stop_token& stop) {
      for (; !stop.stop_requested(); std::this_thread::sleep_for(kInterval)) sample();
    });
  }

 private:
  static constexpr Duration kInterval = ms(20);

  struct Leader {
    kafka::Uuid topic_id;
    BrokerId id;
    LeaderEpoch epoch;
  };

  void sample() {
    for (auto& [id, image] : images_) {
      const broker::MetadataImagePtr previous = image;
      cluster_.with_broker(id, [&](dev::DevBroker& b) { image = b.image(); });
      if (image == previous) continue;
      for (const auto& [name, topic] : image->topics()) log_changes(*topic);
    }
  }

  void log_changes(const broker::TopicInfo& topic) {
    std::map<std::pair<BrokerId, BrokerId>, std::vector<int32_t>> moved;  // by the old and the new leader
    for (const auto& [number, partition] : topic.partitions) {
      const Leader now{topic.id, partition.leader, partition.leader_epoch};
      Leader& known = leaders_.try_emplace(TopicPartition{topic.name, number}, now).first->second;
      if (known.topic_id == now.topic_id) {
        if (now.epoch <= known.epoch) continue;  // this broker's metadata is not the newest
        if (now.id != known.id) moved[{known.id, now.id}].push_back(number);
      }
      known = now;
    }

    const auto title = [](BrokerId id) { return id < 0 ? std::string("none") : fmt::format("broker {}", id); };
    for (const auto& [brokers, numbers] : moved) {
      log_.info("The leader of {}-{} changed from {} to {}", topic.name, fmt::join(numbers, ","), title(brokers.first),
                title(brokers.second));
    }
  }

  dev::DevCluster& cluster_;
  const log::Logger log_{dev::kDevLogger};
  std::map<BrokerId, broker::MetadataImagePtr> images_;
  std::map<TopicPartition, Leader> leaders_;
  std::jthread thread_;  // last, because it uses the other members
};

// The ways to reach a running cluster, other than its servers' ports.
class DevFrontends {
 public:
  explicit DevFrontends(dev::DevCluster& cluster) : cluster_(cluster), api_(cluster) {}
  ~DevFrontends() { api_.close(); }  // first, because the requests respond through the other members

  // Returns the lines for the banner. `stoppers` receives the clients that wait for the end of the cluster.
  Fallible<std::string> open(const Parsed& parsed, const DevCommandLine& line,
                             std::vector<DevControl::Respond>& stoppers) {
    const dev::DevOptions& options = cluster_.options();
    std::string banner;
    if (line.console) {
      if (auto started = start_dev_console(cluster_, api_, line.ui_port)) {
        console_ = std::move(*started);
        banner += dev_console_lines(*console_);
      } else {
        print_dev_error("the web console is not available: " + started.error().text());
      }
    }
    if (line.api_port) {
      const HostPort address{parsed.get("api-host"), *line.api_port};
      // Only an explicit option opens the API to other users. --ephemeral implies one for the owner.
      const DevApiAccess access = parsed.has("api-port") ? DevApiAccess::kEveryone : DevApiAccess::kOwner;
      KZ_TRY(http_, with_context(start_dev_api(options, api_, address, access), "--api-port"));
      banner += "HTTP API on " + api_url() + "\n";
    }
    std::string login;
    if (const auto& security = cluster_.security()) {
      KZ_TRY(login, with_context(storage::posix_fs().read_file(security->java_file), security->java_file));
      banner += "TLS and SCRAM settings in " + security->java_file + " and librdkafka.properties\n";
    }
    if (options.secure || (options.brokers > 1 && options.port == kToolsDefaultPort)) {
      login_.emplace(dev::addresses_of(cluster_.snapshot().brokers, options.client_host()),
                     [this, login] { return login + running_brokers_property(); });
    }
    auto control = DevControl::listen(options.data_dir, [this, &stoppers](const DevControl::Request& request) {
      if (request.line != "stop") return handle_dev_verb(api_, request);
      stoppers.push_back(request.respond);
      request_stop();
    });
    if (control) {
      control_ = std::move(*control);
    } else {
      print_dev_error(fmt::format("{}/control: {}; `kz dev status` and the other verbs will not reach this instance",
                                  options.data_dir, error_text(control.error())));
    }
    return banner;
  }

  // Requires --api-port.
  std::string api_url() const { return http_->url() + "api/dev"; }
  // The line that --ephemeral prints in place of the banner.
  std::string ready_line(const std::string& log_file) {
    boost::json::object out = dev::cluster_status(cluster_);
    out.insert({{"api_url", api_url()},
                {"api_token", dev_api_token()},
                {"console_url", console_ ? boost::json::value(console_->url()) : boost::json::value()},
                {"data_dir", cluster_.options().data_dir},
                {"log_file", log_file}});
    return boost::json::serialize(out) + "\n";
  }

 private:
  // Empty while the tools' default address works, and if no other would.
  std::string running_brokers_property() {
    auto brokers = cluster_.snapshot().brokers;
    if (brokers.front().healthy()) return "";
    std::erase_if(brokers, std::not_fn(&dev::ServerStatus::healthy));
    return brokers.empty() ? "" : "bootstrap.servers=" + dev::addresses_of(brokers, cluster_.options().client_host());
  }

  dev::DevCluster& cluster_;
  dev::DevApi api_;
  std::unique_ptr<ui::Console> console_, http_;
  std::optional<DevLoginServer> login_;
  std::unique_ptr<DevControl> control_;
};

int run_dev(const Invocation& invocation, const Parsed& parsed) {
  auto line = read_command_line(parsed);
  if (!line) return print_dev_error(line.error().text());
  dev::DevOptions& options = line->options;
  std::atomic<bool> failed = false, stopping = false;
  options.on_fatal = [&failed](const std::string& why) {
    if (!failed.exchange(true)) std::fprintf(stderr, "kz dev: %s\n", why.c_str());
    request_stop();
  };
  options.give_up = [&stopping] { return stopping || stop_requested(); };

  hold_stop_signals();
  std::optional<dev::EphemeralDirectory> temporary;  // outlives the servers
  if (options.ephemeral) {
    if (const auto watched = dev::stop_when_input_closes(); !watched) return print_dev_error(watched.error().text());
    const auto created = temporary.emplace().create();
    if (!created) return print_dev_error(created.error().text());
    options.data_dir = *created;
  }
  if (!prepare_server_in_image({options.data_dir})) return 1;

  std::string log;
  if (!parsed.has("verbose")) {
    // The log file is in the data directory, so verify and mark the directory before logging starts. --fresh is applied
    // here, because applying it later would delete the log file.
    auto lock = dev::prepare_directory(options);
    if (!lock) return print_dev_error(lock.error().text());
    options.fresh = false;
    log = options.data_dir + "/kz-dev.log";
  }
  start_server_logging({.console = log.empty(), .file = log});
  // An unusable audit log prevents the start. start_dev_console() reports the other invalid settings.
  if (const auto settings = ui::read_settings(Parsed()); settings && line->console) {
    if (const auto opened = ui::AuditLog::open(settings->audit_log); !opened) {
      stop_logging();
      return print_dev_error(opened.error().text());
    }
  }

  auto cluster = dev::DevCluster::start(options);
  if (!cluster) {
    stop_logging();
    if (stop_requested()) return failed ? 1 : 128 + wait_for_stop_signal();
    std::string why = cluster.error().text();
    if (has_port_conflict(options)) {
      why = why.substr(0, why.find_last_not_of('.') + 1) +
            " (--port 0, --zookeeper-port 0 and --metrics-port 0 pick free ports)";
    }
    return print_dev_error(why);
  }
  if (const auto created = dev::create_topics(**cluster, line->topics); !created)
    return print_dev_error(created.error().text());
  dev::print_lost_logs(**cluster);

  std::optional<LeaderChangeLog> leader_changes;
  if (options.ephemeral) leader_changes.emplace(**cluster);
  std::vector<DevControl::Respond> stoppers;
  std::optional<DevFrontends> frontends(**cluster);
  const auto endpoints = frontends->open(parsed, *line, stoppers);
  if (!endpoints) return print_dev_error(endpoints.error().text());
  if (options.ephemeral) {
    std::fputs(frontends->ready_line(log).c_str(), stdout);
    std::fflush(stdout);
  } else {
    const bool in_path = std::string_view(program_invocation_name).find('/') == std::string_view::npos;
    print_banner(in_path ? "kz" : shell_quote_for_display(invocation.called_path), **cluster, *endpoints,
                 log.empty() ? "" : " (log file: kz-dev.log)");
  }

  wait_for_stop_signal();
  const ShutdownDeadline deadline(kShutdownTimeout, "The next start recovers the logs");
  stopping = true;
  frontends.reset();
  leader_changes.reset();
  cluster->reset();
  temporary.reset();
  for (const auto& respond : stoppers) respond("kz dev has stopped\n");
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
        "and runs until Ctrl-C. The defaults suit local development: topics have up to three replicas, consumer "
        "groups have no initial rebalance delay, and leaders do not move back to their preferred replicas.\n\n"
        "It also starts the web console, which serves only you unless it has users (see `kz help ui`). If --host is "
        "not a loopback address, the console listens "
        "on it only if it has users, and otherwise on 127.0.0.1.\n\n"
        "The verbs make the running cluster fail, from another terminal. If you started the cluster with --data-dir, "
        "pass the same option with each verb.\n\n"
        "SERVER is a broker id such as 0, controller, leader:TOPIC-PARTITION, coordinator:GROUP, zookeeper:ID, "
        "zookeeper:leader or zookeeper:follower. A role names the server that has it now. To start, resume or heal, it "
        "names the server that failed under that role.\n\n"
        "The exit status is 1 if a port is in use, or if the data directory is in use, is not writable or was created "
        "for a different number of servers.",
    .options = kOptions,
    .grammar = Grammar::kPlain,
    .run = run_dev,
    .examples =
        "kz dev\n"
        "kz dev --brokers 3 --zookeepers 3 --topic orders:6\n"
        "kz dev kill zookeeper:leader\n"
        "kz dev kill coordinator:billing --keep-session\n"
        "kz dev pause leader:orders-0\n"
        "kz dev fault add --api produce --drop-response --times 1\n"
        "kz dev wait group billing --lag 0\n"
        "kz dev requests --api produce\n"
        "kz dev status -o json\n",
    .verbs = kDevVerbs};

}  // namespace kz::cmd
