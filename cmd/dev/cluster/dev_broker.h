// DevBroker is one run of a broker of `kz dev`, with defaults for a single machine. DevCluster owns it.
#pragma once
#include "cmd/dev/cluster/options.h"
#include "cmd/dev/faults/host.h"
#include "cmd/dev/faults/rule_set.h"
#include "cmd/server/kafka/broker.h"

namespace kz::dev {

// start() and stop() block. Between them, the other functions are thread-safe.
class DevBroker final : private server::BrokerHooks {
 public:
  // The references outlive the broker.
  DevBroker(const DevOptions& options, Host& host, RuleSet& rules) : options_(options), host_(host), rules_(rules) {}

  // `security` is DevSecurity::broker, or empty.
  Fallible<void> start(BrokerId id, uint16_t port, uint16_t metrics_port, const std::string& zookeeper,
                       const config::ConfigMap& security);
  // With `alone`, it waits neither for the controller nor for ZooKeeper, and its session stays open.
  void stop(server::BrokerServer::End end, bool alone);

  BrokerId id() const { return server_->id(); }
  broker::MetadataImagePtr image() const { return server_->broker()->image(); }
  // Whether the broker leads all partitions that it should according to `image`. A new controller first repeats the
  // leaders from before a restart, and then replaces them.
  bool leads_as_in(const broker::MetadataImage& image) const;

 private:
  void on_reactor(net::Reactor& reactor) override { host_.add_reactor(reactor); }
  std::unique_ptr<RequestService> serve(broker::Services services) override;
  bool cut_off() const override { return alone_; }

  const DevOptions& options_;
  Host& host_;
  RuleSet& rules_;
  bool alone_ = false;
  std::unique_ptr<server::BrokerServer> server_;
};

}  // namespace kz::dev
