#include "cmd/kafka/common/zk_clusters.h"

#include <algorithm>
#include <deque>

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

}  // namespace kz::cmd
