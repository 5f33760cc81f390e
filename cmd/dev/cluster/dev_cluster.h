// DevCluster runs the ZooKeeper servers and the brokers of `kz dev` in one process, and changes their states.
#pragma once
#include <memory>
#include <mutex>

#include "cmd/dev/cluster/options.h"
#include "cmd/dev/cluster/security.h"
#include "cmd/dev/cluster/snapshot.h"
#include "cmd/dev/faults/kafka_faults.h"
#include "core/base/file_descriptor.h"
#include "core/zk/config/quorum_config.h"

namespace kz::dev {

class DevBroker;

enum class Action : uint8_t {
  kStart,
  kStop,
  kRestart,
  kKill,
  kPause,
  kResume,
  kIsolate,
  kHeal,
  kKillKeepingSession,  // of a broker, which remains registered until its session expires
  kIsolateFromClients,
};

// Returns the state that the action leads to. Fails if the action does not apply to the server's present state.
Fallible<State> state_after(Action action, const ServerStatus& server, const std::string& data_dir);

// Thread-safe. Its functions block. One server changes at a time, but no wait for the cluster delays another caller.
class DevCluster {
 public:
  // Returns when all servers serve requests.
  static Fallible<std::unique_ptr<DevCluster>> start(DevOptions options);
  // Stops the brokers and then ZooKeeper, whatever their states.
  ~DevCluster();

  const DevOptions& options() const { return options_; }
  const std::optional<DevSecurity>& security() const { return security_; }
  ClientTraffic& traffic() { return traffic_; }
  RuleSet& rules() { return traffic_.rules; }
  Snapshot snapshot();

  // Like Snapshot::find(), but waits for an election that is in progress.
  Fallible<ServerStatus> find(const std::string& selector);
  // Calls `use` if the broker is running, and keeps it running meanwhile. `use` must not call the cluster.
  void with_broker(BrokerId id, const std::function<void(DevBroker&)>& use);
  // An action whose failover follows only after a timeout returns when the server is silent. The others return when
  // the running servers have reacted, unless ZooKeeper has no quorum. See docs/reference/dev-api.md.
  Fallible<void> apply(Action action, const ServerStatus& server);
  // Returns the owner of the ephemeral znode if `path` is set, and otherwise `session` if it exists.
  Fallible<SessionId> find_session(SessionId session, const std::optional<std::string>& path);
  // Returns when no running ZooKeeper server has the session. If it was that of a running broker, returns when the
  // broker has lost its roles and has joined the cluster again.
  Fallible<void> expire_session(SessionId session);
  // Repeats `check` until it succeeds. Fails with kTimeout and its last error, or with kCancelled at shutdown or
  // when `client_gone` returns true.
  Fallible<void> wait_until(Duration timeout, const std::function<Fallible<void>()>& check,
                            const std::function<bool()>& client_gone = nullptr) const;

 private:
  struct Member;

  explicit DevCluster(DevOptions options);
  Fallible<uint16_t> choose_port(const std::string& host, uint16_t first, int index);
  Fallible<void> add_members();
  Fallible<void> start_all();
  Fallible<void> change(Action action, Member& member);
  Fallible<void> start(Member& member);
  void stop(Member& member, Action action);
  Fallible<void> pause(Member& member);
  Fallible<void> wait_for_reaction(const ServerStatus& server);
  Fallible<void> close_session(SessionId session);
  void end_session_of(const Member& broker);

  DevOptions options_;
  std::unique_ptr<storage::FileLock> lock_;
  std::vector<FileDescriptor> reserved_sockets_;
  zk::QuorumConfig ensemble_;
  std::optional<DevSecurity> security_;
  ClientTraffic traffic_;
  Host::Network network_;
  std::mutex changing_;                           // held while a server changes; locked before mutex_
  std::mutex mutex_;                              // protects the fields of the members
  std::vector<std::unique_ptr<Member>> members_;  // in the order in which they start
};

}  // namespace kz::dev
