#include "core/broker/api/repeats.h"

#include <algorithm>

#include "core/base/log.h"

namespace kz::broker {

bool DuplicateEntryLimit::allow_copy(size_t bytes) {
  constexpr size_t kCopiedBytesMax = size_t{16} << 20;
  constexpr size_t kCopyBytesMin = 1024;  // a short answer may have taken long to find
  // Asked before this one is added: whatever its size, one thing can be named twice.
  if (copied_bytes_ <= kCopiedBytesMax) {
    copied_bytes_ += std::max(bytes, kCopyBytesMin);
    return true;
  }
  log::Logger("kafka.server.KafkaApis")
      .warn(
          "Closing socket for {}:{} because of error: the answers to what its request repeats take more than {} bytes; "
          "the client must name each thing once api_key={} version={}",
          context_.connection().client_address, context_.connection().client_port, kCopiedBytesMax,
          context_.header().api_key, context_.version());
  context_.close();
  return false;
}

}  // namespace kz::broker
