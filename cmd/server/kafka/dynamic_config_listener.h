// DynamicConfigListener: what a broker does when its configuration changes while it runs, or the quotas of addresses, or its
// certificates' files, beside topics' defaults, which the logs follow by themselves.
// Source: DynamicBrokerConfig.scala @ 3.4.0. Thread rule: the control reactor.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "cmd/server/kafka/broker_listeners.h"
#include "cmd/server/kafka/broker_peers.h"
#include "cmd/server/kafka/broker_storage.h"
#include "cmd/server/kafka/connection_limits.h"
#include "cmd/environment/issuer_keys.h"
#include "core/broker/cluster_member.h"
#include "core/broker/service.h"
#include "net/kafka/socket_server.h"
#include "net/reactor.h"

namespace kz::server {

class DynamicConfigListener {
 public:
  // All outlive the object.
  struct Parts {
    net::Reactor& control;
    broker::Broker& broker;
    broker::ClusterMember& member;
    BrokerPeers& peers;
    BrokerStorage& storage;
    net::SocketServer& link;
    BrokerListeners& listeners;
    HostLookups& lookups;
    unsigned cores;
    size_t reactors;  // of the link
  };
  explicit DynamicConfigListener(const Parts& parts);
  ~DynamicConfigListener() { parts_.control.cancel(certificates_timer_); }
  DynamicConfigListener(const DynamicConfigListener&) = delete;
  DynamicConfigListener& operator=(const DynamicConfigListener&) = delete;

  void follow();
  void follow_limits();
  // The broker is registered, with listeners as they were configured: from now on they follow, too.
  void begin_service();

 private:
  void watch_certificates();
  void renew_peer_tls();
  // The keys of those who issue OAuth tokens.
  void follow_issuers();

  const Parts parts_;
  LimitedHosts limited_hosts_;
  std::map<std::string, std::unique_ptr<IssuerKeys>> issuers_;  // by URL
  int32_t network_threads_ = 0;                                 // as last said
  bool serving_ = false;
  TimerId certificates_timer_ = 0;
  log::Logger log_;
};

}  // namespace kz::server
