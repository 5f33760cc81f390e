// A wire-level ZooKeeper client. It moves its session between servers, pipelines requests, restores watches after
// reconnecting and owns an ephemeral node. It checks ZooKeeper's client guarantees:
// - responses arrive in request order, and their zxids never decrease;
// - an acknowledged write is in the committed history and belongs to this client;
// - reads are monotonic, and a read after a sync sees everything committed before the sync;
// - a watch event arrives before the client can read the change;
// - a one-shot watch fires once, and a persistent watch fires for every change;
// - the ephemeral node exists as long as the session does.
// Owned by EnsembleSim; single-threaded.
#pragma once
#include <deque>
#include <map>
#include <string>

#include "core/zk/protocol/proto.h"
#include "tests/sim/ensemble/client_link.h"
#include "tests/sim/ensemble/committed_history.h"
#include "tests/sim/ensemble/scenario.h"

namespace kz::sim {

class SimClient {
 public:
  static constexpr int32_t kTimeoutMs = 2000;  // the requested session timeout
  SimClient(World& world, Network& network, CommittedHistory& order, const EnsembleScenario& scenario, Party party);
  void start();
  void stop();  // disconnects without closeSession, so the session must expire

  size_t acknowledged() const { return acknowledged_; }
  size_t reads() const { return reads_; }
  size_t sessions() const { return sessions_; }
  size_t events() const { return events_; }

 private:
  enum class Kind {
    kCreateShared,
    kCreateEphemeral,
    kExistsOwn,
    kSet,
    kGet,
    kSync,
    kSequence,
    kDelete,
    kMulti,
    kPing,
    kSetWatches,
    kWatchAll
  };
  struct Request {
    int32_t xid = 0;
    Kind kind = Kind::kPing;
    std::string path;
    bool watch = false;
    Zxid committed = 0;  // for a sync: the last committed zxid when it was sent
  };

  void connect();
  void disconnected();
  void on_frame(const Slice& frame);
  void on_connected(const Slice& frame);
  void on_reply(Reader& r, const zk::ReplyHeader& header);
  void on_event(const std::string& path);
  void request();
  void send_request(Kind kind, std::string path, zk::OpCode op, auto... body);
  void schedule_ping();
  void send(const Slice& frame) { link_->send(frame.bytes()); }
  void fail(const std::string& what);
  std::string own_path() const { return "/own-" + std::to_string(party_); }

  World& world_;
  Network& network_;
  CommittedHistory& order_;
  const EnsembleScenario& scenario_;
  const Party party_;
  Rng rng_;

  std::unique_ptr<ClientLink> link_;
  bool open_ = false;  // the session is confirmed on this connection
  bool read_only_ = false;
  bool seen_writable_ = false;  // this session has connected to a read-write server
  uint64_t attempt_ = 0;        // counts connection attempts
  TimePoint last_received_;
  TimePoint last_sent_;
  SessionId session_ = 0;
  int32_t timeout_ms_ = kTimeoutMs;  // the negotiated session timeout
  Slice password_;
  Zxid last_zxid_ = 0;  // of the last response, across sessions
  int32_t xid_ = 0;
  std::deque<Request> waiting_;
  std::map<std::string, Zxid> seen_;     // path -> the highest mzxid seen
  std::map<std::string, Zxid> watched_;  // path -> mzxid when the data watch was set
  bool watches_all_ = false;             // a persistent recursive watch on the root, on this connection
  std::map<std::string, Zxid> quiet_;    // path -> mzxid read under that watch, with no event since
  bool own_ = false;                     // the ephemeral node was acknowledged in this session
  bool stopping_ = false;
  uint64_t value_ = 0;
  size_t acknowledged_ = 0;
  size_t reads_ = 0;
  size_t sessions_ = 0;
  size_t events_ = 0;
};

}  // namespace kz::sim
