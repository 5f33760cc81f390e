// The data shown by four-letter words, admin commands and metrics. The pipeline and the driver collect it on request,
// and four_letter.h, monitor.h and admin_commands.h format it.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/zk/config/config.h"
#include "core/zk/monitoring/metrics.h"
#include "core/zk/monitoring/stats.h"

namespace kz::zk {

// One learner in the output of the `observers` command.
struct LearnerLine {
  std::string remote;  // "/ip:port"
  ServerId sid = 0;
  int64_t established_ms = 0;  // wall clock
  int64_t queued_bytes = 0;
  int64_t received = 0, sent = 0, requests = 0;  // packets
  Zxid last_zxid = -1;
};

// The server's role in its ensemble.
struct EnsembleInfo {
  bool leading = false, observing = false;
  bool serves_observers = false;  // a leader, or a follower with observerMasterPort
  std::string peer_state;         // "following - broadcast"
  std::string phase;              // election, discovery, synchronization, broadcast
  ServerId leader_id = -1;
  std::string leader_ip;
  int64_t quorum_size = 0;   // voters
  int64_t election_ms = -1;  // how long the last election took
  // Set on a leader.
  int64_t learners = 0, synced_followers = 0, synced_non_voting_followers = 0, pending_syncs = 0;
  int64_t leader_uptime_ms = 0;
  BufferSizes proposals;
  // Set on a leader or observer master.
  int64_t synced_observers = 0;
  std::vector<LearnerLine> observers;
  // Set on an observer: the server that it is connected to.
  ServerId learner_master_id = -1;
};

// Data that only the driver has. It is refreshed for the commands that show it (dirs, conf, envi, mntr).
struct ServerEnvironment {
  std::string version = "3.8.0";  // the ZooKeeper version, which clients parse
  std::string build = "unknown";  // after "built on"
  std::string host_name;
  std::vector<std::pair<std::string, std::string>> environment;  // envi's lines after zookeeper.version and host.name
  int64_t data_dir_bytes = 0, log_dir_bytes = 0;
  int64_t open_fds = -1, max_fds = -1;
  int64_t fsync_threshold_exceeded = 0;
  uint16_t client_port = 0;                          // the bound port
  int64_t tls_handshakes = 0;                        // in progress
  int64_t trace_mask = 306;                          // ZooTrace's default; only reported by gtmk, with no effect
  std::optional<std::pair<Zxid, int64_t>> snapshot;  // the newest snapshot: zxid and Unix time in seconds
  std::optional<std::string> initial_config;         // the text of zoo.cfg; empty in an ensemble, as in Apache
  const EnsembleInfo* ensemble = nullptr;            // null: standalone
};

struct ServerInfo {
  const ZooConfig* config = nullptr;
  const ServerEnvironment* environment = nullptr;
  const Metrics* metrics = nullptr;
  bool serving = true;
  bool read_only = false;
  bool root_is_public = true;       // a client without a login may list the children of the root
  std::string mode = "standalone";  // leader, follower, observer, read-only
  ServerId server_id = 0;
  ServerStats stats;
  std::vector<ConnectionStats> connections;
  int64_t alive_connections = 0;
  int64_t outstanding = 0;
  double drop_probability = 0;  // of connection throttling
  Zxid last_zxid = 0;
  int64_t node_count = 0, ephemerals_count = 0;
  int64_t watch_count = 0, watch_paths = 0, watch_connections = 0;  // of the data watches
  int64_t child_watch_count = 0;
  int64_t data_bytes = 0, global_sessions = 0, local_sessions = 0;
  int64_t uptime_ms = 0, now_wall_ms = 0, now_mono_ms = 0;
  // For dump: sessions by expiration time (monotonic clock, ms). The local buckets are set only if local sessions are
  // possible. A learner knows only the timeouts of global sessions, not their expiration times.
  using SessionBuckets = std::vector<std::pair<int64_t, std::vector<SessionId>>>;
  SessionBuckets session_buckets;
  std::optional<SessionBuckets> local_session_buckets;
  std::optional<std::vector<std::pair<SessionId, int32_t>>> global_timeouts_ms;
  std::map<SessionId, std::set<std::string>> ephemerals;
  // For wchc and wchp, in any order. The list is flat, because the reactor collects it.
  std::vector<std::pair<SessionId, std::string>> watches;
  // For hash: recent (zxid, digest) pairs.
  std::vector<std::pair<Zxid, uint64_t>> digest_log;
  // For mntr: quota limits and usage per namespace, by metric name.
  std::vector<std::pair<std::string, int64_t>> quota_gauges;

  const EnsembleInfo* ensemble() const { return environment->ensemble; }
  // The results refer to the paths in `watches`.
  std::map<SessionId, std::set<std::string_view>> watches_by_session() const;
  std::map<std::string_view, std::set<SessionId>> watches_by_path() const;
};

// The expensive parts of ServerInfo that a command needs. The others are not collected.
struct InfoNeeds {
  bool connections = false, dump = false, watches = false, quotas = false;

  // Whether the response is a list whose length the clients control.
  bool is_listing() const { return connections || dump || watches; }
};

}  // namespace kz::zk
