// Generates the configuration reference from the tables that the servers read.
#pragma once
#include <string>

namespace kz::cmd {

// `kz help --config-keys`: Markdown tables of the broker, topic and zoo.cfg keys.
std::string markdown_config_keys();

}  // namespace kz::cmd
