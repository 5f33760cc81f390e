// Reads a .properties file named on the command line. Errors are the exceptions that Apache's tools throw.
#pragma once
#include <expected>
#include <map>
#include <string>

#include "cmd/kafka_client/client_config.h"

namespace kz::cmd {

std::expected<std::map<std::string, std::string>, ToolError> read_properties_file(const std::string& path);

}  // namespace kz::cmd
