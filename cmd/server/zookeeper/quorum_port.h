// QuorumPort runs the links between a leader or observer master and its learners, on either side. It executes ZAB's
// effects on links and reports their events to the peer. The packets of a link keep their order, also around a snapshot
// or a log that is being streamed. Source: Leader.LearnerCnxAcceptor, Observer.findLearnerMaster @ 3.8.0.
// Owned by the server; all calls on its reactor.
#pragma once
#include <map>

#include "cmd/server/zookeeper/learner_sync_sender.h"
#include "cmd/server/zookeeper/quorum_storage.h"

namespace kz::server {

class QuorumPort final : public net::LearnerLinkHandler {
 public:
  // `on_output` is called when packets wait for flush(). The database must have been recovered.
  QuorumPort(ServerContext& context, ZkDatabase& db, QuorumStorage& files, PeerDriver& driver, QuorumMonitor& monitor,
             net::LearnerLinkOptions options, std::function<void()> on_output);
  ~QuorumPort() override { cancel_timers(); }

  void execute(zab::OpenQuorumPort&) { listen(); }
  void execute(zab::ConnectToLeader& e);
  void execute(zab::CloseLink& e);
  void execute(zab::SendPacket& e);
  void execute(zab::SendSnapshot& e);
  void execute(zab::FindInLog& e);
  void execute(zab::SendLog& e);
  void execute(zab::ReceiveSnapshot& e);
  // Binds the quorum port or, on an observer master, observerMasterPort. Retries until the role ends.
  void listen();
  // Sends the queued packets, with one system call per link.
  void flush();
  // Stops streaming snapshots and logs. Call it before the database is replaced.
  void cancel_streams() { sync_sender_.clear(); }
  // Closes the port and all links, at the end of a role.
  void close_all();
  int64_t bytes_to_send(ConnId link) const { return static_cast<int64_t>(links_.bytes_to_send(link)); }

  // ---- LearnerLinkHandler ----
  void on_link_open(ConnId link, const std::string& ip) override;
  void on_quorum_packet(ConnId link, zab::QuorumPacket packet) override;
  int64_t on_snapshot_bytes(ConnId link, Bytes bytes) override;
  void on_link_closed(ConnId link, Error why) override;
  void on_leader_unreachable() override;

 private:
  // A snapshot being received. The current database is kept until the snapshot is complete.
  struct Incoming {
    Incoming(zk::TreeOptions options, Zxid z)
        : database(std::make_unique<zk::Database>(options)),
          reader(database->tree, database->sessions, zk::SnapshotWriter::Form::kLearner),
          zxid(z) {}
    std::unique_ptr<zk::Database> database;
    zk::SnapshotReader reader;
    Zxid zxid;
    int64_t bytes = 0;
  };
  // The packets for one link in one reactor iteration. Small packets share one buffer.
  struct Packets {
    Chain chain;
    Buffer tail;
    void add(const zab::QuorumPacket& packet);
    Chain take();
  };

  void flush_link(ConnId link);
  void cancel_timers();
  // Returns the server's quorum addresses, with `port` in place of their own unless it is 0.
  std::vector<HostPort> addresses_of(ServerId id, uint16_t port) const;
  // Returns the addresses to connect to: the leader's or, for an observer with observerMasterPort, the next follower's.
  std::vector<HostPort> learner_master(ServerId leader);

  ServerContext& context_;
  ZkDatabase& db_;
  QuorumStorage& storage_;
  PeerDriver& driver_;
  QuorumMonitor& monitor_;
  std::function<void()> on_output_;
  net::LearnerLink links_;
  LearnerSyncSender sync_sender_;
  std::map<ConnId, Packets> outgoing_packets_;
  std::unique_ptr<Incoming> incoming_;
  TimerId bind_timer_ = 0, connect_timer_ = 0;
  std::vector<ServerId> observer_masters_;  // in the order in which they are tried
  size_t next_observer_master_ = 0;
};

}  // namespace kz::server
