// RequestCost: measures the handler time of one request and charges it to the client's request_percentage quota.
// Created only if such a quota is configured. Source: ClientRequestQuotaManager.scala, RequestChannel.Request @ 3.4.0.
// Thread-safe, because another thread may send the response while the handler is still running.
#pragma once
#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

#include "core/base/executor.h"
#include "core/broker/quota/client_quotas.h"

namespace kz::broker {

class RequestCost {
 public:
  // Construct when the handler starts. `quotas` and `executor` must outlive the object.
  RequestCost(ClientQuotas& quotas, const Executor& executor, std::string user, std::string client_id)
      : quotas_(quotas),
        executor_(executor),
        user_(std::move(user)),
        client_id_(std::move(client_id)),
        since_ns_(executor.clock().ns) {}

  // Charges the time so far and returns the throttle time in milliseconds. Call just before responding.
  int32_t on_response() { return charge(); }
  // Charges the handler's time. Time spent waiting afterward is not charged.
  void on_handler_end() {
    if (since_ns_.load() != 0) charge();
  }
  // Exempts the request from the quota, for inter-broker requests.
  void forget() { since_ns_ = 0; }

 private:
  int32_t charge() {
    const int64_t since_ns = since_ns_.exchange(0);
    const int64_t spent_ns = since_ns == 0 ? 0 : executor_.clock().ns - since_ns;
    const double percent = static_cast<double>(spent_ns) * 100 / 1e9;
    return quotas_.use(QuotaKind::kRequest, {user_, client_id_}, percent, executor_.now().mono);
  }

  ClientQuotas& quotas_;
  const Executor& executor_;
  const std::string user_, client_id_;
  std::atomic<int64_t> since_ns_;  // 0 after the request was charged or exempted
};

}  // namespace kz::broker
