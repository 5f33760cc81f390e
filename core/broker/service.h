// Broker: what the handlers of a broker's requests share: its configuration, its replicas, who its clients are and how
// much they may use.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/base/log.h"
#include "core/broker/metadata_image.h"
#include "core/broker/metrics/request_times.h"
#include "core/broker/quota/client_quotas.h"
#include "core/broker/replica/fetch_session.h"
#include "core/broker/replica/replica_manager.h"
#include "core/broker/request_resources.h"
#include "core/broker/security/config_passwords.h"
#include "core/broker/security/security.h"
#include "core/config/dynamic_config.h"

namespace kz::broker {

// What a broker is given by those around it.
struct BrokerHost {
  uint64_t seed = 0;  // of the ids of fetch sessions
  Security::Config security{};
  // A log directory has failed, and those who waited for it were told. Any thread.
  std::function<void()> on_directory_failed{};
  RequestLimits limits{};
  RequestResources::Submit submit_to_workers{};
};

// Thread-safe: requests of different connections are handled at once on their reactors.
class Broker {
 public:
  // configs and store outlive the broker; nothing fails in the store after the broker is gone. Installs itself in the
  // store, which has to be there first: replicas are made on it.
  Broker(BrokerConfigs& configs, LogStore& store, BrokerId id, std::string cluster_id, BrokerHost host = {});
  ~Broker();

  BrokerId id() const { return id_; }
  const std::string& cluster_id() const { return cluster_id_; }
  BrokerConfigs& configs() { return configs_; }
  // Keys that only a restart changes; plain reads. Dynamic ones: configs().current().
  const KafkaConfig& config() const { return static_config_; }
  ReplicaManager& replicas() { return replicas_; }
  const ReplicaManager& replicas() const { return replicas_; }
  FetchSessions& fetch_sessions() { return fetch_sessions_; }
  RequestResources& resources() { return resources_; }
  Security& security() { return security_; }
  ClientQuotas& quotas() { return quotas_; }
  MetadataImagePtr image() const { return replicas_.image(); }
  // Whom clients ask for what only a controller does. A broker that cannot be in the cluster names itself: the
  // controller that it last knew may be gone, and it can say why there is no other.
  BrokerId controller_for_clients(const MetadataImage& image) const { return outside_ ? id_ : image.controller_id(); }
  void set_outside(bool outside) { outside_ = outside; }
  // Before the first request and the first partition: a page will show what comes, and how long it takes.
  void count_for_metrics() {
    request_times_ = std::make_unique<RequestTimes>();
    replicas_.count_traffic();
  }
  RequestTimes* request_times() const { return request_times_.get(); }  // null: nobody counts

  // ---- told by the controller's side (any thread, one at a time) ----

  void apply_metadata(const MetadataUpdate& update) { replicas_.apply_metadata(update); }
  LeadershipResult become_leader_or_follower(const LeaderAndIsrUpdate& update,
                                             ReplicaManager::LeadershipChange* change = nullptr) {
    return replicas_.become_leader_or_follower(update, change);
  }
  LeadershipResult stop_replicas(const StopReplicaUpdate& update, ReplicaManager::LeadershipChange* change = nullptr) {
    return replicas_.stop_replicas(update, change);
  }
  // The overrides of a topic as stored under /config/topics (empty: none). At start, before the logs are loaded, and
  // with every change.
  void set_topic_overrides(const std::string& topic, std::map<std::string, std::string> overrides);
  // /config/brokers/<id> (per_broker) and /config/brokers/<default>, as stored: with encrypted passwords.
  void set_dynamic_broker_config(bool per_broker, const ConfigMap& stored);
  // What was stored before this start has been set; from here on, changes that wait for the next one are named.
  void mark_configured() { configured_ = true; }
  const ConfigPasswords& passwords() const { return passwords_; }

 private:
  void name_unfollowed(const ConfigMap& before, const ConfigMap& now) const;

  BrokerConfigs& configs_;
  ConfigMap own_dynamic_, default_dynamic_;  // as last set
  BrokerConfigs::IgnoredKeys left_out_;          // of them, as last told
  bool configured_ = false;
  const KafkaConfig static_config_;
  const BrokerId id_;
  const std::string cluster_id_;
  std::atomic<bool> outside_{false};
  ReplicaManager replicas_;
  FetchSessions fetch_sessions_;
  RequestResources resources_;
  std::unique_ptr<RequestTimes> request_times_;
  Security security_;
  ClientQuotas quotas_;
  const ConfigPasswords passwords_;
  log::Logger log_;
};

}  // namespace kz::broker
