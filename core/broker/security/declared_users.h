// Makes the SCRAM users in ZooKeeper follow those that the brokers' containers declare in their variables.
//   /config/users-declared/USER   a configuration (zkdata::encode_config) with these keys:
//     DECLARER   a SCRAM-SHA-256 credential of the password that it declared last, or "" if it has withdrawn the user
//     stored     the credentials that were last stored for a declarer
// The path begins like /config/users, so it gets the same ACL, also from Apache's tools. Apache's broker never reads
// it.
//
// Only a change of a declaration is applied. So a broker that restarts with its old variables cannot bring back a
// password that another broker or an administrator has replaced. A withdrawn user is removed once no registered broker
// declares it, so that the brokers of a rolling restart can still log in to each other.
// Thread rule: the same as for ZkPort.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "core/base/task.h"
#include "core/broker/zk/zk_port.h"

namespace kz::broker {

struct UserDeclaration {
  std::map<std::string, std::string> passwords{};  // by user
  // The users whose stored password is overwritten, regardless of who has set it.
  std::set<std::string> replace{};
  // Empty until the broker has generated its id. It may then be the replacement of any broker that is not registered,
  // and withdraws their users too.
  std::optional<BrokerId> broker_id{};
  bool generates_id = false;
  // If set, all brokers with this name have the same variables, and any of them declares for all.
  std::string shared_name{};
  // The cluster of the broker's data, if it has any. Nothing is changed in the ZooKeeper of another cluster.
  std::string cluster_id{};
};

struct UserReport {
  // The users that have another password, which no declaration has set. If there are any, nothing was changed.
  std::vector<std::string> conflicts;
  std::vector<std::string> stored, removed;
  std::vector<std::string> superseded;  // declared as before, but changed or deleted by someone else since
  std::vector<std::string> retained;    // withdrawn, but still declared by a registered broker
};

// Each user changes in one transaction, and several brokers may do this at once. `salt` returns random bytes.
Task<Fallible<UserReport>> apply_declared_users(ZkPort& zk, UserDeclaration declaration,
                                                std::function<std::string()> salt);

}  // namespace kz::broker
