#include "core/broker/api/table.h"

#include <algorithm>
#include <array>

#include "core/broker/api/handlers.h"
#include "core/broker/security/access.h"
#include "core/broker/security/guard.h"
#include "core/kafka/decode_request.h"
#include "core/kafka/message/all.h"

namespace kz::broker {
namespace {

template <class Request>
Status decode_and_handle(const Services& services, RequestContext& context, Reader& body) {
  const MemoryBudget& budget = services.broker.resources().requests(context.session().traffic_class());
  // Only record batches are worth sharing: a few bytes of another request would keep its whole frame in memory.
  kafka::RequestDecoding decoding{.weight_max = std::min(kafka::kMessageWeightMax, budget.limit()),
                                  .share_frame = std::is_same_v<Request, kafka::ProduceRequest>};
  KZ_TRY(Request request, kafka::decode_request_body<Request>(body, context.version(), decoding));
  if (!context.reserve(decoding.weight)) return {};
  if (!services.broker.security().authorizer() || authorize(Access(services.broker, context), request)) {
    handle(services, context, std::move(request));
  }
  return {};
}

template <class Request>
constexpr ServedApi kRow{Request::kApiKey, Request::kMinVersion, Request::kMaxVersion, decode_and_handle<Request>};
// Requests that brokers forward to a controller of KRaft.
template <>
constexpr ServedApi kRow<kafka::EnvelopeRequest>{};

constexpr auto kServed = [] {
  std::array<ServedApi, std::size(kafka::kApis) - 1> served;
  std::ranges::copy_if(
      std::array{
#define X(key, name, ...) kRow<kafka::name##Request>,
          KZ_KAFKA_API_TABLE(X)
#undef X
      },
      served.begin(), [](const ServedApi& api) { return api.api_key >= 0; });
  return served;
}();

constexpr auto kByKey = [] {
  std::array<const ServedApi*, kServed.back().api_key + 1> by_key{};
  for (const ServedApi& api : kServed) by_key[static_cast<size_t>(api.api_key)] = &api;
  return by_key;
}();

}  // namespace

std::span<const ServedApi> served_apis() { return kServed; }

const ServedApi* find_served_api(int16_t api_key) {
  const auto key = static_cast<size_t>(api_key);
  return api_key >= 0 && key < kByKey.size() ? kByKey[key] : nullptr;
}

}  // namespace kz::broker
