// DevCluster runs the ZooKeeper servers and the brokers of `kz dev` in one process, and changes their states.
#pragma once
#include <memory>
#include <mutex>

#include "cmd/dev/cluster/options.h"
#include "cmd/dev/cluster/security.h"
#include "cmd/dev/cluster/snapshot.h"
#include "cmd/dev/faults/host.h"
#include "cmd/dev/faults/rule_set.h"
#include "core/zk/config/quorum_config.h"

namespace kz::dev {

enum class Action : uint8_t { kStart, kStop, kRestart, kKill, kPause, kResume, kIsolate, kHeal };

// Returns the state that the action leads to. Fails if the action does not apply to the server's present state.
Fallible<State> state_after(Action action, const ServerStatus& server);

// Thread-safe. Its functions block. One server changes at a time, but no wait for the cluster delays another caller.
class DevCluster {
 public:
  // Returns when all servers serve requests.
  static Fallible<std::unique_ptr<DevCluster>> start(DevOptions options);
  // Stops the brokers and then ZooKeeper, whatever their states.
  ~DevCluster();

  const DevOptions& options() const { return options_; }
  const std::optional<DevSecurity>& security() const { return security_; }
  RuleSet& rules() { return rules_; }
  Snapshot snapshot();

  // Like Snapshot::find(), but waits for an election that is in progress.
  Fallible<ServerStatus> find(const std::string& selector);
  // kPause and kIsolate return when the server is silent. The others return when the running servers have reacted,
  // unless ZooKeeper has no quorum.
  Fallible<void> apply(Action action, const ServerStatus& server);
  // Returns the owner of the ephemeral znode if `path` is set, and otherwise `session` if it exists.
  Fallible<SessionId> find_session(SessionId session, const std::optional<std::string>& path);
  // Returns when no running ZooKeeper server has the session.
  Fallible<void> expire_session(SessionId session);
  // Repeats `check` until it succeeds. Fails with kTimeout and its last error, or with kCancelled at shutdown.
  Fallible<void> wait_until(Duration timeout, const std::function<Fallible<void>()>& check) const;

 private:
  struct Member;

  explicit DevCluster(DevOptions options);
  Fallible<uint16_t> choose_port(const std::string& host, uint16_t first, int index);
  Fallible<void> add_members();
  Fallible<void> start_all();
  Fallible<void> change(Action action, Member& member);
  Fallible<void> start(Member& member);
  void stop(Member& member, bool kill);
  void end_session_of(const Member& broker);

  DevOptions options_;
  std::unique_ptr<storage::FileLock> lock_;
  std::vector<int> reserved_sockets_;
  zk::QuorumConfig ensemble_;
  std::optional<DevSecurity> security_;
  RuleSet rules_;
  Host::Network network_;
  std::mutex changing_;                           // held while a server changes; locked before mutex_
  std::mutex mutex_;                              // protects the fields of the members
  std::vector<std::unique_ptr<Member>> members_;  // in the order in which they start
};

}  // namespace kz::dev
