#include "cmd/zookeeper/zk_run.h"

#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "cmd/checks/machine.h"
#include "cmd/cli/argument_advice.h"
#include "cmd/process/container_user.h"
#include "cmd/process/memory_limits.h"
#include "cmd/process/process_title.h"
#include "cmd/process/service_notifier.h"
#include "cmd/process/shutdown_deadline.h"
#include "cmd/server/common/jmx_exporter.h"
#include "cmd/server/common/jps_entry.h"
#include "cmd/server/common/zookeeper_environment.h"
#include "cmd/server/zookeeper/quorum_zookeeper.h"
#include "cmd/server/zookeeper/zookeeper.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/properties.h"
#include "core/text/trailing_comment.h"
#include "core/zk/config/mistakes.h"
#include "core/zk/config/sasl_config.h"
#include "core/zk/monitoring/monitor.h"
#include "core/zk/pipeline/audit.h"
#include "net/reactor.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

// How long `systemctl start` waits for a quorum. A restart should return only when the server has rejoined its
// ensemble, but the first server of an ensemble must not block the script that goes on to start the others.
constexpr Duration kReadyWithoutQuorumAfter = ms(5'000);

// Starts `Server`, waits for a stop signal, and shuts it down. Returns the exit status.
template <class Server>
int serve(net::Reactor& reactor, server::ZooKeeperOptions options, const log::Logger& logger, Daemon* daemon,
          ServiceNotifier& notifier, server::JmxExporter* exporter) {
  std::atomic<int> exit_status = 0;
  options.on_fatal = [&exit_status](const server::StartFailure& why) {
    exit_status = why.exit_status;
    request_stop();
  };
  constexpr bool kEnsemble = std::is_same_v<Server, server::QuorumZooKeeperServer>;
  const auto report_serving = [daemon, &notifier] {
    if (daemon != nullptr) daemon->report_serving();
    notifier.started();
  };
  if (kEnsemble) {
    options.on_waiting = [daemon, &notifier, &reactor] {
      const std::string what = "a quorum of servers";
      if (daemon != nullptr) daemon->report_waiting(what);
      notifier.waiting_for(what);
      reactor.at(reactor.clock() + kReadyWithoutQuorumAfter, [&notifier] { notifier.ready(); });
    };
    options.on_serving = report_serving;
  }
  const std::string audit_user = options.config.audit_enabled ? options.config.process_user : "";
  const auto audit = [&](const char* operation, const char* result) {
    if (!audit_user.empty()) zk::audit_server(audit_user, operation, result);
  };
  notifier.waiting_for("the data to be loaded");
  auto server = Server::start(storage::posix_fs(), reactor, std::move(options));
  audit("serverStart", server ? "success" : "failure");
  if (!server) {
    logger.error("{}", server.error().text());
    if (server.error().exit_status == 3) logger.error("Unable to access datadir, exiting abnormally");
    stop_logging();
    std::fprintf(stderr, "%s\n", server.error().text().c_str());
    return server.error().exit_status;
  }
  if (exporter != nullptr) {
    exporter->set_source([&](const jmx::Sink& sink) {
      std::optional<zk::MBeanSnapshot> snapshot;
      reactor.run_sync([&] { snapshot.emplace((*server)->info({.connections = true}, "dirs")); });
      snapshot->write(sink);
    });
  }
  if (!kEnsemble) {
    logger.info("Serving clients on port {}", (*server)->port());
    report_serving();
  }
  const int signal = wait_for_stop_signal();
  notifier.stopping(kShutdownTimeout);
  const ShutdownDeadline deadline(kShutdownTimeout, "The next start replays the transaction log");
  audit("serverStop", "invoked");
  if (exporter != nullptr) exporter->set_source({});
  (*server)->stop();
  server->reset();
  reactor.stop();
  reactor.join();
  return exit_status != 0 ? exit_status.load() : kSignalStatus + signal;
}

std::unexpected<ZkConfigFailure> config_failure(std::string message) {
  return std::unexpected(ZkConfigFailure{std::move(message), kExitBadConfig});
}

std::unexpected<ZkConfigFailure> myid_failure(std::string message) {
  return std::unexpected(ZkConfigFailure{.message = std::move(message), .bad_myid = true});
}

// Checks this server's own server.N line against the rest of the configuration. Returns an error message, or "".
// Source: QuorumPeerConfig.setupClientPort and setupPeerType @ 3.8.0.
std::string check_own_line(zk::ZooConfig& config, ServerId id) {
  const zk::QuorumServer& self = config.quorum.servers.at(id);
  const bool any = config.client_port_address.empty() || config.client_port_address == "0.0.0.0" ||
                   config.client_port_address == "::";
  if (self.client && config.client_port &&
      (*config.client_port != self.client->port || (!any && config.client_port_address != self.client->host))) {
    return fmt::format(
        "client address for this server (id = {}) in static config file is {} is different from client address found "
        "in dynamic file: {}",
        id, host_port_text(any ? "0.0.0.0" : config.client_port_address, *config.client_port), self.client->text());
  }
  if (self.observer != (config.peer_type == "observer")) {
    config.notices.push_back(
        fmt::format("Peer type from servers list ({}) doesn't match peerType ({}). Defaulting to servers list.",
                    self.observer ? "OBSERVER" : "PARTICIPANT", self.observer ? "PARTICIPANT" : "OBSERVER"));
  }
  return {};
}

std::string errno_text(const Error& error) {
  return error.detail != 0 ? std::strerror(static_cast<int>(error.detail)) : errc_text(error.code);
}

}  // namespace

std::string commented_directories(const std::string& file, std::string_view text) {
  std::string out;
  for (const Property& p : last_assignments(parse_properties(text).value_or(std::vector<Property>()))) {
    if ((p.key != "dataDir" && p.key != "dataLogDir") || !find_trailing_comment(p.value)) continue;
    if (storage::posix_fs().exists(std::string(trim(p.value)))) continue;
    append_separated(out, "\n",
                     fmt::format("{}:{}: {}={}: {}", file, p.line, p.key, p.value, kTrailingCommentInPathMessage));
  }
  return out;
}

std::expected<zk::ZooConfig, ZkConfigFailure> load_zoo_config(const std::string& file,
                                                              const zk::SystemProperties& properties) {
  auto text = storage::posix_fs().read_file(file);
  if (!text) {
    return config_failure("Error processing " + file + ": " + errno_text(text.error()) + unreadable_file_advice(file));
  }
  zk::ConfigSource source;
  source.file = file;
  source.text = std::move(*text);
  source.jvm_flags = zk::to_jvm_flags(properties);
  auto config = zk::parse_zoo_config(source);
  if (!config) {  // the causes precede the errors that follow from them
    std::vector<std::string> lines = zk::config_mistakes(file, source.text);
    lines.push_back(config.error().message);
    config.error().message = join(lines, "\n");
  }
  if (const std::string directories = commented_directories(file, source.text); !directories.empty()) {
    return config_failure(config ? directories : config.error().message + "\n" + directories);
  }
  if (config && !config->dynamic_config_file.empty()) {
    auto dynamic = storage::posix_fs().read_file(config->dynamic_config_file);
    if (!dynamic)
      return config_failure(file + ": dynamicConfigFile=" + config->dynamic_config_file + ": " +
                            errno_text(dynamic.error()));
    source.dynamic_file = config->dynamic_config_file;
    source.dynamic_text = std::move(*dynamic);
    config = zk::parse_zoo_config(source);
  }
  if (!config) {
    return std::unexpected(ZkConfigFailure{config.error().message, kExitBadConfig, config.error().unsupported});
  }
  if (!config->jaas_file.empty()) {
    const auto jaas = storage::posix_fs().read_file(config->jaas_file);
    if (!jaas)
      return config_failure("java.security.auth.login.config=" + config->jaas_file + ": " + errno_text(jaas.error()));
    if (std::string problem = zk::apply_jaas(*config, *jaas, properties); !problem.empty())
      return config_failure(std::move(problem));
  } else if (config->quorum_sasl_enabled && config->wants_quorum()) {
    return config_failure(file + ": quorum.auth.enableSasl is true but java.security.auth.login.config is not set");
  }
  if (config->wants_quorum()) {
    const auto id = server::read_myid(storage::posix_fs(), config->data_dir);
    if (!id) return myid_failure(id.error());
    if (!config->quorum.servers.contains(*id)) {
      return myid_failure(
          fmt::format("My id {} not in the peer list: the id comes from {}/myid, but {} has no server.{} line; write "
                      "the N of this server's server.N line to myid",
                      *id, config->data_dir, file, *id));
    }
    if (std::string problem = check_own_line(*config, *id); !problem.empty())
      return config_failure(file + ": " + problem);
    if (!config->client_port && !config->secure_client_port && !config->quorum.servers.at(*id).client) {
      config->notices.push_back(file + ": clientPort is not set: this server accepts no client connections");
    }
    return std::move(*config);
  }
  // A standalone server may also have its client port in its server.N line. Container images generate zoo.cfg that way.
  const auto& lines = config->quorum.servers;
  if (!config->client_port && lines.size() == 1 && lines.begin()->second.client) {
    const HostPort& client = *lines.begin()->second.client;
    config->client_port = client.port;
    if (client.host != "0.0.0.0") config->client_port_address = client.host;
  }
  if (!config->client_port && config->secure_client_port.value_or(0) == 0) {
    std::vector<std::string> problems = zk::config_mistakes(file, source.text);
    problems.push_back(file + ": clientPort is not set; add clientPort=2181");
    return config_failure(join(problems, "\n"));
  }
  return std::move(*config);
}

std::vector<std::string> note_zoo_mistakes(const std::string& file, zk::ZooConfig& config) {
  std::vector<std::string> out = zk::config_mistakes(file, config.source_text);
  const std::string jaas = config.jaas_file.empty() ? "" : storage::posix_fs().read_file(config.jaas_file).value_or("");
  if (const std::string advice = zk::jaas_file_advice(jaas); !advice.empty())
    out.push_back(config.jaas_file + ": " + advice);
  const auto id = server::read_myid(storage::posix_fs(), config.data_dir);
  if (id && config.wants_quorum()) {
    const auto add = [&](const std::string& text) { out.push_back(file + ": " + text); };
    if (const std::string shared = zk::shared_client_port(config, *id); !shared.empty()) add(shared);
    if (const auto name = loopback_member_finding(config, *id, file)) add(name->what + "; " + name->remedy);
    const HostPort& election = config.quorum.servers.at(*id).addresses.front().election;
    if (ip_addresses(election.host).empty()) {
      add(election.host + " does not resolve; add it to /etc/hosts on each server, or write its IP address");
    } else if (!config.quorum_listen_on_all_ips && !is_own_address(election.host)) {
      add(
          fmt::format("{}/myid makes this machine server.{}, which is another host; write the N of this machine's "
                      "server.N line there, or correct the line",
                      config.data_dir, *id));
    } else if (is_port_taken(election.host, election.port)) {
      add(
          fmt::format("the election port {} of server.{} is in use; if another server has the same myid, write this "
                      "server's own number to {}/myid",
                      election.port, *id, config.data_dir));
    }
  }
  config.notices.insert(config.notices.end(), out.begin(), out.end());
  return out;
}

void print_zoo_mistakes(const std::vector<std::string>& mistakes, const Daemon& daemon) {
  for (const std::string& mistake : mistakes) hint(mistake);
  if (daemon.print_lines(" WARN ", "Unknown host"))
    hint("add these names to /etc/hosts, or correct the server.N lines");
}

int run_zookeeper(const std::string& config_file, zk::ZooConfig config, Launcher launcher, VariableLookup variable,
                  ServerLog log, Daemon* daemon) {
  if (!prepare_server_in_image({config.data_dir, config.data_log_dir})) return 1;
  add_to_title(kZooKeeperTitle);
  hold_stop_signals();
  const bool ensemble = config.wants_quorum();
  // A standalone server also shows its id in log lines if it has a myid file.
  const auto myid = server::read_myid(storage::posix_fs(), config.data_dir);
  if (myid) log.myid = std::to_string(*myid);
  if (daemon != nullptr) log.out_file = daemon->out_file();
  start_server_logging(log);
  const server::JpsEntry jps("org.apache.zookeeper.server.quorum.QuorumPeerMain", {config_file}, launcher, variable);
  const log::Logger logger("org.apache.zookeeper.server.ZooKeeperServerMain");
  logger.info("Reading configuration from: {}", config_file);
  for (const auto& notice : config.notices) logger.warn("{}", notice);
  config.process_user = server::process_user();
  if (config.audit_enabled && !log.audit_file.empty() &&
      !start_audit_logging(zk::kAuditLogger, log.audit_file, log.audit_policy)) {
    logger.warn("Cannot write {}: {}; writing audit entries to this log instead", log.audit_file, std::strerror(errno));
  }
  logger.info("Starting server (kz " KZ_VERSION "), dataDir {}, tickTime {} ms", config.data_dir, config.tick_time_ms);
  const auto exporter = server::JmxExporter::start({launcher, zk::example_mbeans, std::move(variable)});
  if (!exporter) {
    logger.error("{}", exporter.error());
    stop_logging();
    std::fprintf(stderr, "%s\n", exporter.error().c_str());
    return 1;
  }

  ServiceNotifier notifier;  // outlives the reactor, whose timer uses it
  net::Reactor reactor("kz-zk");
  reactor.start_thread();
  server::ZooKeeperOptions options;
  if (ensemble) options.server_id = myid.value_or(-1);
  options.config_file = config_file;
  options.config = std::move(config);
  options.config.outstanding_bytes_max = server::request_memory_limit(storage::posix_fs());
  return ensemble
             ? serve<server::QuorumZooKeeperServer>(reactor, std::move(options), logger, daemon, notifier,
                                                    exporter->get())
             : serve<server::ZooKeeperServer>(reactor, std::move(options), logger, daemon, notifier, exporter->get());
}

Daemon::State wait_for_start(Daemon& daemon) {
  constexpr int kStartMs = 30000, kQuorumMs = 1000;
  return daemon.wait(kStartMs, kQuorumMs);
}

}  // namespace kz::cmd
