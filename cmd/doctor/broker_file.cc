// Collects the facts about a broker's configuration from the disk and from ZooKeeper. See broker_file.h.
#include "cmd/doctor/broker_file.h"

#include <algorithm>

#include "cmd/checks/health_check.h"
#include "cmd/doctor/dry_run_fs.h"
#include "cmd/doctor/inter_broker_access.h"
#include "cmd/doctor/jvm_monitoring.h"
#include "cmd/doctor/kerberos_checks.h"
#include "cmd/server/embedded_zookeeper.h"
#include "cmd/server/kafka/broker_listeners.h"
#include "cmd/server/node_storage.h"
#include "cmd/server_setup/broker_setup.h"
#include "core/broker/metrics_endpoint/metrics_writer.h"
#include "core/broker/security/listener_security.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/znode/paths.h"
#include "core/sasl/scram.h"
#include "core/text/host_port.h"
#include "core/text/number.h"
#include "core/text/trailing_comment.h"
#include "core/text/url_encoding.h"
#include "core/zk/protocol/path.h"
#include "storage/fs.h"
#include "storage/kafka/kept_set_aside.h"
#include "storage/kafka/names.h"
#include "storage/kafka/set_aside.h"
#include "storage/locked_directories.h"

namespace kz::cmd {
namespace {

constexpr size_t kTopicsSampled = 100;

LogDirFacts inspect_log_dir(const std::string& path) {
  auto& fs = storage::posix_fs();
  LogDirFacts facts;
  static_cast<DirectoryFacts&>(facts) = inspect_directory(path);
  facts.in_use = storage::is_locked(path + "/" + storage::kLockName);
  for (const std::string& name : fs.list(path).value_or(std::vector<std::string>())) {
    const bool is_log = storage::parse_partition_directory(name).has_value();
    if (!is_log && !storage::parse_kept_directory(name)) continue;
    facts.has_logs |= is_log;
    const std::string partition = path + "/" + name + "/";
    for (const std::string& entry : fs.list(partition).value_or(std::vector<std::string>())) {
      if (storage::parse_set_aside_name(entry)) facts.set_aside.push_back(partition + entry);
    }
  }
  facts.clean = fs.exists(path + "/" + storage::kCleanShutdownName);
  return facts;
}

// Tests whether the first missing znode on `path` could be created.
Fallible<void> check_znode_writable(Znodes& root, std::string path) {
  zk::KeeperCode code = root.try_create(path);
  while (code == zk::KeeperCode::kNoNode && !zk::parent_path(path).empty()) {
    path = std::string(zk::parent_path(path));
    code = root.try_create(path);
  }
  if (code == zk::KeeperCode::kOk || code == zk::KeeperCode::kNodeExists) return {};
  return failure(keeper_error(code, path).message);
}

// The dynamic configuration and ACLs in ZooKeeper, which the dry run and the authorizer check need.
struct StoredSettings {
  server::BrokerDryRun dry_run;
  std::optional<broker::AclSet> cluster_acls;
  server::StoredUsers own_user;  // empty unless the broker logs in with SCRAM
};

std::string broker_config_path(bool own, BrokerId id) {
  return zkpath::config("brokers", own ? std::to_string(id) : zkpath::kDefaultEntity);
}

Done read_stored_settings(Znodes& root, const std::string& chroot, BrokerId id, StoredSettings& out) {
  for (const bool own : {false, true}) {
    KZ_TRY(const std::string json, root.content(chroot + broker_config_path(own, id)));
    (own ? out.dry_run.stored_own : out.dry_run.stored_default) =
        zkdata::decode_config(json).value_or(config::ConfigMap());
  }
  return {};
}

server::StoredUsers read_own_user(Znodes& root, const std::string& chroot, const server::BrokerOptions& options) {
  const config::BrokerConfigs configs(options.properties.values);
  const auto peer = broker::peer_login(configs, options.jaas, configs.current()->inter_broker_listener);
  if (!peer || !sasl::scram_mechanism(peer->mechanism)) return {};
  const std::string& name = peer->login.options.at("username");
  const auto json = root.content(chroot + zkpath::config("users", url_encode(name)));
  if (!json) return {};  // the znode's ACL may hide it from this user
  return {{name, zkdata::decode_config(*json).value_or(config::ConfigMap())}};
}

Done read_registry(const server::BrokerOptions& options, BrokerFileFacts& facts, StoredSettings& stored) {
  const config::KafkaConfig& config = facts.loaded.config;
  const std::string& connect = *config.zookeeper_connect;
  const auto where = client::parse_zk_connect(connect);  // validated with the configuration
  std::vector<HostPort> servers;
  for (const auto& host : where->hosts) servers.push_back({host.host, host.port});
  facts.zookeeper = probe_addresses(servers);
  if (std::ranges::none_of(facts.zookeeper, [](const AddressFacts& server) {
        return server.service == PeerService::kZooKeeper || server.service == PeerService::kTls;
      })) {
    return std::unexpected(ToolError("", "no ZooKeeper server is available"));
  }
  // The session would reach a random one of them.
  if (servers.size() > 1) facts.unrelated_zookeepers = admin::diagnose_unrelated_zookeepers(query_ensemble(connect));
  if (facts.unrelated_zookeepers) return std::unexpected(ToolError("", "the ZooKeeper servers have different data"));
  ZkProperties properties;
  add_kafka_properties(options.properties.values, properties);
  KZ_TRY(const auto root, open_zookeeper(connect.substr(0, connect.find('/')), properties, config.zookeeper_set_acl));
  const std::string& chroot = where->chroot;
  RegistryFacts registry;
  KZ_TRY(registry.cluster, read_cluster(*root, chroot));
  KZ_RETURN_IF_ERROR(read_stored_settings(*root, chroot, facts.id, stored));
  stored.own_user = read_own_user(*root, chroot, options);
  if (!config.authorizer_class_name.empty()) {
    KZ_TRY(stored.cluster_acls, read_cluster_acls(*root, chroot));
  }
  KZ_TRY(auto topics, root->children(chroot + zkpath::kTopics));
  registry.has_offsets_topic = std::ranges::count(topics, kafka::kOffsetsTopic) > 0;
  topics.resize(std::min(topics.size(), kTopicsSampled));
  for (const std::string& name : topics) {
    KZ_TRY(const std::string json, root->content(chroot + zkpath::topic(name)));
    const zkdata::TopicNode topic = zkdata::decode_topic(json).value_or(zkdata::TopicNode());
    for (const auto& [index, p] : topic.partitions)
      registry.replica_holders.insert(p.replicas.begin(), p.replicas.end());
  }
  registry.writable = check_znode_writable(*root, chroot + zkpath::kBrokerIds + "/kz-doctor");
  if (std::ranges::all_of(registry.cluster.brokers, [&](const auto& node) { return node.id == facts.id; })) {
    registry.other_clusters = find_clusters(*root).value_or(std::vector<ZkCluster>());
    std::erase_if(registry.other_clusters, [&](const ZkCluster& other) { return other.chroot == chroot; });
  }
  stored.dry_run.cluster_id = registry.cluster.id;
  facts.registry = std::move(registry);
  return {};
}

HostPort address_of(const kafka::Endpoint& endpoint) {
  return {endpoint.host, narrow_integer<uint16_t>(endpoint.port).value_or(0)};
}

void examine_registration(BrokerFileFacts& facts) {
  const auto& brokers = facts.registry->cluster.brokers;
  const auto node = std::ranges::find(brokers, facts.id, &zkdata::BrokerNode::id);
  if (node == brokers.end() || node->endpoints.empty()) return;
  const kafka::Endpoint& registered = node->endpoints.front();
  facts.registered_here = std::ranges::any_of(facts.loaded.config.advertised, [&](const kafka::Endpoint& own) {
    return (own.port == registered.port || own.port == 0) &&
           (own.host.empty() ? is_own_address(registered.host) : own.host == registered.host);
  });
  facts.registered_reachable = probe_addresses({address_of(registered)}, false).front().reached();
}

// Returns one of the endpoints in `own` that resolves to an address in `other`, or "".
std::string shared_address(const std::vector<kafka::Endpoint>& own, const std::vector<kafka::Endpoint>& other) {
  for (const kafka::Endpoint& a : own) {
    for (const kafka::Endpoint& b : other) {
      if (a.port != b.port || a.host.empty() || a.host == b.host) continue;  // the broker itself rejects equal names
      const std::vector<std::string> ips = ip_addresses(a.host), other_ips = ip_addresses(b.host);
      if (std::ranges::find_first_of(ips, other_ips) != ips.end()) return address_of(a).text();
    }
  }
  return {};
}

void examine_peers(BrokerFileFacts& facts) {
  const config::KafkaConfig& config = facts.loaded.config;
  std::vector<HostPort> addresses;
  for (const zkdata::BrokerNode& node : facts.registry->cluster.brokers) {
    const auto endpoint = std::ranges::find(node.endpoints, config.inter_broker_listener, &kafka::Endpoint::listener);
    if (node.id == facts.id || endpoint == node.endpoints.end()) continue;
    addresses.push_back(address_of(*endpoint));
    facts.peers.push_back(
        {node.id, {}, is_own_address(endpoint->host), shared_address(config.advertised, node.endpoints)});
  }
  const std::vector<AddressFacts> probed = probe_addresses(addresses, false);
  for (size_t i = 0; i < probed.size(); ++i) facts.peers[i].address = probed[i];
}

// Recovers the metadata of a node with KRaft configuration on `fs`, and reads what the broker's dry run needs. The
// files of a running node keep changing, so they are not read.
Fallible<void> read_embedded_metadata(storage::FileSystem& fs, const config::KraftNode& node,
                                      server::BrokerDryRun& out) {
  KZ_RETURN_IF_ERROR(server::check_node_storage(fs, node));
  if (out.running) return {};
  KZ_TRY(const auto zookeeper, server::EmbeddedZooKeeper::start(fs, server::metadata_store_path(node)));
  KZ_TRY(const auto znodes, zookeeper->run({broker::ZkRequest::get(zkpath::kClusterId),
                                            broker::ZkRequest::get(broker_config_path(false, node.id)),
                                            broker::ZkRequest::get(broker_config_path(true, node.id))}));
  out.cluster_id = zkdata::decode_cluster_id(znodes[0].data).value_or("");
  out.stored_default = zkdata::decode_config(znodes[1].data).value_or(config::ConfigMap());
  out.stored_own = zkdata::decode_config(znodes[2].data).value_or(config::ConfigMap());
  return {};
}

BrokerFileFacts collect_broker_facts(const std::string& file, BrokerSetup setup, bool offline) {
  BrokerFileFacts facts;
  facts.file = file;
  facts.loaded = std::move(setup.loaded);
  const config::KafkaConfig& config = facts.loaded.config;
  for (const auto& dir : config.data_dirs) facts.log_dirs.push_back(inspect_log_dir(dir));
  facts.stored =
      storage::read_meta_properties(storage::posix_fs(), config.data_dirs).value_or(storage::MetaProperties());
  facts.id = config.broker_id >= 0 ? config.broker_id : facts.stored.broker_id.value_or(-1);
  facts.running = facts.stored.broker_id == facts.id && std::ranges::any_of(facts.log_dirs, &LogDirFacts::in_use);
  for (const kafka::Endpoint& endpoint : config.bind_endpoints) {
    if (auto finding = loopback_name_finding(endpoint.host, file)) facts.loopback_names.push_back(std::move(*finding));
  }
  StoredSettings stored;
  stored.dry_run.running = facts.running;
  if (setup.kraft) {
    facts.embedded_zookeeper = true;
    facts.loaded.warnings.insert(facts.loaded.warnings.end(), setup.kraft->notes.begin(), setup.kraft->notes.end());
    setup.options.embedded_zookeeper = []() -> Result<int> {
      return fail(Errc::kRefused, "a dry run does not connect");
    };
  } else if (offline) {
    facts.offline = true;
  } else if (const Done read = read_registry(setup.options, facts, stored)) {
    examine_registration(facts);
    examine_peers(facts);
  } else {
    facts.registry_error = read.error().message;
  }
  facts.start = report_start([&] {
    const auto fs = make_dry_run_fs(facts.running);
    if (setup.kraft) {
      const auto metadata = read_embedded_metadata(*fs, *setup.kraft, stored.dry_run);
      if (!metadata) return std::vector<std::string>{metadata.error().text()};
    }
    auto result = server::BrokerServer::dry_run(*fs, setup.options, stored.dry_run);
    if (result.configs) {
      facts.loaded.config = *result.configs->current();  // includes dynamically updated listeners
      if (!setup.kraft) {
        facts.access = inter_broker_access(*result.configs, setup.options.jaas, stored.cluster_acls);
        facts.own_password = server::check_own_password(*result.configs, setup.options.jaas, stored.own_user);
      }
      if (!offline && result.errors.empty())
        facts.kerberos = check_broker_kerberos(*result.configs, setup.options.jaas, file);
    }
    return std::move(result.errors);
  });
  return facts;
}

}  // namespace

Findings check_broker_file(const std::string& file, bool offline) {
  auto setup = read_broker_setup(file, {});
  if (setup) {
    return with_jvm_monitoring(broker_file_findings(collect_broker_facts(file, std::move(*setup), offline)),
                               {Launcher::kKafkaServer, broker::example_mbeans});
  }
  Findings out;
  for (const config::ConfigProblem& p : setup.error()) {
    const std::string where = p.file.empty() ? file : p.file;
    const bool explain = !p.key.empty() && !find_trailing_comment(p.value);
    out.push_back(Finding::problem("setting_invalid", p.line > 0 ? where + ":" + std::to_string(p.line) : where,
                                   {{"key", p.key}, {"value", p.value}, {"error", p.message}, {"explain", explain}}));
  }
  return out;
}

}  // namespace kz::cmd
