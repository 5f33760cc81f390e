// Configuration in ZooKeeper as every broker follows it: all of it at start and with every registration, then
// /config/changes. What cannot be read is said once and asked for again and again. Meanwhile what was known of it
// holds; a topic of which nothing is known keeps all its records, for it may be meant to.
// Source: ZkConfigManager.scala, ZkNodeChangeNotificationListener.scala @ 3.4.0.
// Thread rule: the executor of the ZooKeeper session.
#pragma once
#include <expected>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/log.h"
#include "core/broker/zk/change_notifications.h"
#include "core/broker/zk/payloads.h"
#include "core/broker/zk/task_queue.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_port.h"

namespace kz::broker {

class ConfigChanges final : private ZkPort::Listener {
 public:
  // entity_type: "topics", "brokers", "clients", "users", "ips". Both outlive the object.
  using Apply = std::function<void(const std::string& entity_type, const std::string& entity, const ConfigMap&)>;
  ConfigChanges(BrokerId broker, ZkPort& zk, Executor& executor, Apply apply);
  ~ConfigChanges() override;

  // Applies every stored configuration: before logs load. After an error the broker must not start.
  using Loaded = std::move_only_function<void(std::expected<void, std::string>)>;
  void load_all(Loaded done);
  // Applies what has changed since, and watches until the session ends. Only once the cluster is known: a new
  // session may be with a ZooKeeper that is empty or another cluster's.
  void follow();
  // Runs done when the notification with this sequence number, or a later one, was applied, or none is followed.
  void when_applied(int64_t sequence, std::move_only_function<void()> done);
  // For logs that are about to be created. False: the session has ended.
  Task<bool> reload_topics(const std::set<std::string>& topics);
  // What is known of it says nothing about the next topic of this name.
  void topic_deleted(const std::string& topic) { known_.erase("topics/" + topic); }

 private:
  using Entities = std::set<std::string>;  // paths below /config
  using Nodes = std::vector<ZkResult>;
  void on_watch(ZkWatch what, const std::string& path) override;
  void on_session_expired() override;
  void while_following(Task<> (ConfigChanges::*step)());
  Task<> load(Loaded done);
  Task<> catch_up();
  Task<> read_noted();
  Task<> apply_notes(std::vector<std::string> notes);
  Task<> read_unreadable();
  Future<Nodes> read(const Entities& entities);
  // Error: the read for whose failure not all is there.
  Task<std::expected<Nodes, ZkResult>> read_all();
  Task<bool> reload(Entities entities);
  void take_changed(const Nodes& nodes);
  void take(const ZkResult& node);
  void hold(const std::string& entity, const std::string& why);
  void apply(const std::string& entity, const ConfigMap& config);
  void notes_applied();

  const BrokerId broker_;
  ZkPort& zk_;
  Executor& executor_;
  Apply apply_;
  log::Logger log_{"kafka.common.ZkNodeChangeNotificationListener"};
  ZkChangeNotifications notes_;
  bool following_ = false;
  std::map<std::string, Zxid> known_;  // by entity: the change of its znode that is applied
  Entities unreadable_;
  TimerId retry_ = 0;
  int64_t applied_ = -1;  // sequence number of a notification
  std::multimap<int64_t, std::move_only_function<void()>> waiting_;
  TaskQueue queue_;
};

}  // namespace kz::broker
