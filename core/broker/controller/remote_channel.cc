#include "core/broker/controller/remote_channel.h"

#include <utility>

#include "core/base/backoff.h"
#include "core/base/check.h"
#include "core/base/error_text.h"
#include "core/kafka/message/offset_for_leader_epoch.h"
#include "core/text/host_port.h"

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

RemoteChannel::RemoteChannel(const Config& config, BrokerId broker, const HostPort& address, Connector& connector,
                             Executor& executor, Rng& rng)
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

template <class Req, class Resp>
void RemoteChannel::enqueue(int16_t version_max, std::function<Req(int16_t)> make,
                            std::move_only_function<void(const Resp&)> done) {
  const auto on_response = [this, finish = std::make_shared<decltype(done)>(std::move(done))](Result<Resp> response,
                                                                                              int16_t) {
    if (!response) return retry_later(response.error());
    failures_ = 0;
    KZ_ASSERT(!queue_.empty());
    (*finish)(*response);
    queue_.pop_front();
    if (!queue_.empty()) queue_.front()();
  };
  queue_.emplace_back([this, version_max, build = std::move(make), on_response] {
    client::SendOptions options;
    options.max_version = version_max;
    connections_.send_versioned<Req, Resp>(broker_, build, options, on_response);
  });
  if (queue_.size() == 1) queue_.front()();
}

void RemoteChannel::send(ControlRequest request, Done done) {
  const int64_t epoch = request.broker_epoch;
  const ControlVersions versions = control_versions(config_.protocol_version);
  if (auto* leadership = std::get_if<LeaderAndIsrUpdate>(&request.body)) {
    const auto update = std::make_shared<const LeaderAndIsrUpdate>(std::move(*leadership));
    enqueue<kafka::LeaderAndIsrRequest, kafka::LeaderAndIsrResponse>(
        versions.leader_and_isr, [epoch, update](int16_t version) { return to_wire(epoch, *update, version); },
        [update, d = std::move(done)](const kafka::LeaderAndIsrResponse& r) mutable { d(from_response(r, *update)); });
  } else if (auto* stop = std::get_if<StopReplicaUpdate>(&request.body)) {
    const auto update = std::make_shared<const StopReplicaUpdate>(std::move(*stop));
    enqueue<kafka::StopReplicaRequest, kafka::StopReplicaResponse>(
        versions.stop_replica, [epoch, update](int16_t) { return to_wire(epoch, *update); },
        [d = std::move(done)](const kafka::StopReplicaResponse& r) mutable { d(from_response(r)); });
  } else {
    const auto update = std::make_shared<const MetadataUpdate>(std::move(std::get<MetadataUpdate>(request.body)));
    enqueue<kafka::UpdateMetadataRequest, kafka::UpdateMetadataResponse>(
        versions.update_metadata, [epoch, update](int16_t) { return to_wire(epoch, *update); },
        [d = std::move(done)](const kafka::UpdateMetadataResponse& r) mutable { d({r.error_code, {}}); });
  }
}

void RemoteChannel::query_log_ends(std::set<TopicPartition> partitions, ReportsDone done) {
  enqueue<kafka::OffsetForLeaderEpochRequest, kafka::OffsetForLeaderEpochResponse>(
      kafka::OffsetForLeaderEpochRequest::kMaxVersion,
      [asked = std::move(partitions)](int16_t) { return kafka::log_end_request(asked); },
      [d = std::move(done)](const kafka::OffsetForLeaderEpochResponse& r) mutable { d(kafka::read_log_reports(r)); });
}

void RemoteChannel::retry_later(const Error& error) {
  if (failures_ == 0) {
    const Errc reason = error.code;
    const bool unreachable = reason == Errc::kUnreachable || reason == Errc::kRefused || reason == Errc::kResolve;
    log_.warn("Failed to send a control request to broker {} at {}: {}; retrying while the broker is registered{}",
              broker_, address_.text(), error_text(error),
              unreachable ? ". If it is running, its advertised.listeners must be reachable from this host" : "");
  }
  constexpr ExponentialBackoff kBackoff{.initial = ms(20), .max = ms(1000)};
  retry_ = executor_.after(kBackoff.delay(failures_++), [this] {
    retry_ = 0;
    queue_.front()();
  });
}

}  // namespace kz::broker
