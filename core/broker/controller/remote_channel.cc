#include "core/broker/controller/remote_channel.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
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
  queue_.push_back({std::move(request), std::move(done)});
  if (queue_.size() == 1) next();
}

template <class Req, class Resp>
void RemoteChannel::transmit(int16_t version_max, std::function<Req(int16_t)> make,
                             std::function<LeadershipResult(const Resp&)> read) {
  client::SendOptions options;
  options.max_version = version_max;
  connections_.send_versioned<Req, Resp>(broker_, std::move(make), options,
                                         [this, read = std::move(read)](Result<Resp> response, int16_t) {
                                           if (!response) return handle_response(std::unexpected(response.error()));
                                           handle_response(read(*response));
                                         });
}

void RemoteChannel::next() {
  const ControlRequest& queued = queue_.front().request;
  const int64_t epoch = queued.broker_epoch;
  const ControlVersions versions = control_versions(config_.protocol_version);
  if (const auto* leadership = std::get_if<LeaderAndIsrUpdate>(&queued.body)) {
    transmit<kafka::LeaderAndIsrRequest, kafka::LeaderAndIsrResponse>(
        versions.leader_and_isr, [epoch, leadership](int16_t version) { return to_wire(epoch, *leadership, version); },
        [leadership](const kafka::LeaderAndIsrResponse& r) { return from_response(r, *leadership); });
  } else if (const auto* stop = std::get_if<StopReplicaUpdate>(&queued.body)) {
    transmit<kafka::StopReplicaRequest, kafka::StopReplicaResponse>(
        versions.stop_replica, [epoch, stop](int16_t) { return to_wire(epoch, *stop); },
        [](const kafka::StopReplicaResponse& r) { return from_response(r); });
  } else {
    const auto* metadata = &std::get<MetadataUpdate>(queued.body);
    transmit<kafka::UpdateMetadataRequest, kafka::UpdateMetadataResponse>(
        versions.update_metadata, [epoch, metadata](int16_t) { return to_wire(epoch, *metadata); },
        [](const kafka::UpdateMetadataResponse& r) { return LeadershipResult{r.error_code, {}}; });
  }
}

void RemoteChannel::handle_response(Result<LeadershipResult> result) {
  if (!result) {
    if (failures_ == 0) {
      const Errc reason = result.error().code;
      const bool unreachable = reason == Errc::kUnreachable || reason == Errc::kRefused || reason == Errc::kResolve;
      log_.warn("Failed to send a control request to broker {} at {}: {}; retrying while the broker is registered{}",
                broker_, address_.text(), error_text(result.error()),
                unreachable ? ". If it is running, its advertised.listeners must be reachable from this host" : "");
    }
    retry_ = executor_.after(ms(std::min<int64_t>(1000, int64_t{20} << std::min(failures_++, 6))), [this] {
      retry_ = 0;
      next();
    });
    return;
  }
  failures_ = 0;
  KZ_ASSERT(!queue_.empty());
  Done done = std::move(queue_.front().done);
  queue_.pop_front();
  done(std::move(*result));
  if (!queue_.empty()) next();
}

}  // namespace kz::broker
