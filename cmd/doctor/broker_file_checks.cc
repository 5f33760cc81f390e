// Derives findings from BrokerFileFacts, without I/O. See broker_file.h.
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "cmd/checks/cluster_checks.h"
#include "cmd/doctor/broker_file.h"
#include "core/broker/zk/registration.h"
#include "core/config/internal_replication.h"
#include "core/text/join.h"
#include "core/text/property_escape.h"
#include "storage/kafka/set_aside.h"

namespace kz::cmd {
namespace {

void check_dirs(const BrokerFileFacts& facts, Findings& out) {
  for (const LogDirFacts& dir : facts.log_dirs) {
    check_directory(dir, facts.file, "log.dirs", out);
    if (dir.has_logs && !dir.clean && !dir.in_use) {
      out.push_back(Finding::note("recovery_pending", dir.path));
    }
    for (const std::string& path : dir.set_aside) {
      const auto name = storage::parse_set_aside_name(path.substr(path.rfind('/') + 1));
      const bool reported = name && name->is_reported();
      out.push_back(Finding::of(reported ? Level::kWarning : Level::kNote, "set_aside_directory", path,
                                {{"acknowledged", reported}, {"path", path}}));
    }
  }
}

void check_zookeeper_servers(const BrokerFileFacts& facts, Findings& out) {
  std::vector<AddressFacts> servers = facts.zookeeper;
  // servers that are down explain a lost quorum, so they come first
  std::ranges::stable_partition(servers, std::not_fn(&AddressFacts::reached));
  for (const AddressFacts& server : servers) {
    // A TLS port is accepted as ZooKeeper if a session was established.
    if (server.service == PeerService::kZooKeeper || (server.service == PeerService::kTls && facts.registry)) continue;
    Finding finding = unreachable_finding(server, "ZooKeeper");
    if (server.service == PeerService::kZooKeeperNoQuorum) {
      finding = Finding::problem("server_without_quorum", finding.where);
    } else if (server.service == PeerService::kTls) {
      finding = Finding::problem("zookeeper_tls_fails", finding.where);
    } else if (server.reached()) {
      finding = Finding::problem("not_zookeeper", finding.where, {{"kafka", server.service == PeerService::kKafka}});
    }
    if (facts.registry) finding.level = Level::kWarning;  // another server in the ensemble is available
    finding.where = "zookeeper.connect " + finding.where;
    out.push_back(std::move(finding));
  }
}

// Explains a cluster id mismatch, whose cause the broker's own error message cannot name.
void check_chroot(const BrokerFileFacts& facts, Findings& out) {
  const ZkCluster& here = facts.registry->cluster;
  const std::string& connect = *facts.loaded.config.zookeeper_connect;
  const std::string servers = connect.substr(0, connect.find('/'));
  const auto& others = facts.registry->other_clusters;
  const std::string& own = facts.stored.cluster_id;
  if (!own.empty() && own != here.id) {
    if (const auto found = std::ranges::find(others, own, &ZkCluster::id); found != others.end()) {
      out.push_back(Finding::problem(
          "wrong_chroot", facts.file,
          {{"chroot", here.chroot}, {"other_chroot", escape_property(found->chroot, false)}, {"servers", servers}}));
    } else if (here.id.empty()) {
      out.push_back(Finding::problem("zookeeper_lacks_cluster", facts.file,
                                     {{"cluster", own}, {"remedy", storage::kOtherClusterRemedy}}));
    }
  } else if (!others.empty()) {
    out.push_back(Finding::warning("other_cluster_nearby", facts.file,
                                   {{"cluster", here.id},
                                    {"chroot", here.chroot},
                                    {"other_chroot", escape_property(others.front().chroot, false)},
                                    {"servers", servers},
                                    {"has_data", !own.empty()}}));
  }
}

void check_registration(const BrokerFileFacts& facts, Findings& out) {
  const auto& config = facts.loaded.config;
  const auto& brokers = facts.registry->cluster.brokers;
  if (!facts.registry->writable) {
    out.push_back(
        Finding::problem("cannot_register", facts.file, {{"error", facts.registry->writable.error().text()}}));
  }
  zkdata::BrokerNode own;
  own.endpoints = config.advertised;
  for (const zkdata::BrokerNode& other : brokers) {
    const auto distinct = broker::check_distinct_endpoints(own, other);
    if (other.id != facts.id && !distinct)
      out.push_back(error_finding(Level::kProblem, "endpoint_shared", facts.file, distinct.error()));
    const std::string& listener = config.inter_broker_listener;
    if (other.id != facts.id && std::ranges::count(other.endpoints, listener, &kafka::Endpoint::listener) == 0) {
      out.push_back(Finding::problem("inter_broker_listener_missing", facts.file,
                                     {{"broker", other.id}, {"listener", listener}}));
    }
  }
  const auto node = std::ranges::find(brokers, facts.id, &zkdata::BrokerNode::id);
  if (node == brokers.end()) {
    if (!facts.running || facts.stored.cluster_id != facts.registry->cluster.id) return;
    out.push_back(Finding::problem("not_registered", facts.file));
    return;
  }
  if (node->endpoints.empty()) return;
  const std::string address = fmt::format("{}:{}", node->endpoints.front().host, node->endpoints.front().port);
  const bool owns_id = facts.stored.broker_id == facts.id;
  if (facts.running) {
    if (facts.registered_reachable) return;
    out.push_back(Finding::warning("own_address_unreachable", facts.file, {{"address", address}}));
  } else if (owns_id && !facts.registered_reachable) {
    out.push_back(Finding::note("old_session", facts.file, {{"timeout_ms", config.zookeeper_session_timeout_ms}}));
  } else if (facts.registered_here && facts.registered_reachable) {
    out.push_back(
        Finding::problem("running_elsewhere", facts.file,
                         {{"broker", facts.id}, {"address", address}, {"log_dirs", join(config.data_dirs, ",")}}));
  } else {
    out.push_back(Finding::problem("broker_id_taken", facts.file, {{"broker", facts.id}, {"address", address}}));
  }
}

// Checks that this broker and the others can reach each other.
void check_peers(const BrokerFileFacts& facts, Findings& out) {
  const auto& config = facts.loaded.config;
  const auto remote = std::ranges::find(facts.peers, false, &PeerFacts::is_local);
  for (Finding finding : facts.loopback_names) {
    if (remote == facts.peers.end()) finding.level = Level::kWarning;  // it works as long as all are on this machine
    out.push_back(std::move(finding));
  }
  const auto own = std::ranges::find(config.advertised, config.inter_broker_listener, &kafka::Endpoint::listener);
  if (remote != facts.peers.end() && own != config.advertised.end() && is_loopback(own->host)) {
    out.push_back(Finding::problem("loopback_for_peers", facts.file, {{"host", own->host}, {"broker", remote->id}}));
  }
  for (const PeerFacts& peer : facts.peers) {
    if (!peer.shared_address.empty()) {
      out.push_back(
          Finding::problem("address_of_peer", facts.file, {{"address", peer.shared_address}, {"broker", peer.id}}));
    }
    if (peer.address.reached()) continue;
    Finding finding = unreachable_finding(peer.address, "that broker");
    finding.where = fmt::format("broker {} at {}", peer.id, finding.where);
    finding.code = "peer_unreachable";
    // A broker that has crashed stays registered until its session expires.
    if (peer.address.connect_error == Errc::kRefused) finding.level = Level::kWarning;
    out.push_back(std::move(finding));
  }
}

// Returns this broker and all brokers that are registered or host replicas.
std::set<BrokerId> cluster_members(const BrokerFileFacts& facts) {
  std::set<BrokerId> out{facts.id};
  if (!facts.registry) return out;
  out.insert(facts.registry->replica_holders.begin(), facts.registry->replica_holders.end());
  for (const zkdata::BrokerNode& node : facts.registry->cluster.brokers) out.insert(node.id);
  return out;
}

long required_offsets_replicas(const BrokerFileFacts& facts, size_t live) {
  return config::cap_internal_replication(facts.loaded.config, static_cast<int32_t>(live))
      .offsets_topic_replication_factor;
}

void check_offsets_replication(const BrokerFileFacts& facts, Findings& out) {
  if (!facts.stored.cluster_id.empty() && facts.stored.cluster_id != facts.registry->cluster.id) return;
  if (facts.registry->has_offsets_topic) return;  // the setting applies only when the topic is created
  const std::set<BrokerId> members = cluster_members(facts);
  std::set<BrokerId> down = members;
  down.erase(facts.id);
  for (const zkdata::BrokerNode& node : facts.registry->cluster.brokers) down.erase(node.id);
  const size_t live = members.size() - down.size();
  if (std::cmp_less_equal(required_offsets_replicas(facts, live), live)) return;
  const long factor = facts.loaded.config.offsets_topic_replication_factor;
  out.push_back(replication_factor_finding("offsets.topic.replication.factor", factor, live, down));
  out.back().where = facts.file;
}

void check_inter_broker_access(const BrokerFileFacts& facts, Findings& out) {
  if (!facts.access || facts.access->allowed == true) return;
  const InterBrokerAccess& access = *facts.access;
  if (!access.allowed) {
    out.push_back(Finding::warning("cluster_action_unchecked", facts.file,
                                   {{"listener", access.listener}, {"principal", access.principal}}));
    return;
  }
  // A single broker reaches its own controller without the network, so it is not affected.
  const bool single = cluster_members(facts).size() == 1 && facts.loaded.config.offsets_topic_replication_factor == 1;
  out.push_back(Finding::of(single ? Level::kWarning : Level::kProblem, "cluster_action_denied", facts.file,
                            {{"single", single}, {"principal", access.principal}, {"listener", access.listener}}));
}

}  // namespace

Findings broker_file_findings(const BrokerFileFacts& facts) {
  Findings out;
  for (const std::string& warning : facts.loaded.warnings) {
    const bool mistake = std::ranges::count(facts.loaded.mistakes, warning) > 0;
    out.push_back(error_finding(mistake ? Level::kWarning : Level::kNote, "config_warning",
                                warning.starts_with(facts.file) ? "" : facts.file, {warning}));
  }
  // Report causes before the startup errors that they lead to.
  check_zookeeper_servers(facts, out);
  if (facts.unrelated_zookeepers) out.emplace_back(*facts.unrelated_zookeepers).where = facts.file;
  check_dirs(facts, out);
  check_peers(facts, out);
  if (facts.registry) {
    check_chroot(facts, out);
    check_registration(facts, out);
  }
  add_start_findings(facts.start, facts.file, "broker", facts.running, out);
  out.insert(out.end(), facts.kerberos.begin(), facts.kerberos.end());
  if (const auto& login = facts.own_password; !login) {
    // A single broker reaches its own controller without the network.
    const Level level = cluster_members(facts).size() == 1 ? Level::kWarning : Level::kProblem;
    out.push_back(error_finding(level, "own_login_fails", facts.file, login.error()));
  }
  check_inter_broker_access(facts, out);
  if (facts.registry) {
    check_offsets_replication(facts, out);
  } else if (facts.embedded_zookeeper) {
    const long factor = facts.loaded.config.offsets_topic_replication_factor;
    if (required_offsets_replicas(facts, 1) > 1) {
      out.push_back(Finding::problem("kraft_offsets_factor", facts.file, {{"factor", factor}}));
    }
  } else if (!facts.offline) {
    out.push_back(Finding::problem("registry_unchecked", facts.file, {{"error", facts.registry_error}}));
  }
  if (facts.running) out.push_back(Finding::note("broker_running", facts.file));
  return out;
}

}  // namespace kz::cmd
