// Sends control requests to a broker in another process, one at a time. Each request is retried until the broker
// responds.
// Source: ControllerChannelManager.RequestSendThread @ 3.4.0.
// Thread rule: the controller's executor.
#pragma once
#include <deque>
#include <memory>

#include "core/base/executor.h"
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/broker/controller/control_requests.h"
#include "core/broker/controller/control_wire.h"
#include "core/client/broker_connections.h"
#include "core/ports/net.h"

namespace kz::broker {

class RemoteChannel final : public BrokerChannel {
 public:
  struct Config {
    BrokerId controller_id = -1;
    int32_t protocol_version = 304;      // inter.broker.protocol.version
    int32_t request_timeout_ms = 30000;  // controller.socket.timeout.ms
    client::Login login{};
  };
  RemoteChannel(const Config& config, BrokerId broker, const client::HostPort& address, Connector& connector,
                Executor& executor, Rng& rng);
  ~RemoteChannel() override;

  void send(ControlRequest request, Done done) override;

 private:
  struct QueuedRequest {
    ControlRequest request;
    Done done;
  };
  void next();
  template <class Req, class Resp>
  void transmit(int16_t version_max, std::function<Req(int16_t)> make,
                std::function<LeadershipResult(const Resp&)> read);
  void handle_response(Result<LeadershipResult> result);

  const Config config_;
  const BrokerId broker_;
  const client::HostPort address_;
  Executor& executor_;
  log::Logger log_;
  client::BrokerConnections connections_;
  std::deque<QueuedRequest> queue_;  // the first one is in flight
  int failures_ = 0;
  TimerId retry_ = 0;
};

}  // namespace kz::broker
