// The implementation class of QuorumZooKeeperServer, private to this folder. It is defined in quorum_start.cc,
// quorum_zookeeper.cc (clients, shutdown), quorum_effects.cc, quorum_roles.cc, quorum_reconfig.cc,
// quorum_recovery.cc and quorum_restore.cc.
#pragma once
#include <boost/unordered/unordered_flat_map.hpp>
#include <deque>
#include <map>

#include "cmd/server/zookeeper/dynamic_config_files.h"
#include "cmd/server/zookeeper/learner_sync_sender.h"
#include "cmd/server/zookeeper/monitoring.h"
#include "cmd/server/zookeeper/quorum_monitor.h"
#include "cmd/server/zookeeper/quorum_zookeeper.h"
#include "cmd/server/zookeeper/zookeeper_commit.h"
#include "cmd/server/zookeeper/zookeeper_snapshot.h"
#include "core/base/lifetime.h"
#include "core/text/host_port.h"
#include "core/zab/quorum_peer.h"
#include "core/zk/pipeline/pipeline.h"
#include "core/zk/pipeline/reconfig.h"
#include "net/zk/learner_link.h"
#include "net/zk/quorum_cnx.h"
#include "net/zk/server_connections.h"
#include "storage/zk/data_dir.h"

namespace kz::server {

class QuorumZooKeeperServer::Impl final : public net::ZkConnectionHandler,
                                          public net::QuorumCnxHandler,
                                          public net::LearnerLinkHandler,
                                          public zk::Broadcast,
                                          public zk::Membership {
 public:
  Impl(storage::FileSystem& fs, net::Reactor& reactor, ZooKeeperOptions options);
  ~Impl() override { shut_down(); }

  std::expected<void, StartFailure> open();
  void shut_down();
  net::Reactor& reactor() { return reactor_; }
  uint16_t port() const { return port_; }
  zk::ServerInfo info_of(zk::InfoNeeds needs, std::string_view word);

  // ---- ZkConnectionHandler: clients ----
  void on_accept(ConnId conn, const std::string& ip, uint16_t port) override;
  void on_secured(ConnId conn, const std::string& subject) override;
  void on_four_letter(ConnId conn, const std::string& word, const std::string& args) override;
  void on_frame(ConnId conn, Slice frame) override;
  void on_closed(ConnId conn, Error why) override;

  // ---- QuorumCnxHandler: the election port ----
  void on_notification(ServerId from, election::Notification notification) override;
  void on_peer_reachable(ServerId peer) override;
  void on_peer_unreachable(ServerId peer) override;
  void on_election_port_lost(Error why) override;

  // ---- LearnerLinkHandler: the quorum port ----
  void on_link_open(ConnId link, const std::string& ip) override;
  void on_quorum_packet(ConnId link, zab::QuorumPacket packet) override;
  int64_t on_snapshot_bytes(ConnId link, Bytes bytes) override;
  void on_link_closed(ConnId link, Error why) override;
  void on_leader_unreachable() override;

  // ---- Broadcast: the pipeline's writes ----
  bool assigns_zxids() const override { return leading_; }
  void propose(const zk::Proposal& proposal, zk::Effects& out) override;
  void forward(const zk::ForwardedRequest& request, zk::Effects& out) override;
  bool sync(SessionId session, int32_t cxid, zk::Effects& out) override;
  bool revalidate(SessionId session, int32_t timeout_ms, zk::Effects& out) override;
  const zk::Membership* membership() const override;

  // ---- Membership (quorum_reconfig.cc) ----
  const zk::QuorumConfig& config() const override;
  const zk::QuorumConfig& last_seen() const override;
  bool quorum_synced(const zk::QuorumConfig& config) const override;

 private:
  friend class sim::ServerView;
  using LinkId = zab::LinkId;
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
  // The result of a TRUNC: the reloaded database, or null if an exact truncation was impossible and nothing changed.
  struct Truncation {
    std::unique_ptr<zk::Database> database;
    Zxid base = 0;
    std::string failure;  // not empty after a disk error
  };

  zk::Database& database() { return pipeline_ ? pipeline_->database() : *database_; }

  // ---- start (quorum_start.cc) ----
  // Reads the configuration that was proposed but not committed when the server stopped.
  std::expected<std::optional<zk::QuorumConfig>, StartFailure> read_last_seen_config();
  const zk::QuorumServer* own_server_config() const;  // null if this server is not in the configuration
  std::optional<HostPort> own_client_address() const;
  std::expected<void, StartFailure> bind_clients();
  std::expected<void, StartFailure> listen_for_votes();
  StartFailure election_port_failure(const Error& why) const;
  zab::PeerOptions peer_options();

  // ---- recovery (quorum_recovery.cc) ----
  std::expected<zab::QuorumPeer::Durable, StartFailure> recover();
  std::expected<int64_t, StartFailure> read_or_create_epoch(const char* name, int64_t fallback);
  Status fill_committed_log(const storage::zk::DataDir::Recovery& recovery);
  Truncation truncate(Zxid zxid);  // on the disk thread
  Status remove_after(Zxid zxid);  // removes log entries and snapshots after `zxid`

  // ---- the restore command (quorum_restore.cc) ----
  BackupCommands::Server backup_server();
  std::string restore_obstacle();
  void install(StagedRestore& staged, RestoreDone done);
  void end_restore(bool leading);  // reports the outcome of the election that follows install()

  // Runs `job` on the disk thread, then done(result) on the reactor. The job has exclusive use of the files: the role
  // waits for it and cannot end earlier. A job that runs out of file descriptors is retried.
  template <class Job, class Done>
  void on_disk(Job job, Done done) {
    if (!disk_thread_) disk_thread_ = std::make_unique<storage::DiskPool>("kz-zk-disk", 1);
    ++disk_jobs_;
    run_on_disk(std::move(job), std::move(done));
  }
  template <class Job, class Done>
  void run_on_disk(Job job, Done done) {
    auto finished = [this, alive = lifetime_.token(), job, done = std::move(done)](auto result) mutable {
      if (alive.expired()) return;
      if constexpr (std::is_same_v<decltype(result), Status>) {
        if (!result && result.error().code == Errc::kTooManyOpenFiles) {
          reactor_.after(ms(100), [this, alive, job = std::move(job), done = std::move(done)]() mutable {
            if (!alive.expired()) run_on_disk(std::move(job), std::move(done));
          });
          return;
        }
      }
      KZ_ASSERT(disk_jobs_ > 0);
      --disk_jobs_;
      done(std::move(result));
      finish_leaving();
    };
    KZ_ASSERT(disk_thread_->run(std::move(job), reactor_, std::move(finished)));
  }

  // ---- steps ----
  // Feeds one input to the peer and executes the resulting effects.
  template <class F>
  void peer_step(F&& input) {
    if (stopped_ || failed_) return;
    zab::Effects out;
    input(reactor_.now().mono, out);
    for (auto& effect : out) effects_.push_back(std::move(effect));
    run_effects();
  }
  template <class F>
  void client_step(F&& input) {
    if (stopped_ || failed_ || !pipeline_) return;
    zk::Effects out;
    input(reactor_.now(), out);
    run(out);
    run_effects();
    rearm_clients();
  }
  // Calls the peer from inside a pipeline step. Its effects are executed after that step.
  template <class F>
  void defer_peer(F&& input) {
    zab::Effects out;
    input(out);
    for (auto& effect : out) effects_.push_back(std::move(effect));
  }
  void run_effects();
  void run(zk::Effects& effects);
  void rearm_peer();
  void rearm_clients();
  const zk::ServerEnvironment& environment_of(std::string_view word);
  Monitoring::Source monitoring_source();
  void fatal(const std::string& why, int exit_status = 1);

  void execute_effect(zk::Send& e);
  void execute_effect(zk::Close& e);
  void execute_effect(zk::Pause& e) { client_link_->pause(e.conn); }
  void execute_effect(zk::Resume& e) { client_link_->resume(e.conn); }
  void execute_effect(zk::Append&) { KZ_UNREACHABLE("in an ensemble, only the QuorumPeer appends to the log"); }

  // ---- effects of the peer (quorum_effects.cc) ----
  void execute_effect(zab::SendPacket& e);
  void execute_effect(zab::SendSnapshot& e);
  void execute_effect(zab::FindInLog& e);
  void execute_effect(zab::SendLog& e);
  void execute_effect(zab::CloseLink& e);
  void execute_effect(zab::WriteAcceptedEpoch& e);
  void execute_effect(zab::WriteCurrentEpoch& e);
  void execute_effect(zab::AppendTxn& e);
  void execute_effect(zab::Committed& e);
  void execute_effect(zab::LearnerRequest& e);
  void execute_effect(zab::TouchSession& e);
  void execute_effect(zab::RevalidateSession& e);
  void execute_effect(zab::Synced& e);
  void execute_effect(zab::ReceiveSnapshot& e);
  void execute_effect(zab::TruncateLog& e);
  void execute_effect(zab::SaveSnapshot& e);
  void execute_effect(zab::ApplyTxn& e);
  void execute_effect(zab::DeliverTxn& e);
  void execute_effect(zab::Revalidated& e);
  void execute_effect(zab::CollectTouches& e);
  void execute_effect(zab::StartServing& e);
  void execute_effect(zab::SeenConfig& e);
  void execute_effect(zab::CommitConfig& e);
  void execute_effect(zab::SendVote& e);
  void execute_effect(zab::ConnectVoters& e);
  void execute_effect(zab::ConnectToLeader& e);
  void execute_effect(zab::OpenQuorumPort& e);
  void execute_effect(zab::LeaveRole& e);
  void execute_effect(zab::StateChanged& e);
  void execute_effect(zab::BecomeLooking&) { KZ_UNREACHABLE("QuorumPeer turns it into LeaveRole"); }
  void flush_link(LinkId link);
  // Sends the queued output at the end of the reactor iteration, with one system call per connection.
  void schedule_flush();
  void flush_all();
  void save_snapshot();
  void write_epoch(const char* name, int64_t accepted, int64_t current);
  void finish_leaving();
  void on_logged(Zxid zxid);
  void open_quorum_port();
  bool serves_observers() const;
  // An observer with syncEnabled=false does not log the transactions that follow its synchronization.
  bool keeps_log() const { return options_.config.sync_enabled || !peer_->observer(); }
  void catch_up_log();
  // Returns the addresses to connect to: the leader's or, for an observer with observerMasterPort, the next follower's.
  std::vector<HostPort> learner_master(ServerId leader);
  void move_client_port(const HostPort& to);
  // Read-only mode serves clients that allow it while there is no leader (quorum_roles.cc).
  void start_read_only();
  void stop_pipeline();
  void stop_read_only();

  storage::FileSystem& fs_;
  net::Reactor& reactor_;
  ZooKeeperOptions options_;
  Monitoring monitoring_;
  QuorumMonitor role_monitor_;
  Rng rng_;
  std::unique_ptr<storage::zk::DataDir> data_dir_;
  std::unique_ptr<zk::Database> database_;  // null while the pipeline owns it
  zab::CommittedLog committed_;
  std::unique_ptr<DynamicConfigFiles> config_files_;
  std::unique_ptr<zab::QuorumPeer> peer_;
  zk::Pipeline::GssapiFactory client_gssapi_;
  std::unique_ptr<zk::Pipeline> pipeline_;  // while serving
  bool leading_ = false;                    // the pipeline belongs to a leader
  std::unique_ptr<GroupCommit> commit_;
  std::unique_ptr<Snapshots> snapshots_;
  std::unique_ptr<net::ZkServerConnections> client_link_;
  std::unique_ptr<net::QuorumCnx> election_port_;
  std::unique_ptr<net::LearnerLink> quorum_port_;

  std::deque<zab::Effect> effects_;
  bool running_effects_ = false;
  std::map<LinkId, Packets> outgoing_packets_;
  bool flush_scheduled_ = false;
  std::unique_ptr<LearnerSyncSender> sync_sender_;
  std::unique_ptr<Incoming> incoming_;
  Zxid appended_ = 0;
  Zxid durable_ = 0;
  Zxid log_base_ = 0;              // the log on disk has no gap after this zxid
  bool unsaved_snapshot_ = false;  // the database came from a leader and is not on disk
  bool log_is_behind_ = false;     // transactions were applied and not logged (syncEnabled)
  int disk_jobs_ = 0;              // in flight
  bool leaving_ = false;
  int64_t elections_since_serving_ = 0;
  RestoreDone restore_done_;  // set between install() and end_restore()
  Zxid restored_zxid_ = 0;
  TimerId peer_timer_ = 0;
  TimePoint peer_timer_at_;
  TimerId client_timer_ = 0;
  TimePoint client_timer_at_;
  TimerId port_timer_ = 0;
  TimerId read_only_timer_ = 0;
  TimerId rejoin_timer_ = 0;  // delays the next election, or an observer's reconnection
  std::vector<ServerId> observer_masters_;
  size_t next_observer_master_ = 0;

  boost::unordered_flat_map<ConnId, Chain> outgoing_;
  std::optional<HostPort> client_address_;  // as configured; empty without clientPort
  uint16_t port_ = 0;
  bool stopped_ = false;
  bool failed_ = false;
  Lifetime lifetime_;
  log::Logger logger_{"QuorumPeer"};
  std::unique_ptr<storage::DiskPool> disk_thread_;  // declared last, so that it is destroyed first
};

}  // namespace kz::server
