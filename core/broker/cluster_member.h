// ClusterMember: the parts of a broker that make it a member of a ZooKeeper-mode cluster: dynamic configuration,
// registration, the controller, the group and transaction coordinators, and the admin manager.
// The owner calls load_configs(), join(), controlled_shutdown() and stop(), in that order.
// Thread rule: the executor of the ZooKeeper session, unless a method or a part documents otherwise.
#pragma once
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "core/base/lifetime.h"
#include "core/broker/admin/admin_manager.h"
#include "core/broker/api/services.h"
#include "core/broker/broker.h"
#include "core/broker/control_request_handler.h"
#include "core/broker/controller/controller.h"
#include "core/broker/group/consumer_protocol_gate.h"
#include "core/broker/group/coordinator.h"
#include "core/broker/group/zk_offset_store.h"
#include "core/broker/partition_election/restart_fence.h"
#include "core/broker/producer_ids.h"
#include "core/broker/security/acl_store.h"
#include "core/broker/security/token_store.h"
#include "core/broker/txn/coordinator.h"
#include "core/broker/txn/verifier.h"
#include "core/broker/zk/config_changes.h"
#include "core/broker/zk/registration.h"

namespace kz::broker {

class ClusterMember : private ZkPort::Listener {
 public:
  struct Host {
    // Runs jobs that apply control requests, one at a time, on a thread that may wait for the log store. The owner
    // drains it before destroying the member. If empty, jobs run on the executor.
    std::function<void(std::move_only_function<void()> job)> run;
    // Runs the coordinators' loads and unloads. The owner drains it after stop().
    CoordinatorLog::Run run_load;
    // Creates the controller's channels to brokers in other processes. If empty, those brokers are unreachable.
    BrokerChannelFactory channels;
    // Reports partitions for which this broker became leader or follower, or stopped being a replica. May be called
    // from any thread.
    std::function<void(std::vector<TopicPartition> partitions)> on_roles;
    // Called after an UpdateMetadata request was applied.
    std::function<void()> on_metadata;
    // Called on the executor after a per-broker or cluster-wide dynamic change was applied to Broker::configs().
    std::function<void()> on_config;
    // Called on the executor after a connection_creation_rate quota was applied to Broker::quotas().
    std::function<void()> on_address_rates;
    // Sends ControlledShutdown to the controller in another process. Empty if there are no other brokers.
    std::function<void(int64_t broker_epoch, Controller::ShutdownDone done)> send_controlled_shutdown;
    // Sends WriteTxnMarkers to another broker and calls back on the executor. Empty if there are no other brokers.
    decltype(MarkerSender::Host::send_remote) send_txn_markers;
    TransactionVerifier::Send send_txn_verification;
  };
  // All references outlive the member.
  ClusterMember(Broker& broker, ZkPort& zk, Executor& executor, Rng& rng, Host host = {});
  ~ClusterMember() override;

  // Call it before load_configs(). The observer is called on the executor.
  void observe_configs(ConfigObserver observer) { changes_.set_observer(std::move(observer)); }

  using Done = std::move_only_function<void(Fallible<void>)>;
  // Reads topic overrides, dynamic broker configuration, credentials, ACLs and delegation tokens from ZooKeeper. Call
  // it before the logs are loaded.
  void load_configs(Done done);
  // Passes the RestartFence, registers the broker, watches /config/changes and enters the controller
  // election. `endpoints` are the advertised listeners with their bound ports. `done` is called after the registration
  // and does not wait for the election.
  void join(std::vector<Endpoint> endpoints, Done done, DiskEvidence disks = {});
  // The longest time that join() spends waiting for sessions to expire.
  Duration join_wait_max() const { return 2 * expiry_wait(); }
  // Updates the registration after the listeners changed, which informs clients and other brokers.
  void set_endpoints(std::vector<Endpoint> endpoints);
  // Requests that the controller move leadership away from this broker. Calls `done` on success or after the last
  // retry.
  void controlled_shutdown(std::move_only_function<void()> done);
  // The time between the first and the last attempt of Apache's broker, if each fails at once.
  Duration controlled_shutdown_period() const;
  // Makes the controller send LeaderAndIsr for every replica again. The responses tell it which ones are offline.
  void notify_log_dir_failure();
  // Stops the controller and the coordinators. The ephemeral znodes disappear when the owner closes the session.
  void stop();

  // Whether the broker is registered in ZooKeeper. False from session expiry until it has registered again. May be
  // called from any thread.
  bool registered() const { return registered_; }

  Controller& controller() { return controller_; }
  AdminManager& admin() { return admin_; }
  GroupCoordinator& groups() { return groups_; }
  const GroupCoordinator& groups() const { return groups_; }
  TransactionCoordinator& transactions() { return transactions_; }
  const TransactionCoordinator& transactions() const { return transactions_; }
  TransactionVerifier& verifier() { return verifier_; }
  ControlRequestHandler& control_requests() { return control_requests_; }
  // The services that this member provides to request handlers.
  Services services();

 private:
  void on_watch(ZkWatch what, const std::string& path) override;
  void on_session_expired() override;
  void on_wrong_zookeeper(const Failure& why) override;
  void on_connection_changed(bool connected) override;
  void set_awaiting_roles(bool awaiting);
  void renew_lease(TimePoint now);
  Controller::Host controller_host(BrokerChannelFactory channels);
  MarkerSender::Host marker_host(decltype(MarkerSender::Host::send_remote) send_remote);
  void apply_config(const std::string& type, const std::string& entity, const ConfigMap& config);
  void load_acls(Done done);
  void load_tokens(Done done);
  void reencrypt_passwords();
  // While this broker is the controller, periodically logs replication_warnings(), except those already in `logged`.
  void check_replication_later(std::vector<std::string> logged);
  void leadership_changed(const ReplicaManager::LeadershipChange& change);
  void attempt_controlled_shutdown(int tries, TimePoint retry_until, std::move_only_function<void()> done);
  void pass_fence(Done done);
  void register_again(std::move_only_function<void(Fallible<void>)> done);
  void watch_registration();
  void registration_deleted();
  void on_reregistered(const Fallible<void>& registered);
  // Whether another process took this broker's id so long ago that it counts as a replacement.
  bool replaced() const;
  void retry_registration_later();
  void register_now(std::move_only_function<void(Fallible<void>)> done, Registration::Prepare prepare = {});
  Duration expiry_wait() const;

  Broker& broker_;
  ZkPort& zk_;
  Executor& executor_;
  log::Logger log_;
  ConfigChanges changes_;
  Registration registration_;
  RestartFence restart_fence_;
  ProducerIds producer_ids_;
  GroupCoordinator groups_;
  ConsumerProtocolGate consumer_protocol_;
  ZkOffsetStore zk_offsets_;
  MarkerSender markers_;
  TransactionCoordinator transactions_;
  TransactionVerifier verifier_;
  ControlRequestHandler control_requests_;
  Controller controller_;
  AdminManager admin_;
  std::unique_ptr<AclStore> acls_;      // null if no authorizer is configured
  std::unique_ptr<TokenStore> tokens_;  // null if delegation.token.secret.key is not set
  zkdata::BrokerNode node_;
  const std::function<void(std::vector<TopicPartition>)> on_roles_;
  const std::function<void()> on_config_;
  const std::function<void()> on_address_rates_;
  bool joined_ = false;
  bool zk_connected_ = true;
  bool awaiting_roles_ = false;     // set when the registration is lost; cleared by LeaderAndIsr after re-registering
  bool cluster_lost_ = false;       // at the last registration, ZooKeeper did not have this broker's cluster id
  std::string registration_error_;  // as last logged
  TimerId registration_timer_ = 0;
  TimerId replication_timer_ = 0;
  bool old_passwords_ = false;  // some dynamic passwords are still encrypted with password.encoder.old.secret
  std::atomic<bool> registered_{false};
  std::function<void(int64_t, Controller::ShutdownDone)> send_controlled_shutdown_;
  Lifetime lifetime_;
};

ControllerConfig controller_config(const KafkaConfig& config, BrokerId id);
CoordinatorConfig coordinator_config(const KafkaConfig& config, const RequestLimits& limits = {});
TxnConfig txn_config(const KafkaConfig& config, const RequestLimits& limits);
// Returns warnings about replication factors that do not suit the size of the cluster. The size includes offline
// brokers that have replicas assigned. A pure function.
std::vector<std::string> replication_warnings(const KafkaConfig& config, const ControllerContext& context);

}  // namespace kz::broker
