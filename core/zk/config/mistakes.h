// Finds probable mistakes in zoo.cfg that Apache ZooKeeper accepts, or reports only by their consequence.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/zk/config/config.h"

namespace kz::zk {

// Returns one line for each mistake in the text, with its place, cause and remedy. The text need not be valid.
std::vector<std::string> config_mistakes(const std::string& file, std::string_view text);
// Fails if this server's line also uses its client port.
Fallible<void> check_client_port(const ZooConfig& config, ServerId id);
// Describes the first curly quote or similar character of a JAAS file, or returns "". Such a file may still parse: the
// quotes then become part of the password.
std::string jaas_file_advice(std::string_view text);

}  // namespace kz::zk
