#include "cmd/deploy/planning/initial_spec.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cmd/deploy/planning/spec_rules.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

constexpr int kPseudoInternalPort = 19092;
constexpr size_t kPseudoHostsMax = 100;

Settings replication_settings(size_t brokers) {
  const std::string factor = std::to_string(std::min<size_t>(brokers, 3));
  const std::string min_isr = brokers >= 3 ? "2" : "1";
  return {{"default.replication.factor", factor},
          {"min.insync.replicas", min_isr},
          {"offsets.topic.replication.factor", factor},
          {"transaction.state.log.min.isr", min_isr},
          {"transaction.state.log.replication.factor", factor}};
}

// Apache's timeouts allow for the pauses of a JVM. With these, ZooKeeper replaces a silent leader after 1.5 s, and a
// broker's session expires 2.5 s later. The other keys keep the limits that would shrink with the tick or the session.
void shorten_timeouts(HostSpec& host) {
  host.broker->settings.insert({{"zookeeper.session.timeout.ms", "2500"},
                                {"zookeeper.connection.timeout.ms", "18000"},
                                {"kz.leader.election.wait.ms", "120000"}});
  if (!host.zookeeper) return;
  host.zookeeper->settings = {
      {"tickTime", "250"}, {"syncLimit", "6"}, {"initLimit", "80"}, {"maxSessionTimeout", "40000"}};
}

Fallible<void> place_over_ssh(HostSpec& host, const std::string& destination, const std::string& cluster) {
  if (const auto valid = check_destination(destination); !valid) {
    return failure(fmt::format("the host '{}' {}", destination, valid.error()));
  }
  host.ssh.destination = destination;
  host.address = destination_host(destination);
  host.name = host.address;
  std::ranges::replace(host.name, ':', '_');
  if (const auto valid = check_name(host.name); !valid) {
    return failure(fmt::format("the host name '{}' {}", host.name, valid.error()));
  }
  host.install_dir = default_install_dir(cluster);
  host.user = kDefaultUser;
  host.broker->log_dirs = {kDefaultLogDir};
  if (host.zookeeper) host.zookeeper->data_dir = kDefaultZooKeeperDir;
  return {};
}

Fallible<void> place_locally(HostSpec& host, size_t index, const InitOptions& options) {
  host.name = "node" + std::to_string(index + 1);
  host.address = options.hosts[index];
  host.service = ServiceManager::kNone;
  const LocalDirs dirs = local_dirs(options.local_dir, host.name);
  if (const auto valid = check_directory_path(dirs.install, true); !valid) {
    return failure(fmt::format("the directory '{}' {}", options.local_dir, valid.error()), "use another directory");
  }
  const auto shifted = [&](int port) {
    return static_cast<uint16_t>(port + options.port_offset + static_cast<int>(index));
  };
  host.install_dir = dirs.install;
  host.broker->log_dirs = {dirs.kafka};
  host.broker->port = shifted(host.broker->port);
  if (options.secure) host.broker->internal_port = shifted(kPseudoInternalPort);
  if (!host.zookeeper) return {};
  ZooKeeperSpec& server = *host.zookeeper;
  server.data_dir = dirs.zookeeper;
  for (uint16_t* port : {&server.client_port, &server.quorum_port, &server.election_port}) *port = shifted(*port);
  return {};
}

Fallible<void> check_pseudo_cluster(const InitOptions& options) {
  if (options.hosts.size() > kPseudoHostsMax) {
    return failure(fmt::format("one machine can have at most {} hosts, not {}", kPseudoHostsMax, options.hosts.size()));
  }
  const int highest = options.secure ? kPseudoInternalPort : BrokerSpec{}.port;
  const int offset_max = UINT16_MAX - highest - static_cast<int>(options.hosts.size());
  if (options.port_offset < 0 || options.port_offset > offset_max) {
    return failure(fmt::format("the port offset {} must be between 0 and {}", options.port_offset, offset_max));
  }
  return {};
}

}  // namespace

Fallible<ClusterSpec> initial_spec(const InitOptions& options) {
  if (const auto valid = check_name(options.name); !valid) {
    return failure(fmt::format("the cluster name '{}' {}", options.name, valid.error()));
  }
  const size_t count = options.hosts.size();
  if (count == 0) return failure("no host was given", "run `kz deploy init HOST...`");
  const auto loopback = std::ranges::find_if(options.hosts, is_loopback);
  const bool pseudo = std::ranges::all_of(options.hosts, is_loopback);
  if (pseudo) {
    KZ_RETURN_IF_ERROR(check_pseudo_cluster(options));
  } else if (loopback != options.hosts.end()) {
    return failure(fmt::format("the other hosts cannot reach this machine as {}", *loopback),
                   "use the machine's host name or IP address");
  }

  ClusterSpec spec{.name = options.name, .secure = options.secure};
  const size_t voters = count >= 5 ? 5 : count >= 3 ? 3 : 1;
  for (size_t index = 0; index < count; ++index) {
    const auto id = static_cast<int32_t>(index + 1);
    HostSpec host;
    host.broker = BrokerSpec{.id = id, .settings = replication_settings(count)};
    if (index < voters) host.zookeeper = ZooKeeperSpec{.id = id};
    KZ_RETURN_IF_ERROR(pseudo ? place_locally(host, index, options)
                              : place_over_ssh(host, options.hosts[index], spec.name));
    if (!pseudo) shorten_timeouts(host);  // the hosts of one machine cannot fail alone
    if (host_named(spec, host.name) != nullptr) return failure(fmt::format("the host {} is given twice", host.name));
    spec.hosts.push_back(std::move(host));
  }
  return spec;
}

}  // namespace kz::deploy
