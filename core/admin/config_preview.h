// Describes the effect of a configuration change for its preview. Pure functions.
#pragma once
#include <optional>
#include <string>

namespace kz::admin {

// Adds the unit in which people think to a duration or a size: "7d (604800000)". Returns other values unchanged.
std::string readable_config_value(const std::string& key, const std::string& value);

// Returns a warning if a topic's or a broker's change lets the brokers delete records that they keep today.
std::optional<std::string> data_loss_warning(const std::string& key, const std::optional<std::string>& before,
                                             const std::string& after);

}  // namespace kz::admin
