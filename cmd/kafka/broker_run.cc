#include "cmd/kafka/broker_run.h"

#include <fmt/ranges.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "cmd/environment/system_properties.h"
#include "cmd/process/process_title.h"
#include "cmd/process/service_notifier.h"
#include "cmd/process/shutdown_deadline.h"
#include "cmd/server/common/jmx_exporter.h"
#include "cmd/server/common/jps_entry.h"
#include "cmd/server/embedded_zookeeper.h"
#include "cmd/server/kafka/broker_zookeeper.h"
#include "cmd/server/kafka/session_watchdog.h"
#include "cmd/server/node_storage.h"
#include "core/broker/metrics_endpoint/metrics_writer.h"
#include "core/config/environment.h"
#include "core/text/join.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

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

}  // namespace

int run_broker(const Invocation& invocation, BrokerSetup setup, const std::vector<std::string>& mistakes,
               ServerLog logging, Daemon* daemon) {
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
  std::atomic<bool> failed = false;  // a disk thread can set it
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
             !process_variable("KAFKA_LOG_DIR").empty() ? " (use KAFKA_LOG_DIRS for data, LOG_DIR for log files)" : "");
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

}  // namespace kz::cmd
