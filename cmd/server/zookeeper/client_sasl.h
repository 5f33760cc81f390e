// Connects a ZooKeeper server's pipeline to the Kerberos library, for SASL on the client port.
#pragma once
#include <expected>
#include <functional>
#include <string>

#include "core/zk/config/config.h"
#include "core/zk/pipeline/pipeline.h"

namespace kz::server {

// Receives the result of a connection's step, for Pipeline::on_gssapi_step().
using OnClientGssapiStep = std::function<void(ConnId, sasl::GssapiStep)>;

// Returns the value for Pipeline::set_gssapi(), which is null unless the JAAS file's Server section uses Kerberos.
// Fails if the keytab is unusable. `executor` is the pipeline's.
std::expected<zk::Pipeline::GssapiFactory, std::string> client_gssapi(const zk::ZooConfig& config, Executor& executor,
                                                                      OnClientGssapiStep on_step);

}  // namespace kz::server
