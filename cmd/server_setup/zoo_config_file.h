// Loads zoo.cfg with the files that it names, and checks it against this machine.
// Source: QuorumPeerConfig @ 3.8.0.
#pragma once
#include <expected>
#include <string>
#include <vector>

#include "core/zk/config/config.h"
#include "core/zk/config/jvm_flags.h"

namespace kz::cmd {

inline constexpr int kExitBadConfig = 2;

// Reads and parses a configuration file and its dynamic configuration file. For an ensemble, also checks the myid file.
// `properties` comes from load_system_properties().
std::expected<zk::ZooConfig, zk::ConfigError> load_zoo_config(const std::string& file,
                                                              const zk::SystemProperties& properties);

// Returns the probable mistakes in a loaded configuration, also those that depend on this machine, and adds them to the
// notices that the server logs. None prevents the start. A launcher prints them, because its user does not see the log.
std::vector<std::string> note_zoo_mistakes(const std::string& file, zk::ZooConfig& config);

// Returns an error line for dataDir and for dataLogDir if its value includes a trailing comment and no such directory
// exists. The server would otherwise create a directory with the comment in its name. `text` is the content of `file`.
std::string commented_directories(const std::string& file, std::string_view text);

}  // namespace kz::cmd
