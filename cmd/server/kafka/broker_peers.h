// BrokerPeers: a broker's dealings with the others of its cluster, wired up: it copies what it follows, has the
// controller record who is in sync, tells other leaders of ended transactions, and carries the orders of its own
// controller, if it is the one. What it copies from one of its log directories to another has its place here as well.
#pragma once
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cmd/environment/oauth_token.h"
#include "core/base/rng.h"
#include "core/broker/cluster_member.h"
#include "core/broker/controller/controller_link.h"
#include "core/broker/peer_versions.h"
#include "core/broker/replica/alter_partition_manager.h"
#include "core/broker/replica/log_dir_moves.h"
#include "core/broker/replica/replica_fetcher_manager.h"
#include "core/broker/security/listener_security.h"
#include "core/broker/zk/zk_port.h"
#include "net/connector.h"
#include "net/reactor.h"
#include "storage/disk_pool.h"

namespace kz::server {

// How this broker is let in by the others.
struct PeerAccess {
  net::TlsConfig tls;
  client::Login login;  // null: without
  // Reads keys and certificates. token: with OAUTHBEARER. The error is one line for the user.
  static std::expected<PeerAccess, std::string> make(const broker::PeerLogin& login, TokenSource token = {});
};

class BrokerPeers {
 public:
  // control: the reactor of the controller and of the session behind `zk`; runs. All outlive the object.
  // control_access: on the listener for what a controller and brokers tell each other.
  BrokerPeers(broker::Broker& broker, broker::ZkPort& zk, net::Reactor& control, Rng& control_rng, uint64_t seed,
              PeerAccess access, PeerAccess control_access);
  ~BrokerPeers();  // stop()

  // What the member needs of this. Control reactor.
  broker::ClusterMember::Host host();
  // Once the member is there and before it joins.
  void start(broker::ClusterMember& member);
  // What this broker shows to others, from the next connection on; null: as before. control: on the listener for what a
  // controller and brokers tell each other. Control reactor.
  void set_tls(const std::optional<net::TlsConfig>& tls, const std::optional<net::TlsConfig>& control);
  // What changes while a broker runs: num.replica.fetchers. From start() to stop().
  void follow(const broker::KafkaConfig& config);
  // From start() to stop().
  broker::AlterPartitionManager* isr_changes() const { return isr_changes_.get(); }
  broker::LogDirMoves* log_dir_moves() const { return log_dir_moves_.get(); }
  net::Reactor& reactor() { return reactor_; }  // of the replica fetchers
  // Before the controller is asked to let this broker go.
  void leave();
  // The ends of partitions that another broker leads, as consumers see them; empty when it does not answer. Any thread;
  // answered on another one, or not at all when the broker stops.
  void ask_for_ends(BrokerId leader, std::vector<TopicPartition> partitions,
                    std::move_only_function<void(std::map<TopicPartition, Offset>)> done);
  // Copies nothing more. The member still lives, but takes no orders.
  void stop();
  // The control reactor's part; after the member is gone, on that reactor.
  void leave_control();

 private:
  void alter(kafka::AlterPartitionRequest request, broker::AlterPartitionManager::ResponseHandler answer);
  void ask_to_leave(int64_t broker_epoch, broker::Controller::ShutdownDone done);
  void ask_for_markers(BrokerId id, kafka::WriteTxnMarkersRequest request,
                       broker::MarkerSender::ResponseHandler answer);

  net::ConnectorOptions connector_options(const PeerAccess& access) const;
  client::ConnectionsConfig connections_config(const char* what, const PeerAccess& access) const;

  const PeerAccess access_, control_access_;
  broker::Broker& broker_;
  broker::ZkPort& zk_;
  net::Reactor& control_;
  Rng& control_rng_;
  std::unique_ptr<net::TcpConnector> control_connector_;
  std::unique_ptr<broker::ControllerLink> control_link_;
  broker::ClusterMember* member_ = nullptr;

  // On a thread of their own: writing what followers fetch must not hold up clients or the ZooKeeper session.
  net::Reactor reactor_;
  Rng rng_;
  std::unique_ptr<net::TcpConnector> connector_, to_controller_;
  std::unique_ptr<broker::ControllerLink> link_;
  // Apart from link_: markers wait for replicas, and what those wait for is asked by link_.
  std::unique_ptr<broker::PeerLink> marker_link_;
  std::unique_ptr<broker::PeerLink> ends_link_;  // from the first question on
  std::unique_ptr<broker::PeerVersionCheck> version_check_;
  std::unique_ptr<broker::AlterPartitionManager> isr_changes_;
  std::unique_ptr<broker::ReplicaFetcherManager> replication_;
  std::unique_ptr<broker::LogDirMoves> log_dir_moves_;
  std::optional<storage::DiskPool> movers_;  // from the first move on
  bool running_ = false;
};

}  // namespace kz::server
