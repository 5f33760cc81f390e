// A .properties file that a user names, with what Java's tools end with when it cannot be read.
#pragma once
#include <expected>
#include <map>
#include <string>

#include "cmd/kafka/common/client_config.h"

namespace kz::cmd {

std::expected<std::map<std::string, std::string>, JavaException> read_properties_file(const std::string& path);

}  // namespace kz::cmd
