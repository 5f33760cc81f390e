#include "core/broker/request/request_resources.h"

#include <algorithm>
#include <utility>

namespace kz::broker {

RequestResources::RequestResources(const RequestLimits& limits, Submit submit)
    : limits_(limits),
      client_requests_(limits.client_requests),
      inter_broker_requests_(limits.inter_broker_requests),
      responses_(limits.responses),
      submit_(std::move(submit)) {}

CodecBudget RequestResources::reactor_budget(size_t bytes) const {
  constexpr size_t kBytesMin = size_t{2} << 20, kBytesMax = size_t{8} << 20, kRatio = 16;
  return {std::min(kBytesMax, kBytesMin + kRatio * bytes), limits_.rewritten_batch};
}

CodecBudget RequestResources::worker_budget(size_t bytes) const {
  constexpr size_t kBytesMin = size_t{2} << 30, kRatio = 64;
  return {kBytesMin + kRatio * bytes, limits_.rewritten_batch};
}

void RequestResources::offload(Step step) {
  if (!submit_) {
    while (step()) {
    }
    return;
  }
  if (stopped_) return;
  submit_([this, step = std::move(step)]() mutable {
    if (!stopped_ && step()) offload(std::move(step));
  });
}

}  // namespace kz::broker
