// QuorumZooKeeperServer is one server of an ensemble. It assembles the parts and runs the election port. Of ZAB's
// effects, it executes those that involve several parts: role changes, reconfiguration and the pipeline's input.
// Source: QuorumPeerMain, QuorumPeer, LeaderZooKeeperServer, FollowerZooKeeperServer @ 3.8.0.
// Owned by a ZooKeeperServer; all calls on its reactor.
#pragma once
#include "cmd/server/zookeeper/client_service.h"
#include "cmd/server/zookeeper/dynamic_config_files.h"
#include "cmd/server/zookeeper/quorum_port.h"
#include "core/base/failure.h"
#include "net/zk/quorum_cnx.h"

namespace kz::server {

class QuorumZooKeeperServer final : public ZooKeeperServer::Impl, public net::QuorumCnxHandler {
 public:
  QuorumZooKeeperServer(storage::FileSystem& fs, net::Reactor& reactor, ZooKeeperOptions options);

  std::expected<void, StartFailure> open() override;
  void shut_down() override;
  ServerContext& context() override { return context_; }
  ClientService& clients() override { return clients_; }

  // ---- QuorumCnxHandler: the election port ----
  void on_notification(ServerId from, election::Notification notification) override;
  void on_peer_reachable(ServerId peer) override;
  void on_peer_unreachable(ServerId peer) override;
  void on_election_port_lost(Error why) override;

 private:
  friend class sim::ServerView;

  // Reads the configuration that was proposed but not committed when the server stopped.
  std::expected<std::optional<zk::QuorumConfig>, StartFailure> read_last_seen_config();
  std::expected<void, StartFailure> listen_for_votes();
  StartFailure election_port_failure(const Error& why) const;
  const zk::EnsembleInfo* ensemble_info();
  // Sends the queued output at the end of the reactor iteration, with one system call per connection.
  void schedule_flush();
  void flush_all();

  // Passes an effect to the part that executes it.
  template <class Effect>
  void dispatch(Effect& e);
  void execute(zab::StateChanged& e);
  void execute(zab::StartServing& e);
  void execute(zab::LeaveRole& e);
  void execute(zab::Committed& e);
  void execute(zab::DeliverTxn& e);
  void execute(zab::LearnerRequest& e);
  void execute(zab::TouchSession& e);
  void execute(zab::RevalidateSession& e);
  void execute(zab::Synced& e);
  void execute(zab::Revalidated& e);
  void execute(zab::CollectTouches& e);
  void execute(zab::SeenConfig& e);
  void execute(zab::CommitConfig& e);
  void execute(zab::SendVote& e) { election_port_->send(e.to, e.notification); }
  void execute(zab::ConnectVoters&) { election_port_->connect_all(); }
  void execute(zab::BecomeLooking&) { KZ_UNREACHABLE("QuorumPeer turns it into LeaveRole"); }
  void rejoin();  // ends LeaveRole

  BackupCommands::Server backup_server();
  Fallible<void> check_restorable();
  void install(StagedRestore& staged, RestoreDone done);
  void end_restore(bool leading);  // reports the outcome of the election that follows install()

  ServerContext context_;
  QuorumMonitor monitor_{context_.monitoring.metrics(), context_.options.server_id};
  DynamicConfigFiles config_files_{context_.fs, context_.options.config_file};
  ZkDatabase db_{context_};
  PeerDriver driver_;
  QuorumStorage storage_{context_, db_, driver_, monitor_};
  ClientService clients_;
  std::unique_ptr<net::QuorumCnx> election_port_;
  std::unique_ptr<QuorumPort> quorum_port_;
  bool flush_scheduled_ = false;
  int64_t elections_since_serving_ = 0;
  RestoreDone restore_done_;  // set between install() and end_restore()
  Zxid restored_zxid_ = 0;
  TimerId read_only_timer_ = 0, rejoin_timer_ = 0;
  Lifetime lifetime_;
};

}  // namespace kz::server
