#include "core/admin/client.h"

namespace kz::admin {

Task<AdminResult<AnyResponse>> Client::send_erased(const char* name, Route route, int16_t min_version,
                                                   AnyRequest request) {
  Future<AdminResult<AnyResponse>> response;
  calls_.send(name, std::move(route), min_version, std::move(request), response.callback());
  co_return co_await response;
}

Task<AnyResponses> Client::send_each_erased(const char* name, int16_t min_version,
                                            std::map<BrokerId, AnyRequest> requests) {
  Future<AdminResult<AnyResponses>> pending;
  calls_.send_each(name, min_version, std::move(requests), pending.callback());
  auto responses = co_await pending;
  KZ_ASSERT(responses.has_value());  // errors are reported per broker
  co_return std::move(*responses);
}

Task<AdminResult<AnyResponses>> Client::send_all_erased(const char* name, int16_t min_version, AnyRequest request) {
  Future<AdminResult<AnyResponses>> responses;
  calls_.send_all(name, min_version, std::move(request), responses.callback());
  co_return co_await responses;
}

Task<void> Client::sleep(Duration delay) {
  Future<bool> elapsed;
  calls_.client().executor().after(delay, [wake = elapsed.callback()] { wake(true); });
  co_await elapsed;
}

}  // namespace kz::admin
