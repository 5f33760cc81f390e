// Znodes gives blocking access to Kafka's data in ZooKeeper, for the --zookeeper variants of the tools (Kafka 2.x).
// Source: KafkaZkClient.scala, AdminZkClient.scala @ 2.7.1. Not thread-safe.
#pragma once
#include <expected>
#include <functional>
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
#include "cmd/zk_client/pipeline.h"
#include "core/admin/znodes.h"
#include "core/broker/admin/topic_rules.h"
#include "core/kafka/replica_assignment.h"
#include "core/kafka/znode/payloads.h"

namespace kz::cmd {

// The result of several changes that were all tried.
struct ChangeOutcome {
  size_t first_failure = 0;  // its index, or the number of changes
  Done status{};             // its error; the hint says what became of each change
};

// A read, change and write of one znode.
struct ZnodeUpdate {
  using Content = std::optional<std::string>;  // nullopt if the znode does not exist
  std::string label{};                         // names the change in messages
  std::string path{};
  // Returns the new content. It is called again if the znode changes before the write, or if the write is resent after
  // a connection loss and finds its own result.
  std::function<std::expected<Content, ToolError>(const Content& current)> change{};
  // If set, a sequential znode with this prefix is created in the same transaction.
  std::string notification_prefix{};
  std::string notification{};
  bool writes_unchanged = false;
};

// The contents of a new topic's znodes.
struct TopicZnodes {
  std::string name;
  zkdata::TopicNode node;
  config::ConfigMap overrides;
};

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
  void discard_read_ahead() { read_ahead_.clear(); }
  // These two return an empty result if the znode does not exist. Children are sorted.
  std::expected<std::string, ToolError> content(const std::string& path);
  std::expected<std::vector<std::string>, ToolError> children(const std::string& path);
  // Like children(), with pipelined requests.
  std::expected<std::vector<std::vector<std::string>>, ToolError> children_of_each(
      const std::vector<std::string>& paths);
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
  // Pipelines updates of different znodes, and creates missing parents. Discards what was read ahead.
  ChangeOutcome update(const std::vector<ZnodeUpdate>& updates);
  // Gives these znodes and their descendants the ACLs that a broker would give them.
  SubtreeAclErrors reset_subtree_acls(std::vector<std::string> roots);
  zk::KeeperCode set_acl(const std::string& path, std::vector<zk::Acl> acl);

  // Writes each topic's znode and its configuration atomically, with pipelined requests. A topic that exists gets
  // kNodeExists, and is not changed.
  std::vector<zk::KeeperCode> create_topics(const std::vector<TopicZnodes>& topics);
  std::expected<std::optional<zkdata::TopicNode>, ToolError> topic(const std::string& name);
  // Returns the registered brokers sorted by id. With rack_aware, it is an error if only some of them have a rack.
  std::expected<std::vector<kafka::BrokerRack>, ToolError> live_brokers(bool rack_aware);
  // Reads a dynamic configuration. See zkpath::config() for `type` and `entity`.
  std::expected<config::ConfigMap, ToolError> config(const std::string& type, const std::string& entity);

  Rng& rng() { return runtime_.rng(); }

 private:
  Znodes(net::ConnectorOptions connector, bool secure);
  // Returns no operations if there is nothing to write.
  std::expected<std::vector<client::ZkClient::Op>, ToolError> transaction_for(
      const ZnodeUpdate& update, const admin::ZnodeResult<admin::Znode>& node) const;

  ToolRuntime runtime_;
  BlockingZkClient zookeeper_;
  bool secure_;
  std::map<std::string, admin::ZnodeResult<admin::Znode>> read_ahead_;
};

// Writes the keys of a dynamic configuration that differ between `before` and `after`, and creates the change
// notification for the brokers. Keeps what others have written to the other keys since `before` was read.
ZnodeUpdate config_update(const std::string& type, const std::string& entity, config::ConfigMap before,
                          config::ConfigMap after);

// Returns the KeeperException for a failed operation on `path`.
ToolError keeper_error(zk::KeeperCode code, const std::string& path);

}  // namespace kz::cmd
