// Change notifications between brokers: one sequential child znode per change, under a parent such as
// /kafka-acl-changes. Every broker reads all of them. Notifications are purged after 15 minutes, so a broker with a new
// session must reload the full state.
// Source: ZkNodeChangeNotificationListener.scala @ 3.4.0. Thread rule: the executor of the ZooKeeper session.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/log.h"
#include "core/base/task.h"
#include "core/broker/zk/zk_port.h"

namespace kz::broker {

class ZkChangeNotifications {
 public:
  // prefix: the path prefix of the children, such as "/kafka-acl-changes/acl_changes_".
  // read_all: called when a change may have been missed. It must call read() and then reload the full state.
  ZkChangeNotifications(ZkPort& zk, Executor& executor, std::string prefix, std::function<void()> read_all);
  ~ZkChangeNotifications();
  ZkChangeNotifications(const ZkChangeNotifications&) = delete;
  ZkChangeNotifications& operator=(const ZkChangeNotifications&) = delete;

  const std::string& path() const { return path_; }
  // Returns the notifications since the last call, oldest first, and sets a child watch on path().
  Task<std::vector<std::string>> read();
  // The highest sequence number that read() has processed.
  int64_t last() const { return last_; }
  // Reports a failed read that may hide a change. Schedules read_all after a delay, unless the session has ended.
  void on_read_failure(const ZkResult& failed);
  // Writes a change and its notification in one multi, so that neither can exist without the other.
  Future<ZkResult> write(std::optional<ZkOp> change, std::string text);

 private:
  void purge();

  ZkPort& zk_;
  Executor& executor_;
  const std::string prefix_, path_;
  const std::function<void()> read_all_;
  log::Logger log_{"kafka.common.ZkNodeChangeNotificationListener"};
  int64_t last_ = -1;
  std::map<std::string, int64_t> ctimes_;  // creation times of the processed notifications, by path
  TimerId pause_ = 0;
};

}  // namespace kz::broker
