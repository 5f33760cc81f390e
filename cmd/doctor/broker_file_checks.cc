// Derives findings from BrokerFileFacts, without I/O. See broker_file.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "cmd/checks/cluster_checks.h"
#include "cmd/doctor/broker_file.h"
#include "core/broker/zk/registration.h"
#include "core/config/internal_replication.h"
#include "core/text/escape.h"
#include "storage/kafka/set_aside.h"

namespace kz::cmd {
namespace {

void check_dirs(const BrokerFileFacts& facts, Findings& out) {
  for (const LogDirFacts& dir : facts.log_dirs) {
    check_directory(dir, facts.file, {"log.dirs", "free disk space, or lower log.retention.hours", "/var/lib/kafka"},
                    out);
    if (dir.has_logs && !dir.clean && !dir.in_use) {
      out.push_back({Level::kNote, dir.path,
                     "the broker was not shut down cleanly, so its next start runs log recovery",
                     "let recovery finish; it starts over if a liveness probe restarts the broker"});
    }
    for (const std::string& path : dir.set_aside) {
      const auto name = storage::parse_set_aside_name(path.substr(path.rfind('/') + 1));
      const bool reported = name && name->is_reported();
      out.push_back({reported ? Level::kWarning : Level::kNote, path,
                     reported ? "contains records that the partition has lost, and that may have been acknowledged"
                              : "contains records that a truncation removed, which is normal after a failover",
                     "see what the partition lacks with `kz set-aside " + shell_quote_for_display(path) +
                         " --missing -b HOST:PORT`, and produce it again with --replay if you need it" +
                         (reported ? "; --dismiss accepts the loss" : "")});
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
      finding = no_quorum_finding(finding.where);
    } else if (server.service == PeerService::kTls) {
      finding.what = "this port uses TLS, and no ZooKeeper session could be established";
      finding.remedy = "check zookeeper.ssl.client.enable and the other zookeeper.ssl.* settings";
    } else if (server.reached()) {
      finding.what = server.service == PeerService::kKafka ? "a Kafka broker" : "another service";
      finding.what += " is listening where zookeeper.connect expects ZooKeeper";
      finding.remedy = "use ZooKeeper's client port, usually 2181";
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
  const auto setting = [&](const ZkCluster& c) {
    return "zookeeper.connect=" + connect.substr(0, connect.find('/')) + c.chroot;
  };
  const auto place = [](const ZkCluster& c) { return c.chroot.empty() ? "the root" : "chroot " + c.chroot; };
  const auto& others = facts.registry->other_clusters;
  const std::string& own = facts.stored.cluster_id;
  if (!own.empty() && own != here.id) {
    if (const auto found = std::ranges::find(others, own, &ZkCluster::id); found != others.end()) {
      out.push_back({Level::kProblem, facts.file,
                     fmt::format("wrong chroot: this broker's cluster is at {}, not at {}", place(*found), place(here)),
                     "set " + setting(*found)});
    } else if (here.id.empty()) {
      out.push_back(
          {Level::kProblem, facts.file,
           "ZooKeeper has no data for cluster " + own + ": it has lost its data, or zookeeper.connect is wrong",
           std::string(storage::kOtherClusterRemedy)});
    }
  } else if (!others.empty()) {
    out.push_back(
        {Level::kWarning, facts.file,
         fmt::format("this broker {} at {}, but ZooKeeper has another cluster at {}",
                     here.id.empty() ? "would start a new cluster" : "is the only broker", place(here),
                     place(others.front())),
         "to join that cluster, set " + setting(others.front()) + (own.empty() ? "" : " and use empty log.dirs")});
  }
}

void check_registration(const BrokerFileFacts& facts, Findings& out) {
  const auto& config = facts.loaded.config;
  const auto& brokers = facts.registry->cluster.brokers;
  if (!facts.registry->writable) {
    out.push_back(
        {Level::kProblem, facts.file,
         "the broker cannot register in ZooKeeper: " + facts.registry->writable.error().text(),
         "if ZooKeeper uses ACLs, give the broker credentials: KAFKA_OPTS=-Djava.security.auth.login.config=FILE "
         "with a Client section; zookeeper.set.acl=true also requires them"});
  }
  zkdata::BrokerNode own;
  own.endpoints = config.advertised;
  for (const zkdata::BrokerNode& other : brokers) {
    const auto distinct = broker::check_distinct_endpoints(own, other);
    if (other.id != facts.id && !distinct) out.push_back({Level::kProblem, facts.file, distinct.error().text(), ""});
    const std::string& listener = config.inter_broker_listener;
    if (other.id != facts.id && std::ranges::count(other.endpoints, listener, &kafka::Endpoint::listener) == 0) {
      out.push_back({Level::kProblem, facts.file,
                     fmt::format("broker {} has no listener {}, which is this broker's inter-broker listener", other.id,
                                 listener),
                     "define a listener with the same name on all brokers, and set inter.broker.listener.name to it"});
    }
  }
  const auto node = std::ranges::find(brokers, facts.id, &zkdata::BrokerNode::id);
  if (node == brokers.end()) {
    if (!facts.running || facts.stored.cluster_id != facts.registry->cluster.id) return;
    out.push_back({Level::kProblem, facts.file, "the broker is running but is not registered in ZooKeeper",
                   "if this lasts, see its log"});
    return;
  }
  if (node->endpoints.empty()) return;
  const std::string address = fmt::format("{}:{}", node->endpoints.front().host, node->endpoints.front().port);
  const bool owns_id = facts.stored.broker_id == facts.id;
  if (facts.running) {
    if (facts.registered_reachable) return;
    out.push_back({Level::kWarning, facts.file,
                   "the broker advertises " + address + ", which cannot be reached from here",
                   "the controller and clients must be able to reach it: check advertised.listeners"});
  } else if (owns_id && !facts.registered_reachable) {
    out.push_back({Level::kNote, facts.file, "ZooKeeper still has the session of this broker's previous run",
                   fmt::format("the session expires within zookeeper.session.timeout.ms ({} ms)",
                               config.zookeeper_session_timeout_ms)});
  } else if (facts.registered_here && facts.registered_reachable) {
    out.push_back({Level::kProblem, facts.file,
                   fmt::format("broker {} is already running at {}, but not with this machine's log.dirs ({})",
                               facts.id, address, fmt::join(config.data_dirs, ",")),
                   "to check that broker, run kz doctor on its host, in its working directory; a second broker needs "
                   "its own broker.id and address"});
  } else {
    out.push_back({Level::kProblem, facts.file,
                   fmt::format("broker.id={} is already in use by the broker at {}, so this broker cannot join",
                               facts.id, address),
                   "give each broker a unique broker.id"});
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
  const std::string remedy = "set advertised.listeners to an address of this broker that the others can reach";
  const auto own = std::ranges::find(config.advertised, config.inter_broker_listener, &kafka::Endpoint::listener);
  if (remote != facts.peers.end() && own != config.advertised.end() && is_loopback(own->host)) {
    out.push_back({Level::kProblem, facts.file,
                   fmt::format("this broker advertises {}, but broker {} is on another host", own->host, remote->id),
                   remedy});
  }
  for (const PeerFacts& peer : facts.peers) {
    if (!peer.shared_address.empty()) {
      out.push_back(
          {Level::kProblem, facts.file,
           fmt::format("this broker advertises {}, which is the address of broker {}", peer.shared_address, peer.id),
           remedy});
    }
    if (peer.address.reached()) continue;
    Finding finding = unreachable_finding(peer.address, "that broker");
    finding.where = fmt::format("broker {} at {}", peer.id, finding.where);
    finding.what = "this host cannot reach it, so the two cannot replicate: " + finding.what;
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
  out.push_back(replication_factor_finding("offsets.topic.replication.factor", factor, live, down,
                                           "consumer groups cannot start"));
  out.back().where = facts.file;
}

void check_inter_broker_access(const BrokerFileFacts& facts, Findings& out) {
  if (!facts.access || facts.access->allowed == true) return;
  const InterBrokerAccess& access = *facts.access;
  const std::string principal = access.principal.empty() ? "the brokers' principal" : access.principal;
  if (!access.allowed) {
    out.push_back({Level::kWarning, facts.file,
                   fmt::format("could not check whether the authorizer allows ClusterAction to {} on listener {}",
                               principal, access.listener),
                   "it must be in super.users or have an ACL; `kz status` shows brokers that receive no metadata"});
    return;
  }
  // A single broker reaches its own controller without the network, so it is not affected.
  const bool single = cluster_members(facts).size() == 1 && facts.loaded.config.offsets_topic_replication_factor == 1;
  Finding finding{
      single ? Level::kWarning : Level::kProblem, facts.file,
      fmt::format("the authorizer locks out {}: {} on listener {} is denied ClusterAction",
                  single ? "any second broker" : "the controller and the other brokers", principal, access.listener),
      "add " + principal + " to super.users on every broker, and restart them"};
  if (access.principal.ends_with(":ANONYMOUS")) {
    finding.remedy += "; this makes every client of the listener a super user, so prefer SASL or client certificates";
  }
  out.push_back(std::move(finding));
}

}  // namespace

Findings broker_file_findings(const BrokerFileFacts& facts) {
  Findings out;
  for (const std::string& warning : facts.loaded.warnings) {
    const bool mistake = std::ranges::count(facts.loaded.mistakes, warning) > 0;
    out.push_back(
        {mistake ? Level::kWarning : Level::kNote, warning.starts_with(facts.file) ? "" : facts.file, warning, {}});
  }
  // Report causes before the startup errors that they lead to.
  check_zookeeper_servers(facts, out);
  if (const auto& unrelated = facts.unrelated_zookeepers)
    out.push_back({Level::kProblem, facts.file, unrelated->message, unrelated->advice});
  check_dirs(facts, out);
  check_peers(facts, out);
  if (facts.registry) {
    check_chroot(facts, out);
    check_registration(facts, out);
  }
  add_start_findings(facts.start, facts.file, facts.running ? "after a restart, the broker" : "the broker", out);
  out.insert(out.end(), facts.kerberos.begin(), facts.kerberos.end());
  if (const auto& login = facts.own_password; !login) {
    // A single broker reaches its own controller without the network.
    const Level level = cluster_members(facts).size() == 1 ? Level::kWarning : Level::kProblem;
    out.push_back({level, facts.file, login.error().what(), login.error().remedy});
  }
  check_inter_broker_access(facts, out);
  if (facts.registry) {
    check_offsets_replication(facts, out);
  } else if (facts.embedded_zookeeper) {
    const long factor = facts.loaded.config.offsets_topic_replication_factor;
    if (required_offsets_replicas(facts, 1) > 1) {
      out.push_back({Level::kProblem, facts.file,
                     fmt::format("offsets.topic.replication.factor is {}, but a node with KRaft configuration is the "
                                 "only broker, so consumer groups cannot start",
                                 factor),
                     "set offsets.topic.replication.factor=1"});
    }
  } else if (!facts.offline) {
    out.push_back(unchecked_finding(facts.file, "the cluster id, broker.id and ACLs: " + facts.registry_error, ""));
  }
  if (facts.running)
    out.push_back({Level::kNote, facts.file, "this broker is running, so its logs were not loaded", ""});
  return out;
}

}  // namespace kz::cmd
