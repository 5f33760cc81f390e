// Decoding a request on a server: with a limit on the memory that it may take, and a measure of what it took.
#pragma once
#include <cstddef>
#include <cstdint>

#include "core/kafka/codec.h"

namespace kz::kafka {

// The most that any request or stored record may weigh: two million entries, or 700,000 partitions of topics with the
// longest legal names.
inline constexpr size_t kMessageWeightMax = size_t{256} << 20;

struct RequestDecoding {
  size_t weight_max = kMessageWeightMax;
  bool share_frame = false;  // fields of bytes refer to the frame; otherwise they are copies and the frame can be freed
  size_t weight = 0;         // result: an estimate in bytes of the entries, strings and copied bytes
};

namespace schema {
Status decode_request_body(const Message& message, std::byte* value, Reader& reader, int16_t version,
                           RequestDecoding& decoding);
}

// As decode_body. kTooLarge, with the limit as its detail: the request weighs more than decoding.weight_max.
template <class M>
Result<M> decode_request_body(Reader& reader, int16_t version, RequestDecoding& decoding) {
  Result<M> message;
  KZ_CHECK(
      schema::decode_request_body(schema_of<M>(), reinterpret_cast<std::byte*>(&*message), reader, version, decoding));
  return message;
}

}  // namespace kz::kafka
