// Writes the JSON file of `kz reassign-partitions --reassignment-json-file`.
#pragma once
#include <string>

#include "core/admin/partitions/reassignment_plan.h"

namespace kz::cmd {

inline constexpr const char* kAnyLogDir = "any";

// Uses kAnyLogDir for all log directories.
std::string reassignment_json(const admin::ReplicaMap& partitions);

}  // namespace kz::cmd
