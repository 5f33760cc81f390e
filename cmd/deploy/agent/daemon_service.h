// Runs a server as a daemon with a pid file, on hosts without systemd or without root.
#pragma once
#include <cstdint>
#include <memory>
#include <string>

#include "cmd/deploy/agent/service.h"
#include "cmd/deploy/system/subprocess.h"

namespace kz::deploy {

// The service of a release without a unit. Nothing starts it at boot or after a crash.
std::unique_ptr<Service> make_daemon_service(const LocalServer& server, const Release& release);

// Returns the whole environment of a daemon: `variables`, and a few basic ones of this process such as PATH. Others,
// such as the operator's KAFKA_* variables, would override the configuration.
Environment daemon_environment(const Account& account, const Environment& variables);

// Implements ReadLog for a file, with the permissions of `reader`. A file that does not exist is empty. After the file
// is replaced, a cursor continues at the start of the new one.
Fallible<LogChunk> read_log_file(const std::string& path, const Account& reader, int32_t line_count,
                                 const std::string& cursor);

}  // namespace kz::deploy
