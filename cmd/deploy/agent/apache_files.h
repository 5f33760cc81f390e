// Makes a migrated server independent of Apache's installation, by keeping copies of the files that it uses from there.
#pragma once
#include <string>
#include <vector>

#include "cmd/deploy/agent/handlers.h"
#include "cmd/deploy/model/apache_requests.h"

namespace kz::deploy {

Fallible<ApachePaths> copy_apache_files(AgentSession& session, const CopyApacheFiles& request);
// See ServerFacts::apache_copies.
std::vector<std::string> copied_apache_files(const HostSpec& host, Role role);

}  // namespace kz::deploy
