// Applies the dynamic configuration stored in ZooKeeper. The broker loads all of it at startup and after each
// registration, and then follows /config/changes.
// An unreadable configuration is logged once and retried periodically; the last known one stays in effect. A topic with
// no known configuration retains all records, because its real retention may be unlimited.
// Source: ZkConfigManager.scala, ZkNodeChangeNotificationListener.scala @ 3.4.0.
// Thread rule: the executor of the ZooKeeper session.
#pragma once
#include <expected>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/executor.h"
#include "core/base/failure.h"
#include "core/base/log.h"
#include "core/broker/config_types.h"
#include "core/broker/zk/change_notifications.h"
#include "core/broker/zk/task_queue.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_port.h"
#include "core/kafka/znode/payloads.h"

namespace kz::broker {

// Follows the configurations that apply to the logs: those of the topics and of this broker. Both members are optional.
struct ConfigObserver {
  // Called before a configuration is applied. `entity` is the path below /config. A missing znode has an empty stat.
  std::function<void(const std::string& entity, const ZkStat& stat, const ConfigMap&)> on_read;
  std::function<void(const std::string& topic)> on_topic_deleted;
};

class ConfigChanges final : private ZkPort::Listener {
 public:
  // entity_type: "topics", "brokers", "clients", "users" or "ips". `zk` and `executor` must outlive the object.
  using Apply = std::function<void(const std::string& entity_type, const std::string& entity, const ConfigMap&)>;
  ConfigChanges(BrokerId broker, ZkPort& zk, Executor& executor, Apply apply);
  ~ConfigChanges() override;
  void set_observer(ConfigObserver observer) { observer_ = std::move(observer); }

  // Applies every stored configuration. Call it before the logs are loaded. After an error, the broker must not start.
  using Loaded = std::move_only_function<void(Fallible<void>)>;
  void load_all(Loaded done);
  // Applies the changes since the last load and watches for more until the session ends. Verify the cluster id first: a
  // new session may be connected to an empty ZooKeeper or to that of another cluster.
  void follow();
  // Calls `done` when the notification with this sequence number has been applied, or when the session is not being
  // followed.
  void when_applied(int64_t sequence, std::move_only_function<void()> done);
  // Reloads topic configurations before their logs are created. Returns false if the session has ended.
  Task<bool> reload_topics(const std::set<std::string>& topics);
  // Forgets the topic's configuration, which must not apply to a new topic with the same name.
  void topic_deleted(const std::string& topic);

 private:
  using Entities = std::set<std::string>;  // paths below /config
  using Nodes = std::vector<ZkResult>;
  void on_watch(ZkWatch what, const std::string& path) override;
  void on_session_expired() override;
  void while_following(Task<> (ConfigChanges::*step)());
  Task<> load(Loaded done);
  Task<> catch_up();
  Task<> read_notifications();
  Task<> apply_notifications(std::vector<std::string> notifications);
  Task<> read_unreadable();
  Future<Nodes> read(const Entities& entities);
  // The error is the failed read that left the result incomplete.
  Task<std::expected<Nodes, ZkResult>> read_all();
  Task<bool> reload(Entities entities);
  void apply_changed(const Nodes& nodes);
  void apply_node(const ZkResult& node);
  void on_unreadable(const std::string& entity, const std::string& reason);
  void apply(const std::string& entity, const ConfigMap& config);
  void on_notifications_applied();

  const BrokerId broker_;
  ZkPort& zk_;
  Executor& executor_;
  Apply apply_;
  ConfigObserver observer_;
  log::Logger log_{"kafka.common.ZkNodeChangeNotificationListener"};
  ZkChangeNotifications notifications_;
  bool following_ = false;
  std::map<std::string, Zxid> known_;  // mzxid of the applied configuration, by entity
  Entities unreadable_;
  TimerId retry_ = 0;
  int64_t applied_ = -1;  // sequence number of the last applied notification
  std::multimap<int64_t, std::move_only_function<void()>> waiting_;
  TaskQueue queue_;
};

}  // namespace kz::broker
