#include "cmd/container/launch.h"

#include <unistd.h>

#include <cstdlib>
#include <set>

#include "cmd/container/broker_steps.h"
#include "cmd/container/files.h"
#include "cmd/container/health.h"
#include "cmd/container/mapping/data_directories.h"
#include "cmd/container/mapping/mapper.h"
#include "cmd/container/messages.h"
#include "cmd/container/scram_users.h"
#include "cmd/container/supervisor.h"
#include "cmd/container/system_host.h"
#include "cmd/environment/system_properties.h"
#include "cmd/process/container_user.h"
#include "cmd/process/log_level_list.h"
#include "cmd/process/random_bytes.h"
#include "core/base/error_text.h"
#include "core/base/failure.h"
#include "core/jmx/agent_option.h"
#include "core/text/host_port.h"
#include "core/text/text.h"
#include "net/socket.h"
#include "storage/fs.h"

namespace kz::cmd::container {
namespace {

// Returns a body that runs in the environment of the server. `server` must live until the child is forked.
Supervisor::Body in_environment_of(const ServerPlan& server, Supervisor::Body body) {
  return [&server, inner = std::move(body)] {
    for (const char* name : {"LOG_DIR", "KAFKA_LOG4J_OPTS"}) ::unsetenv(name);
    ::setenv(kLogLevelVariable, value_of(server.launch, kLogLevels).c_str(), 1);
    // Servers and tools read this variable, and KAFKA_OPTS overrides it.
    const std::string flags = process_variable("JAVA_TOOL_OPTIONS") + " " + value_of(server.launch, kJvmFlags);
    if (server.launch.contains(kJvmFlags)) ::setenv("JAVA_TOOL_OPTIONS", flags.c_str(), 1);
    return inner();
  };
}

// Both servers of a container read these variables, but only one can open the JMX exporter's port.
void leave_exporter_to_broker() {
  for (const char* name : jvm_option_variables(Launcher::kKafkaServer)) {
    std::string options = process_variable(name);
    for (const std::string& word : zk::split_jvm_options(options, zk::OptionSyntax::kShellWords)) {
      if (jmx::parse_agent_option(word)) ::setenv(name, options.erase(options.find(word), word.size()).c_str(), 1);
    }
  }
}

// The readiness endpoint works whatever the listeners require of clients.
struct ReadinessEndpoint {
  std::string url;
  std::vector<std::string> overrides;  // arguments of kafka-server-start
};

Fallible<ReadinessEndpoint> choose_readiness_endpoint(const Settings& config) {
  ReadinessEndpoint endpoint;
  HostPort address{value_of(config, "kz.metrics.host"),
                   parse_port(trim(value_of(config, "kz.metrics.port"))).value_or(0)};
  if (address.host.empty() || address.host == "0.0.0.0" || address.host == "::" ||
      !config.contains("kz.metrics.port")) {
    address.host = "127.0.0.1";
  }
  if (!config.contains("kz.metrics.port")) endpoint.overrides = {"--override", "kz.metrics.host=127.0.0.1"};
  if (!config.contains("kz.metrics.port") || value_of(config, "kz.metrics.port") == "0") {
    // A fixed port would conflict between containers on the host's network.
    const auto fd = net::listen_socket(address.host, 0, 1, -1);
    if (!fd) return failure("Cannot choose a port for the health check", fd.error());
    address.port = net::local_port(fd->get()).value_or(0);
    endpoint.overrides.insert(endpoint.overrides.end(),
                              {"--override", fmt::format("kz.metrics.port={}", address.port)});
  }
  endpoint.url = "http://" + address.text() + "/ready";
  return endpoint;
}

// Bitnami's scripts run once per volume.
void run_init_scripts(Supervisor& supervisor, const std::string& data_directory) {
  const std::string scripts = "/docker-entrypoint-initdb.d", mark = "/bitnami/kafka/.user_scripts_initialized";
  // Bitnami's place for the mark is not writable if the volume belonged to its user.
  const std::string own_mark = data_directory + "/.user_scripts_initialized";
  const SystemHost host;
  if (!host.exists(scripts) || host.exists(mark) || host.exists(own_mark)) return;
  if (::access(scripts.c_str(), R_OK | X_OK) != 0) {
    supervisor.run_step([&] { return print_failure(fmt::format("User {} cannot read {}", ::geteuid(), scripts)); });
    return;
  }
  const std::vector<std::string> names = host.list(scripts);
  if (names.empty()) return;
  for (const std::string& name : names) {
    const std::string path = scripts + "/" + name;
    if (!name.ends_with(".sh")) {
      print_message(log::Level::kWarn, "Skipping " + path + ": only *.sh files are run");
      continue;
    }
    print_message(log::Level::kInfo, "Running " + path);
    if (!supervisor.run_step([&] { return exec_program({"bash", path}); })) return;
  }
  if (const auto written = write_generated_file(own_mark, ""); !written)
    print_message(log::Level::kWarn, written.error().text());
}

void start_broker(Supervisor& supervisor, const ServerPlan& broker, const ReadinessEndpoint& readiness) {
  if (is_kraft_style(broker)) supervisor.run_step(in_environment_of(broker, [&] { return format_node(broker); }));
  if (const auto directories = broker_directories(broker.config); !directories.empty()) {
    run_init_scripts(supervisor, directories[0]);
  }
  if (follows_users(broker)) supervisor.run_step(in_environment_of(broker, [&] { return apply_users(broker); }));
  std::vector<std::string> arguments{"kafka-server-start", server_file(kBrokerFile)};
  arguments.insert(arguments.end(), readiness.overrides.begin(), readiness.overrides.end());
  supervisor.start_server(in_environment_of(broker, [&] { return exec_kz(arguments); }));
  if (needs_confirmation(broker))
    supervisor.start_helper(in_environment_of(broker, [&] { return confirm_users(broker); }));
  if (!with_prefix(broker.launch, kTopicPrefix).empty()) {
    supervisor.start_helper(in_environment_of(broker, [&] { return create_topics(broker, readiness.url); }));
  }
}

int exec_zookeeper(const ServerPlan& zookeeper) {
  if (zookeeper.launch.contains(kMyId)) {
    const std::string path = value_of(zookeeper.config, "dataDir") + "/myid", id = value_of(zookeeper.launch, kMyId);
    const auto written = trim(SystemHost().read(path).value_or("")) == id
                             ? Status()
                             : storage::posix_fs().write_atomically(path, id + "\n");
    if (!written) return print_failure("Cannot write " + path + ": " + error_text(written.error()));
  }
  if (const std::string data = value_of(zookeeper.config, "dataDir"); !data.empty()) {
    const std::string mark = data + "/" + kSingleDirectoryMark;
    if (data != value_of(zookeeper.config, "dataLogDir")) {
      ::unlink(mark.c_str());
    } else if (!SystemHost().exists(mark)) {
      const auto written = storage::posix_fs().write_atomically(mark, "");
      if (!written) return print_failure("Cannot write " + mark + ": " + error_text(written.error()));
    }
  }
  const std::string mounted = value_of(zookeeper.launch, kMountedFile);
  return exec_kz({"zookeeper-server-start", mounted.empty() ? server_file(kZooKeeperFile) : mounted});
}

int exec_console(const ServerPlan& console) {
  if (console.launch.contains(kConsoleUser)) {
    constexpr size_t kPasswordBytes = 12;
    const std::string user = value_of(console.launch, kConsoleUser);
    std::string password = value_of(console.launch, kConsolePassword);
    if (password.empty()) {
      password = hex_text(server::random_bytes(kPasswordBytes));
      print_message(log::Level::kInfo,
                    fmt::format("Log in to the console as {} with the password {}. To choose one, set KZ_UI_PASSWORD",
                                user, password));
    }
    ::setenv("KAFKA_MAP_USERNAME", user.c_str(), 1);
    ::setenv("KAFKA_MAP_PASSWORD", password.c_str(), 1);
  }
  std::vector<std::string> arguments{"ui"};
  for (const auto& [option, setting] : console.config) arguments.push_back("--" + option + "=" + setting.value);
  return exec_kz(arguments);
}

}  // namespace

int launch(const Plan& plan) {
  Supervisor supervisor;
  std::vector<std::string> directories;
  Settings probes;
  ReadinessEndpoint readiness;
  if (plan.broker) {
    directories = broker_directories(plan.broker->config);
    auto endpoint = choose_readiness_endpoint(plan.broker->config);
    if (!endpoint) return print_failure(endpoint.error().text());
    readiness = std::move(*endpoint);
    probes[kBrokerProbe].value = readiness.url;
  }
  if (plan.zookeeper) {
    for (const char* key : {"dataDir", "dataLogDir"}) {
      if (plan.zookeeper->config.contains(key)) directories.push_back(value_of(plan.zookeeper->config, key));
    }
    const Settings& settings = plan.zookeeper->launch;
    if (settings.contains(kClientAddress)) {
      probes[settings.contains(kClientUsesTls) ? kSecureZooKeeperProbe : kZooKeeperProbe] = settings.at(kClientAddress);
    }
  }
  if (plan.console) probes[kConsoleProbe].value = "127.0.0.1:" + value_of(plan.console->config, "port");
  auto written = create_generated_directory();
  // Any user may run the health check.
  if (written) written = write_generated_file(SystemHost().generated_path(kHealthFile), properties_text(probes), 0644);
  if (!written)
    print_message(log::Level::kWarn, "The health check will use the default ports. " + written.error().text());
  for (const std::string& directory : std::set(directories.begin(), directories.end())) {
    if (SystemHost().is_mounted(directory)) continue;
    const char* fate = SystemHost().storage_of(directory) == Storage::kContainer
                           ? " is not on a volume, so its data is removed with the container"
                           : " is on an anonymous volume. Its data survives `docker compose up`, but not `down`";
    print_message(log::Level::kInfo, directory + fate);
  }
  const auto warn = [](const std::string& text) { print_message(log::Level::kWarn, text); };
  if (const auto ready = prepare_data_directories(directories, warn); !ready)
    return print_failure(ready.error().text());

  if (plan.zookeeper) {
    supervisor.start_server([&] {
      if (plan.broker) leave_exporter_to_broker();
      return in_environment_of(*plan.zookeeper, [&] { return exec_zookeeper(*plan.zookeeper); })();
    });
  }
  if (plan.broker) start_broker(supervisor, *plan.broker, readiness);
  if (plan.console)
    supervisor.start_server(in_environment_of(*plan.console, [&] { return exec_console(*plan.console); }));
  return supervisor.finish();
}

}  // namespace kz::cmd::container
