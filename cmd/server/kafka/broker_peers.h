// BrokerPeers: owns a broker's outgoing connections to other brokers and the components that use them: replica
// fetchers, AlterPartition, WriteTxnMarkers, AddPartitionsToTxn, ControlledShutdown and the controller's channels. It
// also owns the moves between log directories, which share the replication reactor.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/environment/oauth_token.h"
#include "cmd/server/kafka/fetcher_threads.h"
#include "core/base/failure.h"
#include "core/base/rng.h"
#include "core/broker/cluster_member.h"
#include "core/broker/controller/controller_link.h"
#include "core/broker/replica/alter_partition_manager.h"
#include "core/broker/replica/log_dir_moves.h"
#include "core/broker/security/listener_security.h"
#include "core/broker/zk/zk_port.h"
#include "net/connector.h"
#include "net/reactor.h"
#include "storage/disk_pool.h"

namespace kz::server {

// The credentials with which this broker authenticates to other brokers.
struct PeerAccess {
  net::TlsConfig tls;
  client::Login login;  // null without SASL
  // Loads keys and certificates. `token` is needed for OAUTHBEARER.
  static Fallible<PeerAccess> make(const broker::PeerLogin& login, TokenSource token = {});
};

class BrokerPeers {
 public:
  // `control` is the running reactor of the controller and of `zk`. `access` is for the inter-broker listener, and
  // `control_access` for the control plane listener. All references outlive the object.
  BrokerPeers(broker::Broker& broker, broker::ZkPort& zk, net::Reactor& control, Rng& control_rng, uint64_t seed,
              PeerAccess access, PeerAccess control_access);
  ~BrokerPeers();  // calls stop()

  // Returns the callbacks for the ClusterMember. Call it on the control reactor.
  broker::ClusterMember::Host host();
  // Starts the replication reactors. Call it before the member joins the cluster.
  void start(broker::ClusterMember& member, size_t fetcher_threads);
  // Replaces the TLS configuration for new connections to the inter-broker listener (`tls`) and the control plane
  // listener (`control`). nullopt keeps the current one. Call it on the control reactor.
  void set_tls(const std::optional<net::TlsConfig>& tls, const std::optional<net::TlsConfig>& control);
  // Applies num.replica.fetchers. Valid between start() and stop().
  void reconfigure(const config::KafkaConfig& config);
  // Both are valid between start() and stop().
  broker::AlterPartitionManager* isr_changes() const { return isr_changes_.get(); }
  broker::LogDirMoves* log_dir_moves() const { return log_dir_moves_.get(); }
  std::vector<net::Reactor*> reactors() const { return replication_->reactors(); }
  // Call it before requesting a controlled shutdown.
  void begin_shutdown();
  // Requests the high watermarks of partitions from their leader. The result is empty if the request fails. Callable
  // from any thread. `done` runs on the replication reactor, or not at all if the broker stops.
  void fetch_end_offsets(BrokerId leader, std::vector<TopicPartition> partitions,
                         std::move_only_function<void(std::map<TopicPartition, Offset>)> done);
  // Stops replication. The member must still exist, but must have stopped applying control requests.
  void stop();
  // Destroys the objects of the control reactor. Call it on that reactor, after the member is destroyed.
  void release_control_resources();

 private:
  void send_alter_partition(kafka::AlterPartitionRequest request,
                            broker::AlterPartitionManager::ResponseHandler done_callback);
  void send_controlled_shutdown(int64_t broker_epoch, broker::Controller::ShutdownDone done);
  void send_txn_markers(BrokerId id, kafka::WriteTxnMarkersRequest request,
                        broker::MarkerSender::ResponseHandler done_callback);
  void send_txn_verification(BrokerId id, kafka::AddPartitionsToTxnRequest request,
                             broker::TransactionVerifier::ResponseHandler done_callback);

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

  // Replication has its own thread, so that appending fetched data does not delay clients or the ZooKeeper session.
  net::Reactor reactor_;
  Rng rng_;
  std::unique_ptr<net::TcpConnector> connector_, to_controller_;
  std::unique_ptr<broker::ControllerLink> link_;
  // Separate from link_: a WriteTxnMarkers request may wait for an ISR change, which is sent over link_.
  std::unique_ptr<broker::PeerLink> marker_link_;
  // Separate from marker_link_, whose requests wait for replication.
  std::unique_ptr<broker::PeerLink> verification_link_;
  std::unique_ptr<broker::PeerLink> end_offsets_link_;  // created on first use
  std::set<kafka::ErrorCode> logged_end_offset_errors_;
  std::unique_ptr<broker::AlterPartitionManager> isr_changes_;
  std::unique_ptr<FetcherThreads> replication_;
  std::unique_ptr<broker::LogDirMoves> log_dir_moves_;
  std::optional<storage::DiskPool> movers_;  // created for the first move
  bool running_ = false;
};

}  // namespace kz::server
