// Describes the effect of a configuration change for its preview. Pure functions.
#pragma once
#include <string>
#include <vector>

#include "core/admin/configs.h"

namespace kz::admin {

// Adds the unit in which people think to a duration or a size: "7d (604800000)". Returns other values unchanged.
std::string readable_config_value(const std::string& key, const std::string& value);

// Returns a warning for each change with which the brokers may delete records that they keep today.
std::vector<std::string> data_loss_warnings(const ConfigChangePlan& plan);
// The same for a change of the values that ZooKeeper stores, where the defaults are unknown.
std::vector<std::string> data_loss_warnings(int8_t resource_type, const std::map<std::string, std::string>& before,
                                            const std::map<std::string, std::string>& after);

}  // namespace kz::admin
