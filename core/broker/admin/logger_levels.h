// Changes a broker's log levels for IncrementalAlterConfigs.
// Source: ConfigAdminManager.validateLogLevelConfigs, alterLogLevelConfigs @ 3.4.0; KIP-412.
#pragma once
#include <span>
#include <string_view>

#include "core/broker/admin/config_admin_manager.h"

namespace kz::broker {

// The names of the broker's loggers, sorted, without "root".
std::span<const std::string_view> broker_loggers();

// Applies all changes, or none if one is invalid. The levels are not persisted.
ApiError alter_logger_levels(const std::vector<ConfigAlteration::Entry>& changes, bool validate_only);

}  // namespace kz::broker
