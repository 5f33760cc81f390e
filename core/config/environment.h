// Reads broker configuration from environment variables, following the convention of the Apache, Confluent and Bitnami
// container images. The name is KAFKA_ or KAFKA_CFG_ plus the key in upper case, with _ for a dot, __ for an underscore
// and ___ for a dash. Pure functions; `environment` holds "NAME=value" strings.
#pragma once
#include <expected>
#include <span>
#include <string>
#include <vector>

#include "core/config/config_table.h"

namespace kz::config {

// KAFKA_CFG_X overrides KAFKA_X. Variables that do not map to a key are ignored. So is KAFKA_LOG_DIR, which images and
// init scripts use for the application log directory.
ConfigMap config_from_environment(std::span<const std::string> environment);

// Lists the KAFKA_* variables that config_from_environment ignores, except those that the start scripts use. Fails if
// an ignored variable is a security setting of a container image, because the broker would run without that protection.
std::expected<std::vector<std::string>, std::string> ignored_variables(std::span<const std::string> environment);

}  // namespace kz::config
