// The part of broker_file.h that looks around.
#include "cmd/doctor/broker_file.h"

#include <algorithm>

#include "cmd/kafka/config_providers.h"
#include "core/broker/zk/paths.h"
#include "storage/fs.h"
#include "storage/kafka/names.h"

namespace kz::cmd {
namespace {

constexpr int32_t kZooKeeperPatienceMs = 3000;

ListenerFacts ask_listener(const broker::Endpoint& endpoint) {
  const bool own = is_own_address(endpoint.host);
  return {endpoint, own, own && is_port_taken(endpoint.host, static_cast<uint16_t>(endpoint.port))};
}

LogDirFacts ask_log_dir(const std::string& path) {
  auto& fs = storage::posix_fs();
  LogDirFacts facts;
  static_cast<DirectoryFacts&>(facts) = ask_directory(path);
  facts.in_use = is_locked(path + "/" + storage::kLockName);
  if (const auto names = fs.list(path)) {
    facts.has_logs = std::any_of(names->begin(), names->end(), [](const std::string& n) {
      return storage::parse_partition_directory(n).has_value();
    });
  }
  facts.clean = fs.exists(path + "/" + storage::kCleanShutdownName);
  if (const auto text = fs.read_file(path + "/" + storage::kMetaPropertiesName)) {
    auto meta = storage::parse_meta_properties(*text);
    if (meta) {
      facts.meta = std::move(*meta);
    } else {
      facts.meta_trouble = meta.error();
    }
  }
  return facts;
}

void ask_registered(BrokerFileFacts& facts, ZkProperties properties) {
  const auto answers = [](const AddressFacts& a) { return a.answer == Answer::kZooKeeper || a.answer == Answer::kTls; };
  if (std::none_of(facts.zookeeper.begin(), facts.zookeeper.end(), answers)) return;
  const auto znodes = reachable_zookeeper(*facts.loaded.config.zookeeper_connect, std::move(properties));
  if (!znodes) return;
  facts.asked_zookeeper = true;
  facts.cluster_id = broker::decode_cluster_id(znodes->get(broker::zkpath::kClusterId).data).value_or("");
  facts.brokers = registered_brokers(*znodes);
}

}  // namespace

std::unique_ptr<Znodes> reachable_zookeeper(const std::string& connect, ZkProperties properties) {
  auto znodes =
      Znodes::open(connect, std::move(properties), std::nullopt, kZooKeeperPatienceMs * 2, kZooKeeperPatienceMs);
  return znodes ? std::move(*znodes) : nullptr;
}

std::vector<broker::BrokerNode> registered_brokers(Znodes& znodes) {
  std::vector<broker::BrokerNode> out;
  for (const std::string& name : znodes.children(broker::zkpath::kBrokerIds).value_or(std::vector<std::string>())) {
    const auto id = broker::zkpath::broker_id_of(name);
    if (!id) continue;
    if (auto node = broker::decode_broker(*id, znodes.get(broker::zkpath::broker(*id)).data)) {
      out.push_back(std::move(*node));
    }
  }
  return out;
}

BrokerFileFacts ask_broker_file(const std::string& file, broker::LoadedConfig loaded, ZkProperties zookeeper) {
  BrokerFileFacts facts;
  facts.file = file;
  facts.loaded = std::move(loaded);
  const auto& config = facts.loaded.config;
  for (const auto& endpoint : config.bind_endpoints) facts.listeners.push_back(ask_listener(endpoint));
  for (const auto& dir : config.data_dirs) facts.log_dirs.push_back(ask_log_dir(dir));
  if (const auto where = client::parse_zk_connect(*config.zookeeper_connect)) {
    std::vector<client::HostPort> servers;
    for (const auto& host : where->hosts) servers.push_back({host.host, host.port});
    facts.zookeeper = look_at(servers);
  }
  ask_registered(facts, std::move(zookeeper));
  return facts;
}

Findings check_broker_file(const std::string& file, const std::vector<Property>& properties) {
  broker::ServerProperties given;
  given.add(file, properties);
  const auto resolved = resolve_variables(given.values);
  auto loaded =
      resolved ? broker::load_config(given) : std::unexpected(broker::ConfigProblem{file, 0, {}, {}, resolved.error()});
  if (!loaded) {
    const broker::ConfigProblem& p = loaded.error();
    const std::string value = p.key.empty() ? "" : p.key + "=" + p.value + ": ";
    return {{Level::kProblem, p.line > 0 ? file + ":" + std::to_string(p.line) : file, value + p.message,
             p.key.empty() ? "" : "`kz config explain " + p.key + "` says what it takes"}};
  }
  ZkProperties zookeeper;
  add_kafka_properties({given.values.begin(), given.values.end()}, zookeeper);
  return broker_file_findings(ask_broker_file(file, std::move(*loaded), std::move(zookeeper)));
}

}  // namespace kz::cmd
