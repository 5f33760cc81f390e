// The identity of a transactional producer, as stored in its record batches.
#pragma once
#include <cstdint>
#include <optional>

#include "core/ports/log.h"

namespace kz::broker {

struct TxnProducer {
  int64_t id = -1;
  int16_t epoch = -1;  // a higher epoch fences earlier producers with the same id
  friend bool operator==(const TxnProducer&, const TxnProducer&) = default;
};

// A producer whose write has passed the TransactionVerifier.
struct VerifiedProducer {
  int64_t id = -1;
  int16_t epoch = -1;
  std::optional<TxnGuard> guard{};  // for the append; nullopt if verification is disabled
};

}  // namespace kz::broker
