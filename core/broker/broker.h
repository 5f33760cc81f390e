// Broker: owns the state that request handlers share: configuration, replicas, fetch sessions, security and quotas.
// None of these parts refers back to the Broker.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/base/log.h"
#include "core/broker/config_types.h"
#include "core/broker/metadata_image.h"
#include "core/broker/metrics/client_software.h"
#include "core/broker/metrics/request_times.h"
#include "core/broker/quota/client_quotas.h"
#include "core/broker/replica/fetch_session_cache.h"
#include "core/broker/replica/replica_manager.h"
#include "core/broker/request/request_resources.h"
#include "core/broker/security/config_passwords.h"
#include "core/broker/security/security.h"
#include "core/config/dynamic_config.h"

namespace kz::broker {

// Settings and callbacks that the owner provides to a Broker.
struct BrokerHost {
  uint64_t seed = 0;  // for fetch session ids
  Security::Config security{};
  // Called on any thread after a log directory failed and the delayed operations on its partitions were woken.
  std::function<void()> on_directory_failed{};
  RequestLimits limits{};
  RequestResources::Submit submit_to_workers{};
};

// Thread-safe: requests from different connections are handled concurrently, each on its connection's reactor.
class Broker {
 public:
  // `configs` and `store` outlive the broker. The constructor installs callbacks in the store, so the store must not
  // report a directory failure after the broker is destroyed.
  Broker(BrokerConfigs& configs, LogStore& store, BrokerId id, std::string cluster_id, BrokerHost host = {});
  ~Broker();

  BrokerId id() const { return id_; }
  const std::string& cluster_id() const { return cluster_id_; }
  BrokerConfigs& configs() { return configs_; }
  // The configuration at startup, readable without a lock. For dynamic keys, use configs().current().
  const KafkaConfig& config() const { return static_config_; }
  ReplicaManager& replicas() { return replicas_; }
  const ReplicaManager& replicas() const { return replicas_; }
  FetchSessionCache& fetch_sessions() { return fetch_sessions_; }
  RequestResources& resources() { return resources_; }
  Security& security() { return security_; }
  ClientQuotas& quotas() { return quotas_; }
  MetadataImagePtr image() const { return replicas_.image(); }
  // The controller id to report to clients. A broker that failed to register reports itself: the last known controller
  // may be gone, and this broker can respond with the reason for the failure.
  BrokerId controller_for_clients(const MetadataImage& image) const {
    return unregistered_ ? id_ : image.controller_id();
  }
  void set_unregistered(bool unregistered) { unregistered_ = unregistered; }
  // True while the controller may have moved leadership without notifying this broker: while it is disconnected from
  // ZooKeeper, from the loss of its registration until the next LeaderAndIsr request, and after the lease has ended,
  // which means that the process was paused. Take `now` from Executor::clock(): an event can start before a pause.
  bool leadership_may_be_stale(TimePoint now) const { return leadership_may_be_stale_ || now > lease_end_.load(); }
  void set_lease_end(TimePoint end) { lease_end_ = end; }
  void set_leadership_may_be_stale(bool stale) { leadership_may_be_stale_ = stale; }
  // Enables request and traffic metrics. Call it before the first request and before the first partition is created.
  void enable_metrics() {
    request_times_ = std::make_unique<RequestTimes>();
    replicas_.count_traffic();
  }
  RequestTimes* request_times() const { return request_times_.get(); }         // null if metrics are disabled
  LiveObjects<ClientSoftware>& client_software() { return client_software_; }  // one for each connection that names it

  // ---- control requests and configuration changes (any thread, one call at a time) ----

  void apply_metadata(const MetadataUpdate& update) { replicas_.apply_metadata(update); }
  LeadershipResult become_leader_or_follower(const LeaderAndIsrUpdate& update,
                                             ReplicaManager::LeadershipChange* change = nullptr) {
    return replicas_.become_leader_or_follower(update, change);
  }
  LeadershipResult stop_replicas(const StopReplicaUpdate& update, ReplicaManager::LeadershipChange* change = nullptr) {
    return replicas_.stop_replicas(update, change);
  }
  // Applies a topic's overrides from /config/topics. Called at startup, before the logs are loaded, and after each
  // change.
  void set_topic_overrides(const std::string& topic, std::map<std::string, std::string> overrides);
  // Applies /config/brokers/<id> (per_broker) or /config/brokers/<default>. Passwords in `stored` are encrypted.
  void set_dynamic_broker_config(bool per_broker, const ConfigMap& stored);
  // Marks the end of the initial configuration load. Later changes that need a restart are logged.
  void mark_configured() { configured_ = true; }
  const ConfigPasswords& passwords() const { return passwords_; }

 private:
  void warn_about_ineffective_changes(const ConfigMap& before, const ConfigMap& now) const;

  BrokerConfigs& configs_;
  ConfigMap own_dynamic_, default_dynamic_;  // as last set
  BrokerConfigs::IgnoredKeys left_out_;      // invalid dynamic keys that have been logged
  bool configured_ = false;
  const KafkaConfig static_config_;
  const BrokerId id_;
  const std::string cluster_id_;
  std::atomic<bool> unregistered_{false};
  std::atomic<bool> leadership_may_be_stale_{false};
  std::atomic<TimePoint> lease_end_{TimePoint::max()};
  ReplicaManager replicas_;
  FetchSessionCache fetch_sessions_;
  RequestResources resources_;
  std::unique_ptr<RequestTimes> request_times_;
  LiveObjects<ClientSoftware> client_software_;
  Security security_;
  ClientQuotas quotas_;
  const ConfigPasswords passwords_;
  log::Logger log_;
};

}  // namespace kz::broker
