// Reads and changes the configurations in ZooKeeper: those of topics, brokers and clients (KIP-226, KIP-339).
// Source: ZkAdminManager.alterConfigs, incrementalAlterConfigs, ConfigAdminManager.scala @ 3.4.0.
// Owned by the AdminManager, whose thread rule applies.
#pragma once
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "core/broker/admin/client_configs.h"
#include "core/broker/admin/task_set.h"
#include "core/broker/api_error.h"
#include "core/broker/broker.h"
#include "core/broker/zk/config_changes.h"

namespace kz::broker {

// Maps a failed znode write to the error for the client.
ApiError znode_write_error(ZkCode code);

// One resource of an AlterConfigs or IncrementalAlterConfigs request.
struct ConfigAlteration {
  enum class Op : int8_t { kSet = 0, kDelete = 1, kAppend = 2, kSubtract = 3 };
  struct Entry {
    std::string name;
    Op op = Op::kSet;
    std::optional<std::string> value;
  };
  int8_t resource_type = 0;  // see kafka::config_resource
  std::string resource_name;
  bool replace_all = false;  // AlterConfigs: the entries replace the whole configuration
  std::vector<Entry> entries;
};

// Whether valid alterations are stored. A request selects this with its validate_only field.
enum class AlterMode : uint8_t { kApply, kValidateOnly };

class ConfigAdminManager {
 public:
  ConfigAdminManager(Broker& broker, ConfigChanges& changes, ZkPort& zk, Executor& executor, log::Logger logger)
      : broker_(broker), changes_(changes), zk_(zk), executor_(executor), log_(std::move(logger)), tasks_(executor) {}

  using AlterDone = std::move_only_function<void(std::vector<ApiError>)>;
  // Completes when this broker has applied the changes, so that a following DescribeConfigs returns them.
  void alter_configs(std::vector<ConfigAlteration> alterations, AlterMode mode, AlterDone done);

  // A change to the quotas or credentials of one client entity.
  struct ClientAlteration {
    std::string path;  // as in ClientConfigs
    // Returns the new configuration. Called again if another writer changed the znode concurrently.
    std::function<std::expected<ConfigMap, ApiError>(const ConfigMap& stored)> change;
  };
  // Changes the entities concurrently and notifies all brokers. Entries for the same entity apply in their order.
  // Completes when this broker has applied the changes.
  void alter_client_configs(std::vector<ClientAlteration> alterations, AlterMode mode, AlterDone done);

  // Reads all user, client and IP entities from ZooKeeper.
  using StoredClients = Fallible<ClientConfigs>;
  void read_client_configs(std::move_only_function<void(const StoredClients&)> done);
  // Reads topic overrides from ZooKeeper. Each topic has its overrides or an error message.
  using TopicConfigs = std::map<std::string, Fallible<ConfigMap>>;
  void read_topic_configs(std::vector<std::string> topics, std::move_only_function<void(const TopicConfigs&)> done);

 private:
  Task<std::vector<ApiError>> run_alteration(std::vector<ConfigAlteration> alterations, bool validate_only);
  Task<ApiError> alter_resource(const ConfigAlteration& alteration, bool duplicate, bool validate_only);
  ApiError check_alteration(const ConfigAlteration& alteration) const;
  std::expected<ConfigMap, ApiError> apply_alteration(const ConfigAlteration& alteration,
                                                      const ConfigMap& stored) const;
  Task<ApiError> alter_stored(const ConfigAlteration& alteration, bool validate_only);
  // Writes a notification to /config/changes and waits until this broker has applied it.
  Task<ApiError> notify_change(std::string entity_path);
  // Waits until this broker has applied the notification that has this path.
  Task<ApiError> await_applied(std::string notification);
  Task<TopicConfigs> load_topic_configs(std::vector<std::string> topics);
  Task<StoredClients> load_client_configs();

  Task<std::vector<ApiError>> run_client_alteration(std::vector<ClientAlteration> alterations, bool validate_only);
  Task<ApiError> alter_client(const ClientAlteration& alteration, bool validate_only);

  Broker& broker_;
  ConfigChanges& changes_;
  ZkPort& zk_;
  Executor& executor_;
  log::Logger log_;
  TaskSet tasks_;
};

}  // namespace kz::broker
