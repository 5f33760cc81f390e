// One broker's life in a ZooKeeper-mode cluster: configuration from znodes, registration, controller, coordinators of
// groups and transactions, answers to admin requests. The composition calls its steps in the order of reference "Broker
// start/stop order". Thread rule: the executor of the ZooKeeper session, but for what says otherwise in the parts.
#pragma once
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "core/broker/admin/admin_manager.h"
#include "core/broker/api/services.h"
#include "core/broker/control_request_handler.h"
#include "core/broker/controller/controller.h"
#include "core/broker/group/coordinator.h"
#include "core/broker/group/zk_offset_store.h"
#include "core/broker/producer_ids.h"
#include "core/broker/restart_fence.h"
#include "core/broker/security/acl_store.h"
#include "core/broker/security/token_store.h"
#include "core/broker/service.h"
#include "core/broker/txn/coordinator.h"
#include "core/broker/zk/config_changes.h"
#include "core/broker/zk/registration.h"

namespace kz::broker {

class ClusterMember : private ZkPort::Listener {
 public:
  struct Host {
    // Runs the controller's orders, which create and delete logs, one at a time on a thread that may wait for disks;
    // drained before the member goes. Empty: the executor does.
    std::function<void(std::move_only_function<void()> job)> run;
    // Channels to brokers of other processes. Empty: they are not reachable from here.
    BrokerChannelFactory channels;
    // Partitions that this broker began to lead or to follow, or that left it. Any thread.
    std::function<void(std::vector<TopicPartition> partitions)> on_roles;
    // The cluster's metadata changed.
    std::function<void()> on_metadata;
    // The dynamic configuration of this broker or of all changed; the broker's configs() have it already. Executor.
    std::function<void()> on_config;
    // How fast connections may come from some address changed; the broker's quotas() know. Executor.
    std::function<void()> on_address_rates;
    // ControlledShutdown of the controller of another process. Empty: there are no others.
    std::function<void(int64_t broker_epoch, Controller::ShutdownDone done)> ask_to_leave;
    // WriteTxnMarkers of another broker, answered on the executor. Empty: there are no others.
    decltype(MarkerSender::Host::send_remote) ask_for_markers;
  };
  // All outlive the member.
  ClusterMember(Broker& broker, ZkPort& zk, Executor& executor, Rng& rng, Host host = {});
  ~ClusterMember() override;

  using Done = std::move_only_function<void(Outcome<void>)>;
  // Topic overrides, dynamic broker configuration, users' credentials and access control lists, before the logs are
  // loaded.
  void load_configs(Done done);
  // Records the restart (RestartFence), registers, follows /config/changes, then stands for controller. endpoints: as
  // advertised, with the ports that are really bound. done: registered; the election goes on by itself.
  void join(std::vector<Endpoint> endpoints, PreviousRun previous, Done done);
  // The longest time that join() spends waiting for sessions to expire.
  Duration join_wait_max() const { return 2 * expiry_wait(); }
  // The listeners have changed: clients and other brokers learn of it through the registration.
  void set_endpoints(std::vector<Endpoint> endpoints);
  // Asks the controller to move leaders away; done when it has, or cannot.
  void controlled_shutdown(std::move_only_function<void()> done);
  // One of this broker's log directories has failed. The controller asks about each replica then, and those that were
  // there are offline for the cluster.
  void tell_of_failed_directory();
  // Stops being controller. The session's end removes the rest.
  void stop();

  // Whether the cluster knows this broker: not after its ZooKeeper session expired, until it is registered again. Any
  // thread.
  bool registered() const { return registered_; }

  Controller& controller() { return controller_; }
  AdminManager& admin() { return admin_; }
  // Its read_chain is the composition's to set, before join().
  GroupCoordinator& groups() { return groups_; }
  const GroupCoordinator& groups() const { return groups_; }
  TransactionCoordinator& transactions() { return transactions_; }
  const TransactionCoordinator& transactions() const { return transactions_; }
  ControlRequestHandler& orders() { return orders_; }
  // What requests act on, as far as it is the member's.
  Services services();

 private:
  void on_watch(ZkWatch what, const std::string& path) override;
  void on_session_expired() override { registered_ = false; }
  Controller::Host controller_host(BrokerChannelFactory channels);
  MarkerSender::Host marker_host(decltype(MarkerSender::Host::send_remote) ask);
  void apply_config(const std::string& type, const std::string& entity, const ConfigMap& config);
  void load_acls(Done done);
  void load_tokens(Done done);
  void renew_passwords();
  // While this broker is the controller, logs each new line of replication_warnings(). logged: those of the last check.
  void check_replication_later(std::vector<std::string> logged);
  void leadership_changed(const ReplicaManager::LeadershipChange& change);
  void leave(int tries, std::move_only_function<void()> done);
  void register_again(std::move_only_function<void(Outcome<void>)> done);
  void watch_registration();
  void registration_deleted();
  void tell_registered(const Outcome<void>& registered);
  void register_now(std::move_only_function<void(Outcome<void>)> done, Registration::Prepare prepare = {});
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
  ZkOffsetStore zk_offsets_;
  MarkerSender markers_;
  TransactionCoordinator transactions_;
  ControlRequestHandler orders_;
  Controller controller_;
  AdminManager admin_;
  std::unique_ptr<AclStore> acls_;      // null: without an authorizer
  std::unique_ptr<TokenStore> tokens_;  // null: without a secret for them
  BrokerNode node_;
  const std::function<void(std::vector<TopicPartition>)> on_roles_;
  const std::function<void()> on_config_;
  const std::function<void()> on_address_rates_;
  bool joined_ = false;
  TimerId replication_timer_ = 0;
  bool old_passwords_ = false;  // some dynamic ones are still encrypted with password.encoder.old.secret
  std::atomic<bool> registered_{false};
  std::function<void(int64_t, Controller::ShutdownDone)> ask_to_leave_;
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

ControllerConfig controller_config(const KafkaConfig& config, BrokerId id);
CoordinatorConfig coordinator_config(const KafkaConfig& config);
TxnConfig txn_config(const KafkaConfig& config);
// Log lines about replication factors that do not fit the cluster's size. Brokers that are down count if they have
// replicas. Pure.
std::vector<std::string> replication_warnings(const KafkaConfig& config, const ControllerContext& context);

}  // namespace kz::broker
