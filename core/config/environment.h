// Broker configuration from KAFKA_* environment variables, by the convention of Kafka's container images (Apache's,
// Confluent's, Bitnami's): the key in upper case behind KAFKA_ or KAFKA_CFG_, with _ for a dot, __ for an underscore
// and
// ___ for a dash. Pure functions; `environment` holds "NAME=value" strings.
#pragma once
#include <expected>
#include <span>
#include <string>
#include <vector>

#include "core/config/config_table.h"

namespace kz::broker {

// KAFKA_CFG_X overrides KAFKA_X. Variables that name no key are left out, and so is KAFKA_LOG_DIR: images and init
// scripts use it for the directory of the application logs.
ConfigMap config_from_environment(std::span<const std::string> environment);

// The names of the variables that config_from_environment leaves out, except those of the start scripts. The error is
// one line about a variable that would secure a container's broker and has no effect here.
std::expected<std::vector<std::string>, std::string> ignored_variables(std::span<const std::string> environment);

}  // namespace kz::broker
