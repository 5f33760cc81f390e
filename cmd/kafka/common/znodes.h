// Znodes: Kafka's part of ZooKeeper, for tools that act on it themselves as those of Kafka 2 did.
// Source: KafkaZkClient.scala, AdminZkClient.scala @ 2.7.1. Calls wait for their answers; of one thread.
#pragma once
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cmd/kafka/common/tool.h"
#include "cmd/process/tool_runtime.h"
#include "cmd/environment/zk_tls.h"
#include "core/broker/admin/topic_rules.h"
#include "core/broker/zk/payloads.h"
#include "core/client/zk/zk_client.h"

namespace kz::cmd {

class Znodes {
 public:
  // Logs in and speaks TLS as KAFKA_OPTS has it, and `more` before that. Errors: a connect string without a host, what
  // is wrong with the TLS settings, no session within connect_ms. secure: what is created is for its creator and those
  // who read; by default where there is a SASL login (zookeeper.set.acl of a broker).
  static std::expected<std::unique_ptr<Znodes>, ToolError> open(const std::string& connect, ZkProperties more = {},
                                                                std::optional<bool> secure = std::nullopt,
                                                                int32_t session_ms = 30000, int32_t connect_ms = 30000);
  ~Znodes();
  Znodes(const Znodes&) = delete;
  Znodes& operator=(const Znodes&) = delete;

  struct Data {
    zk::KeeperCode code = zk::KeeperCode::kOk;
    std::string data;
    zk::Stat stat;
  };
  Data get(const std::string& path);
  // These two are empty where there is no such node; any other failure is an error. Children are sorted.
  std::expected<std::string, ToolError> content(const std::string& path);
  std::expected<std::vector<std::string>, ToolError> children(const std::string& path);
  // A failure other than a missing node is an error.
  std::expected<bool, ToolError> exists(const std::string& path);
  // Parents are made where there are none.
  zk::KeeperCode create(const std::string& path, const std::string& data, int32_t flags = 0);
  // What create() would return for a node whose parent exists. Changes nothing.
  zk::KeeperCode try_create(const std::string& path);
  zk::KeeperCode set(const std::string& path, const std::string& data, int32_t version = -1);
  zk::KeeperCode set_or_create(const std::string& path, const std::string& data);
  zk::KeeperCode remove(const std::string& path, int32_t version = -1);
  zk::KeeperCode set_acl(const std::string& path, std::vector<zk::Acl> acl);

  // Writes the topic's znode and its configuration in one multi. kNodeExists: the topic exists, and nothing is changed.
  zk::KeeperCode create_topic(const std::string& name, const broker::TopicNode& node, const config::ConfigMap& config);
  std::expected<std::optional<broker::TopicNode>, ToolError> topic(const std::string& name);
  // In order of id. Racks are all known or an error, unless they do not matter.
  std::expected<std::vector<broker::AssignmentBroker>, ToolError> live_brokers(bool rack_aware);
  // type and entity as in zkpath::config.
  std::expected<config::ConfigMap, ToolError> config(const std::string& type, const std::string& entity);
  // Writes it and tells the brokers.
  Done change_config(const std::string& type, const std::string& entity, const config::ConfigMap& config);

  Rng& rng() { return runtime_.rng(); }

 private:
  Znodes(net::ConnectorOptions connector, client::ZkClientConfig config, bool secure);
  // kConnected, kAuthFailed, or kAttemptFailed when the time is over.
  client::ZkEvent connect(int32_t within_ms);

  ToolRuntime runtime_;
  std::unique_ptr<client::ZkClient> zk_;
  bool secure_;
  bool hinted_ = false;
};

// The exception for an operation that failed.
ToolError keeper_error(zk::KeeperCode code, const std::string& path);

}  // namespace kz::cmd
