#include "cmd/zk_client/zk_clusters.h"

#include <algorithm>
#include <deque>

#include "cmd/cli/command.h"
#include "core/kafka/znode/paths.h"

namespace kz::cmd {

std::expected<std::unique_ptr<Znodes>, ToolError> open_zookeeper(const std::string& connect, ZkProperties properties,
                                                                 std::optional<bool> secure) {
  constexpr int32_t kConnectTimeoutMs = 5000, kSessionTimeoutMs = 10000;
  return Znodes::open(connect, std::move(properties), secure, kSessionTimeoutMs, kConnectTimeoutMs);
}

std::expected<ZkCluster, ToolError> read_cluster(Znodes& root, const std::string& chroot) {
  ZkCluster out{chroot, {}, {}};
  KZ_TRY(const std::string json, root.content(chroot + zkpath::kClusterId));
  if (!json.empty()) {
    const auto id = zkdata::decode_cluster_id(json);
    if (!id)
      return std::unexpected(ToolError("kafka.common.KafkaException", chroot + zkpath::kClusterId + " is corrupt"));
    out.id = *id;
  }
  KZ_TRY(const auto names, root.children(chroot + zkpath::kBrokerIds));
  for (const std::string& name : names) {
    const auto id = zkpath::broker_id_of(name);
    if (!id) continue;
    KZ_TRY(const std::string data, root.content(chroot + zkpath::broker(*id)));
    if (auto node = zkdata::decode_broker(*id, data)) out.brokers.push_back(std::move(*node));
  }
  return out;
}

std::expected<std::vector<ZkCluster>, ToolError> find_clusters(Znodes& root) {
  constexpr size_t kVisitsMax = 300;
  constexpr long kDepthMax = 2;
  std::vector<ZkCluster> out;
  std::deque<std::string> chroots{""};  // breadth first, so that a large subtree does not hide the top level
  for (size_t visits = 0; visits < kVisitsMax && !chroots.empty(); ++visits, chroots.pop_front()) {
    const std::string chroot = chroots.front();
    auto cluster = read_cluster(root, chroot);
    if (!cluster && chroot.empty()) return std::unexpected(cluster.error());
    const bool found = cluster && !cluster->id.empty();
    if (found) out.push_back(std::move(*cluster));
    if (std::ranges::count(chroot, '/') == kDepthMax || (found && !chroot.empty())) continue;
    for (const std::string& name : root.children(chroot.empty() ? "/" : chroot).value_or(std::vector<std::string>())) {
      chroots.push_back(chroot + "/" + name);
    }
  }
  return out;
}

namespace {

// If no broker is registered at `connect`, returns the connect string of a cluster under another chroot: one that has
// brokers, or any if `connect` has no cluster at all.
std::optional<std::string> other_cluster(const std::string& connect, ZkProperties properties) {
  const std::string servers = connect.substr(0, connect.find('/')), chroot = client::parse_zk_connect(connect)->chroot;
  const auto root = open_zookeeper(servers, std::move(properties), false);
  const auto here = root ? read_cluster(**root, chroot) : std::unexpected(root.error());
  if (!here || !here->brokers.empty()) return std::nullopt;
  std::vector<ZkCluster> others = find_clusters(**root).value_or(std::vector<ZkCluster>());
  std::erase_if(others,
                [&](const ZkCluster& c) { return c.chroot == chroot || (c.brokers.empty() && !here->id.empty()); });
  if (others.empty()) return std::nullopt;
  return servers + std::ranges::max_element(others, {}, [](const ZkCluster& c) { return c.brokers.size(); })->chroot;
}

}  // namespace

std::expected<std::unique_ptr<Znodes>, ToolError> open_cluster_znodes(const std::string& connect,
                                                                      ZkProperties properties,
                                                                      std::optional<bool> secure) {
  KZ_TRY(auto znodes, Znodes::open(connect, properties, secure));
  if (const auto brokers = znodes->children(zkpath::kBrokerIds); !brokers || !brokers->empty()) return znodes;
  if (const auto other = other_cluster(connect, std::move(properties))) {
    hint("no broker is registered at " + connect + ", but there is a cluster at " + *other +
         "; use the same chroot as the brokers' zookeeper.connect");
  }
  return znodes;
}

}  // namespace kz::cmd
