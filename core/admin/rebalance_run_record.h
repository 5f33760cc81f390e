// How a rebalance shows others that it has not finished. partitions/throttle_backup.h describes the record.
#pragma once

namespace kz::admin {

inline constexpr const char* kRebalanceRunClientId = "kz-rebalance.run";

}  // namespace kz::admin
