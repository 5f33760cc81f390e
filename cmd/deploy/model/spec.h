// ClusterSpec: the content of cluster.toml, with all defaults applied to each host.
#pragma once
#include <boost/describe.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kz::deploy {

enum class Role : uint8_t { kZooKeeper, kBroker };
BOOST_DESCRIBE_ENUM(Role, kZooKeeper, kBroker)
// The name in cluster.toml, in paths and in --role.
inline const char* role_name(Role role) { return role == Role::kBroker ? "broker" : "zookeeper"; }

enum class ServiceManager : uint8_t {
  kAuto,     // systemd if it runs on the host and the agent is root, otherwise kNone
  kSystemd,  // system units
  kNone,     // a daemon with a pid file, as with `kafka-server-start -daemon`
};
BOOST_DESCRIBE_ENUM(ServiceManager, kAuto, kSystemd, kNone)

// Keys and values of server.properties or zoo.cfg.
using Settings = std::map<std::string, std::string>;

struct ZooKeeperSpec {
  int32_t id = 0;
  bool observer = false;
  uint16_t client_port = 2181;
  uint16_t quorum_port = 2888;
  uint16_t election_port = 3888;
  std::string data_dir{};
  Settings settings{};  // [zookeeper], overridden by the host's own keys
};
BOOST_DESCRIBE_STRUCT(ZooKeeperSpec, (), (id, observer, client_port, quorum_port, election_port, data_dir, settings))

struct BrokerSpec {
  int32_t id = 0;
  uint16_t port = 9092;           // for clients
  uint16_t internal_port = 9093;  // for other brokers and the agent; only in a secure cluster
  std::string rack{};
  std::vector<std::string> log_dirs{};
  Settings settings{};  // [kafka], overridden by the host's own keys
};
BOOST_DESCRIBE_STRUCT(BrokerSpec, (), (id, port, internal_port, rack, log_dirs, settings))

struct SshSpec {
  std::string destination{};  // as passed to ssh; empty for a host on the operator's machine, which needs no ssh
  std::vector<std::string> options{};  // further arguments of ssh
  std::optional<bool> sudo{};          // nullopt: use `sudo -n` if the login is not root; never for a local host
};
BOOST_DESCRIBE_STRUCT(SshSpec, (), (destination, options, sudo))

// One [hosts.NAME] table. Several hosts may be on one machine if their ports and directories differ.
struct HostSpec {
  std::string name{};
  std::string address{};  // advertised to clients and to other servers
  SshSpec ssh{};
  std::string install_dir{};  // absolute; see layout.h
  std::string user{};         // runs the servers, and is created if it is missing; empty: the agent's own user
  ServiceManager service = ServiceManager::kAuto;
  std::optional<ZooKeeperSpec> zookeeper{};
  std::optional<BrokerSpec> broker{};
  // Whether the servers bind more than `address`; see planning/binding.h for the default. The agent does not get it.
  std::optional<bool> all_interfaces{};

  bool has(Role role) const { return role == Role::kBroker ? broker.has_value() : zookeeper.has_value(); }
};
BOOST_DESCRIBE_STRUCT(HostSpec, (), (name, address, ssh, install_dir, user, service, zookeeper, broker))

struct ClusterSpec {
  std::string name{};
  std::string cluster_id{};  // if set, a cluster with another id is rejected
  // The kz binary to install, by the output of `uname -m`. The key "" applies to all processors. If the map is empty,
  // the running binary is installed.
  std::map<std::string, std::string> binaries{};
  bool secure = false;  // TLS from the cluster's own CA, SCRAM and ACLs
  int32_t certificate_days = 365;
  std::string zookeeper_chroot{};              // empty, or a path such as "/kafka"
  std::vector<HostSpec> hosts{};               // in the order of the file
  std::string deploy_id{};                     // random; see HostRecord
  std::vector<std::string> ca_fingerprints{};  // the Authority::sha256 of the CAs to trust, oldest first
};
BOOST_DESCRIBE_STRUCT(ClusterSpec, (),
                      (name, cluster_id, binaries, secure, certificate_days, zookeeper_chroot, hosts, deploy_id,
                       ca_fingerprints))

// Identifies one server of the cluster.
struct ServerName {
  std::string host{};
  Role role = Role::kBroker;
  auto operator<=>(const ServerName&) const = default;
};
BOOST_DESCRIBE_STRUCT(ServerName, (), (host, role))

}  // namespace kz::deploy
