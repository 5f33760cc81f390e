#include "core/broker/request_context.h"

#include "core/kafka/api.h"

namespace kz::broker {

namespace {

// What brokers and their controller ask of each other has no quota (sendResponseExemptThrottle in KafkaApis.scala).
bool between_brokers(int16_t api_key) {
  using enum kafka::ApiKey;
  switch (static_cast<kafka::ApiKey>(api_key)) {
    case kLeaderAndIsr:
    case kStopReplica:
    case kUpdateMetadata:
    case kControlledShutdown:
    case kWriteTxnMarkers:
    case kAlterPartition:
      return true;
    default:
      return false;
  }
}

}  // namespace

std::shared_ptr<RequestCost> RequestContext::measure() {
  if (!quotas().any(QuotaKind::kRequest) || between_brokers(header_.api_key) || session_->stranger()) return nullptr;
  time_ = std::make_shared<RequestCost>(quotas(), *request_.reactor, std::string(session_->user()), client_id());
  return time_;
}

bool RequestContext::may_change(int32_t partitions, bool strict) {
  const auto mutation = quotas().mutate(quota_client(), partitions, strict, request_.reactor->now().mono);
  slow_down(QuotaKind::kMutation, mutation.wait_ms);
  return mutation.allowed;
}

int32_t RequestContext::settle_quotas() {
  if (const auto time = std::exchange(time_, nullptr)) slow_down(QuotaKind::kRequest, time->on_answer());
  const TimePoint now = request_.reactor->now().mono;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(rest_until_ - now);
  if (left.count() <= 0) return 0;
  if (request_.reply) request_.reply->rest(left);
  const auto wait_ms = static_cast<int32_t>(std::min<int64_t>(left.count(), INT32_MAX));
  quotas().waited(rest_for_, quota_client(), wait_ms, now);
  return wait_ms;
}

}  // namespace kz::broker
