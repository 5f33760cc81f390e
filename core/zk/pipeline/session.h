// SessionTracker tracks live sessions and expires them in buckets of one tick. It generates ids and passwords exactly
// as Apache does. In an ensemble, each server expires its local sessions, and the leader also expires the global ones.
// Source: SessionTrackerImpl, UpgradeableSessionTracker, LeaderSessionTracker, LearnerSessionTracker, ExpiryQueue,
// ZooKeeperServer.generatePasswd @ 3.8.0.
// Owned by the pipeline; not thread-safe.
#pragma once
#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <deque>
#include <map>
#include <set>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/bytes/slab.h"
#include "core/zk/protocol/error.h"

namespace kz::zk {

struct ServerInfo;

using SessionPassword = std::array<std::byte, 16>;
// The password of a session is a function of its id, the same on every server of an ensemble.
SessionPassword session_password(SessionId id);
// Returns a server's first session id: (server id << 56) | ((elapsed ms << 24) >>> 8).
SessionId initial_session_id(ServerId server, int64_t elapsed_ms);

class SessionTracker {
 public:
  enum class Role : uint8_t { kStandalone, kLeader, kLearner };
  // `tick_ms` is the width of a bucket. `local_sessions` means that other servers may have sessions unknown to the
  // leader.
  SessionTracker(ServerId server, int32_t tick_ms, Now now, Role role = Role::kStandalone, bool local_sessions = false);

  SessionId create(int32_t timeout_ms, Now now);        // creates a global session
  SessionId create_local(int32_t timeout_ms, Now now);  // creates a local session
  // Tracks a global session from the database or a createSession transaction. An existing session gets the new timeout.
  void track(SessionId id, int32_t timeout_ms, Now now);
  // Makes a local session global. The caller submits its createSession.
  void upgrade(SessionId id);
  void remove(SessionId id);
  // Extends a session after a request or ping. Returns false if the session is unknown or closing.
  bool touch(SessionId id, int32_t timeout_ms, Now now);
  void set_closing(SessionId id);
  bool known(SessionId id) const { return sessions_.contains(id); }
  bool closing(SessionId id) const;
  int32_t timeout_ms(SessionId id) const;  // 0 when unknown
  static constexpr uint64_t kHere = 1;     // the owner id of this server
  // Checks that a session may send a request through `owner` (kHere, a learner's id, or 0 to skip the owner check).
  // A session without an owner is assigned to `owner`. Errors:
  // - kUnknownSession: the session is unknown to a standalone server.
  // - kSessionExpired: it is closing, or it is unknown and cannot be a local session of another server.
  // - kSessionMoved: another server owns it.
  KeeperCode check(SessionId id, uint64_t owner);
  // Like check(), but fails with kSessionExpired unless the session is global. Used for ephemeral nodes.
  KeeperCode check_global(SessionId id, uint64_t owner);
  void set_owner(SessionId id, uint64_t owner);

  TimePoint deadline() const;  // when expire() is next due, or TimePoint::max()
  // Returns the expired sessions, sorted, and marks them as closing. If the call is more than a tick late, each session
  // first gets one more tick.
  std::vector<SessionId> expire(Now now);

  size_t size() const { return sessions_.size(); }
  void dump(ServerInfo& info) const;  // fills in the sessions that the `dump` command shows
  const std::map<int64_t, std::set<SessionId>>& buckets() const { return buckets_; }
  std::vector<SessionId> all() const;  // sorted
  bool is_local(SessionId id) const;
  bool is_global(SessionId id) const;
  size_t local_count() const { return local_count_; }
  Role role() const { return role_; }

 private:
  struct Session {
    int32_t timeout_ms = 0;
    bool closing = false;
    bool local = false;
    bool extended = false;  // already extended once because expire() ran late
    uint64_t owner = 0;
    int64_t bucket_ms = 0;  // 0: in no bucket
  };
  SessionId next_id();
  int64_t bucket_of(int64_t ms) const { return (ms / tick_ms_ + 1) * tick_ms_; }
  void place(SessionId id, Session& session, int64_t bucket_ms);
  void touch(SessionId id, Session& session, int32_t timeout_ms, Now now);
  void set_local(Session& session, bool local);
  KeeperCode check(Session& session, uint64_t owner);

  int32_t tick_ms_;
  ServerId server_;
  Role role_;
  bool local_sessions_;
  size_t local_count_ = 0;
  SessionId next_id_;
  boost::unordered_flat_map<SessionId, Session> sessions_;
  // Recently closed sessions. Without this set, a leader would mistake a delayed write of a closed session for one from
  // another server's local session.
  static constexpr size_t kClosedKept = 65536;
  boost::unordered_flat_set<SessionId> closed_;
  std::deque<SessionId> closed_order_;
  std::map<int64_t, std::set<SessionId>> buckets_;  // on the monotonic clock, in ms
};

}  // namespace kz::zk
