// The identity of a transactional producer, as stored in its record batches.
#pragma once
#include <cstdint>

namespace kz::broker {

struct TxnProducer {
  int64_t id = -1;
  int16_t epoch = -1;  // a higher epoch fences earlier producers with the same id
  friend bool operator==(const TxnProducer&, const TxnProducer&) = default;
};

}  // namespace kz::broker
