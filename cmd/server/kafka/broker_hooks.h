// BrokerHooks lets `kz dev` inject faults into a broker. Nothing else implements it, and no setting installs it.
#pragma once
#include <memory>

#include "core/broker/api/services.h"
#include "core/ports/net.h"
#include "net/reactor.h"

namespace kz::server {

// Called on the thread that starts or stops the broker.
class BrokerHooks {
 public:
  virtual ~BrokerHooks() = default;
  // Announces a reactor before it opens any connection. It runs until the broker stops.
  virtual void on_reactor(net::Reactor& reactor) = 0;
  // Returns the service to use in place of KafkaApis.
  virtual std::unique_ptr<RequestService> serve(broker::Services services) = 0;
  // Whether ZooKeeper or the controller is known to be unreachable, so that a shutdown should not wait for them.
  virtual bool cut_off() const = 0;
};

}  // namespace kz::server
