#include "core/broker/api/duplicate_entry_limit.h"

#include <algorithm>

#include "core/base/log.h"

namespace kz::broker {

bool DuplicateEntryLimit::allow_copy(size_t bytes) {
  constexpr size_t kCopiedBytesMax = size_t{16} << 20;
  constexpr size_t kCopyBytesMin = 1024;  // a small result may still be expensive to compute
  // Checked before adding, so that one duplicate of any size is allowed.
  if (copied_bytes_ <= kCopiedBytesMax) {
    copied_bytes_ += std::max(bytes, kCopyBytesMin);
    return true;
  }
  log::Logger("kafka.server.KafkaApis")
      .warn(
          "Closing socket for {}:{} because of error: the results for duplicate entries in its request exceed {} "
          "bytes; "
          "the client must list each entry once api_key={} version={}",
          context_.connection().client_address, context_.connection().client_port, kCopiedBytesMax,
          context_.header().api_key, context_.version());
  context_.close();
  return false;
}

}  // namespace kz::broker
