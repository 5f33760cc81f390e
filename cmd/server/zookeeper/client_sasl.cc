#include "cmd/server/zookeeper/client_sasl.h"

#include <fmt/format.h>

#include "net/kerberos/kerberos.h"

namespace kz::server {

std::expected<zk::Pipeline::GssapiFactory, std::string> client_gssapi(const zk::ZooConfig& config, Executor& executor,
                                                                      OnClientGssapiStep on_step) {
  if (!config.sasl_kerberos) return nullptr;
  auto acceptor = net::kerberos_acceptor(*config.sasl_kerberos);
  if (!acceptor)
    return std::unexpected(fmt::format("{}: section {}: {}", config.jaas_file, config.sasl_section, acceptor.error()));
  return [accept = std::move(*acceptor), &executor, on_step = std::move(on_step)](ConnId conn) {
    return accept(executor, std::bind_front(on_step, conn));
  };
}

}  // namespace kz::server
