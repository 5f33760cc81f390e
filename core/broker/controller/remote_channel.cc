#include "core/broker/controller/remote_channel.h"

#include <algorithm>
#include <utility>

#include "core/base/error_text.h"

namespace kz::broker {

namespace {
client::ConnectionsConfig channel_config(const RemoteChannel::Config& config, BrokerId broker) {
  client::ConnectionsConfig out;
  out.client_id = std::to_string(config.controller_id);
  out.log_prefix =
      "Controller id=" + std::to_string(config.controller_id) + ", targetBrokerId=" + std::to_string(broker);
  out.request_timeout_ms = config.request_timeout_ms;
  out.login = config.login;
  return out;
}
}  // namespace

RemoteChannel::RemoteChannel(const Config& config, BrokerId broker, const client::HostPort& address,
                             Connector& connector, Executor& executor, Rng& rng)
    : config_(config),
      broker_(broker),
      address_(address),
      executor_(executor),
      log_("kafka.controller.RequestSendThread",
           "RequestSendThread controllerId=" + std::to_string(config.controller_id)),
      connections_(channel_config(config, broker), connector, executor, rng) {
  connections_.set_address(broker, address);
}

RemoteChannel::~RemoteChannel() {
  executor_.cancel(retry_);
  connections_.close();
}

void RemoteChannel::send(ControlRequest request, Done done) {
  orders_.push_back({std::move(request), std::move(done)});
  if (orders_.size() == 1) next();
}

template <class Req, class Resp>
void RemoteChannel::transmit(int16_t version_max, std::function<Req(int16_t)> make,
                             std::function<LeadershipResult(const Resp&)> read) {
  client::SendOptions options;
  options.max_version = version_max;
  connections_.send_versioned<Req, Resp>(broker_, std::move(make), options,
                                    [this, read = std::move(read)](Result<Resp> response, int16_t) {
                                      if (!response) return answered(std::unexpected(response.error()));
                                      answered(read(*response));
                                    });
}

void RemoteChannel::next() {
  const ControlRequest& order = orders_.front().request;
  const int64_t epoch = order.broker_epoch;
  const ControlVersions versions = control_versions(config_.protocol_version);
  if (const auto* leadership = std::get_if<LeaderAndIsrUpdate>(&order.body)) {
    transmit<kafka::LeaderAndIsrRequest, kafka::LeaderAndIsrResponse>(
        versions.leader_and_isr, [epoch, leadership](int16_t version) { return to_wire(epoch, *leadership, version); },
        [leadership](const kafka::LeaderAndIsrResponse& r) { return from_response(r, *leadership); });
  } else if (const auto* stop = std::get_if<StopReplicaUpdate>(&order.body)) {
    transmit<kafka::StopReplicaRequest, kafka::StopReplicaResponse>(
        versions.stop_replica, [epoch, stop](int16_t) { return to_wire(epoch, *stop); },
        [](const kafka::StopReplicaResponse& r) { return from_response(r); });
  } else {
    const auto* metadata = &std::get<MetadataUpdate>(order.body);
    transmit<kafka::UpdateMetadataRequest, kafka::UpdateMetadataResponse>(
        versions.update_metadata, [epoch, metadata](int16_t) { return to_wire(epoch, *metadata); },
        [](const kafka::UpdateMetadataResponse& r) { return LeadershipResult{r.error_code, {}}; });
  }
}

void RemoteChannel::answered(Result<LeadershipResult> result) {
  if (!result) {
    if (failures_ == 0) {
      const Errc why = result.error().code;
      const bool elsewhere = why == Errc::kUnreachable || why == Errc::kRefused || why == Errc::kResolve;
      log_.warn(
          "Broker {} did not take an order at {}: {}; sending it again until it does or is gone{}", broker_,
          address_.text(), error_text(result.error()),
          elsewhere ? ". If it runs, its advertised.listeners must name an address that this machine reaches" : "");
    }
    retry_ = executor_.after(ms(std::min<int64_t>(1000, int64_t{20} << std::min(failures_++, 6))), [this] {
      retry_ = 0;
      next();
    });
    return;
  }
  failures_ = 0;
  Done done = std::move(orders_.front().done);
  orders_.pop_front();
  done(std::move(*result));
  if (!orders_.empty()) next();
}

}  // namespace kz::broker
