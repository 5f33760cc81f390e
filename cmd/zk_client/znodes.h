// Znodes gives blocking access to Kafka's data in ZooKeeper, for the --zookeeper variants of the tools (Kafka 2.x).
// Source: KafkaZkClient.scala, AdminZkClient.scala @ 2.7.1. Not thread-safe.
#pragma once
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cmd/environment/system_properties.h"
#include "cmd/environment/zk_tls.h"
#include "cmd/tool/tool.h"
#include "cmd/zk_client/blocking_zk_client.h"
#include "core/admin/znodes.h"
#include "core/broker/admin/topic_rules.h"
#include "core/kafka/replica_assignment.h"
#include "core/kafka/znode/payloads.h"

namespace kz::cmd {

class Znodes {
 public:
  // Connects with the SASL and TLS settings from KAFKA_OPTS; `overrides` takes precedence for TLS and the frame limit.
  // Fails if the connect string has no host, the settings are invalid, or no session is established within connect_ms.
  // With `secure`, new znodes are writable only by their creator, like zookeeper.set.acl on a broker. It defaults to
  // true if a SASL login is configured.
  static std::expected<std::unique_ptr<Znodes>, ToolError> open(const std::string& connect, ZkProperties overrides = {},
                                                                std::optional<bool> secure = std::nullopt,
                                                                int32_t session_ms = 30000, int32_t connect_ms = 30000);

  admin::ZnodeResult<admin::Znode> get(const std::string& path);
  // Reads these znodes with pipelined requests. The next get() of each, and what is built on it, returns that result.
  void read_ahead(std::vector<std::string> paths);
  // These two return an empty result if the znode does not exist. Children are sorted.
  std::expected<std::string, ToolError> content(const std::string& path);
  std::expected<std::vector<std::string>, ToolError> children(const std::string& path);
  // A failure other than a missing node is an error.
  std::expected<bool, ToolError> exists(const std::string& path);
  // Creates missing parents too.
  zk::KeeperCode create(const std::string& path, const std::string& data,
                        zk::CreateMode mode = zk::CreateMode::kPersistent);
  // Returns the code that create() would return if the parent exists, without changing anything.
  zk::KeeperCode try_create(const std::string& path);
  zk::KeeperCode set(const std::string& path, const std::string& data, int32_t version = -1);
  zk::KeeperCode set_or_create(const std::string& path, const std::string& data);
  zk::KeeperCode remove(const std::string& path, int32_t version = -1);
  zk::KeeperCode set_acl(const std::string& path, std::vector<zk::Acl> acl);

  // Writes the topic's znode and its configuration atomically. Returns kNodeExists, without changes, if the topic
  // exists.
  zk::KeeperCode create_topic(const std::string& name, const zkdata::TopicNode& node, const config::ConfigMap& config);
  std::expected<std::optional<zkdata::TopicNode>, ToolError> topic(const std::string& name);
  // Returns the registered brokers sorted by id. With rack_aware, it is an error if only some of them have a rack.
  std::expected<std::vector<kafka::BrokerRack>, ToolError> live_brokers(bool rack_aware);
  // Reads a dynamic configuration. See zkpath::config() for `type` and `entity`.
  std::expected<config::ConfigMap, ToolError> config(const std::string& type, const std::string& entity);
  // Writes the keys of a dynamic configuration that differ between `before` and `after`, and creates the change
  // notification for the brokers. Keeps what others have written to the other keys since `before` was read.
  Done change_config(const std::string& type, const std::string& entity, const config::ConfigMap& before,
                     const config::ConfigMap& after);

  Rng& rng() { return runtime_.rng(); }

 private:
  Znodes(net::ConnectorOptions connector, bool secure);

  ToolRuntime runtime_;
  BlockingZkClient zookeeper_;
  bool secure_;
  std::map<std::string, admin::ZnodeResult<admin::Znode>> read_ahead_;
};

// Returns the KeeperException for a failed operation on `path`.
ToolError keeper_error(zk::KeeperCode code, const std::string& path);

}  // namespace kz::cmd
