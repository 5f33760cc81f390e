// The agent's handlers of model/certificate_requests.h.
#pragma once
#include <vector>

#include "cmd/deploy/agent/handlers.h"
#include "cmd/deploy/model/certificate_requests.h"
#include "core/tls/settings.h"

namespace kz::deploy {

// Adds the handlers of all requests in that header.
void add_certificate_handlers(Handlers& handlers);

// The TLS settings of a host's own key and trust store, for both sides of a connection.
tls::Settings host_tls_settings(const HostSpec& host);

// The handlers that use the network.
Fallible<std::vector<ServedCertificate>> probe_certificates(AgentSession& session, const ProbeCertificates& request);
Fallible<std::string> create_scram_user(AgentSession& session, const CreateUser& request);
Fallible<bool> check_scram_login(AgentSession& session, const CheckLogin& request);

}  // namespace kz::deploy
