// Verifies that brokers accept and return records.
#pragma once
#include <cstdint>
#include <vector>

#include "cmd/kafka_client/client_session.h"
#include "core/base/failure.h"

namespace kz::deploy {

// See RunCanary. Blocks.
Fallible<void> run_canary(cmd::AdminSession& kafka, const std::vector<int32_t>& brokers);

}  // namespace kz::deploy
