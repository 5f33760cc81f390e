// Finds the Kafka clusters in a ZooKeeper ensemble, at its root or under chroots. All calls block and change nothing.
#pragma once
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cmd/zk_client/znodes.h"
#include "core/kafka/znode/payloads.h"

namespace kz::cmd {

struct ZkCluster {
  std::string chroot;                       // "" or "/kafka"
  std::string id;                           // empty if there is no cluster at this chroot
  std::vector<zkdata::BrokerNode> brokers;  // the currently registered brokers
};

// Calls Znodes::open() with a timeout of a few seconds.
std::expected<std::unique_ptr<Znodes>, ToolError> open_zookeeper(const std::string& connect, ZkProperties properties,
                                                                 std::optional<bool> secure);
// `root` is a session without a chroot. A failed read returns an error, never an empty cluster.
std::expected<ZkCluster, ToolError> read_cluster(Znodes& root, const std::string& chroot);
// Searches the root and two levels below it, a few hundred znodes at most. Skips znodes that it may not read.
std::expected<std::vector<ZkCluster>, ToolError> find_clusters(Znodes& root);
// Znodes::open() for a tool that reads or writes what brokers use. Prints a hint if they use another chroot.
std::expected<std::unique_ptr<Znodes>, ToolError> open_cluster_znodes(const std::string& connect,
                                                                      ZkProperties properties = {},
                                                                      std::optional<bool> secure = std::nullopt);

}  // namespace kz::cmd
