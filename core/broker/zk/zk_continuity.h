// ZkContinuity decides whether a ZooKeeper server continues the data that this broker has seen: it has the same cluster
// id, and it is not older. If only /cluster/id is gone, the znode /brokers/ids identifies the cluster instead.
//
// A zxid cannot show that, because an election or a restore raises it. The broker therefore compares counters of
// Kafka's own changes. Each new topic, assignment, setting, ACL, token, registration, controller and block of producer
// ids writes to one of a few permanent znodes, or creates a child of one. These counts never decrease in one history,
// and nothing raises them in a restored copy while the brokers stay out of it.
//
// Every broker keeps all counts current, also those that it does not otherwise read. If one broker joined older data
// that the others reject, it would become their controller.
// Owned by ZkClientPort. Thread rule: the executor of the ZooKeeper session.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/failure.h"
#include "core/broker/zk/zk_port.h"
#include "core/client/zk/zk_client.h"

namespace kz::broker {

// The error when ZooKeeper has the cluster `found` instead of `own`. `found` is empty if it has none.
Failure wrong_cluster_in_zookeeper(std::string_view found, std::string_view own);
// The error when the server closes each connection before it grants the session, which is all that ZooKeeper does for a
// client that has seen a higher zxid.
Failure session_not_granted(std::string_view server);

class ZkContinuity {
 public:
  // `client` must outlive the object, and must not complete requests after the object's destruction.
  // `on_rollback` is called if a refresh finds that the data has gone back during a connection. Apache's `restore`
  // command does that.
  ZkContinuity(client::ZkClient& client, std::function<void(Failure)> on_rollback)
      : client_(client), on_rollback_(std::move(on_rollback)) {}

  // Reads the counts from a server that has passed the check. This sets watches for the client's default watcher.
  void refresh();
  // Call with each response, before it is used. Refreshes if the broker may just have learned of a change.
  void on_response(const ZkResult& result);
  // Call for each event of the default watcher.
  void on_watch(std::string_view path);
  // Compares the connected server with what has been seen. `done` is not called if the connection is lost first.
  void check(std::move_only_function<void(Fallible<void>)> done);

 private:
  // The czxid of a znode, and its number of changes. An operator may delete a znode and create it again, which starts a
  // new count with a higher czxid.
  struct Count {
    Zxid czxid = 0;  // 0 if the znode does not exist
    uint32_t changes = 0;
    bool is_older_than(const Count& seen) const;
  };
  using Counts = std::map<std::string_view, Count>;  // by path
  // What one server has. A znode that may not be read has no entry, and proves nothing.
  struct Reading {
    bool complete = true;                     // no request has failed for lack of a connection or a session
    std::optional<std::string> cluster_id{};  // empty if there is none
    Counts counts{};
  };
  enum class Watches : uint8_t { kNone, kSet };
  void read(Watches watches, std::move_only_function<void(Reading)> done);
  bool is_same_znode(const Reading& found, std::string_view path) const;
  bool has_own_cluster(const Reading& found) const;
  Fallible<void> check_cluster(const Reading& found) const;
  Fallible<void> check_counts(const Reading& found) const;

  client::ZkClient& client_;
  const std::function<void(Failure)> on_rollback_;
  std::string cluster_id_;  // the first one that was seen
  Counts counts_;
  int refreshes_in_flight_ = 0;
  bool lacks_cluster_id_ = false;  // at the last refresh
  Zxid refreshed_at_ = 0;          // the counts include all changes up to this zxid
};

}  // namespace kz::broker
