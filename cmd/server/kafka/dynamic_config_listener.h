// DynamicConfigListener: reconfigures a running broker when its dynamic configuration, its IP quotas or its certificate
// files change. Log defaults are applied by Broker instead.
// Source: DynamicBrokerConfig.scala @ 3.4.0. Thread rule: the control reactor.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cmd/environment/issuer_keys.h"
#include "cmd/server/kafka/broker_listeners.h"
#include "cmd/server/kafka/broker_peers.h"
#include "cmd/server/kafka/broker_storage.h"
#include "cmd/server/kafka/connection_limits.h"
#include "core/broker/broker.h"
#include "core/broker/cluster_member.h"
#include "net/file_job.h"
#include "net/kafka/socket_server.h"
#include "net/reactor.h"

namespace kz::server {

// Returns num.network.threads, or the default for this many cores if it is not set.
int32_t wanted_network_threads(const config::BrokerConfigs& configs, unsigned cores);

class DynamicConfigListener {
 public:
  // All references outlive the object.
  struct Parts {
    net::Reactor& control;
    broker::Broker& broker;
    broker::ClusterMember& member;
    BrokerPeers& peers;
    BrokerStorage& storage;
    net::SocketServer& socket_server;
    BrokerListeners& listeners;
    HostLookups& lookups;
    unsigned cores;
    size_t reactors;  // the number of network reactors that exist
  };
  explicit DynamicConfigListener(const Parts& parts);
  ~DynamicConfigListener() { parts_.control.cancel(certificates_timer_); }
  DynamicConfigListener(const DynamicConfigListener&) = delete;
  DynamicConfigListener& operator=(const DynamicConfigListener&) = delete;

  // Applies the current broker configuration to all parts. Listeners change once their files have been loaded.
  void reconfigure();
  // Calls `done` when no files are being loaded. It is dropped if this object is destroyed first.
  void when_listeners_updated(std::move_only_function<void()> done);
  // Applies the current connection limits and IP quotas.
  void reconfigure_limits();
  // Call it after the broker has registered. From then on, listener changes are applied too.
  void begin_service();

 private:
  struct Loaded;
  static Loaded load_files(const config::BrokerConfigs& configs, const zk::JaasFile& jaas,
                           const std::set<std::string>& listeners);
  // Loads the files of these listeners, applies them, and checks for renewed files again after `next_check`.
  void update_listeners(std::set<std::string> listeners, Duration next_check);
  void apply(const Loaded& loaded);
  void watch_certificates(Duration delay);
  // Starts and stops fetching the keys of OAuth token issuers.
  void update_issuers(const Loaded& loaded);

  const Parts parts_;
  LimitedHosts limited_hosts_;
  std::map<std::string, std::unique_ptr<IssuerKeys>> issuers_;  // by URL
  int32_t network_threads_ = 0;  // the last value seen, so that each change is logged once
  bool serving_ = false;
  net::FileJob files_job_;          // checks or loads the files
  TimerId certificates_timer_ = 0;  // starts the next check, or reports a slow load
  bool loading_ = false;
  std::vector<std::move_only_function<void()>> waiting_;  // for the load in progress
  log::Logger log_;
};

}  // namespace kz::server
