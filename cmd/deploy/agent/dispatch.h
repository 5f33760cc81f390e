// Decodes a request of model/agent.h, calls its handler and encodes the response.
#pragma once
#include <string>
#include <string_view>

#include "cmd/deploy/agent/handlers.h"
#include "cmd/deploy/model/host_requests.h"

namespace kz::deploy {

// Returns the response without a line break. An invalid request gets a failure.
std::string dispatch_request(const Handlers& handlers, AgentSession& session, std::string_view line);

// The handler of OpenSession. It may be sent again to replace the spec.
Fallible<Done> open_session(AgentSession& session, const OpenSession& request);

// Whether the text can be used as the name of a file or a unit without quoting.
bool is_plain_name(std::string_view text);

}  // namespace kz::deploy
