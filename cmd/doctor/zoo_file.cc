// Collects the facts about a ZooKeeper configuration from the disk and the network. See zoo_file.h.
#include "cmd/doctor/zoo_file.h"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <utility>

#include "cmd/doctor/dry_run_fs.h"
#include "cmd/doctor/jvm_monitoring.h"
#include "cmd/doctor/kerberos_checks.h"
#include "cmd/environment/system_properties.h"
#include "cmd/process/daemon.h"
#include "cmd/server/zookeeper/zookeeper.h"
#include "cmd/server_setup/zk_script_env.h"
#include "cmd/server_setup/zoo_config_file.h"
#include "core/text/host_port.h"
#include "core/text/text.h"
#include "core/zk/monitoring/monitor.h"
#include "storage/locked_directories.h"
#include "storage/zk/data_dir.h"

namespace kz::cmd {
namespace {

// Returns the configuration with free ports and an empty data directory, for a dry run while the server is running.
zk::ZooConfig without_ports_and_data(zk::ZooConfig config) {
  config.data_dir += "/kz-doctor";
  config.data_log_dir += "/kz-doctor";
  config.datadir_autocreate = true;
  // Port 0 would disable the TLS port. Port unification makes the dry run load the key stores anyway.
  config.client_port_unification |= std::exchange(config.secure_client_port, std::nullopt).has_value();
  if (config.client_port) config.client_port = 0;
  config.admin_port = config.metrics_http_port = 0;
  for (auto& [id, server] : config.quorum.servers) {
    for (auto& address : server.addresses) address.election.port = 0;
    if (server.client) server.client->port = 0;
  }
  return config;
}

std::vector<std::string> dry_run_zookeeper(const ZooFileFacts& facts) {
  server::ZooKeeperOptions options;
  options.config = facts.running ? without_ports_and_data(facts.config) : facts.config;
  options.config_file = facts.file;
  options.server_id = facts.id.value_or(0);
  options.dry_run = true;
  const auto fs = make_dry_run_fs(false);
  net::Reactor reactor("kz-zk");
  reactor.start_thread();
  std::vector<std::string> errors;
  if (const auto started = server::ZooKeeperServer::start(*fs, reactor, std::move(options)); !started) {
    errors.push_back(started.error().message);
  }
  reactor.stop();
  reactor.join();
  return errors;
}

// Apache's server does not lock its data directory, so this looks for a process with the file as its last argument.
bool apache_zookeeper_runs(const std::string& file) {
  return std::ranges::any_of(find_processes({"java", "org.apache.zookeeper.server"}), [&](pid_t pid) {
    const std::string line(trim(command_line_of(pid)));
    const std::filesystem::path cwd = "/proc/" + std::to_string(pid) + "/cwd";
    std::error_code ignored;
    return std::filesystem::equivalent(cwd / line.substr(line.rfind(' ') + 1), file, ignored);
  });
}

// The server is considered running if both its data directory and its client port are in use.
void find_running_server(ZooFileFacts& facts) {
  const zk::ZooConfig& c = facts.config;
  if (!storage::is_locked(c.data_dir + storage::zk::kLockFile) && !apache_zookeeper_runs(facts.file)) return;
  std::optional<HostPort> address;
  if (c.secure_client_port) address = {c.secure_client_port_address, *c.secure_client_port};
  if (c.client_port) address = {c.client_port_address, *c.client_port};
  if (facts.id && c.quorum.servers.at(*facts.id).client) address = c.quorum.servers.at(*facts.id).client;
  facts.running = !address || is_port_taken(address->host, address->port);
  if (!address || !facts.running) return;
  const bool any = address->host.empty() || address->host == "0.0.0.0" || address->host == "::";
  facts.service = probe_addresses({{any ? "localhost" : address->host, address->port}}).front().service;
}

// The variables of Launcher::kKafkaServer, with the options that either start script would pass.
VariableLookup server_variables(const Invocation& invocation) {
  Invocation bare = invocation;
  bare.args.clear();
  return [env = zk_script_env(bare)](std::string_view name) {
    if (name != "KAFKA_OPTS") return env.variable(name);
    return env.variable("SERVER_JVMFLAGS") + " " + env.variable("JVMFLAGS") + " " + env.variable(name);
  };
}

}  // namespace

ZooFileFacts collect_zoo_facts(const std::string& file, zk::ZooConfig config, bool offline) {
  ZooFileFacts facts;
  facts.file = file;
  facts.config = std::move(config);
  const zk::ZooConfig& c = facts.config;
  for (const std::string& dir : {c.data_dir, c.data_log_dir}) {
    if (!facts.dirs.empty() && dir == facts.dirs.front().path) continue;
    facts.dirs.push_back(inspect_directory(dir));
  }
  if (c.wants_quorum()) {
    const auto id = server::read_myid(storage::posix_fs(), c.data_dir);
    if (id && c.quorum.servers.contains(*id)) facts.id = *id;
  }
  find_running_server(facts);
  facts.start = report_start([&] { return dry_run_zookeeper(facts); });
  if (!offline && facts.start.errors.empty()) facts.kerberos = check_zookeeper_kerberos(c, facts.id, file);
  if (!c.wants_quorum()) return facts;
  std::vector<HostPort> elections;
  std::vector<ServerId> ids;
  for (const auto& [id, server] : c.quorum.servers) {
    if (server.addresses.empty()) continue;
    const HostPort& election = server.addresses.front().election;
    if (id == facts.id) {
      facts.own_address_is_local = c.quorum_listen_on_all_ips || is_own_address(election.host);
      facts.loopback_name = loopback_member_finding(c, id, file);
      const HostPort& quorum = server.addresses.front().quorum;
      if (!facts.running && is_port_taken(quorum.host, quorum.port)) facts.quorum_port_taken = quorum.port;
      continue;
    }
    ids.push_back(id);
    elections.push_back({election.host, election.port});
  }
  facts.offline = offline;
  if (offline) return facts;
  const auto seen = probe_addresses(elections, false);
  for (size_t i = 0; i < ids.size(); ++i) facts.others.emplace(ids[i], seen[i]);
  return facts;
}

Findings check_zoo_file(const std::string& file, const Invocation& invocation, bool offline) {
  const VariableLookup variable = server_variables(invocation);
  const auto properties = load_system_properties(Launcher::kKafkaServer, variable);
  if (!properties) return {error_finding(Level::kProblem, "system_properties_invalid", file, properties.error())};
  auto config = load_zoo_config(file, *properties);
  if (config) {
    return with_jvm_monitoring(zoo_file_findings(collect_zoo_facts(file, std::move(*config), offline)),
                               {Launcher::kKafkaServer, zk::example_mbeans, variable});
  }
  Findings out;
  std::istringstream lines(config.error().message);
  for (std::string line; std::getline(lines, line);) {
    out.push_back(Finding::problem("zoo_cfg_invalid", line.starts_with(file) ? "" : file,
                                   {{"error", line}, {"bad_myid", config.error().bad_myid}}));
  }
  return out;
}

}  // namespace kz::cmd
