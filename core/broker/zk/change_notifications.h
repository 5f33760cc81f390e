// ZkChangeNotifications: notes that brokers leave each other below a znode, one numbered child a change, as under
// /kafka-acl-changes. Every broker reads all of them; those older than 15 minutes are removed, so that whoever gets a
// new session must read everything that notes could have told of.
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
  // prefix: of the children, with the path: "/kafka-acl-changes/acl_changes_".
  // read_all: a change may have been missed; the owner calls read(), and then reads everything.
  ZkChangeNotifications(ZkPort& zk, Executor& executor, std::string prefix, std::function<void()> read_all);
  ~ZkChangeNotifications();
  ZkChangeNotifications(const ZkChangeNotifications&) = delete;
  ZkChangeNotifications& operator=(const ZkChangeNotifications&) = delete;

  const std::string& path() const { return path_; }
  // What was noted since the last call, the oldest first. Sets the watch on the children of path().
  Task<std::vector<std::string>> read();
  // The sequence number of the newest that read() has passed.
  int64_t last() const { return last_; }
  // This read may hide a change: read_all follows after a pause, unless a new session will.
  void missed(const ZkResult& failed);
  // A change and its note in one transaction: whatever becomes of the answer, there is none without the other.
  Future<ZkResult> write(std::optional<ZkOp> change, std::string text);

 private:
  void purge();

  ZkPort& zk_;
  Executor& executor_;
  const std::string prefix_, path_;
  const std::function<void()> read_all_;
  log::Logger log_{"kafka.common.ZkNodeChangeNotificationListener"};
  int64_t last_ = -1;
  std::map<std::string, int64_t> ctimes_;  // of those that were read, by path
  TimerId pause_ = 0;
};

}  // namespace kz::broker
