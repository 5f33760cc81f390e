#include "core/broker/api/response_size_limit.h"

#include <algorithm>
#include <utility>

#include "core/base/log.h"

namespace kz::broker {

bool ResponseSizeLimit::allow_copy(size_t bytes) {
  constexpr size_t kCopiedBytesMax = size_t{16} << 20;
  constexpr size_t kCopyBytesMin = 1024;  // a small result may still be expensive to compute
  // Checked before adding, so that one duplicate of any size is allowed.
  if (copied_bytes_ <= kCopiedBytesMax) {
    copied_bytes_ += std::max(bytes, kCopyBytesMin);
    return true;
  }
  close(fmt::format(
      "the results for duplicate entries in its request exceed {} bytes; the client must list each entry once",
      kCopiedBytesMax));
  return false;
}

bool ResponseSizeLimit::reserve(size_t bytes) {
  unreserved_bytes_ += bytes;
  if (unreserved_bytes_ <= MemoryBudget::kMediumBytes) return true;  // ordinary responses never fail
  MemoryBudget& budget = context_.session().resources().responses();
  if (reservations_.emplace_back(budget.reserve(std::exchange(unreserved_bytes_, 0)))) return true;
  close(
      fmt::format("its response does not fit into the {} bytes for responses being built; describe fewer names in each "
                  "request, or give the broker more memory",
                  budget.limit()));
  return false;
}

void ResponseSizeLimit::close(const std::string& why) {
  log::Logger("kafka.server.KafkaApis")
      .warn("Closing socket for {}:{} because of error: {} api_key={} version={}", context_.connection().client_address,
            context_.connection().client_port, why, context_.header().api_key, context_.version());
  context_.close();
}

}  // namespace kz::broker
