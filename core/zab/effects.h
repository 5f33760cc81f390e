// The actions that the ZAB state machines request. The driver executes them in order and reports completions as inputs.
// Order is guaranteed per link and within the log. For any other ordering, a state machine waits for the completion.
#pragma once
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/zab/committed_log.h"
#include "core/zk/config/quorum_config.h"
#include "core/zk/pipeline/broadcast.h"
#include "core/zk_election/notification.h"

namespace kz::zab {

using LinkId = ConnId;  // a connection on the quorum port

struct SendPacket {
  LinkId link;
  QuorumPacket packet;
};
// Sends SNAP with the database's current zxid, then the snapshot and its signature. Later packets on the link wait.
struct SendSnapshot {
  LinkId link;
};
// Searches the log on disk for the learner's last zxid (leader, observer master). Completion: on_log_found.
struct FindInLog {
  LinkId link;
  Zxid peer_last;
  Zxid until;  // the first zxid of the in-memory committed log
};
// Sends the logged transactions between `after` and `before` (both exclusive), each as PROPOSAL and COMMIT (leader,
// observer master). Later packets on the link wait. A read error is reported through on_log_unreadable.
struct SendLog {
  LinkId link;
  Zxid after;
  Zxid before;
};
struct CloseLink {
  LinkId link;
};
// These two write an epoch file durably. Completion: on_epoch_written with the same epoch.
struct WriteAcceptedEpoch {
  int64_t epoch;
};
struct WriteCurrentEpoch {
  int64_t epoch;
};
// Appends to the transaction log. Completion: on_durable with the highest durable zxid.
struct AppendTxn {
  Zxid zxid;
  Slice payload;
};
// Leader only: a quorum has acknowledged the proposal. The driver calls Pipeline::on_committed.
struct Committed {
  Zxid zxid;
};
// Leader only: a learner forwarded a client request for the pipeline to prepare.
struct LearnerRequest {
  LinkId link;
  zk::ForwardedRequest request;
};
// A session is active on a learner. A leader extends the session. An observer master reports it to the leader in its
// next ping response.
struct TouchSession {
  SessionId session;
  int32_t timeout_ms;
};
// Leader only: checks whether a session is valid. Completion: Leader::respond_to_revalidate.
struct RevalidateSession {
  LinkId link;
  SessionId session;
  int32_t timeout_ms;
};
// The sync request of a local client is complete.
struct Synced {
  SessionId session;
  int32_t cxid;
};
// Learner only: replaces the database with the snapshot that follows on the link. Completion: on_snapshot_loaded.
struct ReceiveSnapshot {
  Zxid zxid;
};
// Learner only: removes everything after `zxid` from the logs and snapshots and reloads the database. Completion:
// on_truncated. If the files cannot reproduce exactly that zxid, the driver must change nothing, and the learner
// requests a snapshot instead.
struct TruncateLog {
  Zxid zxid;
};
// Learner only: writes the database to a durable snapshot. Completion: on_snapshot_saved.
struct SaveSnapshot {};
// Applies a transaction to the database while no clients are served.
struct ApplyTxn {
  LoggedTxn txn;
};
// Learner only: passes the next committed transaction to Pipeline::on_committed_txn while serving.
struct DeliverTxn {
  LoggedTxn txn;
};
// Learner only: the leader's response to REVALIDATE.
struct Revalidated {
  SessionId session;
  bool valid;
};
// Learner only: collects the sessions touched since the last ping. Completion: on_touched with the same round.
struct CollectTouches {
  int64_t round;
};
// Starts serving clients in the leader's `epoch`. A leader assigns zxids after make_zxid(epoch, 0).
struct StartServing {
  int64_t epoch;
  // From this zxid on, the tree equals the leader's. Before it, the tree may contain parts of later transactions from a
  // fuzzy snapshot.
  Zxid exact_from = 0;
};
// A configuration was proposed (the last seen quorum verifier). The driver writes it durably to the .dynamic.next file
// before it executes later effects.
struct SeenConfig {
  zk::QuorumConfig config;
};
// A configuration was committed. `designated` is its leader, if the reconfiguration names one.
struct CommitConfig {
  zk::QuorumConfig config;
  std::optional<ServerId> designated;
};
// ---- role changes (quorum_peer.h) ----
struct SendVote {
  ServerId to;
  election::Notification notification;
};
// Opens the missing election connections.
struct ConnectVoters {};
// Connects to the elected leader's quorum port, and retries until on_link_open or LeaveRole.
struct ConnectToLeader {
  ServerId leader;
};
// Listens on this server's quorum port.
struct OpenQuorumPort {};
// Ends the role: the driver stops serving clients, closes the links and the quorum port, and syncs the log. Completion:
// on_role_left.
struct LeaveRole {
  std::string reason;
};
// Reports the new state, for monitoring and logging.
struct StateChanged {
  election::ServerState state;
  ServerId leader;
};
// The role has ended and an election must start. This is the last effect of a Leader or Learner.
struct BecomeLooking {
  std::string reason;
  bool want_snapshot = false;  // the learner detected missing transactions and needs SNAP from the next leader
};

using Effect = std::variant<SendPacket, SendSnapshot, FindInLog, SendLog, CloseLink, WriteAcceptedEpoch,
                            WriteCurrentEpoch, AppendTxn, Committed, LearnerRequest, TouchSession, RevalidateSession,
                            Synced, ReceiveSnapshot, TruncateLog, SaveSnapshot, ApplyTxn, DeliverTxn, Revalidated,
                            CollectTouches, StartServing, SeenConfig, CommitConfig, SendVote, ConnectVoters,
                            ConnectToLeader, OpenQuorumPort, LeaveRole, StateChanged, BecomeLooking>;
using Effects = std::vector<Effect>;

}  // namespace kz::zab
