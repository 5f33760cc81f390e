#include "core/broker/request/request_context.h"

#include "core/broker/request/request_resources.h"
#include "core/kafka/api.h"
#include "core/kafka/message/add_partitions_to_txn.h"

namespace kz::broker {

bool is_inter_broker_api(const kafka::RequestHeader& header) {
  using enum kafka::ApiKey;
  switch (static_cast<kafka::ApiKey>(header.api_key)) {
    case kAddPartitionsToTxn:
      return header.api_version >= kafka::AddPartitionsToTxnRequest::kFirstBrokerVersion;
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

std::string RequestContext::describe_client() const {
  return fmt::format("/{}:{} (listener {}, {})", connection().client_address, connection().client_port,
                     connection().listener, session_->describe());
}

// Ordinary requests are small, and do not touch the shared budget. Once a request is larger, all of its memory is taken
// from the budget.
size_t RequestContext::budget_share(size_t bytes) const {
  if (reserved_bytes_ + bytes <= MemoryBudget::kSmallBytes) return 0;
  return reserved_bytes_ <= MemoryBudget::kSmallBytes ? reserved_bytes_ + bytes : bytes;
}

bool RequestContext::reserve(size_t bytes) {
  if (const size_t share = budget_share(bytes); share > 0) {
    auto reservation = session_->resources().requests(session_->traffic_class()).reserve(share);
    if (!reservation) return false;
    reservations_.push_back(std::move(reservation));
  }
  reserved_bytes_ += bytes;
  return true;
}

void RequestContext::charge(size_t bytes) {
  if (const size_t share = budget_share(bytes); share > 0)
    reservations_.push_back(session_->resources().requests(session_->traffic_class()).charge(share));
  reserved_bytes_ += bytes;
}

std::shared_ptr<RequestCost> RequestContext::start_request_quota() {
  // Inter-broker requests are exempt (sendResponseExemptThrottle in KafkaApis.scala).
  const bool applies =
      quotas().any(QuotaKind::kRequest) && !is_inter_broker_api(header_) && !session_->awaiting_authentication();
  if (!applies) return nullptr;

  cost_ = std::make_shared<RequestCost>(quotas(), *request_.reactor, std::string(session_->user()), client_id());
  return cost_;
}

bool RequestContext::check_mutation_quota(int32_t partitions, bool strict) {
  const auto mutation = quotas().mutate(quota_client(), partitions, strict, request_.reactor->now().mono);
  throttle(QuotaKind::kMutation, mutation.wait_ms);
  return mutation.allowed;
}

int32_t RequestContext::apply_throttle() {
  if (const auto cost = std::exchange(cost_, nullptr)) throttle(QuotaKind::kRequest, cost->on_response());
  const TimePoint now = request_.reactor->now().mono;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(throttled_until_ - now);
  if (left.count() <= 0) return 0;

  if (request_.reply) request_.reply->throttle(left);
  const auto wait_ms = static_cast<int32_t>(std::min<int64_t>(left.count(), INT32_MAX));
  quotas().record_throttle(throttle_kind_, quota_client(), wait_ms, now);
  return wait_ms;
}

}  // namespace kz::broker
