// kz.toml: the tools' contexts (which cluster, when a command line names none) and the defaults of `kz dev`.
// Read from $KZ_CONFIG, else $XDG_CONFIG_HOME/kz/kz.toml, else ~/.config/kz/kz.toml; absent is fine.
//
//   context = "local"                      # or $KZ_CONTEXT; not needed where there is one alone
//   [contexts.local]
//   bootstrap-server = "localhost:9092"
//   zookeeper = "localhost:2181"
//   command-config = "/etc/kafka/client.properties"
//   security.protocol = "SASL_SSL"         # any property of Kafka's clients
//   [dev]
//   port = 9092                            # any option of `kz dev`, by its name
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/command.h"
#include "core/base/result.h"

namespace kz::cmd {

// Whether kz.toml says anything to this command.
bool reads_config(const Command& command);
// Values for options that the command line left out, by their names; only those that the command's table has. Beside
// them the context's properties for clients of Kafka, which no option is called like.
// An unreadable or wrong file gives the whole message (file, line, key, remedy) as the error.
std::expected<std::map<std::string, std::string>, std::string> configured_defaults(const Command& command);
// What all contexts have under "bootstrap-server" or "zookeeper", for completion.
std::vector<std::string> configured_servers(std::string_view key);

}  // namespace kz::cmd
